package vcs

import (
	"fmt"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
)

func UndoCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "undo", Usage: "remove your newest changes from a branch", ArgsUsage: "[N|REV]", Category: "history",
		Flags: []ucli.Flag{&ucli.StringFlag{Name: "into", Usage: "on branch `B`, not the current one"}},
		Action: func(c *ucli.Context) error {
			n, rev := 1, ""
			if text := c.Args().First(); text != "" {
				if _, err := fmt.Sscanf(text, "%d", &n); err != nil || fmt.Sprint(n) != text || len(text) > 6 {
					n, rev = 0, text
				}
			}
			r, key, err := a.OpenSigning()
			if err != nil {
				return err
			}
			if done, err := undoWaiting(a, r, c.String("into"), n); done || err != nil {
				return err
			}
			res, err := r.Undo(a.Ctx, key, c.String("into"), n, rev)
			if err != nil {
				return err
			}
			sayUndone(a, res)
			a.Done("The head of %s is now block %s; before it was %s. To bring the blocks back: aergo branch NAME %s", res.Branch, res.To.Short(), res.From.Short(), res.From.Short())
			return a.Document(jsonview.UndoOf(res))
		},
		Completes: cmdline.Revisions, Copies: cmdline.MustFollow,
		Description: `Removes the last change, the last N changes, or all changes after REV, and prints a command that
restores them. A change is one line of aergo log, such as all blocks of an import or a merge. You
must have produced its blocks and signed everything in them. They must never have been shared, and
be in no other branch, tag, merge or cherry-pick.

aergo undo also reverses your merge or cherry-pick of other people's work, a fast-forward and a pull,
if you have not published the result. For any other block, use aergo revert.`,
	}
}

// sayUndone lists removed blocks with their transactions.
func sayUndone(a *command.Context, res repo.UndoResult) {
	for _, e := range res.Undone {
		a.Say("  block %s", e.ID.Short())
		for _, c := range e.Calls {
			a.Say("    %s  %s", c.Transaction.Short(), a.CallLine(c, e.Producer))
		}
	}
}
