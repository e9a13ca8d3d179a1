package merge

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The action with which an import deletes a row fails if the row is missing. So a merge records such a call as excluded if the target has
// deleted the row too, although no work is lost.

// DeletesTwice returns Outcome.DeletesTwice for the verdicts of the blocks that the target has and the block source lacks.
func (p *Past) DeletesTwice(source objectstore.Hash) (func(objectstore.Hash, sqlcontract.Header) bool, error) {
	foundNoRow := map[objectstore.Hash]bool{}
	err := p.reader().EachMerge(p.Target, source, func(b branch.Block, record branch.MergeRecord) error {
		texts, err := p.reader().ExclusionsIn(b, record, verdict.FindsNoRow)
		for tx := range texts {
			foundNoRow[tx] = true
		}
		return err
	})
	return func(tx objectstore.Hash, h sqlcontract.Header) bool { return foundNoRow[tx] && verdict.MayBeImport(h) }, err
}
