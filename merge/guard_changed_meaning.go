package merge

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A branch calls pay(5) while amounts are euros, and a MIGRATION on main then converts them to cents. The replayed call would succeed with
// another meaning. From engine 2 on, such a transaction is excluded, and its receipt names the change. This file has Past.replay, through
// which every merge and cherry-pick runs a transaction, and which selects the check for it.
//
// The producer may still run such a call, if a person has checked it. So a verifier confirms each of these verdicts, but does not look for
// missing ones.

// Recorded prepares p to repeat a block with these receipts. It returns p.
func (p *Past) Recorded(receipts []sqlcontract.Receipt) *Past {
	p.excluded = map[objectstore.Hash]string{}
	for _, r := range receipts {
		if r.Code == sqlcontract.CodeMeaningChanged {
			p.excluded[r.Transaction] = r.Said.Text
		}
	}
	p.checker = NewGuard(p, Sources{Contracts: func(block objectstore.Hash) (objectstore.Hash, error) {
		b, err := p.History.Read(block)
		return b.State, err
	}})
	return p
}

// replay is Session.RunIf for a transaction that ran at a position of a block before, with the checks of the guard. A producer checks a
// call against its basis, and a deploy or a revert for a changed meaning. A verifier has no guard, and checks only the transactions that
// the block has excluded for that reason, see Recorded.
func (p *Past) replay(s *sqlcontract.Session, t sqlcontract.VerifiedTransaction, block objectstore.Hash, position int, accept func([]sqlcontract.RowChange) string) (none sqlcontract.Receipt, err error) {
	g, kind := p.Guard, t.Header().Kind
	cause, recorded := p.excluded[t.ID()]
	switch recorded = recorded && s.MergesSchemas(); {
	case t.Arguments() == nil: // they are erased, so there is nothing to check
		return s.RunIf(t, accept)
	case recorded && position == incoming.UnknownPosition:
		// The source of a pick may be gone, as after a rebase. The verdict gives its producer no power, because a producer is
		// free to leave a transaction out of a pick.
		return s.ExcludeChanged(t, cause)
	case recorded: // a verifier confirms the verdict
		g = p.checker
	case g == nil, kind == sqlcontract.KindCall && g.Allow, kind != sqlcontract.KindCall && !s.MergesSchemas():
		return s.RunIf(t, accept)
	}
	if position == incoming.UnknownPosition {
		e, err := p.reader().Find(block, t.ID())
		if err != nil {
			return none, err
		}
		position = e.Position
	}
	if !recorded && kind == sqlcontract.KindCall {
		b, state, err := g.BasisIn(block, position, t.Header(), t.Arguments())
		if err != nil {
			return none, err
		}
		return g.run(s, &checkedCall{VerifiedTransaction: t, basis: b, state: state, from: viewpoint{block: block}}, accept)
	}
	switch cause, err := g.changedMeaning(s, t, block, position); {
	case err != nil:
		return none, err
	case cause != "":
		return s.ExcludeChanged(t, cause)
	case kind == sqlcontract.KindDeploy && !recorded && !g.Allow:
		return g.runDeploy(s, t, block, position)
	}
	return s.RunIf(t, accept)
}

// changedMeaning names a change of the contracts that gives a transaction another meaning than it had at a position of a block, or returns "".
func (g *Guard) changedMeaning(s *sqlcontract.Session, t sqlcontract.VerifiedTransaction, block objectstore.Hash, position int) (cause string, err error) {
	contracts := []string{t.Header().Contract}
	if t.Header().IsRevert() {
		rows, err := sqlcontract.PatchOf(t.Arguments())
		if err != nil {
			return "", err
		}
		for _, r := range rows {
			name, _, _, err := sqlcontract.RowKey(r.Key)
			if err != nil {
				return "", err
			}
			contracts = append(contracts, name)
		}
	}
	for _, name := range slices.Compact(contracts) {
		versions, state, err := g.blocks.VersionsIn(block, position, name)
		if err == nil {
			cause, err = g.meanings.Changed(s, t, versions, state)
		}
		if cause != "" || err != nil {
			return cause, err
		}
	}
	return "", nil
}
