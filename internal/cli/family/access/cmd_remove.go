package access

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/roles"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// RemoveCommand returns aergo remove for the ledgers of an organisation.
func RemoveCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "remove", Usage: "end all access of a person", ArgsUsage: "WHO", Category: "trust", Flags: []ucli.Flag{hosts.OnFlag("HOST/OWNER")},
		UpdatesTeam: true,
		Action:      orLocal(a, hosts.ChangingOrg(a, runRemove), localRemove),
		RunsLocally: namesHost,
		Description: `On a host, this ends the roles, teams and invitations of a person in all ledgers of the
organisation, and revokes the tokens whose secrets they were shown. Elsewhere it revokes their roles
in this ledger. It also ends their roles in the contracts that you or the team own, and names the
others. The admins get the contracts that the person owns. The person keeps what they have cloned.

On a host, an admin leaves by removing their own name. If they own a ledger or the organisation, its
other admins get it. Without the owner, two other admins run this command, one after the other. If
an owner cannot be removed from one of their ledgers, nothing changes.`,
	}
}

func runRemove(a *command.Context, c *ucli.Context, s hosts.HostSession) error {
	who := c.Args().First()
	if c.IsSet("on") && s.Name != "" {
		return fault.New(fault.InvalidArgument, "Name the organisation: --on "+s.Host.URL+"/"+s.Owner+". For one ledger, run in its clone: aergo revoke ROLE --from WHO", "remove ends the access to all ledgers of an organisation")
	}
	confirm := func(will hosting.Consequences) error { return confirmRemoval(a, who, s.Owner, will) }
	done, err := s.Remove(a.Ctx, s.Owner, who, confirm)
	if len(done) == 0 {
		return err
	}
	if err == nil {
		a.Done("%s is removed from all ledgers of %s.", who, s.Owner)
	}
	for _, line := range hosting.Summary(who, done) {
		a.Say("  %s", human.Clean(line))
	}
	return cmp.Or(a.Document(done), err)
}

// confirmRemoval names the tokens that a removal revokes, and asks before it revokes any or hands anything over.
func confirmRemoval(a *command.Context, who, owner string, will hosting.Consequences) error {
	if len(will.Tokens) > 0 {
		a.Warn("This revokes the tokens whose secrets %s has seen: %s.", who, human.Clean(strings.Join(will.Tokens, ", ")))
		a.Warn("  Their programs stop until another admin makes tokens with new names: aergo token new NAME")
	}
	switch {
	case will.HandsOver:
		question := fmt.Sprintf("Remove %s from %s, and give all that %[1]s owns to the other admins for good?", who, owner)
		return a.Confirm(question, "aergo remove "+human.ShellWord(who)+" --yes")
	case len(will.Tokens) > 0:
		return a.Confirm(fmt.Sprintf("Remove %s from %s?", who, owner), "aergo remove "+human.ShellWord(who)+" --yes")
	}
	return nil
}

func localRemove(a *command.Context, r *repo.Repository, who string, account objectstore.Account) error {
	if account == r.Ledger().Owner() || account == a.Account() {
		return fault.New(fault.InvalidArgument, "", "you cannot remove yourself or the owner of the ledger")
	}
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return err
	}
	isHeld, err := state.IsHeldByTeam(account)
	if err != nil {
		return err
	}
	grants, err := roles.GrantsOf(r, account)
	if err != nil {
		return err
	}
	held, err := hosting.HoldingsIn(a.Ctx, r, account)
	if err != nil {
		return err
	}
	if isHeld || len(grants)+len(held.Contracts) == 0 {
		return fault.New(fault.NoSuchEntry, "To list the roles: aergo dd show", "%s has no role in this ledger", who)
	}

	changes, isHandedOver, err := removalChanges(a, state, account, grants, held)
	if err != nil {
		return err
	}
	return revoking(a, r, account, func() error {
		if done, err := rights.Changes(a, r, changes); done || err != nil {
			return err
		}
		a.Done("%s has lost %s.", who, human.Plural(len(grants), "role"))
		if isHandedOver {
			a.Say("  %s", human.Clean(hosting.HandedOverText(who, "this ledger", held.Contracts)))
		}
		if err := endContractRoles(a, r, held.Revocable); err != nil {
			return err
		}
		a.Say("  %s", hosting.StillHeld(who, "this ledger"))
		return a.Document(map[string]any{"account": account})
	})
}

// removalChanges returns the changes that end the roles of an account. If it owns contracts, they hand it to the team, where one admin can.
func removalChanges(
	a *command.Context, state dd.State, account objectstore.Account, grants []dd.RoleRecord, held hosting.Holdings,
) (changes []dd.Change, isHandedOver bool, err error) {
	changes = slicesx.Map(grants, func(g dd.RoleRecord) dd.Change { return dd.Revoke(g.Grant()) })
	admins, err := state.Admins()
	if err != nil {
		return nil, false, err
	}
	decidesAlone := state.Threshold() == 1 && slices.Contains(admins, a.Account())
	if len(held.Contracts) == 0 || !decidesAlone {
		return changes, false, nil
	}

	handover, err := state.HandToTeam(account)
	if fault.Of(err) != nil {
		a.LeftUndone("The admins cannot take over the contracts of %s: %s", a.Who(account), human.Clean(err.Error()))
		return changes, false, nil
	}
	if err != nil {
		return nil, false, err
	}
	return append(changes, handover, dd.Grant{Role: dd.Writer, Pattern: "*", Account: account}), true, nil
}

// endContractRoles revokes the roles of the contracts that the user or the team owns. The command names those that remain.
func endContractRoles(a *command.Context, r *repo.Repository, grants []hosting.ContractGrant) error {
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return err
	}
	key, err := a.Key()
	if err != nil {
		return err
	}
	for _, g := range grants {
		isTeams, err := state.IsHeldByTeam(g.Owner)
		if err != nil {
			return err
		}
		if g.Owner != a.Account() && !isTeams {
			continue
		}

		_, err = sending.Sending(a, r).Call(a.Ctx, key, roles.ContractCall("revoke", g.Branch, g.Contract, g.Role, g.Account))
		if fault.Of(err) != nil {
			a.LeftUndone("The role %s of the contract %s cannot be revoked: %s", g.Role, g.Contract, human.Clean(err.Error()))
		} else if err != nil {
			return err
		}
	}
	return nil
}
