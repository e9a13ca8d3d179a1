package merge

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Automatic and Picks report to the planner while they replay. They first announce all transactions (expect...), and then the result of
// each (observe...). This file passes these events on to the stages of the plan, which collect the findings for Decide. A verifier replays
// without a planner, so the methods accept a nil receiver.

// watch prepares the session of a replay.
func (p *Planner) watch(s *sqlcontract.Session) {
	if p != nil {
		p.sides.Facts.Watch(s)
	}
}

// judgesEdits tells whether the planner has to watch the single transactions.
func (p *Planner) judgesEdits() bool { return p != nil && !p.terms.AllowChanged }

// expectPicks tells the planner the transactions of a replay. positions has their places in their blocks, and may be nil.
func (p *Planner) expectPicks(picks []Pick, positions []int) error {
	isEdit := func(pick Pick) bool { return p.sides.Source.IsEdit(pick.Transaction.Header()) }
	if !p.judgesEdits() || !slices.ContainsFunc(picks, isEdit) {
		return nil
	}
	return p.sides.Offer(picks, positions)
}

// expectCandidates is expectPicks for a merge.
func (p *Planner) expectCandidates(candidates []history.Entry, verified []sqlcontract.VerifiedTransaction) error {
	if !p.judgesEdits() {
		return nil
	}
	picks, positions := make([]Pick, len(candidates)), make([]int, len(candidates))
	for i, c := range candidates {
		picks[i], positions[i] = Pick{Transaction: verified[i], Block: c.Block}, c.Position
	}
	return p.expectPicks(picks, positions)
}

// refersToReusedKey tells whether a transaction of a block knew another row under a key than the target has.
func (p *Planner) refersToReusedKey(block objectstore.Hash, key []byte) (bool, error) {
	if block.IsZero() {
		return false, nil
	}
	return p.sides.Target.IsReused(block, key)
}

// observe judges the outcome of the last transaction in s.
func (p *Planner) observe(s *sqlcontract.Session, o Outcome) error {
	if p == nil {
		return nil
	}
	step := p.sides.Source.Steps[o.Transaction.ID()]
	if step == nil || o.Transaction.Arguments() == nil {
		return nil
	}
	if o.IsExcluded() {
		return p.judge.Excluded(s, step, o.Receipt)
	}
	return p.judge.Included(s, step, o.Changes)
}

// observeKnown judges a transaction of the source that the target has had already.
func (p *Planner) observeKnown(s *sqlcontract.Session, tx objectstore.Hash) error {
	if p == nil {
		return nil
	}
	return p.judge.Known(s, p.sides.Source.Steps[tx])
}

// observeStop judges a transaction that the guard has stopped.
func (p *Planner) observeStop(s *sqlcontract.Session, tx objectstore.Hash) error {
	if p == nil || p.sides.Source.Steps[tx] == nil {
		return nil
	}
	step := p.sides.Source.Steps[tx]
	stop := p.guard.Stopped[len(p.guard.Stopped)-1]
	if step.Class != incoming.Action && !p.guard.Skip {
		p.judge.Add(step, finding.Finding{Kind: Misplaced, Text: "would have another meaning: " + stop.Cause})
	}
	return p.judge.Stopped(s, step, stop.Code)
}

// observeStatus notes whether a transaction of the source is a retry.
func (p *Planner) observeStatus(s *sqlcontract.Session, pick Pick, status sqlcontract.Status) error {
	if p == nil || p.hasRetry {
		return nil
	}
	var err error
	p.hasRetry, err = p.sides.Source.IsRetry(s, pick, status)
	return err
}

// Unfinished is the error of a replay that has ended early, because a statement or a migration fails on the target's rows in a way that
// no block can record. For example, it needs more gas than it was signed with, or cannot convert a value.
type Unfinished struct {
	Decision
	cause error
}

func (u *Unfinished) Error() string { return u.cause.Error() }
func (u *Unfinished) Unwrap() error { return u.cause }

// observeError returns the error of a transaction's replay, as an *Unfinished if restating may help. The planner may be nil.
func (p *Planner) observeError(tx objectstore.Hash, err error) error {
	if p == nil || p.terms.OnlyReplay || !errors.Is(err, sqlcontract.ErrUndecided) {
		return err
	}
	if step := p.sides.Source.Steps[tx]; step == nil || step.Class != incoming.AdHoc && step.Class != incoming.Deployment {
		return err
	}
	return &Unfinished{Decision{Ways: []Way{Restate}}, err}
}
