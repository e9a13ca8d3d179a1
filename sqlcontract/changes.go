package sqlcontract

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowproof"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/changeset"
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
// transactions: a total of an INVARIANT, a transaction that was seen, a fee, a commitment for proofs, or what was taken from another ledger.
func (r RowChange) Derived() bool {
	return bytes.HasPrefix(r.Key, derived[0]) || bytes.HasPrefix(r.Key, derived[1]) || bytes.HasPrefix(r.Key, derived[2]) || IsFeeRow(r.Key) || rowproof.IsEntry(r.Key)
}

var seenRows = statetable.ContractPrefix(systemSeen)

var derived = [3][]byte{seenRows, statetable.ContractPrefix(systemTotal), statetable.ContractPrefix(systemTaken)}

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

// Leaf gives the group as a leaf of a block's list. No value may be erased.
func (g ChangeGroup) Leaf() (objectstore.Leaf, error) { return changeset.Encode(g.Transaction, g.Rows) }

// DecodeChanges decodes a leaf of a change list. It refuses unordered keys, rows that exist neither
// before nor after, and values that do not match their hashes. A leaf without its unhashed part gives
// erased values. The result shares memory with the leaf.
func DecodeChanges(l objectstore.Leaf) (ChangeGroup, error) {
	leaf, rows, err := changeset.Decode[RowChange](l)
	return ChangeGroup{leaf.Transaction, rows}, err
}

// SkimChanges is DecodeChanges without comparing the values with their hashes. Use it for a leaf that Rebuild checks, too.
func SkimChanges(l objectstore.Leaf) (ChangeGroup, error) {
	leaf, rows, err := changeset.Skim[RowChange](l)
	return ChangeGroup{leaf.Transaction, rows}, err
}

// idle tells whether the row has the same bytes as before.
func (r RowChange) idle() bool { return sameValue(r.Old, r.New) }

func inKeyOrder(a, b RowChange) int { return bytes.Compare(a.Key, b.Key) }

// RowKey splits the key of a row in the state map into contract, table and primary key.
func RowKey(key []byte) (contract, table string, primary []any, err error) {
	return statetable.RowKey(key)
}
