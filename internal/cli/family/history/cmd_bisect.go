package history

import (
	"fmt"
	"strings"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger/history"
)

func BisectCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "bisect", Usage: "find the call that changed the result of a query", ArgsUsage: "SQL…", Category: "history",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "good", Usage: "search from revision `REV`, not from the first block at which the query has a result"},
			&ucli.StringFlag{Name: "bad", Usage: "search up to revision `REV`, not up to the current branch's head"},
		},
		Action:      a.Action(runBisect),
		Description: `A bisect query cannot use history functions such as log().`,
	}
}

func runBisect(a *command.Context, c *ucli.Context) error {
	sql := strings.Join(c.Args().Slice(), " ")
	if first, _, _ := strings.Cut(strings.ToLower(strings.TrimSpace(sql)), " "); first != "select" && first != "with" { // git bisect start
		return fault.New(fault.InvalidArgument, `aergo bisect "SELECT stock FROM shop.item WHERE sku = 'tea'"`, "bisect needs a query, whose results it compares between blocks")
	}
	r, err := a.Open()
	if err != nil {
		return err
	}
	t, err := history.Bisect(a.Ctx, r.Ledger(), c.String("good"), c.String("bad"), sql)
	if err != nil {
		return err
	}
	if a.JSON {
		j := jsonview.Bisect{Good: jsonview.ID(t.Good.ID), Bad: jsonview.ID(t.Bad.ID), Before: answerRecord(t.Before), After: answerRecord(t.After)}
		if !t.Same {
			j.Call, j.Transaction, j.Account = t.Call.Text, jsonview.ID(t.Call.Transaction), string(t.Call.Account)
			j.Block, j.Number, j.Time = jsonview.ID(t.Block.ID), uint64(t.Block.Number), jsonview.Time(time.UnixMilli(t.Block.Time))
		}
		return a.Emit(j)
	}
	if t.Same {
		a.Say("The result is the same at block #%d and at block #%d:", t.Good.Number, t.Bad.Number)
		if err := showAnswer(a, t.Before); err != nil {
			return err
		}
		a.Next("aergo bisect --good REV --bad REV, with a block where the result was different")
		return nil
	}
	id := t.Call.Transaction.Short()
	a.Say("The result changed with this call:")
	a.Columns([][]string{{"  " + id, human.Clean(t.Call.Text), a.Who(t.Call.Account), a.Date(time.UnixMilli(t.Block.Time)), fmt.Sprintf("block #%d %s", t.Block.Number, t.Block.ID.Short())}})
	a.Say("\nbefore")
	if err := showAnswer(a, t.Before); err != nil {
		return err
	}
	a.Say("\nafter")
	if err := showAnswer(a, t.After); err != nil {
		return err
	}
	a.Say("")
	a.Next("aergo show %s · to undo it: aergo revert --tx %s", id, id)
	return nil
}

// showAnswer prints the result of a query, or its error.
func showAnswer(a *command.Context, n history.Answer) error {
	if n.Refused != nil {
		a.Say("no result: %s", human.Clean(n.Refused.Error()))
		return nil
	}
	return a.PrintRows(n.Columns, n.Rows)
}

func answerRecord(n history.Answer) jsonview.Answered {
	j := jsonview.Answered{Columns: n.Columns, Rows: jsonview.Objects(n.Columns, n.Rows)}
	if n.Refused != nil {
		j.Refused = n.Refused.Error()
	}
	return j
}
