package access

import (
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// directoryProducer appoints the producer of the directory. A stand-by can appoint himself.
func directoryProducer(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	if strings.Contains(c.Args().First(), ",") {
		return directoryValidators(a, c, r)
	}
	if _, err := sending.TryFetchFirst(a); err != nil {
		return err
	}

	state, err := r.Ledger().DD().Head()
	if err != nil {
		return err
	}
	who := state.Producer()
	if c.NArg() > 0 {
		if who, err = a.AccountOf(c.Args().First()); err != nil {
			return err
		}
	}
	standbys, err := state.Standbys()
	if err != nil {
		return err
	}
	if slices.Contains(standbys, who) && !c.IsSet("standby") && !c.IsSet("after") {
		if key, as, err := rights.Standby(a, r, []objectstore.Account{who}); err != nil {
			return err
		} else if as == who {
			return rights.ChangeAndTellBy(a, r, key, as, dd.TakeDirectory{})
		}
	}
	if c.IsSet("standby") {
		if standbys, err = rights.NamedStandbys(a, c.StringSlice("standby")); err != nil {
			return err
		}
	} else {
		standbys = slices.DeleteFunc(slices.Clone(standbys), func(s objectstore.Account) bool { return s == who })
	}
	change, err := change.DirectoryProducer(r.Ledger(), who, standbys, c.String("after"))
	if err != nil {
		return err
	}
	return rights.ChangeAndTell(a, r, change)
}

// directoryValidators appoints the validators of the directory.
func directoryValidators(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	if c.IsSet("standby") || c.IsSet("after") {
		return fault.New(fault.InvalidFlagValue, "Leave the flag out, or name one producer.", "--standby and --after need a single producer, not a validator set")
	}
	validators, err := a.AccountsOf(strings.Split(c.Args().First(), ","))
	if err != nil {
		return err
	}
	change, err := change.DirectoryValidators(r.Ledger(), validators)
	if err != nil {
		return err
	}
	return rights.ChangeAndTell(a, r, change)
}
