package sqlcontract

import (
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/deployplan"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// A tree may move to a state with another version of a contract, without running the deploys between them: after a pull, a merge or a
// switch, or because its file is old. The file is then converted in place. A table whose stored rows mean the same in both versions
// keeps its pages and gets the rows that differ. Any other table is loaded from the state.

// isConvertible reports whether the file of one version of a contract can become that of another.
func isConvertible(from, to *Contract) bool {
	return from.Dialect != 1 && to.Dialect != 1 && (from.Plain() == nil) == (to.Plain() == nil)
}

// passTo returns a database of another version on the connection of db, which must not be used afterwards. It does not change the file.
func (db *database) passTo(c *Contract) (*database, error) {
	next, err := db.successor(c)
	next.previous, next.lent, next.onDisk = nil, false, db.onDisk
	db.retire()
	return next, err
}

// convert gives an open database the version c and the committed state.
func (t *Tree) convert(db *database, c *Contract) (*database, error) {
	next, err := db.passTo(c)
	t.open[c.Name] = next
	if err == nil {
		err = next.convertFrom(db.contract, t.state)
	}
	if errors.Is(err, prolly.ErrErased) { // a rebuilt file would lack the same row
		delete(t.open, c.Name)
		return nil, errors.Join(fmt.Errorf("bringing contract %s to state %s: %w", c.Name, t.state.Root().Short(), err), next.close())
	}
	if err != nil {
		return t.rebuild(c) // rebuilding cures any damage of a cache
	}
	return next, nil
}

// convertFrom gives a file of the version old the schema of the database's contract, and the rows of the state to.
func (db *database) convertFrom(old *Contract, to *prolly.Map) error {
	defer db.finalize()
	convert := db.convertContract
	if db.writer != nil {
		convert = db.convertPlain
	}
	return db.withoutForeignKeys(func() error {
		return db.moveTo(to, func() error { return convert(old, to) })
	})
}

func (db *database) convertContract(old *Contract, to *prolly.Map) error {
	a := deployplan.AlterationBetween(old, db.contract)
	if err := db.alterSchema(old, a); err != nil {
		return err
	}

	for _, l := range db.tables {
		if err := db.convertTable(l, a, to); err != nil {
			return err
		}
	}
	if err := db.sortSchema(); err != nil {
		return err
	}
	return db.create("trigger")
}

func (db *database) convertTable(l *statetable.Layout, a *deployplan.Alteration, to *prolly.Map) error {
	replaced, err := isMostlyReplaced(db.state, to, l)
	if err != nil {
		return err
	}
	if replaced || !a.Kept[l.StoredAs()] {
		return db.reloadTable(l, to)
	}

	if err := db.writeTable(l, diffOf(db.state, to)); err != nil {
		return err
	}
	return db.createAll(db.newIndexes(l, a)) // only the new rows are sure to satisfy a new UNIQUE index
}

func (db *database) convertPlain(old *Contract, to *prolly.Map) error {
	from := old.Plain()
	widened := slices.DeleteFunc(slices.Clone(db.contract.Plain().Tables), func(t *plaindb.Table) bool { return !t.Widens(from.Table(t.Name)) })
	empty, err := db.writer.AlterInPlace(from, db.contract.Plain(), widened)
	if err != nil {
		return err
	}

	differing := statetable.NewDiff(db.state, to)
	for i, t := range db.contract.Plain().Tables {
		if empty[t] {
			err = db.writer.Fill(t, to)
		} else {
			err = db.writer.Change(t, func(fn func(key, old, new []byte) error) error { return differing.Each(db.tables[i], fn) })
		}
		if err != nil {
			return fmt.Errorf("table %s: %w", t.Name, err)
		}
	}
	return nil
}
