package pgschema

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Only one writer, usually main, counts in the row of a sequence that is a table. Every other branch and clone has a range of its
// values, as it has for an identity column. The repository chooses among keys from 1 on, and key k stands for the k-th value.

const (
	// widestValue bounds the ranges of bigint columns. JavaScript and spreadsheets keep its 15 digits exactly.
	widestValue = 999_999_999_999_999
	// shortColumn is the size below which a varchar or numeric column may have no room for a value from a range.
	shortColumn = 20
	// nearby is the distance within which the argument of setval counts as derived from a stored key.
	nearby = 1000
)

// drawer is a column whose values come from a sequence.
type drawer struct {
	table  *Table
	column *pgsql.Column
}

// drawers returns the columns that own a sequence, or whose defaults name it.
func (s *Schema) drawers(q *Sequence) (list []drawer) {
	call := q.nextval()
	for _, t := range s.Tables {
		for i := range t.Columns {
			c := &t.Columns[i]
			owns := t.Name == q.Table && c.Name == q.Column
			if owns || c.Default != nil && strings.Contains(t.Defaults[c.Name], call) {
				list = append(list, drawer{t, c})
			}
		}
	}
	return list
}

func (d drawer) isInteger() bool { return largest[d.column.Type.Type] != 0 }

// isShort reports whether the column would cut off or refuse a value of ten digits, although it is no integer column.
func (d drawer) isShort() bool {
	value := d.table.Defaults[d.column.Name]
	hasFixedWidth := strings.Contains(value, "pad(") || strings.Contains(value, "to_char(")
	return hasFixedWidth || d.column.Type.Limited && d.column.Type.Size < shortColumn
}

// highest returns the highest value of the column at a revision, of those from low to high.
func (d drawer) highest(ctx context.Context, r *repo.Repository, revision string, low, high int64) (key int64, found bool, err error) {
	query := fmt.Sprintf("SELECT max(%s) FROM %s WHERE %[1]s BETWEEN ? AND ?", columnSQL(d.column), d.table.path())
	rows, err := r.Query(ctx, revision, query, low, high)
	if err != nil {
		return 0, false, err
	}
	if rows.Next() {
		key, found = rows.Values()[0].(int64)
	}
	return key, found, cmp.Or(rows.Err(), rows.Close())
}

// rangeLimit returns the largest magnitude of a value in a range, or 0 if the sequence has no ranges. An application may call
// nextval itself and store the value in any column, so values have 32 bits unless more are known to fit.
func (s *Schema) rangeLimit(q *Sequence, stored position) int64 {
	if q.Cycle || q.Start > widestValue || q.Start < -widestValue {
		return 0
	}

	limit := int64(widestValue)
	hasIntegerColumn := false
	for _, d := range s.drawers(q) {
		if d.isShort() {
			return 0
		}
		if d.isInteger() {
			limit, hasIntegerColumn = min(limit, largest[d.column.Type.Type]), true
		}
	}
	startsHigh := max(q.Start, -q.Start) > maxStart
	hasOutgrown := stored.last > math.MaxInt32 || stored.last < math.MinInt32
	if hasIntegerColumn || startsHigh || hasOutgrown {
		return limit
	}
	return math.MaxInt32
}

// rangeKeys returns the keys from which the ranges of a table's sequence are chosen. It has only one if the sequence has no ranges.
func (s *Schema) rangeKeys(q *Sequence, stored position) sqlcontract.Sequence {
	keys := sqlcontract.Sequence{Name: sqlcontract.SequenceName{Contract: q.schema, Table: q.row.StoredAs()}, Start: 1, Max: 1}
	limit := s.rangeLimit(q, stored)
	if limit == 0 {
		return keys
	}
	end := min(q.Max, limit)
	if q.Increment < 0 {
		end = max(q.Min, -limit)
	}
	keys.Max = max(q.keyOf(end), 1)
	return keys
}

// keyOf returns how many values the sequence gives out up to and including one. It is 0 or less for a value before the start.
func (q *Sequence) keyOf(value int64) int64 {
	value = min(max(value, -2*widestValue), 2*widestValue) // which is beyond all ranges, and cannot overflow
	return (value-q.Start)/q.Increment + 1
}

func (q *Sequence) valueOf(key int64) int64 { return q.Start + (key-1)*q.Increment }

// useRange prepares the use of a table's sequence.
func (u *use) useRange(h Host, s *Schema) (err error) {
	var stored position
	h.Counters().locked(func() { stored = u.counter.stored })

	r, revision, account := h.Branch()
	u.keyCounter, err = r.KeyCounter(revision, account, s.rangeKeys(u.Sequence, stored))
	if err != nil {
		return err
	}
	u.countsInRow, err = u.keyCounter.CountsFromStart()
	if err != nil || u.countsInRow {
		return err
	}
	_, _, err = u.keyCounter.MovePast(u.keyOf(stored.last)) // the row may have come as far as the ranges
	return err
}

// moveToFreshRange handles a setval to a key that another branch may have drawn, and from which that branch would go on counting.
// It reports false for any other position.
func (u *use) moveToFreshRange(h Host, to position) (handled bool, err error) {
	last := to.last
	if !to.called {
		last -= u.Increment
	}
	key := last
	if u.row != nil {
		key = u.keyOf(last)
	}
	next, handled, err := u.keyCounter.MovePast(key)
	if err != nil || !handled {
		return false, err
	}

	if u.row != nil {
		next = u.valueOf(next)
	}
	if u.countsInRow {
		next, handled, err = u.moveRow(h, last, next)
		if err != nil || !handled {
			return false, err
		}
	}
	if next != last+u.Increment {
		h.Notice(fmt.Sprintf("sequence %q continues at %d, so that it gives out no key of another branch", u.Name, next))
	}
	return true, nil
}

// moveRow lets the counter of a table's sequence continue at a fresh value, unless it is past last already. It does nothing, and ok
// is false, if no row has last or a key just before it.
func (u *use) moveRow(h Host, last, fresh int64) (next int64, ok bool, err error) {
	ok, err = isStoredKey(h, u.Sequence, last)
	if err != nil || !ok {
		return 0, false, err
	}
	h.Counters().locked(func() {
		if u.keyOf(u.counter.at.last) < u.keyOf(last) {
			u.counter.at = position{last: fresh - u.Increment, called: true}
		}
		var following position
		following, err = u.after(u.counter.at)
		next = following.last
	})
	return next, true, err
}

// isStoredKey reports whether a committed row has a value of a sequence, or one just before it. If no default names the sequence,
// the application calls nextval itself, and any integer key of the schema may come from it.
func isStoredKey(h Host, q *Sequence, value int64) (bool, error) {
	r, revision, _ := h.Branch()
	s, err := schemaAt(r, revision, q.schema)
	if err != nil || s == nil {
		return false, err
	}
	columns := s.drawers(q)
	if columns == nil {
		columns = s.leadingKeys()
	}

	low, high := value-nearby, value
	if q.Increment < 0 {
		low, high = value, value+nearby
	}
	for _, d := range columns {
		if !d.isInteger() {
			return true, nil // its values cannot be compared, and a gap does less harm than a collision
		}
		_, found, err := d.highest(context.Background(), r, revision, low, high)
		if err != nil || found {
			return found, err
		}
	}
	return false, nil
}

// leadingKeys returns the integer columns that begin a primary key.
func (s *Schema) leadingKeys() (list []drawer) {
	for _, t := range s.Tables {
		if len(t.Key) == 0 {
			continue
		}
		if d := (drawer{t, t.Column(t.Key[0])}); d.isInteger() {
			list = append(list, d)
		}
	}
	return list
}

// schemaAt returns a committed schema, or nil.
func schemaAt(r *repo.Repository, revision, name string) (*Schema, error) {
	c, _, err := r.Ledger().Contract(revision, name)
	if fault.Is(err, fault.NotDeployed) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return Of(c)
}

// positionInRange returns the position of a branch that has a range of a table's sequence, and otherwise that of the row.
func positionInRange(r *repo.Repository, revision string, q *Sequence, ofRow position) (position, error) {
	s, err := schemaAt(r, revision, q.schema)
	if err != nil || s == nil {
		return ofRow, err
	}
	own, err := r.NextKey(revision, s.rangeKeys(q, ofRow))
	if err != nil || !own.Called || own.Next <= q.keyOf(ofRow.last) {
		return ofRow, err
	}
	return position{last: q.valueOf(own.Next - 1), called: true}, nil
}

func staysInRange(h Host, q *Sequence) {
	h.Notice(fmt.Sprintf("sequence %q stays in the range of this branch, so that its keys can be merged", q.Name))
}

// takeFromRange gives out the next value of the writer's own range.
func (u *use) takeFromRange() (int64, error) {
	key, err := u.keyCounter.Next()
	if fault.Is(err, fault.KeysExhausted) {
		return 0, u.exhausted()
	}
	if err != nil || u.row == nil {
		return key, err
	}
	return u.valueOf(key), nil
}
