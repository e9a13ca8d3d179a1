package sqlcontract

import (
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/compiler"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/deployplan"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/total"
)

// alter upgrades a contract to a version of dialect 2. It reads only the rows that the alteration names, so its gas and its time do not
// depend on the others.
func (d *deploy) alter(c *Contract, a *deployplan.Alteration) error {
	from, err := d.s.touch(d.name)
	if err != nil {
		return err
	}
	if err := from.mark(); err != nil {
		return err
	}
	if d.fresh, err = from.successor(c); err != nil {
		return err
	}
	db := d.fresh
	d.s.use(db)
	d.db, d.contract = db, &deployed{contract: c, owner: d.old.owner, version: d.old.version + 1}
	if err := db.conn.ForceForeignKeys(false); err != nil {
		return err
	}
	err = d.alterTables(from, a)
	if e := db.conn.ForceForeignKeys(true); e != nil {
		return e
	}
	if db.capture = &d.s.capture; err != nil {
		return err
	}
	for _, l := range db.tables {
		if a.References[l.StoredAs()] {
			if err := d.checkReferencesOf(l); err != nil {
				return err
			}
		}
	}
	return d.alterInvariants(a)
}

// alterTables changes the schema and the rows, with foreign keys off.
func (d *deploy) alterTables(from *database, a *deployplan.Alteration) error {
	db, migration := d.fresh, d.plan.Migration
	if d.s.block.Cells {
		migration = nil // a merge by cell brings the rows of the migration
	}
	for _, l := range from.tables {
		if deployplan.ReplacesRows(d.plan, l.Name) && d.plan.Migration == nil {
			if err := from.mustBeEmpty(l); err != nil {
				return err
			}
		}
	}
	if err := db.alterSchema(from.contract, a); err != nil {
		return err
	}
	for _, l := range db.tables {
		var err error
		if a.Rebuilt[l.StoredAs()] {
			err = d.loadRows(l, "main")
		} else if a.Indexed[l.StoredAs()] {
			err = d.addIndexes(l, db.newIndexes(l, a))
		}
		if err != nil {
			return err
		}
	}
	if len(a.Indexed) > 0 {
		if err := db.sortSchema(); err != nil {
			return err
		}
	}
	if migration != nil {
		if err := d.migrateInPlace(from); err != nil {
			return err
		}
	}
	return db.create("trigger")
}

// migrateInPlace runs the MIGRATION block. The tables that it reads as old.NAME are loaded into a temporary database.
func (d *deploy) migrateInPlace(from *database) error {
	db, reads := d.fresh, ir.AccessOf(d.plan.Migration).Reads
	if len(reads) > 0 && !db.attached {
		if err := compiler.AttachOld(db.conn, from.contract, nil); err != nil {
			return err
		}
		db.attached = true
	}
	if err := d.removeReplaced(from); err != nil {
		return err
	}
	for _, name := range reads {
		t := from.contract.Table(name)
		if err := db.conn.Exec(sqltext.InSchema(ir.FindObject(from.contract, "table", t.Name).SQL, ir.OldSchema)); err != nil {
			return err
		}
		if err := d.loadRows(statetable.NewLayout(d.name, t), ir.OldSchema); err != nil {
			return err
		}
	}
	if err := d.runMigration(); err != nil {
		return err
	}
	for _, name := range reads {
		if err := db.conn.Exec("DROP TABLE " + ir.OldSchema + "." + aergosql.Name(name)); err != nil {
			return err
		}
	}
	return nil
}

// loadRows inserts the stored rows of a table into a schema of the new database, which checks its constraints on them.
func (d *deploy) loadRows(l *statetable.Layout, schema string) error {
	write, err := d.fresh.prepareOwn(l.InsertInto(schema))
	if err != nil {
		return err
	}
	defer write.Finalize()
	weight, err := d.fresh.weigh(l.InsertInto(schema))
	if err != nil {
		return err
	}
	return d.s.eachRow(l.Prefix, func(key, value []byte) error {
		err := l.InsertRow(write, key, value)
		d.chargeCopy(len(key)+len(value), write, weight)
		if d.meter.spent(err) {
			return fail(fault.OutOfGas, "")
		}
		if err == nil {
			return nil
		}
		cells, e := l.Cells(key, value)
		if e != nil {
			return e
		}
		d.trace.brokenStored(l, slicesx.Map(l.Stored(), func(i int) any { return cells[i] }))
		return d.refused(err)
	})
}

// alterInvariants checks the INVARIANTs that the alteration names, and removes the totals of those that are gone.
func (d *deploy) alterInvariants(a *deployplan.Alteration) error {
	var checked []*Invariant
	var totals []*total.Sums
	for _, v := range d.fresh.contract.Invariants {
		if !a.Invariants[v.Name] {
			continue
		}
		if checked = append(checked, v); v.Check == nil {
			totals = append(totals, total.NewSums(v, d.fresh.layouts[v.Table]))
		}
	}
	for _, v := range d.old.contract.Invariants {
		if again, stays := a.Invariants[v.Name]; v.Check == nil && (again || !stays) {
			if err := d.removeTotals(d.name, v.Name); err != nil {
				return err
			}
		}
	}
	if err := d.total(totals); err != nil {
		return d.refusedInvariant(err)
	}
	return d.checkInvariants(checked, totals)
}

// endAlter makes the successor the contract's database in this block, or undoes its changes.
func (d *deploy) endAlter(ok bool) error {
	s, db := d.s, d.fresh
	if !ok {
		previous, err := db.stepBack()
		if err != nil {
			return err
		}
		return errors.Join(s.settle(previous, false), previous.conn.ForgetSchema())
	}
	if err := db.settle(true); err != nil {
		return err
	}
	db.previous.marked = false
	s.touched[d.name], s.began, s.contracts[d.name] = db, append(s.began, db), d.contract
	return nil
}
