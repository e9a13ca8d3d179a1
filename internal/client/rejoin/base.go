package rejoin

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// A user's own branch may have begun at blocks that its upstream has dropped. It then falls back to the rows of the backup, on which its
// calls would have another effect. So it first moves to the block with which the upstream has got those changes again.

// restoreBase gives a branch the lost changes of other branches on which it was built, or reports that it lacks them.
func (j *rejoining) restoreBase(h *lostHistory) error {
	if h.base.ID.IsZero() {
		return nil
	}
	l := j.repo.Ledger()
	base, err := readLostHistory(l, ledger.Branch{Registered: true}, lossNote{Head: h.base.ID, From: h.From})
	if err != nil || len(base.changes) == 0 {
		return err
	}
	upstream, err := upstreamOf(l, h.base)
	if err != nil {
		return err
	}
	onto, err := base.restoredAt(l, upstream)
	if err != nil {
		return err
	}
	if onto.IsZero() {
		j.reportMissingBase(h, upstream)
		return nil
	}

	how := repo.RebaseOptions{Into: h.Branch, DryRun: true}
	preview, err := j.repo.RebaseWith(j.ctx, j.host.Key, onto.String(), how)
	if err != nil && client.IsOwnFailure(j.ctx, err) {
		return err
	}
	if err != nil {
		j.warn("Branch %s cannot be rebased: %s", human.Clean(h.Branch), human.Clean(err.Error()))
	}
	if err != nil || len(preview.Conflicts) > 0 || preview.Excluded > 0 {
		j.reportMissingBase(h, upstream)
		return nil
	}

	how.DryRun = false
	if _, err := j.repo.RebaseWith(j.ctx, j.host.Key, onto.String(), how); err != nil {
		return err
	}
	return j.planOnNewBase(h)
}

// planOnNewBase holds the calls of a moved branch back if they collide with what the host has got since its backup. Otherwise a later merge
// would assume that their author had seen that.
func (j *rejoining) planOnNewBase(h *lostHistory) error {
	own := h.base.ID.String() + ".." + h.Head.String()
	plan, err := j.repo.CherryPick(j.ctx, j.host.Key, own, repo.PickOptions{Into: h.Branch, DryRun: true})
	if fault.Is(err, fault.NothingToPick) {
		return nil
	}
	if err != nil && client.IsOwnFailure(j.ctx, err) {
		return err
	}

	h.needsMerge = err != nil || needsMerge(plan)
	h.replaysAll, h.idle = false, nil
	return nil
}

// upstreamOf returns the branch that has made a block, or main if that is deleted.
func upstreamOf(l *ledger.Ledger, block branch.Block) (ledger.Branch, error) {
	branches, err := l.Branches()
	if err != nil {
		return ledger.Branch{}, err
	}
	maker := slicesx.Find(branches, func(b ledger.Branch) bool { return b.ID == block.Branch && !b.Deleted })
	if maker.Name == "" {
		return l.Branch(string(branch.Main))
	}
	return maker, nil
}

// restoredAt returns the first block of a branch that has all the lost changes, or zero if there is none.
func (h *lostHistory) restoredAt(l *ledger.Ledger, b ledger.Branch) (objectstore.Hash, error) {
	var line []objectstore.Hash
	for block, err := range l.History().Walk(true, b.Head) {
		if err != nil {
			return objectstore.Hash{}, err
		}
		if uint64(block.Number) < h.From {
			break
		}
		line = append(line, block.ID)
	}
	slices.Reverse(line)

	for _, change := range h.changes {
		for ; len(line) > 0; line = line[1:] {
			b.Head = line[0]
			isBack, err := hasChange(l, b, change, h.originals[change])
			if err != nil {
				return objectstore.Hash{}, err
			}
			if isBack {
				break
			}
		}
	}
	if len(line) == 0 {
		return objectstore.Hash{}, nil
	}
	return line[0], nil
}

// reportMissingBase says that a branch stays at the rows of the backup. That is a loss only if it has changes of its own.
func (j *rejoining) reportMissingBase(h *lostHistory, upstream ledger.Branch) {
	lack := fmt.Sprintf("%s lacks some lost changes of %s on which it was built", h.Branch, upstream.Name)
	advice := fmt.Sprintf("When %[1]s has its changes again: aergo rebase %[1]s --into %[2]s",
		human.ShellWord(upstream.Name), human.ShellWord(h.Branch))
	if len(h.changes) == 0 {
		j.warn("Branch %s. %s", human.Clean(lack), advice)
		return
	}
	j.result.Lost = append(j.result.Lost, lack+", so its own may have had another effect this time")
	j.result.waysOut = append(j.result.waysOut, advice)
}
