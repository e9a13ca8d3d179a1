package filemerge

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Three versions do not tell whether main has edited row 7, or has deleted it and given its number to a new row. Package plainmerge asks a
// History about that, and this file answers from the writes in the ledger. A lineHistory is for a side of a merge, and a pickHistory for
// the target of a cherry-pick.

// A lineHistory is the plainmerge.History of the first-parent line of a block.
type lineHistory struct {
	Line         *lineage.Side // reads the writes; its Past.Target is the head of the line
	base         objectstore.Hash
	inBase       *history.Past
	replaced     map[objectstore.Hash]earlierValues   // cache of valuesReplacedBy
	deleted      map[objectstore.Hash]map[string]bool // cache of isRename
	inserts      map[string]tableInserts              // cache of mayHaveInserted, by the prefix of a table
	isBaseOnLine bool                                 // the base is known to be on the line
	commits      func() ([]plainmerge.Commit, error)  // nil if nobody needs them
}

// HistoryOf returns what a head has done since it has left another block.
func (m *Merger) HistoryOf(head, base objectstore.Hash) lineHistory {
	if m.lines[head] == nil {
		m.lines[head] = m.Target.Against(head, base)
	}
	return lineHistory{
		Line: m.lines[head], base: base, inBase: m.Past.SeenFrom(base),
		replaced: map[objectstore.Hash]earlierValues{}, deleted: map[objectstore.Hash]map[string]bool{},
		inserts: map[string]tableInserts{},
	}
}

// HasInserted tells whether the line's row under a key is another one than that of the base. An insertion by a rename does not make it so,
// and one by a merge, a revert or a restore only if the two rows have different origins.
func (h lineHistory) HasInserted(key []byte) (bool, error) {
	insert, err := h.lastInsert(key)
	switch {
	case err != nil:
		return false, err
	case insert == nil:
		return h.hasKeptOwnRow(key)
	}

	if isRename, err := h.isRename(*insert); err != nil || isRename {
		return false, err
	}
	deletion, err := h.Line.UndoneDeletion(*insert)
	if err != nil {
		return false, err
	}
	if deletion == nil && !insert.Restores() {
		return true, nil
	}
	return h.Line.HaveOtherOrigins(h.base, insert.Block, key)
}

// lastInsert returns the newest insertion under a key, or nil if the base has seen all of them. The newest one may be a copy of the base's
// own insertion, which a merge has put in the place of a row of the line.
func (h lineHistory) lastInsert(key []byte) (*lineage.Write, error) {
	if isPossible, err := h.mayHaveInserted(key); err != nil || !isPossible {
		return nil, err
	}
	writes, err := h.Line.WritesBeside(h.base, key)
	if err != nil {
		return nil, err
	}
	isUnseenInsert := func(write lineage.Write) bool { return write.Inserts() && !write.IsKnown }
	if !slices.ContainsFunc(writes, isUnseenInsert) {
		return nil, nil
	}
	return &writes[slices.IndexFunc(writes, lineage.Write.Inserts)], nil
}

// isRename tells whether an insertion only brings a row from the old name of its table: its deploy has deleted a row with the same primary key.
func (h lineHistory) isRename(insert lineage.Write) (bool, error) {
	if insert.Header.Kind != sqlcontract.KindDeploy {
		return false, nil
	}
	if h.deleted[insert.Id] == nil {
		changes, err := h.Line.Blocks.Changes(insert.Block, insert.Position)
		if err != nil {
			return false, err
		}
		h.deleted[insert.Id] = map[string]bool{}
		for _, c := range changes {
			if len(c.New) == 0 {
				h.deleted[insert.Id][tablerow.PrimaryKeyText(c.Key)] = true
			}
		}
	}
	return h.deleted[insert.Id][tablerow.PrimaryKeyText(insert.Key)], nil
}

// hasKeptOwnRow tells whether the line has kept its own row under a key when it merged the row that the base has there.
func (h lineHistory) hasKeptOwnRow(key []byte) (bool, error) {
	if h.isBaseOnLine {
		return false, nil
	}
	var inserts [2]objectstore.Hash
	for i, block := range []objectstore.Hash{h.Line.Past.Target, h.base} {
		insert, err := h.ownInsertion(block, key)
		if insert == nil {
			return false, err
		}
		inserts[i] = insert.Id
	}
	return inserts[0] != inserts[1], nil
}

// ownInsertion returns the write with which the line of a block has made its row under a key, or nil if a merge has brought that row. A
// revert or a restore makes no new row.
func (h lineHistory) ownInsertion(block objectstore.Hash, key []byte) (*lineage.Write, error) {
	last, err := h.Line.LastWrite(block, key, func(write lineage.Write) bool { return write.Inserts() || write.Header.OfMerge() })
	if last == nil || last.Restores() {
		return nil, err
	}
	first, err := h.Line.FirstInsertion(block, key)
	if first == nil || first.Restores() {
		return nil, err
	}
	return first, nil
}

// HasReceived tells whether a merge or a rename has brought the line's row under a key. It searches the unseen blocks, newest first.
func (h lineHistory) HasReceived(key []byte) (hasReceived bool, err error) {
	graph := h.Line.Past.History
	err = graph.Changed(h.Line.Blocks.Scan, h.Line.Past.Target, key, false, func(b branch.Block) (bool, error) {
		if isSeen, err := graph.IsAncestor(b.ID, h.base); err != nil || isSeen {
			return false, err
		}
		inBlock, err := h.Line.WritesIn(b)
		if err != nil {
			return false, err
		}
		for _, write := range slices.Backward(inBlock[string(key)]) {
			if write.Inserts() {
				hasReceived, err = h.isReceived(write)
				return false, err
			}
			if write.Header.Kind != sqlcontract.KindPatch || len(b.Parents) < 2 {
				continue
			}
			// A patch puts a chosen row in the place of another one without deleting that.
			if hasReceived, err = h.Line.HaveOtherOrigins(h.base, b.Parents[1], key); err != nil || hasReceived {
				return false, err
			}
		}
		return true, nil
	})
	return hasReceived, history.Lacking(err)
}

// isReceived is HasReceived for the last insertion under a key. The row of the base is not received if it only comes back.
func (h lineHistory) isReceived(insert lineage.Write) (bool, error) {
	isRename, err := h.isRename(insert)
	if err != nil || isRename || !insert.Restores() {
		return isRename, err
	}
	deletion, err := h.Line.UndoneDeletion(insert)
	if err != nil || deletion == nil {
		return true, err
	}
	return h.Line.HaveOtherOrigins(h.base, insert.Block, insert.Key)
}

// HasEdited tells whether an unseen commit, other than a deploy or a copy, has written the row under a key.
func (h lineHistory) HasEdited(key []byte) (bool, error) {
	writes, err := h.Line.UnseenWrites(h.base, key)
	return slices.ContainsFunc(writes, func(write lineage.Write) bool { return write.Header.Kind == sqlcontract.KindCall && !write.Restores() }), err
}

// Restated returns the past values of a row that a merge has copied to or from the line, or to another key. They let plainmerge recognize
// a renumbered row.
func (h lineHistory) Restated(key []byte) (values [][]byte, err error) {
	writes, err := h.Line.WritesOfRow(h.Line.Past.Target, key)
	if err != nil {
		return nil, err
	}
	wasMoved := false
	for _, write := range writes {
		copied, err := h.copiedValues(write)
		if err != nil {
			return nil, err
		}
		if wasMoved && len(copied) == 0 {
			copied = [][]byte{write.New}
		}
		values = append(values, copied...)
		wasMoved = wasMoved || write.MovedFrom != nil
	}
	return values, nil
}

// copiedValues returns the value of a write if it is a copy, or if the base has a copy of it. A copy that has moved an edited row to another
// key also stands for the values before the edits.
func (h lineHistory) copiedValues(write lineage.Write) ([][]byte, error) {
	if !write.Restores() {
		isCopied, err := h.inBase.HasRestated(write.Id)
		if err != nil || !isCopied {
			return nil, err
		}
		return [][]byte{write.New}, nil
	}
	if !write.Inserts() {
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
func (h lineHistory) valuesReplacedBy(copied lineage.Write) (earlierValues, error) {
	if replaced, isKnown := h.replaced[copied.Id]; isKnown {
		return replaced, nil
	}
	originals, err := h.Line.WritesOfOriginals(copied)
	if err != nil {
		return nil, err
	}

	replaced := earlierValues{}
	for _, writes := range originals {
		replaced.add(writes)
	}
	h.replaced[copied.Id] = replaced
	return replaced, nil
}

// earlierValues has the values that rows had before some edits, by their last values.
type earlierValues map[string][][]byte

// add notes the writes under one key, since its last insertion. A value that several rows have reached in different ways tells nothing.
func (v earlierValues) add(writes []lineage.Write) {
	var earlier [][]byte
	for _, write := range slices.Backward(writes) {
		if write.Inserts() {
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

func (h lineHistory) Values(key []byte) ([][]byte, error) { return h.valuesAt(h.Line.Past.Target, key) }

func (h lineHistory) ValuesInBase(key []byte) ([][]byte, error) { return h.valuesAt(h.base, key) }

// valuesAt returns all values that the row under a key of a block has had, newest first.
func (h lineHistory) valuesAt(block objectstore.Hash, key []byte) ([][]byte, error) {
	writes, err := h.Line.WritesOfRow(block, key)
	return slicesx.Map(writes, func(write lineage.Write) []byte { return write.New }), err
}

// HasRestatedInsertion is false if the line has had the base itself, and with it all of its rows.
func (h lineHistory) HasRestatedInsertion(key []byte) (bool, error) {
	if h.isBaseOnLine {
		return false, nil
	}
	insert, err := h.Line.LastWrite(h.base, key, lineage.Write.Inserts)
	if insert == nil {
		return false, err
	}
	return h.Line.Past.HasRestated(insert.OriginalID())
}

func (h lineHistory) HadRowBefore(own, key []byte) (bool, error) {
	here, err := h.Line.LastWrite(h.Line.Past.Target, own, lineage.Write.Inserts)
	if here == nil {
		return false, err
	}
	there, err := h.Line.LastWrite(h.base, key, lineage.Write.Inserts)
	if there == nil {
		return false, err
	}
	hasRun, err := h.Line.Past.SeenFrom(here.Block).HasRun(there.OriginalID())
	return !hasRun, history.Lacking(err)
}

func (h lineHistory) Commits() ([]plainmerge.Commit, error) {
	if h.commits == nil {
		return nil, nil
	}
	return h.commits()
}

// A pickHistory is the plainmerge.History of the target of a cherry-pick. Its base is the source before the picked commit, and is no
// ancestor of the target. So the rows under a key can also differ because the source has inserted one.
type pickHistory struct {
	lineHistory
	source  lineHistory
	written map[string][][]byte // by the earlier commits of the cherry-pick
}

// HasInserted asks about the target if that has an unseen insertion under the key, or if this cherry-pick has written the row. Otherwise it
// asks whether the source has inserted a row there of which the target has no copy.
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
	case there.Header.Kind == sqlcontract.KindDeploy: // a rename inserts all rows again
		return false, nil
	}

	isCopied, err := h.Line.Past.HasRestated(there.OriginalID())
	if err != nil {
		return false, err
	}
	if isCopied {
		return h.Line.HaveOtherOrigins(h.base, h.Line.Past.Target, key)
	}
	return h.source.HasInserted(key)
}

func (h pickHistory) Restated(key []byte) ([][]byte, error) {
	values, err := h.lineHistory.Restated(key)
	return slices.Concat(h.written[string(key)], values), err
}
