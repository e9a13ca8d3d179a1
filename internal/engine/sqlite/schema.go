package sqlite

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	sqlite3 "modernc.org/sqlite/lib"
)

// SchemaRow is a row of sqlite_schema.
type SchemaRow struct {
	Type, Name, Table string
	Root              int64  // the first page of its b-tree; 0 for a view or trigger
	SQL               string // "" for the index of a UNIQUE constraint
}

// Schema returns the schema of the main database, in the order in which SQLite reads it.
func (c *Conn) Schema() ([]SchemaRow, error) {
	rows, _, err := c.numberedSchema()
	return rows, err
}

// numberedSchema is Schema that also returns the rowids.
func (c *Conn) numberedSchema() (rows []SchemaRow, rowids []int64, err error) {
	st, _, err := c.Prepare("SELECT type, name, tbl_name, rootpage, sql, rowid FROM main.sqlite_schema ORDER BY rowid")
	if err != nil {
		return nil, nil, err
	}
	defer st.Finalize()
	for {
		if ok, err := st.Step(); err != nil || !ok {
			return rows, rowids, err
		}
		rows = append(rows, SchemaRow{st.ColumnText(0), st.ColumnText(1), st.ColumnText(2), st.ColumnInt64(3), st.ColumnText(4)})
		rowids = append(rowids, st.ColumnInt64(5))
	}
}

// SetSchema replaces the schema of the main database in the open transaction, and touches no b-tree. The caller must know that each
// b-tree fits its new declaration, or the database is corrupt. After a rollback, call ForgetSchema.
func (c *Conn) SetSchema(rows []SchemaRow) error {
	return c.changeSchema(func() error { return c.writeSchema(rows) })
}

// changeSchema calls write, which changes sqlite_schema, and makes all connections read that again.
func (c *Conn) changeSchema(write func() error) error {
	if !c.InTransaction() {
		return misuse("the schema can be replaced only in a transaction")
	}
	err := write()
	if err == nil {
		err = c.undefended(c.nextSchemaVersion)
	}
	return errors.Join(err, c.ForgetSchema())
}

// writeSchema replaces the rows of sqlite_schema.
func (c *Conn) writeSchema(rows []SchemaRow) error {
	return c.undefended(func() error {
		if err := c.Exec("DELETE FROM main.sqlite_schema"); err != nil {
			return err
		}
		insert, _, err := c.Prepare("INSERT INTO main.sqlite_schema VALUES (?1, ?2, ?3, ?4, nullif(?5, ''))")
		if err != nil {
			return err
		}
		defer insert.Finalize()
		for _, r := range rows {
			if err := insert.Run(r.Type, r.Name, r.Table, r.Root, r.SQL); err != nil {
				return err
			}
		}
		return nil
	})
}

// undefended lets fn write to the schema.
func (c *Conn) undefended(fn func() error) error {
	err := errors.Join(c.config(sqlite3.SQLITE_DBCONFIG_DEFENSIVE, 0), c.config(sqlite3.SQLITE_DBCONFIG_WRITABLE_SCHEMA, 1))
	if err == nil {
		err = fn()
	}
	return errors.Join(err, c.config(sqlite3.SQLITE_DBCONFIG_WRITABLE_SCHEMA, 0), c.config(sqlite3.SQLITE_DBCONFIG_DEFENSIVE, 1))
}

// nextSchemaVersion makes other connections read the schema again.
func (c *Conn) nextSchemaVersion() error {
	st, _, err := c.Prepare("PRAGMA main.schema_version")
	if err != nil {
		return err
	}
	_, err = st.Step()
	version := st.ColumnInt64(0)
	if err := errors.Join(err, st.Finalize()); err != nil {
		return err
	}
	return c.Exec(fmt.Sprintf("PRAGMA main.schema_version = %d", int32(version+1)))
}

// ForgetSchema makes the connection read the schema again when it needs it next.
func (c *Conn) ForgetSchema() error { return c.Exec("PRAGMA writable_schema = RESET") }

// ManyObjects is the size of a schema from which it pays to use CreateAll or Declare. SQLite reads all of sqlite_schema for each CREATE,
// so n of them take a time of n².
const ManyObjects = 400

// CreateAll calls create for 0 to n-1, which creates one object in the main database and does not read sqlite_schema. If there are many,
// CreateAll keeps that table short meanwhile. After an error, the caller must roll back or close the connection.
func (c *Conn) CreateAll(n int, create func(i int) error) error {
	own := n > ManyObjects && !c.InTransaction()
	if own {
		if err := c.unwatched(func() error { return c.Exec("BEGIN") }); err != nil {
			return err
		}
	}
	var all []SchemaRow
	for i := range n {
		if err := create(i); err != nil {
			return err
		}
		if n <= ManyObjects || i%32 != 0 && i != n-1 {
			continue
		}
		err := c.unwatched(func() error {
			rows, err := c.Schema()
			if all = append(all, rows...); err != nil {
				return err
			}
			if i < n-1 {
				return c.writeSchema(nil) // the connection still knows the objects
			}
			if err := c.SetSchema(all); err != nil || !own {
				return err
			}
			return c.Exec("COMMIT; SELECT 1 FROM main.sqlite_schema LIMIT 0")
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// Declare gives an empty database a schema that is known to be valid, without b-trees. Statements can then be prepared, but not run.
func (c *Conn) Declare(rows []SchemaRow) error {
	return c.unwatched(func() error {
		// SQLite refuses a root page beyond the end of the file.
		if err := c.Exec(fmt.Sprintf("PRAGMA page_size = 512; BEGIN; CREATE TABLE pages (x); INSERT INTO pages SELECT zeroblob(512) FROM json_each('[%s0]')", strings.Repeat("0,", len(rows)))); err != nil {
			return err
		}
		rows = slices.Clone(rows)
		for i, r := range rows {
			if r.Type == "table" || r.Type == "index" {
				rows[i].Root = int64(2 + i)
			}
		}
		if err := c.SetSchema(rows); err != nil {
			return err
		}
		return c.Exec("COMMIT; SELECT 1 FROM main.sqlite_schema LIMIT 0")
	})
}

// unwatched calls fn without the authorizer and the progress handler.
func (c *Conn) unwatched(fn func() error) error {
	authorizer, progress := c.authorizer, c.progress
	c.SetAuthorizer(nil)
	c.progress = nil
	defer func() { c.SetAuthorizer(authorizer); c.progress = progress }()
	return fn()
}
