package signing

import "time"

const (
	// maxInput bounds the bytes of a form. Larger data is stored as a file first.
	maxInput = 1 << 20

	// signatureTimeout is how long a change waits for one signature. The person has agreed by then, so it covers only the network. It is
	// short because a block or a deploy is signed while its branch is locked, and changes of the directory wait for that lock.
	signatureTimeout = 5 * time.Second

	// changeTimeout bounds a whole request.
	changeTimeout = time.Minute
)
