package data

import (
	"fmt"
	"io"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/shared/copies"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/export"
	"github.com/aergo-git/aergo-git/tables"
)

type exportJSON struct {
	File   string           `json:"file"`
	Block  string           `json:"block"`
	Number uint64           `json:"number"`
	Tables []export.Written `json:"tables"`
}

func ExportCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "export", Usage: "write tables as CSV, xlsx, JSON Lines, SQLite or SQL", ArgsUsage: "FILE|DIR", Category: "work",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "at", Usage: "export the state at revision `REV`"},
			&ucli.StringSliceFlag{Name: "contract", Usage: "export only the tables of contract `N`; may be repeated"},
			&ucli.StringSliceFlag{Name: "table", Usage: "export only table `T`; may be repeated"},
			&ucli.BoolFlag{Name: "original-headers", Usage: "in CSV and xlsx, call the columns by the headers of the imported file"},
			&ucli.BoolFlag{Name: "partial-schema", Usage: "write a .sqlite or .sql file even if it cannot have some constraints, indexes or views"},
		},
		Action: a.Action(runExport), ShowsWaiting: true,
		Rights: func(c *ucli.Context) forward.Rights {
			return forward.Rights{Files: map[string]forward.Access{c.Args().First(): forward.Create}}
		},
		Description: `The ending of FILE chooses the format: .xlsx has a sheet for each table, .sqlite also has keys,
indexes, views and triggers, and .sql is a script for PostgreSQL. A .csv or .jsonl file has one table.
A new folder DIR receives one CSV file per table.

CSV is raw: a spreadsheet may run a text such as =1+1 as a formula. For a spreadsheet, export .xlsx.
To bring an edited export back, run aergo import with --update or --replace.`,
	}
}

func runExport(a *command.Context, c *ucli.Context) error {
	name := c.Args().First()
	if _, err := a.Output(name); err != nil {
		return err
	}
	disk := exportDisk{a}
	format, err := export.FormatOfNew(disk, name)
	if err != nil {
		return err
	}
	r, err := a.Open()
	if err != nil {
		return err
	}
	o := tables.ExportOptions{
		Databases:       c.StringSlice("contract"),
		Tables:          c.StringSlice("table"),
		At:              c.String("at"),
		OriginalHeaders: c.Bool("original-headers"),
		PartialSchema:   c.Bool("partial-schema"),
	}
	for _, database := range o.Databases {
		if _, err := a.Contract(r, o.At, database); err != nil { // its error suggests a similar name
			return err
		}
	}
	if err := a.CheckPresentIsWhole(); err != nil {
		return err
	}
	choosesNothing := len(o.Tables)+len(o.Databases) == 0
	if format == export.Folder && choosesNothing && command.TableNamed(r, o.At, name) != "" {
		next := fmt.Sprintf("To export that table: aergo export %s --table %s\nTo export all tables to a folder: aergo export %s",
			human.ShellWord(name+".csv"), human.ShellWord(name), human.ShellWord("./"+name))
		return fault.New(fault.InvalidArgument, next, "%s is a table, but the argument names the output", name)
	}

	done, err := tables.Export(a.Ctx, exportDB{copies.OnCurrentBranch(a, r), disk}, name, o)
	if err != nil {
		return err
	}
	return sayExported(a, name, format, done)
}

func sayExported(a *command.Context, name string, format export.Format, done tables.Exported) error {
	j := exportJSON{File: name, Block: done.Block.String(), Number: done.Number, Tables: []export.Written{}}
	total := 0
	for _, t := range done.Tables {
		j.Tables = append(j.Tables, export.Written{Table: t.Name, Rows: t.Rows})
		total += t.Rows
		if t.Erased {
			a.WarnOfErasedRow("The export of " + t.Name)
		}
	}
	for _, note := range done.Notes {
		a.Note("%s", human.Clean(note))
	}

	where := name
	if format == export.Folder {
		where = "CSV files in the folder " + name
	}
	a.Done("%s with %s exported to %s, as of block %s (number %d).", human.Plural(len(j.Tables), "table"), human.Plural(total, "row"), where, done.Block.Short(), done.Number)
	return a.Document(j)
}

// exportDB makes tables.Export write to the disk of the command.
type exportDB struct {
	copies.CommandDB
	export.Disk
}

// exportDisk implements export.Disk for paths as the command line has them.
type exportDisk struct{ a *command.Context }

func (d exportDisk) Exists(name string) bool {
	_, err := d.a.Disk.Lstat(d.a.Path(name)) // writing meets any other error again
	return err == nil
}

func (d exportDisk) Mkdir(name string) error { return d.a.Disk.Mkdir(d.a.Path(name), 0o755) }

func (d exportDisk) Create(name string) (io.WriteCloser, error) {
	return d.a.Disk.Create(d.a.Path(name))
}

func (d exportDisk) Make(name string, write func(path string) error) error {
	return d.a.Disk.Make(d.a.Path(name), write)
}

func (d exportDisk) RemoveAll(name string) error { return d.a.Disk.RemoveAll(d.a.Path(name)) }
