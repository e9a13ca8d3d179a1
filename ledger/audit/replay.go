package audit

import (
	"bytes"
	"context"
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

// ErrCostly is the error of Replay if cheap is set and the execution would take too long.
var ErrCostly = errors.New("executing the transaction again would take too long")

// Replay executes a recorded transaction again, on the same state as in the block that Transaction
// names. It reports the result of each statement and, for a failed transaction, the reason. It also
// has to execute the earlier transactions of the block, and for a merge the whole merge. It works
// in memory and writes nothing.
//
// The new receipt must equal the recorded receipt. Otherwise the ledger breaks its own rules, and
// the error is a failed verification (AG0603).
//
// With cheap, Replay returns ErrCostly if it would take more than about half a second, because the
// block has many earlier transactions or the contract has many rows.
func Replay(ctx context.Context, r *ledger.Ledger, idPrefix string, cheap bool) (*sqlcontract.Report, error) {
	if err := r.CheckUnrestricted("replay a transaction"); err != nil {
		return nil, err
	}
	id, err := r.TransactionID(idPrefix)
	if err != nil {
		return nil, err
	}
	f, err := r.Find(id)
	if err != nil {
		return nil, err
	}
	p := replay{r: r, ctx: ctx, Found: f}
	if p.txs, p.receipts, err = r.RecentBodies(f.Block); err != nil {
		return nil, err
	}
	if p.merging() {
		if p.record, err = branch.ReadMergeRecord(r.Store(), f.Block.MergeRecord); err != nil {
			return nil, err
		}
	}
	if err := ledger.NeedEngine(f.Block.Engine, "executing block "+f.Block.ID.Short()+" again"); err != nil {
		return nil, err
	}
	if p.parent, err = r.History().Read(f.Block.Parents[0]); err != nil {
		return nil, err
	}
	if cheap {
		if costly, err := p.costly(); costly || err != nil {
			return nil, errors.Join(err, ErrCostly)
		}
	}
	return p.run()
}

// replay executes one block again, up to one transaction.
type replay struct {
	ledger.Found
	r         *ledger.Ledger
	ctx       context.Context
	part      *ledger.Part // the ledger of the block
	directory dd.State     // at the block
	parent    branch.Block
	record    branch.MergeRecord // if the block is a merge
	txs       []ledger.Body
	receipts  []sqlcontract.Receipt
	session   *sqlcontract.Session
	report    sqlcontract.Report
}

func (p *replay) merging() bool { return !p.Block.MergeRecord.IsZero() }

func (p *replay) byCells() bool { return p.record.Kind == branch.Consistent }

func (p *replay) costly() (bool, error) {
	n := p.At.Position
	if p.merging() {
		n = len(p.txs)
	}
	if n > cheapTransactions {
		return true, nil
	}
	rows, err := p.r.Engine().CountRows(p.parent.State, p.Header.Contract, cheapRows+1)
	return rows > cheapRows, err
}

func (p *replay) run() (_ *sqlcontract.Report, err error) {
	r, b := p.r, p.Block
	if p.part, err = r.PartOf(b.Ledger); err != nil {
		return nil, err
	}
	state, err := p.part.Directory.At(b.Directory)
	if err != nil {
		return nil, err
	}
	if imported, err := state.Importing(); err != nil {
		return nil, err
	} else if imported {
		return nil, fault.New(fault.EarlierFormat, "Trace it with the old program, in the folder .aergo/format0.", "block %s was imported from format 0, so it cannot be executed again", b.ID.Short())
	}
	p.directory = state
	rec, err := r.BranchByID(b.Branch)
	if err != nil {
		return nil, err
	}
	tree, err := r.TreeIn(p.part, p.parent.State)
	if err != nil {
		return nil, err
	}
	defer tree.Close()
	keep, err := KeepsInvariants(state, b.Branch)
	if err != nil {
		return nil, err
	}
	price, err := priceIn(r.History(), p.part, state, b)
	if err != nil {
		return nil, err
	}
	margin, err := workMargin()
	if err != nil {
		return nil, err
	}
	s, err := tree.Begin(sqlcontract.Block{
		Branch: b.Branch, Number: uint64(b.Number), Time: b.Time, Engine: b.Engine, Margin: margin,
		Merge: p.merging(), Cells: p.byCells(), Again: p.record.Kind == branch.Picked, Invariants: keep, Price: price,
		May: ledger.Admits(state, rec, p.merging()), MayCall: ledger.AdmitsCalls(state, b.Branch, p.merging()), MayRestrict: ledger.MayRestrict(state),
		Team:   ledger.TeamOf(state),
		IsOpen: state.IsOpen,
	})
	if err != nil {
		return nil, err
	}
	defer func() { _ = s.Rollback() }() // the session is in memory and ends with the tree
	if p.session = s; otherSQLite(b) {
		s.TrustGas(p.receipts)
	}
	s.Observe(func(step sqlcontract.Step) {
		if step.Transaction == p.FirstID() {
			p.report.Observe(step)
		}
	})
	var again sqlcontract.Receipt
	switch {
	case p.Header.Kind == sqlcontract.KindPatch:
		return nil, fault.New(fault.PatchNotApplicable, "aergo show "+b.ID.Short()+" shows the choices of the merge. To compute the merge again: aergo verify --full",
			"transaction %s is the patch of a consistent merge, which has no statements to execute: it only lists the rows that the merge changed", p.Id.Short())
	case p.merging():
		again, err = p.merge(s)
	default:
		again, err = p.plain(s)
	}
	if err == nil {
		err = p.compare(again)
	}
	if err != nil {
		return nil, err
	}
	return &p.report, nil
}

// plain runs the transactions up to the wanted one.
func (p *replay) plain(s *sqlcontract.Session) (again sqlcontract.Receipt, err error) {
	raw := make([]sqlcontract.Transaction, p.At.Position+1)
	for i := range raw {
		if p.txs[i].Args == nil {
			return again, p.erased(p.txs[i].Id)
		}
		raw[i] = p.txs[i].Raw
	}
	verified, errs := p.part.Verifier.VerifyAll(raw)
	for i, t := range verified {
		if err := errors.Join(errs[i], p.ctx.Err()); err != nil {
			return again, err
		}
		if again, err = s.Run(t); err != nil {
			return again, p.differs("transaction %s is not allowed in the block: %w", t.ID().Short(), err)
		}
	}
	return again, nil
}

func (p *replay) erased(id objectstore.Hash) error {
	return fault.New(fault.ArgumentsErased, "", "block %s cannot be executed again, because the arguments of its transaction %s were erased", p.Block.ID.Short(), id.Short())
}

// merge runs the merge and returns the receipt of the wanted transaction.
func (p *replay) merge(s *sqlcontract.Session) (again sqlcontract.Receipt, err error) {
	record := p.record
	if record.Kind == branch.Picked {
		return p.picks(s)
	}
	candidates, err := merge.Candidates(p.r.History(), record.Source, p.parent.ID)
	if err != nil {
		return again, err
	}
	if record.Kind == branch.Consistent {
		candidates = merge.System(candidates)
	}
	outcomes, err := merge.Automatic(p.ctx, p.r.PastFor(p.directory, p.parent.ID).Recorded(p.receipts), s, p.part.Verifier, candidates, merge.Options{Strict: record.Strict})
	if err != nil {
		return again, err
	}
	return p.among(outcomes)
}

// picks runs a picked block up to the wanted transaction.
func (p *replay) picks(s *sqlcontract.Session) (again sqlcontract.Receipt, err error) {
	list, err := p.part.PickedAgain(p.record, p.txs)
	if err != nil {
		return again, err
	}
	outcomes, err := merge.Picks(p.ctx, p.r.PastFor(p.directory, p.parent.ID).Recorded(p.receipts), s, p.Block.Branch, list[:p.At.Position+1])
	if err != nil {
		return again, p.differs("%w", err)
	}
	return p.among(outcomes)
}

// among returns the receipt of the wanted transaction.
func (p *replay) among(outcomes []merge.Outcome) (again sqlcontract.Receipt, err error) {
	for _, o := range outcomes {
		if o.Transaction.ID() == p.Id {
			return o.Receipt, nil
		}
	}
	return again, p.differs("the source of the merge does not have the transaction")
}

func (p *replay) compare(again sqlcontract.Receipt) error {
	is, err := p.Receipt.Encode()
	if err != nil {
		return err
	}
	would, err := again.Encode()
	if err != nil {
		return err
	}
	if bytes.Equal(is, would) {
		return nil
	}
	return p.differs("the new result is %s %s with gas %d and %d rows, but the receipt has %s %s with gas %d and %d rows",
		again.Status, again.Code, again.Gas, again.Changed, p.Receipt.Status, p.Receipt.Code, p.Receipt.Gas, p.Receipt.Changed)
}

func (p *replay) differs(what string, args ...any) error {
	err := fmt.Errorf(what, args...)
	if err := undecided(p.Block, p.session, err); fault.IsLocalFailure(err) {
		return err
	}
	return fault.New(fault.VerificationFailed, "Do not rely on this block. To check the whole ledger: aergo verify --full",
		"executing block %s again gives another result for transaction %s: %w", p.Block.ID.Short(), p.Id.Short(), err)
}
