package audit

import (
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/evm"
	"github.com/aergo-git/aergo-git/internal/fault"
	"github.com/aergo-git/aergo-git/internal/prolly"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// execute runs a block's transactions again on its parent's state and compares
// every root.
func (v *run) execute(b branch.Block, parent branch.Header, state dd.State, m *merged, txs []sqlcontract.VerifiedTransaction, receipts []sqlcontract.Receipt) error {
	r := v.r
	rec, err := v.branch(b.Branch)
	if err != nil {
		return err
	}
	part, err := r.PartOf(b.Ledger)
	if err != nil {
		return err
	}
	tree := v.trees[part.Ledger]
	if tree == nil {
		if tree, err = r.TreeIn(part, sqlcontract.EmptyState()); err != nil {
			return err
		}
		v.trees[part.Ledger] = tree
	}
	if err := tree.MoveTo(parent.State); err != nil {
		return err
	}
	keep, err := KeepsInvariants(state, b.Branch)
	if err != nil {
		return err
	}
	price, err := priceIn(v.history, part, state, b)
	if err != nil {
		return err
	}
	s, err := tree.Begin(sqlcontract.Block{
		Branch: b.Branch, Number: uint64(b.Number), Time: b.Time, Merge: m != nil, Cells: m != nil && m.Kind == branch.Consistent, Again: m != nil && m.Kind == branch.Picked, Invariants: keep, Price: price,
		May: func(account objectstore.Account, keys []byte) error { return ledger.Runs(state, account, keys, rec) },
	})
	if err != nil {
		return err
	}
	var sealed *sqlcontract.Sealed
	switch err = ranked(s, b); {
	case err != nil:
	case m != nil && m.Kind == branch.Consistent:
		sealed, err = v.mergeAgain(part, s, b, parent, state, m, txs)
	case m != nil && m.Kind == branch.Picked:
		sealed, err = v.pickAgain(s, b, state, m, txs)
	default:
		sealed, err = v.again(part, s, b.Parents[0], state, m, txs, receipts)
	}
	if err != nil {
		_ = s.Rollback() // keep the first error
		return err
	}
	if sealed.State != b.State || sealed.Receipts != b.Receipts.Root || sealed.Changes != b.Changes.Root || sealed.Transactions != b.Transactions.Root {
		_ = s.Rollback()
		return fmt.Errorf("executing the block again gives other results than the block has")
	}
	if v.late {
		if err := v.r.States().Hold(branch.Block{ID: b.Parents[0], Header: parent}, b, sealed); err != nil {
			_ = s.Rollback()
			return err
		}
	}
	v.report.Executed += len(txs)
	for _, receipt := range receipts {
		v.work += 1 + int(receipt.Gas/callGas)
	}
	return s.Commit()
}

// again executes the transactions of a block in a session, as its maker did.
func (v *run) again(part *ledger.Part, s *sqlcontract.Session, parent objectstore.Hash, state dd.State, m *merged, txs []sqlcontract.VerifiedTransaction, receipts []sqlcontract.Receipt) (*sqlcontract.Sealed, error) {
	if m != nil {
		outcomes, err := merge.Automatic(v.ctx, v.pastOf(parent, state), s, part.Verifier, m.candidates, merge.Options{Strict: m.Strict})
		if err != nil {
			return nil, err
		}
		if !slices.EqualFunc(outcomes, m.Verdicts, func(o merge.Outcome, was branch.Verdict) bool { return o.Verdict == was }) {
			return nil, fmt.Errorf("merging again gives other verdicts than the merge record has")
		}
		return s.Seal()
	}
	for i, t := range txs {
		if t.Arguments() == nil {
			return nil, prolly.ErrErased
		}
		receipt, err := s.Run(t)
		if fault.Trouble(err) || errors.Is(err, evm.ErrMissing) {
			return nil, err
		}
		if err != nil {
			return nil, fmt.Errorf("transaction %s is not allowed in this block: %w", t.ID().Short(), err)
		}
		if receipt.Status != receipts[i].Status || receipt.Code != receipts[i].Code {
			return nil, fmt.Errorf("executing transaction %s again gives the result %s %s, but its receipt has %s %s", t.ID().Short(),
				receipt.Status, receipt.Code, receipts[i].Status, receipts[i].Code)
		}
	}
	return s.Seal()
}

// withoutEVM notes that a block could not be executed, because this machine lacks its EVM module.
func (v *run) withoutEVM(b branch.Block, err error) error {
	if v.late { // a merge or a vote relies on the execution
		return evm.Stopped(err)
	}
	if v.report.WithoutEVM++; v.missing == nil || v.arriving {
		v.missing = fmt.Errorf("block %s: %w", b.ID.Short(), err)
	}
	v.work += sqlcontract.BlockGas / callGas // its receipts may understate its gas
	return nil
}

// incomplete fails if withoutEVM has noted a block. One Solidity call keeps all calls of its block from running, so that is no success.
func (v *run) incomplete() error {
	if v.missing == nil {
		return nil
	}
	return evm.Stopped(fmt.Errorf("the verification is not complete: %d of %d blocks could not be executed again, so their results may be false. Their signatures and changes are valid, and so are the other blocks. The first is %w",
		v.report.WithoutEVM, v.report.Blocks, v.missing))
}
