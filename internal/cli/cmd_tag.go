package cli

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/repo"
)

func (a *app) tagCommand() *ucli.Command {
	return &ucli.Command{
		Name: "tag", Usage: "list tags, or tag a block", ArgsUsage: "[NAME [REV]]", Category: "history",
		Flags:  []ucli.Flag{&ucli.StringFlag{Name: "message", Aliases: []string{"m"}, Usage: "add the message `TEXT`"}},
		Action: a.inRepo(a.tag),
	}
}

func (a *app) tag(c *ucli.Context, r *repo.Repository) error {
	if c.NArg() > 0 {
		name := c.Args().First()
		change, err := change.Tag(r.Ledger(), name, c.Args().Get(1), c.String("message"))
		if err != nil {
			return err
		}
		if done, err := a.change(r, change); done || err != nil {
			return err
		}
		t, err := r.Ledger().Tag(name)
		if err != nil {
			return err
		}
		a.Done("Tag %s at block %s.", t.Name, t.Block.Short())
		return a.document(jsonview.TagOf(t))
	}
	if c.IsSet("message") {
		return fault.New(fault.InvalidArgument, "aergo tag NAME -m TEXT", "the name of the tag is missing")
	}
	if err := a.nothingToSign(); err != nil {
		return err
	}
	tags, err := r.Ledger().Tags()
	if err != nil {
		return err
	}
	list := make([]jsonview.Tag, len(tags))
	var lines [][]string
	for i, t := range tags {
		list[i] = jsonview.TagOf(t)
		lines = append(lines, []string{human.Clean(t.Name), t.Block.Short(), a.Date(t.Time), a.Who(t.Tagger), human.Clean(t.Message)})
	}
	a.Columns(lines)
	return a.document(list)
}
