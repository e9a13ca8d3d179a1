package vcs

import (
	"cmp"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/shared/merging"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
)

// reviewCommands returns the commands of aergo request that only merge requests have.
func reviewCommands(open func() (merging.Reviewer, error)) []*cmdline.Command {
	action := func(fn func(merging.Reviewer, *ucli.Context) error) ucli.ActionFunc {
		return func(c *ucli.Context) error {
			e, err := open()
			if err != nil {
				return err
			}
			return fn(e, c)
		}
	}
	return []*cmdline.Command{
		{
			Name: "list", Usage: "list the open merge requests", Action: action(func(e merging.Reviewer, c *ucli.Context) error { return e.List(c.Bool("all")) }),
			Flags:  []ucli.Flag{&ucli.BoolFlag{Name: "all", Usage: "also list those that are merged, refused or withdrawn"}},
			Rights: places.Connects,
		},
		{
			Name: "open", Usage: "push a branch, and open a merge request for it", ArgsUsage: "[BRANCH]",
			Flags: []ucli.Flag{
				&ucli.StringFlag{Name: "title", Usage: "the title `TEXT` (default: the name of the branch)"},
				&ucli.StringFlag{Name: "description", Usage: "explain the change with `TEXT`"},
				&ucli.StringFlag{Name: "into", Value: string(branch.Main), Usage: "ask for a merge into branch `B`, not main"},
			},
			Action: action(func(e merging.Reviewer, c *ucli.Context) error {
				return e.Open(cmp.Or(c.Args().First(), e.Ledger.Current()), c.String("into"), c.String("title"), c.String("description"))
			}),
			Rights: places.Connects,
			Description: `Without BRANCH, the request is for the current branch. It then follows that branch: each push, and
each edit in a browser, becomes part of it and makes earlier approvals stale. If you have an open
merge request for the same branches, this updates it. If your devices have changed since you made
the changes, this command signs them again.`,
		},
		{
			Name: "comment", Usage: "comment on a merge request", ArgsUsage: "[NUMBER] TEXT", Action: action(merging.Reviewer.Comment),
			Flags:  []ucli.Flag{&ucli.StringFlag{Name: "row", Usage: "the comment is about the row `PATH`, such as 'shop.item[tea]'"}},
			Rights: places.Connects,
		},
		{
			Name: "changes", Usage: "ask the author of a merge request for changes", ArgsUsage: "[NUMBER] TEXT", Action: action(merging.Reviewer.RequestChanges),
			Rights: places.Connects,
			Description: `This replaces your approval. If the target requires review or approvals, the request cannot be merged
until its branch is edited, or you approve it or run aergo request unapprove.`,
		},
		{
			Name: "unapprove", Usage: "withdraw your approval, or your request for changes", ArgsUsage: "[NUMBER]", Action: action(merging.Reviewer.WithdrawReview),
			Rights: places.Connects,
		},
		{
			Name: "withdraw", Usage: "withdraw your merge request", ArgsUsage: "[NUMBER]", Action: action(merging.Reviewer.Withdraw),
			TakesMessage: true, Rights: places.Connects,
		},
		{
			Name: "enable", Usage: "turn on merge requests in a ledger that no host produces", Action: action(merging.Reviewer.Enable),
			Description: `aergo publish does this for you. Merge requests are signed calls on the branch merge-requests, so
people need a role on it. Run this command as an admin, where the blocks are made.`,
		},
	}
}
