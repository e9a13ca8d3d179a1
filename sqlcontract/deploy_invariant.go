package sqlcontract

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/total"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/txfail"
)

// total computes the sums for the TOTAL invariants of the new version.
func (d *deploy) total(totals []*total.Sums) error {
	for _, l := range d.fresh.tables {
		mine := slices.DeleteFunc(slices.Clone(totals), func(t *total.Sums) bool { return t.Layout != l })
		if len(mine) == 0 {
			continue
		}
		if err := d.totalTable(l, mine); err != nil {
			return err
		}
	}
	return nil
}

func (d *deploy) totalTable(l *statetable.Layout, totals []*total.Sums) error {
	cells := make([]any, len(l.Columns))
	return d.fresh.each(l.SelectSQL()+d.inOrder(l), func(row *sqlite.Stmt) error {
		if d.meter.add(gasRowRead); d.meter.over() {
			return fail(fault.OutOfGas, "")
		}
		for i, c := range l.Stored() {
			cells[c], _ = l.Cell(c, row.Column(i)) // it is stored
		}
		for _, t := range totals {
			if err := t.Add(cells, 1); err != nil {
				return err
			}
		}
		return nil
	})
}

// removeTotals removes the stored totals of a contract, or of a contract and one of its INVARIANTs.
func (d *deploy) removeTotals(of ...any) error {
	prefix, err := wire.AppendKey(statetable.TablePrefix(systemTotal, "total"), of...)
	if err != nil {
		return err
	}
	stored, err := d.s.scan(prefix)
	if err != nil {
		return err
	}
	for _, e := range stored {
		if err := d.s.put(e.key, nil); err != nil {
			return err
		}
	}
	return nil
}

// checkInvariants stores totals, and checks INVARIANTs on every stored row.
func (d *deploy) checkInvariants(invariants []*Invariant, totals []*total.Sums) (err error) {
	keys := map[string]map[string]bool{}
	for _, t := range totals {
		if keys[t.Invariant.Name], err = d.applyTotals(t.Invariant, t); err != nil {
			return d.refusedInvariant(err)
		}
	}
	for _, v := range invariants {
		if v.Compare == nil {
			continue
		}
		all := maps.Clone(keys[v.Name])
		maps.Copy(all, keys[v.Compare.Other])
		if v.Compare.Table != "" {
			err := d.eachKey(d.db.layouts[v.Compare.Table], func(key []byte) error {
				all[string(key[len(d.db.layouts[v.Compare.Table].Prefix):])] = true
				return nil
			})
			if err != nil {
				return err
			}
		}
		if err := d.compareTotals(v, all); err != nil {
			return d.refusedInvariant(err)
		}
	}
	for _, v := range invariants {
		if v.Check == nil {
			continue
		}
		l := d.db.layouts[v.Table]
		err := d.eachKey(l, func(key []byte) error { return d.checkRow(v, l, key) })
		if err != nil {
			return d.refusedInvariant(err)
		}
	}
	return nil
}

// refusedInvariant turns a violated INVARIANT into AG0442. AG0421 stays, since the next tier may
// allow the long row.
func (d *deploy) refusedInvariant(err error) error {
	if f, ok := errors.AsType[*failure](err); ok && f.Code != fault.OutOfGas && (f != txfail.TooLong || d.meter.last()) {
		return fail(fault.DeployBreaksConstraint, f.Text)
	}
	return err
}

// eachKey gives the state keys of a table's rows in the new database.
func (d *deploy) eachKey(l *statetable.Layout, fn func(key []byte) error) error {
	names := slicesx.Map(l.Key, func(c int) string { return aergosql.Name(l.Columns[c].Name) })
	var key []byte
	return d.db.each("SELECT "+strings.Join(names, ",")+" FROM "+aergosql.Name(l.Name)+d.inOrder(l), func(row *sqlite.Stmt) (err error) {
		if d.meter.add(gasRowRead); d.meter.over() {
			return fail(fault.OutOfGas, "")
		}
		key = append(key[:0], l.Prefix...)
		for i, c := range l.Key {
			cell, _ := l.Cell(c, row.Column(i)) // it is stored
			if key, err = wire.AppendKey(key, cell); err != nil {
				return err
			}
		}
		return fn(key)
	})
}
