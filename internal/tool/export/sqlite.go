package export

import (
	"errors"
	"maps"
	"os"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// sqlite writes the database. If an erased row breaks a constraint, it starts again without the constraints of that table.
func (e *exporter) sqlite(path string) error {
	var loose map[*sqlcontract.Table]bool
	err := e.writeSQLite(path, loose)
	for err != nil && len(e.erased) > len(loose) {
		loose, e.Tables = maps.Clone(e.erased), e.Tables[:0]
		if err = os.Remove(path); err == nil {
			err = e.writeSQLite(path, loose)
		}
	}
	if len(loose) > 0 {
		e.noteOmission("Tables with erased rows have no indexes, and no constraints but their primary and foreign keys.")
	}
	if list := simplified(e.Contracts); len(list) > 0 {
		e.noteOmission("These tables have their keys, but no UNIQUE, CHECK, DEFAULT or ON DELETE, which an export as .sql has: %s.",
			strings.Join(list, ", "))
	}
	if list := omitted(e.Contracts); len(list) > 0 {
		e.noteOmission("Not exported, because SQLite lacks the types with which they compute: %s.", strings.Join(list, ", "))
	}
	return err
}

// writeSQLite makes a database with the tables of the contracts. The tables in loose get only their primary and foreign keys, because
// they have erased rows that break the other constraints.
func (e *exporter) writeSQLite(path string, loose map[*sqlcontract.Table]bool) (err error) {
	list := e.Contracts
	of := map[string]string{}
	for _, c := range list {
		for _, o := range c.Schema {
			if other, ok := of[aergosql.Fold(o.Name)]; ok {
				return fault.New(fault.InvalidArgument, "aergo export FILE.sqlite --contract "+c.Name+" · aergo export DIR", "contracts %s and %s both have a %s named %s, but names in one SQLite database must be unique", other, c.Name, o.Type, o.Name)
			}
			of[aergosql.Fold(o.Name)] = c.Name
		}
	}
	db, err := sqlite.Open(path, sqlite.Options{NoPreupdate: true})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	if err := errors.Join(sqlfunc.Add(db), db.SetForeignKeys(false), db.Exec("BEGIN")); err != nil { // the rows of one table follow each other
		return err
	}
	var objects []sqlcontract.Object
	copied := map[string]bool{}
	for _, c := range list {
		more, tables, _ := plainSchema(c, loose)
		objects = append(objects, more...)
		maps.Copy(copied, tables)
	}
	create := func(triggers bool) error {
		for _, o := range objects {
			if (o.Type == "trigger") == triggers {
				if err := db.Exec(o.SQL); err != nil {
					return err
				}
			}
		}
		return nil
	}
	if err := create(false); err != nil {
		return err
	}
	for _, c := range list {
		for _, t := range c.Tables {
			var names []string
			for _, col := range t.Columns {
				if !col.Generated || copied[t.Name] {
					names = append(names, col.Name)
				}
			}
			insert, _, err := db.Prepare("INSERT INTO " + aergosql.Name(t.Name) + " (" + aergosql.Names(names...) + ") VALUES (?" + strings.Repeat(", ?", len(names)-1) + ")")
			if err != nil {
				return err
			}
			err = e.read(table{Table: t, contract: c}, names, func(row []any) error { return insert.Run(row...) })
			if err = errors.Join(err, insert.Finalize()); err != nil {
				return err
			}
		}
	}
	if err := create(true); err != nil { // create triggers after the rows, or they would fire on them
		return err
	}
	return db.Exec("COMMIT")
}
