package cli

import (
	"errors"
	"io"
	"path/filepath"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/shell"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/export"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

type exportJSON struct {
	File   string           `json:"file"`
	Block  string           `json:"block"`
	Number uint64           `json:"number"`
	Tables []export.Written `json:"tables"`
}

func exportCommand(a *app) *cmdline.Command {
	return &cmdline.Command{
		Name: "export", Usage: "write tables as CSV, xlsx, JSON Lines, SQLite or SQL", ArgsUsage: "FILE|DIR", Category: "work",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "at", Usage: "export the state at revision `REV`"},
			&ucli.StringFlag{Name: "contract", Usage: "export only the tables of contract `N`"},
			&ucli.StringSliceFlag{Name: "table", Usage: "export only table `T`; may be repeated"},
		},
		Action: a.action(runExport), ShowsWaiting: true,
		Rights: func(c *ucli.Context) forward.Rights {
			return forward.Rights{Files: map[string]forward.Access{c.Args().First(): forward.Create}}
		},
		Description: `The ending of FILE chooses the format: .xlsx has a sheet for each table, .sqlite also has constraints,
indexes, views and triggers, and .sql is a script for PostgreSQL. A .csv or .jsonl file has one table.
A new folder DIR receives one CSV file per table.

CSV is raw: a spreadsheet may run a text such as =1+1 as a formula. For a spreadsheet, export .xlsx.`,
	}
}

func runExport(a *app, c *ucli.Context) (err error) {
	name := c.Args().First()
	path, err := a.output(name)
	if err != nil {
		return err
	}
	if _, err := a.disk.Lstat(path); err == nil {
		return fault.New(fault.OutputExists, "Choose another name, or move the existing file away.", "%s exists already", name)
	}
	format, err := export.FormatOf(name)
	if err != nil {
		return err
	}
	r, err := a.open()
	if err != nil {
		return err
	}
	at := c.String("at")
	id, err := r.Ledger().Resolve(at)
	if err != nil {
		return err
	}
	block, err := r.Ledger().Block(id.String())
	if err != nil {
		return err
	}
	list, err := sayExported(a, r, at, c.String("contract"))
	if err != nil {
		return err
	}
	where, done := name, export.Result{}
	if format == export.Folder {
		where, err = "CSV files in the folder "+name, a.disk.Mkdir(path, 0o755)
	}
	if err == nil {
		done, err = export.Run(a.ctx, export.Job{
			Repo: r, At: id.String(), Contracts: list, Only: c.StringSlice("table"), Format: format,
			Create: func(name string) (io.WriteCloser, error) { return a.disk.Create(filepath.Join(path, name)) },
			Make:   func(write func(path string) error) error { return a.disk.Make(path, write) },
			Erased: func(rows *sqlcontract.Rows, table string) { a.WarnErased(rows, "The export of "+table) },
		})
	}
	if err != nil {
		if failed := a.disk.RemoveAll(path); failed != nil { // remove an incomplete export, which would look complete
			return errors.Join(err, failed)
		}
		if fault.Of(err) == nil {
			return fault.New(fault.FileAccess, "", "%s cannot be written: %w", name, err)
		}
		return err
	}
	j, total := exportJSON{File: name, Block: id.String(), Number: block.Number, Tables: done.Tables}, 0
	for _, t := range done.Tables {
		total += t.Rows
	}
	for _, note := range done.Notes {
		a.Note("%s", human.Clean(note))
	}
	a.Done("%s with %s exported to %s, as of block %s (number %d).", human.Plural(len(j.Tables), "table"), human.Plural(total, "row"), where, id.Short(), block.Number)
	return a.document(j)
}

func sayExported(a *app, r *repo.Repository, at, only string) (list []*sqlcontract.Contract, err error) {
	if only != "" {
		c, err := a.contract(r, at, only)
		return []*sqlcontract.Contract{c}, err
	}
	if list, err = shell.DeployedContracts(r, at); err == nil && len(list) == 0 {
		return nil, fault.New(fault.NoSuchTable, "aergo log", "there are no tables to export, because no contract is deployed")
	}
	return list, err
}
