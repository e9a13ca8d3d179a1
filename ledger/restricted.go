package ledger

import (
	"bytes"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The checks of this file keep restricted accounts from reading hidden data by way of a transaction. Producers apply them when they
// admit one. They are no rules of consensus, because a producer can read everything anyway.

// CheckTransaction fails (AG0574) if read rules forbid its signer to run a transaction on a branch.
func (r *Ledger) CheckTransaction(on branch.Record, t sqlcontract.VerifiedTransaction) error {
	h := t.Header()
	if err := r.CheckHeader(on, h); err != nil {
		return err
	}
	if basis, _, err := t.Basis(); err != nil || len(basis.Rows) > 0 {
		return r.checkMayClone(h.Account, on)
	}
	return nil
}

// checkMayClone refuses a call whose basis names rows, unless its signer can read all rows of the branch.
func (r *Ledger) checkMayClone(account objectstore.Account, on branch.Record) error {
	const what = "send a call that depends on the rows of a clone"
	state, err := r.directory.Head()
	if err != nil {
		return err
	}
	reads, err1 := Reads(state, account, on)
	calls, err2 := state.TakesCallsOf(account) // otherwise it is refused for its missing role
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	if calls && !reads {
		return fault.New(fault.Restricted, "Make the call again.", "you may not read this branch, so you cannot %s", what)
	}
	return r.For(account).CheckUnrestricted(what)
}

// CheckHeader is the part of CheckTransaction that needs only the header.
func (r *Ledger) CheckHeader(on branch.Record, h sqlcontract.Header) error {
	switch {
	case h.Kind == sqlcontract.KindDeploy:
		return r.checkMayDeploy(h)
	case h.Kind == sqlcontract.KindPatch:
		return r.For(h.Account).CheckUnrestricted("revert")
	case slices.ContainsFunc(h.Preconditions, testsRow):
		return r.For(h.Account).CheckUnrestricted("use a precondition on a row")
	case h.ProposedTo() != "": // it would run with the rights of the contract's owner
		return r.For(h.Account).CheckUnrestricted("propose a change")
	}
	if err := r.checkStatements(h); err != nil || on.Name == branch.Main {
		return err
	}
	access, err := r.AccessOf(h.Account)
	if access == nil || err != nil {
		return err
	}
	state, err := r.HeadState(on.ID)
	if err != nil {
		return err
	}
	return r.checkAwayFromMain(access, state, h.Contract)
}

// checkMayDeploy refuses the deploy of an account that read rules restrict. A personal contract reaches only what anybody can.
func (r *Ledger) checkMayDeploy(h sqlcontract.Header) error {
	state, err := r.directory.Head()
	if err != nil {
		return err
	}
	isOpen, err := isOpenDeploy(state, h)
	if err != nil {
		return err
	}
	if isOpen {
		return checkReachesNoRows(h)
	}
	return r.For(h.Account).CheckUnrestricted("deploy")
}

func testsRow(p sqlcontract.Precondition) bool {
	return p.Kind == sqlcontract.RowIs || p.Kind == sqlcontract.RowAbsent
}

// CheckAction fails (AG0574) if read rules forbid the reader to run an action of a contract as caller. state is the state of
// revision. If revision is the name main, it may be an earlier one that a session still holds.
func (r *Ledger) CheckAction(revision string, state objectstore.Hash, caller objectstore.Account, contract string) error {
	access, err := r.Access()
	if access == nil || err != nil {
		return err
	}
	if caller != access.Account() {
		return access.Refuse("call an action as another account")
	}
	head, err := r.unfiltered().StateOf(string(branch.Main))
	if err != nil || state == head {
		return err
	}
	if revision == "" || revision == "HEAD" || revision == string(branch.Main) {
		if same, err := r.sameCodeAndRoles(state, head, caller); same || err != nil {
			return err
		}
	}
	return r.checkAwayFromMain(access, state, contract)
}

// sameCodeAndRoles reports whether two states have the same contracts, and give an account the same roles.
func (r *Ledger) sameCodeAndRoles(a, b objectstore.Hash, account objectstore.Account) (bool, error) {
	same := true
	for _, system := range []string{"aergo_contract", "aergo_role"} {
		prefix, err := wire.AppendKey(nil, system)
		if err != nil {
			return false, err
		}
		err = prolly.Diff(prolly.Load(r.nodes, a), prolly.Load(r.nodes, b), prefix, wire.KeyPrefixEnd(prefix), func(key, _, _ []byte) error {
			same = same && system == "aergo_role" && !bytes.Contains(key, []byte(account))
			return nil
		})
		if err != nil {
			return false, err
		}
	}
	return same, nil
}

// checkAwayFromMain refuses to run a contract with hidden data on a state other than main's head. A contract reads with its own
// rights, and that state may have code, roles or rows by which it tells more than it does today.
func (r *Ledger) checkAwayFromMain(access *sqlcontract.Access, state objectstore.Hash, contract string) error {
	tree, err := r.TreeOf(state)
	if err != nil {
		return err
	}
	defer tree.Close()
	if restricted, err := usesRestricted(access, tree, contract, nil); !restricted {
		return err
	}
	return fault.New(fault.Restricted, "Use the branch main. If you are in a transaction there, start it again.",
		"read rules hide data of %s from you, so you can call it and write to it only at the head of main", contract)
}
