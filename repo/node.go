package repo

import "crypto"

// Node is a repository together with the key with which this machine makes blocks. It has the methods
// for servers; a program that only embeds a ledger does not need it.
//
// A Node is a sync.Repository: give it to sync.Handler, and others can clone, fetch and push. If the key is the producer of a
// branch, the node publishes the head of the branch when a client asks for it, because blocks that others have cannot be
// undone. With a nil key, clients get the heads that were published before.
//
// A Node is cheap to make, needs no Close, and several goroutines may use it.
type Node struct {
	*Repository
	key crypto.Signer
	all bool // also send unpublished heads, to somebody who can read the folder
}

// Node returns the repository as a node with a key, which may be nil. The node refuses calls and deploys of others (AG0439)
// if they take longer than Options.Patience; zero means 10 seconds here.
func (r *Repository) Node(key crypto.Signer) Node {
	if r.patience == 0 {
		r = r.With(Options{Patience: servedPatience, Slow: r.slow})
	}
	return Node{Repository: r, key: key}
}

// Unpublished returns a node that also sends unpublished heads, as OpenFolder does. It serves a local
// process that may read the folder, but cannot open it while this process has it open.
func (s Node) Unpublished() Node {
	s.all = true
	return s
}
