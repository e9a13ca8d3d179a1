package server

import (
	"slices"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

func BanCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "ban", Usage: "block an account on this server", ArgsUsage: "[WHO]", Category: "trust", Action: a.InRepo(runBan),
		Flags: []ucli.Flag{&ucli.BoolFlag{Name: "end", Usage: "unblock WHO"}},
		Description: `Bans WHO: a name, key or account. This server responds to a banned account as if the ledger did not
exist, and never connects to it. Without WHO, the command lists the bans. To remove read access on
all replicas, use aergo revoke.`,
	}
}

func runBan(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	list, err := gateway.Banned(r.Dir())
	if err != nil {
		return err
	}
	if c.NArg() == 0 {
		for _, who := range list {
			a.Say("%s", a.WhoFull(who))
		}
		return a.Document(append([]objectstore.Account{}, list...))
	}
	who, err := a.AccountOf(c.Args().First())
	if err != nil {
		return err
	}
	list = slices.DeleteFunc(list, func(known objectstore.Account) bool { return known == who })
	text := "This replica no longer blocks %s."
	if !c.Bool("end") {
		list, text = append(list, who), "This replica now blocks %s: it refuses requests from that account, and does not connect to it."
	}
	if err := gateway.Ban(r.Dir(), list); err != nil {
		return err
	}
	if a.Forwarded != nil && a.Forwarded.Follower != nil {
		a.Forwarded.Follower.Refresh()
	}
	a.Done(text, a.Who(who))
	state, err := r.Ledger().DD().Head()
	if err == nil && state.Public() && !c.Bool("end") {
		a.Say("  The ledger is public, so anybody can still read it without a key.")
	}
	return err
}
