package auditreport

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/ledger/stamp"
	"github.com/aergo-git/aergo-git/ledger/stampbook"
	"github.com/aergo-git/aergo-git/objectstore"
)

// maxLaterStamps is how many stamps from the last block on are listed. Each covers the whole period, and the earliest say most.
const maxLaterStamps = 4

// addStamps adds the stored stamps from a block number on. Whom to trust is each verifier's choice, so the recipe records which of
// them the signer has verified.
func (c *collector) addStamps(from branch.Number) error {
	if c.Stamps.IsZero() {
		return nil
	}
	trusted, claimed, later := slicesx.Set(c.Claims.stamps), c.Verified, 0
	c.Verified = nil
	_, err := stampbook.Each(c.l, c.Stamps, from, func(e stampbook.Entry) bool {
		f, row, verified := e.Verify(stamp.Trust{}, proof.OpenWitness), branch.Number(len(c.stamps.Rows)), "NO"
		if claimed.has(row) || trusted[stamp.Finding{Head: f.Head, Verified: true, Witness: f.Witness, Time: f.Claimed}] {
			verified = "yes"
			c.Verified.add(row)
		}
		var at any
		if !f.Claimed.IsZero() {
			at = f.Claimed
		}
		c.stamps.add(at, int64(e.Number), f.Witness, verified, e.Block)
		if e.Number >= c.Period.Number {
			later++
		}
		return later < maxLaterStamps && c.ctx.Err() == nil
	})
	if prolly.Lacks(err) || fault.Is(err, branch.ShallowCode) { // a clone without these rows
		c.Stamps, c.Verified, c.stamps.Rows, err = objectstore.Hash{}, nil, nil, nil
	}
	return cmp.Or(err, c.ctx.Err())
}

// witnessed quotes the earliest verified stamp that covers the period, or else the one that covers most. It is "" if there is none.
func (p Period) witnessed(found []stamp.Finding) string {
	found = slices.DeleteFunc(slices.Clone(found), func(f stamp.Finding) bool { return !f.Verified || f.Branch != p.Branch })
	if len(found) == 0 {
		return ""
	}
	best := slices.MinFunc(found, func(a, b stamp.Finding) int {
		return cmp.Or(cmp.Compare(min(b.Number, p.Number), min(a.Number, p.Number)), a.Time.Compare(b.Time))
	})
	if best.Number < p.Number {
		return fmt.Sprintf("Block #%d %s. No verified stamp covers the later blocks.", best.Number, best)
	}
	return fmt.Sprintf("The period's blocks %s.", best)
}
