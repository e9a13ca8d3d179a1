package lineage

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/engine/infer"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/internal/engine/statement"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// movedRows has the rows whose keys the target has changed.
type movedRows struct {
	keys     *Keys
	shifts   map[string]Place // by their old keys, the rows whose keys moves have given to others; a deleted one keeps its key
	untraced map[string]bool  // the old keys of the rows whose new keys are unknown

	byTransaction map[objectstore.Hash][]Move
}

func (w *Side) readMoves() error {
	if w.moves != nil {
		return nil
	}
	own, err := history.NewEntries(w.Past.History, w.Past.Target, cmp.Or(w.Oldest, w.Source))
	if err != nil {
		return history.Lacking(err)
	}

	w.moves = &movedRows{
		keys: NewKeys(), shifts: map[string]Place{}, untraced: map[string]bool{},
		byTransaction: map[objectstore.Hash][]Move{},
	}
	for _, c := range own {
		if c.Changed < 2 { // a move deletes one key and inserts another
			continue
		}
		if err := w.addMovesOf(c); err != nil {
			return err
		}
	}
	return nil
}

// addMovesOf adds the moves of the target's next transaction.
func (w *Side) addMovesOf(c history.Entry) error {
	h, err := sqlcontract.DecodeHeader(c.Transaction.Data)
	if err != nil {
		return err
	}
	var moves []Move
	switch {
	case h.Kind == sqlcontract.KindDeploy:
		moves, err = w.shiftsOfMigration(c)
	case h.IsRevert():
		moves = w.moves.inverseOf(h.TakenBack())
	default:
		moves, err = w.movesOfCall(c, h)
	}
	if err != nil || len(moves) == 0 {
		return err
	}

	changes, err := w.Blocks.Changes(c.Block, c.Position)
	if err != nil {
		return err
	}
	w.moves.add(c.Transaction.ID(), moves, changes)
	return nil
}

// add adds the moves of a transaction that has made some changes.
func (m *movedRows) add(by objectstore.Hash, moves []Move, changes []sqlcontract.RowChange) {
	m.byTransaction[by] = moves
	m.keys.Add(by, moves)
	for _, move := range moves {
		left := tablerow.ChangeOf(changes, move.From)
		isTaken := left == nil || len(left.New) > 0
		if _, isKnown := m.shifts[string(move.From)]; isTaken && !isKnown {
			m.shifts[string(move.From)] = Place{Key: move.To, By: by}
		}
	}
	for _, move := range moves {
		reached := tablerow.ChangeOf(changes, move.To)
		wasTaken := reached == nil || len(reached.Old) > 0
		if _, isKnown := m.shifts[string(move.To)]; wasTaken && !isKnown {
			m.shifts[string(move.To)] = Place{Key: move.To, By: by}
		}
	}
}

// inverseOf returns the moves that undo those of some transactions.
func (m *movedRows) inverseOf(reverted []objectstore.Hash) (moves []Move) {
	for _, id := range reverted {
		for _, move := range m.byTransaction[id] {
			moves = append(moves, Move{From: move.To, To: move.From})
		}
	}
	return moves
}

// movesOfCall returns the moves of a call, and notes the rows that it cannot trace.
func (w *Side) movesOfCall(c history.Entry, h sqlcontract.Header) (moves []Move, err error) {
	at := facts.Location{Block: c.Block, Position: c.Position}
	mayMove, err := w.facts.MayMoveRows(at, h)
	if err != nil || !mayMove {
		return nil, err
	}
	change, err := w.facts.Of(at, c.Transaction)
	if change == nil {
		return nil, err
	}

	for _, key := range change.Untraced {
		w.moves.untraced[string(key)] = true
	}
	for _, row := range change.Moved() {
		moves = append(moves, Move{From: row.From, To: row.To})
	}
	return moves, nil
}

// shiftsOfMigration infers which rows a deploy has moved onto each other's keys. A MIGRATION inserts new rows, so the engine does not know.
func (w *Side) shiftsOfMigration(deploy history.Entry) (moves []Move, err error) {
	versions, _, err := w.Blocks.VersionsIn(deploy.Block, deploy.Position, deploy.Contract)
	if err != nil || len(versions) == 0 {
		return nil, history.Lacking(err)
	}
	c := versions[0].Contract()
	computes := func(m statement.Migration) bool { return !m.KeepsValues() }
	if !slices.ContainsFunc(statement.Migrations(c.Source), computes) {
		return nil, nil
	}

	changes, err := w.Blocks.Changes(deploy.Block, deploy.Position)
	if err != nil {
		return nil, err
	}
	if changes, err = tablerow.WithoutDroppedValues(c, changes); err != nil {
		return nil, err
	}
	for _, t := range c.Tables {
		prefix, err := tablerow.Prefix(c.Name, t)
		if err != nil {
			return nil, err
		}
		var rows []rowset.Change
		for _, change := range changes {
			if bytes.HasPrefix(change.Key, prefix) {
				rows = append(rows, rowset.Change(change))
			}
		}
		for from, to := range infer.Shifts(rows) {
			moves = append(moves, Move{From: []byte(from), To: to})
		}
	}
	return moves, nil
}

// MovedTo returns the state key that the target has given to a row, or nil.
func (w *Side) MovedTo(key []byte) ([]byte, error) {
	if err := w.readMoves(); err != nil {
		return nil, err
	}
	m, isMoved := w.moves.keys.Of(key)
	if !isMoved {
		return nil, nil
	}
	beginsOrEnds := func(write Write) bool { return write.Inserts() || len(write.New) == 0 || write.Id == m.By }
	last, err := w.LastWrite(w.Past.Target, m.Key, beginsOrEnds)
	if last == nil || len(last.New) == 0 { // the row is deleted by now
		return nil, err
	}
	if last.Id == m.By {
		return m.Key, nil
	}
	isBack, err := w.isBack(m)
	if !isBack {
		return nil, err
	}
	return m.Key, nil
}

// MovedUnseen is MovedTo, but returns nil if the author of a block has seen the move. The old key then means another row to them.
func (w *Side) MovedUnseen(block objectstore.Hash, key []byte) ([]byte, error) {
	moved, err := w.MovedTo(key)
	if moved == nil {
		return nil, err
	}
	place, _ := w.moves.keys.Of(key)
	isSeen, err := w.Past.CountsAt(place.By, block)
	if err != nil || isSeen {
		return nil, history.Lacking(err)
	}
	return moved, nil
}

// isBack tells whether the last insertion under the key of a moved row has values that this row has had, as after a revert of its deletion.
func (w *Side) isBack(m Place) (bool, error) {
	writes, err := w.WritesBeside(w.Source, m.Key)
	if err != nil {
		return false, err
	}

	hasHad := map[string]bool{}
	isThatRow := false
	for _, write := range slices.Backward(writes) {
		if write.Inserts() {
			isThatRow = write.Id == m.By || hasHad[string(write.New)]
		} else if isThatRow {
			hasHad[string(write.Old)] = true
		}
	}
	return isThatRow, nil
}

// shiftedTo returns the key to which a transaction has moved a row while it gave the old key to another one. It is nil if the author
// of a block has seen that.
func (w *Side) shiftedTo(block objectstore.Hash, key []byte) ([]byte, error) {
	if err := w.readMoves(); err != nil {
		return nil, err
	}
	m, isShifted := w.moves.shifts[string(key)]
	if !isShifted {
		return nil, nil
	}
	isSeen, err := w.Past.CountsAt(m.By, block)
	if err != nil || isSeen {
		return nil, err
	}
	return m.Key, nil
}

// HasMoved tells whether statements have given the row that the other side has under a key another key.
func (w *Side) HasMoved(key []byte) (bool, error) {
	moved, err := w.MovedTo(key)
	if err != nil || moved == nil && !w.moves.untraced[string(key)] {
		return false, err
	}
	insert, err := w.LastWrite(w.Past.Target, key, Write.Inserts)
	if insert == nil {
		return false, err
	}
	isThatRow, err := w.Past.History.IsAncestor(insert.Block, w.Source) // otherwise a newer row has had the key, and has moved
	return isThatRow, history.Lacking(err)
}

// FormerHolder returns the present key of the row that the author of a block knew by a key, if the target has given that key to
// another row. Otherwise it returns nil. If that row is deleted, the result is the key itself.
func (w *Side) FormerHolder(block objectstore.Hash, key []byte) ([]byte, error) {
	if mayHaveMoved, err := w.mayHaveMoved(block, key); err != nil || !mayHaveMoved {
		return nil, err
	}
	if shifted, err := w.shiftedTo(block, key); err != nil || shifted != nil {
		return shifted, err
	}
	moved, err := w.MovedTo(key)
	if moved == nil || bytes.Equal(moved, key) {
		return nil, err
	}
	last, err := w.LastWrite(w.Past.Target, key, func(Write) bool { return true })
	if last == nil || len(last.New) == 0 { // no other row has the name
		return nil, err
	}

	// The author's branch may have changed the key too, or may have picked that change.
	known, err := w.LastWrite(block, key, Write.Inserts)
	if known == nil {
		return nil, err
	}
	isShared, err := w.Past.History.IsAncestor(known.Block, w.Past.Target)
	if !isShared {
		return nil, history.Lacking(err)
	}
	return moved, nil
}

// mostProbes is the number of rows up to which asking the index about each is cheaper than reading all statements of the target.
const mostProbes = 100

// mayHaveMoved is false only if the author of a block has seen the last change of a row on the target.
func (w *Side) mayHaveMoved(block objectstore.Hash, key []byte) (bool, error) {
	if w.moves != nil || w.probes == mostProbes {
		return true, nil
	}
	w.probes++

	isSeen := true
	err := w.Past.History.Changed(w.Blocks.Scan, w.Past.Target, key, false, func(last branch.Block) (more bool, err error) {
		isSeen, err = w.Past.History.IsAncestor(last.ID, block)
		return false, err
	})
	return !isSeen, history.Lacking(err)
}

// FormerHolderOfName is FormerHolder, but leaves it to the guard to find a number that a new row has got.
func (w *Side) FormerHolderOfName(block objectstore.Hash, key []byte) ([]byte, error) {
	moved, err := w.FormerHolder(block, key)
	if moved == nil {
		return nil, err
	}
	_, cells, err := tablerow.SplitKey(key)
	if err != nil || !slices.ContainsFunc(cells, tablerow.IsNumber) {
		return moved, err
	}
	return w.shiftedTo(block, key)
}
