package remote

import (
	"errors"
	"path/filepath"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/gitstore"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/tempdir"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/web/gitbridge"
	"github.com/aergo-git/aergo-git/repo"
)

func GitCommand(a *command.Context) *cmdline.Command {
	ledger := &ucli.StringFlag{Name: "ledger", Usage: "the ledger must have the id `ID`"}
	noFiles := &ucli.BoolFlag{Name: "no-files", Usage: "succeed although the ledger has files, whose contents no commit has"}
	return &cmdline.Command{
		Name: "git", Usage: "read the ledger with Git, editors and code hosts", Category: "trust",
		Subcommands: []*cmdline.Command{
			{
				Name: "export", Usage: "export the ledger to a bare Git repository, or update an export", ArgsUsage: "DIR", Action: a.Action(gitExport),
				Flags: []ucli.Flag{discloseFlag(), noFiles},
				Rights: func(c *ucli.Context) forward.Rights {
					return forward.Rights{TextNamespace: sign.GitNamespace, Trees: map[string]forward.Access{c.Args().First(): forward.Everything}}
				},
				Description: `Exports blocks as commits, and branches and tags as refs, to the bare Git repository DIR. Each head
gets a tag signed by you. Repeat the command to add new blocks. The export has the whole directory,
and aergo clone and aergo push take it as a remote. It has no contents of files, and only registered
(ledger-wide) branches: aergo branch --register B`,
			},
			{
				Name: "push", Usage: "push the ledger to a Git host as readable commits", ArgsUsage: "REMOTE", Action: a.Action(gitPush), Flags: []ucli.Flag{
					&ucli.BoolFlag{Name: "force", Usage: "delete the branches and tags on the Git host that are not from this ledger"},
					discloseFlag(), noFiles,
				},
				Rights: func(*ucli.Context) forward.Rights {
					return forward.Rights{TextNamespace: sign.GitNamespace, RunsGit: true}
				},
				Description: `REMOTE is a Git address: https://HOST/PATH, git@HOST:PATH or a folder. The command uses your Git
login. It sends what aergo git export writes, so use that repository for this ledger only. To send
files and other branches too, or to share a repository with source code, use aergo push.

After aergo erase, old commits remain there until you push with --force.`,
			},
			{
				Name: "verify", Usage: "verify a git clone of a ledger, using only the ledger's id", ArgsUsage: "CLONE", Flags: []ucli.Flag{ledger}, Action: a.Action(gitVerify),
				RunsLocally: cmdline.Always,
				Description: `CLONE is a Git clone of an exported ledger. The command verifies its blocks as aergo clone does,
regenerates their commits, and compares every file, message and author. It needs --ledger.`,
			},
			{
				Name: "import", Usage: "make a ledger from a git clone", ArgsUsage: "CLONE [DIR]", Flags: append(flags.Fetch(), ledger), Action: func(c *ucli.Context) error { return clone(a, c) },
				RunsLocally: cmdline.Always,
				Description: `A ledger imported from its Git export keeps the same block ids.`,
			},
			{
				Name: "allowed-signers", Usage: "print the keys for git verify-tag", Action: a.InRepo(gitSigners),
				Description: `aergo git allowed-signers > signers
git -c gpg.ssh.allowedSignersFile=signers verify-tag head/main/1204`,
			},
		},
	}
}

// gitGate opens the git view of the ledger.
func gitGate(a *command.Context, r *repo.Repository) (g *gitbridge.Projection, done func() error, err error) {
	if !a.Flags.Bool("read-only") {
		return gitbridge.Use(r)
	}
	dir, err := tempdir.New("git")
	if err != nil {
		return nil, nil, fault.MarkOS(err)
	}
	g, err = gitbridge.Open(r.Ledger(), dir.Path)
	if err != nil {
		return nil, nil, errors.Join(err, dir.Remove())
	}
	return g, func() error { return errors.Join(g.Close(), dir.Remove()) }, nil
}

func gitVerify(a *command.Context, c *ucli.Context) error {
	id, err := flags.Ledger(c)
	if err != nil {
		return err
	}
	if id.IsZero() {
		return flags.ErrNeedsLedger
	}
	from, err := gitbridge.OpenClone(a.Ctx, a.Path(c.Args().First()))
	if err != nil {
		return err
	}
	defer from.Close()
	dir, err := tempdir.New("verify")
	if err != nil {
		return fault.MarkOS(err)
	}
	defer dir.Remove()
	bar := a.Progress("blocks", -1)
	r, did, err := repo.Clone(a.Ctx, filepath.Join(dir.Path, "ledger"), id, from, repo.FetchOptions{Progress: func(_ string, done, total int) { bar.Set(done, total) }}, repo.Options{})
	bar.End()
	if err != nil {
		return err
	}
	defer r.Close()
	for _, b := range did.Branches {
		if b.Refused != nil {
			return b.Refused
		}
	}
	if err := from.Check(a.Ctx, r, filepath.Join(dir.Path, "git")); err != nil {
		return err
	}
	if err := verifyGitData(a, r, c.Args().First()); err != nil {
		return err
	}
	a.Done("Every commit matches its block: %s, %s; all signatures and rights are valid.  id %s", human.Plural(did.Blocks, "block"), human.Plural(did.Transactions, "transaction"), jsonview.ID(r.Ledger().ID()))
	return a.Document(jsonview.FetchedOf(r.Ledger().ID(), did))
}

// verifyGitData verifies the replication data of a git repository, if it has any, by fetching it into the ledger of its commits.
func verifyGitData(a *command.Context, r *repo.Repository, given string) error {
	dir, err := filepath.Abs(a.Path(given))
	if err != nil {
		return err
	}
	hasData, err := gitstore.HasStore(dir)
	if err != nil || !hasData {
		return err
	}
	remote, err := places.GitRemoteInPlace(a, dir, nil)
	if err != nil {
		return err
	}
	defer remote.Close()
	did, err := r.Fetch(a.Ctx, remote, repo.FetchOptions{})
	if err != nil {
		return err
	}
	return did.Err()
}

func gitSigners(a *command.Context, _ *ucli.Context, r *repo.Repository) error {
	text, err := gitbridge.AllowedSigners(r.Ledger())
	if err == nil {
		_, err = a.Out.WriteString(text)
	}
	return err
}
