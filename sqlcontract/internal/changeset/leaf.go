package changeset

import (
	"bytes"
	"errors"
	"fmt"
	"iter"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/objectstore"
)

const (
	// LeafSize is the weight at which a leaf of a change list ends.
	LeafSize = 64 << 10
	maxLeaf  = LeafSize + 2*rowset.MaxRow + 4096 // the last row may exceed LeafSize
)

// Row is a type like rowset.Change.
type Row interface {
	~struct{ Key, Old, New []byte }
}

// Leaf is the hashed part of a leaf of a change list. The unhashed part is a CBOR array with the old
// and the new value of each row; an erased value is empty.
type Leaf struct {
	_           struct{} `cbor:",toarray"`
	Transaction uint64
	Rows        []listedRow
}

// listedRow has the length and the hash of the old and the new value. Both are empty if the row
// does not exist.
type listedRow struct {
	_       struct{} `cbor:",toarray"`
	Key     []byte
	OldSize uint64
	OldHash []byte
	NewSize uint64
	NewHash []byte
}

// weight gives the approximate bytes of a row in both parts of a leaf.
func (r listedRow) weight() uint64 {
	return uint64(len(r.Key)) + r.OldSize + r.NewSize + 2*hashSize + 16
}

const hashSize = uint64(objectstore.HashSize)

// listValue keeps the hash in h.
func listValue(value []byte, h *objectstore.Hash) (size uint64, hash []byte) {
	if len(value) == 0 {
		return 0, nil
	}
	*h = prolly.HashValue(value)
	return uint64(len(value)), h[:]
}

func (l Leaf) weight() (sum uint64) {
	for _, r := range l.Rows {
		sum += r.weight()
	}
	return sum
}

// Follows checks that Split makes the leaf after the one before, which is zero for the first of a list.
func (l Leaf) Follows(before Leaf) error {
	continues := len(before.Rows) > 0 && before.Transaction == l.Transaction
	switch {
	case continues && bytes.Compare(before.Rows[len(before.Rows)-1].Key, l.Rows[0].Key) >= 0:
		return fmt.Errorf("the rows of transaction %d do not ascend", l.Transaction)
	case continues && before.weight() < LeafSize, l.weight()-l.Rows[len(l.Rows)-1].weight() >= LeafSize:
		return errors.New("the change list is not split into the prescribed parts")
	}
	return nil
}

// Split yields the rows of one transaction leaf by leaf.
func Split[R Row](rows []R) iter.Seq[[]R] {
	return func(yield func([]R) bool) {
		from, size := 0, uint64(0)
		for i, row := range rows {
			r := rowset.Change(row)
			size += listedRow{Key: r.Key, OldSize: uint64(len(r.Old)), NewSize: uint64(len(r.New))}.weight()
			if size < LeafSize && i+1 < len(rows) {
				continue
			} else if !yield(rows[from : i+1]) {
				return
			}
			from, size = i+1, 0
		}
	}
}

// Encode makes one leaf with rows of the transaction at a position of its block.
func Encode[R Row](position uint64, rows []R) (objectstore.Leaf, error) {
	if len(rows) > wire.MaxElements {
		return objectstore.Leaf{}, fmt.Errorf("encoding changes of transaction %d: %d rows, at most %d are allowed", position, len(rows), wire.MaxElements)
	}

	const maxHead = 5 // bytes before a CBOR array or byte string
	size := slicesx.Sum(rows, func(r R) int { return 2*maxHead + len(rowset.Change(r).Old) + len(rowset.Change(r).New) })
	beside := wire.AppendArray(make([]byte, 0, maxHead+size), 2*len(rows))
	data := appendLeafHead(make([]byte, 0, encodedSize(rows)), position, len(rows))

	var oldHash, newHash objectstore.Hash
	for _, row := range rows {
		r := rowset.Change(row)
		listed := listedRow{Key: r.Key}
		listed.OldSize, listed.OldHash = listValue(r.Old, &oldHash)
		listed.NewSize, listed.NewHash = listValue(r.New, &newHash)
		data = listed.appendTo(data)
		beside = wire.AppendBytes(wire.AppendBytes(beside, r.Old), r.New)
	}
	return objectstore.Leaf{Data: data, Beside: beside}, nil
}

// Decode checks a leaf, and returns its hashed part and its rows.
func Decode[R Row](l objectstore.Leaf) (Leaf, []R, error) { return decode[R](l, true) }

// Skim is Decode without comparing the values with their hashes.
func Skim[R Row](l objectstore.Leaf) (Leaf, []R, error) { return decode[R](l, false) }

func decode[R Row](l objectstore.Leaf, checksHashes bool) (Leaf, []R, error) {
	fail := func(err error) (Leaf, []R, error) { return Leaf{}, nil, fmt.Errorf("decoding a change group: %w", err) }
	g, err := parseLeaf(l.Data)
	if err != nil {
		return fail(err)
	}
	if len(g.Rows) == 0 {
		return fail(errors.New("it is empty"))
	}
	values, err := erasableValues(l.Beside, 2*len(g.Rows))
	if err != nil {
		return fail(err)
	}
	rows := make([]R, len(g.Rows))
	for i, r := range g.Rows {
		switch {
		case len(r.Key) == 0 || len(r.Key) > wire.MaxKey:
			return fail(fmt.Errorf("a key has %d bytes", len(r.Key)))
		case i > 0 && bytes.Compare(g.Rows[i-1].Key, r.Key) >= 0:
			return fail(errors.New("keys do not ascend"))
		case len(r.OldHash)+len(r.NewHash) == 0:
			return fail(errors.New("a row is listed that did not exist before or after"))
		}
		old, err := readValue(r.OldSize, r.OldHash, values[2*i], checksHashes)
		if err != nil {
			return fail(err)
		}
		new, err := readValue(r.NewSize, r.NewHash, values[2*i+1], checksHashes)
		if err != nil {
			return fail(err)
		}
		rows[i] = R{Key: r.Key, Old: old, New: new}
	}
	return g, rows, nil
}

// erasableValues decodes the n values in the unhashed part of a leaf.
func erasableValues(beside []byte, n int) ([][]byte, error) {
	values := make([][]byte, n)
	if len(beside) == 0 {
		return values, nil
	}
	if len(beside) > maxLeaf {
		return nil, fmt.Errorf("%d bytes are stored beside it, at most %d are allowed", len(beside), maxLeaf)
	}
	count, rest, err := wire.ReadArray(beside)
	if err == nil && count != n {
		err = fmt.Errorf("%d values are stored beside it, not %d", count, n)
	}
	for i := 0; i < n && err == nil; i++ {
		values[i], rest, err = wire.ReadBytes(rest)
	}
	if err == nil && len(rest) > 0 {
		err = errors.New("there are bytes after its values")
	}
	return values, err
}

// readValue checks a value against its listed length and hash. It gives nil if the row does not
// exist, and wire.Erased for an erased value.
func readValue(size uint64, hash, value []byte, checksHash bool) ([]byte, error) {
	switch {
	case size == 0 && len(hash) == 0 && len(value) == 0:
		return nil, nil
	case size == 0 || size > rowset.MaxRow || len(hash) != objectstore.HashSize:
		return nil, errors.New("a value is marked neither as present nor as absent")
	case len(value) == 0:
		return wire.Erased(objectstore.Hash(hash)), nil
	case uint64(len(value)) != size, checksHash && prolly.HashValue(value) != objectstore.Hash(hash):
		return nil, errors.New("a value that is stored beside it has another hash than the listed one")
	}
	if _, mark := wire.ErasedHash(value); mark {
		return nil, errors.New("a value is not a row")
	}
	return value, nil
}
