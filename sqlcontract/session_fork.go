package sqlcontract

import (
	"cmp"
	"errors"
	"runtime"
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/analysis"
)

// A fork executes calls ahead of their turn, on another goroutine. It borrows the databases of their footprint from the tree. The session of the block
// still admits, counts and records every call in order; it only takes the fork's result and databases instead of executing the call. A call
// without a result is executed as usual.
//
// Invariant: while a fork exists, nothing else changes the contracts of its footprint, or a deploy, a role or a link.
type fork struct {
	s       *Session
	results []forkResult // in order, without those that were taken
}

// forkResult is what Session.execute has returned for a call.
type forkResult struct {
	id      objectstore.Hash
	done    recorded
	failure *failure
	err     error
	effort  uint64
}

// forkable reports whether the calls of the block can be independent. With a price, all of them write the rows of the coin.
func (s *Session) forkable() bool {
	return s.usable() == nil && s.block.Price == nil && !s.block.Merge && s.trusted == nil
}

// footprint returns the contracts on which a transaction depends, or nil if it may depend on all.
func (s *Session) footprint(h *Header) analysis.Footprint {
	find := func(name string) *Contract {
		if d, _ := s.find(name); d != nil { // executing the transaction reports the error
			return d.contract
		}
		return nil
	}
	f := analysis.Footprint{}
	if h.Kind != KindCall || h.HasRowChanges() || !f.Add(h.Contract, find) {
		return nil
	}
	for _, p := range h.Preconditions {
		if p.Kind != AnswerIs && !f.Add(preconditionContract(p), find) {
			return nil
		}
	}
	return f
}

// newFork returns a fork on the state before the block.
func (s *Session) newFork() *fork {
	f := &fork{s: s.tree.newSession(s.block)}
	f.s.base, f.s.forked = s.base, true
	return f
}

// run executes an admitted call, and reports whether another one may follow.
func (f *fork) run(tx VerifiedTransaction, accept func([]RowChange) string) bool {
	s, before := f.s, f.s.effort
	done, failed, err := s.execute(tx, accept)
	if err != nil && !NotAdmitted(err) {
		s.broken, f.results = err, nil
		return false
	}
	if failed == full || failed != nil && failed.Code == tooLargeCode { // these depend on the rest of the block, see run.changed
		return false
	}
	f.results = append(f.results, forkResult{tx.id, done, failed, err, s.effort - before})
	s.lay(done.rows...)
	s.done = append(s.done, done)
	return !done.tx.id.IsZero() && !s.exhausted()
}

// discard undoes the fork's changes to the databases that no session has taken.
func (f *fork) discard() {
	f.s.tree.mu.Lock()
	defer f.s.tree.mu.Unlock()
	f.s.undo()
	f.s.returnFiles()
}

// resultOf takes the result of an admitted transaction from a fork, or else executes it.
func (s *Session) resultOf(tx VerifiedTransaction, accept func([]RowChange) string) (recorded, *failure, error) {
	for _, f := range s.forks {
		if len(f.results) > 0 && f.results[0].id == tx.id {
			return s.take(f)
		}
	}
	return s.executeOrYield(tx, accept)
}

// take counts the next result of a fork. With the first one, the fork's databases go to the session.
func (s *Session) take(f *fork) (recorded, *failure, error) {
	for name, db := range f.s.touched {
		db.capture, s.touched[name], s.began = &s.capture, db, append(s.began, db)
	}
	r, fits := f.results[0], false
	s.libraries, fits = s.libraries.with(f.s.libraries)
	s.libraries.loaded += f.s.libraries.loaded
	s.effort, s.planned = s.effort+r.effort, s.planned || f.s.planned
	s.varying = s.varying || f.s.varying
	f.results, f.s.touched, f.s.began, f.s.libraries = f.results[1:], nil, nil, libraries{}
	if d := r.done; !fits || !d.tx.id.IsZero() && !s.tally.add(costOf(d.tx.raw, d.answer, d.receipt, d.rows)) {
		s.broken = ErrFull // the databases have its rows
		return recorded{}, full, nil
	}
	return r.done, r.failure, r.err
}

// RunAll runs the transactions of an existing block, with the results that Run gives for one after another. Calls to unrelated contracts are executed
// in parallel. At an error it returns the receipts so far, and only Rollback is possible.
func (s *Session) RunAll(txs []VerifiedTransaction) (receipts []Receipt, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.forks = s.runAhead(txs)
	defer func() {
		for _, f := range s.forks {
			f.discard()
		}
		if s.forks != nil && err != nil {
			s.broken = cmp.Or(s.broken, errors.New("running a transaction: the databases have rows of calls that were not recorded"))
		}
		s.forks = nil
	}()
	for _, tx := range txs {
		receipt, err := s.run(tx, nil)
		if err != nil {
			return receipts, err
		}
		receipts = append(receipts, receipt)
	}
	return receipts, nil
}

// runAhead executes the first transactions of a block in forks, up to one that has no footprint.
func (s *Session) runAhead(txs []VerifiedTransaction) (forks []*fork) {
	cores := runtime.GOMAXPROCS(0)
	mixed := slices.ContainsFunc(txs, func(tx VerifiedTransaction) bool { return tx.header.Contract != txs[0].header.Contract })
	if !mixed || cores == 1 || !s.forkable() || !s.fresh() || s.observer != nil || s.timeout > 0 || s.long.beside {
		return nil
	}
	var calls []analysis.Footprint
	for i := range txs {
		f := s.footprint(&txs[i].header)
		if f == nil || s.admit(txs[i]) != nil {
			break
		}
		calls = append(calls, f)
	}
	parts := analysis.Partition(calls, cores)
	if len(parts) < 2 {
		return nil
	}
	var all sync.WaitGroup
	for _, part := range parts {
		f := s.newFork()
		forks = append(forks, f)
		all.Go(func() {
			for len(part) > 0 && f.run(txs[part[0]], nil) {
				part = part[1:]
			}
			if len(f.results) == 0 {
				f.discard()
			}
		})
	}
	all.Wait()
	return forks
}

// fresh reports whether the session has executed nothing yet.
func (s *Session) fresh() bool { return len(s.done) == 0 && len(s.began) == 0 }
