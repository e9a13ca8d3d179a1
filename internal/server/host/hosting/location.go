package hosting

import (
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Locate returns the place that a ledger has now. If the host cannot tell, as an older one cannot, that is the known place, and the next
// request for it reports what is wrong.
func (c *Client) Locate(ctx context.Context, known string, id objectstore.Hash) string {
	place, err := OpLocate.Do(ctx, c, Identified{known, id})
	if err != nil || OwnerOf(place) != OwnerOf(known) {
		return known
	}
	return place
}

// Ledger returns the id of the ledger for which a step was signed, or zero if the step is not valid.
func (s Step) Ledger() objectstore.Hash {
	if len(s.Operations) == 0 {
		return objectstore.Hash{}
	}
	op, _, err := dd.DecodeOperation(s.Operations[0].Data)
	if err != nil {
		return objectstore.Hash{}
	}
	return op.Ledger
}

// locateSteps returns the steps of an invitation with the places that their ledgers have now.
func (c *Client) locateSteps(ctx context.Context, steps []Step) []Step {
	located := slices.Clone(steps)
	for i, s := range steps {
		if !c.Single && !IsOrg(s.Place) {
			located[i].Place = c.Locate(ctx, s.Place, s.Ledger())
		}
	}
	return located
}
