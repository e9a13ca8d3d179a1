package lineage

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/infer"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/internal/engine/statement"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// sideMoves has the changes of keys in the transactions that only one side has.
type sideMoves struct {
	Moves
	orders    map[objectstore.Hash]int              // Move.Order for all of these transactions
	originals map[objectstore.Hash]objectstore.Hash // by those that move rows, the transaction that they restate
	untraced  map[string]bool                       // the old keys of the rows whose new keys are unknown
}

// readMoves sets w.moves.
func (w *Side) readMoves() error {
	if w.moves != nil {
		return nil
	}
	own, err := history.NewEntries(w.Past.History, w.Past.Target, cmp.Or(w.Oldest, w.Source))
	if err != nil {
		return history.Lacking(err)
	}

	w.moves = &sideMoves{orders: map[objectstore.Hash]int{}, originals: map[objectstore.Hash]objectstore.Hash{}, untraced: map[string]bool{}}
	for _, entry := range own {
		moves, err := w.movesOf(entry)
		if err != nil {
			return err
		}
		id := entry.Transaction.ID()
		w.moves.Add(id, moves)
		w.moves.orders[id] = w.moves.Len()
	}
	return nil
}

// movesOf returns the moves of the side's next transaction.
func (w *Side) movesOf(entry history.Entry) ([]Move, error) {
	if entry.Changed < 2 { // a move deletes one key and inserts another
		return nil, nil
	}
	h, err := sqlcontract.DecodeHeader(entry.Transaction.Data)
	if err != nil {
		return nil, err
	}
	if original, restates := h.Restates(); restates {
		w.moves.originals[entry.Transaction.ID()] = original.Transaction
	}

	switch {
	case h.Kind == sqlcontract.KindDeploy:
		return w.shiftsOfMigration(entry)
	case h.IsRevert():
		return w.moves.inverseOf(h.TakenBack()), nil
	}
	return w.movesOfCall(entry, h)
}

// movesOfCall returns the moves of a call, and notes the rows that it cannot trace.
func (w *Side) movesOfCall(entry history.Entry, h sqlcontract.Header) ([]Move, error) {
	at := facts.Location{Block: entry.Block, Position: entry.Position}
	mayMove, err := w.facts.MayMoveRows(at, h)
	if err != nil || !mayMove {
		return nil, err
	}
	change, err := w.facts.Of(at, entry.Transaction)
	if change == nil {
		return nil, err
	}

	for _, key := range change.Untraced {
		w.moves.untraced[string(key)] = true
	}
	return MovesIn(change), nil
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
			moves = append(moves, Move{From: []byte(from), To: to, IsGuess: true})
		}
	}
	return moves, nil
}
