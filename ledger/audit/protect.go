package audit

import (
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// KeepsInvariants tells whether deploys on a branch must keep the INVARIANTs. state is the state of
// the directory that the block of the deploy names.
func KeepsInvariants(state dd.State, id branch.ID) (bool, error) {
	p, err := state.Protection(id)
	return err == nil && p != nil && p.Invariants, err
}

// Guard checks the record of a merge or cherry-pick against the protection of its branch: the kind
// of the merge and the approvals. state is the state of the directory that the block names.
func Guard(state dd.State, b branch.Header, rec branch.MergeRecord) error {
	asks, err := AskedBy(state, b, rec)
	if err != nil {
		return err
	}
	known, _, err := state.Branch(b.Branch)
	if err != nil {
		return err
	}
	if err := GuardKind(known, rec.Kind); err != nil {
		return err
	}
	need := uint64(0)
	if known.Protection != nil {
		need = known.Protection.Approvals
	}
	if need == 0 {
		if len(rec.Approvals) > 0 {
			return errors.New("its merge record has approvals, but the branch needs none")
		}
		return nil
	}
	approvals, err := ApprovalsIn(state.Ledger(), b.Branch, rec)
	if err != nil {
		return err
	}
	for _, a := range approvals {
		if a.Approval.Account == asks {
			return fmt.Errorf("its merge record has an approval by %s, which is not valid because the same account makes the merge", asks)
		}
		if err := dd.VerifyApproval(state, a); err != nil {
			return err
		}
	}
	if n := uint64(len(rec.Approvals)); n < need { // the accounts are in ascending order, so none appears twice
		return fault.New(fault.ApprovalsMissing, "", "a merge into branch %s needs %d approvals, but its merge record has %d, so the merge is not valid", known.Name, need, n)
	}
	return nil
}

// ApprovalsIn returns the approvals in the record of a merge into a branch, as they were signed. It does not verify them.
func ApprovalsIn(ledgerID objectstore.Hash, into branch.ID, rec branch.MergeRecord) ([]dd.SignedApproval, error) {
	seen, err := rec.Reviews()
	if err != nil {
		return nil, err
	}
	var list []dd.SignedApproval
	for i, a := range rec.Approvals {
		list = append(list, dd.SignedApproval{Seal: a.Seal, Approval: dd.Approval{
			Version: 1, Ledger: ledgerID, Branch: into, Source: rec.AskedFor(), Account: a.Account, Created: a.Created,
			Target: seen[i].Target, Request: seen[i].Request, Effect: seen[i].Effect}})
	}
	return list, nil
}

// AskedBy returns the account that decided about a merge or cherry-pick. This is the producer. If the producer is a machine or
// one of several, it is the account whose request is in the merge record.
func AskedBy(state dd.State, b branch.Header, rec branch.MergeRecord) (objectstore.Account, error) {
	machine, err := state.IsMachine(b.Producer)
	if err != nil {
		return "", err
	}
	if !machine && b.Round == 0 {
		if len(rec.Request)+len(rec.RequestSeal) > 0 {
			err = errors.New("its merge record has a request, although its producer does not have the role machine")
		}
		return b.Producer, err
	}
	m, err := request.VerifyMerging(state, rec.Request, rec.RequestSeal)
	if err != nil {
		return "", err
	}
	same := m.Source == rec.AskedFor() && m.ByCell == (rec.Kind == branch.Consistent) && m.Strict == rec.Strict && len(m.Picks) == 0
	if rec.Kind == branch.Picked {
		// With several producers, other calls may come first. The request still counts only once, because no transaction runs
		// twice.
		same = (m.Target == b.Parents[0] || b.Round > 0 && slices.ContainsFunc(rec.Verdicts, func(v branch.Verdict) bool { return v.Code == branch.Included })) && slices.EqualFunc(m.Picks, rec.Verdicts, func(id objectstore.Hash, v branch.Verdict) bool { return id == v.Transaction })
	}
	if !m.ByCell && m.Message != "" && m.Message != rec.Message() {
		same = false
	}
	if !same || m.Branch != b.Branch || b.Time > m.Created+dd.MaxOperationLife {
		return "", errors.New("it differs from the request in its merge record")
	}
	return m.Account, nil
}

// GuardKind checks that a protected branch accepts this kind of merge or cherry-pick.
func GuardKind(known dd.Branch, kind branch.MergeKind) error {
	p := known.Protection
	switch {
	case p == nil:
		return nil
	case kind == branch.Picked:
		if p.Approvals > 0 {
			return fault.New(fault.FastForwardForbidden, "Cherry-pick on a new branch (aergo switch -c NAME), and merge that branch after its approval.", "branch %s does not allow cherry-picks, because its merges need %d approvals", known.Name, p.Approvals)
		}
	case known.Policy != "" && kind.String() != known.Policy:
		return fault.New(fault.WrongMergeKind, "Leave the flag out, or ask an admin to change the rule: aergo branch protect "+known.Name+" --merge "+kind.String(),
			"the protected branch %s allows only merges of the kind %s, and this merge is %s", known.Name, known.Policy, kind)
	}
	return nil
}

// guarded checks the merge record of a block, if it has one.
func (v *run) guarded(b branch.Block, state dd.State) error {
	if b.MergeRecord.IsZero() {
		return nil
	}
	rec, err := branch.ReadMergeRecord(v.r.Store(), b.MergeRecord)
	if err != nil {
		return err
	}
	if err := rec.CheckHeader(b.Header); err != nil {
		return err
	}
	v.report.Signatures += len(rec.Approvals)
	if err := unrevokedRecord(v.verified[b.Ledger], state, b, rec, v.within(b.ID)); err != nil {
		return err
	}
	return Guard(state, b.Header, rec)
}

func (v *run) deploys(b branch.Block) (bool, error) {
	leaves, err := v.history.Leaves(b, objectstore.KindTransactionList)
	if err != nil {
		return false, err
	}
	for _, l := range leaves {
		h, err := sqlcontract.DecodeHeader(l.Data)
		if err != nil || h.Kind == sqlcontract.KindDeploy {
			return err == nil, err
		}
	}
	return false, nil
}

// since checks a block on a protected branch that is newer than the start of the protection. The
// block must have been made on the branch. If it is a merge, a cherry-pick or a deploy about which
// the protection has rules, it must name a directory block with the protection.
func (v *run) since(p dd.Protection, b branch.Block, rec branch.Record) error {
	if b.Branch != rec.ID {
		return fault.New(fault.FastForwardForbidden, "", "the block was made on another branch, but branch %s is protected since block %s and takes blocks of other branches only by a merge", rec.Name, p.From.Short())
	}
	if v.states[b.Directory].Block().Number >= p.Since || b.Round > 0 { // a council goes on until one of its blocks names the directory block
		return nil
	}
	bad := !b.MergeRecord.IsZero()
	if p.Invariants && !bad {
		var err error
		if bad, err = v.deploys(b); err != nil && !fault.Is(err, branch.ShallowCode) {
			return err
		}
	}
	if bad {
		return fault.New(fault.FastForwardForbidden, "", "the block avoids the protection of branch %s: it is a merge, cherry-pick or deploy that uses the rights from before the branch was protected", rec.Name)
	}
	return nil
}
