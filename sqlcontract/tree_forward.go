package sqlcontract

import (
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/gcpace"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// forward updates the rows that differ between the database's state and the state to.
func (db *database) forward(to *prolly.Map) error {
	if db.writer != nil {
		return db.moveTo(to, func() error { return db.applyPlain(statetable.NewDiff(db.state, to).Each) })
	}
	reloaded, err := db.mostlyReplaced(to)
	if err != nil {
		return err
	}
	if len(reloaded) == 0 && !linksRows(db.contract) {
		return db.moveTo(to, func() error { return db.writeRows(diffOf(db.state, to)) }) // keeps the prepared statements
	}

	return db.withoutForeignKeys(func() error {
		return db.moveTo(to, func() error {
			return db.withoutTriggers(func() error { return db.updateTables(to, reloaded) })
		})
	})
}

// moveTo runs a transaction in which change gives the database the rows of the state to.
func (db *database) moveTo(to *prolly.Map, change func() error) error {
	if err := db.runOwn("BEGIN IMMEDIATE"); err != nil {
		return err
	}
	err := change()
	if err == nil {
		err = db.writeMeta(to.Root())
	}
	if err == nil {
		err = db.runOwn("COMMIT")
	}
	if err != nil {
		return errors.Join(err, db.conn.Rollback())
	}
	db.state = to
	return nil
}

// mostlyReplaced returns the tables for which isMostlyReplaced is true. It counts the whole contract first, which spares a small move the rest.
func (db *database) mostlyReplaced(to *prolly.Map) ([]*statetable.Layout, error) {
	fewer, more, err := countInBoth(db.state, to, statetable.ContractPrefix(db.contract.Name))
	if err != nil || more-fewer <= bulkRows {
		return nil, err
	}

	var tables []*statetable.Layout
	for _, l := range db.tables {
		replaced, err := isMostlyReplaced(db.state, to, l)
		if err != nil {
			return nil, err
		}
		if replaced {
			tables = append(tables, l)
		}
	}
	return tables, nil
}

// isMostlyReplaced reports whether a large table has at least twice as many rows in one state as in the other. Loading it is then faster
// than changing its rows.
func isMostlyReplaced(from, to *prolly.Map, l *statetable.Layout) (bool, error) {
	fewer, more, err := countInBoth(from, to, l.Prefix)
	return more-fewer > bulkRows && more >= 2*fewer, err
}

// countInBoth counts the rows under a prefix in two states.
func countInBoth(a, b *prolly.Map, prefix []byte) (fewer, more uint64, err error) {
	end := wire.KeyPrefixEnd(prefix)
	inA, err := a.CountRange(prefix, end)
	if err != nil {
		return 0, 0, err
	}
	inB, err := b.CountRange(prefix, end)
	return min(inA, inB), max(inA, inB), err
}

// updateTables gives all tables the rows of the state to: it loads those of reloaded again, and changes the differing rows of the others.
// Triggers and foreign keys must not act.
func (db *database) updateTables(to *prolly.Map, reloaded []*statetable.Layout) error {
	for _, l := range db.tables {
		var err error
		if slices.Contains(reloaded, l) {
			err = db.reloadTable(l, to)
		} else {
			err = db.writeTable(l, diffOf(db.state, to))
		}
		if err != nil {
			return err
		}
	}
	if len(reloaded) == 0 {
		return nil
	}
	return db.sortSchema()
}

// linksRows reports whether a contract has a trigger or a foreign key.
func linksRows(c *Contract) bool {
	return slices.ContainsFunc(c.Schema, func(o Object) bool { return o.Type == "trigger" }) ||
		slices.ContainsFunc(c.Tables, func(t *Table) bool { return len(ir.ForeignKeys(t)) > 0 })
}

// tableChanges gives the changes of one table to fn.
type tableChanges func(l *statetable.Layout, fn func(key, old, new []byte) error) error

// bulkDifference is the number of differing rows of a table from which listing them is bulk work. The caches would otherwise fill with
// the nodes of both states.
const bulkDifference = 200_000

// diffOf lists the rows in which two states differ.
func diffOf(from, to *prolly.Map) tableChanges {
	return func(l *statetable.Layout, fn func(key, old, new []byte) error) error {
		var listed int
		return prolly.Diff(from, to, l.Prefix, wire.KeyPrefixEnd(l.Prefix), func(key, old, new []byte) error {
			listed++
			if listed%bulkDifference == 0 {
				gcpace.Bulk()
			}
			return fn(key, old, new)
		})
	}
}

// apply changes rows in the open transaction, with foreign keys off. It drops the triggers meanwhile.
func (db *database) apply(each tableChanges) error {
	if db.writer != nil {
		return db.applyPlain(each)
	}
	return db.withoutTriggers(func() error { return db.writeRows(each) })
}

// writeRows changes rows in the open transaction. Triggers and foreign keys must not act.
func (db *database) writeRows(each tableChanges) error {
	db.copied = 0
	for _, l := range db.tables {
		if err := db.writeTable(l, each); err != nil {
			return err
		}
	}
	return nil
}

func (db *database) writeTable(l *statetable.Layout, each tableChanges) error {
	if db.writers[l] == nil {
		db.writers[l] = statetable.NewWriter(db.conn, l)
	}
	if err := db.writers[l].Apply(each, db.countRows); err != nil {
		return fmt.Errorf("table %s: %w", l.Name, err)
	}
	return nil
}

func (db *database) withoutForeignKeys(fn func() error) error {
	if err := db.enforceForeignKeys(false); err != nil {
		return err
	}
	err := fn()
	return errors.Join(err, db.enforceForeignKeys(true))
}

// withoutTriggers drops the triggers while fn runs, in the open transaction.
func (db *database) withoutTriggers(fn func() error) error {
	defer db.finalize()
	if err := db.dropTriggers(); err != nil {
		return err
	}
	if err := fn(); err != nil {
		return err
	}
	return db.create("trigger")
}
