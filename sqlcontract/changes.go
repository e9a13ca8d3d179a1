package sqlcontract

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// RowChange is the net change of one row. Key is the state key (contract, table, primary key…). Old and
// New are row values, empty if the row does not exist. They are equal only in a deploy whose MIGRATION
// changes the layout of the table: its change list names every row. An erased value is wire.Erased.
type RowChange struct {
	Key []byte
	Old []byte
	New []byte
}

// Derived tells whether the changed row belongs to the engine, which computes it from other rows and
// transactions: a total of an INVARIANT, a transaction that was seen, a fee, or what was taken from another ledger.
func (r RowChange) Derived() bool {
	return bytes.HasPrefix(r.Key, derived[0]) || bytes.HasPrefix(r.Key, derived[1]) || bytes.HasPrefix(r.Key, derived[2]) || IsFeeRow(r.Key)
}

var derived = [3][]byte{statetable.ContractPrefix(systemSeen), statetable.ContractPrefix(systemTotal), statetable.ContractPrefix(systemTaken)}

// WithoutDerived returns the changes without those of derived rows.
func WithoutDerived(rows []RowChange) []RowChange {
	return slices.DeleteFunc(slices.Clone(rows), RowChange.Derived)
}

// Same tells whether two changes are equal. An erased value equals the original value.
func (r RowChange) Same(o RowChange) bool {
	return bytes.Equal(r.Key, o.Key) && SameValue(r.Old, o.Old) && SameValue(r.New, o.New)
}

// SameValue tells whether two values of a row are equal. An erased value equals the original value.
func SameValue(a, b []byte) bool {
	if bytes.Equal(a, b) {
		return true
	}
	_, x := wire.ErasedHash(a)
	_, y := wire.ErasedHash(b)
	return x != y && len(a) > 0 && len(b) > 0 && HashOfValue(a) == HashOfValue(b)
}

// HashOfValue gives the hash of a row's value in the state map, also of an erased value.
func HashOfValue(value []byte) objectstore.Hash {
	if h, erased := wire.ErasedHash(value); erased {
		return h
	}
	return prolly.HashValue(value)
}

// ChangeGroup is a leaf of a block's change list: rows of one transaction in key order. A transaction
// with many rows has several consecutive leaves.
type ChangeGroup struct {
	Transaction uint64 // position in the block's transaction list
	Rows        []RowChange
}

// listedGroup is the hashed part of a ChangeGroup. The unhashed part is a CBOR array with the old
// and the new value of each row; an erased value is empty.
type listedGroup struct {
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

func listValue(value []byte) (size uint64, hash []byte) {
	if len(value) == 0 {
		return 0, nil
	}
	h := prolly.HashValue(value)
	return uint64(len(value)), h[:]
}

// firstLeaf gives the number of rows in the next leaf of a transaction.
func firstLeaf(rows []listedRow) int {
	n := 0
	for size := uint64(0); n < len(rows) && size < changeLeaf; n++ {
		size += rows[n].weight()
	}
	return n
}

func listRows(rows []RowChange) []listedRow {
	listed := make([]listedRow, len(rows))
	for i, r := range rows {
		listed[i].Key = r.Key
		listed[i].OldSize, listed[i].OldHash = listValue(r.Old)
		listed[i].NewSize, listed[i].NewHash = listValue(r.New)
	}
	return listed
}

// encodeChanges splits the rows of one transaction into leaves of about changeLeaf bytes, with at least
// one row each.
func encodeChanges(dst []objectstore.Leaf, position uint64, rows []RowChange) ([]objectstore.Leaf, error) {
	listed := listRows(rows)
	for len(rows) > 0 {
		n := firstLeaf(listed)
		leaf, err := ChangeGroup{position, rows[:n]}.leaf(listed[:n])
		if err != nil {
			return nil, err
		}
		dst = append(dst, leaf)
		rows, listed = rows[n:], listed[n:]
	}
	return dst, nil
}

// Leaf gives the group as a leaf of a block's list. No value may be erased.
func (g ChangeGroup) Leaf() (objectstore.Leaf, error) { return g.leaf(listRows(g.Rows)) }

func (g ChangeGroup) leaf(listed []listedRow) (objectstore.Leaf, error) {
	data, err := wire.Marshal(listedGroup{Transaction: g.Transaction, Rows: listed})
	if err != nil {
		return objectstore.Leaf{}, fmt.Errorf("encoding changes of transaction %d: %w", g.Transaction, err)
	}
	beside := wire.AppendArray(nil, 2*len(g.Rows))
	for _, r := range g.Rows {
		beside = wire.AppendBytes(wire.AppendBytes(beside, r.Old), r.New)
	}
	return objectstore.Leaf{Data: data, Beside: beside}, nil
}

// DecodeChanges decodes a leaf of a change list. It refuses unordered keys, rows that exist neither
// before nor after, and values that do not match their hashes. A leaf without its unhashed part gives
// erased values. The result shares memory with the leaf.
func DecodeChanges(l objectstore.Leaf) (ChangeGroup, error) {
	g, _, err := readChanges(l)
	return g, err
}

// readChanges also gives the hashed form of the rows.
func readChanges(l objectstore.Leaf) (ChangeGroup, []listedRow, error) {
	fail := func(err error) (ChangeGroup, []listedRow, error) {
		return ChangeGroup{}, nil, fmt.Errorf("decoding a change group: %w", err)
	}
	var g listedGroup
	if err := wire.UnmarshalLimit(l.Data, &g, maxChangeLeaf); err != nil {
		return fail(err)
	}
	if len(g.Rows) == 0 {
		return fail(errors.New("it is empty"))
	}
	values, err := erasableValues(l.Beside, 2*len(g.Rows))
	if err != nil {
		return fail(err)
	}
	rows := make([]RowChange, len(g.Rows))
	for i, r := range g.Rows {
		switch {
		case len(r.Key) == 0 || len(r.Key) > wire.MaxKey:
			return fail(fmt.Errorf("a key has %d bytes", len(r.Key)))
		case i > 0 && bytes.Compare(g.Rows[i-1].Key, r.Key) >= 0:
			return fail(errors.New("keys do not ascend"))
		case len(r.OldHash)+len(r.NewHash) == 0:
			return fail(errors.New("a row is listed that did not exist before or after"))
		}
		rows[i].Key = r.Key
		if rows[i].Old, err = readValue(r.OldSize, r.OldHash, values[2*i]); err != nil {
			return fail(err)
		}
		if rows[i].New, err = readValue(r.NewSize, r.NewHash, values[2*i+1]); err != nil {
			return fail(err)
		}
	}
	return ChangeGroup{g.Transaction, rows}, g.Rows, nil
}

// erasableValues decodes the n values in the unhashed part of a leaf.
func erasableValues(beside []byte, n int) ([][]byte, error) {
	values := make([][]byte, n)
	if len(beside) == 0 {
		return values, nil
	}
	if len(beside) > maxChangeLeaf {
		return nil, fmt.Errorf("%d bytes are stored beside it, at most %d are allowed", len(beside), maxChangeLeaf)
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
func readValue(size uint64, hash, value []byte) ([]byte, error) {
	switch {
	case size == 0 && len(hash) == 0 && len(value) == 0:
		return nil, nil
	case size == 0 || size > maxLongRow || len(hash) != objectstore.HashSize:
		return nil, errors.New("a value is marked neither as present nor as absent")
	case len(value) == 0:
		return wire.Erased(objectstore.Hash(hash)), nil
	case uint64(len(value)) != size || prolly.HashValue(value) != objectstore.Hash(hash):
		return nil, errors.New("a value that is stored beside it has another hash than the listed one")
	}
	if _, mark := wire.ErasedHash(value); mark {
		return nil, errors.New("a value is not a row")
	}
	return value, nil
}

// RowKey splits the key of a row in the state map into contract, table and primary key.
func RowKey(key []byte) (contract, table string, primary []any, err error) {
	return statetable.RowKey(key)
}
