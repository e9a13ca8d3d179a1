package merge

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A lineHistory is the plainmerge.History of the first-parent line of a block.
type lineHistory struct {
	line     *ownWork
	base     objectstore.Hash
	inBase   *Past
	replaced map[objectstore.Hash]earlierValues   // cache of valuesReplacedBy
	deleted  map[objectstore.Hash]map[string]bool // cache of isRename
	inserts  map[string]tableInserts              // cache of mayHaveInserted, by the prefix of a table
	isOnLine bool                                 // the base is known to be on the line
	commits  func() ([]plainmerge.Commit, error)  // nil if nobody needs them
}

func (j *judge) historyOf(head, base objectstore.Hash) lineHistory {
	if j.lines[head] == nil {
		j.lines[head] = newOwnWork(j.seenFrom(head), j.guard, base, false)
	}
	return lineHistory{
		line: j.lines[head], base: base, inBase: j.seenFrom(base),
		replaced: map[objectstore.Hash]earlierValues{}, deleted: map[objectstore.Hash]map[string]bool{},
		inserts: map[string]tableInserts{},
	}
}

func (h lineHistory) HasInserted(key []byte) (bool, error) {
	insert, err := h.lastInsert(key)
	switch {
	case err != nil:
		return false, err
	case insert == nil:
		return h.hasDeclined(key)
	}

	if isRename, err := h.isRename(*insert); err != nil || isRename {
		return false, err
	}
	if !insert.restores() {
		return true, nil
	}
	return h.line.haveOtherOrigins(h.base, insert.block, key)
}

// isRename tells whether an insertion only brings a row from the old name of its table: its deploy has deleted a row with the same primary key.
func (h lineHistory) isRename(insert rowWrite) (bool, error) {
	if insert.header.Kind != sqlcontract.KindDeploy {
		return false, nil
	}
	if h.deleted[insert.id] == nil {
		changes, err := h.line.guard.rows.of(insert.block, insert.position)
		if err != nil {
			return false, err
		}
		h.deleted[insert.id] = map[string]bool{}
		for _, c := range changes {
			if len(c.New) == 0 {
				h.deleted[insert.id][primaryKeyText(c.Key)] = true
			}
		}
	}
	return h.deleted[insert.id][primaryKeyText(insert.Key)], nil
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
	if isPossible, err := h.mayHaveInserted(key); err != nil || !isPossible {
		return nil, err
	}
	writes, err := h.line.unseenWrites(h.base, key)
	if i := slices.IndexFunc(writes, rowWrite.inserts); err == nil && i >= 0 {
		return &writes[i], nil
	}
	return nil, err
}

func (h lineHistory) HasReceived(key []byte) (hasReceived bool, err error) {
	history := h.line.past.History
	err = history.Changed(h.line.guard.sources.Scan, h.line.past.Target, key, false, func(b branch.Block) (bool, error) {
		if isSeen, err := history.IsAncestor(b.ID, h.base); err != nil || isSeen {
			return false, err
		}
		inBlock, err := h.line.writesIn(b)
		if err != nil {
			return false, err
		}
		for _, write := range slices.Backward(inBlock[string(key)]) {
			if write.inserts() {
				isRename, err := h.isRename(write)
				hasReceived = isRename || write.restores()
				return false, err
			}
			if write.header.Kind != sqlcontract.KindPatch || len(b.Parents) < 2 {
				continue
			}
			// A patch puts a chosen row in the place of another one without deleting that.
			if hasReceived, err = h.line.haveOtherOrigins(h.base, b.Parents[1], key); err != nil || hasReceived {
				return false, err
			}
		}
		return true, nil
	})
	return hasReceived, lacking(err)
}

func (h lineHistory) HasEdited(key []byte) (bool, error) {
	writes, err := h.line.unseenWrites(h.base, key)
	return slices.ContainsFunc(writes, func(write rowWrite) bool { return write.header.Kind == sqlcontract.KindCall && !write.restores() }), err
}

func (h lineHistory) Restated(key []byte) (values [][]byte, err error) {
	writes, err := h.writesOfRow(h.line.past.Target, key)
	if err != nil {
		return nil, err
	}
	for _, write := range writes {
		copied, err := h.copiedValues(write)
		if err != nil {
			return nil, err
		}
		values = append(values, copied...)
	}
	return values, nil
}

// copiedValues returns the value of a write if it is a copy, or if the base has a copy of it. A copy that has moved an edited row to another
// key also stands for the values before the edits.
func (h lineHistory) copiedValues(write rowWrite) ([][]byte, error) {
	if !write.restores() {
		isCopied, err := h.inBase.HasRestated(write.id)
		if err != nil || !isCopied {
			return nil, err
		}
		return [][]byte{write.New}, nil
	}
	if !write.inserts() {
		return [][]byte{write.New}, nil
	}

	replaced, err := h.valuesReplacedBy(write)
	if err != nil {
		return nil, err
	}
	return append([][]byte{write.New}, replaced[string(write.New)]...), nil
}

// valuesReplacedBy returns the old values of the rows that the originals of a copy have edited, by their new values. It returns none if
// this replica lacks the originals.
func (h lineHistory) valuesReplacedBy(copied rowWrite) (earlierValues, error) {
	if replaced, isKnown := h.replaced[copied.id]; isKnown {
		return replaced, nil
	}
	originals, err := h.line.writesOfOriginals(copied)
	if err != nil {
		return nil, err
	}

	replaced := earlierValues{}
	for _, writes := range originals {
		replaced.add(writes)
	}
	h.replaced[copied.id] = replaced
	return replaced, nil
}

// earlierValues has the values that rows had before some edits, by their last values.
type earlierValues map[string][][]byte

// add notes the writes under one key, since its last insertion. A value that several rows have reached in different ways tells nothing.
func (v earlierValues) add(writes []rowWrite) {
	var earlier [][]byte
	for _, write := range slices.Backward(writes) {
		if write.inserts() {
			break
		}
		earlier = append(earlier, write.Old)
	}
	if len(earlier) == 0 {
		return
	}

	last := string(writes[len(writes)-1].New)
	if other, isKnown := v[last]; isKnown && !slices.EqualFunc(other, earlier, bytes.Equal) {
		earlier = nil
	}
	v[last] = earlier
}

func (h lineHistory) Values(key []byte) ([][]byte, error) { return h.valuesAt(h.line.past.Target, key) }

func (h lineHistory) ValuesInBase(key []byte) ([][]byte, error) { return h.valuesAt(h.base, key) }

func (h lineHistory) valuesAt(block objectstore.Hash, key []byte) ([][]byte, error) {
	writes, err := h.writesOfRow(block, key)
	return slicesx.Map(writes, func(write rowWrite) []byte { return write.New }), err
}

// writesOfRow returns the writes that have given the row under a key of a block its values, since it was inserted.
func (h lineHistory) writesOfRow(block objectstore.Hash, key []byte) (writes []rowWrite, err error) {
	_, err = h.line.lastWrite(block, key, func(write rowWrite) bool {
		if len(write.New) > 0 {
			writes = append(writes, write)
		}
		return write.inserts()
	})
	return writes, err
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

	there, err := h.source.lastInsert(key)
	switch {
	case err != nil:
		return false, err
	case there == nil:
		return h.source.HasInserted(key)
	case there.header.Kind == sqlcontract.KindDeploy: // a rename inserts all rows again
		return false, nil
	}

	isCopied, err := h.line.past.HasRestated(there.originalID())
	if err != nil {
		return false, err
	}
	if isCopied {
		return h.line.haveOtherOrigins(h.base, h.line.past.Target, key)
	}
	return h.source.HasInserted(key)
}

func (h pickHistory) Restated(key []byte) ([][]byte, error) {
	values, err := h.lineHistory.Restated(key)
	return slices.Concat(h.written[string(key)], values), err
}
