package sqlcontract

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/txfail"
)

// A reused statement is not run. Its rows are captured and written to SQLite, and its gas and work are charged. All else is as for any call: rights,
// preconditions, queries, INVARIANTs and the receipt. A verifier executes the statement, so whatever might give it another result prevents the reuse.

// reusable has the executions that the running call may reuse.
type reusable struct {
	executions []*Execution // one for each of its writing statements; an element may be nil
	isFirstUse bool         // no earlier transaction of the block has used its contract
}

// RunReusing is RunIf for a call of ad-hoc statements that have run in a Workspace. executions has the Effect.Execution of each one that
// writes. The receipt, the rows and the observed steps are those of RunIf, but statements are not run again as long as nothing has changed
// that they have read.
func (s *Session) RunReusing(tx VerifiedTransaction, executions []*Execution, accept func(written []RowChange) (code string)) (Receipt, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.block.Price == nil {
		s.reusable = reusable{executions: executions, isFirstUse: s.touched[tx.header.Contract] == nil}
		defer func() { s.reusable = reusable{} }()
	}
	return s.run(tx, accept)
}

// reuseOrExecute reuses the next execution for a statement of a block, or else executes the statement. Later statements may then read
// other rows than in the workspace, so they are executed too.
func (r *run) reuseOrExecute(q *Query, take func(row []any) error) (statementCounts, error) {
	list := r.s.reusable.executions
	if q.ReadOnly || r.reused == len(list) {
		return r.executeAdhoc(q, take)
	}

	var earlier rowset.Log
	if r.reused > 0 {
		earlier = list[r.reused-1].after
	}
	x := list[r.reused]
	isValid, err := r.isValid(x, q, earlier)
	if err != nil {
		return statementCounts{}, err
	}
	if !isValid {
		r.reused = len(list)
		return r.executeAdhoc(q, take)
	}

	r.reused++
	return x.counts, r.reuse(x, q, take)
}

// isValid reports whether a statement would now do what an execution has done, which may be nil. earlier has the changes of the call so far.
// If so, the call has generated the keys of the execution.
func (r *run) isValid(x *Execution, q *Query, earlier rowset.Log) (bool, error) {
	if x == nil || x.before != earlier || !r.isSelfContained(q) || !r.hasRoomFor(x, q) {
		return false, nil
	}
	if r.trace != nil && x.tier > r.meter.tier { // an observer is told how far the statement gets at this tier
		return false, nil
	}
	if !x.input.equals(r.inputOf(q)) {
		return false, nil
	}
	if _, err := r.db.prepare(q); err != nil { // executing the statement makes a failure of it
		return false, nil
	}

	isSame, err := r.readsSameRows(x)
	if errors.Is(err, objectstore.ErrNotFound) || errors.Is(err, prolly.ErrErased) {
		return false, nil
	}
	if err != nil || !isSame {
		return false, err
	}
	return r.repeatDraws(x)
}

// hasRoomFor reports whether an execution certainly stays within the limits of the call. Only running a statement shows where it exceeds one.
func (r *run) hasRoomFor(x *Execution, q *Query) bool {
	if m := &r.meter; m.used+x.used.gas+r.workOf(x, q) > m.limit || m.elapsed+x.elapsed > m.maxTime {
		return false
	}
	if c := &r.s.capture; c.size+x.peak > c.most { // a row that the call has already changed adds less
		return false
	}
	if r.seen == nil { // the receipt would have the rows
		return len(x.returned) == 0
	}
	return r.looped+slicesx.Sum(x.returned, loopBytes) <= maxLoopRows
}

// workOf returns the work of an execution at the tier of the call, which another statement may have raised.
func (r *run) workOf(x *Execution, q *Query) uint64 {
	return x.used.work * max(r.meter.priceOfStep(q), x.price) / x.price
}

// repeatDraws generates the keys of an execution. If the call would get other ones, it reports false and generates none.
func (r *run) repeatDraws(x *Execution) (isSame bool, err error) {
	if len(x.drawn) == 0 {
		return true, nil
	}
	draws, err := r.generating()
	if err != nil {
		return false, err
	}

	trial := draws.Clone()
	for _, d := range x.drawn {
		value, err := r.drawFrom(trial, d.keySource)
		if _, isFailure := errors.AsType[*failure](err); isFailure { // executing the statement shows whether it gets that far
			return false, nil
		}
		if err != nil || value != d.value {
			return false, err
		}
	}
	*draws = *trial
	return true, nil
}

// readsSameRows reports whether the rows on which an execution depends are as it has found them.
func (r *run) readsSameRows(x *Execution) (bool, error) {
	contract := r.db.contract.Name
	if x.reads == nil {
		return r.s.isUnchangedSince(x.state, statetable.ContractPrefix(contract))
	}

	for _, table := range x.reads {
		isSame, err := r.s.isUnchangedSince(x.state, statetable.TablePrefix(contract, table))
		if err != nil || !isSame {
			return false, err
		}
	}
	for _, row := range x.written {
		present, _, err := r.s.get(row.Key)
		if err != nil || !sameValue(present, row.Old) {
			return false, err
		}
	}
	return true, nil
}

// isUnchangedSince reports whether the running transaction began with the rows that a stored state has under a prefix.
func (s *Session) isUnchangedSince(state objectstore.Hash, prefix []byte) (bool, error) {
	if !s.reusable.isFirstUse && s.overlay.HasPrefix(prefix) {
		return false, nil
	}
	return prolly.Same(prolly.Load(s.tree.engine.nodes, state), s.base, prefix, wire.KeyPrefixEnd(prefix))
}

// reuse has the effect of executing a statement for which isValid holds.
func (r *run) reuse(x *Execution, q *Query, take func(row []any) error) error {
	r.meter.addWork(r.workOf(x, q))
	if x.tier > r.meter.tier {
		return txfail.TooLong
	}
	if err := r.writeReused(x.written); err != nil {
		return err
	}

	captured := &r.s.capture
	for _, row := range x.written {
		captured.recordSigned(r.db.contract.Name, row, row.Old, row.New)
	}
	captured.count += x.counts.changed
	r.meter.add(x.used.gas)
	r.meter.elapsed += x.elapsed

	for _, row := range x.returned {
		r.trace.row()
		if err := take(row); err != nil {
			return err
		}
	}
	return nil
}

// writeReused writes rows to SQLite. They include those of triggers and cascades, and have satisfied all constraints.
func (r *run) writeReused(written []RowChange) error {
	db := r.db
	if err := db.mark(); err != nil {
		return err
	}

	rows := slicesx.Map(written, func(c RowChange) rowset.Change { return rowset.Change(c) })
	rows = slices.DeleteFunc(rows, func(c rowset.Change) bool { return RowChange(c).idle() })
	into := db.capture
	db.capture = nil
	defer func() { db.capture = into }()
	return db.conn.WithoutActions(func() error { return db.writeRows(statetable.Changes(rows).Each) })
}
