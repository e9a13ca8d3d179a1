package sqlcontract

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/deployplan"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// An upgrade to dialect 2 changes the contract's file in place, inside the block's SQLite transaction. It does not run ALTER TABLE, but
// declares the b-trees that stay under the SQL of the new version. So the file has the schema of one that is built from the state, in
// the same order, on which the order of cascades and of checks depends.

// successor returns the database of a new version on the connection of db. Until the block is committed, db stays as it is for readers.
func (db *database) successor(c *Contract) (*database, error) {
	db.finalize()
	next := newDatabase(c, db.path)
	next.conn, next.state, next.previous, next.lent, next.marked, next.attached = db.conn, db.state, db, true, db.marked, db.attached
	next.file = db.file
	return next, next.hook()
}

// stepBack returns the connection of a successor to the previous database. The caller rolls the file back, or gives it up.
func (db *database) stepBack() (*database, error) {
	previous := db.previous
	db.finalize()
	db.conn, db.previous, previous.attached = nil, nil, db.attached
	return previous, errors.Join(previous.hook(), previous.conn.ForgetSchema())
}

// original undoes all calls of successor.
func (db *database) original() (_ *database, err error) {
	for db.previous != nil && err == nil {
		db, err = db.stepBack()
	}
	return db, err
}

// retire closes a database whose successor has been committed. Queries that are running keep their snapshots.
func (db *database) retire() {
	db.conn = nil
	_ = db.readers.Close() // they have only read
}

// alterSchema gives the file the tables, indexes and views of db.contract, but not its triggers. The tables that a keeps have the rows
// that they had in the version old. The others are empty. The new indexes of kept tables are left to the caller, see newIndexes.
func (db *database) alterSchema(old *Contract, a *deployplan.Alteration) error {
	var drops, fresh []string
	err := db.conn.ReviseSchema(func(present []sqlite.SchemaRow) (rows []sqlite.SchemaRow, err error) {
		rows, fresh, err = db.keptSchema(present, old, a)
		if err != nil {
			return nil, err
		}
		rows, drops = withUnused(rows, present)
		return rows, nil
	})
	if err != nil {
		return err
	}

	for _, sql := range append(drops, fresh...) {
		if err := db.conn.Exec(sql); err != nil {
			return fmt.Errorf("changing the working tree of contract %s: %w", db.contract.Name, err)
		}
	}
	if len(fresh) == 0 {
		return nil
	}
	return db.sortSchema()
}

// withUnused adds rows for the present b-trees that a schema does not use, and returns the statements that drop them.
func withUnused(rows, present []sqlite.SchemaRow) (all []sqlite.SchemaRow, drops []string) {
	used := make(map[int64]bool, len(rows))
	for _, r := range rows {
		used[r.Root] = true
	}
	for _, r := range present {
		if r.Root != 0 && !used[r.Root] { // every b-tree has the form of an index, since no table has a rowid
			name := fmt.Sprint("aergo_unused_", r.Root)
			rows = append(rows, sqlite.SchemaRow{Type: "index", Name: name, Table: metaName, Root: r.Root, SQL: "CREATE INDEX " + name + " ON " + metaName + "(one)"})
			drops = append(drops, "DROP INDEX "+name)
		}
	}
	return rows, drops
}

// keptSchema returns the rows of sqlite_schema for all that stays, and the statements that create the rest.
func (db *database) keptSchema(present []sqlite.SchemaRow, old *Contract, a *deployplan.Alteration) (rows []sqlite.SchemaRow, fresh []string, err error) {
	byName, unique := make(map[string]sqlite.SchemaRow, len(present)), map[string][]sqlite.SchemaRow{}
	for _, r := range present {
		if byName[aergosql.Fold(r.Name)] = r; r.SQL == "" {
			unique[aergosql.Fold(r.Table)] = append(unique[aergosql.Fold(r.Table)], r)
		}
	}
	before, tables := make(map[string]*Table, len(old.Tables)), make(map[string]*Table, len(db.contract.Tables))
	for _, t := range old.Tables {
		before[t.StoredAs()] = t
	}
	for _, t := range db.contract.Tables {
		tables[aergosql.Fold(t.Name)] = t
	}
	rows = append(make([]sqlite.SchemaRow, 0, len(present)), byName[metaName])
	for _, o := range db.contract.Schema {
		t, row := tables[aergosql.Fold(o.Table)], sqlite.SchemaRow{Type: o.Type, Name: o.Name, Table: o.Table, SQL: o.SQL}
		switch {
		case o.Type == "trigger":
		case o.Type == "view":
			rows = append(rows, row)
		case !a.Kept[t.StoredAs()]:
			fresh = append(fresh, o.SQL)
		case o.Type == "index" && a.Indexes[aergosql.Fold(o.Name)] == "":
		case o.Type == "index":
			row.Root = byName[aergosql.Fold(a.Indexes[aergosql.Fold(o.Name)])].Root
			rows = append(rows, row)
		default:
			was := before[t.StoredAs()]
			stored, indexes := byName[aergosql.Fold(was.Name)], unique[aergosql.Fold(was.Name)]
			if len(indexes) > 0 && stored.SQL != o.SQL {
				if indexes, err = db.keptUnique(indexes, was, t, o.SQL); err != nil {
					return nil, nil, err
				}
			}
			row.Root = stored.Root
			rows = append(append(rows, row), indexes...)
		}
	}
	return rows, fresh, nil
}

// keptUnique returns the indexes of the UNIQUE constraints of a table, with the b-trees of the present ones. SQLite numbers these
// indexes, so an empty database shows which of them the new declaration has.
func (db *database) keptUnique(present []sqlite.SchemaRow, was, t *Table, sql string) ([]sqlite.SchemaRow, error) {
	roots := map[string]int64{}
	for _, r := range present {
		columns, err := db.indexedColumns(r.Name, was)
		if err != nil {
			return nil, err
		}
		roots[columns] = r.Root
	}
	empty, err := openDatabase(&Contract{Name: db.contract.Name, Dialect: db.contract.Dialect}, "", sqlite.Options{})
	if err != nil {
		return nil, err
	}
	defer empty.close()
	if err := empty.conn.Exec(sql); err != nil {
		return nil, err
	}
	rows, err := empty.conn.Schema()
	if err != nil {
		return nil, err
	}
	rows = rows[1:] // the first is the table
	for i := range rows {
		columns, err := empty.indexedColumns(rows[i].Name, t)
		if err != nil {
			return nil, err
		}
		if rows[i].Root = roots[columns]; rows[i].Root == 0 {
			return nil, fmt.Errorf("the working tree has no index for a UNIQUE constraint of table %s", t.Name)
		}
	}
	return rows, nil
}

// indexedColumns describes the columns of an index by their identities, directions and collations.
func (db *database) indexedColumns(index string, t *Table) (string, error) {
	var columns strings.Builder
	err := db.each("PRAGMA main.index_xinfo("+aergosql.Name(index)+")", func(row *sqlite.Stmt) error {
		fmt.Fprintln(&columns, ir.FindColumn(t, row.ColumnText(2)).StoredAs(), row.ColumnInt64(3), aergosql.Fold(row.ColumnText(4)), row.ColumnInt64(5))
		return nil
	})
	return columns.String(), err
}

// sortSchema puts sqlite_schema into the order of the contract's objects.
func (db *database) sortSchema() error {
	order := make(map[string]int, len(db.contract.Schema))
	for i, o := range db.contract.Schema {
		order[aergosql.Fold(o.Name)] = 1 + i
	}
	place := func(r sqlite.SchemaRow) int {
		if r.SQL == "" {
			return order[aergosql.Fold(r.Table)]
		}
		return order[aergosql.Fold(r.Name)]
	}
	compare := func(a, b sqlite.SchemaRow) int { return cmp.Compare(place(a), place(b)) }
	return db.conn.ReviseSchema(func(present []sqlite.SchemaRow) ([]sqlite.SchemaRow, error) {
		rows := slices.Clone(present)
		slices.SortStableFunc(rows, compare)
		return rows, nil
	})
}

// refill builds the schema and all rows of a successor again, after SQLite has rolled back its block.
func (s *Session) refill(db *database) error {
	db.finalize()
	if err := db.conn.ForgetSchema(); err != nil {
		return err
	}
	if err := db.alterSchema(&Contract{}, &deployplan.Alteration{}); err != nil {
		return err
	}
	for _, l := range db.tables {
		insert, err := db.prepareOwn(l.InsertSQL())
		if err != nil {
			return err
		}
		err = s.eachRow(l.Prefix, func(key, value []byte) error { return l.InsertRow(insert, key, value) })
		if err := errors.Join(err, insert.Finalize()); err != nil {
			return fmt.Errorf("table %s: %w", l.Name, err)
		}
	}
	return db.create("trigger")
}

// eachRow gives the rows of a table in key order, as the recorded transactions of the block have left them.
func (s *Session) eachRow(prefix []byte, fn func(key, value []byte) error) error {
	return s.overlay.Scan(s.base, prefix, fn)
}

// detachOld closes the temporary database of a MIGRATION, which SQLite allows only outside a transaction.
func (db *database) detachOld() error {
	if !db.attached {
		return nil
	}
	db.attached = false
	return db.conn.Exec("DETACH " + ir.OldSchema)
}
