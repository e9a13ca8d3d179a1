package lineage

import (
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Suppose that main was merged into the branch, and somebody resolved a conflict about the price of tea there. When the branch is merged
// back, a replay meets the same conflict, and knows nothing of that choice. This file finds the rows for which somebody has chosen on the
// source, which are called settled. settled_conflicts.go tells whether such a choice still holds.

// SettledRows has the rows for which somebody on the source has chosen, by state key.
type SettledRows map[string]SettledBy

// SettledBy names the edit for which somebody has chosen.
type SettledBy struct {
	Transaction objectstore.Hash // the restated edit; zero for a merge by cell
}

// ByRestating tells whether one of the choices was made for a restated edit.
func (rows SettledRows) ByRestating() bool {
	for _, by := range rows {
		if !by.Transaction.IsZero() {
			return true
		}
	}
	return false
}

// InSession returns the rows, also under the keys to which the transactions of a session have moved them.
func (rows SettledRows) InSession(s *sqlcontract.Session) SettledRows {
	if len(rows) == 0 {
		return rows
	}
	all := maps.Clone(rows)
	for i := range s.Len() {
		for _, move := range MovesIn(facts.FromLog(s.Writes(i))) {
			if by, isSettled := all[string(move.From)]; isSettled {
				all[string(move.To)] = by
			}
		}
	}
	return all
}

// SettledOnSource returns the rows for which somebody has chosen in the merges that the source has and the target lacks. They come from
// merges by cell, from recorded choices, and from the edits that were restated with choices but have no record. A cherry-pick has none,
// because it does not bring the merges of its source.
func (s *Side) SettledOnSource() (SettledRows, error) {
	if s.settled != nil || s.isPick {
		return s.settled, nil
	}
	byCell, err := s.Past.Settled(s.Source)
	if err != nil {
		return nil, err
	}
	recorded, isRecorded, err := s.recordedChoices()
	if err != nil {
		return nil, err
	}

	// Without a record, any row of such an edit may have had the choice.
	settled, edits, err := s.rowsOfExcluded(func(r sqlcontract.Receipt) bool {
		return verdict.IsRestatedWithChoices(r) && !isRecorded[r.Transaction]
	})
	if err != nil {
		return nil, err
	}
	if err := s.addRowsOfRestatements(settled, edits); err != nil {
		return nil, err
	}
	maps.Copy(settled, recorded)

	leftOut, _, err := s.rowsOfExcluded(verdict.IsLeftOut)
	if err != nil {
		return nil, err
	}
	if err := s.unsettleLeftOut(settled, leftOut); err != nil {
		return nil, err
	}

	for key := range byCell {
		settled[key] = SettledBy{}
	}
	if err := s.followMoves(settled); err != nil {
		return nil, err
	}
	if err := s.followRebuilds(settled); err != nil {
		return nil, err
	}
	s.settled = settled
	return settled, nil
}

// unsettleLeftOut removes the rows of those edits of the target that somebody has left out on the source. That choice was only about the
// source, so the target keeps its edits. A row stays settled if the edit with the choice has inserted it after the one that was left out.
func (s *Side) unsettleLeftOut(settled, leftOut SettledRows) error {
	for key := range leftOut {
		choice, isSettled := settled[key]
		if !isSettled {
			continue
		}
		insertsOrIsLeftOut := func(write Write) bool { return write.Inserts() || write.Id == leftOut[key].Transaction }
		last, err := s.LastWrite(s.Past.Target, []byte(key), insertsOrIsLeftOut)
		if err != nil {
			return err
		}
		if last == nil || last.Id != choice.Transaction {
			delete(settled, key)
		}
	}
	return nil
}

// addRowsOfRestatements adds the rows that the source has changed in place of some edits. A statement can have reached more rows
// there than on the target.
func (s *Side) addRowsOfRestatements(settled SettledRows, edits map[objectstore.Hash]bool) error {
	if len(edits) == 0 {
		return nil
	}
	onSource, err := history.NewEntries(s.Past.History, s.Source, s.Past.Target)
	if err != nil {
		return history.Lacking(err)
	}

	for _, entry := range onSource {
		h, err := sqlcontract.DecodeHeader(entry.Transaction.Data)
		if err != nil {
			return err
		}
		original, restates := h.Restates()
		if !restates || !edits[original.Transaction] {
			continue
		}
		changes, err := s.editedRows(entry.Block, entry.Position)
		if err != nil {
			return err
		}
		for _, change := range changes {
			settled[string(change.Key)] = SettledBy{original.Transaction}
		}
	}
	return nil
}

// rowsOfExcluded returns the target's edits that merges on the source have excluded with a receipt that selects accepts, and the rows that
// they have edited on the target.
func (s *Side) rowsOfExcluded(selects func(sqlcontract.Receipt) bool) (found SettledRows, edits map[objectstore.Hash]bool, err error) {
	found, edits = SettledRows{}, map[objectstore.Hash]bool{}
	err = s.Past.EachMerge(s.Source, s.Past.Target, func(b branch.Block, record branch.MergeRecord) error {
		texts, err := s.Past.ExclusionsIn(b, record, selects)
		if err != nil {
			return err
		}
		for _, v := range record.Verdicts {
			if _, isSelected := texts[v.Transaction]; !isSelected {
				continue
			}
			block, position, err := s.Past.Execution(v.Transaction)
			if err != nil {
				return err
			}
			if block.IsZero() { // it is an edit of another branch
				continue
			}
			changes, err := s.editedRows(block, position)
			if err != nil {
				return err
			}
			edits[v.Transaction] = true
			for _, c := range changes {
				found[string(c.Key)] = SettledBy{v.Transaction}
			}
		}
		return nil
	})
	return found, edits, err
}

// followMoves adds the other keys that settled rows have had on both sides. A choice belongs to its row, whatever key that gets.
func (s *Side) followMoves(settled SettledRows) error {
	if len(settled) == 0 {
		return nil
	}
	source := s.otherSide()
	if err := source.readMoves(); err != nil {
		return err
	}
	if err := s.readMoves(); err != nil {
		return err
	}

	keys := slices.Sorted(maps.Keys(settled))
	for i := 0; i < len(keys); i++ { // the new keys join the list
		key := []byte(keys[i])
		for _, other := range slices.Concat(source.moves.Neighbours(key), s.moves.Neighbours(key)) {
			if _, isSettled := settled[string(other)]; !isSettled {
				settled[string(other)] = settled[keys[i]]
				keys = append(keys, string(other))
			}
		}
	}
	return nil
}

// followRebuilds adds the keys that settled rows have in the tables that the source has rebuilt since.
func (s *Side) followRebuilds(settled SettledRows) error {
	source, err := s.Past.History.Read(s.Source)
	if err != nil {
		return err
	}
	for key, by := range maps.Clone(settled) {
		contract, name, _, err := sqlcontract.RowKey([]byte(key))
		if err != nil {
			return err
		}
		table, err := s.TableAtHead(contract, name)
		if err != nil {
			return err
		}
		if table == nil {
			continue
		}
		rebuilt, keyThere, err := s.placeIn(source.State, tablerow.Row{Key: []byte(key), Contract: contract, Table: table})
		if err != nil {
			return err
		}
		if rebuilt != nil {
			settled[string(keyThere)] = by
		}
	}
	return nil
}
