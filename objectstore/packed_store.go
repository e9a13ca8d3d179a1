package objectstore

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
)

// A packed list is stored like one in pieces, see list_pieces.go. Its outline begins with packedMark, and ends with the number of its
// pieces. The pieces of a list that is not long are committed together with the outline.
const packedMark Kind = 0xfe

func packedKey(list Hash, number int) []byte {
	return binary.BigEndian.AppendUint32(hashKey(spacePacked, list), uint32(number))
}

// packs reports whether the store keeps a list in its packed form.
func (db *DB) packs(l *List) bool {
	return db.beforePacking != nil && l.IsWorthPacking()
}

// putPacked writes the pieces of a packed list, and returns their number. The caller holds DB.pieces.
func (b *batch) putPacked(l *List) (count int, _ error) {
	if err := b.db.beforePacking(); err != nil {
		return 0, err
	}
	if err := b.db.deletePieces(string(l.root[:])); err != nil { // an earlier copy may have had values that are erased by now
		return 0, err
	}

	series := b.db.NewSeries()
	defer series.Close()
	set := series.set
	if !l.long() {
		set = func(key, piece []byte) error { return pebbleBatch(b).Set(key, piece, nil) }
	}
	for piece, err := range l.packedPieces() {
		if err != nil {
			return 0, err
		}
		if err := set(packedKey(l.root, count), piece); err != nil {
			return 0, err
		}
		count++
	}
	return count, series.Commit()
}

// outlinedPacked returns the packed list that an outline describes.
func (db *DB) outlinedPacked(h Hash, outline []byte) (Kind, *List, error) {
	end := max(0, len(outline)-sizeBytes)
	kind, l, err := readOutline(h, outline[:end])
	if err != nil {
		return 0, nil, err
	}

	l.packed = db.storedPieces(h, int(binary.BigEndian.Uint32(outline[end:])))
	l.leaves = func(yield func(Leaf, error) bool) {
		var wrong error
		hashes := l.hashes
		err := unpackLeaves(l.packed, l.Len(), l.body, func(leaf Leaf) bool {
			if leaf.Hash() != hashes[0] {
				wrong = malformed("a leaf has another hash than its outline says")
				return false
			}
			hashes = hashes[1:]
			return yield(leaf, nil)
		})
		if err := errors.Join(err, wrong); err != nil {
			yield(Leaf{}, asDamage(h, err))
		}
	}
	return kind, l, nil
}

// asDamage returns the error for a stored list that cannot be unpacked.
func asDamage(list Hash, cause error) (err error) {
	defer guard(&err)
	if _, isMalformed := errors.AsType[malformedError](cause); isMalformed {
		return &CorruptError{Hash: list, Err: cause}
	}
	return cause
}

func (db *DB) storedPieces(list Hash, count int) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		for number := range count {
			if piece, err := db.piece(list, packedKey(list, number)); !yield(piece, err) || err != nil {
				return
			}
		}
	}
}

// unpackAll stores each packed list unpacked, as the format of a bucket has it, and removes the packed form from the files, so that it is not
// uploaded. Nobody else uses the store meanwhile.
func (db *DB) unpackAll(ctx context.Context) error {
	var roots []Hash
	err := db.scan(spacePacked, "", func(key, _ []byte) error {
		var root Hash
		copy(root[:], key)
		if len(roots) == 0 || roots[len(roots)-1] != root {
			roots = append(roots, root)
		}
		return nil
	})
	if err != nil || len(roots) == 0 {
		return err
	}

	for _, root := range roots {
		if err := db.unpackList(root); err != nil {
			return fmt.Errorf("unpack list %s: %w", root.Short(), err)
		}
	}
	if err := db.deletePieces(""); err != nil {
		return err
	}
	return db.compact(ctx, &db.commit, 0, nil)
}

func (db *DB) unpackList(root Hash) error {
	kind, _, l, err := db.object(root)
	if errors.Is(err, ErrNotFound) { // the pieces were left by a failed commit or an erasure
		return nil
	}
	if err != nil || l == nil || l.packed == nil {
		return err
	}

	var data []byte
	if l.long() {
		err = db.commitPieces(l)
		kind, data = outlineMark, pendingList{List: l, kind: kind}.outline()
	} else {
		data, err = l.Bytes()
	}
	if err != nil {
		return err
	}

	b := db.newBatch(0)
	defer b.Close()
	if err := b.setObject(root, kind, data); err != nil {
		return err
	}
	return b.Commit()
}
