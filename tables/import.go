package tables

import (
	"context"
	"fmt"
	"io"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/tool/importer"
	"github.com/aergo-git/aergo-git/repo"
)

// Imported says what an import has done.
type Imported struct {
	Database string   // the contract that has the tables; "" if they are in several
	Tables   []string // their names in it, or else each as DATABASE.TABLE

	Added     int64 // rows that are new
	Updated   int64 // stored rows that got the values of the file
	Deleted   int64 // stored rows that the file lacks, with Replace, and the rows that a cascade deletes with them
	Unchanged int64 // rows that were stored already, with the same values
	Skipped   int64 // rows that Skip has left out, or that an edited action of the contract did not store

	Deployed bool     // the import has created the database, or a new version of it
	Waiting  bool     // the import is stored in this clone, and the next sync delivers it
	Notes    []string // what the import has changed or left out, such as a renamed column or a line of totals
}

// Import loads a file: CSV, xlsx, JSON, JSON Lines, a SQLite database, or the plain output of pg_dump or dolt dump. If the
// database does not exist, Import generates and deploys it. Otherwise it adds and widens columns as the file needs. For a folder, see
// [ImportFiles].
//
// An import never rounds a value, and repeating it changes no row. It takes effect as a whole or not at all, and other writers of
// the branch wait meanwhile. With Resumable or InParts, the result of a failed import counts the rows that stay.
func Import(ctx context.Context, db DB, path string, o ImportOptions) (Imported, error) {
	return ImportFiles(ctx, db, []string{path}, o)
}

// ImportFiles is Import for several CSV, xlsx or JSON files, or folders of them, such as the one that [Export] writes. They take effect
// together or not at all, even with Resumable, and their order does not matter for foreign keys.
//
// Each file is named after its table. Without a Database, a file DATABASE.TABLE.csv goes to that database, another file of a folder to the
// database with the folder's name, and any other file to one with its own name.
func ImportFiles(ctx context.Context, db DB, paths []string, o ImportOptions) (Imported, error) {
	groups, err := importer.Groups(paths, o.Database)
	if err != nil {
		return Imported{}, err
	}
	inputs := slicesx.Map(groups, func(g *importer.Group) input {
		open := func(reading importer.Options) (*importer.File, error) { return g.Open(ctx, reading) }
		return input{name: g.Path(), database: g.Contract, open: open}
	})
	return importWith(ctx, db, inputs, o)
}

// An input is what an import reads for one database.
type input struct {
	name     string // of its first file
	database string // "": the name of that file
	open     importer.Opener
}

// ImportFrom is Import for CSV, xlsx or JSON from a reader, such as an upload. It holds all bytes in memory, so limit a reader that
// you do not trust. name stands for the name of the file.
func ImportFrom(ctx context.Context, db DB, name string, from io.Reader, o ImportOptions) (Imported, error) {
	if err := ctx.Err(); err != nil {
		return Imported{}, err
	}
	data, err := io.ReadAll(from)
	if err != nil {
		return Imported{}, fmt.Errorf("reading %s: %w", name, err)
	}
	open := func(reading importer.Options) (*importer.File, error) { return importer.Read(ctx, name, data, reading) }
	return importWith(ctx, db, []input{{name: name, database: o.Database, open: open}}, o)
}

func importWith(ctx context.Context, db DB, inputs []input, o ImportOptions) (Imported, error) {
	r, branch := db.Repository(), db.BranchName()
	if o.Message != "" {
		r = r.WithMessage(o.Message)
	}
	user, isCommand := db.(importer.User)
	if !isCommand {
		user = program{db}
	}

	reading, err := o.reading(inputs[0].name)
	if err != nil {
		return Imported{}, err
	}
	present, err := presentAt(ctx, r, branch)
	if err != nil {
		return Imported{}, err
	}
	var files importer.Files
	for _, in := range inputs {
		reading.Contract = in.database
		if err := reading.Target(ctx, present, branch, in.name); err != nil {
			return Imported{}, err
		}
		file, err := user.Read(reading, in.open)
		if err != nil {
			return Imported{}, err
		}
		defer func() { _ = file.Close() }() // it was only read
		files = append(files, file)
	}

	loading := importer.LoadOptions{Branch: branch, Other: importer.Other(o.Mode), InParts: o.InParts, Resumable: o.Resumable}
	if err := files.Prepare(ctx, present, loading); err != nil {
		return Imported{}, err
	}
	if err := user.Confirm(present, files); err != nil {
		return Imported{}, err
	}

	loading.Key = db.Key()
	loaded, err := user.Load(func(progress func(rows int64)) (importer.Loaded, error) {
		loading.Progress = progress
		return files.Load(ctx, r, loading)
	})
	done := importedOf(files, loaded)
	if len(o.PrimaryKey) == 0 && !isCommand {
		for _, file := range files {
			done.Notes = append(done.Notes, numberedTables(file.Draft)...)
		}
	}
	return done, err
}

// numberedTables returns a note for each new table in which the import has found no key.
func numberedTables(draft *importer.Draft) (notes []string) {
	for _, t := range draft.Tables {
		if !t.Exists && t.Counted() {
			notes = append(notes, t.Name+": its rows are numbered; if a column identifies them, name it in PrimaryKey")
		}
	}
	return notes
}

func importedOf(files importer.Files, loaded importer.Loaded) Imported {
	done := Imported{
		Deployed: loaded.Deployed > 0, Waiting: loaded.Waits,
		Added: loaded.Rows, Updated: loaded.Updated, Deleted: loaded.Deleted, Unchanged: loaded.Repeated, Skipped: loaded.Skipped + loaded.Ignored,
	}
	for _, file := range files {
		draft, prefix := file.Draft, file.Draft.Contract+"."
		if len(files) == 1 {
			done.Database, prefix = draft.Contract, ""
		}
		for _, t := range draft.Tables {
			done.Tables = append(done.Tables, prefix+t.Name)
			for _, line := range t.LeftOut() {
				done.Notes = append(done.Notes, prefix+t.Name+": "+line.Describe(t.Unit()))
			}
		}
		for _, note := range draft.Notes {
			done.Notes = append(done.Notes, note.String())
		}
	}
	if loaded.Forgotten != nil {
		done.Notes = append(done.Notes, "the format is not remembered for the next file: "+loaded.Forgotten.Error())
	}
	return done
}

// program is the importer.User of a Go program, which is asked nothing and shown nothing.
type program struct{ db DB }

func (program) Read(o importer.Options, open importer.Opener) (*importer.File, error) { return open(o) }

func (p program) Confirm(*repo.Repository, importer.Files) error {
	if p.db.Key() == nil {
		return fault.New(fault.ReadOnlyQuery, "Open the ledger with a key.", "nothing was imported, because there is no key to sign with")
	}
	return nil
}

func (program) Load(load importer.Loader) (importer.Loaded, error) { return load(nil) }
