package sqlite

import (
	"errors"
	"fmt"

	sqlite3 "modernc.org/sqlite/lib"
)

// SchemaRow is a row of sqlite_schema.
type SchemaRow struct {
	Type, Name, Table string
	Root              int64  // the first page of its b-tree; 0 for a view or trigger
	SQL               string // "" for the index of a UNIQUE constraint
}

// Schema returns the schema of the main database, in the order in which SQLite reads it.
func (c *Conn) Schema() (rows []SchemaRow, err error) {
	st, _, err := c.Prepare("SELECT type, name, tbl_name, rootpage, sql FROM main.sqlite_schema ORDER BY rowid")
	if err != nil {
		return nil, err
	}
	defer st.Finalize()
	for {
		if ok, err := st.Step(); err != nil || !ok {
			return rows, err
		}
		rows = append(rows, SchemaRow{st.ColumnText(0), st.ColumnText(1), st.ColumnText(2), st.ColumnInt64(3), st.ColumnText(4)})
	}
}

// SetSchema replaces the schema of the main database in the open transaction, and touches no b-tree. The caller must know that each
// b-tree fits its new declaration, or the database is corrupt. After a rollback, call ForgetSchema.
func (c *Conn) SetSchema(rows []SchemaRow) (err error) {
	if !c.InTransaction() {
		return misuse("the schema can be replaced only in a transaction")
	}
	if err := c.config(sqlite3.SQLITE_DBCONFIG_DEFENSIVE, 0); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.ForgetSchema(), c.config(sqlite3.SQLITE_DBCONFIG_DEFENSIVE, 1)) }()
	if err := c.Exec("PRAGMA writable_schema = ON; DELETE FROM main.sqlite_schema"); err != nil {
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
	return c.nextSchemaVersion()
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
