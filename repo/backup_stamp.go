package repo

import (
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/folderstamp"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
)

// checkStamp marks the branches and the directory if the folder was restored or copied, and stamps a folder that has no valid stamp.
func (r *Repository) checkStamp() error {
	if r.stamp.Dir == "" || r.ledger.Store().Writable() != nil || r.ledger.Store().Lost() != nil {
		return nil
	}
	return r.stamp.Check(r.markRestored)
}

// beforeSigning makes all earlier backups of the folder recognisable. Call it before reading marks.MayBeStale.
func (r *Repository) beforeSigning() error {
	if r.stamp.Dir == "" || r.ledger.Store().Writable() != nil {
		return nil
	}
	return r.stamp.Renew(r.markRestored)
}

// placeOfVote returns what a validator saves with a vote, so that ownsVotes can recognise it.
func (r *Repository) placeOfVote() (string, error) {
	if err := r.beforeSigning(); err != nil {
		return "", err
	}
	return r.stamp.PlaceOfVote()
}

// ownsVotes reports whether votes with a place were saved in this folder, and no backup was restored since.
func (r *Repository) ownsVotes(place string) (bool, error) {
	if err := r.beforeSigning(); err != nil {
		return false, err
	}
	return r.stamp.OwnsVotes(place)
}

// markRestored marks all branches and the directory as copied, and has the working trees made again. It runs under the lock of the stamp.
func (r *Repository) markRestored() error {
	if err := folderstamp.DisownCache(r.metaPath("work")); err != nil {
		return fault.MarkOS(err)
	}
	if _, kept, err := readBucketConfig(r.dir); kept || err != nil { // the bucket has the newest blocks, and admits only one writer
		return err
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
