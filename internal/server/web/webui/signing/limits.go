package signing

import "time"

const (
	// maxInput bounds the bytes of a form. Larger data is stored as a file first.
	maxInput = 1 << 20

	// signatureTimeout is how long a change waits for one signature. The person has agreed by then, so it covers only the network. It is
	// short because four things are signed while their branch is locked: an import, a group of calls, a bulk call whose generated keys need a
	// trial run, and the merge block of a branch that the browser produces.
	signatureTimeout = 5 * time.Second

	// planTimeout bounds reading a form and describing its change.
	planTimeout = time.Minute

	// runTimeout bounds a confirmed change. An import needs a signature for every few kilobytes.
	runTimeout = 10 * time.Minute
)
