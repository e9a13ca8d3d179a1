package ledger

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/personal"
	"github.com/aergo-git/aergo-git/internal/bft/lightclient"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Two kinds of accounts call actions although they may not write: callers, who have the role dd.Caller, and strangers, who call a
// contract that is open to anybody. If deploys are open, both can also deploy their personal contracts. This file says which of their transactions a block may have.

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
	deploys, err := isOpenDeploy(state, h)
	if err != nil {
		return false, err
	}
	if deploys && on.Name == string(branch.Main) {
		return true, checkOpenDeploy(state, on, h)
	}

	if stranger, err = state.IsStranger(h.Account, on.ID); err != nil {
		return false, err
	}
	bringsProof, err := isLinkProof(state, h)
	if err != nil {
		return false, err
	}
	checkForm := checkPlainCall
	if bringsProof {
		checkForm = checkReachesNoRows
	}
	if !stranger {
		err := dd.Decide(state, dd.Question{Account: h.Account, Right: dd.RightCall, Branch: on.ID})
		if IsDenial(err) {
			return false, denied
		}
		return false, cmp.Or(err, checkForm(h))
	}
	open, err1 := state.IsOpen(h.Contract, h.Owner())
	member, err2 := state.IsMember(h.Account)
	switch err := errors.Join(err1, err2); {
	case err != nil:
		return true, err
	case open, bringsProof:
		return true, cmp.Or(state.CheckRevokedAs(h.Account), checkForm(h), checkStrangerCall(on, h, at))
	case member: // only a member may see the accounts that this error names
		return true, denied
	case h.Kind == sqlcontract.KindDeploy:
		return true, explainNoDeploy(state, h)
	case h.Kind == sqlcontract.KindPatch:
		return true, fault.New(fault.PermissionDenied, "Ask an admin for the role writer.", "your account has no role, so it cannot revert or merge")
	}
	return true, fault.New(fault.PermissionDenied, "Ask an admin for the role caller or writer.", "your account has no role, and contract %s is not open to anybody", h.Contract)
}

// explainNoDeploy returns the refusal of a stranger's deploy.
func explainNoDeploy(state dd.State, h sqlcontract.Header) error {
	isOpen, err := state.HasOpenDeploys()
	if err != nil {
		return err
	}
	next := "Ask an admin for the role writer, or for: aergo grant deployer --to anybody"
	if isOpen {
		next = "Without a role, you can deploy only contracts whose names begin with " + personal.Prefix(h.Account) + ". For more, ask an admin for the role writer."
	}
	return fault.New(fault.PermissionDenied, next, "your account has no role, so it cannot deploy %s", h.Contract)
}

// isLinkProof reports whether a transaction brings a block of a linked ledger, and the engine takes that from everybody who may call. The
// link checks the proof, and does not trust its sender.
func isLinkProof(state dd.State, h sqlcontract.Header) (bool, error) {
	if h.Kind != sqlcontract.KindCall || h.Contract != sqlcontract.LinkContract || h.Action != "head" {
		return false, nil
	}
	engine, err := state.Engine()
	return engine >= lightclient.FollowingEngine, err
}

// isOpenDeploy reports whether a transaction deploys a personal contract of its signer, and the admins allow that to anybody.
func isOpenDeploy(state dd.State, h sqlcontract.Header) (bool, error) {
	if h.Kind != sqlcontract.KindDeploy || !personal.IsOf(h.Contract, h.Account) {
		return false, nil
	}
	return state.HasOpenDeploys()
}

// checkOpenDeploy bounds such a deploy like a stranger's call. It may expire later, because the ledger keeps its source anyway.
func checkOpenDeploy(state dd.State, on dd.Branch, h sqlcontract.Header) error {
	if err := state.CheckRevokedAs(h.Account); err != nil {
		return err
	}
	if err := checkReachesNoRows(h); err != nil {
		return err
	}
	if on.Price == nil {
		return errNoPrice()
	}
	return checkStrangerWork(h, sqlcontract.MaxOpenDeployGas)
}

// checkPlainCall refuses everything that could read or write rows in another way than through an action.
func checkPlainCall(h sqlcontract.Header) error {
	switch {
	case h.Kind != sqlcontract.KindCall:
		return errOnlyCalls("deploy, revert or merge")
	case sqlcontract.IsTyped(h.Action):
		return errOnlyCalls("run SQL statements")
	case sqlcontract.IsSystem(h.Contract):
		return errOnlyCalls("call system contracts")
	}
	return checkReachesNoRows(h)
}

// checkReachesNoRows refuses the fields of a header with which a signer could read or write rows.
func checkReachesNoRows(h sqlcontract.Header) error {
	testsRows := func(p sqlcontract.Precondition) bool { return p.Kind != sqlcontract.CodeIs }
	switch {
	case h.ProposedTo() != "":
		return errOnlyCalls("make proposals")
	case slices.ContainsFunc(h.Preconditions, testsRows):
		return errOnlyCalls("use preconditions on rows")
	}
	return nil
}

func errOnlyCalls(what string) error {
	return fault.New(fault.Restricted, "Call an action, or ask an admin for the role writer.", "your account may only call actions, so it cannot %s", what)
}

// checkStrangerCall bounds what a stranger's call can take from the ledger: memory, time and generated keys.
func checkStrangerCall(on dd.Branch, h sqlcontract.Header, at int64) error {
	switch {
	case on.Price == nil:
		return errNoPrice()
	case h.Expiry-at > maxStrangerLife.Milliseconds():
		return fault.New(fault.StrangerRefused, "Sign the call with an earlier expiry, and check your clock.", "a call of an account without a role must expire within 24 hours")
	}
	return checkStrangerWork(h, sqlcontract.DefaultGas)
}

func errNoPrice() error {
	return fault.New(fault.StrangerRefused, "An admin can set a price: aergo branch price main 1", "accounts without a role cannot call while main has no price")
}

// checkStrangerWork bounds the time and the generated keys of a stranger's transaction.
func checkStrangerWork(h sqlcontract.Header, maxGas uint64) error {
	switch {
	case h.GasLimit > maxGas:
		return fault.New(fault.StrangerRefused, "Give the call a lower gas limit.", "a call of an account without a role can have a gas limit of at most %d", maxGas)
	case !h.HasReservation():
		return nil
	}
	reserved, err := h.Reservation()
	if len(reserved.Spans) > 0 {
		return fault.New(fault.StrangerRefused, "Sign the call without reserved keys.", "an account without a role cannot choose the keys that its call generates")
	}
	return err
}

// IsOpen is the [sqlcontract.Block.IsOpen] of the newest directory.
func (r *Ledger) IsOpen(contract string, owner objectstore.Account) (bool, error) {
	directory, err := r.directory.Head()
	if err != nil {
		return false, err
	}
	return directory.IsOpen(contract, owner)
}

// DeploysOnlyPersonal reports whether an account may not write on a branch, but may deploy personal contracts there.
func (r *Ledger) DeploysOnlyPersonal(account objectstore.Account, name string) (bool, error) {
	directory, err := r.directory.Head()
	if err != nil {
		return false, err
	}
	isOpen, err := directory.HasOpenDeploys()
	if err != nil || !isOpen {
		return false, err
	}
	record, err := r.Record(name)
	if err != nil || record.Name != branch.Main {
		return false, err
	}
	err = dd.Decide(directory, Question(dd.RightWrite, account, record))
	if IsDenial(err) {
		return true, nil
	}
	return false, err
}
