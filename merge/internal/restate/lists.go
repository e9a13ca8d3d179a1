package restate

import (
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/rowmigration"
	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/lists"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
)

// After the last step, a list without a key may have two versions of one line, and an edit may be in a column that a renamed header has
// replaced. Package lists says what these rows should be. This file applies people's choices to them, and writes them as a further request.
// The conflicts of a line take the place of those that the steps have had with its rows.

// mergeLists gives the rows of all lists their merged values.
func (r *Restater) mergeLists() error {
	found, err := lists.Find(r.Sides, r.session)
	if err != nil {
		return err
	}
	for _, list := range found {
		r.Judge.NoteList(list)
		for _, line := range list.Deletions {
			if len(r.open[string(line.Key)]) > 0 {
				list.Lines = append(list.Lines, line)
			}
		}
		if len(list.Lines) == 0 || len(r.Script.Steps) == 0 {
			continue
		}
		if err := r.mergeList(list); err != nil {
			return err
		}
	}
	return nil
}

// wantedRows has the final cells of rows by their state keys, and nil for a row that must not exist.
type wantedRows map[string][]any

func (r *Restater) mergeList(list lists.List) error {
	isLeftOut := func(line lists.Line) bool { return slices.ContainsFunc(line.Keys(), r.Judge.HasMissedRow) }
	lines := slices.DeleteFunc(list.Lines, isLeftOut)

	// One line may leave a key that another one has, so all leave theirs first.
	wanted := wantedRows{}
	for _, line := range lines {
		r.closeLineCollisions(line)
		if line.KeyThere != nil {
			wanted[string(line.KeyThere)] = line.Displaced
		}
	}
	for _, line := range lines {
		if err := r.mergeLine(list, line, wanted); err != nil {
			return err
		}
	}
	return r.writeWanted(list, wanted)
}

// closeLineCollisions ends the conflicts that steps have had with what a line decides.
func (r *Restater) closeLineCollisions(line lists.Line) {
	if line.Fills != nil {
		return
	}
	if line.Cells == nil {
		for _, key := range line.Keys() {
			r.closeCollisions(key)
		}
		return
	}

	key := string(line.Key)
	r.open[key] = slices.DeleteFunc(r.open[key], func(c *collision) bool {
		isDecided := slices.Contains(line.Cells, slices.Index(line.Table.Names(line.Table.Values), c.column))
		c.isOverruled = c.isOverruled || isDecided
		return isDecided
	})
}

// mergeLine adds the rows of a line to wanted, and notes its conflicts that have no choice.
func (r *Restater) mergeLine(list lists.List, line lists.Line, wanted wantedRows) error {
	step, err := r.noteWriters(list, line)
	if err != nil {
		return err
	}
	if line.Fills != nil {
		return r.fillNewColumns(list, line, wanted)
	}
	if choice, _ := r.choiceFor(line.Key, ""); line.CanKeepBoth && keepsBoth(choice) {
		wanted[string(line.Key)], wanted[string(line.KeyThere)] = line.Ours, line.Theirs
		return nil
	}

	rows := []tablerow.Row{line.Row}
	if _, err := r.resolve(step, rows); err != nil {
		return err
	}
	merged := rows[0].Merged
	if line.Cells == nil {
		wanted[string(line.Key)] = merged
		return nil
	}

	present, err := r.presentRow(list, line.Key)
	if err != nil || present.Ours == nil {
		return err
	}
	for _, i := range line.Cells {
		present.Merged[i] = merged[i]
	}
	wanted[string(line.Key)] = present.Merged
	return nil
}

// noteWriters notes the steps that write the rows of a line, and returns the one that its conflicts name.
func (r *Restater) noteWriters(list lists.List, line lists.Line) (*incoming.Step, error) {
	last := list.Step
	for _, key := range line.Keys() {
		writers, err := r.Source.WritersOf(key)
		if err != nil {
			return nil, err
		}
		for _, last = range writers {
			r.writesLine[last] = true
		}
	}
	return last, nil
}

// fillNewColumns gives a row the values of its old columns in the new ones. A choice to keep both rows may have made two of it.
func (r *Restater) fillNewColumns(list lists.List, line lists.Line, wanted wantedRows) error {
	for _, key := range [][]byte{line.Key, r.Comparer.PlaceOf(line.Key)} {
		if key == nil {
			continue
		}
		row, err := r.presentRow(list, key)
		if err != nil {
			return err
		}
		for i, old := range line.Fills {
			if row.Ours == nil || row.Ours[i] != nil {
				continue
			}
			from, to := list.Table.Columns[list.Table.Values[old]], list.Table.Columns[list.Table.Values[i]]
			row.Merged[i], _ = rowmigration.ConvertCell(row.Ours[old], from.Type, to.Type) // lists.Find has converted the values of both sides
		}
		wanted[string(key)] = row.Merged
	}
	return nil
}

// presentRow returns a row of a list as the session has it.
func (r *Restater) presentRow(list lists.List, key []byte) (row tablerow.Row, err error) {
	row = tablerow.Row{Key: key, Contract: list.Contract, Table: list.Table}
	if row.Stored, err = r.session.Row(key); err != nil {
		return row, err
	}
	row.Ours, err = tablerow.Decode(list.Table, row.Stored)
	row.Merged = slices.Clone(row.Ours)
	return row, err
}

func (r *Restater) writeWanted(list lists.List, wanted wantedRows) error {
	effect := &effects.Effect{}
	for _, key := range slices.Sorted(maps.Keys(wanted)) {
		row, err := r.presentRow(list, []byte(key))
		if err != nil {
			return err
		}
		row.Merged = wanted[key]
		effect.Rows = append(effect.Rows, row)
	}

	isWritten, err := r.restore(list.Contract, effect, lineage.SettledBy{})
	if err == nil && !isWritten {
		text := "has changed " + list.Contract + "." + list.Table.Name + ", whose merged rows break a constraint, or need a right to write them"
		r.addUnacceptable(list.Step, finding.Finding{Kind: model.Omitted, Text: text})
	}
	return err
}
