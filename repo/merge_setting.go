package repo

import (
	"context"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// carefulRef is a ref that exists while this replica makes every merge a careful one.
const carefulRef = "setting/careful-merges"

// MergesCarefully tells whether every merge, cherry-pick and rebase in this replica is a careful one, see [MergeOptions.Careful].
// That is always so in a team's ledger.
func (r *Repository) MergesCarefully() (bool, error) {
	if isTeams, err := r.ledger.IsTeams(); err != nil || isTeams {
		return isTeams, err
	}
	return objectstore.Exists(r.ledger.Store().Ref(carefulRef))
}

// SetCarefulMerges makes every merge, cherry-pick and rebase in this replica a careful one, also those that others ask for, or ends that.
// The setting is not replicated, so make it where the blocks of a branch are made.
func (r *Repository) SetCarefulMerges(careful bool) error {
	if err := r.admitWrite(context.Background()); err != nil {
		return err
	}

	isTeams, err := r.ledger.IsTeams()
	if err != nil {
		return err
	}
	if isTeams && !careful {
		return fault.New(fault.StateConflict, "To take one side of all conflicts of a merge: aergo resolve --ours or --theirs",
			"every merge in a team's ledger is a careful one")
	}

	var value []byte
	if careful {
		value = []byte{1}
	}
	return r.pipeline.Update(func(b objectstore.Batch) error {
		return objectstore.ReplaceRef(b, r.ledger.Store(), carefulRef, value)
	})
}
