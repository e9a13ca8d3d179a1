package repo

import (
	"context"

	"github.com/aergo-git/aergo-git/objectstore"
)

// carefulRef is a ref that exists while this replica makes every merge a careful one.
const carefulRef = "setting/careful-merges"

// MergesCarefully tells whether every merge, cherry-pick and rebase in this replica is a careful one, see [MergeOptions.Careful].
func (r *Repository) MergesCarefully() (bool, error) {
	return objectstore.Exists(r.ledger.Store().Ref(carefulRef))
}

// SetCarefulMerges makes every merge, cherry-pick and rebase in this replica a careful one, also those that others ask for, or ends that.
// The setting is not replicated, so make it where the blocks of a branch are made.
func (r *Repository) SetCarefulMerges(careful bool) error {
	if err := r.admitWrite(context.Background()); err != nil {
		return err
	}

	var value []byte
	if careful {
		value = []byte{1}
	}
	return r.pipeline.Update(func(b objectstore.Batch) error {
		return objectstore.ReplaceRef(b, r.ledger.Store(), carefulRef, value)
	})
}
