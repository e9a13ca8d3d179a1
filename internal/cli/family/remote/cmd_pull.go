package remote

import (
	"slices"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/shared/merging"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/client/gitremote"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
)

func PullCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "pull", Usage: "fetch new blocks, and merge them into your own branch", ArgsUsage: "[SOURCE [BRANCH]]", Category: "work",
		UpdatesTeam: true,
		Flags: append(flags.Fetch(), flags.DecryptWith(), pruneFlag(), flags.Careful(), flags.AllowChanged(),
			&ucli.BoolFlag{Name: "ff-only", Usage: "fail unless the merge is a fast-forward"}),
		Action:   a.Action(runPull),
		Everyday: 13, TakesMessage: true, Copies: cmdline.MustFollow, Rights: places.Connects,
		Description: `Runs aergo fetch. If you created the current branch, aergo pull also merges in BRANCH, by default
the branch that yours started from. The calls of BRANCH come first and yours are
replayed after them, as a later merge of your branch will order them.

Before that, aergo pull runs the changes that colleagues have sent to your unregistered branches,
with their rights, and lists them. Your next aergo push gives them the results. If SOURCE is a Git
repository, it also runs the changes that wait there for main, if you make its blocks.

If you added blocks to one branch on two machines, aergo pull takes the other machine's head and
merges your local blocks into it, unless they were already published.

In a private branch (aergo init --origin), SOURCE can be the folder of its origin. An admin's pull
merges the origin's changes of the team's tables into main. If the private branch has inherited a
contract with rules of its own, and has no other users or branches, the pull creates it again
instead, with another id.`,
	}
}

func runPull(a *command.Context, c *ucli.Context) error {
	origin, isFromOrigin, err := originToPull(a, c.Args().First())
	if err != nil {
		return err
	}
	if isFromOrigin {
		if c.NArg() > 1 || c.Bool("prune") || c.Bool("ff-only") {
			return fault.New(fault.InvalidArgument, "aergo pull", "a private branch follows its origin, so pull takes no BRANCH, --prune or --ff-only")
		}
		if err := flags.RefuseFetch(c, "a private branch is always copied from the head of its origin"); err != nil {
			return err
		}
		return pullOrigin(a, c, origin)
	}
	var joined *repo.MergeResult
	var contributed, ran []repo.Answer
	did, err := fetched(a, c, func(from repo.Source, o repo.FetchOptions, did *repo.Fetched) (err error) {
		p := client.Pull{Repository: flags.View(c, a.Repo), Key: a.Key, From: from, Options: o, Fetched: did}
		if !c.Bool("ff-only") {
			joined, err = reconcile(a, p)
		}
		if err != nil {
			return err
		}
		p.Repository = a.Repo // --allow-changed does not speak for colleagues
		contributed, err = p.RunContributions(a.Ctx, a.Account())
		if _, isGit := from.(*gitremote.Remote); isGit && err == nil {
			ran, err = p.RunStored(a.Ctx)
		}
		return err
	})
	records := append(sayContributed(a, contributed), places.SayRanForOthers(a, ran)...)
	did.Requests += len(ran) // they were fetched, although they no longer wait
	if err != nil {
		return err
	}

	if len(records) == 0 {
		return mergePulled(a, c, did, joined)
	}
	return a.Extended(func() (any, error) { return pulled{records}, mergePulled(a, c, did, joined) })
}

// reconcile merges the two heads of the current branch, if the fetch has found another one. Otherwise its result is nil.
func reconcile(a *command.Context, p client.Pull) (*repo.MergeResult, error) {
	current := a.Repo.Ledger().Current()
	joined, err := p.Reconcile(a.Ctx, current)
	if joined == nil {
		return nil, err
	}
	answered, err := sending.AnswerConflicts(a, p.Repository, current, *joined, err)
	return &answered, err
}

// pulled has the fields that the record of a pull gets if it has run changes of colleagues.
type pulled struct {
	Contributions []jsonview.Answer `json:"contributions"`
}

// mergePulled is the second half of a pull. joined is the result of client.Pull.Reconcile.
func mergePulled(a *command.Context, c *ucli.Context, did repo.Fetched, joined *repo.MergeResult) error {
	l := a.Repo.Ledger()
	if joined != nil {
		return merging.Merged(a, *joined, "the blocks of this replica", l.Current())
	}
	if a.Status != 0 {
		return a.Document(jsonview.FetchedOf(l.ID(), did))
	}
	here, err := l.Branch("")
	if err != nil {
		return err
	}
	up, err := l.Upstream(here)
	if err != nil {
		return err
	}
	switch name := c.Args().Get(1); {
	case name != "" && !slices.ContainsFunc(did.Branches, func(b repo.FetchedBranch) bool { return b.Name == name }):
		return fault.New(fault.NoSuchBranch, "To list the branches: aergo branch", "the source has no branch %q that you can read", name)
	case name != "" && name != here.Name:
		return pullBranch(a, c, name, name == string(up.Name))
	case name == "" && up.ID != here.ID && here.Creator == a.Account():
		return pullBranch(a, c, string(up.Name), true)
	}
	noMerge(a)
	if did.Blocks+did.Shallow == 0 {
		sayNoBlocks(a, did)
	}
	return a.Document(jsonview.FetchedOf(l.ID(), did))
}

// pullBranch merges a fetched branch into the current one.
func pullBranch(a *command.Context, c *ucli.Context, source string, isUpstream bool) error {
	o := repo.MergeOptions{Into: a.Repo.Ledger().Current(), NoFF: a.Message != "", FFOnly: c.Bool("ff-only"), Update: isUpstream}
	return merging.MergeFrom(a, flags.View(c, a.Repo), source, o)
}

// noMerge tells a user who has given a message that nothing will carry it.
func noMerge(a *command.Context) {
	if a.Message != "" {
		a.LeftUndone("This pull makes no merge, so the message is not recorded.")
	}
}
