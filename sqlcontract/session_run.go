package sqlcontract

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/txfail"
	"github.com/aergo-git/aergo-git/sqlcontract/txformat"
)

// execute runs an admitted transaction, raising the tier until its values fit. It gives the
// transaction to record. After a failure, or if the transaction does not fit the block (full), all
// its changes are undone.
func (s *Session) execute(tx VerifiedTransaction, accept func([]RowChange) string) (done recorded, f *failure, err error) {
	m, trace := s.meterOf(tx), newTrace(s.observer)
	m.add(gasTransaction + uint64(len(tx.raw.Arguments))*gasArgument)
	if s.stranger && tx.header.Keyed {
		m.add(gasStrangerKey)
	}
	if s.timeout > 0 && !s.block.Merge {
		m.deadline = time.Now().Add(s.timeout)
	}
	if s.payer != "" {
		m.least = declaredGas(&tx.header)
	}
	for before := m.hashed(); ; m.keepHashed(before) {
		r := &run{s: s, header: &tx.header, args: tx.args, account: tx.header.Account, txid: sign.FirstID(tx.header.By, tx.id), created: tx.header.Created,
			block: s.block, ledger: s.tree.ledger, meter: m, trace: trace,
			activation: activation{caller: string(tx.header.Account), vars: s.vars}}
		r.meter.run = r
		done, f, err = s.attempt(r, tx, accept)
		if m = r.meter; f != txfail.TooLong || !m.raise() {
			s.libraries.loaded += m.libraries.loaded
			s.effort += m.effort()
			return done, f, err
		}
	}
}

// attempt runs a transaction once at the present tier.
func (s *Session) attempt(r *run, tx VerifiedTransaction, accept func([]RowChange) string) (done recorded, f *failure, err error) {
	s.capture.reset()
	s.capture.log.isOn = (s.logsWrites || s.open != nil) && tx.header.Kind == KindCall
	s.capture.log.isBounded = s.open != nil
	if s.capture.most = changesBound(tx.header); s.open != nil {
		s.capture.most = wideChanges
	}
	var d *deploy
	memory := sqlite.WatchAllocations()
	if tx.header.Kind == KindDeploy {
		d = &deploy{run: r, name: tx.header.Contract, author: tx.header.Account, blind: tx.raw.Blind, pre: func() error { return s.preconditions(&r.meter, tx) }}
		err = d.do()
	} else if tx.header.Kind == KindPatch {
		err = s.revert(r, tx)
	} else {
		err = s.call(r, tx)
	}
	if err == nil && !s.more {
		err = r.check()
	}
	if err == nil && r.meter.over() {
		err = fail(fault.OutOfGas, "")
	}
	if err == nil {
		err = s.writeCommitments(s.capture.rows, d)
	}
	if err == nil && s.capture.full() { // for example because of the totals of an INVARIANT
		err = r.tooLarge()
	}
	if lost := memory.Err(); lost != nil { // whatever the transaction has found, another machine may find something else
		err = lost
	}
	undecided := r.undecided(err)
	if undecided != nil {
		err = undecided
	} else {
		err = r.checkResultUnchanged(err)
	}
	r.trace.close(r, err)
	r.hideValue(tx.header.Action, err)
	if err == nil && s.payer != "" {
		err = r.charge(fail(fault.FeeSpent, ""))
	}
	if undecided != nil && s.planning {
		s.undecided[tx.id] = true
	}
	if undecided != nil && s.tried == nil && !s.rehearsed && !s.omitFailed && !s.planning { // otherwise no block gets the receipt
		err = s.block.undecidedError("transaction "+tx.id.Short(), undecided, r.meter.gas())
	}
	if NotAdmitted(err) && s.capture.mismatch == "" { // it is undecided, or this machine lacks an EVM module
		return done, nil, cmp.Or(s.conclude(r, d, false, nil), err)
	}
	trouble := s.capture.mismatch != "" || err != nil && !errors.As(err, &f)
	if trouble && d != nil {
		err = errors.Join(err, d.end(false))
	}
	if s.capture.mismatch != "" {
		return done, nil, fmt.Errorf("table %s: the working tree has other rows than the state; it will be rebuilt", s.capture.mismatch)
	}
	if trouble {
		return done, nil, err
	}
	var rows []RowChange
	s.lastWrites = nil
	if f == nil {
		s.lastWrites = s.capture.log.informative()
		if s.open != nil {
			s.open.writesUnlisted = !s.capture.log.isOn
		}
		if accept != nil {
			if code := accept(s.capture.written()); code == Decline {
				f = declined
			} else if code != "" {
				f = fail(code, "")
			}
		}
		rows = s.capture.net()
	}
	err = nil
	keep := false
	switch {
	case r.meter.late:
		f = late
	case f == declined, f == staleResult && !s.block.Merge: // refuse it without a receipt
	case f != txfail.TooLong || r.meter.last():
		if f != nil {
			rows, r.fee = nil, 0
		}
		if f != nil && s.payer != "" && !s.block.Merge && !s.omitFailed { // a failed transaction pays, too
			if err, d = s.conclude(r, d, false, nil), nil; err == nil {
				err = r.charge(unpaid)
			}
			if err == unpaid {
				return done, unpaid, s.conclude(r, nil, false, nil)
			}
			if NotAdmitted(err) {
				return done, nil, cmp.Or(s.conclude(r, nil, false, nil), err)
			}
			rows = s.capture.net()
		}
		var answer Receipt
		if err == nil {
			answer, err = s.answer(r, tx, rows, f)
		}
		if err == nil {
			all, fits := s.libraries.with(r.meter.libraries)
			if fits || s.block.Cells {
				done, fits, err = s.count(tx, answer, rows)
			}
			if fits {
				s.libraries = all
			} else if err == nil {
				f = full
			}
		}
		if f == nil {
			done.writes = s.lastWrites
		}
		keep = f == nil || f != full && r.fee > 0
	}
	return done, f, s.conclude(r, d, keep, err)
}

// conclude keeps or undoes what a transaction has written to the databases. err is an error of this machine so far.
func (s *Session) conclude(r *run, d *deploy, keep bool, err error) error {
	if d != nil {
		err = errors.Join(err, d.end(keep))
	}
	for _, at := range r.touched {
		if err == nil && (d == nil || at.db != d.fresh) {
			err = s.settle(at.db, keep)
		}
		if (r.header.Kind == KindPatch || r.header.HasRowChanges()) && !keep || at.db.adhocStatements > maxAdhoc {
			at.db.finalize() // a rollback of a patch has changed the schema too: restored triggers
		}
	}
	r.touched = nil
	s.capture.reset()
	return err
}

// count adds the cost of a transaction to the block if it fits the budget, and gives the
// transaction to record.
func (s *Session) count(tx VerifiedTransaction, receipt Receipt, rows []RowChange) (recorded, bool, error) {
	if s.open != nil { // it makes no block
		return recorded{tx: tx, receipt: receipt, rows: rows}, true, nil
	}
	answer, err := receipt.Leaf()
	return recorded{tx: tx, receipt: receipt, answer: answer, rows: rows}, err == nil && s.tally.add(costOf(tx.raw, answer, receipt, rows)), err
}

// call runs a transaction of kind call.
func (s *Session) call(r *run, tx VerifiedTransaction) error {
	d, err := s.find(tx.header.Contract)
	if err != nil {
		return err
	}
	if d == nil {
		return fail(fault.NotDeployed, tx.header.Contract)
	}
	if err := s.checkOwner(d, tx.header.owner(0)); err != nil {
		return err
	}
	return r.call(d, tx.header.Action, func() error { return s.preconditions(&r.meter, tx) })
}

func (s *Session) answer(r *run, tx VerifiedTransaction, rows []RowChange, f *failure) (Receipt, error) {
	answer := Receipt{Transaction: tx.id, Status: StatusOK, Gas: r.meter.gas(), Changed: countChanged(rows)}
	if r.fee > 0 {
		answer.Fee, answer.Payer = r.fee, s.payer
	}
	said := r.output
	switch {
	case f == nil:
		*answer.local() = txformat.Local{Rows: r.matched.rows, HasRows: r.matched.known, Key: r.matched.last.key, HasKey: r.matched.last.known}
	case s.block.Merge:
		answer.Status, answer.Code, said = StatusExcluded, f.Code, Output{Text: f.Text}
	default:
		answer.Status, answer.Code, said = StatusFailed, f.Code, Output{Text: f.Text}
		if s.block.Engine > 1 {
			answer.local().Cause = f.Cause
		}
	}
	return answer, answer.setOutput(said, tx.raw.Blind)
}
