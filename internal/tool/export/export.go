// Package export writes the tables of contracts as CSV files or as an SQLite database.
package export

import (
	"bufio"
	"errors"
	"io"
	"maps"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// OtherFormats are the endings of file formats that this package does not write. A folder of CSV files must not get such a name.
var OtherFormats = strings.Fields(`
	csv tsv tab psv txt text dat prn json jsonl ndjson geojson xml html htm md yaml yml toml pdf doc docx
	xls xlsx xlsm xlsb ods fods numbers
	parquet parq pq arrow arrows ipc feather avro orc lance h5 hdf hdf5 nc npy npz pkl pickle rds rdata dta sav sas7bdat mat bson cbor msgpack pb
	sql dump dmp pgdump duckdb ddb mdb accdb dbf fdb odb gpkg s3db sl3 sqlitedb bundle
	zip tar tgz tbz2 txz gz bz2 xz zst zstd lz4 br 7z rar`)

// RowReader calls a function for each row of a table.
type RowReader func(c *sqlcontract.Contract, t *sqlcontract.Table, columns []string, fn func(row []any) error) error

// CSV writes a file for each table. A CSV file has no comments that name units, so a column that counts in 1/100 gets its
// decimal point back.
func CSV(create func(name string) (io.WriteCloser, error), list []*sqlcontract.Contract, read RowReader) error {
	for _, c := range list {
		units := aergosql.UnitsOf(c.Source)
		for _, t := range c.Tables {
			f, err := create(c.Name + "." + t.Name + ".csv")
			if err != nil {
				return err
			}
			out := bufio.NewWriter(f)
			write := func(row []any) error {
				_, err := out.WriteString(jsonview.CSV(row))
				return err
			}
			var names []string
			var head []any
			var scales []int
			for _, col := range t.Columns {
				names, head, scales = append(names, col.Name), append(head, col.Name), append(scales, units.Scale(t.Name, col.Name))
			}
			err = write(head)
			if err == nil {
				err = read(c, t, names, func(row []any) error {
					for i, v := range row {
						row[i] = sqlvalue.Scaled(v, scales[i])
					}
					return write(row)
				})
			}
			if err = errors.Join(err, out.Flush(), f.Close()); err != nil {
				return err
			}
		}
	}
	return nil
}

// SQLite makes a database with the tables of the contracts. The tables in loose get only their primary and foreign keys, because
// they have erased rows that break the other constraints.
func SQLite(path string, list []*sqlcontract.Contract, loose map[*sqlcontract.Table]bool, read RowReader) (err error) {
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
			err = read(c, t, names, func(row []any) error { return insert.Run(row...) })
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
