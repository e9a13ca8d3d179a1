package audit

import (
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// reverted checks the revert at a position of a block without executing it. Its signer must have
// had the right for it, each value must have been the expected one, and the change list must have
// exactly the rows of the revert. The values that earlier transactions of the block wrote are read
// from the change list.
func (v *run) reverted(b branch.Block, parent branch.Header, directory dd.State, position int, t ledger.Body) error {
	if t.Args == nil {
		return nil // it was erased
	}
	rows, err := sqlcontract.PatchOf(t.Args)
	if err != nil {
		return err
	}
	changes, err := v.r.Changes(b)
	if err != nil {
		return err
	}
	over := map[string][]byte{}
	for i := range position {
		for _, c := range changes[i] {
			over[string(c.Key)] = c.New
		}
	}
	state := prolly.Load(v.r.Nodes(), parent.State)
	want, err := v.r.Engine().Under(ledger.TeamOf(directory)).RevertRows(func(key []byte) ([]byte, bool, error) {
		if value, ok := over[string(key)]; ok {
			return value, value != nil, nil
		}
		return state.Get(key)
	}, t.Header, rows)
	if errors.Is(err, prolly.ErrErased) { // the old row was erased, but the change list has its hash
		return nil
	}
	if err != nil {
		return err
	}
	if !slices.EqualFunc(sqlcontract.WithoutDerived(changes[position]), want, sqlcontract.RowChange.Same) {
		return errors.New("the change list has other rows than the revert")
	}
	return nil
}

// mayLack refuses a transaction without arguments, unless a directory has erased them. Otherwise a producer could withhold the
// arguments of a transaction whose results are false.
func (v *run) mayLack(tx objectstore.Hash) error {
	for _, p := range v.r.Parts() {
		state, err := p.Directory.Head() // it may have erased more since the verification began
		if err != nil {
			return err
		}
		if erased, err := state.Erased(tx); erased || err != nil {
			return err
		}
	}
	return fmt.Errorf("the arguments of transaction %s are missing, but the directory did not erase them", tx.Short())
}

// counts checks a block and its transactions against the revocations in the newest directory. A
// revoked key cannot avoid this by naming an older directory block.
func (v *run) counts(part *ledger.Part, b branch.Block, txs []sqlcontract.VerifiedTransaction, receipts []sqlcontract.Receipt) error {
	newest := v.verified[part.Ledger]
	if !newest.AnyRevoked() {
		return nil
	}
	within := v.within(b.ID)
	seal, err := v.r.Store().Seal(b.ID)
	if err != nil {
		return err
	}
	if err := newest.CheckRevokedBlock(b.Producer, seal, b.Branch, within); err != nil {
		return err
	}
	for i, t := range txs {
		if receipts[i].Status == sqlcontract.StatusExcluded {
			continue
		}
		if err := newest.CheckRevokedBlock(t.Header().Account, t.Raw().Seal, b.Branch, within); err != nil {
			return fmt.Errorf("transaction %s: %w", t.ID().Short(), err)
		}
	}
	return nil
}

// within returns a function that tells whether the block id is a given block or one of its
// ancestors. A missing block has no ancestors.
func (v *run) within(id objectstore.Hash) func(objectstore.Hash) (bool, error) {
	return func(last objectstore.Hash) (bool, error) {
		ok, err := v.reaches(last, id)
		if ok || err != nil || !v.arriving {
			return ok, err
		}
		here, err := v.history.Whole(last)
		if err == nil && !here {
			v.unsure[id] = true // Head asks again
		}
		return !here, err
	}
}

func (v *run) reaches(head, id objectstore.Hash) (bool, error) {
	return ledger.Before(v.history, id, head)
}

// Unrevoked refuses a merge whose source has blocks that a revocation made invalid. Otherwise
// nobody could verify the target afterwards.
func Unrevoked(r *ledger.Ledger, source, target objectstore.Hash) error {
	newest, err := r.DD().Head()
	if err != nil || !newest.AnyRevoked() {
		return err
	}
	blocks, err := r.History().Only(source, target)
	if err != nil {
		return err
	}
	for _, id := range blocks {
		b, err := r.History().Read(id)
		if err != nil {
			return err
		}
		if b.Ledger != r.ID() {
			continue
		}
		if err := unrevokedBlock(r, newest, b); err != nil {
			next := "Merge only up to the block before it. Later calls can be submitted again.\n" +
				"To sign them yourself after you have reviewed them: aergo cherry-pick ..BRANCH --adopt"
			return fault.New(fault.KeyRevoked, next, "block %s of the source is not valid: %w", id.Short(), err)
		}
	}
	return nil
}

// unrevokedRecord checks the approvals and the request in the merge record of a block against the revocations in the newest
// directory. named is the state of the directory that the block names.
func unrevokedRecord(newest, named dd.State, b branch.Block, rec branch.MergeRecord, within func(objectstore.Hash) (bool, error)) error {
	if !newest.AnyRevoked() {
		return nil
	}
	for _, a := range rec.Approvals {
		if err := newest.CheckRevokedBlock(a.Account, a.Seal, b.Branch, within); err != nil {
			return err
		}
	}

	if len(rec.Request) == 0 {
		return nil
	}
	by, err := AskedBy(named, b.Header, rec)
	if err != nil {
		return err
	}
	return newest.CheckRevokedBlock(by, rec.RequestSeal, b.Branch, within)
}

func unrevokedBlock(r *ledger.Ledger, newest dd.State, b branch.Block) error {
	within := r.Within(b.ID)
	seal, err := r.Store().Seal(b.ID)
	if err != nil {
		return err
	}
	if err := newest.CheckRevokedBlock(b.Producer, seal, b.Branch, within); err != nil {
		return err
	}
	txs, receipts, err := r.Bodies(b)
	if err != nil && !fault.Is(err, branch.ShallowCode) {
		return err
	}
	for i, t := range txs {
		if receipts[i].Status == sqlcontract.StatusExcluded {
			continue
		}
		if err := newest.CheckRevokedBlock(t.Header.Account, t.Raw.Seal, b.Branch, within); err != nil {
			return fmt.Errorf("transaction %s: %w", t.Id.Short(), err)
		}
	}
	return nil
}
