package merge

import (
	"cmp"
	"errors"
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file lists the commits of a plain database on the two sides of a merge, and finds those that both have.

// A lineCommit is a transaction that may have changed a file.
type lineCommit struct {
	block    objectstore.Hash
	position int
	original objectstore.Hash // the transaction that it restates, or itself

	isCopy, isShared bool // see plainmerge.Commit
	header           sqlcontract.Header
}

// addHistories gives the input of a merge the histories of the target and of a source since a merge base.
func (j *judge) addHistories(in *plainmerge.Input, f *file, base, source objectstore.Hash) (err error) {
	heads := [2]objectstore.Hash{j.Target, source}
	var histories [2]lineHistory
	var lines [2][]branch.Block
	for i, head := range heads {
		histories[i] = j.historyOf(head, base)
		if lines[i], err = j.lineSince(base, head); err != nil {
			return err
		}
		histories[i].isOnLine = len(lines[i]) == 0 || lines[i][0].Parents[0] == base
	}
	hasMerged := slices.ContainsFunc(slices.Concat(lines[:]...), func(b branch.Block) bool { return !b.MergeRecord.IsZero() })

	for i, line := range lines {
		list := sync.OnceValues(func() ([]lineCommit, error) { return j.commitsOn(f, line, base, heads[1-i]) })
		histories[i].commits = sync.OnceValues(func() ([]plainmerge.Commit, error) {
			commits, err := list()
			if err != nil {
				return nil, err
			}
			return j.withVersions(f, commits)
		})
		if !hasMerged && !j.mayHavePushed() { // only a merge, a cherry-pick or a push brings a commit to the other side
			continue
		}

		commits, err := list()
		if err != nil {
			return err
		}
		for _, c := range commits {
			in.SharesCommits = in.SharesCommits || c.isShared
			in.HasCopies = in.HasCopies || c.isCopy
		}
	}
	in.Ours.History, in.Theirs.History = histories[0], histories[1]
	return nil
}

// mayHavePushed tells whether the source may be the waiting work of a clone. If that has moved to a branch,
// it restates the old transactions.
func (j *judge) mayHavePushed() bool { return j.terms.IsWaiting || j.hasRestated }

// afterArrivedCommits returns the block of waiting work up to which the target has all commits of a file, or the merge base if it has none.
// The later commits were made on that version.
func (j *judge) afterArrivedCommits(f *file, base, source objectstore.Hash) (objectstore.Hash, error) {
	line, err := j.lineSince(base, source)
	if err != nil {
		return base, err
	}
	last := base
	for _, b := range line {
		commits, err := j.commitsOn(f, []branch.Block{b}, base, j.Target)
		if err != nil {
			return base, err
		}
		if slices.ContainsFunc(commits, func(c lineCommit) bool { return !c.isShared }) {
			break
		}
		hasMoved := b.MergeRecord.IsZero() && !slices.ContainsFunc(commits, func(c lineCommit) bool { return !c.isCopy })
		if !j.terms.IsWaiting && !hasMoved {
			break
		}
		if len(commits) > 0 {
			last = b.ID
		}
	}
	return last, nil
}

// commitsOfTarget returns the commits of a file that the target has and a picked block lacks, followed by those of the cherry-pick so far.
func (j *judge) commitsOfTarget(f *file, picked objectstore.Hash) ([]plainmerge.Commit, error) {
	line, err := j.lineSince(picked, j.Target)
	if err != nil {
		return nil, err
	}
	own, err := j.commitsOn(f, line, picked, picked)
	if err != nil {
		return nil, err
	}
	commits, err := j.withVersions(f, own)
	if err != nil {
		return nil, err
	}
	return append(commits, f.picked...), nil
}

// lineSince returns the blocks of the first-parent line of a head that a base lacks, oldest first.
func (j *judge) lineSince(base, head objectstore.Hash) (line []branch.Block, err error) {
	for {
		isSeen, err := j.History.IsAncestor(head, base)
		if err != nil || isSeen {
			slices.Reverse(line)
			return line, lacking(err)
		}
		b, err := j.History.Read(head)
		if err != nil {
			return nil, lacking(err)
		}
		line, head = append(line, b), b.Parents[0]
	}
}

// commitsOn returns the commits of a file in some blocks. other is the head of the other side.
func (j *judge) commitsOn(f *file, line []branch.Block, base, other objectstore.Hash) (commits []lineCommit, err error) {
	inOther, inBase := j.seenFrom(other), j.seenFrom(base)
	for _, b := range line {
		entries, err := readBlock(j.History, b)
		if err != nil {
			return nil, err
		}
		for position, entry := range entries {
			by := rowWriter{id: entry.Transaction.ID()}
			if by.header, err = sqlcontract.DecodeHeader(entry.Transaction.Data); err != nil {
				return nil, err
			}
			mayChangeFile := by.header.Contract == f.name || by.header.OfMerge() || by.header.IsRevert()
			if entry.status != sqlcontract.StatusOK || !mayChangeFile {
				continue
			}

			c := lineCommit{block: b.ID, position: position, original: by.originalID(), header: by.header}
			c.isCopy = by.restores() && !by.header.IsRevert()
			if by.header.Contract == f.name {
				if c.isShared, err = hasOnlyFirstRun(inOther, inBase, c.original); err != nil {
					return nil, err
				}
			}
			commits = append(commits, c)
		}
	}
	return commits, nil
}

// hasOnlyFirstRun tells whether the first of two targets has the effect of a transaction, and the second one has not.
func hasOnlyFirstRun(first, second *Past, tx objectstore.Hash) (bool, error) {
	isInFirst, err := first.hasRun(tx)
	if err != nil || !isInFirst {
		return false, err
	}
	isInSecond, err := second.hasRun(tx)
	return !isInSecond, err
}

// withVersions reads the versions of some commits. The transactions that restate one commit together count as one.
func (j *judge) withVersions(f *file, commits []lineCommit) (list []plainmerge.Commit, err error) {
	for i, c := range commits {
		commit := plainmerge.Commit{IsCopy: c.isCopy, IsShared: c.isShared}
		if commit.Before, err = j.versionIn(f, c.block, c.position); err != nil {
			return nil, err
		}
		if commit.After, err = j.versionIn(f, c.block, c.position+1); err != nil {
			return nil, err
		}

		if commit.Moves, err = j.recordedMoves(c); err != nil {
			return nil, err
		}
		if c.isCopy {
			if commit.Original, err = j.firstVersions(f, c.original); err != nil {
				return nil, err
			}
		}

		if i > 0 && c.original == commits[i-1].original {
			last := &list[len(list)-1]
			last.After, last.Original = commit.After, cmp.Or(last.Original, commit.Original)
			continue
		}
		list = append(list, commit)
	}
	return list, nil
}

// recordedMoves returns plainmerge.Commit.Moves.
func (j *judge) recordedMoves(c lineCommit) (map[string][]byte, error) {
	change, err := j.guard.facts.claimed(location{c.block, c.position}, c.header)
	if change == nil {
		return nil, err
	}
	moves := map[string][]byte{}
	for _, row := range change.Moved() {
		moves[string(row.From)] = row.To
	}
	return moves, nil
}

// firstVersions returns a commit as its author has made it, or nil if this replica lacks that block.
func (j *judge) firstVersions(f *file, tx objectstore.Hash) (*plainmerge.Commit, error) {
	block, position, err := j.firstExecution(tx)
	if err != nil || block.IsZero() {
		return nil, err
	}
	before, err := j.versionIn(f, block, position)
	if err != nil {
		return nil, err
	}
	after, err := j.versionIn(f, block, position+1)
	if err != nil {
		return nil, err
	}
	return &plainmerge.Commit{Before: before, After: after}, nil
}

// firstExecution returns the ordinary block that has a transaction. That is zero if this replica lacks it.
func (p *Past) firstExecution(tx objectstore.Hash) (block objectstore.Hash, position int, err error) {
	places, err := p.Places(tx)
	if err != nil {
		return block, 0, err
	}
	for _, place := range places {
		b, err := p.History.Read(place)
		if errors.Is(err, objectstore.ErrNotFound) { // the branch has begun again, and its old blocks are gone
			continue
		}
		if err != nil {
			return block, 0, err
		}
		if b.MergeRecord.IsZero() {
			ran, err := p.find(place, tx)
			return ran.block, ran.position, err
		}
	}
	return block, 0, nil
}
