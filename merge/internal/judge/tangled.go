package judge

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A transaction can give rows one another's keys, as when it swaps the numbers of two customers. Its change list then no longer shows what
// has happened to each row. The merge follows such a step as long as the target has left these rows alone. Otherwise the step is called
// tangled, and somebody has to leave it out. Package effects finds most such steps, and this file has the rest.

// TangledFinding returns the finding about a tangled step.
func (j *Judge) TangledFinding() finding.Finding {
	return finding.Finding{Kind: model.Misplaced, Text: "gives rows one another's keys, but " + j.Terms.Target + " has changed, moved or deleted one of them"}
}

// judgeHiddenEdits adds a finding if the moves of a step hide its edit of a row, and the target lacks that row.
func (j *Judge) judgeHiddenEdits(s *sqlcontract.Session, e *incoming.Step) error {
	if e.Class != incoming.AdHoc || e.Sweeps() {
		return nil
	}
	change, err := e.FactsOfMoves()
	if err != nil {
		return err
	}
	for _, row := range change.HiddenEdits() {
		exists, err := s.HasRow(row.To)
		if err != nil {
			return err
		}
		if !exists {
			j.Add(e, j.TangledFinding())
			return nil
		}
	}
	return nil
}

// CannotSpareRows tells whether an effect has the conflict of a whole row, and its step hides a deletion. A choice that keeps the row could
// not keep the relatives that were deleted with it.
func CannotSpareRows(e *incoming.Step, x *effects.Effect) (bool, error) {
	isContested := func(row tablerow.Row) bool {
		return slices.Contains(row.Conflicts, model.Conflict{Kind: model.KindRow, Column: model.WholeRow})
	}
	if e.Sweeps() || !slices.ContainsFunc(x.Rows, isContested) {
		return false, nil
	}
	change, err := e.Facts()
	return len(change.HiddenDeletions()) > 0, err
}
