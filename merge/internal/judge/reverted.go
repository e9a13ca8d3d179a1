package judge

import (
	"bytes"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file has two checks for an edit that only one side has reverted. Both run after the last step.
//
//   - Main has cherry-picked an edit and reverted it. A merge does not bring it back, because it runs only once, but the source still shows
//     its change. judgeReverted reports that.
//   - The branch has made an edit and reverted it. If the edit does something else on main, such as overwriting a price, the revert does
//     not bring main's price back. Undone reports that.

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
			j.Add(e, finding.Finding{Kind: model.Omitted, Text: text})
			return nil
		}
	}
	return nil
}

// Undone adds a finding for each group of edits that a revert has cancelled on the source, if the replay of one of its steps has lost
// something or has had another effect than on the source, or if the revert has failed. A call often has another effect, so a group with one
// also gets a finding if it leaves a change behind.
func (j *Judge) Undone(s *sqlcontract.Session) error {
	steps := j.Source.InOrder
	isHarmful := map[*incoming.Step]bool{}
	for _, e := range steps {
		if err := j.judgeBasis(s, e); err != nil {
			return err
		}
		if j.progressOf(e).hasOtherEffect || j.comparer.HasTwin(e) || j.leavesRevertedEdit(e) {
			isHarmful[e] = true
		}
	}
	for _, f := range j.findings {
		if !j.Terms.OnlyReplay {
			isHarmful[f.Step] = true
		}
	}
	mayRevertCall := slices.ContainsFunc(steps, (*incoming.Step).IsCall) && slices.ContainsFunc(steps, (*incoming.Step).DeclaresUndo)
	if len(isHarmful) == 0 && !mayRevertCall {
		return nil
	}

	groups, err := j.Source.CancellingGroups(steps)
	if err != nil {
		return err
	}
	for _, group := range groups {
		isKnown := slices.ContainsFunc(group, j.IsKnown)
		doesHarm := slices.ContainsFunc(group, func(e *incoming.Step) bool { return isHarmful[e] })
		if slices.ContainsFunc(group, (*incoming.Step).IsCall) && !j.Terms.OnlyReplay {
			doesHarm = doesHarm || j.leavesChange(group)
		}
		if !isKnown && doesHarm {
			j.Add(group[0], finding.Finding{Kind: model.Dependent, Text: "was undone on its branch, but its revert would not undo it on " + j.Terms.Target})
		}
	}
	return nil
}

// leavesChange tells whether the replay of some steps has left a row otherwise than it has found it.
func (j *Judge) leavesChange(group []*incoming.Step) bool {
	before, after := map[string][]byte{}, map[string][]byte{}
	for _, e := range group {
		for _, c := range tablerow.OnlyData(j.progressOf(e).here) {
			if _, isSeen := before[string(c.Key)]; !isSeen {
				before[string(c.Key)] = c.Old
			}
			after[string(c.Key)] = c.New
		}
	}
	return !maps.EqualFunc(before, after, bytes.Equal)
}

// leavesRevertedEdit tells whether a step is a revert that has failed, although an edit that it names has arrived.
func (j *Judge) leavesRevertedEdit(revert *incoming.Step) bool {
	if !j.HasFailed(revert) || j.Terms.OnlyReplay {
		return false
	}
	edits, _ := j.Source.RevertedSteps(revert)
	return slices.ContainsFunc(edits, func(edit *incoming.Step) bool { return !j.HasFailed(edit) })
}
