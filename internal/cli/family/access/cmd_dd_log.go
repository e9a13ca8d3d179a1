package access

import (
	"strconv"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
)

func directoryLog(a *command.Context, c *ucli.Context) error {
	limit := c.Int("limit")
	if limit < 0 || limit == 0 && c.IsSet("limit") {
		return fault.New(fault.InvalidFlagValue, "aergo dd log -n 5", "-n must be 1 or more")
	}
	r, err := a.Open()
	if err != nil {
		return err
	}
	shown, left := 0, 0
	if limit == 0 && a.OutTerminal && !a.JSON && !c.Bool("all") {
		left = render.LongList
	}
	err = r.Ledger().DirectoryLog(a.Ctx, 0, func(o dd.Entry) error {
		if limit > 0 && shown == limit {
			return fault.ErrEnough
		}
		shown++
		if left > 0 && shown > left {
			a.Say("… and more. To see all: aergo dd log --all")
			return fault.ErrEnough
		}
		return showOperation(a, o)
	})
	return fault.Enough(err)
}

func showOperation(a *command.Context, o dd.Entry) error {
	if a.JSON {
		return a.EmitLine(jsonview.OperationOf(o))
	}
	a.Say("%s  %s  %s  %s  %s", a.Paint("33", o.Block.Short()), "#"+strconv.FormatUint(o.Number, 10), a.Date(o.Time), a.Who(o.Account), human.Clean(o.Text(a.Who)))
	a.SayMessage("", o.Message)
	return nil
}
