package judge

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/model"
)

// After a cherry-pick, both sides have an edit. If the target reverts it, a merge does not bring it back, because it runs only once.
// The source still shows its change, so this file makes that a conflict.

// judgeReverted adds a finding if only the target has reverted an edit of a unit.
func (j *Judge) judgeReverted(u *incoming.Unit) error {
	for _, e := range u.Steps {
		block, err := j.RevertOnTarget(e)
		if err != nil {
			return err
		}
		if !block.IsZero() {
			text := "does not run again, because " + j.Terms.Target + " has run it and reverted it. " +
				"To bring it back, revert " + block.Short() + " there"
			j.Add(e, finding.Finding{Kind: model.Omitted, Cause: finding.RevertedHere, Text: text})
			return nil
		}
	}
	return nil
}

// Undone adds a finding for each edit that the source has undone, if its replay does something else than on the source. The revert
// does not undo that.
func (j *Judge) Undone() error {
	isHarmful := map[*incoming.Step]bool{}
	for _, e := range j.Source.Steps {
		if j.progressOf(e).hasOtherEffect || j.comparer.HasTwin[e] {
			isHarmful[e] = true
		}
	}
	for _, f := range j.findings {
		if f.IsListedIfPlain(j.Terms) && !j.Terms.OnlyReplay {
			isHarmful[f.Step] = true
		}
	}
	if len(isHarmful) == 0 {
		return nil
	}

	steps := j.Source.InOrder
	groups, err := j.Source.CancellingGroups(steps)
	if err != nil {
		return err
	}
	for _, group := range groups {
		isKnown := slices.ContainsFunc(group, j.IsKnown)
		if !isKnown && slices.ContainsFunc(group, func(e *incoming.Step) bool { return isHarmful[e] }) {
			j.Add(group[0], finding.Finding{Kind: model.Dependent, Text: "was undone on its branch, but its revert would not undo it on " + j.Terms.Target})
		}
	}
	return nil
}
