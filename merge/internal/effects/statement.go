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

// A statement means its SQL: n = n - 1 subtracts from the target's value, and a backfill converts the target's rows. So its replay is right,
// except where it replaces a value that its author never saw, or no longer finds a row. This file finds these cells.

// statementComparer compares the replay of one AdHoc step with its changes on the source.
type statementComparer struct {
	*Comparer
	*Effect
	step *incoming.Step
	text *sqltype.Usage

	missing  []tablerow.Row             // rows that it has inserted only on the source
	inserted map[*sqlcontract.Table]int // number of rows that it inserts only here
	deleted  []tablerow.Row             // rows that it deletes with values that its author never saw

	displaced []RowStates // rows that it has inserted only on the source, and whose numbers the target has too
	upserted  []RowStates // rows that an upsert has written on the source, and that do not exist here

	missesUpdated map[*sqlcontract.Table]bool // it skips a row that it has updated on the source
}

// CompareStatement is Compare for SQL, even if its changes are the same as on the source.
func (comp *Comparer) CompareStatement(s *sqlcontract.Session, e *incoming.Step, here []sqlcontract.RowChange) (*Effect, error) {
	c := &statementComparer{Comparer: comp, Effect: &Effect{Here: here}, step: e, text: e.SQL(), inserted: map[*sqlcontract.Table]int{}}
	c.missesUpdated, c.Replay = map[*sqlcontract.Table]bool{}, facts.OfLast(s)
	c.Rows, c.Differing = make([]tablerow.Row, 0, len(here)), make([]tablerow.Row, 0, len(here))
	if err := comp.EachRow(s, e, c.Effect, true, c.compareRow); err != nil {
		return nil, err
	}
	if err := c.compareUpserted(); err != nil {
		return nil, err
	}
	if err := c.compareDisplaced(); err != nil {
		return nil, err
	}
	c.dropSubstitutes()

	for _, row := range c.missing {
		if c.inserted[row.Table] > 0 { // it has another key here, as with max(id) + 1
			c.inserted[row.Table]--
			c.OtherKeys = true
			continue
		}
		c.Unlike = true
		if c.text.Sweeps() { // it copies rows, and the target has deleted this one
			continue
		}
		if err := c.omit(tablerow.InConflict(row, model.KindRow), nil); err != nil {
			return nil, err
		}
	}
	own := c.ownCarrier()
	for _, row := range c.deleted {
		if c.isMoved(row, own) {
			row.Merged = nil
			c.Rows = append(c.Rows, row)
			continue
		}
		if err := c.overwriteRow(row); err != nil {
			return nil, err
		}
	}

	otherParent, err := c.givesOtherParent(s)
	c.OtherParent = c.OtherParent || otherParent
	return c.Effect, err
}

// compareDisplaced compares each displaced row with the one that has its number, unless the replay inserts it under another number.
func (c *statementComparer) compareDisplaced() error {
	if len(c.displaced) == 0 {
		return nil
	}
	arrived := tablerow.Counts{}
	for _, row := range c.Differing {
		if row.Ours == nil && row.Theirs == nil && row.Merged != nil {
			arrived[tablerow.Digest(row.Table, row.Merged)]++
		}
	}

	for _, r := range c.displaced {
		row := r.Row()
		if digest := tablerow.Digest(row.Table, r.Theirs); arrived[digest] > 0 && c.inserted[row.Table] > 0 {
			arrived[digest]--
			c.inserted[row.Table]--
			c.OtherKeys, c.NeedsReplay = true, true
			continue
		}
		if err := c.compareCells(r, row); err != nil {
			return err
		}
	}
	return nil
}

// overwriteRow adds a row that the replay would delete, although the author of the statement has not seen all of its values.
func (c *statementComparer) overwriteRow(row tablerow.Row) error {
	isShared, err := c.Target.HasArrivedOnSource(c.step.Block, row)
	if err != nil {
		return err
	}
	if isShared && !c.rekeyed[string(row.Key)] { // both sides keep it, so there is nothing to ask
		c.NeedsReplay = true
		return c.overwrite(row, nil)
	}

	if err := c.noteReplacedRow(row); err != nil {
		return err
	}
	return c.overwrite(tablerow.InConflict(row, model.KindRow), nil)
}

// ownCarrier returns the rows into which the statement itself may have moved the values of a row that it deletes.
func (c *statementComparer) ownCarrier() *carrier {
	rows := c.Differing
	if len(c.deleted) > 0 && !c.text.CopiesValues() { // a new count can equal a deleted one by chance
		rows = slices.DeleteFunc(slices.Clone(rows), func(row tablerow.Row) bool { return row.Ours != nil })
	}
	return &carrier{rows: [][]tablerow.Row{rows}}
}

func (c *statementComparer) compareRow(r RowStates) error {
	row := r.Row()
	c.MissesMoved = c.MissesMoved || r.isMoved && !r.replayed
	if r.replayed {
		result := row
		result.Merged = r.Result
		c.Differing = append(c.Differing, result)
	} else if r.Ours != nil || !c.text.Sweeps() {
		c.SkipsRows = true
	}
	if r.Base != nil && r.Theirs != nil && !r.replayed {
		c.missesUpdated[row.Table] = true
	}
	if !r.onSource {
		c.Computes, c.Unlike, c.OtherRows, row.Theirs = true, true, true, r.Result
		written := cmp.Or(c.Replay.Before(r.Key), c.Replay.After(r.Key))
		isIndirect := written != nil && written.IsIndirect()
		c.ReachesUnseen = c.ReachesUnseen || !isIndirect && !c.formerKeys[string(r.Key)]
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

	switch {
	case isReplaced:
		c.ReusesKey = true
		return c.omit(tablerow.InConflict(row, model.KindKey), r.Result)
	case r.Ours != nil && r.Result == nil:
		return c.compareDeletion(r, row)
	case r.Ours != nil && r.onSource && r.Theirs == nil: // the row stays, although the source has deleted it
		return c.omit(tablerow.InConflict(row, model.KindRow), r.Result)
	case r.Ours != nil && r.Base == nil && !r.replayed && tablerow.HasIntegerKey(row.Table):
		c.displaced = append(c.displaced, r)
	case r.Ours != nil:
		return c.compareCells(r, row)
	case r.Theirs != nil && r.Result == nil && c.text.Upserts:
		c.upserted = append(c.upserted, r)
	default:
		return c.compareAbsent(r, row)
	}
	return nil
}

// compareAbsent is compareRow for a row that the target lacks.
func (c *statementComparer) compareAbsent(r RowStates, row tablerow.Row) error {
	switch {
	case r.Base != nil && r.Theirs != nil && r.Result == nil && c.text.Sweeps(): // it converts the rows that there are
	case r.Base != nil && r.Theirs != nil: // the target has deleted a row that the source has changed
		return c.omit(tablerow.InConflict(row, model.KindRow), r.Result)
	case r.Result != nil:
		if !r.onSource {
			c.inserted[row.Table]++
		} else if !tablerow.Same(r.Theirs, r.Result) {
			c.Computes, c.Unlike = true, true
		}
		row.Merged = r.Result
		c.Rows = append(c.Rows, row)
	case r.Theirs != nil:
		c.missing = append(c.missing, row)
	}
	return nil
}

// skipsReplacedRow tells whether the statement no longer finds a row that it has updated, because another row has got its number.
func (c *statementComparer) skipsReplacedRow(r RowStates) (bool, error) {
	if r.replayed || r.Theirs == nil || !r.differsInUntouchedCell() || c.text.Sweeps() {
		return false, nil
	}
	return c.isReusedNumber(c.step, r)
}

// noteStranger notes a row that the statement reaches only because it has the number of a deleted row, or of one that has never arrived.
func (c *statementComparer) noteStranger(r RowStates) error {
	if c.Stranger != nil || r.isMoved || r.Ours == nil || !r.replayed || tablerow.Same(r.Base, r.Ours) || c.text.Sweeps() {
		return nil
	}
	_, key, err := tablerow.SplitKey(r.Key)
	if err != nil || !slices.ContainsFunc(key, tablerow.IsNumber) {
		return err
	}

	var isOther bool
	switch {
	case !r.onSource:
		isOther, err = c.Target.WasReused(c.step.ID, c.step.Block, r.Key)
	case r.differsInUntouchedCell(), c.decided.SignsAgain[c.step] && r.Base != nil: // the guard finds most reused keys, but not in a rebuilt table
		isOther, err = c.isReusedNumber(c.step, r)
	default:
		isOther, err = c.meansOtherRow(c.step, r.Key)
	}
	if isOther {
		c.Stranger = []tablerow.Row{tablerow.InConflict(r.Row(), model.KindKey)}
	}
	return err
}

func (c *statementComparer) compareDeletion(r RowStates, row tablerow.Row) (err error) {
	c.OtherParent = c.OtherParent || r.isMoved && r.Theirs != nil // the statement has missed it, and a cascade has not
	row.Theirs = nil
	isUnseen := !r.onSource || r.Theirs != nil || r.isMoved
	if !isUnseen && !tablerow.Same(r.Base, r.Ours) {
		if isUnseen, err = c.contestsDeletion(c.step, r); err != nil {
			return err
		}
	}
	if isUnseen {
		c.deleted = append(c.deleted, row)
		return nil
	}
	row.Merged = nil
	c.Rows = append(c.Rows, row)
	return nil
}

// isMoved tells whether all unseen values of a deleted row have been copied: by an earlier step, or by this one, as when a key changes.
func (c *statementComparer) isMoved(row tablerow.Row, own *carrier) bool {
	unseen := tablerow.UnseenCells(row)
	if len(unseen) == 0 {
		return c.IsCarried(row, model.WholeRow)
	}
	namesCopiedColumns := c.text.HasSource && c.newKeys[c.step][string(row.KeyThere)] == nil
	isKept := func(i int) bool {
		mayCopy := !namesCopiedColumns || c.text.Reads(row.Table.Columns[row.Table.Values[i]].Name)
		return mayCopy && own.hasValue(row.Ours[i]) || c.IsCarried(row, i) && c.copiesToOtherRows()
	}
	return !slices.ContainsFunc(unseen, func(i int) bool { return !isKept(i) })
}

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
		c.NeedsReplay = c.NeedsReplay || verdict == cellmerge.Omitted
	}

	switch {
	case losesValue:
		return c.overwrite(row, r.Result)
	case len(row.Conflicts) > 0:
		return c.omit(row, r.Result)
	case r.replayed:
		c.Rows = append(c.Rows, row)
	}
	return nil
}

// judgeCell returns the verdict about a cell of a row that exists before and after the replay.
func (c *statementComparer) judgeCell(r RowStates, i int) (cellmerge.Verdict, error) {
	if !r.onSource {
		return c.judgeOtherCell(r, i)
	}

	cell := c.cellOf(r, i)
	verdict := cellmerge.Decide(cell)
	if overwrites(verdict) && c.clearsCopied(r, i) {
		cell.Replay.OursIsCopied = true
		verdict = cellmerge.Decide(cell)
	}

	switch verdict {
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
		MayAssign:   cell.IsComputed && !migrates && c.text.MayAssign(name),
		IsMigration: migrates,
		ReadsTime:   cell.IsComputed && c.text.Mentions("@time"),
		FindsItsRow: !c.text.HasSource && tablerow.Same(r.Theirs, r.Ours),
	}
	return cell
}

// judgeOtherCell is judgeCell for a row that the statement did not change on the source.
func (c *statementComparer) judgeOtherCell(r RowStates, i int) (cellmerge.Verdict, error) {
	table := r.pair.There.Name
	manner := r.pair.Manner(c.step, i)
	computes, assigns := manner&tablepair.Computing != 0, manner&tablepair.Assigning != 0
	isOwnTable := slices.Contains(c.text.Targets, aergosql.Fold(table)) // a cascade reaches the others
	if isOwnTable && assigns && computes {
		return c.judgeRecountedCell(r, i)
	}

	reloads := c.text.Reloads(table) && !c.text.DerivesFrom(table)
	isBlind := !computes && (reloads || isOwnTable && assigns && r.Ours[i] != nil)
	return c.judgeReachedCell(r, i, isBlind)
}

// clearsCopied tells whether the statement belongs to a conversion, and replaces a value that an earlier step has copied.
func (c *statementComparer) clearsCopied(r RowStates, i int) bool {
	return (c.text.Sweeps() || c.step.Unit.Migrates()) && c.IsCarried(r.Row(), i)
}

// judgeReachedCell is judgeOtherCell for a column that the statements either assign or compute. isBlind tells that they disregard its value.
func (c *statementComparer) judgeReachedCell(r RowStates, i int, isBlind bool) (cellmerge.Verdict, error) {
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

// judgeRecountedCell is judgeReachedCell for a column that the statements both assign and compute, as in n = 0; n = n + 9. On the source they may
// have ended at the old value, which leaves no change.
func (c *statementComparer) judgeRecountedCell(r RowStates, i int) (cellmerge.Verdict, error) {
	if sqlcontract.SameCell(r.Ours[i], r.Result[i]) || c.IsCarried(r.Row(), i) {
		return cellmerge.Recomputed, nil
	}
	seen, err := c.Target.SeenRow(c.step.Block, r.Row())
	if seen == nil || sqlcontract.SameCell(seen[i], r.Ours[i]) {
		return cellmerge.Recomputed, err
	}
	converts := c.text.Sweeps() || c.step.Unit.Migrates()
	if converts && !sqlcontract.SameCell(seen[i], r.Result[i]) {
		return cellmerge.Recomputed, nil
	}
	return cellmerge.Collides, nil
}

// overwrite adds a row in which the replay, whose result is replayed, would lose a value of the target.
func (c *statementComparer) overwrite(row tablerow.Row, replayed []any) error {
	isTroubled, err := c.addRow(row, replayed)
	c.Overwrites = c.Overwrites || isTroubled
	return err
}

// omit adds a row whose change does not arrive. A merge by cell would bring it in spite of the statement's condition.
func (c *statementComparer) omit(row tablerow.Row, replayed []any) error {
	c.NeedsReplay = c.NeedsReplay || row.Ours != nil || row.Base == nil
	_, err := c.addRow(row, replayed)
	return err
}

func (c *statementComparer) addRow(row tablerow.Row, replayed []any) (isTroubled bool, err error) {
	if row, err = c.withoutSettled(row); err != nil {
		return false, err
	}
	c.Rows = append(c.Rows, row)
	if isTroubled = len(row.Conflicts) > 0 || !tablerow.Same(row.Merged, replayed); isTroubled {
		c.Troubled = append(c.Troubled, row)
	}
	return isTroubled, nil
}
