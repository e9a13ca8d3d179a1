package merge

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The action with which an import deletes a row fails if the row is missing. So a merge records such a call as excluded if the target has
// deleted the row too, although no work is lost.

// findsNoRow tells whether a transaction has failed as remove_T does for a missing row.
func findsNoRow(receipt sqlcontract.Receipt) bool {
	return receipt.Code == fault.RequireFailed && receipt.Said.Text == importactions.NoSuchRow
}

// DeletesTwice tells whether the transaction is excluded only because an import has deleted a row that the target lacks too.
func (o Outcome) DeletesTwice() bool {
	return findsNoRow(o.Receipt) && MayBeImport(o.Transaction.Header())
}

// DeletesTwice returns Outcome.DeletesTwice for the verdicts of the blocks that the target has and the block source lacks.
func (p *Past) DeletesTwice(source objectstore.Hash) (func(objectstore.Hash, sqlcontract.Header) bool, error) {
	foundNoRow := map[objectstore.Hash]bool{}
	err := p.eachMerge(p.Target, source, func(b branch.Block, record branch.MergeRecord) error {
		texts, err := p.exclusionsIn(b, record, findsNoRow)
		for tx := range texts {
			foundNoRow[tx] = true
		}
		return err
	})
	return func(tx objectstore.Hash, h sqlcontract.Header) bool { return foundNoRow[tx] && MayBeImport(h) }, err
}
