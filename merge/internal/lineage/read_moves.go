package lineage

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/infer"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file reads, once for each side, which keys its transactions have changed. trail.go then follows single rows along these moves. The
// moves of a call come from package facts, those of a revert are the inverse of what it reverts, and those of a migration are inferred from
// the values that it has left.

// sideMoves has the changes of keys in the transactions that only one side has.
type sideMoves struct {
	Moves
	orders    map[objectstore.Hash]int              // Move.Order for all of these transactions
	originals map[objectstore.Hash]objectstore.Hash // by those that move rows, the transaction that they restate
	untraced  map[string]bool                       // the old keys of the rows whose new keys are unknown
}

// readMoves sets s.moves.
func (s *Side) readMoves() error {
	if s.moves != nil {
		return nil
	}
	own, err := history.NewEntries(s.Past.History, s.Past.Target, cmp.Or(s.Oldest, s.Source))
	if err != nil {
		return history.Lacking(err)
	}

	s.moves = &sideMoves{orders: map[objectstore.Hash]int{}, originals: map[objectstore.Hash]objectstore.Hash{}, untraced: map[string]bool{}}
	for _, entry := range own {
		moves, err := s.movesOf(entry)
		if err != nil {
			s.moves = nil // the next caller must not take a part for the whole
			return err
		}
		id := entry.Transaction.ID()
		s.moves.Add(id, moves)
		s.moves.orders[id] = s.moves.Len()
	}
	return nil
}

// movesOf returns the moves of the side's next transaction.
func (s *Side) movesOf(entry history.Entry) ([]Move, error) {
	if entry.Changed < 2 { // a move deletes one key and inserts another
		return nil, nil
	}
	h, err := sqlcontract.DecodeHeader(entry.Transaction.Data)
	if err != nil {
		return nil, err
	}
	if original, restates := h.Restates(); restates {
		s.moves.originals[entry.Transaction.ID()] = original.Transaction
	}

	switch {
	case h.Kind == sqlcontract.KindDeploy:
		return s.shiftsOfMigration(entry)
	case h.IsRevert():
		return s.moves.inverseOf(h.TakenBack()), nil
	}
	return s.movesOfCall(entry, h)
}

// movesOfCall returns the moves of a call, and notes the rows that it cannot trace.
func (s *Side) movesOfCall(entry history.Entry, h sqlcontract.Header) ([]Move, error) {
	at := facts.Location{Block: entry.Block, Position: entry.Position}
	mayMove, err := s.facts.MayMoveRows(at, h)
	if err != nil || !mayMove {
		return nil, err
	}
	change, err := s.facts.Of(at, entry.Transaction)
	if change == nil {
		return nil, err
	}

	for _, key := range change.Untraced {
		s.moves.untraced[string(key)] = true
	}
	return MovesIn(change), nil
}

// shiftsOfMigration infers which rows a deploy has moved onto each other's keys. A MIGRATION inserts new rows, so the engine does not know.
func (s *Side) shiftsOfMigration(deploy history.Entry) (moves []Move, err error) {
	versions, _, err := s.Blocks.VersionsIn(deploy.Block, deploy.Position, deploy.Contract)
	if err != nil || len(versions) == 0 {
		return nil, history.Lacking(err)
	}
	c := versions[0].Contract()
	computes := func(m *sqltype.Migration) bool { return !m.KeepsValues() }
	if !slices.ContainsFunc(sqltype.Migrations(c.Source), computes) {
		return nil, nil
	}

	changes, err := s.Blocks.Changes(deploy.Block, deploy.Position)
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
