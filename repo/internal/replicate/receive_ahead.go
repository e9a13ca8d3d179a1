package replicate

import (
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// verifyAhead verifies the signatures of the blocks that have arrived after b in one batch, which makes their own checks faster.
func (a *receiver) verifyAhead(b sync.Block, from *sync.Reader) {
	if a.blocksAhead--; a.blocksAhead > 0 {
		return
	}
	blocks, transactions := from.Upcoming()
	a.blocksAhead = len(blocks)

	var ahead sign.Ahead
	for _, next := range blocks {
		ahead.AddSeal(next.Seal, sign.PurposeBlock, b.Is.Ledger, objectstore.Sum(objectstore.KindBlock, next.Header))
	}
	for _, leaf := range transactions {
		if t, err := sqlcontract.FromLeaf(leaf); err == nil { // the check of its block reports the error
			ahead.AddSeal(t.Seal, sign.PurposeTransaction, b.Is.Ledger, t.ID())
		}
	}
	ahead.Verify()
}
