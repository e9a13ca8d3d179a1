package cli

import (
	"strconv"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
)

func (a *app) directoryLog(c *ucli.Context) error {
	limit := c.Int("limit")
	if limit < 0 || limit == 0 && c.IsSet("limit") {
		return usage(fault.InvalidFlagValue, "aergo dd log -n 5", "-n must be 1 or more")
	}
	r, err := a.open()
	if err != nil {
		return err
	}
	shown, left := 0, 0
	if limit == 0 && a.outTerminal && !a.json && !c.Bool("all") {
		left = longList
	}
	err = r.Ledger().DirectoryLog(a.ctx, 0, func(o dd.Entry) error {
		if limit > 0 && shown == limit {
			return errEnough
		}
		shown++
		if left > 0 && shown > left {
			a.say("… and more. To see all: aergo dd log --all")
			return errEnough
		}
		return a.showOperation(o)
	})
	return enough(err)
}

func (a *app) showOperation(o dd.Entry) error {
	if a.json {
		return a.emitLine(jsonview.OperationOf(o))
	}
	a.say("%s  %s  %s  %s  %s", a.paint("33", o.Block.Short()), "#"+strconv.FormatUint(o.Number, 10), a.date(o.Time), a.who(o.Account), clean(o.Text(a.who)))
	return nil
}
