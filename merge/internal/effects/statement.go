package effects

import (
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/cellmerge"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablepair"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A statement means its SQL: stock = stock - 1 subtracts from the target's value, and a backfill converts the target's rows. So its replay
// is right, with two exceptions, which this file finds row by row and then cell by cell. The replay may overwrite a value that its author
// never saw, as price = 450 does if main has set 380. Or it may omit a change, as when main has deleted the row.

// statementComparer compares the replay of one AdHoc step with its changes on the source.
type statementComparer struct {
	*Comparer
	*Effect
	step *incoming.Step
	sql  *sqltype.Usage // what its statements read and write

	// compareRow defers these rows, because the verdict depends on what the statements have done to other rows.
	upserted    []RowStates    // written by an upsert on the source, and absent here
	numberTaken []RowStates    // inserted only on the source, under a number that the target has too
	notInserted []tablerow.Row // inserted only on the source, under a key that is free here
	deleted     []tablerow.Row // deleted by the replay, with values that the author never saw

	extraInserts  map[*sqlcontract.Table]int  // the number of rows that only the replay inserts
	missesUpdated map[*sqlcontract.Table]bool // the replay skips a row that was updated on the source
}

// CompareStatement is Compare for SQL, even if its changes are the same as on the source.
func (comp *Comparer) CompareStatement(s *sqlcontract.Session, e *incoming.Step, here []sqlcontract.RowChange) (*Effect, error) {
	c := &statementComparer{
		Comparer: comp, Effect: &Effect{Here: here}, step: e, sql: e.SQL(),
		extraInserts: map[*sqlcontract.Table]int{}, missesUpdated: map[*sqlcontract.Table]bool{},
	}
	c.Replay = facts.OfLast(s)
	c.Rows, c.Differing = make([]tablerow.Row, 0, len(here)), make([]tablerow.Row, 0, len(here))
	if err := comp.EachRow(s, e, c.Effect, true, c.compareRow); err != nil {
		return nil, err
	}

	if err := c.compareUpserted(); err != nil {
		return nil, err
	}
	if err := c.compareTakenNumbers(); err != nil {
		return nil, err
	}
	c.dropSubstitutes()
	if err := c.compareNotInserted(); err != nil {
		return nil, err
	}
	if err := c.compareDeleted(); err != nil {
		return nil, err
	}

	otherParent, err := c.givesOtherParent(s)
	c.OtherParent = c.OtherParent || otherParent
	return c.Effect, err
}

// compareRow judges a row by the states in which it exists, or defers it.
func (c *statementComparer) compareRow(r RowStates) error {
	row := r.Row()
	c.noteDifference(r, row)
	if !r.onSource {
		row.Theirs = r.Result // a conflict offers the result of the replay as the source's side
	}
	c.noteEmptyLookup(r)
	c.noteAgreedCells(c.step, r)
	if err := c.noteStranger(r); err != nil {
		return err
	}
	isReplaced, err := c.skipsReplacedRow(r)
	if err != nil {
		return err
	}

	targetHasRow := r.Ours != nil
	switch {
	case isReplaced:
		c.hazards.ReusesKey = true
		return c.addOmitted(tablerow.InConflict(row, model.KindKey), r.Result)
	case targetHasRow && r.Result == nil:
		return c.compareDeletion(r, row)
	case targetHasRow && r.onSource && r.Theirs == nil: // the row stays, although the source has deleted it
		return c.addOmitted(tablerow.InConflict(row, model.KindRow), r.Result)
	case targetHasRow && r.Base == nil && !r.replayed && tablerow.HasIntegerKey(row.Table):
		c.numberTaken = append(c.numberTaken, r)
	case targetHasRow:
		return c.compareCells(r, row)
	case r.Theirs != nil && r.Result == nil && c.sql.Upserts:
		c.upserted = append(c.upserted, r)
	default:
		return c.compareAbsent(r, row)
	}
	return nil
}

// noteDifference records in the effect whether the replay changes a row differently, skips it, or is alone in changing it.
func (c *statementComparer) noteDifference(r RowStates, row tablerow.Row) {
	hasOldKeyOfParent := r.getsMovedParent && r.Ours != nil // so the statement finds nothing to change
	c.MissesMoved = c.MissesMoved || (r.isMoved || hasOldKeyOfParent) && !r.replayed
	if r.replayed {
		row.Merged = r.Result
		c.Differing = append(c.Differing, row)
	} else if r.Ours != nil || !c.sql.Sweeps() {
		c.SkipsRows = true
	}
	if r.Base != nil && r.Theirs != nil && !r.replayed {
		c.missesUpdated[row.Table] = true
	}

	if !r.onSource {
		c.Computes, c.Unlike, c.OtherRows = true, true, true
		written := cmp.Or(c.Replay.Before(r.Key), c.Replay.After(r.Key))
		isIndirect := written != nil && written.IsIndirect()
		c.ReachesUnseen = c.ReachesUnseen || !isIndirect && !c.formerKeys[string(r.Key)]
	}
}

// compareAbsent is compareRow for a row that the target lacks.
func (c *statementComparer) compareAbsent(r RowStates, row tablerow.Row) error {
	isUpdate := r.Base != nil && r.Theirs != nil
	isMoved, err := c.insertsInPlaceOfMoved(r)
	if err != nil {
		return err
	}

	switch {
	case isUpdate && r.Result == nil && c.sql.Sweeps(): // a backfill skips the rows that the target has deleted
	case isUpdate, isMoved: // the target has deleted a row that the source has changed
		return c.addOmitted(tablerow.InConflict(row, model.KindRow), r.Result)
	case r.Result != nil: // the replay inserts it
		if !r.onSource {
			c.extraInserts[row.Table]++
		} else if !tablerow.Same(r.Theirs, r.Result) {
			c.Computes, c.Unlike = true, true
		}
		row.Merged = r.Result
		c.Rows = append(c.Rows, row)
	case r.Theirs != nil:
		c.notInserted = append(c.notInserted, row)
	}
	return nil
}

// compareTakenNumbers accepts each row whose number the target has taken, if the replay inserts the same values under another number.
// Otherwise it compares the row with the target's row of that number.
func (c *statementComparer) compareTakenNumbers() error {
	if len(c.numberTaken) == 0 {
		return nil
	}
	arrived := tablerow.Counts{}
	for _, row := range c.Differing {
		if row.Ours == nil && row.Theirs == nil && row.Merged != nil {
			arrived[tablerow.Digest(row.Table, row.Merged)]++
		}
	}

	for _, r := range c.numberTaken {
		row := r.Row()
		if digest := tablerow.Digest(row.Table, r.Theirs); arrived[digest] > 0 && c.extraInserts[row.Table] > 0 {
			arrived[digest]--
			c.extraInserts[row.Table]--
			c.OtherKeys, c.hazards.NeedsReplay = true, true
			continue
		}
		if err := c.compareCells(r, row); err != nil {
			return err
		}
	}
	return nil
}

// compareNotInserted gives a conflict to each row that the replay fails to insert, unless it inserts another row in its place.
func (c *statementComparer) compareNotInserted() error {
	for _, row := range c.notInserted {
		if c.extraInserts[row.Table] > 0 { // it has another key here, as with max(id) + 1
			c.extraInserts[row.Table]--
			c.OtherKeys = true
			continue
		}
		c.Unlike = true
		if c.sql.Sweeps() { // it copies rows, and the target has deleted this one
			continue
		}
		if err := c.addOmitted(tablerow.InConflict(row, model.KindRow), nil); err != nil {
			return err
		}
	}
	return nil
}

// compareCells judges a row that exists before and after the replay. The merged row has the replay's result, except that it keeps the
// target's value in each cell that has a conflict or would only be reset.
func (c *statementComparer) compareCells(r RowStates, row tablerow.Row) error {
	row.Theirs, row.Merged = slices.Clone(row.Theirs), slices.Clone(r.Result)
	losesValue := false
	for i := range r.Ours {
		verdict, err := c.judgeCell(r, i)
		if err != nil {
			return err
		}
		switch verdict {
		case cellmerge.Collides, cellmerge.Omitted:
			row.Conflicts = append(row.Conflicts, model.Conflict{Kind: model.KindCell, Column: i})
			row.Merged[i] = r.Ours[i]
		case cellmerge.Reset:
			row.Merged[i] = r.Ours[i]
		case cellmerge.Repeated:
			again := r.Row()
			again.Theirs, again.Conflicts = r.Result, []model.Conflict{{Kind: model.KindCell, Column: i}}
			c.Repeated = append(c.Repeated, again)
		}
		if verdict == cellmerge.Collides {
			row.Theirs[i] = r.Result[i]
		}
		losesValue = losesValue || overwrites(verdict)
		c.hazards.NeedsReplay = c.hazards.NeedsReplay || verdict == cellmerge.Omitted
	}

	switch {
	case losesValue:
		return c.addOverwritten(row, r.Result)
	case len(row.Conflicts) > 0:
		return c.addOmitted(row, r.Result)
	case r.replayed:
		c.Rows = append(c.Rows, row)
	}
	return nil
}

// judgeCell returns the verdict about the i-th cell. It corrects that of package cellmerge where the overwritten value is no loss: an
// earlier step has copied it, or nobody on the target has edited the row.
func (c *statementComparer) judgeCell(r RowStates, i int) (cellmerge.Verdict, error) {
	if !r.onSource {
		return c.judgeCellOfExtraRow(r, i)
	}

	cell := c.cellOf(r, i)
	verdict := cellmerge.Decide(cell)
	if verdict == cellmerge.Agreed && c.isSum(r, i) {
		return cellmerge.Collides, nil
	}
	if overwrites(verdict) && c.clearsCopied(r, i) {
		cell.Replay.OursIsCopied = true
		verdict = cellmerge.Decide(cell)
	}

	switch verdict {
	case cellmerge.Agreed:
		c.ReplacesOther = true
	case cellmerge.Collides:
		isEdited, err := c.hasUnseenEdit(c.step, r, false)
		if err != nil || !isEdited {
			return cellmerge.Arrives, err // the value is one that the author has replaced before, as when a cherry-pick skips a step
		}
		c.Computes = c.Computes || cell.IsComputed
	case cellmerge.Added, cellmerge.Recomputed, cellmerge.Repeated:
		c.Computes = true
		c.Unlike = c.Unlike || !cellmerge.Alike(cell.Base, cell.Theirs, cell.Ours, cell.Replay.Result, 0)
	}
	return verdict, nil
}

// overwrites tells whether a replay with a verdict would replace a value of the target.
func overwrites(v cellmerge.Verdict) bool { return v == cellmerge.Collides || v == cellmerge.Reset }

// cellOf describes a cell of a row that the statement has changed on the source.
func (c *statementComparer) cellOf(r RowStates, i int) cellmerge.Cell {
	name := r.pair.NameOnSource(i)
	manner := r.pair.Manner(c.step, i)
	cell := cellmerge.Cell{Base: cellmerge.Absent{}, Theirs: r.Theirs[i], Ours: r.Ours[i], IsComputed: manner&tablepair.Computing != 0}
	if r.Base != nil {
		cell.Base = r.Base[i]
	} else if name == "" { // only the target has the column
		cell.Base = cell.Theirs
	}

	migrates := c.step.Unit.Migrates()
	cell.Replay = &cellmerge.Replay{
		Result:      r.Result[i],
		ReachesRow:  r.replayed,
		Assigns:     manner&tablepair.Assigning != 0,
		MayAssign:   cell.IsComputed && !migrates && c.sql.MayAssign(name),
		IsMigration: migrates,
		ReadsTime:   cell.IsComputed && c.sql.Mentions("@time"),
		FindsItsRow: !c.sql.HasSource && tablerow.Same(r.Theirs, r.Ours),
	}
	return cell
}

// clearsCopied tells whether the statement belongs to a conversion, and replaces a value that an earlier step has copied.
func (c *statementComparer) clearsCopied(r RowStates, i int) bool {
	return c.isConversion() && c.IsCarried(r.Row(), i)
}

// isConversion tells whether the statement is a backfill or a part of a migration, and so is meant for the target's rows too.
func (c *statementComparer) isConversion() bool { return c.sql.Sweeps() || c.step.Unit.Migrates() }

// judgeCellOfExtraRow is judgeCell for a row that only the replay changes, such as a new row of the target that matches the WHERE clause.
// Computing from its value or filling an empty cell loses nothing. Assigning a value, or deleting and inserting the row again, may.
func (c *statementComparer) judgeCellOfExtraRow(r RowStates, i int) (cellmerge.Verdict, error) {
	table := r.pair.There.Name
	manner := r.pair.Manner(c.step, i)
	computes, assigns := manner&tablepair.Computing != 0, manner&tablepair.Assigning != 0
	isOwnTable := slices.Contains(c.sql.Targets, aergosql.Fold(table)) // a cascade reaches the others
	if isOwnTable && assigns && computes {
		return c.judgeMixedCell(r, i)
	}

	reloads := c.sql.Reloads(table) && !c.sql.DerivesFrom(table)
	isBlind := !computes && (reloads || isOwnTable && assigns && r.Ours[i] != nil)
	return c.judgeAssignedCell(r, i, isBlind)
}

// judgeAssignedCell is judgeCellOfExtraRow for a column that the statements do not both assign and compute. isBlind tells that they disregard its
// present value. Writing back the value that the author has seen is a reset, and any other value collides.
func (c *statementComparer) judgeAssignedCell(r RowStates, i int, isBlind bool) (cellmerge.Verdict, error) {
	if !isBlind || sqlcontract.SameCell(r.Ours[i], r.Result[i]) || c.IsCarried(r.Row(), i) {
		return cellmerge.Recomputed, nil
	}
	atHead, err := c.Target.TableAtHead(r.pair.Contract, r.pair.Here.StoredAs())
	if atHead == nil || tablerow.CellOf(atHead, r.pair.Column(i)) < 0 { // the source has added the column, so the value is only its default
		return cellmerge.Recomputed, err
	}

	seen, err := c.Target.SeenRow(c.step.Block, r.Row())
	if seen != nil && sqlcontract.SameCell(seen[i], r.Result[i]) {
		return cellmerge.Reset, err
	}
	return cellmerge.Collides, err
}

// judgeMixedCell is judgeAssignedCell for a column that the statements both assign and compute, as in n = 0; n = n + 9. On the source they may
// have ended at the old value, which leaves no change.
func (c *statementComparer) judgeMixedCell(r RowStates, i int) (cellmerge.Verdict, error) {
	if sqlcontract.SameCell(r.Ours[i], r.Result[i]) || c.IsCarried(r.Row(), i) {
		return cellmerge.Recomputed, nil
	}
	seen, err := c.Target.SeenRow(c.step.Block, r.Row())
	if seen == nil || sqlcontract.SameCell(seen[i], r.Ours[i]) {
		return cellmerge.Recomputed, err
	}
	if c.isConversion() && !sqlcontract.SameCell(seen[i], r.Result[i]) {
		return cellmerge.Recomputed, nil
	}
	return cellmerge.Collides, nil
}

// addOverwritten adds a row in which the replay, whose result is replayed, would lose a value of the target.
func (c *statementComparer) addOverwritten(row tablerow.Row, replayed []any) error {
	isTroubled, err := c.addRow(row, replayed)
	c.Overwrites = c.Overwrites || isTroubled
	return err
}

// addOmitted adds a row whose change does not arrive. A merge by cell would bring it in spite of the statement's condition.
func (c *statementComparer) addOmitted(row tablerow.Row, replayed []any) error {
	c.hazards.NeedsReplay = c.hazards.NeedsReplay || row.Ours != nil || row.Base == nil
	_, err := c.addRow(row, replayed)
	return err
}

// addRow adds a row to the merged change. It is troubled if a conflict stays open, or if the result of the replay is not the merged row.
func (c *statementComparer) addRow(row tablerow.Row, replayed []any) (isTroubled bool, err error) {
	if row, err = c.withoutSettled(row); err != nil {
		return false, err
	}
	c.Rows = append(c.Rows, row)
	isTroubled = len(row.Conflicts) > 0 || !tablerow.Same(row.Merged, replayed)
	if isTroubled {
		c.Troubled = append(c.Troubled, row)
	}
	return isTroubled, nil
}
