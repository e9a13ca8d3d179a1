package history

import (
	"fmt"
	"slices"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

func ReflogCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "reflog", Usage: "list the earlier heads of branches, also of deleted ones", ArgsUsage: "[BRANCH]", Category: "history",
		Flags: []ucli.Flag{flags.All()}, Action: a.InRepo(runReflog),
		Description: `Lists the last 100 moves of each branch's head in this replica, newest first. To recover an earlier
head, run aergo branch NAME BLOCK. This works until aergo gc removes blocks that no branch has.`,
	}
}

func runReflog(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	moves, err := r.Ledger().Reflog()
	if err != nil {
		return err
	}
	if name := c.Args().First(); name != "" {
		rec, missing := r.Ledger().Record(name)
		moves = slices.DeleteFunc(moves, func(m ledger.Move) bool { return string(m.Name) != name && m.Branch != rec.ID })
		if len(moves) == 0 && missing != nil {
			return a.BranchError(r, name, missing)
		}
	}
	list := append([]jsonview.Move{}, slicesx.Map(moves, jsonview.MoveOf)...)
	if len(moves) == 0 {
		a.Say("No merge, rebase, undo or deletion has moved a head in this replica.")
		return a.Document(list)
	}
	moves, left := render.Truncate(&a.Printer, c.Bool("all"), moves, func(ledger.Move) bool { return false })
	var lines [][]string
	for _, m := range moves {
		lines = append(lines, []string{m.Was.Short(), human.Clean(string(m.Name)), a.Date(time.UnixMilli(m.Time)), "before " + moveText(m)})
	}
	a.Columns(lines)
	a.SayOmitted(left, "aergo reflog --all")
	a.Next("to get one back: aergo branch NAME %s", moves[0].Was.Short())
	return a.Document(list)
}

func moveText(m ledger.Move) string {
	switch m.Kind {
	case ledger.MoveDelete:
		return "its deletion"
	case ledger.MoveRebase:
		return "the rebase onto " + m.Other.Short()
	case ledger.MoveFastForward, ledger.MoveUndo:
		return fmt.Sprintf("the %s to %s", m.Kind, m.Other.Short())
	}
	return fmt.Sprintf("the %s of %s", m.Kind, m.Other.Short())
}
