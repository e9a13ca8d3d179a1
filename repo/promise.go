package repo

// Ordered is an answer that is given before its block is synced to disk. Promise is the producer's
// signed statement that the block will have the transaction, see proof.Promise.
type Ordered struct {
	Answer
	Promise []byte
}

// WithPromises returns a node whose Accept also calls tell for each transaction that
// runs here, as soon as its place and its result are certain unless this process dies.
func (s Node) WithPromises(tell func(Ordered)) Node {
	s.Repository = s.view()
	s.onPromise = tell
	return s
}
