package repo

import (
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A transaction is signed as the text of its statements if possible, because a merge can then replay them on other rows.

// textCommit returns the call that signs the only part as its text. isSigned is false if its row changes have to be signed instead.
func (t *Transaction) textCommit(r *Repository, p part, how attempt) (call Call, isSigned bool, err error) {
	if !t.checksReads() {
		call, isSigned, err = t.textWithRowLocks(r, p, how)
	} else {
		call, err = t.textWithReads(r, p, how)
		isSigned = err == nil
	}

	if t.backfills(p) {
		call.Preconditions = nil
	}
	if !p.noRows && onlyTextFails(err) {
		return call, false, nil
	}
	return call, isSigned, err
}

// textWithReads returns the text of a transaction whose queries are preconditions.
func (t *Transaction) textWithReads(r *Repository, p part, how attempt) (Call, error) {
	// Without the precondition, a failure would be recorded.
	skipsTrial := how == untried && p.mustTry && !p.unanswered && t.unsigned == "" && t.hasPrecondition(p)
	if skipsTrial {
		p.mustTry = false
	}
	call, err := t.replayed(r, p)
	call.isFirstTry = skipsTrial
	if err != nil || t.unsigned == "" {
		return call, err
	}

	if t.locksRows() {
		call.unchanged = t.unchangedCheck(r, t.used)
	}
	return call, t.Check(r)
}

// hasPrecondition reports whether the replay of a part must have the same results.
func (t *Transaction) hasPrecondition(p part) bool { return (t.reads || !t.alone) && !t.backfills(p) }

// textWithRowLocks returns the text of a transaction under ReadCommitted or RepeatableRead. Its statements may have read rows that have changed
// since, so a replay need not do what they did.
func (t *Transaction) textWithRowLocks(r *Repository, p part, how attempt) (call Call, isSigned bool, err error) {
	switch {
	case p.isCheaperAsRows() && !t.backfills(p):
		return call, false, nil
	case !t.hasPrecondition(p): // the replay is all that counts
		call, err = t.replayed(r, p)
		return call, true, err
	case how == untried:
		p.mustTry = p.unanswered
		call, err = t.exactReplay(r, p)
		call.isFirstTry, call.lockedReads = true, t.selected != nil
		return call, true, err
	case p.noRows || p.usesBlock:
		call, err = t.replayed(r, p)
		if t.isolation == RepeatableRead {
			call.unchanged = t.unchangedCheck(r, t.joined)
		}
		return call, true, err
	case how == tried && !t.sawRows: // so the statements may as well run at the time of their block
		call, err = t.replayed(r, p)
		return call, true, err
	}
	// No gate will compare the rows. Only row changes then fail if a writer that did not see the locks, such as the client of another
	// validator, has changed a row from which this client has computed a value.
	return call, false, nil
}

// reliesOnLocks reports whether the client may have computed a value of the call from rows that it had locked. The locks of a clone hold
// back no other replica.
func (c Call) reliesOnLocks() bool { return c.lockedReads && sqltype.UsageOf(c.Action).AssignsAny() }

// isCheaperAsRows reports whether the statements have done much more work than writing their rows takes. They then run only once.
func (p part) isCheaperAsRows() bool {
	return !p.noRows && !p.usesBlock && p.gas > maxUntriedGas+gasPerByte*uint64(p.size)
}

// exactReplay is replayed, but a block of this replica admits the call only if it makes the changes of the part.
func (t *Transaction) exactReplay(r *Repository, p part) (Call, error) {
	call, err := t.replayed(r, p)
	if err != nil {
		return call, err
	}

	rows, err := p.to.NetSince(p.from)
	if err != nil {
		return call, err
	}
	net := slicesx.Map(rows, func(c rowset.Change) sqlcontract.RowChange { return sqlcontract.RowChange(c) })
	call.expectsRows, call.expected = true, changesOfUsers(net)
	return call, nil
}

// onlyTextFails reports whether statements that have run one by one cannot be replayed as one call.
func onlyTextFails(err error) bool {
	return fault.Of(err) != nil && slices.Contains([]string{
		fault.NotInTransaction, fault.DeployDoesNotCompile, fault.OutOfGas, fault.TransactionLimit, fault.ChangesTooLarge, fault.MalformedTransaction,
		fault.ArgumentMismatch, fault.NumericOverflow, fault.UnstorableValue, fault.StatementFailed,
	}, fault.Of(err).ID)
}

// textCall returns the statements of a part as a call.
func (t *Transaction) textCall(p part) Call {
	var list []sqlcontract.Typed
	var executions []*sqlcontract.Execution
	for s := p.text; s != nil; s = s.before {
		list = append(list, s.Typed)
		if s.Writes {
			executions = append(executions, s.execution)
		}
	}
	slices.Reverse(list)
	slices.Reverse(executions)

	all := sqlcontract.JoinTyped(list)
	call := Call{Contract: all.Contract, Action: all.Text, Args: all.Args}
	call.executions = executions
	if p.draws != nil {
		call.reservation = p.draws.Reservation()
	}
	if 2*p.gas > sqlcontract.DefaultGas { // a merge may find more rows
		call.GasLimit = min(2*p.gas, sqlcontract.MaxGas)
	}
	return t.own(call)
}

// replayed returns the call of the only part, with the precondition that a replay gives the results that the client has seen.
func (t *Transaction) replayed(r *Repository, p part) (Call, error) {
	call, now := t.textCall(p), r.ledger.Now()
	if t.alone && !t.reads {
		return call, nil
	} else if !p.mustTry {
		call.Preconditions = answerIs(p.answer)
		return call, nil
	}
	answer, err := t.try(r, call, now)
	if err == nil && strings.Contains(call.Action, "@") { // @time, for instance
		var later objectstore.Hash
		if later, err = t.try(r, call, now.Add(time.Second)); err == nil && later != answer {
			err = fault.New(fault.NotInTransaction, "Statements may store the time, but must not return it.", "COMMIT could not check a result that depends on the time")
		}
	}
	if !t.checksReads() && !p.unanswered { // the trial may have met newer rows than the client has seen
		answer = p.answer
	}
	call.Preconditions = answerIs(answer)
	return call, err
}

func answerIs(hash objectstore.Hash) []sqlcontract.Precondition {
	if hash.IsZero() {
		return nil
	}
	return []sqlcontract.Precondition{{Kind: sqlcontract.AnswerIs, Hash: hash[:]}}
}

// try runs a call on the block that the transaction sees, and returns the hash of its results.
func (t *Transaction) try(r *Repository, call Call, now time.Time) (none objectstore.Hash, err error) {
	by, err := r.previewSigner(t.Branch)
	if err != nil {
		return none, err
	}
	by.account, by.state = t.who, t.state
	d, err := r.beginOnto(by, now, commit.Ordinary, t.Block)
	if err != nil {
		return none, err
	}
	defer d.Abort()
	q, err := d.complete(call.request())
	if err != nil {
		return none, err
	}
	receipt, answer, err := d.Session().Try(q, false)
	if err != nil {
		return none, err
	}
	return answer.Hash, receiptError(receipt)
}
