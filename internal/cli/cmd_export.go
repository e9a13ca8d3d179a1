package cli

import (
	"errors"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/shell"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/internal/tool/export"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

type exportJSON struct {
	File   string            `json:"file"`
	Block  string            `json:"block"`
	Number uint64            `json:"number"`
	Tables []exportTableJSON `json:"tables"`
}

type exportTableJSON struct {
	Table string `json:"table"`
	Rows  int    `json:"rows"`
}

func (a *app) exportCommand() *ucli.Command {
	return &ucli.Command{
		Name: "export", Usage: "write tables to an SQLite database or CSV files", ArgsUsage: "FILE.sqlite|DIR", Category: "work",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "at", Usage: "export the state at revision `REV`"},
			&ucli.StringFlag{Name: "contract", Usage: "export only the tables of contract `N`"},
		},
		Action: a.export,
	}
}

func (a *app) export(c *ucli.Context) (err error) {
	name := c.Args().First()
	path, err := a.output(name)
	if err != nil {
		return err
	}
	if _, err := a.disk.Lstat(path); err == nil {
		return fault.New(fault.OutputExists, "Choose another name, or move the existing file away.", "%s exists already", name)
	}
	where, database := "CSV files in the folder "+name, false
	switch ending := strings.ToLower(strings.TrimPrefix(filepath.Ext(name), ".")); {
	case slices.Contains([]string{"sqlite", "sqlite3", "db", "db3"}, ending):
		where, database = name, true
	case name == "-":
		return fault.New(fault.InvalidArgument, `aergo query "SELECT …" --format csv`, "export writes several tables, so it cannot write to standard output")
	case slices.Contains(export.OtherFormats, ending):
		return fault.New(fault.InvalidArgument, "aergo export out.sqlite · aergo export DIR", "the file name %s does not end in .sqlite; tables are exported to an SQLite database, or as CSV files to a folder", name)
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
	list, err := a.exported(r, at, c.String("contract"))
	if err != nil {
		return err
	}
	j := exportJSON{File: name, Block: id.String(), Number: block.Number, Tables: []exportTableJSON{}}
	total, erased := 0, map[*sqlcontract.Table]bool{}
	read := func(c *sqlcontract.Contract, t *sqlcontract.Table, columns []string, fn func([]any) error) (err error) {
		rows, err := r.Query(a.ctx, at, "SELECT "+aergosql.Names(columns...)+" FROM "+aergosql.Name(c.Name)+"."+aergosql.Name(t.Name))
		if err != nil {
			return err
		}
		defer func() {
			if rows.SawErased() && !erased[t] {
				erased[t] = true
				a.WarnErased(rows, "The export of "+c.Name+"."+t.Name)
			}
			err = errors.Join(err, rows.Close())
		}()
		n := 0
		for ; rows.Next(); n++ {
			if err := fn(rows.Values()); err != nil {
				return err
			}
		}
		total += n
		j.Tables = append(j.Tables, exportTableJSON{c.Name + "." + t.Name, n})
		return rows.Err()
	}
	var loose map[*sqlcontract.Table]bool
	if database {
		write := func(path string) error { return export.SQLite(path, list, loose, read) }
		for err = a.disk.Make(path, write); err != nil && len(erased) > len(loose); { // an erased row may have broken a constraint
			loose, total, j.Tables = maps.Clone(erased), 0, j.Tables[:0]
			if err = a.disk.RemoveAll(path); err == nil {
				err = a.disk.Make(path, write)
			}
		}
	} else if err = a.disk.Mkdir(path, 0o755); err == nil {
		err = export.CSV(func(name string) (io.WriteCloser, error) { return a.disk.Create(filepath.Join(path, name)) }, list, read)
	}
	if err != nil {
		if e := a.disk.RemoveAll(path); e != nil { // remove an incomplete export, which would look complete
			return errors.Join(err, e)
		}
		if fault.Of(err) == nil {
			return fault.New(fault.FileAccess, "", "%s cannot be written: %w", name, err)
		}
		return err
	}
	if len(loose) > 0 {
		a.Note("Tables with erased rows have no indexes, and no constraints but their primary and foreign keys.")
	}
	if omitted := export.Omitted(list); database && len(omitted) > 0 {
		a.Note("Not exported, because SQLite lacks the types with which they compute: %s.", strings.Join(omitted, ", "))
	}
	a.Done("%s with %s exported to %s, as of block %s (number %d).", human.Plural(len(j.Tables), "table"), human.Plural(total, "row"), where, id.Short(), block.Number)
	return a.document(j)
}

func (a *app) exported(r *repo.Repository, at, only string) (list []*sqlcontract.Contract, err error) {
	if only != "" {
		c, err := a.contract(r, at, only)
		return []*sqlcontract.Contract{c}, err
	}
	if list, err = shell.DeployedContracts(r, at); err == nil && len(list) == 0 {
		return nil, fault.New(fault.NoSuchTable, "aergo log", "there are no tables to export, because no contract is deployed")
	}
	return list, err
}
