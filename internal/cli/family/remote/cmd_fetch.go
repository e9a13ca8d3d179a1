package remote

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/shared/contents"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
)

func FetchCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "fetch", Usage: "download new blocks from another replica", ArgsUsage: "[SOURCE]", Category: "work",
		Flags: append(flags.Fetch(), flags.DecryptWith(), &ucli.BoolFlag{Name: "unshallow", Usage: "also fetch the transactions that --depth left out"},
			&ucli.BoolFlag{Name: "files", Usage: "also fetch the files that --no-files left out"}, pruneFlag()), Action: a.Action(runFetch),
		Copies: cmdline.Follow, Rights: places.Connects,
		Description: `aergo fetch reads from SOURCE: a remote's name (default: origin), a server address, a Git
repository, a folder, or a bundle (a ledger in one file). It moves branches forward, and follows
renames. If a branch was replaced on SOURCE, the old one stays here as NAME-ID. A branch that you
deleted here returns only if it has new blocks, or if you name it with --branch.

Even a shallow replica (one without old transactions) fetches new blocks in full. With --depth N or
--state-only, aergo fetch downloads the newest rows, and only the headers of the blocks that it
skips.`,
	}
}

func runFetch(a *command.Context, c *ucli.Context) error {
	var complete func(repo.Source, repo.FetchOptions, *repo.Fetched) error
	if c.Bool("files") {
		complete = func(_ repo.Source, _ repo.FetchOptions, did *repo.Fetched) error {
			return contents.FetchFromKeepers(a, a.Repo, did)
		}
	}
	did, err := fetched(a, c, complete)
	if err != nil {
		return err
	}
	if err := a.Document(jsonview.FetchedOf(a.Repo.Ledger().ID(), did)); err != nil || a.Status != 0 {
		return err
	}
	if c.Bool("files") && did.NoFiles > 0 {
		return fault.New(fault.FileIncomplete, "Fetch them from another replica: aergo fetch --files SOURCE", "the source did not send the contents of %s", human.Plural(did.NoFiles, "file"))
	}
	switch {
	case c.Bool("unshallow"):
		archived := command.ArchivesText(a.Repo.Ledger()) // one of several archives completes only a part
		if s, err := a.Repo.Ledger().Shallow(); err != nil {
			return err
		} else if s != nil && !c.IsSet("branch") && (archived == "" || did.Blocks == 0) {
			return fault.New(branch.ShallowCode, "Fetch from a complete replica: aergo fetch --unshallow SOURCE", "this replica is still shallow: the source did not send the transactions of block #%d%s", s.Newest, archived)
		} else if s != nil {
			a.Done("%s arrived.", human.Plural(did.Blocks, "block"))
			return sayShallow(a)
		}
		if did.NoFiles > 0 {
			a.Done("This replica has all blocks now, but not all files: %s arrived.", human.Plural(did.Blocks, "block"))
			return nil
		}
		a.Done("This replica is complete now: %s arrived.", human.Plural(did.Blocks, "block"))
	case did.Blocks+did.Shallow == 0:
		sayNoBlocks(a, did)
	}
	return nil
}
