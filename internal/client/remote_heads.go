package client

import (
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// This file compares the branches of a clone with the heads that its remote has.

// remoteHeads returns the heads that the remote had at the last contact.
func (run *syncRun) remoteHeads() (tracking.Heads, error) {
	return tracking.ReadHeads(run.Repository.Ledger().Store(), run.options.Remote)
}

// countSent counts the transactions of the branches that a push has sent. before has the earlier heads of the remote.
func (run *syncRun) countSent(sent []repo.SentBranch, before tracking.Heads) error {
	l := run.Repository.Ledger()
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
				run.report.SentTransactions += int(block.Transactions.Count)
			}
		}
	}
	return nil
}

// UnsentBranches returns the branches with blocks that a remote lacked at the last contact. remote is that of repo.FetchOptions.
func UnsentBranches(l *ledger.Ledger, remote string) (names []string, err error) {
	heads, err := tracking.ReadHeads(l.Store(), remote)
	if err != nil {
		return nil, err
	}
	branches, err := l.Branches()
	if err != nil {
		return nil, err
	}

	for _, b := range branches {
		isThere, err := isBelow(l, b.Head, heads)
		if err != nil {
			return nil, err
		}
		if !isThere && !b.Deleted {
			names = append(names, b.Name)
		}
	}
	return names, nil
}

// isBelow reports whether a block is in the history of one of some heads.
func isBelow(l *ledger.Ledger, block objectstore.Hash, heads tracking.Heads) (bool, error) {
	history := l.History()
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
