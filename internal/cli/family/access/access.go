package access

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// orLocal lets a command about an organisation also work in a ledger that no host produces, where local runs instead.
func orLocal(a *command.Context, onHost ucli.ActionFunc, local func(*command.Context, *repo.Repository, string, objectstore.Account) error) ucli.ActionFunc {
	return func(c *ucli.Context) error {
		if _, inLedger, err := hosts.OriginAddress(a); err != nil {
			return err
		} else if !inLedger || c.IsSet("on") {
			return onHost(c)
		}
		r, err := a.Open()
		switch {
		case err != nil:
			return err
		case places.Hosted(a) && a.Forwarded != nil:
			return fault.New(fault.InvalidArgument, "Name the organisation: --on HOST/OWNER", "aergo serve has this ledger open, and cannot act for you in the other ledgers of the host")
		case places.Hosted(a):
			return onHost(c)
		}
		account, err := a.AccountOf(c.Args().First())
		if err != nil {
			return err
		}
		return local(a, r, c.Args().First(), account)
	}
}

// namesHost is the RunsLocally of such a command. With --on it needs no repository.
func namesHost(c *ucli.Context) bool { return c.IsSet("on") }

// accessHere returns all that an account has in the open ledger.
func accessHere(a *command.Context, r *repo.Repository, account objectstore.Account) (hosting.Access, error) {
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return hosting.Access{}, err
	}
	access, err := hosting.AccessIn(state, r.Ledger().DD().Log(), account)
	if err != nil {
		return access, err
	}

	access.Place = "this ledger"
	if access.HandedOver {
		return access, nil
	}
	access.Holdings, err = hosting.HoldingsIn(a.Ctx, r, account)
	access.Revocable = nil
	return access, err
}
