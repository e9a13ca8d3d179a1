package sequence

import (
	"bytes"
	"errors"
	"iter"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// Name identifies an identity column by the names under which its table and the column are stored, so it survives a rename.
// Without a Column it identifies a sequence of PostgreSQL whose position is in the table. The engine generates no keys for that one.
type Name struct{ Contract, Table, Column string }

// Sequence describes the keys of an identity column. No state holds a counter: a signer reserves keys, see Reservation.
type Sequence struct {
	Name
	Start, Max int64 // the lowest and the highest key

	table  *ir.Table
	column int
}

// Of returns the sequence of a column. ok is false if it is no identity column.
func Of(c *ir.Contract, t *ir.Table, column int) (s Sequence, ok bool) {
	id := ir.IdentityOf(t, column)
	if id == nil {
		return s, false
	}
	return Sequence{Name{c.Name, t.StoredAs(), t.Columns[column].StoredAs()}, id.Start, id.Max, t, column}, true
}

// In tells whether a version of the contract has the sequence.
func (n Name) In(c *ir.Contract) bool {
	t := c.TableStoredAs(n.Table)
	if t == nil || n.Column == "" {
		return t != nil
	}
	i := slices.IndexFunc(t.Columns, func(c ir.Column) bool { return c.StoredAs() == n.Column })
	return i >= 0 && ir.IdentityOf(t, i) != nil
}

// Place returns the table, and the index of the column in it.
func (s Sequence) Place() (*ir.Table, int) { return s.table, s.column }

// String returns the present names of the table and the column.
func (s Sequence) String() string {
	if s.table == nil {
		return s.Table
	}
	return s.table.Name + "." + s.table.Columns[s.column].Name
}

// Unreserved returns the lowest key that a transaction generates without a span. The keys from there to Max are the last quarter of
// a narrow column, and fifteen sixteenths of a wide one. So the lower keys of a wide column have at most 15 digits, which
// spreadsheets keep exactly.
func (s Sequence) Unreserved() int64 { return max(s.Start, min(s.Max-s.Max/4, 1<<49)) }

// Leads tells whether the column is the first one of the primary key. Only then is its highest key found without a scan.
func (s Sequence) Leads() bool { return s.table.Key[0] == s.column }

func (s Sequence) prefix() []byte { return statetable.TablePrefix(s.Contract, s.Table) }

// stateKey returns the state key that the rows with a key begin with, if the column leads.
func (s Sequence) stateKey(key int64) []byte { return wire.AppendKeyInt(slices.Clip(s.prefix()), key) }

// keyIn reads the column in a row of its table. value is called only if the column is not in the primary key.
func (s Sequence) keyIn(stateKey []byte, value func() ([]byte, error)) (key int64, ok bool, err error) {
	var cells []any
	i := slices.Index(s.table.Key, s.column)
	if i >= 0 {
		_, _, cells, err = statetable.RowKey(stateKey)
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

// Highest returns the highest value of a sequence's column in a state, of those that are at least from and less than to.
func Highest(state *prolly.Map, s Sequence, from, to int64) (key int64, found bool, err error) {
	rows := state.Cursor()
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

// FirstKey returns the value of a sequence's column in the first of the rows that is in its table. rows has state keys and values.
func FirstKey(s Sequence, rows iter.Seq2[[]byte, []byte]) (key int64, ok bool, err error) {
	prefix := s.prefix()
	for stateKey, value := range rows {
		if bytes.HasPrefix(stateKey, prefix) {
			return s.keyIn(stateKey, func() ([]byte, error) { return value, nil })
		}
	}
	return 0, false, nil
}
