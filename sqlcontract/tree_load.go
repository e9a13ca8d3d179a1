package sqlcontract

import (
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/deployplan"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// buildDatabase makes a database with the rows of a state: a new file, or a temporary database if path is "".
func buildDatabase(c *Contract, path string, state *prolly.Map) (*database, error) {
	db, err := openEmpty(c, path, sqlite.Options{})
	if err != nil {
		return nil, err
	}
	if err := db.load(state); err != nil {
		return nil, errors.Join(err, db.close())
	}
	return db, nil
}

// load gives an empty database its schema and the rows of a state. A file gets its write-ahead log afterwards, so each page is written once.
func (db *database) load(state *prolly.Map) error {
	if err := db.conn.Exec("PRAGMA journal_mode = MEMORY; BEGIN IMMEDIATE; " + metaTable); err != nil {
		return err
	}
	fill := db.loadContract
	if db.writer != nil {
		fill = db.loadPlain
	}
	if err := fill(state); err != nil {
		return err
	}
	if err := db.commit(state); err != nil {
		return err
	}

	if db.file != nil {
		if err := db.conn.Exec("PRAGMA journal_mode = WAL; PRAGMA busy_timeout = 2000; SELECT 1 FROM " + metaName); err != nil {
			return err
		}
		if err := db.file.Save(); err != nil {
			return err
		}
	}
	return db.enforceForeignKeys(true)
}

func (db *database) loadContract(state *prolly.Map) error {
	if err := db.create("table"); err != nil {
		return err
	}
	for _, l := range db.tables {
		if err := db.loadTable(l, state); err != nil {
			return err
		}
	}

	// An index is built faster from all rows than row by row. Triggers come last, or they would fire on the rows.
	return db.create("index", "view", "trigger")
}

// loadTable inserts the rows of a state into an empty table.
func (db *database) loadTable(l *statetable.Layout, state *prolly.Map) error {
	if err := l.Load(db.conn, state, db.countRows); err != nil {
		return fmt.Errorf("table %s: %w", l.Name, err)
	}
	return nil
}

// reloadTable replaces all rows of a table by those of a state, and builds its indexes again. The triggers must have been dropped.
func (db *database) reloadTable(l *statetable.Layout, state *prolly.Map) error {
	indexes := db.indexesOf(l)
	if err := db.dropIndexes(indexes); err != nil {
		return err
	}
	if err := db.emptyTable(l); err != nil {
		return err
	}
	if err := db.loadTable(l, state); err != nil {
		return err
	}
	return db.createAll(indexes)
}

// dropIndexes drops those of some indexes that exist.
func (db *database) dropIndexes(indexes []Object) error {
	for _, index := range indexes {
		if err := db.conn.Exec("DROP INDEX IF EXISTS main." + aergosql.Name(index.Name)); err != nil {
			return err
		}
	}
	return nil
}

func (db *database) emptyTable(l *statetable.Layout) error {
	return db.conn.Exec("DELETE FROM main." + aergosql.Name(l.Name))
}

// indexesOf returns the indexes that the contract declares for a table.
func (db *database) indexesOf(l *statetable.Layout) []Object {
	return slices.DeleteFunc(slices.Clone(db.contract.Schema), func(o Object) bool {
		return o.Type != "index" || aergosql.Fold(o.Table) != aergosql.Fold(l.Name)
	})
}

// newIndexes returns the indexes that an alteration adds to a table that it keeps.
func (db *database) newIndexes(l *statetable.Layout, a *deployplan.Alteration) []Object {
	if !a.Indexed[l.StoredAs()] {
		return nil
	}
	return slices.DeleteFunc(db.indexesOf(l), func(o Object) bool { return a.Indexes[aergosql.Fold(o.Name)] != "" })
}

// create runs the schema's statements of the given types in canonical order.
func (db *database) create(types ...string) error {
	return db.createAll(slices.DeleteFunc(slices.Clone(db.contract.Schema), func(o Object) bool { return !slices.Contains(types, o.Type) }))
}

func (db *database) createAll(objects []Object) error {
	return db.conn.CreateAll(len(objects), func(i int) error {
		if err := db.conn.Exec(objects[i].SQL); err != nil {
			return fmt.Errorf("creating %s %s: %w", objects[i].Type, objects[i].Name, err)
		}
		return nil
	})
}
