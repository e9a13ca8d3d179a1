package cli

import (
	"time"
)

const (
	// maxSigned is the largest size of a file of requests: the calls of a full block.
	maxSigned = 64 << 20
	// completeWithin limits how long Tab reads the names of a ledger.
	completeWithin = time.Second
)
