package sqlcontract

import (
	"errors"
	"slices"
	"sort"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/sequence"
)

// Sequence describes the keys of an identity column. No state holds a counter: a signer reserves keys, see Reservation.
type Sequence = sequence.Sequence

// SequenceName identifies an identity column by the names under which its table and the column are stored.
type SequenceName = sequence.Name

// SequenceOf returns the sequence of a column. ok is false if it is no identity column.
func SequenceOf(c *Contract, t *Table, column int) (s Sequence, ok bool) {
	return sequence.Of(c, t, column)
}

// HasIdentityKey tells whether the primary key of a table has an identity column. Two rows with the same key are then different
// things, whatever their values.
func HasIdentityKey(t *Table) bool {
	return slices.ContainsFunc(t.Key, func(i int) bool { return ir.IdentityOf(t, i) != nil })
}

// NewKeyColumns returns the identity and UUID columns of a table that an earlier version of its contract does not have.
func NewKeyColumns(earlier *Contract, t *Table) (list []Column) {
	was := earlier.TableStoredAs(t.StoredAs())
	for i, c := range t.Columns {
		if (ir.IdentityOf(t, i) != nil || c.Type == "UUID") && !c.Generated && (was == nil || ir.ColumnStoredAs(was, c.StoredAs()) == nil) {
			list = append(list, c)
		}
	}
	return list
}

// TableIn returns a table of one of the versions by the name under which it is stored, or nil.
func TableIn(versions []ContractVersion, contract, table string) *Table {
	if c := contractIn(versions, contract); c != nil {
		return c.TableStoredAs(table)
	}
	return nil
}

// HighestKey returns the highest value of a sequence's column in a state, of those that are at least from and less than to. It
// reads the whole table unless the column leads the primary key.
func (e *Engine) HighestKey(state objectstore.Hash, s Sequence, from, to int64) (key int64, found bool, err error) {
	return sequence.Highest(prolly.Load(e.nodes, state), s, from, to)
}

// CreatedIn returns the state key of the row that records the deploy which created a sequence, or nil if the state does not have the
// sequence yet.
func (e *Engine) CreatedIn(state objectstore.Hash, s Sequence) ([]byte, error) {
	get := prolly.Load(e.nodes, state).Get
	current, _, err := currentIn(get, s.Contract)
	has := func(version int) bool {
		c, failed := e.deployed(get, s.Contract, version)
		err = errors.Join(err, failed)
		return failed == nil && s.In(c)
	}
	if current.version == 0 || !has(int(current.version)) {
		return nil, err
	}
	// Compiling every version would take long. So go back in growing steps to one without the sequence, and bisect from there.
	with, without := int(current.version), 0
	for step := 1; with-step > 0; step *= 2 {
		if !has(with - step) {
			without = with - step
			break
		}
		with -= step
	}
	first := without + 1 + sort.Search(with-without-1, func(i int) bool { return has(without + 1 + i) })
	if err != nil {
		return nil, err
	}
	return versionKey(s.Contract, int64(first))
}

// MayGenerateKeys tells whether one of the contracts has a dialect with generated keys.
func MayGenerateKeys(versions []ContractVersion) bool {
	return slices.ContainsFunc(versions, func(v ContractVersion) bool { return v.contract != nil && v.contract.Dialect >= 2 })
}

// KeyIsGenerated tells whether a transaction with the reservation r may have generated a part of the key of a row that it has inserted: a
// number in the spans or among the unreserved keys, or a UUID that is not among its arguments. versions must have the row's contract.
func KeyIsGenerated(r Reservation, versions []ContractVersion, stateKey []byte, isArgument func(text string) bool) (bool, error) {
	contract, table, key, err := RowKey(stateKey)
	if err != nil {
		return false, err
	}
	c, t := contractIn(versions, contract), TableIn(versions, contract, table)
	for i := 0; t != nil && i < min(len(t.Key), len(key)); i++ {
		if text, ok := key[i].(string); ok && t.Columns[t.Key[i]].Type == "UUID" && !isArgument(text) {
			return true, nil
		}
		n, isNumber := key[i].(int64)
		if s, ok := sequence.Of(c, t, t.Key[i]); ok && isNumber && (n >= s.Unreserved() || slices.ContainsFunc(r.Spans, func(span KeySpan) bool {
			return span.First <= n && n < span.First+span.Count && span.Sequence() == s.Name
		})) {
			return true, nil
		}
	}
	return false, nil
}
