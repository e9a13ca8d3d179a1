package sqlcontract

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/total"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/txfail"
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
		sums := total.NewSums(v, l)
		for _, row := range changed[l] {
			if err := sums.Change(row.Key, row.Old, -1); err != nil {
				return err
			}
			if err := sums.Change(row.Key, row.New, 1); err != nil {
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
		return txfail.Of(err)
	}
	cells, err := wire.DecodeKey(key[len(l.Prefix):])
	if err != nil {
		return err
	}
	if err := st.BindAll(cells...); err != nil {
		return txfail.Of(err)
	}
	return r.step(st, func(st *statement) error {
		if st.ColumnType(0) != sqlite.Null && st.ColumnFloat(0) == 0 {
			r.trace.brokenRow(v, l, key)
			return fail(fault.InvariantViolation, v.Name)
		}
		return nil
	})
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

// applyTotals adds the differences to the stored totals and gives the BY keys of the changed totals.
func (r *run) applyTotals(v *Invariant, s *total.Sums) (map[string]bool, error) {
	name := r.contract.contract.Name
	keys := map[string]bool{}
	for _, by := range slices.Sorted(maps.Keys(s.Deltas)) {
		d := s.Deltas[by]
		if d.IsZero() {
			continue
		}
		r.meter.add(gasRowWritten)
		keys[by] = true
		count, sum, err := r.s.readTotal(name, v.Name, by)
		if err != nil {
			return nil, err
		}
		next, ok := s.Plus(sum, d)
		if !ok {
			return nil, fail(fault.NumericOverflow, v.Name)
		}
		key, err := totalKey(name, v.Name, by)
		if err != nil {
			return nil, fail(fault.TransactionLimit, v.Name)
		}
		var value []byte
		if count += d.Count; count > 0 {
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
		if !total.Holds(v.Compare, have, want) {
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
