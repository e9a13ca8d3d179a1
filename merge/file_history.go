package merge

import (
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A lineHistory is the plainmerge.History of the first-parent line of a block.
type lineHistory struct {
	line     *ownWork
	base     objectstore.Hash
	isOnLine bool                                // the base is known to be on the line
	commits  func() ([]plainmerge.Commit, error) // nil if the sides share none
}

func (j *judge) historyOf(head, base objectstore.Hash) lineHistory {
	if j.lines[head] == nil {
		j.lines[head] = newOwnWork(j.seenFrom(head), j.guard, base, false)
	}
	return lineHistory{line: j.lines[head], base: base}
}

func (h lineHistory) HasInserted(key []byte) (bool, error) {
	insert, err := h.lastInsert(key)
	switch {
	case err != nil:
		return false, err
	case insert == nil:
		return h.hasDeclined(key)
	case !insert.restores():
		return true, nil
	}
	return h.line.haveOtherOrigins(h.base, insert.block, key)
}

// hasDeclined tells whether the line has kept its own row under a key when it merged the row that the base has there.
func (h lineHistory) hasDeclined(key []byte) (bool, error) {
	if h.isOnLine {
		return false, nil
	}
	var inserts [2]objectstore.Hash
	for i, block := range []objectstore.Hash{h.line.past.Target, h.base} {
		last, err := h.line.lastWrite(block, key, func(write rowWrite) bool { return write.inserts() || write.header.OfMerge() })
		if last == nil || last.restores() {
			return false, err
		}
		inserts[i] = last.id
	}
	return inserts[0] != inserts[1], nil
}

// lastInsert returns the newest insertion under a key that the base has not seen, or nil.
func (h lineHistory) lastInsert(key []byte) (*rowWrite, error) {
	writes, err := h.line.unseenWrites(h.base, key)
	if i := slices.IndexFunc(writes, rowWrite.inserts); err == nil && i >= 0 {
		return &writes[i], nil
	}
	return nil, err
}

func (h lineHistory) HasEdited(key []byte) (bool, error) {
	writes, err := h.line.unseenWrites(h.base, key)
	return slices.ContainsFunc(writes, func(write rowWrite) bool { return write.header.Kind == sqlcontract.KindCall && !write.restores() }), err
}

func (h lineHistory) Restated(key []byte) ([][]byte, error) {
	return h.valuesAt(h.line.past.Target, key, func(write rowWrite) bool { return write.restores() })
}

func (h lineHistory) ValuesInBase(key []byte) ([][]byte, error) {
	return h.valuesAt(h.base, key, func(rowWrite) bool { return true })
}

// valuesAt returns some of the values that the row under a key of a block has had since it was inserted.
func (h lineHistory) valuesAt(block objectstore.Hash, key []byte, selects func(rowWrite) bool) (values [][]byte, err error) {
	_, err = h.line.lastWrite(block, key, func(write rowWrite) bool {
		if selects(write) && len(write.New) > 0 {
			values = append(values, write.New)
		}
		return write.inserts()
	})
	return values, err
}

func (h lineHistory) Commits() ([]plainmerge.Commit, error) {
	if h.commits == nil {
		return nil, nil
	}
	return h.commits()
}

// A pickHistory is the plainmerge.History of the target of a cherry-pick. The base is on the source, so it has rows of its own as well.
type pickHistory struct {
	lineHistory
	source  lineHistory
	written map[string][][]byte // by the earlier commits of the cherry-pick
}

func (h pickHistory) HasInserted(key []byte) (bool, error) {
	insert, err := h.lastInsert(key)
	switch {
	case err != nil:
		return false, err
	case insert != nil || len(h.written[string(key)]) > 0:
		return h.lineHistory.HasInserted(key)
	}
	return h.source.HasInserted(key)
}

func (h pickHistory) Restated(key []byte) ([][]byte, error) {
	values, err := h.lineHistory.Restated(key)
	return slices.Concat(h.written[string(key)], values), err
}

// A lineCommit is a transaction that may have changed a file.
type lineCommit struct {
	block    objectstore.Hash
	position int
	original objectstore.Hash // the transaction that it restates, or itself

	isCopy, isShared bool // see plainmerge.Commit
}

// mergeHistories returns the histories of the target and of a source since a merge base, and whether they have a commit in common.
func (j *judge) mergeHistories(f *file, base, source objectstore.Hash) (ours, theirs lineHistory, shares bool, err error) {
	heads := [2]objectstore.Hash{j.Target, source}
	var histories [2]lineHistory
	var lines [2][]branch.Block
	for i, head := range heads {
		histories[i] = j.historyOf(head, base)
		if lines[i], err = j.lineSince(base, head); err != nil {
			return ours, theirs, false, err
		}
		histories[i].isOnLine = len(lines[i]) == 0 || lines[i][0].Parents[0] == base
	}
	hasMerged := slices.ContainsFunc(slices.Concat(lines[:]...), func(b branch.Block) bool { return !b.MergeRecord.IsZero() })
	if !hasMerged {
		return histories[0], histories[1], false, nil
	}

	for i, line := range lines {
		commits, err := j.commitsOn(f, line, base, heads[1-i])
		if err != nil {
			return ours, theirs, false, err
		}
		shares = shares || slices.ContainsFunc(commits, func(c lineCommit) bool { return c.isShared })
		histories[i].commits = sync.OnceValues(func() ([]plainmerge.Commit, error) { return j.withVersions(f, commits) })
	}
	return histories[0], histories[1], shares, nil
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

			c := lineCommit{block: b.ID, position: position, original: by.originalID(), isCopy: by.restores()}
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

		if i > 0 && c.original == commits[i-1].original {
			list[len(list)-1].After = commit.After
			continue
		}
		list = append(list, commit)
	}
	return list, nil
}
