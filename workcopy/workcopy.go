package workcopy

import (
	"cmp"
	"context"
	"crypto"
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/plainrules"
	"github.com/aergo-git/aergo-git/internal/tool/csvfile"
	"github.com/aergo-git/aergo-git/internal/tool/tabletext"
	"github.com/aergo-git/aergo-git/internal/tool/workingcopy"
	"github.com/aergo-git/aergo-git/repo"
)

// DB is a branch of an open ledger, with the key that signs. The *DB of package aergo is one.
type DB interface {
	// Repository returns the ledger. In a clone it must be a view of Ahead, so that commits can wait for a sync.
	Repository() *repo.Repository
	// Key returns the key, or nil if the DB only reads.
	Key() crypto.Signer
	// BranchName returns the branch, which need not be the current one of the folder.
	BranchName() string
}

// Each of these errors stands for one code, and also matches repo.ErrConflict. Test for them with [errors.Is].
var (
	// ErrUncommitted says that a file has changes which the call would lose, or commits that must be synced first.
	ErrUncommitted error = fault.Code(fault.UncommittedChanges)
	// ErrInUse says that a file cannot be written, because a connection has it open.
	ErrInUse error = fault.Code(fault.FileInUse)
)

// Result says what a call has done with a file.
type Result struct {
	Database string
	Path     string   // absolute
	Tracked  bool     // the file is the working copy of the database
	Changed  bool     // Track or Commit has signed changes, or Update has written some; always true after Checkout
	Migrated bool     // the signed changes include one of the schema
	Waiting  bool     // the commit is stored in this clone, and the next sync delivers it
	Notes    []string // about table files: their keys, and the columns that were renamed, dropped or retyped
	Warnings []string // about values that the application's SQLite may compute differently
}

// TrackOptions say how to store a file.
type TrackOptions struct {
	Database string // the name of the plain database (--as); the default is the name of the file without its ending
	Force    bool   // if the database exists with other content, make it equal to the file (--force)
	Message  string // signed with the first commit

	Tables *TableOptions // only for CSV and TSV files; may be nil
}

// TableOptions say how to store CSV and TSV files.
type TableOptions struct {
	// Keys has the headers of the key of each file by its path in the folder, or under "" for all others (--primary-key). A file with an
	// empty list gets no key. A new file that is not listed gets the columns that look like its key, if there are any.
	Keys      map[string][]string
	Separator byte   // the default is to detect it (--separator)
	Encoding  string // such as "euc-kr"; the default is to detect it (--encoding)
	FromGit   bool   // first commit the versions of the first-parent history in the Git repository around the path (--from-git)
}

// Track stores a SQLite file, a CSV or TSV file, or a folder of such table files as a new plain database, and makes it the working copy.
// If the database exists, the file must be equal to it. If the file is tracked already, Track commits it, so a program may call Track at each start.
func Track(ctx context.Context, db DB, path string, o TrackOptions) (Result, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return Result{}, err
	}
	var skipped []string
	result, err := run(ctx, db, &program{message: o.Message}, func(op *operation) error {
		name := o.Database
		if name == "" {
			name = op.set.NameFor(path)
		}
		op.result = Result{Database: name, Path: path, Tracked: true}

		tables := cmp.Or(o.Tables, &TableOptions{})
		how := workingcopy.TrackOptions{Force: o.Force, FromGit: tables.FromGit}
		how.Tables = tabletext.Options{Keys: tables.Keys, Ask: op.session.ChooseKey}
		how.Tables.Format = csvfile.Format{Separator: tables.Separator, Encoding: tables.Encoding}
		if err := op.set.Track(name, path, how, recording(op.session.Submit, &op.result)); err != nil {
			return err
		}
		op.result.Notes = op.set.Named(name).Notes()
		skipped = op.set.SkippedVersions
		return nil
	})
	if err == nil && len(skipped) > 0 {
		err = fault.New(fault.PartlyDone, "", "%s is tracked, but its history is incomplete:\n  %s", result.Database, strings.Join(skipped, "\n  "))
	}
	return result, err
}

// Untrack forgets the working copy of a database. The file and the database stay.
func Untrack(ctx context.Context, db DB, database string) error {
	_, err := runOnCopy(ctx, db, &program{}, database, func(op *operation, file *workingcopy.Copy) error { return op.set.Forget(file) })
	return err
}

// CommitOptions say how to commit. Conflicts arise only if the branch has changed since the file was written. Unless a field settles
// them, they stop the commit with repo.ErrConflict.
type CommitOptions struct {
	Message    string // signed with the commit
	TakeFile   bool   // in a conflict, take the values of the file (--theirs)
	TakeBranch bool   // in a conflict, take the values of the branch (--ours)
	KeepBoth   bool   // join two new rows that have one UNIQUE value; if they have only one number, renumber that of the file (--both)
	AllowEmpty bool   // commit a file that has become empty, which deletes the whole database on the branch (--delete-all)

	// If columns look like references to a row, but have no foreign key, KeepBoth needs one of these two answers.
	FollowReferences bool // they follow the row to its new key (--yes)
	NotReferences    bool // they keep their values (--not-references)
}

// Commit signs the rows and the schema that have changed in the working copy of a database. If the branch has changed meanwhile, it
// signs the merged changes. It writes no row to the file: [Update] does that.
func Commit(ctx context.Context, db DB, database string, o CommitOptions) (Result, error) {
	take, err := workingcopy.TakeOf(o.TakeBranch, o.TakeFile, o.KeepBoth)
	if err != nil {
		return Result{}, err
	}
	return runOnCopy(ctx, db, o.program(), database, func(op *operation, file *workingcopy.Copy) error {
		return op.commit(file, op.session.Submit, take, &op.result)
	})
}

// CommitAll is Commit for all working copies of the folder. They are one change, of which all takes effect or nothing. There is a result for
// each database. The first one has the warnings.
func CommitAll(ctx context.Context, db DB, o CommitOptions) ([]Result, error) {
	take, err := workingcopy.TakeOf(o.TakeBranch, o.TakeFile, o.KeepBoth)
	if err != nil {
		return nil, err
	}

	var results []Result
	all, err := run(ctx, db, o.program(), func(op *operation) error {
		files := op.set.Copies
		results = make([]Result, len(files))
		return op.set.CommitTogether(files, op.session.Submit, func(file *workingcopy.Copy, submit workingcopy.Submit) error {
			result := &results[slices.Index(files, file)]
			*result = Result{Database: file.Name, Path: file.File(), Tracked: true}
			return op.commit(file, submit, take, result)
		})
	})
	if err != nil || len(results) == 0 {
		return nil, err
	}
	results[0].Warnings = all.Warnings
	return results, nil
}

func (o CommitOptions) program() *program {
	return &program{message: o.Message, allowsEmpty: o.AllowEmpty, references: plainrules.AnswerOf(o.FollowReferences, o.NotReferences)}
}

// Update brings the working copy of a database to the head of the branch, for example after a merge or a sync. If that needs a write,
// it fails with [ErrUncommitted] or [ErrInUse] rather than disturb the application. It also fails if the file is missing, or if the
// branch lacks the database.
func Update(ctx context.Context, db DB, database string) (Result, error) {
	return runOnCopy(ctx, db, &program{}, database, func(op *operation, file *workingcopy.Copy) error {
		if err := op.checkNoOtherWork("", database); err != nil {
			return err
		}
		return op.withPlan(file, func() (err error) {
			op.result.Changed, err = file.Update()
			return err
		})
	})
}

// CheckoutOptions say what to write.
type CheckoutOptions struct {
	// At is a branch, a tag or a block (--at). The default is the head of the DB's branch. With At, a new file is no working copy.
	At string
	// Force discards the uncommitted changes of the working copy, and writes values that the application's SQLite computes
	// differently (--force).
	Force bool
}

// Checkout writes a plain database to a file, which becomes its working copy if it has none. An empty path means the working copy.
// Checkout overwrites no other file. Tracked table files come back as such, unless the path ends with .db, .sqlite or .sqlite3.
func Checkout(ctx context.Context, db DB, database, path string, o CheckoutOptions) (Result, error) {
	return run(ctx, db, &program{}, func(op *operation) error {
		path, err := op.set.PathFor(database, path)
		if err != nil {
			return err
		}
		if err := op.checkNoOtherWork(o.At, database); err != nil {
			return err
		}
		tracked, err := op.set.Checkout(database, path, o.At, o.Force)
		op.result = Result{Database: database, Path: path, Tracked: tracked, Changed: true}
		return err
	})
}

// File is a working copy, compared with the version that it had at its last commit or update.
type File struct {
	Database string
	Path     string         // absolute
	Missing  bool           // the file does not exist; Checkout writes it again
	Behind   bool           // the branch has another version, which Update brings
	Rows     map[string]int // the number of uncommitted rows, by table
	Schema   []string       // the tables, indexes, views and triggers whose definitions have uncommitted changes
}

// Status compares each working copy of the folder. If some cannot be compared, it returns the others with the errors.
func Status(ctx context.Context, db DB) ([]File, error) {
	var files []File
	_, err := run(ctx, db, &program{}, func(op *operation) (failed error) {
		for _, c := range op.set.Copies {
			status, rows, err := c.CountChanges()
			if err != nil {
				failed = errors.Join(failed, err)
				continue
			}
			file := File{Database: c.Name, Path: c.File(), Missing: status.Missing, Behind: status.Behind, Rows: rows}
			for _, change := range status.Schema {
				file.Schema = append(file.Schema, change.Name)
			}
			files = append(files, file)
		}
		return failed
	})
	return files, err
}
