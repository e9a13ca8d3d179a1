package data

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/gcpace"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/importview"
	"github.com/aergo-git/aergo-git/internal/cli/shared/copies"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/cli/shared/signing"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/tool/importer"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/tables"
)

func ImportCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "import", Usage: "import CSV, xlsx, JSON, an SQLite database or an SQL dump", ArgsUsage: "FILE…", Category: "work",
		Flags: append([]ucli.Flag{
			&ucli.StringFlag{Name: "as", Usage: "name the contract `N` (default: the name of the file)"},
			&ucli.StringSliceFlag{Name: "table", Usage: "for a database or dump: import only table `T`, may be repeated; for another file: name its table T"},
			&ucli.StringFlag{Name: "primary-key", Usage: "for CSV, xlsx and JSON: use column `COL` as primary key, or several separated by commas, or none; changes the key of an existing table"},
			&ucli.StringSliceFlag{Name: "type", Usage: "for `COL=TYPE`, give column COL this type; may be repeated"},
			&ucli.BoolFlag{Name: "skip", Usage: "if a stored row has the same key and other values, keep the stored row"},
			&ucli.BoolFlag{Name: "update", Usage: "if a stored row has the same key and other values, replace its values; the file may have only some columns"},
			&ucli.BoolFlag{Name: "append", Usage: "in a table without a key, add every row, even if an equal one is stored"},
			&ucli.BoolFlag{Name: "replace", Usage: "make the table equal to the file: update rows, and delete those that the file lacks"},
			&ucli.BoolFlag{Name: "in-parts", Usage: "let the rows arrive in parts, which stay after a failure; other writers go on meanwhile"},
			&ucli.BoolFlag{Name: "dry-run", Usage: "show what would be stored, and write nothing"},
			&ucli.BoolFlag{Name: "draft", Usage: "print the contract, and deploy nothing"},
			&ucli.BoolFlag{Name: "original-headers", Usage: "let --draft keep every header, as an import does, also one such as Unit Price for unit_price"},
			&ucli.StringFlag{Name: "output", Aliases: []string{"o"}, Usage: "with --draft: write the contract to `FILE.sql`"},
			&ucli.StringFlag{Name: "branch", Aliases: []string{"b"}, Usage: "import on branch `B`, not the current one"},
		}, flags.Table()...),
		Action:   a.Action(runImport),
		Everyday: 3, TakesMessage: true, Completes: cmdline.Files,
		Rights: func(c *ucli.Context) forward.Rights {
			return forward.Rights{Imports: c.Args().Slice()}
		},
		Description: `Shows the columns of a file's tables with their types, first values and sums, and what the import
changes or omits. After confirmation, the command creates the tables in a contract (a SQL schema),
and loads the rows. All of that takes effect, or nothing, and other writers of the branch wait
meanwhile. With --in-parts, the rows before a failure stay, and the same command loads the rest.

FILE is CSV, xlsx, JSON, JSON Lines, an SQLite database, or the plain output of pg_dump or dolt dump.
If a value such as 1.200 or 03/04/2026 has two readings, the command asks, or names the flag that
decides. The contract remembers these flags for the table's next file. On a terminal, the command
also asks which column is the key of a new table.

FILE may be a pipe, or - for standard input, which needs --as. Several CSV, xlsx or JSON files, or a
folder such as export writes, arrive together or not at all. Each is named after its table.

An empty field is NULL, or '' in a TEXT column that is NOT NULL. "" is '' for TEXT, and NULL for
other types. An import never rounds.

With --as, a later file goes to the same contract. Stored rows are not stored again, and new or
wider columns are offered as a change of the schema. The plan lists the rows that would be deleted,
changed and added. To edit the generated contract, save it with --draft -o FILE.sql, and deploy it
yourself.`,
	}
}

func runImport(a *command.Context, c *ucli.Context) error {
	name := c.Args().First()
	choices, err := importChoices(c)
	if err != nil {
		return err
	}
	reading, err := choices.Options(name)
	if err != nil {
		return err
	}
	var paths []string
	for _, name := range c.Args().Slice() {
		path, done, err := borrowImport(a, name)
		if err != nil {
			return err
		}
		defer done()
		paths = append(paths, path)
	}

	if c.Bool("draft") {
		noteIdleFlags(a, c)
		return runDraft(a, c, paths, reading)
	}
	return importLoad(a, c, paths, choices)
}

// importChoices returns what the flags say about the file.
func importChoices(c *ucli.Context) (choices importer.Choices, err error) {
	choices = importer.Choices{Contract: c.String("as"), Tables: c.StringSlice("table"), Types: c.StringSlice("type")}
	if k := c.String("primary-key"); k != "" {
		choices.Key = strings.Split(k, ",")
	}
	choices.Format, err = flags.TableFormat(c)
	return choices, err
}

// importMode returns what the flags say about the rows that a table has.
func importMode(c *ucli.Context) (mode tables.Mode, err error) {
	names := []string{tables.Skip: "skip", tables.Update: "update", tables.Append: "append", tables.Replace: "replace"}
	for other := tables.Skip; other <= tables.Replace; other++ {
		if c.Bool(names[other]) && mode != tables.Refuse {
			return mode, fault.New(fault.UnknownFlag, "", "--%s and --%s cannot be used together", names[mode], names[other])
		} else if c.Bool(names[other]) {
			mode = other
		}
	}
	return mode, nil
}

// noteIdleFlags names the flags that say how to load rows, which --draft does not do. They are no error, because messages advise adding
// --draft to a command that has them.
func noteIdleFlags(a *command.Context, c *ucli.Context) {
	for _, name := range []string{"skip", "update", "append", "replace", "in-parts", "dry-run", "message"} {
		if c.IsSet(name) {
			a.Note("--%s has no effect with --draft, which imports nothing.", name)
		}
	}
}

// readImport reads a file, and asks for the keys of its new tables if there is a terminal.
func readImport(a *command.Context, o importer.Options, open importer.Opener) (*importer.File, error) {
	file, err := readTables(a, &o, open)
	if err != nil {
		return nil, err
	}
	o.Keys, err = chooseKeys(a, file)
	if err == nil && len(o.Keys) == 0 {
		return file, nil
	}
	if err := errors.Join(err, file.Close()); err != nil {
		return nil, err
	}
	return readTables(a, &o, open)
}

// chooseKeys returns the keys that the user wants instead of the guessed ones, by the tables of the file.
func chooseKeys(a *command.Context, file *importer.File) (map[string][]string, error) {
	if err := file.ProposeKeys(a.Ctx); err != nil {
		return nil, err
	}
	isDecided := a.Flags.Bool("yes") || a.Flags.Bool("dry-run") || a.Flags.Bool("draft")
	if !a.InTerminal || a.JSON || isDecided {
		return nil, nil
	}

	keys := map[string][]string{}
	for _, t := range file.Draft.Tables {
		if t.Proposal == nil {
			continue
		}
		answer, err := a.Prompt(importview.KeyQuestion(t.Name, t.Proposal))
		if err != nil {
			return nil, err
		}
		keys[t.From] = importview.KeyOfAnswer(t.Proposal, answer)
	}
	return keys, nil
}

// readTables reads a file with a progress bar, and asks about what is ambiguous.
func readTables(a *command.Context, o *importer.Options, open importer.Opener) (file *importer.File, err error) {
	err = a.UntilClear(&o.Format, func() (err error) {
		bar := a.Progress("rows read", -1)
		defer bar.End()
		o.Progress = func(rows int64) { bar.Set(int(rows), -1) }
		file, err = open(*o)
		return err
	})
	return file, err
}

// runDraft drafts a new contract for a file. That needs no ledger, but a deployed contract of that name decides the dialect.
func runDraft(a *command.Context, c *ucli.Context, paths []string, o importer.Options) error {
	groups, err := importer.Groups(paths, o.Contract)
	if err != nil {
		return err
	}
	if len(groups) > 1 {
		return severalDraftsError()
	}
	group := groups[0]
	o.Contract = group.Contract

	r, err := sending.OpenForRows(a)
	if err == nil {
		r, err = a.Present(r, c.String("branch"))
	}
	if err == nil {
		err = o.Target(a.Ctx, r, c.String("branch"), group.Path())
	}
	if err != nil && !fault.Is(err, fault.NoLedger) {
		return err
	}

	o.Deployed = nil
	file, err := readImport(a, o, func(o importer.Options) (*importer.File, error) { return group.Open(a.Ctx, o) })
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	return importDraft(a, file, importview.ReportOf(importedNames(c), file.Draft), c.String("output"))
}

func severalDraftsError() error {
	return fault.New(fault.InvalidArgument, "Name the files of one contract, or add --as NAME.", "--draft and --output are for one contract, but the files are for several")
}

// importedNames returns the files of the command line, as a user types them.
func importedNames(c *ucli.Context) string {
	if c.NArg() == 1 {
		return c.Args().First()
	}
	return strings.Join(slicesx.Map(c.Args().Slice(), human.ShellWord), " ")
}

// importDraft prints the contract, or writes it.
func importDraft(a *command.Context, file *importer.File, j importview.Report, output string) error {
	j.Status, j.Source = "drafted", draftedSource(a, file)
	files, err := writeDraft(a, file, output)
	if err != nil {
		return err
	}
	j.Files = files
	importview.NoteLikelyKeys(&a.Printer, file.Draft)
	if a.JSON {
		return a.Emit(j)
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

// draftedSource returns the contract that the user gets to edit.
func draftedSource(a *command.Context, file *importer.File) string {
	if a.Flags.Bool("draft") && !a.Flags.Bool("original-headers") {
		return file.Draft.WithoutObviousHeaders().Source()
	}
	return file.Draft.Source()
}

// writeDraft writes the contract; it fails if the file exists.
func writeDraft(a *command.Context, file *importer.File, output string) ([]string, error) {
	if output == "" {
		return []string{}, nil
	}
	if !strings.HasSuffix(output, ".sql") {
		return nil, fault.New(fault.InvalidArgument, "-o shop.sql", "the name of a contract's file must end in .sql")
	}
	path, err := a.Output(output)
	if err != nil {
		return nil, err
	}
	if _, err := a.Disk.Lstat(path); err == nil {
		return nil, fault.New(fault.OutputExists, "Choose another file name, or move the existing file away.", "%s exists already", output)
	}
	if err := a.Disk.WriteNew(path, []byte(draftedSource(a, file))); err != nil {
		return nil, fault.New(fault.FileAccess, "", "%s cannot be written: %w", output, err)
	}
	return []string{output}, nil
}

// importLoad shows what the import will do, and runs it after a confirmation.
func importLoad(a *command.Context, c *ucli.Context, paths []string, choices importer.Choices) error {
	r, err := sending.OpenForRows(a)
	if err != nil {
		return err
	}
	mode, err := importMode(c)
	if err != nil {
		return err
	}

	user := &importUser{CommandDB: copies.CommandDB{A: a, R: sending.Sending(a, r), Branch: cmp.Or(c.String("branch"), r.Ledger().Current())}, mode: mode}
	_, err = tables.ImportFiles(a.Ctx, user, paths, tables.ImportOptions{
		Database: choices.Contract, Tables: choices.Tables, PrimaryKey: choices.Key, Types: choices.Types, Format: tables.Format(choices.Format),
		Mode: mode, InParts: c.Bool("in-parts"),
	})
	if errors.Is(err, errDryRun) {
		a.Say("Dry run: nothing was imported.")
		return a.Document(user.report)
	}
	if err != nil {
		return err
	}
	return sayImported(a, user.report)
}

func sayImported(a *command.Context, j importview.Report) error {
	head, err := a.Repo.Ledger().Resolve(j.Branch)
	if err != nil {
		return err
	}
	if j.Status, j.Head = "imported", jsonview.ID(head); j.Calls == 0 && j.Deployed == 0 {
		j.Status = "unchanged"
	}
	if j.Forgotten != nil {
		a.Note("The flags are not remembered for the next file: %s", human.CleanLines(j.Forgotten.Error()))
	}
	a.Done("%s.", j.Result(signing.OnBranch(a, j.Branch)))
	if j.Calls == 0 && j.Deployed > 0 {
		a.Say("  No row has changed, but the import has changed the schema of %s.", j.Contract)
	}
	if j.Waits {
		sending.NextPush(a)
	} else if j.Status == "imported" {
		table := aergosql.Name(j.Tables[0].Table)
		if only, err := command.OnlyTableNamed(a.Repo, j.Tables[0].Table, j.Branch); err != nil || only == "" { // the full name is always right
			table = aergosql.Name(j.FirstContract()) + "." + table
		}
		query := human.ShellWord("SELECT * FROM " + table + " LIMIT 10")
		a.Next("aergo query %s · aergo log", query)
	}
	return a.Document(j)
}

// errDryRun ends an import after its plan.
var errDryRun = errors.New("dry run")

// importUser asks the questions of tables.Import, and shows its plan and its progress.
type importUser struct {
	copies.CommandDB
	mode   tables.Mode
	rows   int // of the file
	report importview.Report
}

var _ importer.User = (*importUser)(nil)

func (u *importUser) Read(o importer.Options, open importer.Opener) (*importer.File, error) {
	return readImport(u.A, o, open)
}

func (u *importUser) Confirm(present *repo.Repository, files importer.Files) (err error) {
	a := u.A
	if len(files) > 1 && a.Flags.String("output") != "" {
		return severalDraftsError()
	}
	var reports []importview.Report
	for _, file := range files {
		u.rows += int(file.Rows())
		report, err := importPlan(a, present, file, u.Branch, files.NeedsChange(file))
		if err != nil {
			return err
		}
		reports = append(reports, report)
	}
	u.report = importview.Joined(reports)

	if a.Flags.Bool("dry-run") {
		return errDryRun
	}
	if err := a.Confirm("Import?", "Repeat the command with --yes."); err != nil {
		return err
	}
	u.Signer, err = a.Key()
	return err
}

// bulkImport is the number of loaded rows from which an import is bulk work, and so has a limit on its heap.
const bulkImport = 1 << 16

func (u *importUser) Load(load importer.Loader) (importer.Loaded, error) {
	a := u.A
	bar := a.Progress("rows", u.rows)
	loaded, err := load(func(rows int64) {
		if rows >= bulkImport {
			gcpace.Bulk()
		}
		bar.Set(int(rows), u.rows)
	})
	bar.End()
	u.report.Loaded = loaded

	if loaded.Rows == 0 {
		err = rights.WithEditAdvice(a, err, u.report.FirstContract())
	}
	if fault.Is(err, fault.ContractOwnerChanged) {
		signing.AdviseProposal(a, fault.Of(err), u.Branch, u.report.FirstContract())
	}
	if fault.Is(err, fault.UnitTooLarge) && !a.Flags.Bool("in-parts") {
		err = fault.New(fault.UnitTooLarge, "To load the rows in parts, which others see as they arrive, add --in-parts.\n"+
			"Or import on a branch of your own, and have that merged: aergo switch -c NAME", "%s", fault.Of(err).What)
	}

	if stored := loaded.Rows + loaded.Updated; stored > 0 && err != nil {
		err = fmt.Errorf("the import has stopped after %s of %d, which stay%s: %w", human.Plural(int(stored), "row"), u.rows, u.repeatAdvice(), err)
	}
	return loaded, err
}

// repeatAdvice says what the same command does with the rows that an import in parts has stored.
func (u *importUser) repeatAdvice() string {
	if u.mode == tables.Append {
		return " (with --append, the same command would store them again)"
	}
	return " (the same command skips them)"
}

// importPlan shows what will be deployed and loaded for one contract.
func importPlan(a *command.Context, r *repo.Repository, file *importer.File, branch string, needsChange bool) (j importview.Report, err error) {
	j = importview.ReportOf(importedNames(a.Flags), file.Draft)
	j.Status, j.Branch = "planned", branch
	if j.Files, err = writeDraft(a, file, a.Flags.String("output")); err != nil {
		return j, err
	}
	skipsChange, err := file.SkipsChange(r.Ledger(), a.Account(), branch)
	if err != nil {
		return j, err
	}
	importview.PrintNotes(&a.Printer, file.Draft)
	if !file.IsDeployed() {
		plan, err := r.Plan(a.Ctx, branch, j.Contract, file.Draft.Source())
		if err != nil {
			return j, err
		}
		j.Plan = planLines(plan)
		if !plan.New {
			importview.PrintSchemaPlan(&a.Printer, plan)
		} else if err := rights.NoteOwnTables(a, r.Ledger(), j.Contract); err != nil {
			return j, err
		}
	} else if skipsChange && needsChange && file.Change.IsRequired() {
		a.Say("You may not change the schema of %s, so it stays as it is.", j.Contract)
	} else if needsChange && !skipsChange {
		j.Plan = planLines(file.Change.Plan)
		importview.PrintSchemaPlan(&a.Printer, file.Change.Plan)
	}
	for _, t := range file.Draft.Tables {
		importview.PrintPlan(&a.Printer, j.Contract, t)
	}
	importview.NoteLikelyKeys(&a.Printer, file.Draft)
	return j, nil
}
