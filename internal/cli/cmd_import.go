package cli

import (
	"cmp"
	"context"
	"errors"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/gcpace"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/importview"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/tool/importer"
	"github.com/aergo-git/aergo-git/repo"
)

func importCommand(a *app) *cmdline.Command {
	return &cmdline.Command{
		Name: "import", Usage: "import CSV, xlsx, JSON, an SQLite database or an SQL dump", ArgsUsage: "FILE", Category: "work",
		Flags: append([]ucli.Flag{
			&ucli.StringFlag{Name: "as", Usage: "name the contract `N` (default: the name of the file)"},
			&ucli.StringSliceFlag{Name: "table", Usage: "for a database or dump: import only table `T`, may be repeated; for another file: name its table T"},
			&ucli.StringFlag{Name: "primary-key", Usage: "for CSV, xlsx and JSON: use column `COL` as primary key, or several separated by commas"},
			&ucli.StringSliceFlag{Name: "type", Usage: "for `COL=TYPE`, give column COL this type; may be repeated"},
			&ucli.BoolFlag{Name: "skip", Usage: "if a stored row has the same key and other values, keep the stored row"},
			&ucli.BoolFlag{Name: "update", Usage: "if a stored row has the same key and other values, replace its values"},
			&ucli.BoolFlag{Name: "append", Usage: "in a table without a key, add every row, even if an equal one is stored"},
			&ucli.BoolFlag{Name: "replace", Usage: "make the table equal to the file: update rows, and delete those that the file lacks"},
			&ucli.BoolFlag{Name: "all-or-nothing", Usage: "keep no row if the import fails or is interrupted; other calls on the branch wait meanwhile"},
			&ucli.BoolFlag{Name: "in-parts", Usage: "let the rows arrive in parts, even with --replace or for another producer"},
			&ucli.BoolFlag{Name: "dry-run", Usage: "show what would be stored, and write nothing"},
			&ucli.BoolFlag{Name: "draft", Usage: "print the contract, and deploy nothing"},
			&ucli.StringFlag{Name: "output", Aliases: []string{"o"}, Usage: "with --draft: write the contract to `FILE.sql`"},
			&ucli.StringFlag{Name: "branch", Aliases: []string{"b"}, Usage: "import on branch `B`, not the current one"},
		}, flags.Table()...),
		Action:   a.action(runImport),
		Everyday: 3, TakesMessage: true, Completes: cmdline.Files,
		Rights: func(c *ucli.Context) forward.Rights {
			return forward.Rights{Database: c.Args().First()}
		},
		Description: `Generates a contract (a SQL schema) from the tables of a file, and shows the types, the first rows,
the sums, and what it changes or omits. After confirmation, the command deploys the contract and
loads the rows as signed calls. To resume, repeat the command.

FILE is CSV, xlsx, JSON, JSON Lines, an SQLite database, or the plain output of pg_dump or dolt dump.
If a value such as 1.200 or 03/04/2026 has two readings, the command asks, or names the flag that
decides. The contract remembers these flags for the table's next file.

An empty field is NULL, or '' in a TEXT column that is NOT NULL. "" is '' for TEXT, and NULL for
other types. An import never rounds. On a ledger of engine 1, amounts become INTEGERs in their last
decimal.

With --as, a later file goes to the same contract. Stored rows are not stored again, and new or
wider columns are offered as a change of the schema. To edit the generated contract, save it with
--draft -o FILE.sql, and deploy it yourself.`,
	}
}

func runImport(a *app, c *ucli.Context) error {
	name := c.Args().First()
	o, err := importOptions(c)
	if err != nil {
		return err
	}
	path, done, err := a.disk.BorrowImport(a.path(name))
	if err != nil {
		return err
	}
	defer done()
	r, err := a.openCurrent()
	if err == nil {
		r, err = a.present(r, c.String("branch"))
	}
	if err == nil {
		err = o.Target(a.ctx, r, c.String("branch"), path)
	}
	if err != nil && !(c.Bool("draft") && fault.Is(err, fault.NoLedger)) { // a draft needs no ledger
		return err
	}
	if c.Bool("draft") {
		o.Deployed = nil
	}
	var file *importer.File
	err = a.untilClear(&o.Format, func() (err error) {
		bar := a.Progress("rows read", -1)
		defer bar.End()
		o.Progress = func(rows int64) { bar.Set(int(rows), -1) }
		file, err = importer.Open(a.ctx, path, o)
		return err
	})
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	if c.Bool("draft") {
		return importDraft(a, file, importview.ReportOf(name, file.Draft), c.String("output"))
	}
	return importLoad(a, c, r, file)
}

func importOptions(c *ucli.Context) (o importer.Options, err error) {
	if as := c.String("as"); as != "" && (!validContractName.MatchString(as) || strings.HasPrefix(as, "aergo_") || strings.HasSuffix(as, "_test")) {
		return o, fault.New(fault.InvalidArgument, "aergo import "+c.Args().First()+" --as shop", "%q cannot be the name of a contract: use lower-case letters, digits and _, begin with a letter, not with aergo_, and do not end in _test", as)
	}
	o = importer.Options{Contract: c.String("as"), Tables: c.StringSlice("table"), AddTables: c.IsSet("table")}
	if k := c.String("primary-key"); k != "" {
		o.Key = strings.Split(k, ",")
	}
	for _, text := range c.StringSlice("type") {
		t, err := importer.ParseType(text)
		if err != nil {
			return o, err
		}
		o.Types = append(o.Types, t)
	}
	o.Format, err = flags.TableFormat(c)
	return o, err
}

// importMode returns what the flags say about the rows that a table has.
func importMode(c *ucli.Context) (mode importer.Other, err error) {
	names := []string{importer.Skip: "skip", importer.Update: "update", importer.Append: "append", importer.Replace: "replace"}
	for other := importer.Skip; other <= importer.Replace; other++ {
		if c.Bool(names[other]) && mode != importer.Refuse {
			return mode, fault.New(fault.UnknownFlag, "", "--%s and --%s cannot be used together", names[mode], names[other])
		} else if c.Bool(names[other]) {
			mode = other
		}
	}
	return mode, nil
}

// importDraft prints the contract, or writes it.
func importDraft(a *app, file *importer.File, j importview.Report, output string) error {
	j.Status, j.Source = "drafted", file.Draft.Source()
	files, err := writeDraft(a, file, output)
	if err != nil {
		return err
	}
	j.Files = files
	if a.JSON {
		return a.emit(j)
	}
	if output == "" {
		for _, note := range importview.Notes(file.Draft) { // notes go to standard error, so that a shell can redirect the contract to a file
			a.Note("%s", note)
		}
		_, err := a.Out.WriteString(j.Source)
		return err
	}
	importview.PrintNotes(&a.Printer, file.Draft)
	a.Done("%s, for %s of %s.", output, human.Plural(int(file.Rows()), "row"), j.File)
	a.Next("aergo deploy %s --name %s · aergo import %s --as %s", output, j.Contract, j.File, j.Contract)
	return nil
}

// writeDraft writes the contract; it fails if the file exists.
func writeDraft(a *app, file *importer.File, output string) ([]string, error) {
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

// importLoad shows what the import will do. After a confirmation it deploys the draft if necessary, and loads the rows.
func importLoad(a *app, c *ucli.Context, r *repo.Repository, file *importer.File) (err error) {
	o := importer.LoadOptions{Branch: cmp.Or(c.String("branch"), r.Ledger().Current()), InParts: c.Bool("in-parts"), AllOrNothing: c.Bool("all-or-nothing")}
	if o.InParts && o.AllOrNothing {
		return fault.New(fault.InvalidArgument, "Leave one of them out.", "--in-parts and --all-or-nothing cannot be used together")
	}
	if o.Other, err = importMode(c); err != nil {
		return err
	}
	j, err := importPlan(a, c, r, file, o)
	if err != nil {
		return err
	}
	if c.Bool("dry-run") {
		a.Say("Dry run: nothing was imported.")
		return a.document(j)
	}
	if err := a.confirm("Import?", "Repeat the command with --yes."); err != nil {
		return err
	}
	if o.Key, err = a.key(); err != nil {
		return err
	}
	// The heap of a load is mostly large buffers without pointers, so more collections cost little and save a third of the memory.
	defer gcpace.Set(40)()
	total := int(file.Rows())
	bar := a.Progress("rows", total)
	o.Progress = func(rows int64) { bar.Set(int(rows), total) }
	j.Loaded, err = file.Load(a.ctx, a.sending(r), o)
	if j.Rows == 0 {
		err = a.withEditAdvice(err, file.Draft.Contract)
	}
	if fault.Is(err, fault.ContractOwnerChanged) {
		a.adviseProposal(fault.Of(err), o.Branch, file.Draft.Contract)
	}
	if fault.Is(err, fault.UnitTooLarge) {
		err = fault.New(fault.UnitTooLarge, "To load the rows in parts, which others see as they arrive, add --in-parts.", "%s", fault.Of(err).What)
	}
	if bar.End(); j.Rows > 0 && err != nil && o.Other == importer.Append {
		a.Note("%s of %d are loaded. With --append, the same command would store them again.", human.Plural(int(j.Rows), "row"), total)
	} else if j.Rows > 0 && errors.Is(err, context.Canceled) {
		a.Note("%s of %d are loaded. Run the same command again to load the rest.", human.Plural(int(j.Rows), "row"), total)
	}
	head, unknown := a.repo.Ledger().Resolve(o.Branch)
	if err = cmp.Or(err, unknown); err != nil {
		return err
	}
	if j.Status, j.Head = "imported", jsonview.ID(head); j.Calls == 0 && j.Deployed == 0 {
		j.Status = "unchanged"
	}
	if j.Forgotten != nil {
		a.Note("The flags are not remembered for the next file: %s", human.CleanLines(j.Forgotten.Error()))
	}
	if a.Done("%s.", j.Result(a.onBranch(o.Branch))); j.Waits {
		a.nextPush()
	} else if j.Status == "imported" {
		a.Next("aergo query %s · aergo contract show %s", human.ShellWord("SELECT * FROM "+aergosql.Name(j.Contract)+"."+aergosql.Name(j.Tables[0].Table)+" LIMIT 10"), j.Contract)
	}
	return a.document(j)
}

// importPlan shows what will be deployed and loaded.
func importPlan(a *app, c *ucli.Context, r *repo.Repository, file *importer.File, o importer.LoadOptions) (j importview.Report, err error) {
	active, err := file.Prepare(a.ctx, r, o)
	if err != nil {
		return j, err
	}
	j = importview.ReportOf(c.Args().First(), file.Draft)
	j.Status, j.Branch = "planned", o.Branch
	if j.Files, err = writeDraft(a, file, c.String("output")); err != nil {
		return j, err
	}
	text := "Contract " + j.Contract + " is deployed already and matches the file."
	if active == "" {
		plan, err := r.Plan(a.ctx, o.Branch, j.Contract, file.Draft.Source())
		if err != nil {
			return j, err
		}
		if plan.New {
			if err := a.noteOwnTables(r.Ledger(), j.Contract); err != nil {
				return j, err
			}
		}
		if text, j.Plan = plan.String(), planLines(plan); len(j.Files) == 0 {
			a.Say("%s\n-- Each table gets the actions add_, change_, remove_ and load_. The whole contract: aergo import %s --draft\n", human.CleanLines(file.Draft.Schema()), j.File)
		}
	} else if file.Change != nil {
		text, j.Plan = file.Change.Plan.String(), planLines(file.Change.Plan)
	}
	importview.PrintNotes(&a.Printer, file.Draft)
	a.Say("%s", strings.TrimSpace(human.CleanLines(text)))
	for _, t := range file.Draft.Tables {
		importview.PrintPlan(&a.Printer, t)
	}
	return j, nil
}
