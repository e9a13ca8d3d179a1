package audit

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/evm"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// IncompleteCode is the code of a full verification that has found nothing false, but could not check all blocks in full.
const IncompleteCode = fault.VerificationIncomplete

// spare is the key in run.trees of a tree in memory, for a run that was given the tree of a branch.
var spare objectstore.Hash

// begin opens a session for a block on its parent's state. tree is a key of run.trees.
func (v *run) begin(part *ledger.Part, tree objectstore.Hash, b branch.Block, parent branch.Header, state dd.State, m *merged) (*sqlcontract.Session, error) {
	rec, err := v.branch(b.Branch)
	if err != nil {
		return nil, err
	}
	keep, err := KeepsInvariants(state, b.Branch)
	if err != nil {
		return nil, err
	}
	price, err := priceIn(v.history, part, state, b)
	if err != nil {
		return nil, err
	}
	margin, err := workMargin()
	if err != nil {
		return nil, err
	}
	if v.trees[tree] == nil {
		fresh, err := v.r.TreeIn(part, parent.State)
		if err != nil {
			return nil, err
		}
		v.trees[tree] = fresh
	}
	return v.trees[tree].Begin(sqlcontract.Block{
		Parent: parent.State, Branch: b.Branch, Number: uint64(b.Number), Time: b.Time, Engine: b.Engine, Margin: margin, Invariants: keep, Price: price,
		Merge: m != nil, Cells: m != nil && m.Kind == branch.Consistent, Again: m != nil && m.Kind == branch.Picked,
		May: func(account objectstore.Account, keys []byte) error { return ledger.Runs(state, account, keys, rec) },
	})
}

// execute runs a block's transactions again on its parent's state and compares
// every root.
func (v *run) execute(part *ledger.Part, b branch.Block, parent branch.Header, state dd.State, m *merged, txs []sqlcontract.VerifiedTransaction, receipts []sqlcontract.Receipt) error {
	s, err := v.begin(part, b.Ledger, b, parent, state, m)
	if err != nil {
		return err
	}
	if otherSQLite(b) {
		s.TrustGas(receipts)
	}
	var sealed *sqlcontract.Sealed
	switch err = ranked(s, b); {
	case err != nil:
	case m != nil && m.Kind == branch.Consistent:
		sealed, err = v.mergeAgain(part, s, b, parent, state, m, txs)
	case m != nil && m.Kind == branch.Picked:
		sealed, err = v.pickAgain(s, b, state, m, txs, receipts)
	default:
		sealed, err = v.again(part, s, b.Parents[0], state, m, txs, receipts)
	}
	if err == nil && (sealed.State != b.State || sealed.Receipts != b.Receipts.Root || sealed.Changes != b.Changes.Root || sealed.Transactions != b.Transactions.Root) {
		err = errors.New("executing the block again gives results that differ from those in the block")
	}
	if err != nil {
		_ = s.Rollback() // keep the first error
		if errors.Is(err, prolly.ErrErased) || errors.Is(err, evm.ErrMissing) || fault.Is(err, branch.ShallowCode) {
			return err
		}
		return undecided(b, s, err)
	}
	if v.late {
		if err := v.r.States().Hold(branch.Block{ID: b.Parents[0], Header: parent}, b, sealed); err != nil {
			_ = s.Rollback()
			return err
		}
	}
	if v.report.Executed += len(txs); otherSQLite(b) && len(txs) > 0 {
		v.report.WithoutGas++
	}
	v.work += int(s.Loaded() / callGas)
	effort := s.Effort()
	for _, receipt := range receipts {
		v.work += 1 + int(receipt.Gas/callGas)
		effort -= min(effort, receipt.Gas+callGas)
	}
	v.work += int(effort / callGas) // the receipts of engine 2 do not show the work
	return s.Commit()
}

// again executes the transactions of a block in a session, as its maker did.
func (v *run) again(part *ledger.Part, s *sqlcontract.Session, parent objectstore.Hash, state dd.State, m *merged, txs []sqlcontract.VerifiedTransaction, receipts []sqlcontract.Receipt) (*sqlcontract.Sealed, error) {
	if m != nil {
		outcomes, err := merge.Automatic(v.ctx, v.pastOf(parent, state).Recorded(receipts), s, part.Verifier, m.candidates, merge.Options{Strict: m.Strict})
		if err != nil {
			return nil, err
		}
		if !slices.EqualFunc(outcomes, m.Verdicts, func(o merge.Outcome, was branch.Verdict) bool { return o.Verdict == was }) {
			return nil, fmt.Errorf("merging again gives verdicts that differ from the merge record")
		}
		return s.Seal()
	}
	for i, t := range txs {
		if t.Arguments() == nil {
			return nil, prolly.ErrErased
		}
		receipt, err := s.Run(t)
		if fault.IsLocalFailure(err) || errors.Is(err, evm.ErrMissing) {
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

// partly executes those transactions of a block that need nothing erased, and compares their receipts and rows. For the others
// it believes the block, and notes the contracts whose rows they change. It does not compute a merge again.
func (v *run) partly(part *ledger.Part, b branch.Block, parent branch.Header, state dd.State, m *merged, txs []sqlcontract.VerifiedTransaction, receipts []sqlcontract.Receipt) error {
	if !v.erases {
		if ids, err := v.r.ErasedIDs(); err != nil || len(ids) == 0 {
			return cmp.Or(err, errors.New("it needs a value that is missing, but the directory did not erase anything"))
		}
		v.erases = true
	}
	changes, err := v.r.Changes(b)
	if err != nil {
		return err
	}
	tree := b.Ledger
	if v.late {
		tree = spare
	}
	s, err := v.begin(part, tree, b, parent, state, m)
	if err != nil {
		return err
	}
	defer func() { _ = s.Rollback() }() // the tree is in memory
	stuck := map[string]bool{}          // contracts whose calls have met an erased value; each further try could read all their rows
	if otherSQLite(b) {
		s.TrustGas(receipts)
	}
	for i, t := range txs {
		if err := v.ctx.Err(); err != nil {
			return err
		}
		if h := t.Header(); t.Arguments() != nil && !h.OfMerge() && receipts[i].Status != sqlcontract.StatusExcluded && !stuck[h.Contract] {
			err := runs(s, t, receipts[i], changes[i])
			if err == nil {
				v.report.Executed++
				continue
			}
			if stuck[h.Contract] = errors.Is(err, prolly.ErrErased); errors.Is(err, evm.ErrMissing) {
				return err
			} else if !stuck[h.Contract] {
				return undecided(b, s, err)
			}
		}
		for _, row := range changes[i] {
			contract, _, _, err := sqlcontract.RowKey(row.Key)
			if err != nil {
				return err
			}
			if at, known := slices.BinarySearch(v.report.Unproven, contract); !known {
				v.report.Unproven = slices.Insert(v.report.Unproven, at, contract)
			}
		}
		if err := s.Assume(t, receipts[i], changes[i]); err != nil {
			return err
		}
	}
	v.report.Unexecuted++
	v.work += sqlcontract.BlockGas / callGas // its receipts may understate its gas
	return nil
}

// runs executes a transaction, and compares its receipt and rows with those of its block.
func runs(s *sqlcontract.Session, t sqlcontract.VerifiedTransaction, receipt sqlcontract.Receipt, rows []sqlcontract.RowChange) error {
	if _, err := s.Run(t); err != nil {
		return fmt.Errorf("executing transaction %s again: %w", t.ID().Short(), err)
	}
	again, changed := s.Last()
	is, err1 := receipt.Encode()
	would, err2 := again.Encode()
	if err := errors.Join(err1, err2); err != nil || bytes.Equal(is, would) && slices.EqualFunc(rows, changed, sqlcontract.RowChange.Same) {
		return err
	}
	return fmt.Errorf("executing transaction %s again gives results that differ from those in the block", t.ID().Short())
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

// skipped returns the number of blocks that were not checked as far as asked.
func (r Report) skipped() int {
	return r.Shallow + r.OtherEngine + r.Unexecuted + r.WithoutEVM + r.Unjudged + r.WithoutGas
}

// Incomplete returns an error with IncompleteCode if blocks were skipped, wholly or in part.
func (r Report) Incomplete() error {
	if r.skipped() == 0 {
		return nil
	}
	why := ""
	if r.WithoutGas > 0 {
		why = "; it has not recomputed gas, because this program was built with another SQLite than that of engine 1"
	}
	return fault.New(IncompleteCode, "No error was found. For the results that were not checked, you rely on the producers.",
		"the verification is not complete: it could not check %d of the blocks in full%s", r.skipped(), why)
}

// incomplete fails if a full verification has skipped a block, because a producer could hide false results there.
func (v *run) incomplete() error {
	if !v.full {
		return nil
	}
	if v.missing == nil {
		return v.report.Incomplete()
	}
	return evm.Stopped(fmt.Errorf("the verification is not complete: %d of %d blocks could not be executed again, so their results may be wrong. Their signatures and changes are valid, and so are the other blocks. The first is %w",
		v.report.WithoutEVM, v.report.Blocks, v.missing))
}
