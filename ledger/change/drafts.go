package change

import (
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// MayDeleteForOthers fails unless a push of an account may delete or rename the branch with a descriptor: it is unregistered, and the
// account has created it or is an admin of its name in l. name is only for the error.
func MayDeleteForOthers(l *ledger.Ledger, state dd.State, account objectstore.Account, descriptor []byte, name string) error {
	d, err := branch.DecodeDescriptor(descriptor)
	if err != nil {
		return fault.New(fault.ProtocolViolation, "Try again.", "the branch is not valid: %w", err)
	}
	id := objectstore.Sum(objectstore.KindBranch, descriptor)
	_, isRegistered, err := state.Branch(id)
	if err != nil {
		return err
	}
	if isRegistered {
		return fault.New(fault.BranchLocked, "Run aergo branch -d "+name+" or aergo branch -m "+name+" NEW, and then aergo push.",
			"branch %s is registered, so only a change of the directory deletes or renames it", name)
	}
	if account == d.Creator {
		return nil
	}

	here, err := l.BranchByID(id) // the name that the pusher claims proves nothing
	if errors.Is(err, objectstore.ErrNotFound) {
		here.Name, err = "*", nil
	}
	if err != nil {
		return err
	}
	err = dd.Decide(state, dd.Question{Account: account, Right: dd.RightAdmin, Name: string(here.Name)})
	if ledger.IsDenial(err) {
		return fault.New(fault.PermissionDenied, "Ask its creator, or an admin.", "you may not delete or rename branch %s", name)
	}
	return err
}
