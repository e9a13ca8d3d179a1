// Package export writes the tables of contracts as CSV, JSON Lines, an xlsx workbook, an SQLite database, or SQL for PostgreSQL. Package
// importer reads each of these with the same values. A value that a format cannot hold is an error.
package export

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/personal"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/headers"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Format is a kind of export.
type Format uint8

// The formats.
const (
	Folder Format = iota // of CSV files
	CSV
	JSONLines
	Workbook
	SQLite
	PostgreSQL
)

var formats = map[string]Format{"csv": CSV, "jsonl": JSONLines, "ndjson": JSONLines, "xlsx": Workbook, "sqlite": SQLite, "sqlite3": SQLite, "db": SQLite, "db3": SQLite, "sql": PostgreSQL}

// otherEndings are those of file formats that this package does not write. A folder of CSV files must not get such a name.
const otherEndings = `
	tsv tab psv txt text dat prn json geojson xml html htm md yaml yml toml pdf doc docx
	xls xlsm xlsb ods fods numbers
	parquet parq pq arrow arrows ipc feather avro orc lance h5 hdf hdf5 nc npy npz pkl pickle rds rdata dta sav sas7bdat mat bson cbor msgpack pb
	dump dmp pgdump duckdb ddb mdb accdb dbf fdb odb gpkg s3db sl3 sqlitedb bundle
	zip tar tgz tbz2 txz gz bz2 xz zst zstd lz4 br 7z rar`

// FormatOf returns the format that the ending of a name asks for.
func FormatOf(name string) (Format, error) {
	ending := strings.ToLower(strings.TrimPrefix(filepath.Ext(name), "."))
	switch {
	case name == "-":
		return 0, fault.New(fault.InvalidArgument, `aergo query "SELECT …" --format csv`, "export writes several tables, so it cannot write to standard output")
	case slices.Contains(strings.Fields(otherEndings), ending):
		return 0, fault.New(fault.InvalidArgument, "aergo export out.sqlite · aergo export DIR", "export cannot write a .%s file; it writes .csv, .jsonl, .xlsx, .sqlite and .sql, or CSV files to a folder", ending)
	}
	return formats[ending], nil
}

// A Job says what to export.
type Job struct {
	Repo      *repo.Repository
	At        string // a revision
	Contracts []*sqlcontract.Contract
	Only      []string // TABLE or CONTRACT.TABLE; empty: all
	Format    Format
	// OriginalHeaders calls the columns by the headers that they had in an imported file.
	OriginalHeaders bool
	// PartialSchema lets a SQLite file or a script for PostgreSQL lack the parts of the schema that it cannot have.
	PartialSchema bool

	// Create makes the file of the export, or the file of this name in its folder. Make lets a function make the file at a path.
	Create func(name string) (io.WriteCloser, error)
	Make   func(write func(path string) error) error
	// Erased is called once for each table that has erased rows.
	Erased func(rows *sqlcontract.Rows, table string)
}

// Result says what was written.
type Result struct {
	Tables []Written
	Notes  []string // sentences about what the export lacks
}

// Written is an exported table.
type Written struct {
	Table string `json:"table"`
	Rows  int    `json:"rows"`
}

type exporter struct {
	Job
	Result
	ctx    context.Context
	erased map[*sqlcontract.Table]bool

	omissions []string // the notes about parts of the schema that are missing
}

func (e *exporter) note(format string, args ...any) {
	e.Notes = append(e.Notes, fmt.Sprintf(format, args...))
}

// noteOmission is note for a part of the schema that the format should have, and cannot.
func (e *exporter) noteOmission(format string, args ...any) {
	e.note(format, args...)
	e.omissions = append(e.omissions, fmt.Sprintf(format, args...))
}

type table struct {
	*sqlcontract.Table
	contract *sqlcontract.Contract
	scales   []int         // by column: the decimals that a unit comment gives an INTEGER
	headers  headers.Table // empty without Job.OriginalHeaders
}

func (t table) fullName() string { return t.contract.Name + "." + t.Name }

func (t table) columnNames() []string {
	return slicesx.Map(t.Columns, func(c sqlcontract.Column) string { return c.Name })
}

// Run writes the export. After an error, the caller removes what was written.
func Run(ctx context.Context, j Job) (Result, error) {
	e := &exporter{Job: j, Result: Result{Tables: []Written{}}, ctx: ctx, erased: map[*sqlcontract.Table]bool{}}
	tables, err := e.choose()
	if err != nil {
		return e.Result, err
	}
	switch j.Format {
	case Folder:
		for i := 0; i < len(tables) && err == nil; i++ {
			err = e.file(tables[i].fullName()+".csv", func(out *bufio.Writer) error { return e.csv(out, tables[i]) })
		}
	case CSV:
		err = e.file("", func(out *bufio.Writer) error { return e.csv(out, tables[0]) })
	case JSONLines:
		err = e.file("", func(out *bufio.Writer) error { return e.jsonLines(out, tables[0]) })
	case Workbook:
		err = e.file("", func(out *bufio.Writer) error { return e.workbook(out, tables) })
	case PostgreSQL:
		err = e.file("", func(out *bufio.Writer) error { return e.postgreSQL(out, tables) })
	case SQLite:
		err = j.Make(e.sqlite)
	}
	if err == nil && len(e.omissions) > 0 && !j.PartialSchema {
		next := "Export another format, or accept that with --partial-schema (in Go: PartialSchema)."
		err = fault.New(fault.WouldBeIncomplete, next, "the export would lack parts of the schema:\n  %s", strings.Join(e.omissions, "\n  "))
	}
	return e.Result, err
}

// choose returns the tables of the job, if the format can hold them.
func (e *exporter) choose() (tables []table, err error) {
	if e.OriginalHeaders && e.Format != Folder && e.Format != CSV && e.Format != Workbook {
		return nil, fault.New(fault.InvalidArgument, "Leave --original-headers out, or export .xlsx or .csv.", "only CSV and xlsx have headers; in this format, programs know a column by its name")
	}
	for _, c := range e.Contracts {
		if c.Plain() != nil && (e.Format == SQLite || e.Format == PostgreSQL) {
			return nil, fault.New(fault.UnsupportedDatabase, "For a SQLite file: aergo checkout "+c.Name+" FILE. To export a contract, add --contract NAME.",
				"%s is a plain database, which can be exported only as CSV, JSON Lines or a workbook", c.Name)
		}
		units := aergosql.UnitsOf(c.Source)
		for _, t := range c.Tables {
			chosen := table{Table: t, contract: c, scales: slicesx.Map(t.Columns, func(c sqlcontract.Column) int { return units.Scale(t.Name, c.Name) })}
			if e.OriginalHeaders {
				chosen.headers = headers.Of(c.Source, t.Name)
			}
			tables = append(tables, chosen)
		}
	}
	all := "The tables: " + strings.Join(slicesx.Map(tables, table.fullName), ", ")
	named := func(t table, name string) bool {
		return personal.NamesTable(name, t.contract.Name, t.Name)
	}
	for _, name := range e.Only {
		if !slices.ContainsFunc(tables, func(t table) bool { return named(t, name) }) {
			return nil, fault.New(fault.NoSuchTable, all, "there is no table %s", name)
		}
	}
	tables = slices.DeleteFunc(tables, func(t table) bool {
		return len(e.Only) > 0 && !slices.ContainsFunc(e.Only, func(name string) bool { return named(t, name) })
	})
	switch {
	case e.Format == SQLite && len(e.Only) > 0:
		return nil, fault.New(fault.InvalidArgument, "Leave --table out.", "an SQLite export has whole contracts, with their views and triggers")
	case (e.Format == CSV || e.Format == JSONLines) && len(tables) != 1:
		return nil, fault.New(fault.InvalidArgument, "Choose one with --table NAME, or write a CSV file for each: aergo export DIR\n"+all, "such a file holds one table, but there are %d", len(tables))
	}
	return tables, nil
}

// file writes a file. The buffer keeps the first error of a write, which its flush reports.
func (e *exporter) file(name string, write func(out *bufio.Writer) error) error {
	f, err := e.Create(name)
	if err != nil {
		return err
	}
	out := bufio.NewWriterSize(f, 64<<10)
	if err = write(out); err == nil {
		err = out.Flush()
	}
	return errors.Join(err, f.Close())
}

// rows calls fn for each row of a table. Most formats have no comments that name units, so a column that counts in 1/100 gets its decimal
// point back.
func (e *exporter) rows(t table, fn func(row []any) error) error {
	return e.read(t, t.columnNames(), func(row []any) error {
		for i, v := range row {
			row[i] = sqlvalue.Scaled(v, t.scales[i])
		}
		return fn(row)
	})
}

func (e *exporter) query(t table, columns []string) (*sqlcontract.Rows, error) {
	return e.Repo.Query(e.ctx, e.At, "SELECT "+aergosql.Names(columns...)+" FROM "+aergosql.Name(t.contract.Name)+"."+aergosql.Name(t.Name))
}

// read calls fn for each row of a table as it is stored.
func (e *exporter) read(t table, columns []string, fn func(row []any) error) (err error) {
	rows, err := e.query(t, columns)
	if err != nil {
		return err
	}
	defer func() {
		if rows.SawErased() && !e.erased[t.Table] {
			e.erased[t.Table] = true
			e.Erased(rows, t.fullName())
		}
		err = errors.Join(err, rows.Close())
	}()
	n := 0
	for ; rows.Next(); n++ {
		if err := fn(rows.Values()); err != nil {
			return err
		}
	}
	e.Tables = append(e.Tables, Written{t.fullName(), n})
	return rows.Err()
}

// unfitValue is the error about a value that a format cannot hold.
func unfitValue(t table, row []any, column int, why string) error {
	key := slicesx.Map(t.Key, func(i int) string { return sqlvalue.CellText(row[i]) })
	return fault.New(fault.InvalidValue, "aergo export out.sqlite · aergo export DIR", "%s[%s].%s %s", t.fullName(), strings.Join(key, ","), t.Columns[column].Name, why)
}
