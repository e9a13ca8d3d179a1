package audit

import (
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// orRestate is the way for an account that only signs for the owner, such as an admin of a team.
const orRestate = "\nIf you have asked for a consistent merge and may write the table, abort it, and run: aergo merge SRC" +
	"\nIf aergo request lists an earlier merge of this work, abort this one, cancel that with aergo request reject ID, and merge again."

// MayChooseUnder checks the choices for the conflicts of a merge. For ours and theirs, the account must
// have the right to make blocks of the target, which the caller has checked. To set another value,
// or a row without a conflict, it must be the owner of the contract or have a role that the MERGE RULE names.
func MayChooseUnder(
	authority sqlcontract.Authority, get func(key []byte) ([]byte, bool, error), account objectstore.Account, choices []merge.Choice,
) error {
	for _, c := range choices {
		if c.Take < merge.Value {
			continue
		}
		contract, table, _, err := sqlcontract.RowKey(c.Key)
		if err != nil {
			return err
		}
		ok, err := authority.MaySet(get, contract, table, c.Column, account)
		if err != nil {
			return err
		}
		if !ok && c.Column == "" {
			return fault.New(fault.PermissionDenied, "Correct the rows with a call on this branch, and run aergo merge --continue. Or ask the contract's owner to merge."+orRestate,
				"%s may not choose rows of %s.%s that break a constraint", account, contract, table)
		}
		if !ok {
			next := fault.Advise(fault.TakeOneSide, "Choose one side with aergo resolve --ours or --theirs. "+
				"Or ask the contract's owner, or an account with a role that RESOLVE ROLE names, to set the value.%s", orRestate)
			return fault.Advised(fault.PermissionDenied, next, "%s may not set %s.%s.%s to a new value", account, contract, table, c.Column)
		}
	}
	return nil
}

// admitted checks, without executing, that each transaction of a block was allowed to run: its
// time, its branch and the rights of its account. Rebuild checks that no transaction runs twice.
func (v *run) admitted(b branch.Block, state dd.State, txs []ledger.Body, verified []sqlcontract.VerifiedTransaction, receipts []sqlcontract.Receipt) error {
	if imported, err := v.imported(b, state); imported || err != nil {
		return errors.Join(err, allImported(txs))
	}
	rec, err := v.branch(b.Branch)
	if err != nil {
		return err
	}
	asked := map[string]bool{} // accounts, with their keys, that may write
	for i, t := range txs {
		if receipts[i].Status == sqlcontract.StatusExcluded {
			if b.MergeRecord.IsZero() {
				return fmt.Errorf("transaction %s is excluded, but only a merge or cherry-pick can exclude transactions", t.Id.Short())
			}
			continue
		}
		h := t.Header
		if b.Time > h.Expiry || h.Expiry-b.Time > sqlcontract.MaxLife.Milliseconds() {
			return fmt.Errorf("transaction %s is not allowed in this block: it had expired, or was not valid yet", t.Id.Short())
		}
		if !h.IsSignedFor(b.Branch) && b.MergeRecord.IsZero() {
			return fmt.Errorf("transaction %s is not allowed in this block: it was signed for another branch", t.Id.Short())
		}
		if err := CheckProposal(state, rec, h); err != nil && b.MergeRecord.IsZero() { // accepted checks the others
			return fmt.Errorf("transaction %s is not allowed in this block: %w", t.Id.Short(), err)
		}
		keys := verified[i].Keys()
		who := string(h.Account) + string(keys)
		if asked[who] {
			continue
		}
		merging := !b.MergeRecord.IsZero()
		err := ledger.Admits(state, rec, merging)(h.Account, keys)
		if asked[who] = err == nil; err != nil {
			_, err = ledger.AdmitsCalls(state, b.Branch, merging)(h, keys, b.Time, err)
		}
		if err != nil {
			return fmt.Errorf("transaction %s is not allowed in this block: %w", t.Id.Short(), err)
		}
	}
	return paid(b, state, txs, receipts)
}

// published checks the records about branches that are not in blocks: the descriptor of each
// branch, and the newest head statement if there is one.
func (v *run) published() error {
	r := v.r
	records, err := branch.Branches(r.Store())
	if err != nil {
		return ledger.Failed("the branches", err)
	}
	for _, rec := range records {
		if err := v.descriptor(rec.ID); err != nil {
			return ledger.Failed("branch "+string(rec.Name), err)
		}
	}
	ids, err := r.DD().Statements()
	if err != nil {
		return ledger.Failed("the head statements", err)
	}
	for _, id := range ids {
		if err := v.statement(id); err != nil {
			return ledger.Failed("the head statement of branch "+id.Short(), err)
		}
	}
	return nil
}

// descriptor reads the descriptor of a branch. The branch id is its hash.
func (v *run) descriptor(id branch.ID) error {
	kind, data, err := v.r.Store().Get(id)
	if err != nil {
		return err
	}
	if kind != objectstore.KindBranch {
		return fmt.Errorf("its descriptor %s is a %s", id.Short(), kind)
	}
	d, err := branch.DecodeDescriptor(data)
	if err == nil && d.Ledger != v.r.ID() {
		err = fmt.Errorf("it belongs to ledger %s", d.Ledger.Short())
	}
	return err
}

// statement checks the newest valid head statement of a branch, if there is one: its form, producer and signature, and that its
// directory block is part of the chain.
func (v *run) statement(id branch.ID) error {
	r := v.r
	st, seal, err := r.DD().LatestStatement(id)
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil // its statements name directory blocks that were dropped from the chain
	}
	if err != nil {
		return err
	}
	known, err := v.directory.Includes(st.Directory)
	if err != nil {
		return err
	}
	if !known || st.Branch != id {
		return fmt.Errorf("it belongs to branch %s and names directory block %s", st.Branch.Short(), st.Directory.Short())
	}
	state, err := r.DD().At(st.Directory)
	if err != nil {
		return err
	}
	rec, err := r.BranchByID(id)
	if err != nil {
		return err
	}
	err = dd.VerifyStatement(state, st, seal, dd.Question{Name: string(rec.Name), Creator: rec.Creator, Salt: rec.Salt})
	if inner := errors.Unwrap(err); inner != nil && ledger.IsDenial(inner) {
		if _, registered, e := state.Branch(id); e == nil && !registered {
			return nil // the right may have depended on a local name that the branch does not have any more
		}
	}
	if err == nil {
		v.report.Signatures++
		return v.directory.CheckRevoked(st.Producer, seal, id, v.within(st.Block))
	}
	if name, e := st.ID(); e == nil {
		err = fmt.Errorf("statement %s: %w", name.Short(), err)
	}
	return err
}

// lines checks every branch head (MayStand) with its whole line. Each block must have been made on
// the branch, or have come by a fast-forward that the directory allowed.
func (v *run) lines() error {
	records, err := branch.Branches(v.r.Store())
	if err != nil {
		return ledger.Failed("the branches", err)
	}
	for _, rec := range records {
		if v.outdated[rec.ID] {
			continue
		}
		head, err := branch.Head(v.r.Store(), rec.ID)
		if err == nil {
			err = v.mayStand(rec, objectstore.Hash{}, head)
		}
		if err != nil {
			return ledger.Failed("branch "+string(rec.Name), err)
		}
	}
	return nil
}

// forwarded checks that a block of another branch may be on this branch. The directory must have
// allowed a fast-forward with this block at some time after the block was made.
func (v *run) forwarded(part *ledger.Part, b branch.Block, rec branch.Record) error {
	in, err := ClaimsOf(v.history, ledger.ParentOf(b), b.ID, part.Ledger, rec)
	if fault.Is(err, branch.ShallowCode) { // a shallow copy lacks the signers of the transactions
		return nil
	}
	if err != nil {
		return err
	}
	denied := in.Allowed(v.states[b.Directory], ledger.May)
	for at := v.verified[part.Ledger].Block(); denied != nil && ledger.IsDenial(denied) && at.ID != b.Directory; {
		state, err := part.Directory.At(at.ID)
		if err != nil {
			return err
		}
		if in.Allowed(state, ledger.May) == nil {
			return nil
		}
		if at, err = part.Directory.Block(at.Parent); err != nil {
			return err
		}
	}
	return denied
}
