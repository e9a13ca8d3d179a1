package filemerge

import (
	"bytes"
	"cmp"
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Package plainmerge sometimes needs the single commits of a side, and not only its last version. If main has cherry-picked a commit of the
// branch, for example, both sides have that change, and it must count once. This file lists the commits of each side since the base, and
// marks those that are shared or copies. It reads their versions only when plainmerge asks.

// A lineCommit is a transaction that may have changed a file.
type lineCommit struct {
	block    objectstore.Hash
	position int
	original objectstore.Hash // the transaction that it restates, or itself

	isCopy, isShared, isInBase bool // see plainmerge.Commit
	header                     sqlcontract.Header
}

// addHistories gives the input of a merge the histories of the target and of a source since a merge base, and tells it whether they have
// shared commits or copies.
func (m *Merger) addHistories(in *plainmerge.Input, f *File, base, source objectstore.Hash) (err error) {
	heads := [2]objectstore.Hash{m.Past.Target, source}
	var histories [2]lineHistory
	var lines [2][]branch.Block
	for i, head := range heads {
		histories[i] = m.HistoryOf(head, base)
		if lines[i], err = m.LineSince(base, head); err != nil {
			return err
		}
		histories[i].isBaseOnLine = len(lines[i]) == 0 || lines[i][0].Parents[0] == base
	}
	hasMerged := slices.ContainsFunc(slices.Concat(lines[:]...), func(b branch.Block) bool { return !b.MergeRecord.IsZero() })

	for i, line := range lines {
		otherHead := heads[1-i]
		list := sync.OnceValues(func() ([]lineCommit, error) { return m.commitsOn(f, line, base, otherHead) })
		histories[i].commits = sync.OnceValues(func() ([]plainmerge.Commit, error) {
			commits, err := list()
			if err != nil {
				return nil, err
			}
			return m.withVersions(f, commits)
		})
		if !hasMerged && !m.mayHavePushed() { // only a merge, a cherry-pick or a push brings a commit to the other side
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

// commitsOfTarget returns the commits of a file that the target has and a picked block lacks, followed by those of the cherry-pick so far.
func (m *Merger) commitsOfTarget(f *File, picked objectstore.Hash) ([]plainmerge.Commit, error) {
	line, err := m.LineSince(picked, m.Past.Target)
	if err != nil {
		return nil, err
	}
	own, err := m.commitsOn(f, line, picked, picked)
	if err != nil {
		return nil, err
	}
	commits, err := m.withVersions(f, own)
	if err != nil {
		return nil, err
	}
	return append(commits, f.picked...), nil
}

// LineSince returns the blocks of the first-parent line of a head that a base lacks, oldest first.
func (m *Merger) LineSince(base, head objectstore.Hash) (line []branch.Block, err error) {
	for {
		isSeen, err := m.Past.History.IsAncestor(head, base)
		if err != nil || isSeen {
			slices.Reverse(line)
			return line, history.Lacking(err)
		}
		b, err := m.Past.History.Read(head)
		if err != nil {
			return nil, history.Lacking(err)
		}
		line, head = append(line, b), b.Parents[0]
	}
}

// commitsOn returns the successful transactions in some blocks that may have changed a file: its own commits, and those of merges and
// reverts. A commit is shared if other, the head of the other side, has it and the base does not.
func (m *Merger) commitsOn(f *File, line []branch.Block, base, other objectstore.Hash) (commits []lineCommit, err error) {
	inOther, inBase := m.Past.SeenFrom(other), m.Past.SeenFrom(base)
	for _, b := range line {
		entries, err := history.ReadBlock(m.Past.History, b)
		if err != nil {
			return nil, err
		}
		for position, entry := range entries {
			by := lineage.Writer{Id: entry.Transaction.ID()}
			if by.Header, err = sqlcontract.DecodeHeader(entry.Transaction.Data); err != nil {
				return nil, err
			}
			mayChangeFile := by.Header.Contract == f.Name || by.Header.OfMerge() || by.Header.IsRevert()
			if entry.Status != sqlcontract.StatusOK || !mayChangeFile {
				continue
			}

			c := lineCommit{block: b.ID, position: position, original: by.OriginalID(), header: by.Header}
			c.isCopy = by.Restores() && !by.Header.IsRevert()
			if by.Header.Contract == f.Name {
				if err := c.lookUp(inOther, inBase); err != nil {
					return nil, err
				}
			}
			commits = append(commits, c)
		}
	}
	return commits, nil
}

// lookUp notes whether the other side has the effect of a commit, and whether it has had that since the base.
func (c *lineCommit) lookUp(inOther, inBase *history.Past) error {
	isInOther, err := inOther.HasRun(c.original)
	if err != nil || !isInOther {
		return err
	}
	c.isInBase, err = inBase.HasRun(c.original)
	c.isShared = !c.isInBase
	return err
}

// withVersions reads the versions of some commits. The transactions that restate one commit together count as one.
func (m *Merger) withVersions(f *File, commits []lineCommit) (list []plainmerge.Commit, err error) {
	for i, c := range commits {
		commit := plainmerge.Commit{IsCopy: c.isCopy, IsShared: c.isShared, IsInBase: c.isInBase, IsTyped: claims.Of(c.header.Extensions).IsTyped}
		if commit.Before, err = m.versionIn(f, c.block, c.position); err != nil {
			return nil, err
		}
		if commit.After, err = m.versionIn(f, c.block, c.position+1); err != nil {
			return nil, err
		}

		if commit.Moves, err = m.recordedMoves(c); err != nil {
			return nil, err
		}
		if c.isCopy {
			if commit.Original, err = m.originalCommit(f, c.original); err != nil {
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
func (m *Merger) recordedMoves(c lineCommit) (map[string][]byte, error) {
	change, err := m.Facts.Claimed(facts.Location{Block: c.block, Position: c.position}, c.header)
	if change == nil {
		return nil, err
	}
	moves := map[string][]byte{}
	for _, row := range change.Rows {
		if row.From != nil && !bytes.Equal(row.From, row.To) {
			moves[string(row.From)] = row.To
		}
	}
	return moves, nil
}

// originalCommit returns a commit as its author has made it, or nil if this replica lacks that block.
func (m *Merger) originalCommit(f *File, tx objectstore.Hash) (*plainmerge.Commit, error) {
	block, position, err := m.Past.FirstExecution(tx)
	if err != nil || block.IsZero() {
		return nil, err
	}
	before, err := m.versionIn(f, block, position)
	if err != nil {
		return nil, err
	}
	after, err := m.versionIn(f, block, position+1)
	if err != nil {
		return nil, err
	}
	return &plainmerge.Commit{Before: before, After: after}, nil
}
