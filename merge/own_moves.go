package merge

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/infer"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/internal/engine/statement"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// movedRows has the rows whose keys the target has changed.
type movedRows struct {
	keys     *lineage.Keys
	shifts   map[string]lineage.Place // by their old keys, the rows whose keys moves have given to others; a deleted one keeps its key
	untraced map[string]bool          // the old keys of the rows whose new keys are unknown

	byTransaction map[objectstore.Hash][]lineage.Move
}

func (w *ownWork) readMoves() error {
	if w.moves != nil {
		return nil
	}
	if err := w.readStatements(); err != nil {
		return err
	}

	w.moves = &movedRows{
		keys: lineage.NewKeys(), shifts: map[string]lineage.Place{}, untraced: map[string]bool{},
		byTransaction: map[objectstore.Hash][]lineage.Move{},
	}
	for _, c := range w.severalRows {
		if err := w.addMovesOf(c); err != nil {
			return err
		}
	}
	return nil
}

// addMovesOf adds the moves of the target's next transaction.
func (w *ownWork) addMovesOf(c Candidate) error {
	h, err := sqlcontract.DecodeHeader(c.Transaction.Data)
	if err != nil {
		return err
	}
	var moves []lineage.Move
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

	changes, err := w.guard.rows.of(c.Block, c.Position)
	if err != nil {
		return err
	}
	w.moves.add(c.Transaction.ID(), moves, changes)
	return nil
}

// add adds the moves of a transaction that has made some changes.
func (m *movedRows) add(by objectstore.Hash, moves []lineage.Move, changes []sqlcontract.RowChange) {
	m.byTransaction[by] = moves
	m.keys.Add(by, moves)
	for _, move := range moves {
		left := changeOf(changes, move.From)
		isTaken := left == nil || len(left.New) > 0
		if _, isKnown := m.shifts[string(move.From)]; isTaken && !isKnown {
			m.shifts[string(move.From)] = lineage.Place{Key: move.To, By: by}
		}
	}
	for _, move := range moves {
		reached := changeOf(changes, move.To)
		wasTaken := reached == nil || len(reached.Old) > 0
		if _, isKnown := m.shifts[string(move.To)]; wasTaken && !isKnown {
			m.shifts[string(move.To)] = lineage.Place{Key: move.To, By: by}
		}
	}
}

// inverseOf returns the moves that undo those of some transactions.
func (m *movedRows) inverseOf(reverted []objectstore.Hash) (moves []lineage.Move) {
	for _, id := range reverted {
		for _, move := range m.byTransaction[id] {
			moves = append(moves, lineage.Move{From: move.To, To: move.From})
		}
	}
	return moves
}

// movesOfCall returns the moves of a call, and notes the rows that it cannot trace.
func (w *ownWork) movesOfCall(c Candidate, h sqlcontract.Header) (moves []lineage.Move, err error) {
	at := location{c.Block, c.Position}
	mayMove, err := w.guard.facts.mayMoveRows(at, h)
	if err != nil || !mayMove {
		return nil, err
	}
	change, err := w.guard.facts.of(at, c.Transaction)
	if change == nil {
		return nil, err
	}

	for _, key := range change.Untraced {
		w.moves.untraced[string(key)] = true
	}
	for _, row := range change.Moved() {
		moves = append(moves, lineage.Move{From: row.From, To: row.To})
	}
	return moves, nil
}

// shiftsOfMigration infers which rows a deploy has moved onto each other's keys. A MIGRATION inserts new rows, so the engine does not know.
func (w *ownWork) shiftsOfMigration(deploy Candidate) (moves []lineage.Move, err error) {
	versions, _, err := w.guard.versionsIn(deploy.Block, deploy.Position, deploy.contract)
	if err != nil || len(versions) == 0 {
		return nil, lacking(err)
	}
	c := versions[0].Contract()
	computes := func(m statement.Migration) bool { return !m.KeepsValues() }
	if !slices.ContainsFunc(statement.Migrations(c.Source), computes) {
		return nil, nil
	}

	changes, err := w.guard.rows.of(deploy.Block, deploy.Position)
	if err != nil {
		return nil, err
	}
	if changes, err = withoutDroppedValues(c, changes); err != nil {
		return nil, err
	}
	for _, t := range c.Tables {
		prefix, err := tablePrefix(c.Name, t)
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
			moves = append(moves, lineage.Move{From: []byte(from), To: to})
		}
	}
	return moves, nil
}

// MovesSince returns a function that tells whether statements of the target have given a row of an earlier block another key.
func (g *Guard) MovesSince(block objectstore.Hash) func(key []byte) (bool, error) {
	w := newOwnWork(g.past, g, block, false)
	return func(key []byte) (bool, error) {
		moved, err := w.movedTo(key)
		if err != nil || moved == nil && !w.moves.untraced[string(key)] {
			return false, err
		}
		insert, err := w.lastWrite(w.past.Target, key, rowWrite.inserts)
		if insert == nil {
			return false, err
		}
		isThatRow, err := w.past.History.IsAncestor(insert.block, block) // otherwise a newer row has had the key, and has moved
		return isThatRow, lacking(err)
	}
}

// movedTo returns the state key that the target has given to a row, or nil.
func (w *ownWork) movedTo(key []byte) ([]byte, error) {
	if err := w.readMoves(); err != nil {
		return nil, err
	}
	m, isMoved := w.moves.keys.Of(key)
	if !isMoved {
		return nil, nil
	}
	beginsOrEnds := func(write rowWrite) bool { return write.inserts() || len(write.New) == 0 || write.id == m.By }
	last, err := w.lastWrite(w.past.Target, m.Key, beginsOrEnds)
	if last == nil || len(last.New) == 0 { // the row is deleted by now
		return nil, err
	}
	if last.id == m.By {
		return m.Key, nil
	}
	isBack, err := w.isBack(m)
	if !isBack {
		return nil, err
	}
	return m.Key, nil
}

// isBack tells whether the last insertion under the key of a moved row has values that this row has had, as after a revert of its deletion.
func (w *ownWork) isBack(m lineage.Place) (bool, error) {
	writes, err := w.writesBeside(w.source, m.Key)
	if err != nil {
		return false, err
	}

	hasHad := map[string]bool{}
	isThatRow := false
	for _, write := range slices.Backward(writes) {
		if write.inserts() {
			isThatRow = write.id == m.By || hasHad[string(write.New)]
		} else if isThatRow {
			hasHad[string(write.Old)] = true
		}
	}
	return isThatRow, nil
}

// shiftedTo returns the key to which a transaction has moved a row while it gave the old key to another one. It is nil if the author
// of a block has seen that.
func (w *ownWork) shiftedTo(block objectstore.Hash, key []byte) ([]byte, error) {
	if err := w.readMoves(); err != nil {
		return nil, err
	}
	m, isShifted := w.moves.shifts[string(key)]
	if !isShifted {
		return nil, nil
	}
	isSeen, err := w.past.countsAt(m.By, block)
	if err != nil || isSeen {
		return nil, err
	}
	return m.Key, nil
}
