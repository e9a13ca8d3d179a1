package sqlcontract

import (
	"bytes"
	"errors"
	"slices"
	"sort"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// SequenceName identifies an identity column by the names under which its table and the column are stored, so it survives a rename.
type SequenceName struct{ Contract, Table, Column string }

// Sequence describes the keys of an identity column. No state holds a counter: a signer reserves keys, see Reservation.
type Sequence struct {
	SequenceName
	Start, Max int64 // the lowest and the highest key

	table  *Table
	column int
}

// sequenceOf returns the sequence of a column. ok is false if it is no identity column.
func sequenceOf(c *Contract, t *Table, column int) (s Sequence, ok bool) {
	id := ir.IdentityOf(t, column)
	if id == nil {
		return s, false
	}
	return Sequence{SequenceName{c.Name, t.StoredAs(), t.Columns[column].StoredAs()}, id.Start, id.Max, t, column}, true
}

// In tells whether a version of the contract has the sequence.
func (n SequenceName) In(c *Contract) bool {
	t := c.TableStoredAs(n.Table)
	if t == nil {
		return false
	}
	i := slices.IndexFunc(t.Columns, func(c Column) bool { return c.StoredAs() == n.Column })
	return i >= 0 && ir.IdentityOf(t, i) != nil
}

// HasIdentityKey tells whether the primary key of a table has an identity column. Two rows with the same key are then different
// things, whatever their values.
func HasIdentityKey(t *Table) bool {
	return slices.ContainsFunc(t.Key, func(i int) bool { return ir.IdentityOf(t, i) != nil })
}

// String returns the present names of the table and the column.
func (s Sequence) String() string { return s.table.Name + "." + s.table.Columns[s.column].Name }

// Unreserved returns the lowest key that a transaction generates without a span. The keys from there to Max are the last quarter of
// a narrow column, and fifteen sixteenths of a wide one. So the lower keys of a wide column have at most 15 digits, which
// spreadsheets keep exactly.
func (s Sequence) Unreserved() int64 { return max(s.Start, min(s.Max-s.Max/4, 1<<49)) }

// Leads tells whether the column is the first one of the primary key. Only then is Engine.HighestKey fast.
func (s Sequence) Leads() bool { return s.table.Key[0] == s.column }

func (s Sequence) prefix() []byte { return statetable.TablePrefix(s.Contract, s.Table) }

// stateKey returns the state key that the rows with a key begin with, if the column leads.
func (s Sequence) stateKey(key int64) []byte { return wire.AppendKeyInt(slices.Clip(s.prefix()), key) }

// keyIn reads the column in a row of its table. value is called only if the column is not in the primary key.
func (s Sequence) keyIn(stateKey []byte, value func() ([]byte, error)) (key int64, ok bool, err error) {
	var cells []any
	i := slices.Index(s.table.Key, s.column)
	if i >= 0 {
		_, _, cells, err = RowKey(stateKey)
	} else if row, e := value(); e != nil {
		err = e
	} else {
		i = slices.Index(s.table.Values, s.column)
		cells, err = s.table.DecodeRow(row)
	}
	if err != nil || i >= len(cells) {
		return 0, false, err
	}
	key, ok = cells[i].(int64)
	return key, ok, nil
}

// HighestKey returns the highest value of a sequence's column in a state, of those that are at least from and less than to. It
// reads the whole table unless the column leads the primary key.
func (e *Engine) HighestKey(state objectstore.Hash, s Sequence, from, to int64) (key int64, found bool, err error) {
	rows := prolly.Load(e.nodes, state).Cursor()
	if !s.Leads() {
		ok, err := rows.Seek(s.prefix(), wire.KeyPrefixEnd(s.prefix()))
		for ; ok; ok, err = rows.Next() {
			n, has, err := s.keyIn(rows.Key(), rows.Value)
			if err != nil && !errors.Is(err, prolly.ErrErased) {
				return 0, false, err
			}
			if has && from <= n && n < to {
				key, found, from = n, true, n
			}
		}
		return key, found, err
	}
	if ok, err := rows.Seek(s.stateKey(from), s.stateKey(to)); !ok {
		return 0, false, err
	}
	ok, err := rows.Seek(s.stateKey(to), nil)
	if ok {
		ok, err = rows.Prev()
	} else if err == nil {
		ok, err = rows.Last()
	}
	if !ok || !bytes.HasPrefix(rows.Key(), s.prefix()) {
		return 0, false, err
	}
	return s.keyIn(rows.Key(), rows.Value)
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

// Generated tells whether a transaction with this reservation may have generated a part of the key of a row that it has inserted: a
// number in the spans or among the unreserved keys, or a UUID that is not among its arguments. versions must have the row's contract.
func (r Reservation) Generated(versions []ContractVersion, stateKey []byte, isArgument func(text string) bool) (bool, error) {
	contract, table, key, err := RowKey(stateKey)
	c := contractIn(versions, contract)
	if err != nil || c == nil {
		return false, err
	}
	t := c.TableStoredAs(table)
	for i := 0; t != nil && i < min(len(t.Key), len(key)); i++ {
		if text, ok := key[i].(string); ok && t.Columns[t.Key[i]].Type == "UUID" && !isArgument(text) {
			return true, nil
		}
		n, isNumber := key[i].(int64)
		if s, ok := sequenceOf(c, t, t.Key[i]); ok && isNumber && (n >= s.Unreserved() || slices.ContainsFunc(r.Spans, func(span KeySpan) bool {
			return span.First <= n && n < span.First+span.Count && span.Sequence() == s.SequenceName
		})) {
			return true, nil
		}
	}
	return false, nil
}
