package vcs

import (
	"cmp"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/shared/merging"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/repo"
)

func MergeCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "merge", Usage: "merge another branch into this one", ArgsUsage: "SRC | --abort | --continue", Category: "history",
		UpdatesTeam: true,
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "into", Usage: "merge into branch `B`, not the current one"},
			&ucli.BoolFlag{Name: "automatic", Usage: "replay the source's transactions, regardless of the branch's merge policy"},
			&ucli.BoolFlag{Name: "consistent", Usage: "merge three-way, cell by cell, regardless of the branch's merge policy"},
			&ucli.BoolFlag{Name: "disclose", Usage: "merge even if this shows the source or hidden data to accounts that cannot read it now"},
			&ucli.BoolFlag{Name: "dry-run", Aliases: []string{"preview"}, Usage: "show what would happen, and change nothing"},
			&ucli.BoolFlag{Name: "abort", Usage: "abort a merge that has open conflicts"},
			&ucli.BoolFlag{Name: "continue", Usage: "complete a merge whose conflicts are all resolved"},
			&ucli.BoolFlag{Name: "no-ff", Usage: "make a merge block even if a fast-forward is possible"},
			&ucli.BoolFlag{Name: "ff-only", Usage: "fail unless the merge is a fast-forward"},
			&ucli.BoolFlag{Name: "squash", Usage: "bring the net change of SRC as one transaction: --consistent with --no-ff"},
			&ucli.BoolFlag{Name: "all-or-nothing", Usage: "fail, and merge nothing, if a transaction would be excluded"},
			&ucli.BoolFlag{Name: "strict", Usage: "exclude transactions whose effect on this branch would differ from their effect on SRC"},
			flags.Careful(),
			flags.Adopt(),
			flags.AllowChanged(),
			flags.DropCalls(),
		},
		Action:   a.Action(runMerge),
		Everyday: 12, TakesMessage: true, Requestable: true, Completes: cmdline.Branch,
		Copies: cmdline.MustFollowMerge, Rights: places.Connects,
		Description: `If this branch has no new blocks since the branch SRC started from it, merging SRC is a
fast-forward. Otherwise a flag chooses the kind of merge, or else this branch's merge policy, or
else that of SRC. The default is an automatic merge.

--automatic replays the transactions of the source branch SRC on this branch. A transaction that
fails here is excluded and changes nothing. The merge is made, and the exit status is 1 (AG0764).
--consistent is a three-way merge by cell. If both sides changed a cell, the MERGE RULE that the
column declares combines the changes. Without a rule, the cell is a conflict, and the merge waits
for aergo resolve.

SQL statements, imports and deploys are checked before anything is signed. The merge stops with
conflicts (AG0752) if one of them would overwrite or drop values that its author has not seen, would
not arrive whole, or would run twice. It brings an edit across a rename.

Work is excluded if its author may not write here, or has changed keys since. With --adopt you sign
it again, and the history names its author. The merge of a merge request does that by itself,
except for work that a revoked key has signed.

If SRC contains this branch's head, the merge must give the rows of SRC. If a replay would give
other rows, the command merges in another way, or stops (AG0752).

A call may have succeeded on this branch, but failed when a merge replayed it on the branch SRC.
Merging SRC back by cell would undo that call here too, so the command asks, or needs --drop-calls.`,
	}
}

func runMerge(a *command.Context, c *ucli.Context) error {
	if c.Bool("abort") || c.Bool("continue") {
		return endMerge(a, c)
	}
	for _, flag := range []string{"consistent", "squash"} {
		if c.Bool(flag) && (c.Bool("automatic") || c.Bool("strict")) {
			return fault.New(fault.InvalidChoice, "aergo merge SRC --"+flag, "--%s cannot be used with --automatic or --strict", flag)
		}
	}
	noFF := c.Bool("no-ff") || c.Bool("squash") || a.Message != ""
	if noFF && c.Bool("ff-only") {
		return fault.New(fault.InvalidChoice, "aergo merge SRC --ff-only", "--ff-only makes no block, so it cannot be used with --no-ff, --squash or a message")
	}
	meansCurrentRequest := a.Request != nil && c.NArg() == 0 && !c.Bool("dry-run")
	if c.Args().First() == "" && !meansCurrentRequest {
		return fault.New(fault.InvalidArgument, "aergo merge SRC", "the name of the branch to merge is empty")
	}
	r, err := a.Open()
	if err != nil {
		return err
	}
	if a.Request != nil && c.Bool("allow-changed") {
		return fault.New(fault.InvalidChoice, "Leave it out. The producer can run: aergo submit FILE --allow-changed", "--allow-changed cannot be requested")
	}
	r = flags.View(c, r)
	source, into := c.Args().First(), cmp.Or(c.String("into"), r.Ledger().Current())
	o := repo.MergeOptions{
		Into: into, NoFF: noFF, FFOnly: c.Bool("ff-only"), AllOrNothing: c.Bool("all-or-nothing"), Strict: c.Bool("strict"),
		Consistent: c.Bool("consistent") || c.Bool("squash"), Automatic: c.Bool("automatic"), Disclose: c.Bool("disclose"),
		Adopt: c.Bool("adopt"),
	}
	if c.Bool("dry-run") {
		return previewMerge(a, r, source, o)
	}
	if a.Request != nil {
		return requestMerge(a, r, source, o)
	}
	return merging.MergeFrom(a, r, source, o)
}
