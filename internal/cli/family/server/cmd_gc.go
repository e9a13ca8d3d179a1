package server

import (
	"fmt"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
)

func GcCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "gc", Usage: "remove unreferenced blocks and old states", Category: "history",
		Description: "Removes undone blocks and the blocks of deleted branches, 14 days after the first aergo gc that finds\n" +
			"them unneeded. A block stays if a branch, a tag, a merge, a branch head announced to other replicas,\n" +
			"or the ledger's record of rights needs it.\n" +
			"The command also removes stored states (snapshots of the rows). These stay: the newest state of each\n" +
			"branch, and one for each hour of the last day, each day of the last month, and each earlier month.\n" +
			"Other states are computed again when they are needed.\n" +
			"File parts that no block or request refers to are removed a day after they were written.\n" +
			"This cleanup also runs automatically, every 14 days at the end of a command.",
		Flags: []ucli.Flag{
			&ucli.BoolFlag{Name: "now", Usage: "do not wait 14 days"},
			&ucli.BoolFlag{Name: "dry-run", Usage: "show what would be removed, and change nothing"},
		},
		Action: a.InRepo(func(a *command.Context, c *ucli.Context, r *repo.Repository) error {
			g, err := r.Collect(a.Ctx, c.Bool("now"), c.Bool("dry-run"))
			if err != nil {
				return err
			}
			what := fmt.Sprintf("%s with %s, %s and %s of deleted branches, %s in all", human.Plural(g.Blocks, "block"), human.Plural(g.Transactions, "transaction"),
				human.Plural(g.States.States, "stored state"), human.Plural(g.Trees, "working tree"), human.Size(g.Bytes+g.States.Bytes+g.Files.Bytes))
			if g.Files.Parts > 0 {
				what = fmt.Sprintf("%s of unreferenced files, %s", human.Plural(g.Files.Parts, "part"), what)
			}
			if g.Blocks+g.States.States+g.Trees+g.Files.Parts == 0 {
				a.Done("There is nothing to remove.")
			} else if c.Bool("dry-run") {
				a.Say("Dry run, this would be removed: %s.", what)
			} else {
				a.Done("Removed %s.", what)
			}
			if g.Waiting > 0 {
				a.Next("%s will be removed after being unreferenced for 14 days. To remove them now: aergo gc --now", human.Plural(g.Waiting, "more block"))
			}
			j := gcJSON{Garbage: jsonview.GarbageOf(g)}
			if !c.Bool("dry-run") {
				if j.Locked, err = r.Ledger().Store().PurgeDeleted(a.Ctx); err != nil {
					return err
				}
			}
			if len(j.Locked) > 0 {
				a.Say("  Object Lock still keeps %s.", human.Plural(len(j.Locked), "deleted object"))
			}
			return a.Document(j)
		}),
	}
}

type gcJSON struct {
	jsonview.Garbage
	Locked []string `json:"locked,omitempty"` // see remnants
}
