package judge

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Both sides sell eight of ten jars, and the branch reverts its sale. Main excludes that sale, but has the stock that the revert expects, so
// the revert would undo main's sale. Rows cannot tell the two sales apart. So this file asks what has become of the originals of a revert.

// A Basis tells what the target has of the originals of a revert or a restore. It is empty for any other step.
type Basis struct {
	IsExcluded  bool           // the target has excluded all of them, so there is nothing to undo
	MissingCall *incoming.Step // a call that has had no effect on the target
	ArrivedCall *incoming.Step // a call that this merge has brought
}

// BasisOf returns the basis of a step, after all earlier steps were judged.
func (j *Judge) BasisOf(s *sqlcontract.Session, revert *incoming.Step) (basis Basis, err error) {
	if !revert.DeclaresUndo() || revert.Class == incoming.Tracked {
		return basis, nil
	}
	originals, areAll, err := j.Source.Originals(revert)
	if err != nil {
		return basis, err
	}

	basis.IsExcluded = areAll
	for _, original := range originals {
		isNew := j.Source.Steps[original.ID] != nil && !j.IsKnown(original)
		hasEffect, isExcluded := !j.HasFailed(original), j.HasFailed(original)
		if !isNew {
			if hasEffect, isExcluded, err = j.earlierFate(s, original); err != nil {
				return basis, err
			}
		}

		// An excluded revert may have been left out with its own originals, which a revert of it brings back.
		basis.IsExcluded = basis.IsExcluded && isExcluded && !original.DeclaresUndo()
		if original.IsCall() && !hasEffect {
			basis.MissingCall = original
		}
		if original.IsCall() && hasEffect && isNew {
			basis.ArrivedCall = original
		}
	}
	return basis, nil
}

// earlierFate tells whether a transaction has had an effect on the target before this merge, or was excluded without a replacement.
func (j *Judge) earlierFate(s *sqlcontract.Session, e *incoming.Step) (hasEffect, isExcluded bool, err error) {
	if _, restates := e.Header.Restates(); restates { // the target may have its change in another form
		return true, false, nil
	}
	if counts, err := j.Past.Counts(e.ID); err != nil || counts {
		return counts, false, err
	}
	restatements, err := j.Past.Restatements(e.ID, e.Block)
	if err != nil {
		return false, false, err
	}
	bringsChange := func(r history.Restatement) bool { return !e.IsCall() || r.Text != verdict.NeedlessText }
	if slices.ContainsFunc(restatements, bringsChange) {
		return true, false, nil
	}
	seen, status, _, err := s.Seen(e.Header.Once())
	return false, seen == e.ID && status != sqlcontract.StatusOK, err
}

// AddBaseless records that a revert would undo a call that has had no effect on the target.
func (j *Judge) AddBaseless(revert, call *incoming.Step) {
	text := "would undo the call " + call.ID.Short() + ", which has had no effect on " + j.Terms.Target
	j.Add(revert, finding.Finding{Kind: model.Dependent, Text: text})
}

// AddUnreverted records that a step would arrive although its revert does not.
func (j *Judge) AddUnreverted(original *incoming.Step) {
	text := "was reverted, but would arrive without its revert, which does not fit the rows of " + j.Terms.Target
	j.Add(original, finding.Finding{Kind: model.Dependent, Text: text})
}

// judgeBasis adds a finding if a replay has separated a revert from its originals.
func (j *Judge) judgeBasis(s *sqlcontract.Session, revert *incoming.Step) error {
	if j.IsKnown(revert) || revert.Args == nil {
		return nil
	}
	basis, err := j.BasisOf(s, revert)
	if err != nil {
		return err
	}

	hasRun := j.progressOf(revert).hasRun
	staysExcluded := !hasRun && revert.Header.IsRevert() && !j.Terms.IsWaiting // other failures lead to a merge of its rows
	switch {
	case !hasRun && basis.ArrivedCall != nil:
		j.AddUnreverted(basis.ArrivedCall)
	case basis.MissingCall != nil && !staysExcluded:
		j.AddBaseless(revert, basis.MissingCall)
	case basis.IsExcluded && hasRun:
		j.Add(revert, finding.Finding{Kind: model.Dependent, Text: "would undo a change that " + j.Terms.Target + " has excluded"})
	}
	return nil
}
