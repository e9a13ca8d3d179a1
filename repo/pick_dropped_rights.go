package repo

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A picked block names the source block of each transaction that was signed for another branch, and verifiers check the rights of that block.
// They cannot if the directory has dropped these rights, as after the restore of a host, or if the block is of a local-only branch. So a
// cherry-pick adopts such a transaction, and leaves the original out of its blocks.
// merge/internal/history/unrecorded.go keeps the change from arriving twice.

const droppedRightsReason = "its block relies on rights that were dropped"

// withDroppedRights returns the ids of the picks that no block of the draft's branch can name.
func (d *draft) withDroppedRights(picks []merge.Pick) (map[objectstore.Hash]bool, error) {
	ids := map[objectstore.Hash]bool{}
	refusals := map[objectstore.Hash]error{} // by block
	for _, p := range picks {
		if p.Transaction.Header().IsSignedFor(d.record.ID) {
			continue
		}
		refusal, isKnown := refusals[p.Block]
		if !isKnown {
			refusal = d.r.ledger.MayMergeInto(d.record, p.Block)
			refusals[p.Block] = refusal
		}
		if refusal == nil {
			continue
		}

		lacksRights := fault.Is(refusal, fault.DirectoryBlockDropped) || errors.Is(refusal, ledger.ErrLocalOnly)
		if !lacksRights || !d.Session().MergesSchemas() {
			return nil, refusal
		}
		ids[p.Transaction.ID()] = true
	}
	return ids, nil
}

// recordable returns the steps of a script that its picked blocks may have.
func (o runningMerge) recordable(steps []merge.ScriptStep) []merge.ScriptStep {
	return slices.DeleteFunc(slices.Clone(steps), func(s merge.ScriptStep) bool { return o.droppedRights[s.Transaction.ID()] })
}
