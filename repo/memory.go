package repo

import (
	"crypto"
	"fmt"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/objectstore"
)

// InMemory creates an empty ledger in memory, like Init. Close deletes it. Use it to test
// contracts: blocks, signatures and receipts are the same as on disk. Its Dir is empty.
func InMemory(key crypto.Signer, o Options) (*Repository, error) {
	r := &Repository{}
	r.choose(o)
	if err := r.openStore(vfs.NewMem(), o); err != nil {
		return nil, err
	}
	if err := r.start(key, o, nil); err != nil {
		_ = r.ledger.Store().Close() // the first error counts
		return nil, err
	}
	return r, nil
}

// start makes a new ledger in a store that is empty or has the blocks of its origin.
func (r *Repository) start(key crypto.Signer, o Options, origin *dd.Origin) error {
	if err := r.ledger.Store().Update(func(b objectstore.Batch) error { return r.begun(b, key, o, origin) }); err != nil {
		return fmt.Errorf("making a ledger: %w", err)
	}
	return r.ledger.Load()
}
