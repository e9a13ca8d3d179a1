package repo

import (
	"cmp"
	"crypto"
	"time"
)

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
	key         crypto.Signer
	unpublished bool        // also send unpublished heads, to somebody who can read the folder
	options     CallOptions // for Accept, which has no argument for them
}

// Node returns the repository as a node with a key, which may be nil. The node refuses calls and deploys of others (AG0439)
// if they take longer than Options.Patience; zero means 10 seconds here, or the time of [Node.SetCallTimeout].
func (r *Repository) Node(key crypto.Signer) Node {
	if r.timeout == 0 || r.includePending || r.allowChanged {
		r = r.viewForOthers()
		r.timeout = cmp.Or(r.timeout, time.Duration(r.callTimeout.Load()), servedTimeout)
	}
	if key != nil {
		r.nodeKeys.add(key)
	}
	return Node{Repository: r, key: key}
}

// SetCallTimeout replaces the limit of 10 seconds in all nodes of the open repository that are made afterwards. Zero restores it.
// While a call runs, the other callers of its branch may have to wait.
func (s Node) SetCallTimeout(d time.Duration) { s.callTimeout.Store(int64(d)) }

// WithoutQueue returns a node whose Accept refuses a request for another producer (AG0809) instead of storing it. A validator
// still accepts the requests for its own branch.
func (s Node) WithoutQueue() Node {
	s.options.NoQueue = true
	return s
}

// Unpublished returns a node that also sends unpublished heads, as OpenFolder does. It serves a local
// process that may read the folder, but cannot open it while this process has it open. It also serves on a full disk.
func (s Node) Unpublished() Node {
	s.unpublished = true
	return s
}

// Sealing returns the repository with the node's key as Options.Sealer, unless its Sealer makes the blocks of a branch already.
func (s Node) Sealing(branch string) *Repository {
	if by, err := s.signer(s.key, branch); err == nil { // otherwise the call reports the error
		return s.With(Options{Patience: s.timeout, Slow: s.slow, Sealer: by.sealer.key})
	}
	return s.Repository
}
