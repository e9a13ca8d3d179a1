package tables

import (
	"cmp"
	"context"
	"errors"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/personal"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/tool/export"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// ExportOptions say what to export. The zero value means all tables, at the head of the branch.
type ExportOptions struct {
	Database  string   // only the tables of this contract or plain database (--contract)
	Databases []string // the same for several, in addition to Database
	Tables    []string // only these, each as TABLE or DATABASE.TABLE (--table)
	At        string   // a revision: a branch, a tag or a block (--at); HEAD is the head of the DB's branch

	// OriginalHeaders calls each column by the header that it had in an imported file (--original-headers). It is for CSV and xlsx only.
	OriginalHeaders bool
	// PartialSchema accepts a .sqlite or .sql file without the constraints, indexes or views that it cannot have (--partial-schema).
	PartialSchema bool
}

// Exported says what an export has written. All of it is the state after one block.
type Exported struct {
	Block  objectstore.Hash // provisional if it includes work that waits for a sync
	Number uint64           // of that block
	Tables []ExportedTable  // in the order in which they were written
	Notes  []string         // what the format could not express, such as a trigger
}

// ExportedTable is one table of an export.
type ExportedTable struct {
	Name   string // DATABASE.TABLE
	Rows   int
	Erased bool // it has an erased row, whose texts are "(erased)" and whose other values are NULL
}

// Export writes a new file or folder. It overwrites nothing, and leaves nothing behind after an error. The ending of path chooses
// the format:
//
//   - .csv and .jsonl hold one table.
//   - .xlsx has a sheet for each table.
//   - .sqlite and .db also have the constraints, indexes, views and triggers.
//   - .sql is a script for PostgreSQL.
//   - A name without the ending of a file format is a folder with one CSV file for each table.
//
// A value that the format cannot hold is an error, and so is a part of the schema, unless PartialSchema is set.
// To write a plain database as a SQLite file, use package workcopy.
func Export(ctx context.Context, db DB, path string, o ExportOptions) (Exported, error) {
	disk, isCommand := db.(export.Disk)
	if !isCommand {
		disk = export.LocalDisk{}
	}
	format, err := export.FormatOfNew(disk, path)
	if err != nil {
		return Exported{}, err
	}
	job, done, err := o.job(ctx, db)
	if err != nil {
		return Exported{}, err
	}

	hasCreated := false
	job.Format = format
	job.Create = func(name string) (io.WriteCloser, error) {
		file, err := disk.Create(filepath.Join(path, name))
		hasCreated = hasCreated || err == nil
		return file, err
	}
	job.Make = func(write func(path string) error) error {
		hasCreated = true
		return disk.Make(path, write)
	}
	if format == export.Folder {
		if err := disk.Mkdir(path); err != nil {
			return Exported{}, writeError(path, err)
		}
		hasCreated = true
	}

	done, err = run(ctx, job, done)
	if err != nil && hasCreated { // an incomplete export would look complete
		if failed := disk.RemoveAll(path); failed != nil {
			return Exported{}, errors.Join(err, failed)
		}
	}
	return done, writeError(path, err)
}

// ExportTo is Export for a writer, such as an HTTP response. The ending of name chooses the format: .csv, .jsonl, .xlsx or .sql.
// After an error, the writer may have got a part of the export.
func ExportTo(ctx context.Context, db DB, name string, to io.Writer, o ExportOptions) (Exported, error) {
	format, err := export.FormatOf(name)
	if err != nil {
		return Exported{}, err
	}
	if format == export.Folder || format == export.SQLite {
		return Exported{}, fault.New(fault.InvalidArgument, "For a SQLite file or a folder, call Export.", "a writer can get .csv, .jsonl, .xlsx or .sql, but not %q", name)
	}
	job, done, err := o.job(ctx, db)
	if err != nil {
		return Exported{}, err
	}

	job.Format = format
	job.Create = func(string) (io.WriteCloser, error) { return unclosed{to}, nil }
	return run(ctx, job, done)
}

// unclosed is a writer that its owner closes.
type unclosed struct{ io.Writer }

func (unclosed) Close() error { return nil }

// job fixes the block of an export, and finds its contracts.
func (o ExportOptions) job(ctx context.Context, db DB) (export.Job, Exported, error) {
	branch := db.BranchName()
	revision, back := cmp.Or(o.At, branch), ""
	if ledger.CountsFromHead(revision) { // the ledger would count from its current branch
		revision, back = branch, strings.TrimPrefix(revision, "HEAD")
	}
	r, err := presentAt(ctx, db.Repository(), revision)
	if err != nil {
		return export.Job{}, Exported{}, err
	}
	if _, isCommand := db.(export.Disk); !isCommand { // the command checks that itself, without opening the key
		if err := checkShowsWaiting(db, r, revision); err != nil {
			return export.Job{}, Exported{}, err
		}
	}
	l := r.Ledger()
	if back != "" && branch == l.Current() { // then an error names the revision as it was given
		revision, back = o.At, ""
	}

	id, err := l.Resolve(revision)
	if err == nil && back != "" {
		id, err = l.Resolve(id.String() + back)
	}
	if err != nil {
		return export.Job{}, Exported{}, err
	}
	block, err := l.Block(id.String())
	if err != nil {
		return export.Job{}, Exported{}, err
	}
	contracts, notes, err := o.contractsAt(l, id.String())
	if err != nil {
		return export.Job{}, Exported{}, err
	}
	job := export.Job{Repo: r, At: id.String(), Contracts: contracts, Only: o.Tables, OriginalHeaders: o.OriginalHeaders, PartialSchema: o.PartialSchema}
	return job, Exported{Block: id, Number: block.Number, Notes: notes}, nil
}

// contractsAt returns the contracts that o names, or else all contracts. Personal ones must be named, so that a stranger's deploy cannot
// change or break an export.
func (o ExportOptions) contractsAt(l *ledger.Ledger, block string) (contracts []*sqlcontract.Contract, notes []string, err error) {
	var names []string
	for _, name := range slices.Concat([]string{o.Database}, o.Databases) {
		if name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		deployed, err := l.Contracts(block)
		if err != nil {
			return nil, nil, err
		}
		names = slicesx.Map(deployed, func(c ledger.ContractInfo) string { return c.Name })
		names = slices.DeleteFunc(names, o.leavesOut)
		if len(names) < len(deployed) && len(o.Tables) == 0 {
			notes = []string{"personal contracts are left out; to export one, name it"}
		}
	}
	if len(names) == 0 {
		return nil, nil, fault.New(fault.NoSuchTable, "aergo log", "there are no tables to export, because no contract is deployed")
	}

	for _, name := range names {
		c, _, err := l.Contract(block, name)
		if err != nil {
			return nil, nil, err
		}
		contracts = append(contracts, c)
	}
	return contracts, notes, nil
}

// leavesOut reports whether a contract is a personal one of which o.Tables names no table.
func (o ExportOptions) leavesOut(contract string) bool {
	isItsTable := func(table string) bool { return strings.HasPrefix(strings.ToLower(table), contract+".") }
	return personal.Is(contract) && !slices.ContainsFunc(o.Tables, isItsTable)
}

// run writes an export, and adds its tables and notes to done.
func run(ctx context.Context, job export.Job, done Exported) (Exported, error) {
	hasErasedRow := map[string]bool{}
	job.Erased = func(_ *sqlcontract.Rows, table string) { hasErasedRow[table] = true }
	result, err := export.Run(ctx, job)
	if err != nil {
		return Exported{}, err
	}

	done.Notes = append(done.Notes, result.Notes...)
	for _, t := range result.Tables {
		done.Tables = append(done.Tables, ExportedTable{Name: t.Table, Rows: t.Rows, Erased: hasErasedRow[t.Table]})
	}
	return done, nil
}

// writeError gives a code to an error of the disk.
func writeError(path string, err error) error {
	if err == nil || fault.Of(err) != nil {
		return err
	}
	return fault.New(fault.FileAccess, "", "%s cannot be written: %w", path, err)
}
