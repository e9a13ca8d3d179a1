package sqlcontract

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// The deploy of a plain database has its new source, the source that its signer saw, and the row changes that belong to the change of the schema. These
// must name every row of a table that is dropped or gets another layout, so no row that the signer has not seen loses a value.

// BaseArg is the argument of such a deploy with the source that it replaces.
const BaseArg = "@base"

// plain runs the deploy of a plain database.
func (d *deploy) plain(source string) error {
	old := plaindb.Missing(d.name, nil).Schema
	if d.old != nil {
		old = d.old.contract.Plain()
	}
	base, given := d.args[BaseArg].(string)
	switch {
	case old == nil || !plaindb.Is(source):
		return fail(fault.UnsupportedDatabase, "a contract and a plain database cannot replace each other")
	case !given || len(d.args) != 3:
		return fail(fault.UnsupportedDatabase, "a plain database changes by aergo commit or by SQL, and not by a deploy")
	case d.block.Invariants && d.old == nil:
		return fail(fault.InvariantRequired, d.name)
	case base != cmp.Or(old.Source, plaindb.Empty) && !d.block.Merge:
		return staleResult
	}
	source, conflicts, err := plaindb.MergeSources(base, cmp.Or(old.Source, plaindb.Empty), source)
	if err != nil || len(conflicts) > 0 {
		return cmp.Or[error](refusedSource(err), fail(fault.UnsupportedDatabase, "both branches have changed "+strings.Join(conflicts, ", ")))
	}
	c, err := d.s.compile(d.name, source)
	if err != nil {
		d.s.varying = true // another SQLite may know the function or the syntax
		return refusedSource(err)
	}
	d.s.noteVarying(c.Plain())
	if d.meter.add(uint64(len(c.Schema)) * gasObject); source == old.Source && d.block.Cells {
		return nil
	} else if source == old.Source {
		return staleResult
	}
	if err := d.alterPlain(old, c); err != nil {
		return err
	}
	if d.block.Cells { // the patch of the merge brings the rows, and fills the tables
		err = d.eachReplaced(old, d.convertRow)
	} else if err = d.capturePlain(old); err == nil {
		err = d.writeCaptured()
	}
	if err != nil {
		return err
	}
	return d.writeSystemRows(c)
}

// alterPlain gives the database the schema of a new version. The tables that it has to create stay empty.
func (d *deploy) alterPlain(old *plaindb.Schema, c *Contract) (err error) {
	s, unfilled := d.s, map[*plaindb.Table]bool{}
	if d.contract = (&deployed{contract: c, owner: d.account, version: 1}); d.old == nil {
		if d.fresh, err = s.tree.engine.createDatabase(c, s.freePath(c)); err == nil {
			err = cmp.Or(d.fresh.conn.Exec(metaTable), d.fresh.begin(&s.capture))
		}
	} else {
		var from *database
		if from, err = s.touch(d.name); err == nil {
			unfilled, err = from.unfilled, from.mark()
		}
		if d.contract.owner, d.contract.version = d.old.owner, d.old.version+1; err == nil {
			d.fresh, err = from.successor(c)
		}
	}
	if d.db = d.fresh; err != nil {
		return err
	}
	d.widened = d.widenedTables(old, c.Plain(), unfilled)
	if d.db.unfilled, err = d.db.writer.AlterInPlace(old, c.Plain(), d.widened); err != nil {
		return err
	}
	for t := range unfilled {
		if now := c.Plain().Table(t.Name); now != nil {
			d.db.unfilled[now] = true
		}
	}
	return nil
}

// widenedTables returns the tables that get their new columns in place. Filling them again could not fail, so the result is the same.
// A table with signed rows is filled again, because the order of the writes decides which violation the receipt names.
func (d *deploy) widenedTables(old, new *plaindb.Schema, unfilled map[*plaindb.Table]bool) []*plaindb.Table {
	widened := slices.DeleteFunc(slices.Clone(new.Tables), func(t *plaindb.Table) bool { return !t.Widens(old.Table(t.Name)) })
	if len(widened) == 0 || d.block.Cells || len(unfilled) > 0 {
		return nil
	}

	data, _ := d.args[RowsArg].([]byte)
	signed, err := rowset.Decode(data)
	if err != nil {
		return nil // signedRows gives the verdict
	}
	return slices.DeleteFunc(widened, func(t *plaindb.Table) bool {
		return slices.ContainsFunc(signed, func(rows rowset.Table) bool { return new.Table(rows.Name) == t })
	})
}

// chargeWidened charges for a table that has got its columns in place, as if it were filled again.
func (d *deploy) chargeWidened(t *plaindb.Table) error {
	rows, err := d.s.overlay.Count(d.s.base, t.Prefix)
	if err != nil {
		return err
	}
	for range rows {
		if d.meter.add(gasRowBuilt); d.meter.over() {
			return fail(fault.OutOfGas, "")
		}
	}
	return nil
}

// replacedRow gets a row of a table that is dropped or has another layout. to is nil if the row has no place there.
type replacedRow func(key, value []byte, to *rowset.Mapping) error

// eachReplaced calls fn for those rows. It also charges for the rows of the tables that have to be filled again.
func (d *deploy) eachReplaced(old *plaindb.Schema, fn replacedRow) error {
	for _, was := range old.Tables {
		var to *rowset.Mapping
		is := d.db.contract.Plain().Table(was.Name)
		if slices.Contains(d.widened, is) {
			if err := d.chargeWidened(is); err != nil {
				return err
			}
			continue
		}
		replaced := is == nil || !is.Layout.Extends(was.Layout)
		if !replaced && !d.db.unfilled[is] {
			continue
		} else if replaced && is != nil && is.Layout.SameKey(was.Layout) {
			to = new(was.Layout.To(is.Layout))
		}
		if replaced {
			d.s.capture.changedLayouts = append(d.s.capture.changedLayouts, was.Prefix)
		}
		err := d.s.eachRow(was.Prefix, func(key, value []byte) error {
			if d.meter.add(gasRowBuilt); d.meter.over() {
				return fail(fault.OutOfGas, "")
			} else if !replaced {
				return nil
			}
			return fn(key, value, to)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (d *deploy) convertRow(key, value []byte, to *rowset.Mapping) (err error) {
	var converted []byte
	if to != nil {
		converted, err = to.Convert(value)
	}
	if d.s.capture.record("", key, value, converted); d.s.capture.full() {
		return d.tooLarge()
	}
	return err
}

// capturePlain takes the signed rows. Each needs its old value, byte for byte.
func (d *deploy) capturePlain(old *plaindb.Schema) error {
	tables, err := d.signedRows()
	if err != nil {
		return err
	}
	for _, signed := range tables {
		check := func(rowset.Change) error { return staleResult }
		if t := d.db.contract.TableStoredAs(signed.Name); t != nil && ir.SignedLayout(t).Extends(signed.Layout) {
			check = valueCheck(d.db.layouts[t.Name])
		}
		for _, c := range signed.Rows {
			present, _, err := d.s.get(c.Key)
			if err == nil && !bytes.Equal(present, c.Old) {
				err = staleResult
			} else if err == nil && c.New != nil {
				err = check(c)
			}
			if err != nil {
				return err
			}
			d.s.capture.record("", c.Key, c.Old, c.New)
		}
	}
	return d.eachReplaced(old, func(key, _ []byte, _ *rowset.Mapping) error {
		if d.s.capture.find(key) < 0 {
			return staleResult
		}
		return nil
	})
}

// valueCheck returns a function that fails unless the new value of a change is a row of a table in its one encoding.
func valueCheck(l *statetable.Layout) func(rowset.Change) error {
	types := typesOfSlots(l)
	var again []byte
	return func(c rowset.Change) error {
		cells, err := l.DecodeRow(c.New)
		if err == nil {
			again, err = l.AppendRow(again[:0], cells)
		}
		if err != nil || !bytes.Equal(again, c.New) || len(again) > maxLongRow {
			return fail(fault.ArgumentMismatch, RowsArg)
		}
		return types.check(c.Key, cells)
	}
}

// fill writes the stored rows of the tables that a deploy has emptied, except those among the changes, which are in the order of their keys.
func (p *patch) fill(db *database, changes []RowChange) (err error) {
	for _, l := range db.tables {
		if len(db.unfilled) == 0 || !db.unfilled[db.contract.Plain().Table(l.Name)] {
			continue
		}
		t := db.contract.Plain().Table(l.Name)
		err = errors.Join(err, p.s.eachRow(l.Prefix, func(key, value []byte) error {
			if _, changed := slices.BinarySearchFunc(changes, key, compareKey); changed {
				return nil
			}
			return p.note(db.writer.Put(t, key, value), l, key)
		}))
	}
	db.unfilled = nil
	return err
}
