package workingcopy

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// setBase notes that the file has the version of a target.
func (c *Copy) setBase(t target) {
	c.Block, c.Patch, c.Signed = t.block, nil, slices.Clone(t.commits)
	c.Next, c.NextSigned, c.Cookie, c.Staged = "", nil, 0, nil
	c.base, c.waiting = t.Version, nil
}

// findBase works out the base, and what has become of the steps that the record announces.
func (c *Copy) findBase() error {
	if c.Next != "" {
		isWritten, err := c.medium().hasReachedNext()
		if err != nil {
			return err
		}
		if isWritten {
			c.Block, c.Patch, c.Signed = c.Next, nil, c.NextSigned
		}
	}
	at, err := c.set.target(c.Block, c.Name)
	if fault.Is(err, fault.NoSuchObject) {
		return c.lostBaseError("the block from which %s comes is no longer in the ledger")
	}
	if err != nil {
		return err
	}

	// Another working copy may save the record after an error here, so it changes only at the end.
	next := *c
	next.setBase(at)
	next.Patch = c.Patch
	if next.base, err = c.set.patched(at.Version, c.Patch); err != nil {
		return err
	}
	for _, commit := range c.Signed {
		if err := next.addCommit(at.Plain, commit); err != nil {
			return err
		}
	}
	*c = next
	return nil
}

func (c *Copy) lostBaseError(format string) error {
	next := fmt.Sprintf("To keep the file: aergo track %s --as %s --force. To replace it: aergo checkout %[2]s %[1]s --force", c.word(), c.Name)
	return fault.New(fault.WorkingCopyBehind, next, format, c.Path)
}

// addCommit moves the base over a commit, unless that was dropped.
func (c *Copy) addCommit(db repo.Plain, commit signed) error {
	f, err := c.fateOf(db, commit)
	if err != nil || f.isDropped {
		return err
	}

	if commit.Patch == nil && !f.block.IsZero() && !f.isReplaced {
		if commit.Group {
			f.args = nil
		}
		version, isStored, err := db.After(c.base, f.args, f.block)
		if err != nil {
			return err
		}
		if isStored {
			c.setBase(target{Version: version, block: f.block.String()})
			return nil
		}
	}
	if commit.Patch == nil {
		if commit.Patch, err = c.patchOfCommit(f); err != nil {
			return err
		}
	}

	if c.base, err = c.set.patched(c.base, commit.Patch); err != nil {
		return err
	}
	if !f.request.IsZero() {
		c.waiting = append(c.waiting, f.request)
	}
	if len(c.waiting) > 0 {
		c.Signed = append(c.Signed, commit)
	} else {
		c.Patch = c.Patch.then(commit.Patch.insertedBy(commit.Transaction))
	}
	return nil
}

// patchOfCommit reads the changes of a commit from its block or its request.
func (c *Copy) patchOfCommit(f fate) (*patch, error) {
	if f.isReplaced {
		return nil, c.lostBaseError("a push has restated a commit of %s, and its original changes are no longer known")
	}
	if f.request.IsZero() {
		return patchOfArguments(f.args)
	}
	return patchOfTransactions(c.Name, f.members)
}

// A fate is what has become of a commit. If it has no block and no request, and is not dropped, then a merge has left nothing of it.
type fate struct {
	isDropped  bool // it has failed, was given up, or was never made; its changes are uncommitted again
	isReplaced bool // the other fields are about its successor

	block objectstore.Hash
	args  map[string]any

	request objectstore.Hash // in which it waits
	members []sqlcontract.Transaction
}

// fateOf follows a commit through the plans that have replaced it.
func (c *Copy) fateOf(db repo.Plain, commit signed) (f fate, err error) {
	if commit.Transaction == "" {
		return f, nil
	}
	id, err := objectstore.ParseHash(commit.Transaction)
	if err != nil {
		return f, err
	}
	requestID, err := objectstore.ParseHash(cmp.Or(commit.Request, commit.Transaction))
	if err != nil {
		return f, err
	}

	for seen := map[objectstore.Hash]bool{}; !seen[id]; {
		seen[id] = true
		f, isKnown, err := c.set.fateOfTransaction(id, requestID)
		if f.isReplaced = len(seen) > 1; err != nil || isKnown {
			return f, err
		}

		successors, isReplaced, err := db.Successors(id)
		if err != nil || len(successors) == 0 {
			return fate{isDropped: !isReplaced, isReplaced: isReplaced}, err
		}
		id = successors[len(successors)-1]
		requestID = id
	}
	return fate{isDropped: true}, nil
}

// fateOfTransaction looks for a transaction in the blocks and among the stored requests. A failure in a block does not decide its fate, because
// a push signs an overtaken commit again.
func (s *Set) fateOfTransaction(id, requestID objectstore.Hash) (f fate, isKnown bool, err error) {
	found, err := s.r.Ledger().Find(id)
	if err != nil && !fault.Is(err, fault.NoSuchObject) {
		return f, false, err
	}
	hasRun := err == nil
	if hasRun && claims.Of(found.Header.Extensions).IsBeside {
		f, err := s.fateBeside(found)
		return f, true, err
	}
	if hasRun && found.Receipt.Status == sqlcontract.StatusOK {
		return fate{block: found.Block.ID, args: found.Args}, true, nil
	}

	q, err := request.Stored(s.r.Ledger(), requestID)
	if errors.Is(err, objectstore.ErrNotFound) {
		return f, false, nil
	}
	if err != nil {
		return f, false, err
	}
	if hasRun {
		st, err := request.Look(s.r.Ledger(), q)
		if err != nil {
			return f, false, err
		}
		if isOvertaken, err := request.Overtaken(s.r.Ledger(), st); err != nil || !isOvertaken {
			return f, false, err
		}
	}
	return fate{isDropped: q.Refused != nil, request: requestID, members: q.Transactions()}, true, nil
}

// fateBeside is the fate of a commit that was signed on a side branch. It counts only if a merge has brought it. The version of the file is
// that of the side branch, because the merge also has what others have written meanwhile.
func (s *Set) fateBeside(found ledger.Found) (fate, error) {
	if found.Block.MergeRecord.IsZero() {
		return fate{isDropped: true}, nil
	}
	places, err := s.r.Ledger().Appearances(found.Id)
	if err != nil {
		return fate{}, err
	}
	for _, place := range places {
		b, err := s.r.Ledger().History().Read(place.Block)
		if err != nil || b.MergeRecord.IsZero() {
			return fate{block: place.Block, args: found.Args}, err
		}
	}
	return fate{}, fmt.Errorf("the side branch of transaction %s is missing", found.Id.Short())
}

// lineageOf returns a commit, and the transactions that plans have signed in its place.
func lineageOf(db repo.Plain, commit string) ([]objectstore.Hash, error) {
	if commit == "" {
		return nil, nil
	}
	id, err := objectstore.ParseHash(commit)
	if err != nil {
		return nil, err
	}

	lineage := []objectstore.Hash{id}
	for i := 0; i < len(lineage); i++ {
		successors, _, err := db.Successors(lineage[i])
		if err != nil {
			return nil, err
		}
		for _, next := range successors {
			if !slices.Contains(lineage, next) {
				lineage = append(lineage, next)
			}
		}
	}
	return lineage, nil
}

// hasCommit reports whether a transaction is one of the file's commits after its base, or has replaced one. After an error it reports false,
// and the next use of the working copy meets that error again.
func (c *Copy) hasCommit(transaction objectstore.Hash) bool {
	db, err := c.set.r.Plain(c.set.branch, c.Name)
	if err != nil {
		return false
	}
	return slices.ContainsFunc(c.Signed, func(commit signed) bool {
		lineage, err := lineageOf(db, commit.Transaction)
		return err == nil && slices.Contains(lineage, transaction)
	})
}

// fits reports whether a target has all waiting commits of the file in their final form.
func (c *Copy) fits(t target) bool {
	isMissing := func(id objectstore.Hash) bool { return !t.requests[id] }
	return !t.needsPlan && !slices.ContainsFunc(c.waiting, isMissing)
}

// compareWithPresent finds the base, and reports whether the present of the set's branch has it.
func (c *Copy) compareWithPresent() (t target, current bool, err error) {
	if err := c.findBase(); err != nil {
		return t, false, err
	}
	if t, err = c.set.present(c.Name); err != nil || !c.fits(t) {
		return t, false, err
	}
	if current, err = c.base.Equal(t.Version); err != nil {
		return t, false, err
	}

	if current && len(c.waiting)+len(t.commits) == 0 {
		earlier, isInMemory := c.base, c.Patch != nil
		c.setBase(t)
		if isInMemory {
			c.moveFingerprints(earlier)
		}
	}
	return t, current, nil
}
