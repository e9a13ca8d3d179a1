package judge

import (
	"bytes"

	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Signed row changes apply key by key. Suppose that the branch has moved row 1 to key 2 and has put another row under key 1, while main has edited
// row 1. The changes may fit, but main's edit then stays under key 1, in the wrong row. The signer has recorded the moves, so Included can find this.

// judgeReassignedKeys adds a finding if row changes give the key of a row that the target has edited to another row. here has the changes
// of their replay.
func (j *Judge) judgeReassignedKeys(e *incoming.Step, here []sqlcontract.RowChange) error {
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
