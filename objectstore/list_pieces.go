package objectstore

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Pebble copies a value several times when it writes, compacts or reads it. So a long list is stored in pieces, which together have its
// encoded leaves. The object's own key has its outline: outlineMark, the kind, the bytes of all pieces (4, big-endian), and the hash of each leaf.
//
// The pieces are committed first, in batches of their own. The list exists only once the batch with its outline is committed. Compact
// deletes the pieces that no outline names: those of a failed commit, and of a list that was erased or replaced.
const (
	outlineMark Kind = 0xff
	outlineHead      = 1 + 4

	pieceOfList = 48 << 10 // Zstandard takes 16 MB more to compress a block of over 64 KB
)

// pieceKey returns the key of the piece that begins at an offset in the encoded leaves.
func pieceKey(list Hash, offset int) []byte {
	return binary.BigEndian.AppendUint32(hashKey(spacePiece, list), uint32(offset))
}

// pendingList is a list that is not stored yet.
type pendingList struct {
	*List
	kind     Kind
	isPacked bool // it is to be stored in its packed form
	pieces   int  // of the packed form, once they are written
}

// Put adds the list to a batch, unless it is empty: like Batch.Put if it was received or read from a store, or else like Batch.PutHashed.
// A long list is stored in pieces, without being in memory. A store with Options.BeforePacking also packs a large list.
func (l *List) Put(to Batch, kind Kind) error {
	b, own := to.(*batch)
	switch {
	case l.Len() == 0:
		return nil
	case !kind.IsList() || l.Size() > MaxObject || l.Len() > MaxListLeaves:
		return fmt.Errorf("a list of %d leaves and %d bytes cannot be stored as a %s", l.Len(), l.Size(), kind)
	case own:
		return b.putPending(pendingList{List: l, kind: kind, isPacked: b.db.packs(l)})
	}
	data, err := l.Bytes()
	switch {
	case err != nil:
	case l.foreign:
		_, err = to.Put(kind, data)
	default:
		err = to.PutHashed(l.root, kind, data)
	}
	return err
}

// putPending adds a list to the batch.
func (b *batch) putPending(l pendingList) error {
	switch {
	case l.long():
		b.long = append(b.long, l)
		return b.room(0)
	case b.db.over != nil && l.data != nil:
		return b.putReceived(l)
	case l.isPacked:
		b.long = append(b.long, l)
		b.held += l.Size()
		return b.room(0)
	}

	data, err := l.Bytes()
	if err != nil {
		return err
	}
	return b.put(l.root, list{kind: l.kind, data: data, whole: !l.foreign, owned: true}, true)
}

// writePieces stores the pieces of the batch's long and packed lists. If there is another copy of a list already, the rules for whole lists decide
// which one stays. The caller holds DB.pieces.
func (b *batch) writePieces() error {
	long := b.long
	b.long = nil
	for _, l := range long {
		_, twice := b.lists[l.root]
		twice = twice || slices.ContainsFunc(b.long, func(other pendingList) bool { return other.root == l.root })
		_, stored, err := OpenList(b.db, l.root)
		needsCopy := b.db.over != nil && !l.long() // the store below may delete a list before Save
		switch {
		case errors.Is(err, ErrNotFound) && !twice:
			err = b.addPieces(l)
		case err != nil || needsCopy || !sameBytes(stored, l.List):
			var data []byte
			if data, err = l.Bytes(); err == nil {
				err = b.putList(l.root, list{kind: l.kind, data: data, whole: !l.foreign, owned: true})
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// addPieces writes the pieces of a new list, and keeps the list for writeOutlines.
func (b *batch) addPieces(l pendingList) (err error) {
	switch {
	case b.db.over != nil: // Save writes them
	case l.isPacked:
		l.pieces, err = b.putPacked(l.List)
	default:
		err = b.db.commitPieces(l.List)
	}
	b.long = append(b.long, l)
	return err
}

// sameBytes reports whether two lists can be read, and have the same stored form.
func sameBytes(a, b *List) bool {
	x, y := sha256.New(), sha256.New()
	_, err1 := a.WriteTo(x)
	_, err2 := b.WriteTo(y)
	return err1 == nil && err2 == nil && bytes.Equal(x.Sum(nil), y.Sum(nil))
}

func (db *DB) commitPieces(l *List) error {
	if err := db.deletePieces(string(l.root[:])); err != nil { // an earlier copy may have had values that are erased by now
		return err
	}
	b := db.NewSeries()
	defer b.Close()
	var rest []byte
	offset := 0
	for leaf, err := range l.Leaves() {
		if err != nil {
			return err
		}
		rest = appendLeaf(rest, leaf)
		for len(rest) >= pieceOfList || len(rest) > 0 && offset+len(rest) == l.body {
			n := min(len(rest), pieceOfList)
			if err := b.set(pieceKey(l.root, offset), rest[:n]); err != nil {
				return err
			}
			offset, rest = offset+n, rest[n:]
		}
	}
	if offset != l.body {
		return fmt.Errorf("store list %s: its leaves have changed since they were hashed", l.root.Short())
	}
	return b.Commit()
}

// writeOutlines adds the outlines of the long lists, unless another batch was first. The caller holds commit.
func (b *batch) writeOutlines() error {
	for _, l := range b.long {
		stored, err := b.db.Has(l.root)
		if err == nil && !stored && b.db.over == nil {
			err = b.setObject(l.root, l.mark(), l.outline())
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (l pendingList) mark() Kind {
	if l.isPacked {
		return packedMark
	}
	return outlineMark
}

func (l pendingList) outline() []byte {
	data := binary.BigEndian.AppendUint32([]byte{byte(l.kind)}, uint32(l.body))
	for _, h := range l.hashes {
		data = append(data, h[:]...)
	}
	if l.isPacked {
		data = binary.BigEndian.AppendUint32(data, uint32(l.pieces))
	}
	return data
}

// OpenList is Source.Get for a list. Each leaf is checked against the id before the caller gets it.
func OpenList(from Source, h Hash) (kind Kind, l *List, err error) {
	defer guard(&err)
	var data []byte
	if db, ok := from.(*DB); ok {
		kind, data, l, err = db.object(h)
	} else {
		kind, data, err = from.Get(h)
	}
	switch {
	case err != nil:
		return 0, nil, err
	case !kind.IsList():
		_, _, err := from.Get(h) // it may be damaged
		return 0, nil, cmp.Or(err, fmt.Errorf("%s is a %s, not a list", h.Short(), kind))
	case l == nil:
		l, err = parseList(data)
	}
	if err == nil && l.root != h {
		err = fmt.Errorf("its bytes have the hash %s", l.root)
	}
	if err != nil {
		return 0, nil, &CorruptError{Hash: h, Kind: kind, Err: err}
	}
	return kind, l, nil
}

// readOutline returns the list that an outline describes, without a way to read its leaves.
func readOutline(h Hash, outline []byte) (Kind, *List, error) {
	if len(outline)%HashSize != outlineHead || binary.BigEndian.Uint32(outline[1:]) > MaxObject {
		return 0, nil, &CorruptError{Hash: h, Err: errors.New("its outline is malformed")}
	}
	l := &List{body: int(binary.BigEndian.Uint32(outline[1:])), foreign: true}
	for hash := range slices.Chunk(outline[outlineHead:], HashSize) {
		l.hashes = append(l.hashes, Hash(hash))
	}
	l.root = object.RootOf(l.hashes)
	return Kind(outline[0]), l, nil
}

// outlined returns the list that an outline describes.
func (db *DB) outlined(h Hash, outline []byte) (Kind, *List, error) {
	kind, l, err := readOutline(h, outline)
	if err != nil {
		return 0, nil, err
	}
	l.leaves = func(yield func(Leaf, error) bool) {
		r := pieceReader{db: db, list: h, end: l.body}
		for _, want := range l.hashes {
			if leaf, err := r.next(want); !yield(leaf, err) || err != nil {
				return
			}
		}
	}
	return kind, l, nil
}

// pieceReader reads the leaves of a list from its pieces.
type pieceReader struct {
	db     *DB
	list   Hash
	rest   []byte // of the pieces so far
	end    int    // of the last piece
	offset int    // of the next piece
}

func (r *pieceReader) next(want Hash) (leaf Leaf, err error) {
	defer guard(&err)
	leaf, rest, err := readLeaf(r.rest)
	for ; err != nil && r.offset < r.end; leaf, rest, err = readLeaf(r.rest) {
		piece, err := r.db.piece(r.list, pieceKey(r.list, r.offset))
		if err != nil {
			return leaf, err
		}
		if isLargeLeaf := len(r.rest) > 4*pieceOfList; isLargeLeaf && cap(r.rest) < len(r.rest)+len(piece) {
			r.rest = slices.Grow(r.rest, min(3*len(r.rest), r.end-r.offset)) // append would copy it again after each quarter
		}
		r.rest, r.offset = append(r.rest, piece...), r.offset+pieceOfList
	}
	if r.rest = rest; err != nil || leaf.Hash() != want {
		return Leaf{}, &CorruptError{Hash: r.list, Err: cmp.Or(err, errors.New("a leaf has another hash than its outline says"))}
	}
	return leaf, nil
}

// piece returns a piece of a list, or tells why it is missing.
func (db *DB) piece(list Hash, key []byte) (piece []byte, err error) {
	defer guard(&err)
	piece, err = db.get(key)
	if err == nil {
		return piece, nil
	}
	if err := readError("a piece of list", list, err); !errors.Is(err, ErrNotFound) {
		return nil, err
	}
	if _, _, l, _ := db.object(list); l == nil {
		return nil, fault.MarkOS(fmt.Errorf("list %s was erased or replaced while it was read; try again", list.Short()))
	}
	return nil, &CorruptError{Hash: list, Err: errors.New("a piece of it is missing")}
}

// deletePieces deletes the pieces without an outline, of the lists whose ids have a prefix. The caller holds DB.pieces.
func (db *DB) deletePieces(prefix string) error {
	if err := db.deletePiecesIn(spacePiece, prefix); err != nil {
		return err
	}
	return db.deletePiecesIn(spacePacked, prefix)
}

func (db *DB) deletePiecesIn(space byte, prefix string) (err error) {
	from := append([]byte{space}, prefix...)
	keys, done, err := iterate(db, from, prefixEnd(from))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, done()) }()
	b := db.NewSeries()
	defer b.Close()
	var list Hash
	var named *List
	for ok := keys.First(); ok; ok = keys.Next() {
		if id := keys.Key()[1:]; !bytes.HasPrefix(id, list[:]) {
			copy(list[:], id)
			if _, _, named, err = db.object(list); err != nil && !errors.Is(err, ErrNotFound) {
				return err
			}
		}
		if named == nil || (named.packed != nil) != (space == spacePacked) {
			if err := b.set(keys.Key(), nil); err != nil {
				return err
			}
		}
	}
	return b.Commit()
}
