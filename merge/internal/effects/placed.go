package effects

import (
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A choice to keep both rows has put the branch's artist 276 under the key 277, in this merge or in an earlier one. Such a row is placed. The
// branch goes on calling it 276, so the SQL of its edits and of its new children would reach the target's artist. This file knows the placed
// rows, and the steps that use them. translate gives these steps the keys of the target.

// placedRows has the placements that hold for the present step.
type placedRows struct {
	placements tablerow.Placements
	lost       tablerow.Placements // the target has other rows under their keys, and no step can follow them
	usesPlaced map[*incoming.Step]bool
}

func newPlacedRows() placedRows {
	return placedRows{placements: tablerow.NewPlacements(), lost: tablerow.NewPlacements(), usesPlaced: map[*incoming.Step]bool{}}
}

// RecallPlacements adds the rows that earlier merges have placed, unless the source has given their keys to other rows since.
func (comp *Comparer) RecallPlacements() error {
	if isPossible, err := comp.mayHavePlaced(); err != nil || !isPossible {
		return history.Lacking(err)
	}
	rows, err := comp.Target.PlacedRows()
	if err != nil {
		return err
	}

	for _, row := range rows {
		isEarlier := func(write lineage.Write) bool {
			return write.Inserts() && (write.Id == row.By || comp.Source.Steps[write.Id] == nil)
		}
		insert, err := comp.Target.LastWrite(row.HeadThere, row.KeyThere, isEarlier)
		if err != nil {
			return err
		}
		if insert == nil || insert.Id != row.By {
			continue
		}
		if err := comp.recall(row); err != nil {
			return err
		}
	}

	apart, err := comp.Target.RowsPlacedApart()
	if err != nil {
		return err
	}
	for _, row := range apart {
		if err := comp.lost.Add(row.Key, row.Placement); err != nil {
			return err
		}
	}

	for key := range comp.placements.ByKey { // merges into several branches may have placed one row
		delete(comp.lost.ByKey, key)
	}
	return nil
}

// recall adds a row that an earlier merge has placed, or notes that it is lost.
func (comp *Comparer) recall(row lineage.PlacedRow) error {
	holdsPlace, err := comp.Target.HoldsPlace(row)
	if err != nil {
		return err
	}
	if holdsPlace {
		return comp.Place(row.KeyThere, row.Placement)
	}

	meansOtherRow, err := comp.Target.HasOtherRowAtOldKey(row)
	if err != nil || !meansOtherRow {
		return err
	}
	return comp.lost.Add(row.KeyThere, row.Placement)
}

// mayHavePlaced saves most merges from reading the target's history. It is false only if the target has taken over no keys in a merge by cell,
// has not merged the source before, and has restated none of its steps. A push leaves no placed row behind, because the clone then has the
// target's keys.
func (comp *Comparer) mayHavePlaced() (bool, error) {
	if comp.Target.Source.IsZero() {
		return false, nil
	}
	hasMerged, err := comp.Past.HasMergedByCell(comp.Target.Source)
	if err != nil && !history.IsUnavailable(err) { // PlacedRows could not read the claims of that history either
		return false, err
	}
	if hasMerged || comp.Terms.IsWaiting {
		return hasMerged, nil
	}
	if comp.Terms.Source.IsZero() || comp.Terms.Restart {
		return true, nil
	}

	bases, err := comp.Past.History.MergeBases(comp.Terms.Source, comp.Past.Target)
	if err != nil {
		return false, err
	}
	for _, base := range bases {
		if isOwn, err := comp.Past.History.OnLine(base, comp.Past.Target); err != nil || !isOwn {
			return !isOwn, err
		}
	}

	for _, step := range comp.Source.InOrder {
		if isRestated, err := comp.Past.HasRestated(step.ID); err != nil || isRestated {
			return isRestated, err
		}
	}
	return false, nil
}

// Place notes where the source's row under a state key is on the target.
func (p placedRows) Place(key []byte, at tablerow.Placement) error { return p.placements.Add(key, at) }

// IsPlaced tells whether Place holds for the source's row under a state key.
func (p placedRows) IsPlaced(key []byte) bool { return p.PlaceOf(key) != nil }

// PlaceOf returns the state key at which the source's row under a state key is placed, or nil.
func (p placedRows) PlaceOf(key []byte) []byte { return p.placements.ByKey[string(key)].Key }

// ForgetReplaced undoes Place for the keys under which a step inserts other rows.
func (p placedRows) ForgetReplaced(e *incoming.Step) error {
	if len(p.placements.ByKey)+len(p.lost.ByKey) == 0 {
		return nil
	}
	changes, err := e.Changes()
	for _, c := range changes {
		if len(c.Old) == 0 {
			delete(p.placements.ByKey, string(c.Key))
			delete(p.lost.ByKey, string(c.Key))
		}
	}
	return err
}

// NotePlacedRows finds out whether an edit uses a placed row.
func (comp *Comparer) NotePlacedRows(s *sqlcontract.Session, e *incoming.Step) (err error) {
	comp.usesPlaced[e], err = comp.usesRowOf(s, e, comp.placements)
	return err
}

// UsesLostRow tells whether an edit uses a placed row whose place another row has taken.
func (comp *Comparer) UsesLostRow(s *sqlcontract.Session, e *incoming.Step) (bool, error) {
	return comp.usesRowOf(s, e, comp.lost)
}

// usesRowOf tells whether an edit changes one of some placed rows, or one of their children. A sweeping statement finds such rows by
// itself, so it uses only those that it inserts.
func (comp *Comparer) usesRowOf(s *sqlcontract.Session, e *incoming.Step, rows tablerow.Placements) (bool, error) {
	if len(rows.ByKey) == 0 || !e.EditsRows() {
		return false, nil
	}
	changes, err := e.Changes()
	if err != nil {
		return false, err
	}

	for _, change := range tablerow.OnlyData(changes) {
		pair, err := comp.pairs.Of(s, e, change.Key)
		if err != nil {
			return false, err
		}
		_, isPlaced := rows.ByKey[string(change.Key)]
		insertsPlaced := len(change.Old) == 0 && isPlaced
		if pair == nil || e.Sweeps() && !insertsPlaced {
			continue
		}
		if isUsed, err := rows.Concern(s, pair.There, change); err != nil || isUsed {
			return isUsed, err
		}
	}
	return false, nil
}

// UsesPlacedRow returns what NotePlacedRows has found for a step.
func (p placedRows) UsesPlacedRow(e *incoming.Step) bool { return p.usesPlaced[e] }

// mergeJoined merges a new row of the source with the target's row that a choice has joined it with. Each cell in which they differ is a conflict.
func mergeJoined(r RowStates) tablerow.Row {
	row := r.Row()
	for i, from := range r.pair.Source {
		isOnSource := from >= 0 || r.pair.IsConverted(i)
		if isOnSource && !sqlcontract.SameCell(r.Theirs[i], r.Ours[i]) {
			row.Conflicts = append(row.Conflicts, model.Conflict{Kind: model.KindCell, Column: i})
		}
	}
	return row
}
