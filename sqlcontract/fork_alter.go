package sqlcontract

import (
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/deployplan"
)

// alterFrom declares the b-trees of a new fork, which has the version old of its contract, under the SQL of the queried version. It reads
// no row: the tables and indexes that old lacks are filled when a query names them, and the b-trees that are left over are just forgotten.
func (f *queryFork) alterFrom(old *Contract) error {
	present, err := f.db.conn.Schema()
	if err != nil {
		return err
	}

	tables, indexes := deployplan.SharedStorage(old, f.db.contract)
	rows := []sqlite.SchemaRow{schemaRow(present, metaName)}
	var fresh []string
	for _, o := range f.db.contract.Schema {
		row := sqlite.SchemaRow{Type: o.Type, Name: o.Name, Table: o.Table, SQL: o.SQL}
		switch o.Type {
		case "view":
			rows = append(rows, row)

		case "table":
			t := f.table(o.Name)
			var kept []sqlite.SchemaRow
			if tables[t.StoredAs()] {
				kept = f.keptTable(present, old.TableStoredAs(t.StoredAs()), t.Table, row)
			}
			if kept == nil {
				t.state, fresh = objectstore.Hash{}, append(fresh, o.SQL)
			}
			rows = append(rows, kept...)

		case "index":
			t := f.table(o.Table)
			if t.state.IsZero() || !indexes[aergosql.Fold(o.Name)] {
				t.missingIndexes = append(t.missingIndexes, o.SQL)
				continue
			}
			row.Root = schemaRow(present, o.Name).Root
			rows = append(rows, row)
		}
	}

	if err := f.db.conn.Exec("BEGIN"); err != nil {
		return err
	}
	if err := f.db.conn.SetSchema(rows); err != nil {
		return err
	}
	for _, sql := range fresh {
		if err := f.db.conn.Exec(sql); err != nil {
			return err
		}
	}
	return f.db.conn.Exec("COMMIT")
}

// keptTable returns the rows of sqlite_schema for a table that keeps its b-tree, and for its UNIQUE constraints. It returns nil if the file
// has no index for one of these.
func (f *queryFork) keptTable(present []sqlite.SchemaRow, was, t *Table, row sqlite.SchemaRow) []sqlite.SchemaRow {
	stored := schemaRow(present, was.Name)
	var unique []sqlite.SchemaRow
	for _, r := range present {
		if r.SQL == "" && aergosql.Fold(r.Table) == aergosql.Fold(was.Name) {
			unique = append(unique, r)
		}
	}

	if stored.SQL != row.SQL {
		var err error
		if unique, err = f.db.keptUnique(unique, was, t, row.SQL); err != nil {
			return nil
		}
	}
	row.Root = stored.Root
	return append([]sqlite.SchemaRow{row}, unique...)
}

// table returns the table with a name that the contract has.
func (f *queryFork) table(name string) *forkTable {
	for _, t := range f.tables {
		if aergosql.Fold(t.Name) == aergosql.Fold(name) {
			return t
		}
	}
	return nil
}

func schemaRow(rows []sqlite.SchemaRow, name string) sqlite.SchemaRow {
	for _, r := range rows {
		if aergosql.Fold(r.Name) == aergosql.Fold(name) {
			return r
		}
	}
	return sqlite.SchemaRow{}
}
