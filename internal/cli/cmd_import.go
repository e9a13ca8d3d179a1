package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
	"github.com/aergo-git/aergo-git/internal/tool/importer"
	"github.com/aergo-git/aergo-git/repo"
)

type importJSON struct {
	File     string            `json:"file"`
	Contract string            `json:"contract"`
	Status   string            `json:"status"` // drafted, imported, unchanged
	Tables   []importTableJSON `json:"tables"`
	Notes    []importer.Note   `json:"notes"`
	Plan     []string          `json:"plan"`
	Source   string            `json:"source,omitempty"` // with --draft
	Files    []string          `json:"files"`            // written by -o
	importer.Loaded
	Branch string `json:"branch,omitempty"`
	Head   string `json:"head,omitempty"`
}

type importTableJSON struct {
	Table string   `json:"table"`
	From  string   `json:"from"`
	Rows  int64    `json:"rows"`
	Key   []string `json:"key"`
}

func (a *app) importCommand() *ucli.Command {
	return &ucli.Command{
		Name: "import", Usage: "import a CSV file, an SQLite database or an SQL dump", ArgsUsage: "FILE.csv|FILE.sqlite|DUMP.sql", Category: "work",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "as", Usage: "name the contract `N` (default: the name of the file)"},
			&ucli.StringSliceFlag{Name: "table", Usage: "for a database or dump: import only table `T`, may be repeated; for a CSV file: name its table T"},
			&ucli.StringFlag{Name: "primary-key", Usage: "for a CSV file: use column `COL` as primary key, or several separated by commas"},
			&ucli.StringFlag{Name: "separator", Usage: "for a CSV file: fields are separated by `C` (default: detected)"},
			&ucli.BoolFlag{Name: "skip", Usage: "if a stored row has the same key and other values, keep the stored row"},
			&ucli.BoolFlag{Name: "update", Usage: "if a stored row has the same key and other values, replace its values"},
			&ucli.BoolFlag{Name: "draft", Usage: "print the contract, and deploy nothing"},
			&ucli.StringFlag{Name: "output", Aliases: []string{"o"}, Usage: "with --draft: write the contract to `FILE.sql`"},
			&ucli.StringFlag{Name: "branch", Aliases: []string{"b"}, Usage: "import on branch `B`, not the current one"},
		},
		Action: a.importFile,
	}
}

func (a *app) importFile(c *ucli.Context) error {
	name := c.Args().First()
	if as := c.String("as"); as != "" && (!contractName.MatchString(as) || strings.HasPrefix(as, "aergo_") || strings.HasSuffix(as, "_test")) {
		return fault.New(fault.InvalidArgument, "aergo import "+name+" --as shop", "%q cannot be the name of a contract: use lower-case letters, digits and _, begin with a letter, not with aergo_, and do not end in _test", as)
	}
	o := importer.Options{Contract: c.String("as"), Tables: c.StringSlice("table")}
	if k := c.String("primary-key"); k != "" {
		o.Key = strings.Split(k, ",")
	}
	comma, err := separator(c)
	if err != nil {
		return err
	}
	o.Separator = comma
	bar := a.Progress("rows read", -1)
	o.Progress = func(rows int64) { bar.Set(int(rows), -1) }
	path, done, err := a.disk.Borrow(a.path(name))
	if err != nil {
		return err
	}
	defer done()
	r, err := a.open()
	if err == nil {
		o.Dialect, err = importer.DialectFor(r, c.String("branch"), path, o)
	}
	if err != nil && !fault.Is(err, fault.NoLedger) { // a draft needs no ledger
		return err
	}
	file, err := importer.Open(a.ctx, path, o)
	bar.End()
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	j := importJSON{File: name, Contract: file.Draft.Contract, Notes: append([]importer.Note{}, file.Draft.Notes...), Plan: []string{}, Files: []string{}}
	j.Tables = importTables(file.Draft)
	if c.Bool("draft") {
		return a.importDraft(file, j, c.String("output"))
	}
	return a.importLoad(c, file, j)
}

func importTables(d *importer.Draft) []importTableJSON {
	return slicesx.Map(d.Tables, func(t *importer.Table) importTableJSON { return importTableJSON{t.Name, t.From, t.Rows, t.Key} })
}

// importDraft prints the contract, or writes it.
func (a *app) importDraft(file *importer.File, j importJSON, output string) error {
	j.Status, j.Source = "drafted", file.Draft.Source()
	files, err := a.writeDraft(file, output)
	if err != nil {
		return err
	}
	j.Files = files
	if a.JSON {
		return a.emit(j)
	}
	if output == "" {
		for _, n := range j.Notes { // notes go to standard error, so that a shell can redirect the contract to a file
			a.Note("%s", human.CleanLines(n.String()))
		}
		_, err := a.Out.WriteString(j.Source)
		return err
	}
	a.report(j.Notes)
	a.Done("%s, for %s of %s.", output, human.Plural(int(file.Rows()), "row"), j.File)
	a.Next("aergo deploy %s --name %s · aergo import %s --as %s", output, j.Contract, j.File, j.Contract)
	return nil
}

// writeDraft writes the contract; it fails if the file exists.
func (a *app) writeDraft(file *importer.File, output string) ([]string, error) {
	if output == "" {
		return []string{}, nil
	}
	if !strings.HasSuffix(output, ".sql") {
		return nil, fault.New(fault.InvalidArgument, "-o shop.sql", "the name of a contract's file must end in .sql")
	}
	path, err := a.output(output)
	if err != nil {
		return nil, err
	}
	if _, err := a.disk.Lstat(path); err == nil {
		return nil, fault.New(fault.OutputExists, "Choose another file name, or move the existing file away.", "%s exists already", output)
	}
	if err := a.disk.WriteNew(path, []byte(file.Draft.Source())); err != nil {
		return nil, fault.New(fault.FileAccess, "", "%s cannot be written: %w", output, err)
	}
	return []string{output}, nil
}

// report prints what was changed or left out.
func (a *app) report(notes []importer.Note) {
	if len(notes) == 0 {
		return
	}
	a.Say("The import changes or omits the following:")
	for _, n := range notes {
		a.Say("  %s", human.Clean(n.String()))
	}
}

// importLoad deploys the draft if necessary, and loads the rows.
func (a *app) importLoad(c *ucli.Context, file *importer.File, j importJSON) error {
	r, err := a.open()
	if err != nil {
		return err
	}
	branch := cmp.Or(c.String("branch"), r.Ledger().Current())
	other := importer.Refuse
	switch {
	case c.Bool("skip") && c.Bool("update"):
		return fault.New(fault.UnknownFlag, "", "--skip and --update cannot be used together")
	case c.Bool("skip"):
		other = importer.Skip
	case c.Bool("update"):
		other = importer.Update
	}
	inForce, err := file.Prepare(a.ctx, r, branch)
	if err != nil {
		return err
	}
	j.Tables = importTables(file.Draft) // as the contract in force calls them
	j.Notes = append(j.Notes[:0], file.Draft.Notes...)
	if j.Files, err = a.writeDraft(file, c.String("output")); err != nil {
		return err
	}
	if err := a.importPlan(r, branch, file, inForce == "", &j); err != nil {
		return err
	}
	if err := a.confirm("Import?", "aergo import "+j.File+" --yes"); err != nil {
		return err
	}
	key, err := a.key()
	if err != nil {
		return err
	}
	total := int(file.Rows())
	bar := a.Progress("rows", total)
	loaded, err := file.Load(a.ctx, r, importer.LoadOptions{Key: key, Branch: branch, Other: other, Progress: func(rows int64) { bar.Set(int(rows), total) }})
	bar.End()
	j.Loaded, j.Branch, j.Status = loaded, branch, "imported"
	if err == nil && loaded.Calls == 0 && loaded.Deployed == 0 {
		j.Status = "unchanged"
	}
	if head, e := r.Ledger().Resolve(branch); e == nil {
		j.Head = jsonview.ID(head)
	}
	if err != nil {
		if loaded.Rows > 0 && errors.Is(err, context.Canceled) {
			a.Note("%s of %d are loaded. Run the same command again to load the rest.", human.Plural(int(loaded.Rows), "row"), file.Rows())
		}
		return err
	}
	if a.JSON {
		return a.emit(j)
	}
	if j.Status == "unchanged" {
		text := fmt.Sprintf("%s already has %s of the file", j.Contract, human.Plural(int(loaded.Repeated), "row"))
		if loaded.Skipped > 0 {
			text += fmt.Sprintf(", and %d with other values that --skip kept", loaded.Skipped)
		}
		a.Done("Nothing to do: %s.", text)
		return nil
	}
	text := fmt.Sprintf("%s imported into %s, %s in %s%s", human.Plural(int(loaded.Rows), "row"), j.Contract, human.Plural(loaded.Calls, "call"), human.Plural(loaded.Blocks, "block"), a.onBranch(branch))
	for _, more := range []struct {
		rows int64
		what string
	}{{loaded.Again, "now stored twice, because the table has no key: aergo revert removes them"}, {loaded.Repeated, "existed already"}, {loaded.Updated, "had other values and were updated"}, {loaded.Skipped, "had other values and were kept"},
		{loaded.Ignored, "NOT stored, because the contract's load action ignored them"}} {
		if more.rows > 0 {
			text += fmt.Sprintf("; %d %s", more.rows, more.what)
		}
	}
	a.Done("%s.", text)
	a.Next("aergo query %s · aergo contract show %s", human.ShellWord("SELECT * FROM "+aergosql.Name(j.Contract)+"."+aergosql.Name(j.Tables[0].Table)+" LIMIT 10"), j.Contract)
	return nil
}

// importPlan shows what will be deployed and loaded.
func (a *app) importPlan(r *repo.Repository, branch string, file *importer.File, fresh bool, j *importJSON) error {
	if fresh {
		plan, err := r.Plan(a.ctx, branch, j.Contract, file.Draft.Source())
		if err != nil {
			return err
		}
		if len(j.Files) == 0 {
			a.Say("%s\n-- Each table gets the actions add_, change_, remove_ and load_. The whole contract: aergo import %s --draft\n", human.CleanLines(file.Draft.Schema()), j.File)
		}
		a.report(j.Notes)
		a.Say("%s", strings.TrimSpace(human.CleanLines(plan.String())))
		j.Plan = planLines(plan)
	} else if w := file.Widening; w != nil {
		a.report(j.Notes)
		a.Say("%s", strings.TrimSpace(human.CleanLines(w.Plan.String())))
		j.Plan = planLines(w.Plan)
	} else {
		a.report(j.Notes)
		a.Say("Contract %s is deployed already and matches the file.", j.Contract)
	}
	for _, t := range file.Draft.Tables {
		a.Say("  %s for table %s, key %s", human.Plural(int(t.Rows), "row"), t.Name, strings.Join(t.Key, ", "))
	}
	return nil
}
