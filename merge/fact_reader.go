package merge

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A location is the place of a transaction in a block.
type location struct {
	block    objectstore.Hash
	position int
}

// A factReader gets the facts about stored transactions, when it is asked. It runs a call again only if the change list may hide something.
type factReader struct {
	guard    *Guard
	session  *sqlcontract.Session // without one, facts are inferred
	programs facts.Programs
	known    map[location]*facts.Change
	reached  location // the transaction that the session's Rerun would run next

	needsOrder bool // of the writes, which only a second run tells
}

func newFactReader(g *Guard) *factReader {
	return &factReader{guard: g, programs: facts.Programs{}, known: map[location]*facts.Change{}}
}

// watch makes a session log its writes, and lets the reader run calls again beside it.
func (f *factReader) watch(s *sqlcontract.Session) {
	s.LogWrites()
	f.session, f.reached = s, location{}
}

// programAt returns the program of a call, or nil if the transaction is no call of a deployed contract.
func (f *factReader) programAt(at location, h sqlcontract.Header) (*facts.Program, error) {
	if h.Kind != sqlcontract.KindCall || sqlcontract.IsSystem(h.Contract) {
		return nil, nil
	}
	versions, _, err := f.guard.versionsIn(at.block, at.position, h.Contract)
	if err != nil || len(versions) == 0 {
		return nil, lacking(err)
	}
	return f.programs.Of(versions[0].Contract(), h.Action), nil
}

// of returns the change of a transaction. It is nil if there is nothing to know beyond the change list, see facts.FromList.
func (f *factReader) of(at location, t sqlcontract.Transaction) (*facts.Change, error) {
	if change, isKnown := f.known[at]; isKnown {
		return change, nil
	}
	change, err := f.derive(at, t)
	if err != nil {
		return nil, err
	}
	f.known[at] = change
	return change, nil
}

func (f *factReader) derive(at location, t sqlcontract.Transaction) (*facts.Change, error) {
	h, err := sqlcontract.DecodeHeader(t.Data)
	if err != nil {
		return nil, err
	}
	if h.HasRowChanges() {
		return f.claimed(at, h)
	}
	program, err := f.programAt(at, h)
	if program == nil {
		return nil, err
	}
	list, err := f.guard.rows.of(at.block, at.position)
	if err != nil {
		return nil, err
	}
	list = slices.DeleteFunc(onlyData(list), isFee)
	if needsLog, err := program.NeedsLog(list); err != nil || !needsLog {
		return nil, err
	}

	if !f.needsOrder {
		change, err := facts.Derive(program, list)
		if err != nil || change != nil {
			return change, err
		}
	}

	log, err := f.runAgain(at, t)
	if err != nil && !isUnavailable(err) {
		return nil, err
	}
	if change := facts.FromLog(log); change.Explains(list) {
		return change, nil
	}

	if list, err = withoutDroppedValues(program.Contract, list); err != nil {
		return nil, err
	}
	return facts.Infer(program, list)
}

// claimed returns the change that the signer of row changes has recorded, or nil.
func (f *factReader) claimed(at location, h sqlcontract.Header) (*facts.Change, error) {
	rows := claims.Of(h.Extensions).Rows
	if len(rows) == 0 {
		return nil, nil
	}
	list, err := f.guard.rows.of(at.block, at.position)
	if err != nil {
		return nil, err
	}
	byContract, err := changesByContract(list)
	if err != nil {
		return nil, err
	}
	return facts.FromClaim(rows, slices.DeleteFunc(byContract[h.Contract], isFee)), nil
}

// mayMoveRows tells whether the facts about a transaction can show a changed key.
func (f *factReader) mayMoveRows(at location, h sqlcontract.Header) (bool, error) {
	if h.HasRowChanges() {
		return len(claims.Of(h.Extensions).Rows) > 0, nil
	}
	program, err := f.programAt(at, h)
	return program != nil && program.MayMoveRows(), err
}

func isFee(c sqlcontract.RowChange) bool {
	_, table, _, err := sqlcontract.RowKey(c.Key)
	return err == nil && sqlcontract.IsFeeTable(table)
}

// isUnavailable tells whether an error means that this replica lacks an earlier state.
func isUnavailable(err error) bool {
	isErased := errors.Is(err, prolly.ErrErased) || errors.Is(err, wire.ErrErased)
	return isErased || errors.Is(err, objectstore.ErrNotFound) || fault.Is(err, branch.ShallowCode)
}

// runAgain returns the writes of a call, or none if it cannot run.
func (f *factReader) runAgain(at location, t sqlcontract.Transaction) ([]sqlcontract.RowWrite, error) {
	if f.session == nil {
		return nil, nil
	}
	rerun, err := f.rerunAt(at)
	if err != nil {
		return nil, err
	}
	return rerun.Run(t)
}

// rerunAt returns the session's Rerun with the rows that a transaction has found. The position may be that after the block's last one.
func (f *factReader) rerunAt(at location) (*sqlcontract.Rerun, error) {
	rerun, err := f.session.Rerun()
	if err != nil {
		return nil, err
	}
	if f.reached.block != at.block || f.reached.position > at.position {
		block, err := f.blockToRun(at.block)
		if err != nil {
			return nil, err
		}
		rerun.Begin(block)
		f.reached = location{block: at.block}
	}

	for ; f.reached.position < at.position; f.reached.position++ {
		changes, err := f.guard.rows.of(at.block, f.reached.position)
		if err != nil {
			return nil, err
		}
		if err := rerun.Pass(changes); err != nil {
			return nil, err
		}
	}
	return rerun, nil
}

// blockToRun returns what the calls of a stored block could see of it.
func (f *factReader) blockToRun(id objectstore.Hash) (sqlcontract.Block, error) {
	history := f.guard.past.History
	b, err := history.Read(id)
	if err != nil {
		return sqlcontract.Block{}, err
	}
	parent, err := history.Read(b.Parents[0])
	if err != nil {
		return sqlcontract.Block{}, err
	}
	return sqlcontract.Block{
		Parent: parent.State, Branch: b.Branch, Number: uint64(b.Number), Time: b.Time, Engine: b.Engine, Merge: !b.MergeRecord.IsZero(),
	}, nil
}

// factsOf returns the change that a step has made on the source, see factReader.of.
func (j *judge) factsOf(e *step) (*facts.Change, error) {
	if e.restores {
		return nil, nil
	}
	if err := j.locate(e); err != nil {
		return nil, err
	}
	return j.guard.facts.of(location{e.Block, e.position}, e.Transaction.Raw())
}

// watch prepares the session of a replay for the planner, which may be nil.
func (p *Planner) watch(s *sqlcontract.Session) {
	if p != nil {
		p.judge.guard.facts.watch(s)
	}
}
