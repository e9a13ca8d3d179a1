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

// spare is the key in run.trees of a tree in memory, for a run whose tree of the ledger outlives it.
var spare objectstore.Hash

// An execution is a block with all that is needed to execute it.
type execution struct {
	part     *ledger.Part
	b        branch.Block
	parent   branch.Header
	state    dd.State
	m        *merged // nil for an ordinary block
	txs      []sqlcontract.VerifiedTransaction
	receipts []sqlcontract.Receipt
	rebuilt  *sqlcontract.Sealed // the state that the change list gives, or nil if it is not computed yet
}

// expectIn lets a session of the run's engine compare its rows with the rebuilt state, so that the same state is not hashed twice.
func (e *execution) expectIn(s *sqlcontract.Session) {
	if e.rebuilt != nil {
		s.Expect(e.rebuilt)
	}
}

// begin opens a session for a block on its parent's state. tree is a key of run.trees.
func (v *run) begin(e *execution, tree objectstore.Hash) (*sqlcontract.Session, error) {
	block, err := v.blockOf(e)
	if err != nil {
		return nil, err
	}
	if v.trees[tree] == nil {
		fresh, err := v.openTree(e, tree)
		if err != nil {
			return nil, err
		}
		v.trees[tree] = fresh
	}
	return v.trees[tree].Begin(block)
}

// blockOf returns the rules by which a block runs.
func (v *run) blockOf(e *execution) (none sqlcontract.Block, _ error) {
	b, state, m := e.b, e.state, e.m
	rec, err := v.branch(b.Branch)
	if err != nil {
		return none, err
	}
	keep, err := KeepsInvariants(state, b.Branch)
	if err != nil {
		return none, err
	}
	price, err := priceIn(v.history, e.part, state, b)
	if err != nil {
		return none, err
	}
	margin, err := workMargin()
	if err != nil {
		return none, err
	}
	return sqlcontract.Block{
		Parent: e.parent.State, Branch: b.Branch, Number: uint64(b.Number), Time: b.Time, Engine: b.Engine, Margin: margin, Invariants: keep, Price: price,
		Merge: m != nil, Cells: m != nil && m.Kind == branch.Consistent, Again: m != nil && m.Kind == branch.Picked,
		May: ledger.Admits(state, rec, m != nil), MayCall: ledger.AdmitsCalls(state, b.Branch, m != nil), MayRestrict: ledger.MayRestrict(state),
		Team:   ledger.TeamOf(state),
		IsOpen: state.IsOpen,
	}, nil
}

// executeOrSkip executes a block as far as this copy and this machine can, and counts it in the report.
func (v *run) executeOrSkip(e *execution) error {
	err := v.execute(e)
	if errors.Is(err, prolly.ErrErased) {
		err = v.partly(e)
	}
	if errors.Is(err, evm.ErrMissing) {
		return v.withoutEVM(e.b, err)
	}
	if fault.Is(err, branch.ShallowCode) {
		v.report.Unjudged++
		return nil
	}
	return err
}

// execute runs a block's transactions again on its parent's state and compares
// every root.
func (v *run) execute(e *execution) error {
	if v.confirmsInBorrowedTree(e) {
		return nil
	}
	if err := v.ctx.Err(); err != nil {
		return err
	}

	s, err := v.begin(e, e.b.Ledger)
	if err != nil {
		return err
	}
	e.expectIn(s)
	if v.late {
		return v.executeIn(s, e, v.r)
	}
	return v.executeIn(s, e, nil)
}

// executeIn is execute in a session that has begun. holder, unless it is nil, gets the state of the block.
func (v *run) executeIn(s *sqlcontract.Session, e *execution, holder *ledger.Ledger) (err error) {
	b, m, txs, receipts := e.b, e.m, e.txs, e.receipts
	if otherSQLite(b) {
		s.TrustGas(receipts)
	}
	if v.arrival != nil && v.arrival.Charged {
		s.ChargeTo(v.ctx)
	}
	var sealed *sqlcontract.Sealed
	switch err = ranked(s, b); {
	case err != nil:
	case m == nil:
		sealed, err = runOrdinary(s, txs, receipts)
	case m.Kind == branch.Consistent:
		sealed, err = v.mergeAgain(e.part, s, b, e.parent, e.state, m, txs)
	case m.Kind == branch.Picked:
		sealed, err = v.pickAgain(s, b, e.state, m, txs, receipts)
	default:
		sealed, err = v.replayAgain(s, e)
	}
	if err == nil && !hasRoots(b, sealed) {
		err = errors.New("executing the block again gives results that differ from those in the block")
	}
	if err != nil {
		_ = s.Rollback() // keep the first error
		if errors.Is(err, prolly.ErrErased) || errors.Is(err, evm.ErrMissing) || fault.Is(err, branch.ShallowCode) {
			return err
		}
		return undecided(b, s, err)
	}
	if holder != nil {
		if err := holder.States().Hold(branch.Block{ID: b.Parents[0], Header: e.parent}, b, sealed); err != nil {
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

func hasRoots(b branch.Block, sealed *sqlcontract.Sealed) bool {
	return sealed.State == b.State && sealed.Receipts == b.Receipts.Root && sealed.Changes == b.Changes.Root && sealed.Transactions == b.Transactions.Root
}

// replayAgain computes an automatic merge again.
func (v *run) replayAgain(s *sqlcontract.Session, e *execution) (*sqlcontract.Sealed, error) {
	outcomes, err := merge.Automatic(v.ctx, v.pastOf(e.b.Parents[0], e.state).Recorded(e.receipts), s, e.part.Verifier, e.m.candidates, merge.Options{Strict: e.m.Strict})
	if err != nil {
		return nil, err
	}
	if !slices.EqualFunc(outcomes, e.m.Verdicts, func(o merge.Outcome, was branch.Verdict) bool { return o.Verdict == was }) {
		return nil, fmt.Errorf("merging again gives verdicts that differ from the merge record")
	}
	return s.Seal()
}

func lacksArguments(t sqlcontract.VerifiedTransaction) bool { return t.Arguments() == nil }

// runOrdinary executes the transactions of an ordinary block.
func runOrdinary(s *sqlcontract.Session, txs []sqlcontract.VerifiedTransaction, receipts []sqlcontract.Receipt) (*sqlcontract.Sealed, error) {
	again, err := s.RunAll(txs)
	for i, receipt := range again {
		if receipt.Status != receipts[i].Status || receipt.Code != receipts[i].Code {
			return nil, fmt.Errorf("executing transaction %s again gives the result %s %s, but its receipt has %s %s", txs[i].ID().Short(),
				receipt.Status, receipt.Code, receipts[i].Status, receipts[i].Code)
		}
	}
	switch {
	case err == nil:
		return s.Seal()
	case lacksArguments(txs[len(again)]):
		return nil, prolly.ErrErased
	case fault.IsLocalFailure(err) || errors.Is(err, evm.ErrMissing):
		return nil, err
	}
	return nil, fmt.Errorf("transaction %s is not allowed in this block: %w", txs[len(again)].ID().Short(), err)
}

// partly executes those transactions of a block that need nothing erased, and compares their receipts and rows. For the others
// it believes the block, and notes the contracts whose rows they change. It does not compute a merge again.
func (v *run) partly(e *execution) error {
	b, txs, receipts := e.b, e.txs, e.receipts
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
	if v.late || v.keepsTree(tree) {
		tree = spare
	}
	s, err := v.begin(e, tree)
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

// skipped returns the number of blocks that were not checked as far as asked. A block whose gas was not recomputed is not among
// them: all its rows and results were compared, and no later SQLite can do more.
func (r Report) skipped() int {
	return r.Shallow + r.OtherEngine + r.Unexecuted + r.WithoutEVM + r.Unjudged
}

// Incomplete returns an error with IncompleteCode if blocks were skipped, wholly or in part, or if files are missing.
func (r Report) Incomplete() error {
	switch {
	case r.skipped() > 0:
		return fault.New(IncompleteCode, "No error was found. For the results that were not checked, you rely on the producers.",
			"the verification is not complete: it could not check %d of the blocks in full", r.skipped())
	case r.MissingFiles > 0:
		return fault.New(IncompleteCode, "A replica can get them from another one: aergo fetch --files SOURCE",
			"the verification is not complete: the contents of %d of the files are missing", r.MissingFiles)
	}
	return nil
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
