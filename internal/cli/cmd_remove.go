package cli

import (
	"cmp"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// removeCommand returns aergo remove for the ledgers of an organisation.
func removeCommand(a *app) *cmdline.Command {
	return &cmdline.Command{
		Name: "remove", Usage: "end all access of a person", ArgsUsage: "WHO", Category: "trust", Flags: []ucli.Flag{onFlag("HOST/OWNER")},
		UpdatesTeam: true,
		Action:      a.orLocal(a.inHostSession(runRemove), localRemove),
		RunsLocally: namesHost,
		Description: `On a host, this ends the roles, teams and invitations of a person in all ledgers of the
organisation, and revokes the tokens whose secrets they were shown. Elsewhere it revokes their roles
in this ledger. They keep what they have cloned.`,
	}
}

func runRemove(a *app, c *ucli.Context, s hostSession) error {
	who := c.Args().First()
	if c.IsSet("on") && s.Name != "" {
		return fault.New(fault.InvalidArgument, "Name the organisation: --on "+s.Host.URL+"/"+s.Owner+". For one ledger, run in its clone: aergo revoke ROLE --from WHO", "remove ends the access to all ledgers of an organisation")
	}
	done, err := s.Remove(a.ctx, s.Owner, who)
	if len(done) == 0 {
		return err
	}
	if err == nil {
		a.Done("%s is removed from all ledgers of %s.", who, s.Owner)
	}
	for _, line := range hosting.Summary(who, done) {
		a.Say("  %s", human.Clean(line))
	}
	return cmp.Or(a.document(done), err)
}

func localRemove(a *app, r *repo.Repository, who string, account objectstore.Account) error {
	grants, err := grantsOf(r, account)
	switch {
	case err != nil:
		return err
	case account == r.Ledger().Owner() || account == a.account():
		return fault.New(fault.InvalidArgument, "", "you cannot remove yourself or the owner of the ledger")
	case len(grants) == 0:
		return fault.New(fault.NoSuchEntry, "To list the roles: aergo dd show", "%s has no role in this ledger", who)
	}
	return a.revoking(r, account, func() error {
		if done, err := a.changes(r, slicesx.Map(grants, func(g dd.RoleRecord) dd.Change { return dd.Revoke(g.Grant()) })); done || err != nil {
			return err
		}
		a.Done("%s has lost %s.", who, human.Plural(len(grants), "role"))
		a.Say("  %s", hosting.StillHeld(who, "this ledger"))
		return a.document(map[string]any{"account": account})
	})
}
