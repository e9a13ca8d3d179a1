package access

import (
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// anybody stands for all accounts in grant and revoke of the role caller.
const anybody = "anybody"

// changeOpening opens a contract to anybody, or closes it.
func changeOpening(a *command.Context, open bool, contract, on string) error {
	const main = string(branch.Main)
	form := "aergo revoke caller --from anybody --contract NAME"
	if open {
		form = "aergo grant caller --to anybody --contract NAME"
	}
	switch {
	case contract == "":
		return fault.New(fault.InvalidArgument, form, "contracts are opened to anybody, and closed, one by one")
	case sqlcontract.IsSystem(contract):
		return fault.New(fault.InvalidArgument, "Name one of your own contracts.", "%s is a system contract, which cannot be open to anybody", contract)
	case on != "" && on != main:
		return fault.New(fault.InvalidArgument, form, "only contracts on main can be open to anybody")
	}
	r, err := sending.OpenCurrent(a)
	if err != nil {
		return err
	}
	change := dd.OpenContract{Contract: contract}
	var queries []string
	if open {
		c, info, err := r.Ledger().Contract(main, contract)
		if err != nil {
			return err
		}
		change.Owner = info.Owner
		for _, action := range c.Actions {
			if action.ReadOnly && action.Visibility == sqlcontract.Public {
				queries = append(queries, action.Name)
			}
		}
	}
	if done, err := rights.Change(a, r, change); done || err != nil {
		return err
	}
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return err
	}
	if coin, _ := state.Coin(); open {
		a.Done("Anybody can call the PUBLIC actions of %s on main.", contract)
		if len(queries) > 0 {
			a.Say("  So anybody can read the results of %s.", strings.Join(queries, ", "))
		}
		a.Say("  Callers pay the fees. To pay for them: aergo call %s.sponsor account=anybody amount=N", coin)
	} else {
		a.Done("Only accounts with a role can call %s.", contract)
	}
	return a.Document(jsonview.RoleChange{Role: string(dd.Caller), Account: anybody, Branches: main, Granted: open, Contract: contract})
}

// deployer is the role with which grant and revoke open and close deploys. Only anybody can have it.
const deployer = "deployer"

// changeOpenDeploys lets anybody deploy personal contracts, or ends that.
func changeOpenDeploys(a *command.Context, open bool, who, on string) error {
	const main = string(branch.Main)
	if who != anybody || on != "" && on != main {
		return fault.New(fault.InvalidArgument, "A single account deploys with the role writer. For all: aergo grant deployer --to anybody",
			"the role deployer is only for anybody, and only on main")
	}
	r, err := sending.OpenCurrent(a)
	if err != nil {
		return err
	}
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return err
	}
	if open {
		err = openDeploys(a, state)
	} else {
		err = closeDeploys(a, state)
	}
	if err != nil {
		return err
	}
	return a.Document(jsonview.RoleChange{
		Role:     deployer,
		Account:  anybody,
		Branches: main,
		Granted:  open,
	})
}

func openDeploys(a *command.Context, state dd.State) error {
	changes, err := state.MissingForOpenDeploys()
	if err != nil {
		return err
	}
	if len(changes) == 0 {
		return fault.New(fault.NoChange, "", "anybody can deploy already")
	}
	if _, raisesEngine := changes[0].(dd.SetEngine); raisesEngine {
		a.Say("The ledger gets engine 3, for good.")
		if err := a.Confirm("Continue?", "aergo grant deployer --to anybody --yes"); err != nil {
			return err
		}
	}
	if err := rights.ChangeAll(a, changes); err != nil {
		return err
	}
	a.Done("Anybody can deploy personal contracts on main, and call those of others.")
	a.Say("  They pay the fees, and their contracts can use only those that are open to anybody.")
	return nil
}

func closeDeploys(a *command.Context, state dd.State) error {
	isOpen, err := state.HasOpenDeploys()
	if err != nil {
		return err
	}
	if !isOpen {
		return fault.New(fault.NoChange, "", "deploys are not open to anybody")
	}
	if err := rights.ChangeAll(a, []dd.Change{dd.CloseDeploys()}); err != nil {
		return err
	}
	a.Done("Only accounts with a role can deploy, or call personal contracts.")
	a.Say("  To keep one open: aergo grant caller --to anybody --contract NAME")
	return nil
}
