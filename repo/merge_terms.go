package repo

import (
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// checkFFOnly applies MergeOptions.FFOnly to a merge that needs a block. A requested merge may make one, because validators and protected
// branches always do. It only demands that the branch has nothing which the source lacks.
func (d *draft) checkFFOnly(source objectstore.Hash, o runningMerge) error {
	if !o.FFOnly {
		return nil
	}
	if !o.requested {
		return fault.New(fault.NotFastForward, fastForwardAdvice(d.record.Name),
			"%s cannot fast-forward to block %s: the block's first-parent history lacks its head, or the branch's rights or protection forbid it", d.record.Name, source.Short())
	}

	parent := d.Parent()
	if contained, err := d.r.ledger.History().IsAncestor(parent.ID, source); contained || err != nil {
		return err
	}
	if !parent.MergeRecord.IsZero() {
		record, err := branch.ReadMergeRecord(d.r.ledger.Store(), parent.MergeRecord)
		if err != nil {
			return err
		}
		if isEarlierPart := record.Asked == source; isEarlierPart {
			return nil
		}
	}
	return lacksHeadError(d.record.Name, source)
}

func lacksHeadError(target branch.Name, source objectstore.Hash) error {
	return fault.New(fault.NotFastForward, fastForwardAdvice(target), "%s cannot fast-forward to block %s: the block's history lacks its head", target, source.Short())
}

func fastForwardAdvice(target branch.Name) string {
	return fmt.Sprintf("Run aergo rebase %s on the source first, or merge without --ff-only.", target)
}
