package cli

import (
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// orLocal lets a command about an organisation also work in a ledger that no host produces, where local runs instead.
func (a *app) orLocal(c *ucli.Command, local func(*repo.Repository, string, objectstore.Account) error) *ucli.Command {
	onHost := c.Action
	c.Action = func(c *ucli.Context) error {
		if _, inLedger, err := a.originAddress(); err != nil {
			return err
		} else if !inLedger || c.IsSet("on") {
			return onHost(c)
		}
		r, err := a.open()
		switch {
		case err != nil:
			return err
		case a.hosted() && a.forwarded != nil:
			return fault.New(fault.InvalidArgument, "Name the organisation: --on HOST/OWNER", "aergo serve has this ledger open, and cannot act for you in the other ledgers of the host")
		case a.hosted():
			return onHost(c)
		}
		account, err := a.accountOf(c.Args().First())
		if err != nil {
			return err
		}
		return local(r, c.Args().First(), account)
	}
	return c
}

func (a *app) localAccess(r *repo.Repository, who string, account objectstore.Account) error {
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return err
	}
	here, err := hosting.AccessIn(state, r.Ledger().DD().Log(), account)
	if err != nil {
		return err
	}
	here.Place = "this ledger"
	return a.hosts().PrintAccess(who, here.Place, slices.DeleteFunc([]hosting.Access{here}, hosting.Access.IsEmpty))
}

// withContractRoles adds to the output of aergo access the roles that a person has in the contracts of this replica.
func (a *app) withContractRoles(c *ucli.Command) *ucli.Command {
	action := c.Action
	c.Action = func(c *ucli.Context) error {
		return a.extended(func() (any, error) {
			if err := action(c); err != nil || a.repo == nil || c.IsSet("on") {
				return nil, err
			}
			if err := a.refreshIfHosted(); err != nil {
				return nil, err
			}
			account, err := a.accountOf(c.Args().First())
			if err != nil {
				return nil, nil //nolint:nilerr // the person is only in other ledgers
			}
			if rules, err := a.repo.Ledger().AccessOf(account); err != nil {
				return nil, err
			} else if rules != nil {
				a.Say("In this ledger: restricted by read rules, so no role allows cloning, branching, proposing, approving or merging")
			}
			is, err := a.accessOf(a.repo, account)
			for _, role := range is.ContractRoles {
				a.Say("In this ledger: role %s of contract %s, on %s", role.Role, role.Contract, strings.Join(role.Branches, ", "))
			}
			return map[string]any{"contract_roles": is.ContractRoles}, err
		})
	}
	return c
}

func (a *app) localRemove(r *repo.Repository, who string, account objectstore.Account) error {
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

// grantsOf returns the roles of an account on branches.
func grantsOf(r *repo.Repository, account objectstore.Account) ([]dd.RoleRecord, error) {
	list, err := r.Ledger().Grants()
	return slices.DeleteFunc(list, func(g dd.RoleRecord) bool { return g.Account != account }), err
}
