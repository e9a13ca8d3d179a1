package ledger

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Two kinds of accounts call actions although they may not write: callers, who have the role dd.Caller, and strangers, who call a
// contract that is open to anybody. This file says which of their transactions a block may have.

const (
	// maxStrangerLife is how long after its block a stranger's call may expire. The state remembers the call until then.
	maxStrangerLife = 24 * time.Hour
	// StrangerLife is the validity with which a stranger signs a call. It leaves room for a wrong clock.
	StrangerLife = maxStrangerLife / 2
)

// AdmitsCalls returns the check for the transactions whose accounts Admits or MayRun have denied. As in Admits, a merge into an
// unregistered branch takes what main would take.
func AdmitsCalls(state dd.State, id branch.ID, merging bool) sqlcontract.CallCheck {
	return func(h sqlcontract.Header, keys []byte, at int64, denied error) (stranger bool, err error) {
		if !fault.Is(denied, fault.PermissionDenied) {
			return false, denied
		}
		on, registered, err := state.Branch(id)
		if err == nil && !registered && merging {
			on, registered, err = state.BranchNamed(string(branch.Main))
		}
		if err != nil || !registered {
			return false, cmp.Or(err, denied)
		}
		if stranger, err = checkCall(state, on, h, at, denied); err != nil {
			return false, err
		}
		return stranger, MaySign(state, h.Account, keys)
	}
}

func checkCall(state dd.State, on dd.Branch, h sqlcontract.Header, at int64, denied error) (stranger bool, err error) {
	if stranger, err = state.IsStranger(h.Account, on.ID); err != nil {
		return false, err
	}
	if !stranger {
		err := dd.Decide(state, dd.Question{Account: h.Account, Right: dd.RightCall, Branch: on.ID})
		if IsDenial(err) {
			return false, denied
		}
		return false, cmp.Or(err, checkPlainCall(h))
	}
	open, err1 := state.IsOpen(h.Contract, h.Owner())
	member, err2 := state.IsMember(h.Account)
	switch err := errors.Join(err1, err2); {
	case err != nil:
		return true, err
	case open:
		return true, cmp.Or(state.CheckRevokedAs(h.Account), checkPlainCall(h), checkStrangerCall(on, h, at))
	case member: // only a member may see the accounts that this error names
		return true, denied
	}
	return true, fault.New(fault.PermissionDenied, "Ask an admin for the role caller or writer.", "your account has no role, and contract %s is not open to anybody", h.Contract)
}

// checkPlainCall refuses everything that could read or write rows in another way than through an action.
func checkPlainCall(h sqlcontract.Header) error {
	testsRows := func(p sqlcontract.Precondition) bool { return p.Kind != sqlcontract.CodeIs }
	var what string
	switch {
	case h.Kind != sqlcontract.KindCall:
		what = "deploy, revert or merge"
	case sqlcontract.IsTyped(h.Action):
		what = "run SQL statements"
	case sqlcontract.IsSystem(h.Contract):
		what = "call system contracts"
	case h.ProposedTo() != "":
		what = "make proposals"
	case slices.ContainsFunc(h.Preconditions, testsRows):
		what = "use preconditions on rows"
	default:
		return nil
	}
	return fault.New(fault.Restricted, "Call an action, or ask an admin for the role writer.", "your account may only call actions, so it cannot %s", what)
}

// checkStrangerCall bounds what a stranger's call can take from the ledger: memory, time and generated keys.
func checkStrangerCall(on dd.Branch, h sqlcontract.Header, at int64) error {
	switch {
	case on.Price == nil:
		return fault.New(fault.StrangerRefused, "An admin can set a price: aergo branch price main 1", "accounts without a role cannot call while main has no price")
	case h.Expiry-at > maxStrangerLife.Milliseconds():
		return fault.New(fault.StrangerRefused, "Sign the call with an earlier expiry, and check your clock.", "a call of an account without a role must expire within 24 hours")
	case h.GasLimit > sqlcontract.DefaultGas:
		return fault.New(fault.StrangerRefused, "Give the call a lower gas limit.", "a call of an account without a role can have a gas limit of at most %d", sqlcontract.DefaultGas)
	case !h.HasReservation():
		return nil
	}
	reserved, err := h.Reservation()
	if len(reserved.Spans) > 0 {
		return fault.New(fault.StrangerRefused, "Sign the call without reserved keys.", "an account without a role cannot choose the keys that its call generates")
	}
	return err
}
