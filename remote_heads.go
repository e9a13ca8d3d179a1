package aergo

import (
	"context"
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// This file compares the branches of a clone with the heads that its remote has.

// checkOneDirectory fails while the directory has two histories. A program has no other way to learn that a grant or a revocation
// may be lost.
func (run *syncRun) checkOneDirectory() error {
	directory := run.repo.Ledger().DD()
	state, err := directory.Head()
	if err != nil {
		return err
	}
	fork, err := directory.StandingFork(state)
	if err != nil || fork == nil {
		return err
	}
	return fault.New(fault.StateConflict, "The owner must choose one of them: "+restoreGuide,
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
			run.problems = append(run.problems, why)
		}
	}
	return nil
}

// offerMissingBranches sends the branches of others that the remote had at the last contact, and no longer shows. It accepts them only while
// it is being restored. Otherwise it has deleted them, so a refusal is no error, and listUnsent names those that have blocks of their own.
func (run *syncRun) offerMissingBranches(ctx context.Context, had tracking.Heads) error {
	has, err := run.remoteHeads()
	if err != nil {
		return err
	}
	branches, err := run.repo.Ledger().Branches()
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
		if err := run.giveBack(ctx, b.Name); err != nil && !errors.Is(err, ErrDenied) {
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
	if run.Key() == nil {
		return fault.New(fault.PermissionDenied, "Set Options.Key to the key of a Writer.", "this DB has no key to send them with")
	}
	before, err := run.remoteHeads()
	if err != nil {
		return err
	}
	pushed, err := run.repo.PushRequests(ctx, run.Key(), run.remote, []string{name}, run.fetchOptions())
	run.result.Received += pushed.Blocks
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
	record, err := run.repo.Ledger().Record(name)
	if fault.Is(err, fault.NoSuchBranch) {
		return nil
	}
	if err != nil {
		return err
	}
	waiting, err := request.WaitingSteps(run.repo.Ledger(), record.ID)
	if err != nil || len(waiting) == 0 {
		return err
	}
	return fmt.Errorf("no write was delivered: %w", why)
}

// remoteHeads returns the heads that the remote had at the last contact.
func (s *shared) remoteHeads() (tracking.Heads, error) {
	return tracking.ReadHeads(s.repo.Ledger().Store(), s.fetchOptions().Remote)
}

// countSent counts the transactions of the branches that a push has sent. before has the earlier heads of the remote.
func (run *syncRun) countSent(sent []repo.SentBranch, before tracking.Heads) error {
	l := run.repo.Ledger()
	for _, b := range sent {
		if b.Err != nil {
			continue
		}
		record, err := l.Record(b.Name)
		if err != nil {
			return err
		}
		since := record.From
		if head, wasThere := before[record.ID]; wasThere {
			since = head.Block
		}

		ids, err := l.History().Only(b.Head, since)
		if err != nil {
			return err
		}
		for _, id := range ids {
			block, err := l.History().Read(id)
			if err != nil {
				return err
			}
			if block.Branch == record.ID && block.MergeRecord.IsZero() { // the blocks of a merge repeat the transactions of others
				run.result.Delivered += int(block.Transactions.Count)
			}
		}
	}
	return nil
}

// listUnsent notes the branches with blocks that the remote lacks.
func (run *syncRun) listUnsent() error {
	heads, err := run.remoteHeads()
	if err != nil {
		return err
	}
	branches, err := run.repo.Ledger().Branches()
	if err != nil {
		return err
	}

	for _, b := range branches {
		isThere, err := run.isBelow(b.Head, heads)
		if err != nil {
			return err
		}
		if !isThere && !b.Deleted {
			run.result.Unsent = append(run.result.Unsent, b.Name)
		}
	}
	return nil
}

// isBelow reports whether a block is in the history of one of some heads.
func (s *shared) isBelow(block objectstore.Hash, heads tracking.Heads) (bool, error) {
	history := s.repo.Ledger().History()
	for _, head := range heads {
		isStored, err := history.Whole(head.Block)
		if err != nil {
			return false, err
		}
		if !isStored {
			continue
		}
		isAncestor, err := history.IsAncestor(block, head.Block)
		if err != nil || isAncestor {
			return isAncestor, err
		}
	}
	return false, nil
}
