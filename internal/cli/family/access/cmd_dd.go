package access

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/shared/linking"
	"github.com/aergo-git/aergo-git/internal/cli/shared/serving"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
)

func DDCommand(a *command.Context) *cmdline.Command {
	output := &ucli.StringFlag{Name: "output", Aliases: []string{"o"}, Usage: "write to `FILE`"}
	return &cmdline.Command{
		Name: "dd", Usage: "manage the directory: identities, rights and registered branches", Category: "trust",
		Subcommands: append([]*cmdline.Command{
			{
				Name: "show", Usage: "show identities, grants, branches and tags", Action: a.InRepo(directoryShow),
				Flags: []ucli.Flag{&ucli.BoolFlag{Name: "all", Usage: "print all entries of long lists"}},
				Description: `Summarizes the directory, the ledger's record of identities and rights. Warnings are marked with !.
In SQL, use dd.identities, dd.grants, dd.branches, dd.tags, dd.peers and dd.log:
docs/reference/history.md`,
			},
			{
				Name: "log", Usage: "list the changes of the directory, newest first", Flags: []ucli.Flag{&ucli.IntFlag{Name: "limit", Aliases: []string{"n"}, Usage: "show `N` changes"}, flags.All()}, Action: a.Action(directoryLog),
				Description: `Lists changes to the ledger's identities and rights; --json prints one per line.`,
			},
			{
				Name: "verify", Usage: "verify the directory from its first block", ArgsUsage: "[FILE]", Action: a.Action(directoryVerify),
				Flags:     []ucli.Flag{&ucli.StringFlag{Name: "ledger", Usage: "the directory must belong to ledger `ID` (default: the ledger of this folder)"}},
				Completes: cmdline.Files,
				Description: `Verifies the directory (the ledger's record of rights), or one exported to FILE, trusting only the
ledger id. The exit status is 6 on failure. The command warns if the directory's signer has signed
two conflicting histories.`,
			},
			{
				Name: "export", Usage: "write the whole directory to a file that anybody can verify", Flags: []ucli.Flag{output}, Action: a.InRepo(directoryExport),
				Description: `Exports the ledger's signed history of identities and rights. To verify the file: aergo dd verify
FILE`,
			},
			directoryImportCommand(a),
		}, ddRootCommands(a)...),
	}
}

func directoryVerify(a *command.Context, c *ucli.Context) error {
	if c.NArg() == 0 { // a missing repository is then the cause
		if _, err := a.Open(); err != nil {
			return err
		}
	}
	ledger, err := a.KnownLedger(c)
	if err != nil {
		return err
	}
	var rep dd.Report
	if c.NArg() == 1 {
		data, err := a.ReadText(c.Args().First(), linking.MaxProofFile)
		if err != nil {
			return err
		}
		rep, err = dd.VerifyFile([]byte(data), &ledger)
		if err != nil {
			return err
		}
	} else {
		r := a.Repo
		if ledger != r.Ledger().ID() {
			return serving.OtherLedgerError(r, ledger)
		}
		if rep, err = audit.VerifyDirectory(a.Ctx, r.Ledger()); err != nil {
			return err
		}
	}
	a.Done("%s, %s: all signatures, rights and states are valid.", human.Plural(rep.Blocks, "directory block"), human.Plural(rep.Operations, "change"))
	a.Columns([][]string{{"  ledger", jsonview.ID(rep.Ledger)}, {"  owner", a.WhoFull(rep.Owner)}, {"  last", "block " + rep.Block.Short() + ", " + a.Date(rep.Time)}})
	if rep.Fork != nil {
		a.Say("  %s AG0607 %s. The admins have not decided yet which chain is valid.", a.Paint("33", "!"), human.Clean(forkText(a, *rep.Fork)))
	}
	return a.Document(jsonview.DirectoryReportOf(rep))
}

func directoryExport(a *command.Context, _ *ucli.Context, r *repo.Repository) error {
	data, err := r.Ledger().ExportDirectory(a.Account())
	if err != nil {
		return err
	}
	out, done, err := a.WriteBinary(data, "aergo dd export -o FILE", "the directory", "the directory")
	if done || err != nil {
		return err
	}
	a.Done("Directory written to %s, %d bytes.", out, len(data))
	a.Next("aergo dd verify %s --ledger %s", out, jsonview.ID(r.Ledger().ID()))
	return a.Document(map[string]any{"file": out, "bytes": len(data), "ledger": jsonview.ID(r.Ledger().ID())})
}
