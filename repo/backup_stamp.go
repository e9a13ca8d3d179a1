package repo

import (
	"errors"
	"os"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
)

// checkStamp marks the branches and the directory if the folder was restored or copied, and stamps a folder that has no valid stamp.
func (r *Repository) checkStamp() error {
	if r.stamp.dir == "" || r.ledger.Store().Writable() != nil || r.ledger.Store().Lost() != nil {
		return nil
	}
	return r.stamp.check(r.markRestored)
}

// beforeSigning makes all earlier backups of the folder recognisable. Call it before reading marks.MayBeStale.
func (r *Repository) beforeSigning() error {
	if r.stamp.dir == "" || r.ledger.Store().Writable() != nil {
		return nil
	}
	return r.stamp.renew(r.markRestored)
}

// markRestored marks all branches and the directory as copied, and makes the validators of this folder forget the folder's identity.
// It runs under the lock of the stamp.
func (r *Repository) markRestored() error {
	if _, kept, err := readBucketConfig(r.dir); kept || err != nil { // the bucket has the newest blocks, and admits only one writer
		return err
	}
	if err := os.RemoveAll(r.votesDir()); err != nil {
		return fault.MarkOS(err)
	}
	store := r.ledger.Store()
	records, err := branch.Branches(store)
	if err != nil {
		return err
	}
	return store.Update(func(b objectstore.Batch) error {
		for _, rec := range records {
			if err := marks.SetRestored(b, store, rec.ID); err != nil {
				return err
			}
		}
		return errors.Join(marks.SetRestored(b, store, r.ledger.ID()), r.cursors.Copied(b))
	})
}
