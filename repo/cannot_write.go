package repo

import (
	"fmt"
	"io/fs"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/folderstamp"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
)

// The checks of this file change nothing. On a repository that is open for reading only, they tell what a writer would meet.

// CannotStore returns an error if the folder is not writable, if the disk or the bucket fails, or if a head cannot be read.
func (s Node) CannotStore() error {
	if err := s.checkOpen(); err != nil {
		return err
	}

	if s.untouched {
		return fault.MarkOS(fmt.Errorf("the ledger in %s cannot be written: %w", s.dir, fs.ErrPermission))
	}
	if err := s.ledger.Store().WriteFailure(); err != nil {
		return err
	}
	return readHeads(s.ledger)
}

// readHeads reads the block at the head of each branch, on which the next write builds.
func readHeads(l *ledger.Ledger) error {
	records, err := branch.Branches(l.Store())
	if err != nil {
		return err
	}
	for _, rec := range records {
		head, err := branch.Head(l.Store(), rec.ID)
		if err != nil {
			return err
		}
		if head.IsZero() {
			continue
		}
		if _, err := l.History().Read(head); err != nil {
			return err
		}
	}
	return nil
}

// CannotProduce is CannotSign for a server that is meant to make the blocks of a ledger as account. So it also fails with AG0557
// in a clone that nobody has declared up to date.
func (s Node) CannotProduce(account objectstore.Account) error {
	if err := s.CannotSign(account); err != nil {
		return err
	}
	err := s.checkUpToDate(account)
	if fault.Is(err, fault.RestoredFolder) {
		return fmt.Errorf(restoredCause, err)
	}
	return err
}

// checkUpToDate fails if another replica may have newer blocks of the directory or of a registered branch that account produces.
func (r *Repository) checkUpToDate(account objectstore.Account) error {
	state, err := r.ledger.DD().Head()
	if err != nil {
		return err
	}
	registered, err := state.Branches()
	if err != nil {
		return err
	}
	isCopy, err := r.isUnmarkedCopy()
	if err != nil {
		return err
	}

	for _, known := range registered {
		head, err := branch.Head(r.ledger.Store(), known.ID)
		if err != nil {
			return err
		}
		if known.Producer != account || known.Together() || head.IsZero() {
			continue
		}
		isMarked, err := marks.MayBeStale(r.ledger.Store(), known.ID)
		if err != nil {
			return err
		}
		if isCopy || isMarked {
			return staleBranchError(r.ledger, branch.Record{ID: known.ID, Name: branch.Name(known.Name)})
		}
	}

	isMarked, err := marks.MayBeStale(r.ledger.Store(), r.ledger.ID())
	if err != nil {
		return err
	}
	if state.Producer() == account && (isCopy || isMarked) {
		return staleError("the directory", r.ledger.Current(), state.Block().Number, state.Block().ID)
	}
	return nil
}

// isUnmarkedCopy reports whether the folder was restored or copied, and gets its marks only when it is opened for writing.
func (r *Repository) isUnmarkedCopy() (bool, error) {
	if r.dir == "" || r.ledger.Store().Writable() == nil {
		return false, nil
	}
	if _, hasBucket, err := readBucketConfig(r.dir); hasBucket || err != nil { // see markRestored
		return false, err
	}

	stamp := folderstamp.Stamp{Dir: r.metaPath("db")}
	return stamp.IsCopy()
}
