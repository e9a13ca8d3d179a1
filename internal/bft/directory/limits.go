package directory

import "github.com/aergo-git/aergo-git/dd"

// Times are in milliseconds.
const (
	// maxDraftAhead is how far a draft may be ahead of a voter's clock. It leaves room for the clocks of the other replicas.
	maxDraftAhead = dd.MaxBlockAhead / 2
	// maxDraftAge is how far a draft may be behind a voter's clock, so that a leader cannot backdate a change.
	maxDraftAge = 5 * 60_000
	// redraftAge is the age at which a validator dates its own draft anew.
	redraftAge = 60_000

	// maxCatchUp is about how many bytes of blocks one message brings to a validator that is behind.
	maxCatchUp = 256 << 10
	// maxMessage has room for those, and for one more block of the largest size.
	maxMessage = 2 << 20
	// maxWaiting is how many messages of one sender may wait. Further ones are dropped, which the protocol tolerates.
	maxWaiting = 16
)
