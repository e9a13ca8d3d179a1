package cli

import "time"

const (
	// maxSource is the largest size of a contract or query from a file or standard input. The
	// compiler has a lower limit of its own.
	maxSource = 4 << 20
	// maxSigned is the largest size of a file of requests: the calls of a full block.
	maxSigned = 64 << 20
	// watchPoll is how often aergo test --watch polls the files. It acts on a change when two polls in a row agree.
	watchPoll = 200 * time.Millisecond
	// completeWithin limits how long Tab reads the names of a ledger.
	completeWithin = time.Second
)
