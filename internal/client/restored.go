package client

import (
	"context"
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// This file gives a server that was restored from a backup what it lacks. A host gets that in any fetch, see repo.FetchOptions.

// RestoreGuide is the page that tells the owner of a program what to do after a restore.
const RestoreGuide = "docs/how-to/embed.md#restore-the-server"

// checkOneDirectory fails while the directory has two histories. A program has no other way to learn that a grant or a revocation
// may be lost.
func (run *syncRun) checkOneDirectory() error {
	directory := run.Repository.Ledger().DD()
	state, err := directory.Head()
	if err != nil {
		return err
	}
	fork, err := directory.StandingFork(state)
	if err != nil || fork == nil {
		return err
	}
	return fault.New(fault.StateConflict, "The owner must choose one of them: "+RestoreGuide,
		"no write was delivered, because the record of rights has two histories, as when a restored server has changed rights too early")
}

// alignBranches gives the remote the blocks that it has lost, as after a restore. It fails if writes wait for a branch on which the two
// replicas still differ. The remote would run them on other rows than this clone has checked, and the clone could not fetch the result.
func (run *syncRun) alignBranches(ctx context.Context, fetched []repo.FetchedBranch) error {
	for _, b := range fetched {
		if b.Refused != nil { // the push reports it
			if err := run.holdWritesOf(b.Name, fmt.Errorf("branch %s did not move: %w", b.Name, b.Refused)); err != nil {
				return err
			}
			continue
		}

		isLost, err := run.hasLostBlocks(b)
		if err != nil {
			return err
		}
		if !isLost {
			continue
		}
		if refusal := run.giveBack(ctx, b.Name); refusal != nil {
			why := fmt.Errorf("the remote lacks blocks of branch %s that this clone has, and has not taken them back: %w", b.Name, refusal)
			if err := run.holdWritesOf(b.Name, why); err != nil {
				return err
			}
			run.report.Problems = append(run.report.Problems, why)
		}
	}
	return nil
}

// offerMissingBranches sends the branches of others that the remote had at the last contact, and no longer shows. It accepts them only while
// it is being restored. Otherwise it has deleted them, so a refusal is no error, and UnsentBranches names those that have blocks of their own.
func (run *syncRun) offerMissingBranches(ctx context.Context, had tracking.Heads) error {
	has, err := run.remoteHeads()
	if err != nil {
		return err
	}
	branches, err := run.Repository.Ledger().Branches()
	if err != nil {
		return err
	}

	for _, b := range branches {
		if _, isThere := has[b.ID]; isThere || b.Deleted || had[b.ID].Block != b.Head {
			continue
		}
		isOwn, err := run.isOwnBranch(b.Name)
		if err != nil {
			return err
		}
		if isOwn {
			continue
		}
		if err := run.giveBack(ctx, b.Name); err != nil && !errors.Is(err, repo.ErrDenied) {
			return fmt.Errorf("sending branch %s, which the remote no longer has: %w", b.Name, err)
		}
	}
	return nil
}

// hasLostBlocks reports whether the remote is behind on a branch, and not just because the key has written on a branch of its own.
func (run *syncRun) hasLostBlocks(b repo.FetchedBranch) (bool, error) {
	isDeletedHere := b.Head.IsZero()
	if isDeletedHere || b.Head == b.SourceHead() {
		return false, nil
	}
	isOwn, err := run.isOwnBranch(b.Name)
	return !isOwn, err
}

// giveBack sends the blocks of a branch, and none of the waiting writes.
func (run *syncRun) giveBack(ctx context.Context, name string) error {
	if run.Key == nil {
		return fault.New(fault.PermissionDenied, "Set Options.Key to the key of a Writer.", "this DB has no key to send them with")
	}
	before, err := run.remoteHeads()
	if err != nil {
		return err
	}
	pushed, err := run.Repository.PushRequests(ctx, run.Key, run.Remote, []string{name}, run.options.FetchOptions)
	run.report.Blocks += pushed.Blocks
	if err != nil {
		return err
	}

	var refusal error
	var own []repo.SentBranch // each push takes these along
	for _, sent := range pushed.Sent {
		if sent.Name == name {
			refusal = sent.Err
		} else {
			own = append(own, sent)
		}
	}
	if err := run.countSent(own, before); err != nil {
		return err
	}
	return refusal
}

// holdWritesOf fails with a reason if writes wait for a branch.
func (run *syncRun) holdWritesOf(name string, why error) error {
	record, err := run.Repository.Ledger().Record(name)
	if fault.Is(err, fault.NoSuchBranch) {
		return nil
	}
	if err != nil {
		return err
	}
	waiting, err := request.WaitingSteps(run.Repository.Ledger(), record.ID)
	if err != nil || len(waiting) == 0 {
		return err
	}
	return fmt.Errorf("no write was delivered: %w", why)
}

// noteLostWrites reports the writes and merges of dropped blocks that cannot be sent again.
func (run *syncRun) noteLostWrites(branches []repo.FetchedBranch) {
	for _, b := range branches {
		if b.Left == nil || b.Left.Lost == 0 {
			continue
		}
		next := fmt.Sprintf("To sign them again: aergo switch -c rescued %s~0, then: aergo cherry-pick ..%s --adopt\n"+
			"Then sync and merge that branch. Do so before aergo gc removes the blocks. This error is not repeated.", b.Name, b.Left.Head.Short())
		run.report.Problems = append(run.report.Problems, fault.New(fault.StateConflict, next,
			"the remote has lost blocks of %s up to %s, and %d of their writes or merges cannot be sent again, as those of a revoked key cannot",
			b.Name, b.Left.Head.Short(), b.Left.Lost))
	}
}
