package cli

import (
	"slices"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

func (a *app) banCommand() *ucli.Command {
	return &ucli.Command{
		Name: "ban", Usage: "neither ask nor answer an account", ArgsUsage: "[WHO]", Category: "trust", Action: a.inRepo(a.ban),
		Flags: []ucli.Flag{&ucli.BoolFlag{Name: "end", Usage: "answer WHO again"}},
	}
}

func (a *app) ban(c *ucli.Context, r *repo.Repository) error {
	list, err := gateway.Banned(r.Dir())
	if err != nil {
		return err
	}
	if c.NArg() == 0 {
		for _, who := range list {
			a.Say("%s", a.WhoFull(who))
		}
		return a.document(append([]objectstore.Account{}, list...))
	}
	who, err := a.accountOf(c.Args().First())
	if err != nil {
		return err
	}
	list = slices.DeleteFunc(list, func(known objectstore.Account) bool { return known == who })
	text := "This copy answers %s again."
	if !c.Bool("end") {
		list, text = append(list, who), "This copy neither asks nor answers %s."
	}
	if err := gateway.Ban(r.Dir(), list); err != nil {
		return err
	}
	if a.forwarded != nil && a.forwarded.Follower != nil {
		a.forwarded.Follower.Refresh()
	}
	a.Done(text, a.Who(who))
	state, err := r.Ledger().DD().Head()
	if err == nil && state.Public() && !c.Bool("end") {
		a.Say("  The ledger is public, so anybody can still read it without a key.")
	}
	return err
}
