package server

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/repo"
)

// appointMachine appoints the key of a repository's folder to make the blocks that the user's key
// makes now. done is true if others must sign first.
func appointMachine(a *command.Context, dir string) (done bool, err error) {
	machine, err := repo.MachineKey(dir)
	if err != nil {
		return false, err
	}
	r, err := a.Open()
	if err != nil {
		return false, err
	}
	descriptor, _, err := keys.Descriptor(keys.PublicLine(machine, ""))
	if err != nil {
		return false, err
	}
	list, err := change.Appoint(r.Ledger(), a.Account(), descriptor)
	if err != nil {
		return false, err
	}
	if len(list) == 0 {
		return false, nil
	}
	servingPlan(a, list)
	a.Say("  Your own key still signs your calls, and does not need to be on this machine.")
	if err := a.Confirm("Make this machine the producer?", "aergo serve --appoint --yes"); err != nil {
		return false, err
	}
	return rights.Changes(a, r, list)
}

// dismissMachine appoints the user's key to make the blocks again.
func dismissMachine(a *command.Context, dir string) error {
	machine, err := repo.MachineKey(dir)
	if err != nil {
		return err
	}
	r, err := a.Open()
	if err != nil {
		return err
	}
	list, err := change.Dismiss(r.Ledger(), keys.Account(machine), a.Account())
	if err != nil {
		return err
	}
	if len(list) == 0 {
		return fault.New(fault.NoChange, "", "this machine is not the producer of any branch or of the directory (the ledger's record of rights), so there is no appointment to end")
	}
	servingPlan(a, list)
	if err := a.Confirm("Make these blocks with your key again?", "aergo serve --revoke --yes"); err != nil {
		return err
	}
	done, err := rights.Changes(a, r, list)
	if err == nil && !done {
		a.Done("Your key makes the blocks again.")
	}
	return err
}

// servingPlan prints for which branches the changes appoint another producer.
func servingPlan(a *command.Context, list []dd.Change) {
	var names []string
	for _, c := range list {
		switch c := c.(type) {
		case dd.BeginEpoch:
			if b, err := a.Repo.Ledger().BranchByID(c.Branch); err == nil {
				names = append(names, "branch "+string(b.Name))
			}
		case dd.SetProducer:
			names = append(names, "the directory")
		}
	}
	slices.Sort(names)
	a.Say("Another key will make the blocks of %s.", strings.Join(names, ", "))
}
