package cli

import (
	"strconv"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/repo"
)

// rootCommands are the sub-verbs of aergo dd for root matters and for anchors.
func (a *app) rootCommands() []*ucli.Command {
	return []*ucli.Command{
		{
			Name: "threshold", Usage: "set how many admins must sign a multi-admin operation", ArgsUsage: "N", Action: a.threshold,
		},
		{
			Name: "engine", Usage: "upgrade the engine of the ledger", ArgsUsage: "N", Action: a.setEngine,
		},
		{
			Name: "producer", Usage: "appoint the producer of the directory and its standbys, or its validators", ArgsUsage: "[WHO]", Action: a.inRepo(a.directoryProducer),
			Flags: []ucli.Flag{&ucli.StringSliceFlag{Name: "standby", Usage: "make `WHO` a standby, who may take over; may be repeated (default: no standby)"}, &ucli.StringFlag{Name: "after", Usage: "continue after directory block `BLOCK`, and drop the blocks after it"}},
		},
		{
			Name: "anchor", Usage: "record a branch's head in the directory, so that its history cannot be rewritten", ArgsUsage: "[BRANCH]", Action: a.inRepo(a.anchorBranch),
		},
		{
			Name: "resolve", Usage: "choose one of two heads that were published with the same sequence number", ArgsUsage: "BRANCH BLOCK", Action: a.inRepo(a.resolveHeads),
		},
	}
}

func (a *app) threshold(c *ucli.Context) error {
	n, err := strconv.ParseUint(c.Args().First(), 10, 8)
	if err != nil {
		return fault.New(fault.InvalidFlagValue, "aergo dd threshold 2", "the threshold must be a number of admins, not %q", c.Args().First())
	}
	r, err := a.open()
	if err != nil {
		return err
	}
	return a.changeAndTell(r, dd.SetThreshold{Threshold: n})
}

func (a *app) setEngine(c *ucli.Context) error {
	n, err := strconv.ParseUint(c.Args().First(), 10, 53)
	if err != nil {
		return fault.New(fault.InvalidFlagValue, "aergo help dd engine", "the engine must be a number, not %q", c.Args().First())
	}
	r, err := a.open()
	if err != nil {
		return err
	}
	return a.changeAndTell(r, dd.SetEngine{Engine: n})
}

func (a *app) anchorBranch(c *ucli.Context, r *repo.Repository) error {
	b, err := a.branchNamed(r, c.Args().First())
	if err != nil {
		return err
	}
	change, err := change.Anchor(r.Ledger(), b.Name)
	if err != nil {
		return err
	}
	return a.changeAndTell(r, change)
}

func (a *app) resolveHeads(c *ucli.Context, r *repo.Repository) error {
	change, err := change.Resolution(r.Ledger(), c.Args().Get(0), c.Args().Get(1))
	if err != nil {
		return a.branchError(r, c.Args().First(), err)
	}
	return a.changeAndTell(r, change)
}
