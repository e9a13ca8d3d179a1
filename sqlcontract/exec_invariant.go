package sqlcontract

import (
	"bytes"
	"cmp"
	"maps"
	"math/bits"
	"slices"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// check checks the constraints of all contracts in use after the transaction's action, in the order
// of first use.
func (r *run) check() error {
	if err := r.checkKeys(); err != nil {
		return err
	}
	first := r.place
	for _, r.place = range r.touched {
		if err := r.checkPlace(); err != nil {
			return err
		}
		if r.meter.over() {
			return fail(fault.OutOfGas, "")
		}
	}
	r.place = first
	return nil
}

// checkPlace checks one contract: deferred foreign keys, then every INVARIANT on the changed rows.
func (r *run) checkPlace() error {
	if r.db.conn.DeferredFKs() {
		return fail(fault.ForeignKeyViolation, "")
	}
	c := r.contract.contract
	if len(c.Invariants) == 0 {
		return nil
	}
	rows := r.s.capture.rows[r.checked:len(r.s.capture.rows):len(r.s.capture.rows)] // limit the capacity, because new totals are appended and must not change the original
	changed := map[*statetable.Layout][]RowChange{}
	for _, row := range rows {
		if row.idle() {
			continue
		}
		if l := r.db.layoutOf(row.Key); l != nil {
			changed[l] = append(changed[l], row)
		}
	}
	for _, l := range changed {
		slices.SortFunc(l, inKeyOrder)
	}
	touched := map[string]map[string]bool{} // invariant -> BY keys of its changed totals
	for _, v := range c.Invariants {
		l := r.db.layouts[v.Table]
		if v.Check != nil {
			for _, row := range changed[l] {
				if row.New == nil {
					continue
				}
				if err := r.checkRow(v, l, row.Key); err != nil {
					return err
				}
			}
			continue
		}
		sums := newSums(v, l)
		for _, row := range changed[l] {
			if err := sums.change(row.Key, row.Old, -1); err != nil {
				return err
			}
			if err := sums.change(row.Key, row.New, 1); err != nil {
				return err
			}
		}
		keys, err := r.applyTotals(v, sums)
		if err != nil {
			return err
		}
		touched[v.Name] = keys
	}
	for _, v := range c.Invariants {
		if v.Compare == nil {
			continue
		}
		keys := maps.Clone(touched[v.Name])
		maps.Copy(keys, touched[v.Compare.Other])
		if v.Compare.Table != "" {
			l := r.db.layouts[v.Compare.Table]
			for _, row := range changed[l] {
				keys[string(row.Key[len(l.Prefix):])] = true
			}
		}
		if err := r.compareTotals(v, keys); err != nil {
			return err
		}
	}
	return nil
}

// layoutOf finds the table of a state key, or nil.
func (db *database) layoutOf(key []byte) *statetable.Layout {
	return slicesx.Find(db.tables, func(l *statetable.Layout) bool { return bytes.HasPrefix(key, l.Prefix) })
}

// checkRow checks a FOR EACH invariant on one row. NULL passes, as in a CHECK.
func (r *run) checkRow(v *Invariant, l *statetable.Layout, key []byte) error {
	st, err := r.db.prepare(v.Check)
	if err != nil {
		return failureOf(err)
	}
	cells, err := wire.DecodeKey(key[len(l.Prefix):])
	if err != nil {
		return err
	}
	if err := st.BindAll(cells...); err != nil {
		return failureOf(err)
	}
	return r.step(st, func(st *statement) error {
		if st.ColumnType(0) != sqlite.Null && st.ColumnFloat(0) == 0 {
			r.trace.brokenRow(v, l, key)
			return fail(fault.InvariantViolation, v.Name)
		}
		return nil
	})
}

// sums adds up the changes of a TOTAL invariant, by BY key.
type sums struct {
	v      *Invariant
	l      *statetable.Layout
	by     []int // indexes of the BY columns
	column int   // index of the summed column, or -1
	totals map[string]*total
}

// total is a count and a sum. 128 bits prevent overflow on the way.
type total struct {
	count int64
	sum   int128          // of an INTEGER column
	exact decimal.Decimal // of a DECIMAL column
}

func newSums(v *Invariant, l *statetable.Layout) *sums {
	s := &sums{v: v, l: l, column: -1, by: slicesx.Map(v.By, func(name string) int { return ir.ColumnIndex(l.Table, name) }), totals: map[string]*total{}}
	if !v.Count {
		s.column = ir.ColumnIndex(l.Table, v.Column)
	}
	return s
}

// change adds a row (sign 1) or removes it (sign -1). A nil value is a missing row.
func (s *sums) change(key, value []byte, sign int64) error {
	if value == nil {
		return nil
	}
	cells, err := s.l.Cells(key, value)
	if err != nil {
		return err
	}
	return s.add(cells, sign)
}

func (s *sums) add(cells []any, sign int64) error {
	by := []byte{}
	for _, c := range s.by {
		if cells[c] == nil {
			return fail(fault.NotNullViolation, s.l.Name+"."+s.l.Columns[c].Name)
		}
		var err error
		if by, err = wire.AppendKey(by, cells[c]); err != nil {
			return fail(fault.TransactionLimit, s.l.Name)
		}
	}
	t := s.totals[string(by)]
	if t == nil {
		t = &total{}
		s.totals[string(by)] = t
	}
	t.count += sign
	if s.column >= 0 {
		switch n := cells[s.column].(type) {
		case int64:
			if sign > 0 {
				t.sum = t.sum.add(wide(n))
			} else {
				t.sum = t.sum.add(wide(n).negate())
			}
		case decimal.Decimal:
			if sign > 0 {
				t.exact = t.exact.Add(n)
			} else {
				t.exact = t.exact.Sub(n)
			}
		}
	}
	return nil
}

// totalKey gives the state key of a row of aergo_total.total.
func totalKey(contract, invariant, by string) ([]byte, error) {
	return wire.AppendKey(statetable.TablePrefix(systemTotal, "total"), contract, invariant, []byte(by))
}

// readTotal gives the present total. The sum is an int64 or a decimal.Decimal. A missing total is zero.
func (s *Session) readTotal(contract, invariant, by string) (count int64, sum any, err error) {
	key, err := totalKey(contract, invariant, by)
	if err != nil {
		return 0, int64(0), fail(fault.TransactionLimit, invariant)
	}
	value, ok, err := s.get(key)
	if err != nil || !ok {
		return 0, int64(0), err
	}
	cells, err := wire.DecodeRow(value)
	if err != nil || len(cells) != 2 {
		return 0, int64(0), err
	}
	count, _ = cells[0].(int64)
	return count, cells[1], nil
}

// asDecimal returns a number as a decimal. NULL counts as 0.
func asDecimal(v any) decimal.Decimal {
	if n, whole := v.(int64); whole {
		return decimal.FromInt(n)
	}
	d, _ := v.(decimal.Decimal)
	return d
}

// plus adds the difference d to a stored sum. ok is false if the sum of an INTEGER column overflows.
func (s *sums) plus(sum any, d *total) (next any, ok bool) {
	if s.column >= 0 && s.l.Types != nil && s.l.Types[s.column].Kind == sqlvalue.Decimal {
		return asDecimal(sum).Add(d.exact), true
	}
	n, _ := sum.(int64)
	return wide(n).add(d.sum).int64()
}

// applyTotals adds the differences to the stored totals and gives the BY keys of the changed totals.
func (r *run) applyTotals(v *Invariant, s *sums) (map[string]bool, error) {
	name := r.contract.contract.Name
	keys := map[string]bool{}
	for _, by := range slices.Sorted(maps.Keys(s.totals)) {
		d := s.totals[by]
		if d.count == 0 && d.sum == (int128{}) && d.exact.Sign() == 0 {
			continue
		}
		r.meter.add(gasRowWritten)
		keys[by] = true
		count, sum, err := r.s.readTotal(name, v.Name, by)
		if err != nil {
			return nil, err
		}
		next, ok := s.plus(sum, d)
		if !ok {
			return nil, fail(fault.NumericOverflow, v.Name)
		}
		key, err := totalKey(name, v.Name, by)
		if err != nil {
			return nil, fail(fault.TransactionLimit, v.Name)
		}
		var value []byte
		if count += d.count; count > 0 {
			if value, err = wire.AppendRow(nil, []any{count, next}); err != nil {
				return nil, err
			}
		}
		if err := r.s.put(key, value); err != nil {
			return nil, err
		}
	}
	return keys, nil
}

// amount gives the count or the sum of a TOTAL invariant.
func (r *run) amount(v *Invariant, by string) (any, error) {
	count, sum, err := r.s.readTotal(r.contract.contract.Name, v.Name, by)
	if v.Count {
		return count, err
	}
	return sum, err
}

// compareTotals checks the CHECK of a TOTAL invariant for some of its BY keys.
func (r *run) compareTotals(v *Invariant, keys map[string]bool) error {
	for _, by := range slices.Sorted(maps.Keys(keys)) {
		r.meter.add(gasStatement)
		have, err := r.amount(v, by)
		if err != nil {
			return err
		}
		want, err := r.operand(v.Compare, by)
		if err != nil {
			return err
		}
		if !comparisonHolds(v.Compare, have, want) {
			r.trace.brokenTotal(v, by, have, want)
			return fail(fault.InvariantViolation, v.Name)
		}
	}
	return nil
}

// operand gives the right side of a CHECK. A missing row or NULL counts as 0.
func (r *run) operand(c *Compare, by string) (any, error) {
	switch {
	case c.Other != "":
		for _, v := range r.contract.contract.Invariants {
			if v.Name == c.Other {
				return r.amount(v, by)
			}
		}
		return int64(0), nil
	case c.Table != "":
		l := r.db.layouts[c.Table]
		key := append(slices.Clone(l.Prefix), by...)
		value, ok, err := r.s.get(key)
		if err != nil || !ok {
			return int64(0), err
		}
		cells, err := l.Cells(key, value)
		if err != nil {
			return 0, err
		}
		return cmp.Or(cells[ir.ColumnIndex(l.Table, c.Column)], any(int64(0))), nil
	}
	return ir.ConstantOf(c), nil
}

func comparisonHolds(c *Compare, have, want any) bool {
	a, wholeA := have.(int64)
	b, wholeB := want.(int64)
	if !wholeA || !wholeB {
		a, b = int64(asDecimal(have).Cmp(asDecimal(want))), 0
	}
	switch c.Op {
	case "=":
		return a == b
	case "<>":
		return a != b
	case "<":
		return a < b
	case "<=":
		return a <= b
	case ">":
		return a > b
	case ">=":
		return a >= b
	}
	return false
}

// int128 is a 128-bit number in two's complement. Sums of int64 always fit.
type int128 struct {
	hi int64
	lo uint64
}

func wide(n int64) int128 { return int128{n >> 63, uint64(n)} }

func (a int128) add(b int128) int128 {
	lo, carry := bits.Add64(a.lo, b.lo, 0)
	return int128{a.hi + b.hi + int64(carry), lo}
}

func (a int128) negate() int128 {
	lo, borrow := bits.Sub64(0, a.lo, 0)
	return int128{-a.hi - int64(borrow), lo}
}

// int64 gives the number if it fits.
func (a int128) int64() (int64, bool) {
	n := int64(a.lo)
	return n, a == wide(n)
}
