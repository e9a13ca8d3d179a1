package merge

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A rebase picks only those transactions of a branch that its upstream lacks. Suppose that the branch set a price to 5 and then to 6, and
// the upstream has cherry-picked only the second edit. That edit has overtaken the first, and a rebase would end with the price 5. This
// file detects that case before a rebase.

// HasOvertaken tells whether the target has an edit among the candidates that changes a row of an earlier one, which is among the picks.
// Only a merge keeps the order of the two. It is also true if the target has reverted such an edit, which only a merge reports.
func (p *Past) HasOvertaken(offered []Candidate, picks []Pick) (bool, error) {
	candidates := entriesOf(offered)
	isRestatedDeploy, err := p.restatedDeploys(candidates)
	if err != nil || len(picks) == len(candidates) && len(isRestatedDeploy) == 0 {
		return false, err
	}
	if isReverted, err := p.hasRevertedEdit(candidates); err != nil || isReverted {
		return isReverted, err
	}

	isPicked := make(map[objectstore.Hash]bool, len(picks))
	for _, pick := range picks {
		isPicked[pick.Transaction.ID()] = !isRestatedDeploy[pick.Transaction.ID()]
	}

	rows, arriving := history.NewChangeLists(p.History), map[string]bool{}
	for _, c := range candidates {
		changes, err := rows.Of(c.Block, c.Position)
		if err != nil {
			return false, err
		}
		changes = tablerow.OnlyData(changes)
		if isPicked[c.Transaction.ID()] {
			for _, change := range changes {
				arriving[string(change.Key)] = true
			}
			continue
		}

		overlaps := slices.ContainsFunc(changes, func(change sqlcontract.RowChange) bool { return arriving[string(change.Key)] })
		if isEdit := c.Edits || isRestatedDeploy[c.Transaction.ID()]; !isEdit || !overlaps {
			continue
		}
		if has, err := p.reader().HasRun(c.Transaction.ID()); err != nil || has {
			return has, err
		}
	}
	return false, nil
}

// restatedDeploys returns the ids of the deploys among the candidates that the target has restated. Those of a tracked file can change rows.
func (p *Past) restatedDeploys(candidates []history.Entry) (map[objectstore.Hash]bool, error) {
	ids := map[objectstore.Hash]bool{}
	for _, c := range candidates {
		header, err := sqlcontract.DecodeHeader(c.Transaction.Data)
		if err != nil {
			return nil, err
		}
		if header.Kind != sqlcontract.KindDeploy {
			continue
		}

		isRestated, err := p.HasRestated(c.Transaction.ID())
		if err != nil {
			return nil, err
		}
		if isRestated {
			ids[c.Transaction.ID()] = true
		}
	}
	return ids, nil
}

// hasRevertedEdit tells whether only the target has reverted an edit among the candidates of a source.
func (p *Past) hasRevertedEdit(candidates []history.Entry) (bool, error) {
	for _, c := range candidates {
		if !c.Edits {
			continue
		}
		h, err := sqlcontract.DecodeHeader(c.Transaction.Data)
		if err != nil {
			return false, err
		}
		revert, err := p.reader().RevertedOnlyOnTarget(c.Transaction.ID(), h, candidates[len(candidates)-1].Block)
		if err != nil {
			return false, err
		}
		if !revert.IsZero() {
			return true, nil
		}
	}
	return false, nil
}
