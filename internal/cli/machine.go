package cli

import (
	"errors"
	"os"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/repo"
)

// serverDown replaces the advice to ask the producers of a branch if this copy is one of them, and only lacks its server.
func (a *app) serverDown(err error) error {
	name, together := errors.AsType[ledger.Together](err)
	if !together || a.forwarded != nil || a.repo == nil {
		return err
	}
	if _, e := os.Stat(metadir.Path(a.repo.Dir(), "machine")); e != nil { // MachineKey would make one
		return err
	}
	key, e := repo.MachineKey(a.repo.Dir())
	if e != nil {
		return err
	}
	machine, e := a.repo.Ledger().AccountFor(key)
	b, e2 := a.branchNamed(a.repo, string(name))
	if e != nil || e2 != nil || b.Protection == nil || !slices.Contains(b.Protection.Council, machine) {
		return err
	}
	return fault.New(fault.OutcomeUnknown, "Start the server: aergo serve. Then run the command again.", "this copy is one of the producers of %s, but its server does not run. Nothing was stored", string(name))
}

// appointMachine appoints the key of a repository's folder to make the blocks that the user's key
// makes now. done is true if others must sign first.
func (a *app) appointMachine(dir string) (done bool, err error) {
	machine, err := repo.MachineKey(dir)
	if err != nil {
		return false, err
	}
	r, err := a.open()
	if err != nil {
		return false, err
	}
	descriptor, _, err := keys.Descriptor(keys.PublicLine(machine, ""))
	if err != nil {
		return false, err
	}
	list, err := change.Appoint(r.Ledger(), a.account(), descriptor)
	if err != nil {
		return false, err
	}
	if len(list) == 0 {
		return false, nil
	}
	a.plan(list)
	a.Say("  Your key signs what you do, and can stay elsewhere.")
	if err := a.confirm("Appoint this machine?", "aergo serve --appoint --yes"); err != nil {
		return false, err
	}
	return a.changes(r, list)
}

// dismissMachine appoints the user's key to make the blocks again.
func (a *app) dismissMachine(dir string) error {
	machine, err := repo.MachineKey(dir)
	if err != nil {
		return err
	}
	r, err := a.open()
	if err != nil {
		return err
	}
	list, err := change.Dismiss(r.Ledger(), keys.Account(machine), a.account())
	if err != nil {
		return err
	}
	if len(list) == 0 {
		return fault.New(fault.NoChange, "", "this machine does not make any blocks")
	}
	a.plan(list)
	if err := a.confirm("Make these blocks with your key again?", "aergo serve --revoke --yes"); err != nil {
		return err
	}
	done, err := a.changes(r, list)
	if err == nil && !done {
		a.Done("Your key makes the blocks again.")
	}
	return err
}

// plan prints for which branches the changes appoint another producer.
func (a *app) plan(list []dd.Change) {
	var names []string
	for _, c := range list {
		switch c := c.(type) {
		case dd.BeginEpoch:
			if b, err := a.repo.Ledger().BranchByID(c.Branch); err == nil {
				names = append(names, "branch "+string(b.Name))
			}
		case dd.SetProducer:
			names = append(names, "the directory")
		}
	}
	slices.Sort(names)
	a.Say("Another key will make the blocks of %s.", strings.Join(names, ", "))
}

// changes makes several changes of the directory, one after another. If others must sign a change
// first, it stops and returns done.
func (a *app) changes(r *repo.Repository, list []dd.Change) (done bool, err error) {
	for _, c := range list {
		if done, err := a.change(r, c); done || err != nil {
			return done, err
		}
	}
	return false, nil
}
