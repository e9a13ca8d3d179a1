package judge

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Signed row changes apply key by key, and so does a merge by cell. This file judges those whose signer has recorded that this is not enough.

// noteRecordedWrites rules out a merge by cell if row changes that do not fit move a row, or update one by a cascade.
func (j *Judge) noteRecordedWrites(e *incoming.Step) error {
	if e.Class != incoming.SignedRows {
		return nil
	}
	change, err := e.Facts()
	if change == nil {
		return err
	}
	isCascaded := func(row *facts.Row) bool { return facts.OnlyFollows(change, row.Key()) }
	j.traits.NeedsReplay = j.traits.NeedsReplay || len(change.Moved()) > 0 || slices.ContainsFunc(change.Rows, isCascaded)
	return nil
}

// judgeRecordedShifts adds a finding if row changes give the key of a row that the target has edited to another row. They fit, but the
// edit stays under the old key. here has the changes of their replay.
func (j *Judge) judgeRecordedShifts(e *incoming.Step, here []sqlcontract.RowChange) error {
	if e.Class != incoming.SignedRows {
		return nil
	}
	change, err := e.Facts()
	if err != nil {
		return err
	}
	for _, row := range change.Moved() {
		replayed := tablerow.ChangeOf(here, row.From)
		isEdited := replayed != nil && !bytes.Equal(replayed.Old, row.Old)
		if isEdited && change.After(row.From) != nil {
			j.Add(e, finding.Finding{Kind: model.Misplaced, Text: "gives the key of a row that " + j.Terms.Target + " has edited to another row"})
			return nil
		}
	}
	return nil
}
