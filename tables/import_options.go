package tables

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/tool/importer"
	"github.com/aergo-git/aergo-git/internal/tool/tablefile"
)

// ImportOptions say how to read a file, and where its rows go. The zero value is right for most first files.
type ImportOptions struct {
	// Database names the contract that gets the tables (--as). The default is the name of the file without its ending.
	Database string
	// Tables chooses tables of a SQLite file or a dump. For another file it names the table, which is added if the database lacks it (--table).
	Tables []string
	// PrimaryKey has the key columns of a table from CSV, xlsx or JSON, as the file names them (--primary-key). The default is detected, and
	// "none" numbers the rows of a new table. An existing table with another key gets this one, unless its rows violate it.
	PrimaryKey []string
	// Types replaces detected types. Each entry is COLUMN=TYPE, such as "zip=TEXT" or "price=DECIMAL(12,2)" (--type).
	Types []string
	// Format settles what the file leaves open.
	Format Format
	// Mode says what becomes of the rows that a table has already.
	Mode Mode
	// Message is signed with the import.
	Message string

	// Resumable keeps the rows that were loaded before an error, so that the same call continues from there, and lets other writers
	// of the branch go on meanwhile. It has no effect with Replace, or if another machine makes the blocks.
	Resumable bool
	// InParts is Resumable without these exceptions (--in-parts). Validators, and a server that is no host, need it for more than 20 MiB.
	InParts bool
}

// Mode says how the rows of a file meet those of a table. In every mode but Append, a row that the table has is not stored again.
type Mode uint8

// The modes. All but the first have a flag of the same name.
const (
	Refuse  Mode = iota // fail if a stored row has the same key and other values
	Skip                // keep such a stored row
	Update              // give it the values of the file, which needs only the key and the columns to change
	Append              // as Refuse, but a table without a key gets every row, even if an equal one is stored
	Replace             // as Update, and delete the rows that the file lacks
)

// Format describes a CSV, xlsx or JSON file. Each zero field is detected. If a value such as 1.200 or 03/04/2026 has two readings,
// the import fails until a field decides. The database remembers these fields for the next file of the table.
type Format struct {
	Separator   byte   // between the fields of a CSV file (--separator)
	Encoding    string // such as "windows-1250" or "euc-kr" (--encoding)
	DecimalMark byte   // '.' or ',' (--decimal-mark)
	DateOrder   string // "dmy", "mdy" or "ymd" (--date-order)
	HeaderRow   int64  // the line that names the columns, from 1; -1 if none does (--header-row)
	Sheet       string // the only sheet of a workbook to read (--sheet)
	Totals      string // "keep" or "skip" the lines that look like totals (--totals)
}

// reading checks the options, and returns those that say how to read the file.
func (o ImportOptions) reading(name string) (importer.Options, error) {
	if o.Mode > Replace {
		return importer.Options{}, fault.New(fault.InvalidArgument, "", "%d is no mode of an import", o.Mode)
	}
	format, err := tablefile.Format(o.Format).Checked()
	if err != nil {
		return importer.Options{}, err
	}
	return importer.Choices{Contract: o.Database, Tables: o.Tables, Key: o.PrimaryKey, Types: o.Types, Format: format}.Options(name)
}
