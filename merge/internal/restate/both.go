package restate

import (
	"bytes"
	"fmt"
	"math"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Main and the branch have each added a row to a contract, and the two have one number or one UNIQUE value. This file offers the choice
// model.Both for them, and follows it by placing the branch's row: on its rival, which is the target's new row with that UNIQUE value, or
// else under a new number. Package effects then lets the row's edits and children follow. Package plainmerge does all that for files.

// stopAtLostRow excludes a step with a finding if it uses a placed row that it cannot follow. Its key would mean another row.
func (r *Restater) stopAtLostRow(step *incoming.Step) (isStopped bool, err error) {
	usesLostRow, err := r.Comparer.UsesLostRow(r.session, step)
	if err != nil || !usesLostRow {
		return false, err
	}
	text := "uses a row that an earlier merge has kept under another key, but " + r.Terms.Target + " no longer has it there"
	r.addUnacceptable(step, finding.Finding{Kind: model.Misplaced, Text: text})
	return true, r.excludeAsMissing(step)
}

// placeRows places the new rows of a step for which somebody has chosen model.Both, and notes whether the step uses a placed row.
func (r *Restater) placeRows(step *incoming.Step) error {
	pending, err := r.keptInsertions(step)
	if err != nil {
		return err
	}
	if len(pending) > 0 && !step.EditsRows() {
		text := "inserts a row that cannot be kept beside that of " + r.Terms.Target + ", because the arguments of a call never follow a key"
		r.addUnacceptable(step, finding.Finding{Kind: model.Misplaced, Text: text})
		return nil
	}

	for len(pending) > 0 {
		if err := r.placeParentsFirst(step, pending); err != nil {
			return err
		}
	}
	if err := r.Comparer.NotePlacedRows(r.session, step); err != nil {
		return err
	}
	r.Departs = r.Departs || r.Comparer.UsesPlacedRow(step)
	return nil
}

// keptInsertions returns the rows that a step inserts and that have the choice model.Both. It maps their state keys to their positions among
// its changes.
func (r *Restater) keptInsertions(step *incoming.Step) (map[string]int, error) {
	if !r.hasBoth || step.Class == incoming.Tracked || step.Class == incoming.Deployment {
		return nil, nil
	}
	changes, err := step.Changes()
	positions := map[string]int{}
	for i, c := range changes {
		if len(c.Old) == 0 && slices.ContainsFunc(r.choices[string(c.Key)], keepsBoth) {
			positions[string(c.Key)] = i
		}
	}
	return positions, err
}

func keepsBoth(c model.Choice) bool { return c.Take == model.Both }

// placeParentsFirst places some of the pending rows of a step, and removes them. A child waits for its parent, because the parent's key may be
// a part of the child's UNIQUE value.
func (r *Restater) placeParentsFirst(step *incoming.Step, pending map[string]int) error {
	effect, err := r.Comparer.MergeRows(r.session, step, nil)
	if err != nil {
		return err
	}
	var parents, children []tablerow.Row
	for _, row := range effect.Rows {
		if _, isPending := pending[string(row.KeyThere)]; !isPending || !r.isUnplacedInsertion(row) {
			continue
		}
		row.Merged = row.Theirs
		keys, err := tablerow.ParentKeysOf(r.session, row)
		if err != nil {
			return err
		}
		isPendingParent := func(key []byte) bool {
			_, isPending := pending[string(key)]
			return isPending && !bytes.Equal(key, row.Key)
		}
		if slices.ContainsFunc(keys, isPendingParent) {
			children = append(children, row)
		} else {
			parents = append(parents, row)
		}
	}

	rows := parents
	if len(parents) == 0 { // the rest refer to one another, or need no place
		rows = children
		defer clear(pending)
	}
	rivals := r.rivalsFor(step)
	for _, row := range rows {
		if err := r.place(step, row, pending[string(row.Key)], rivals); err != nil {
			return err
		}
		delete(pending, string(row.Key))
	}
	return nil
}

// isUnplacedInsertion tells whether a row is new on the source, and still has the key that it has there.
func (r *Restater) isUnplacedInsertion(row tablerow.Row) bool {
	isInserted := row.Base == nil && row.Theirs != nil
	return isInserted && bytes.Equal(row.Key, row.KeyThere) && !r.Comparer.IsPlaced(row.Key)
}

// place joins a row with its rival, or renumbers it. position is its index among the changes of its step. If the row collides with nothing
// any more, it stays where it is.
func (r *Restater) place(step *incoming.Step, row tablerow.Row, position int, rivals rivalIndex) error {
	rival, err := rivals.of(row)
	if err != nil {
		return err
	}
	claim := lineage.PlacementClaim{Row: uint32(position)}
	var at tablerow.Placement
	switch {
	case rival != nil:
		at = tablerow.Placement{Key: rival.Key, Joins: true}
		claim.Rival, err = r.Target.InsertionOf(rival.Key)
	case row.Ours != nil && tablerow.HasOwnNumber(row.Table):
		at.Key, claim.Distance, err = r.renumber(row)
	}
	if err != nil || at.Key == nil {
		return err
	}

	at.Follows = slices.ContainsFunc(r.choices[string(row.Key)], model.Choice.FollowsReferences)
	claim.Follows = at.Follows
	r.placementClaims[step] = append(r.placementClaims[step], claim)
	return r.Comparer.Place(row.Key, at)
}

// renumber returns a state key for a row above all numbers of its table, and the distance from its own number. The key is nil if no number is left.
func (r *Restater) renumber(row tablerow.Row) (key []byte, distance uint64, err error) {
	table := row.Contract + "." + row.Table.Name
	if !slices.Contains(r.Script.Renumbered, table) {
		r.Script.Renumbered = append(r.Script.Renumbered, table)
		if r.highest[table], err = r.highestNumber(row); err != nil {
			return nil, 0, err
		}
	}
	own, err := numberIn(row.Key)
	if err != nil {
		return nil, 0, err
	}

	for r.highest[table] < math.MaxInt64 {
		r.highest[table]++
		if key, err = tablerow.WithPrimaryKey(row.Key, []any{r.highest[table]}); err != nil {
			return nil, 0, err
		}
		isTaken, err := r.session.HasRow(key) // by a call that has run again
		if err != nil || !isTaken {
			return key, uint64(r.highest[table] - own), err
		}
	}
	return nil, 0, nil
}

// highestNumber returns the highest key that the table of a row has on the target, or that a step of the source writes.
func (r *Restater) highestNumber(row tablerow.Row) (int64, error) {
	prefix, err := tablerow.Prefix(row.Contract, row.Table)
	if err != nil {
		return 0, err
	}
	last := row.Key
	head, err := r.Target.Head()
	if err != nil {
		return 0, err
	}
	err = head.Scan(row.Key, wire.KeyPrefixEnd(prefix), func(key, _ []byte) error {
		last = bytes.Clone(key)
		return nil
	})
	if err != nil {
		return 0, err
	}

	for _, step := range r.Source.InOrder {
		changes, err := step.Changes()
		if err != nil {
			return 0, err
		}
		for _, c := range changes {
			if bytes.HasPrefix(c.Key, prefix) && bytes.Compare(c.Key, last) > 0 {
				last = c.Key
			}
		}
	}
	return numberIn(last)
}

func numberIn(key []byte) (int64, error) {
	table, cells, err := tablerow.SplitKey(key)
	if err != nil {
		return 0, err
	}
	number, isNumber := cells[0].(int64)
	if !isNumber {
		return 0, fmt.Errorf("the key %s of %s is no number", tablerow.KeyText(cells), table)
	}
	return number, nil
}

// insertsElsewhere tells whether placements give a new row of a step another key. Its receipt must then not promise that its keys have arrived.
func (r *Restater) insertsElsewhere(step *incoming.Step, rows []tablerow.Row) bool {
	isElsewhere := func(row tablerow.Row) bool { return row.Base == nil && !bytes.Equal(row.Key, row.KeyThere) }
	return len(r.placementClaims[step]) > 0 || r.Comparer.UsesPlacedRow(step) && slices.ContainsFunc(rows, isElsewhere)
}

// offerBoth marks the new rows of a step that collide with the target's rows under their keys, if the choice model.Both can place them.
func (r *Restater) offerBoth(step *incoming.Step, rows []tablerow.Row) error {
	rivals := r.rivalsFor(step)
	for i, row := range rows {
		if len(row.Conflicts) == 0 || row.Ours == nil || !r.isUnplacedInsertion(row) {
			continue
		}
		rival, err := rivals.of(row)
		if err != nil {
			return err
		}
		rows[i].Joins = rival != nil
		rows[i].CanKeepBoth = rival != nil || tablerow.HasOwnNumber(row.Table)
	}
	return nil
}

// rowsWithRivals returns the new rows of a step that have free keys, but a UNIQUE value of a new row of the target. Ours is that row.
func (r *Restater) rowsWithRivals(step *incoming.Step, rows []tablerow.Row) (found []tablerow.Row, err error) {
	rivals := r.rivalsFor(step)
	for _, row := range rows {
		if row.Ours != nil || !r.isUnplacedInsertion(row) {
			continue
		}
		rival, err := rivals.of(row)
		if err != nil {
			return nil, err
		}
		if rival != nil {
			row.Ours, row.CanKeepBoth, row.Joins = rival.Ours, true, true
			row.Conflicts = []model.Conflict{{Kind: model.KindKey, Column: model.WholeRow}}
			found = append(found, row)
		}
	}
	return found, nil
}

// A rivalIndex finds the rivals for the rows of one step. It reads each table when it is first asked about it.
type rivalIndex struct {
	*Restater
	step   *incoming.Step
	tables map[*sqlcontract.Table]*uniqueRows
}

// uniqueRows has the new rows of the target in one table, by their UNIQUE values.
type uniqueRows struct {
	columns tablerow.UniqueColumns
	byValue map[string]*tablerow.Row
}

func (r *Restater) rivalsFor(step *incoming.Step) rivalIndex {
	return rivalIndex{Restater: r, step: step, tables: map[*sqlcontract.Table]*uniqueRows{}}
}

// of returns the rival of a new row of the source, or nil.
func (index rivalIndex) of(row tablerow.Row) (_ *tablerow.Row, err error) {
	if index.tables[row.Table] == nil {
		if index.tables[row.Table], err = index.read(row.Contract, row.Table); err != nil {
			return nil, err
		}
	}
	rows := index.tables[row.Table]
	for _, value := range rows.columns.ValuesOf(row, row.Theirs) {
		if rival := rows.byValue[value]; rival != nil {
			return rival, nil
		}
	}
	return nil, nil
}

// read returns the rows of a table that the author of the step has not seen, as the session has them.
func (index rivalIndex) read(contract string, table *sqlcontract.Table) (*uniqueRows, error) {
	c, _, _, err := index.session.Contract(contract)
	if err != nil {
		return nil, err
	}
	rows := &uniqueRows{columns: tablerow.UniqueColumnsOf(c, table), byValue: map[string]*tablerow.Row{}}
	if len(rows.columns) == 0 {
		return rows, nil
	}
	seen, head, err := index.Target.States(index.step.Block)
	if err != nil {
		return nil, err
	}
	prefix, err := tablerow.Prefix(contract, table)
	if err != nil {
		return nil, err
	}

	err = prolly.Diff(seen, head, prefix, wire.KeyPrefixEnd(prefix), func(key, old, _ []byte) error {
		if old != nil {
			return nil
		}
		stored, err := index.session.Row(key)
		if err != nil {
			return tablerow.IgnoreUnreadable(tablerow.AsUnreadable(err))
		}
		row := &tablerow.Row{Key: bytes.Clone(key), Contract: contract, Table: table}
		if row.Ours, err = tablerow.Decode(table, stored); err != nil {
			return tablerow.IgnoreUnreadable(err)
		}
		for _, value := range rows.columns.ValuesOf(*row, row.Ours) {
			rows.byValue[value] = row
		}
		return nil
	})
	return rows, tablerow.IgnoreUnreadable(tablerow.AsUnreadable(err))
}

// StepsBeyondLaws returns an accepting choice for each step that uses a placed row, or a matched line of a list. The laws of merging do not
// follow such rows.
func (r *Restater) StepsBeyondLaws() (choices []model.UnitChoice) {
	for _, step := range r.Source.InOrder {
		if r.Comparer.UsesPlacedRow(step) || r.writesLine[step] {
			choices = append(choices, model.UnitChoice{Transaction: step.ID, Accept: true})
		}
	}
	return choices
}
