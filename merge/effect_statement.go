package merge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/engine/statement"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A statement means its SQL: n = n - 1 subtracts from the target's value, and a backfill converts the target's rows. So its replay is right,
// except where it replaces a value that its author never saw, or no longer finds a row. This file finds these cells.

// statementJudge compares the replay of one adHoc step with its changes on the source.
type statementJudge struct {
	*judge
	*effect
	step *step
	text *statement.Text

	missing  []Row                      // rows that it has inserted only on the source
	inserted map[*sqlcontract.Table]int // number of rows that it inserts only here
	deleted  []Row                      // rows that it deletes with values that its author never saw

	displaced []rowStates // rows that it has inserted only on the source, and whose numbers the target has too
	upserted  []rowStates // rows that an upsert has written on the source, and that do not exist here

	missesUpdated map[*sqlcontract.Table]bool // it skips a row that it has updated on the source
}

func (j *judge) compareStatement(s *sqlcontract.Session, e *step, here []sqlcontract.RowChange) (*effect, error) {
	c := &statementJudge{judge: j, effect: &effect{here: here}, step: e, text: j.textOf(e), inserted: map[*sqlcontract.Table]int{}}
	c.missesUpdated, c.replay = map[*sqlcontract.Table]bool{}, factsOfReplay(s)
	c.rows, c.differing = make([]Row, 0, len(here)), make([]Row, 0, len(here))
	if err := j.eachRow(s, e, c.effect, true, c.compareRow); err != nil {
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
			c.otherKeys = true
			continue
		}
		c.unlike = true
		if c.text.Sweeps() { // it copies rows, and the target has deleted this one
			continue
		}
		if err := c.omit(inConflict(row, KindRow), nil); err != nil {
			return nil, err
		}
	}
	own := c.ownCarrier()
	for _, row := range c.deleted {
		if c.isMoved(row, own) {
			row.Merged = nil
			c.rows = append(c.rows, row)
			continue
		}
		if err := c.overwriteRow(row); err != nil {
			return nil, err
		}
	}

	otherParent, err := c.givesOtherParent(s)
	c.otherParent = c.otherParent || otherParent
	return c.effect, err
}

// compareDisplaced compares each displaced row with the one that has its number, unless the replay inserts it under another number.
func (c *statementJudge) compareDisplaced() error {
	if len(c.displaced) == 0 {
		return nil
	}
	arrived := rowCounts{}
	for _, row := range c.differing {
		if row.Ours == nil && row.Theirs == nil && row.Merged != nil {
			arrived[valuesDigest(row.Table, row.Merged)]++
		}
	}

	for _, r := range c.displaced {
		row := r.row()
		if digest := valuesDigest(row.Table, r.b); arrived[digest] > 0 && c.inserted[row.Table] > 0 {
			arrived[digest]--
			c.inserted[row.Table]--
			c.otherKeys, c.needsReplay = true, true
			continue
		}
		if err := c.compareCells(r, row); err != nil {
			return err
		}
	}
	return nil
}

// overwriteRow adds a row that the replay would delete, although the author of the statement has not seen all of its values.
func (c *statementJudge) overwriteRow(row Row) error {
	isShared, err := c.target.hasArrivedOnSource(c.step.Block, row)
	if err != nil {
		return err
	}
	if isShared && !c.rekeyed[string(row.Key)] { // both sides keep it, so there is nothing to ask
		c.needsReplay = true
		return c.overwrite(row, nil)
	}

	if err := c.noteReplacedRow(row); err != nil {
		return err
	}
	return c.overwrite(inConflict(row, KindRow), nil)
}

// ownCarrier returns the rows into which the statement itself may have moved the values of a row that it deletes.
func (c *statementJudge) ownCarrier() *carrier {
	rows := c.differing
	if len(c.deleted) > 0 && !c.text.CopiesValues() { // a new count can equal a deleted one by chance
		rows = slices.DeleteFunc(slices.Clone(rows), func(row Row) bool { return row.Ours != nil })
	}
	return &carrier{rows: [][]Row{rows}}
}

func (c *statementJudge) compareRow(r rowStates) error {
	row := r.row()
	c.missesMoved = c.missesMoved || r.isMoved && !r.replayed
	if r.replayed {
		result := row
		result.Merged = r.d
		c.differing = append(c.differing, result)
	} else if r.c != nil || !c.text.Sweeps() {
		c.skipsRows = true
	}
	if r.a != nil && r.b != nil && !r.replayed {
		c.missesUpdated[row.Table] = true
	}
	if !r.onSource {
		c.computes, c.unlike, c.otherRows, row.Theirs = true, true, true, r.d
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
		c.reusesKey = true
		return c.omit(inConflict(row, KindKey), r.d)
	case r.c != nil && r.d == nil:
		return c.compareDeletion(r, row)
	case r.c != nil && r.onSource && r.b == nil: // the row stays, although the source has deleted it
		return c.omit(inConflict(row, KindRow), r.d)
	case r.c != nil && r.a == nil && !r.replayed && hasIntegerKey(row.Table):
		c.displaced = append(c.displaced, r)
	case r.c != nil:
		return c.compareCells(r, row)
	case r.b != nil && r.d == nil && c.text.Upserts:
		c.upserted = append(c.upserted, r)
	default:
		return c.compareAbsent(r, row)
	}
	return nil
}

// compareAbsent is compareRow for a row that the target lacks.
func (c *statementJudge) compareAbsent(r rowStates, row Row) error {
	switch {
	case r.a != nil && r.b != nil && r.d == nil && c.text.Sweeps(): // it converts the rows that there are
	case r.a != nil && r.b != nil: // the target has deleted a row that the source has changed
		return c.omit(inConflict(row, KindRow), r.d)
	case r.d != nil:
		if !r.onSource {
			c.inserted[row.Table]++
		} else if !sameRow(r.b, r.d) {
			c.computes, c.unlike = true, true
		}
		row.Merged = r.d
		c.rows = append(c.rows, row)
	case r.b != nil:
		c.missing = append(c.missing, row)
	}
	return nil
}

// skipsReplacedRow tells whether the statement no longer finds a row that it has updated, because another row has got its number.
func (c *statementJudge) skipsReplacedRow(r rowStates) (bool, error) {
	if r.replayed || r.b == nil || !r.differsInUntouchedCell() || c.text.Sweeps() {
		return false, nil
	}
	return c.isReusedNumber(c.step, r)
}

// noteStranger notes a row that the statement reaches only because it has the number of a deleted row, or of one that has never arrived.
func (c *statementJudge) noteStranger(r rowStates) error {
	if c.stranger != nil || r.c == nil || !r.replayed || sameRow(r.a, r.c) || c.text.Sweeps() {
		return nil
	}
	_, key, err := tableOfRow(r.key)
	if err != nil || !slices.ContainsFunc(key, isNumber) {
		return err
	}

	var isOther bool
	switch {
	case !r.onSource:
		isOther, err = c.target.wasReused(c.step, r.key)
	case r.differsInUntouchedCell(), c.step.isSignedAgain && r.a != nil: // the guard finds most reused keys, but not in a rebuilt table
		isOther, err = c.isReusedNumber(c.step, r)
	default:
		isOther, err = c.meansOtherRow(c.step, r.key)
	}
	if isOther {
		c.stranger = []Row{inConflict(r.row(), KindKey)}
	}
	return err
}

func (c *statementJudge) compareDeletion(r rowStates, row Row) (err error) {
	c.otherParent = c.otherParent || r.isMoved && r.b != nil // the statement has missed it, and a cascade has not
	row.Theirs = nil
	isUnseen := !r.onSource || r.b != nil || r.isMoved
	if !isUnseen && !sameRow(r.a, r.c) {
		if isUnseen, err = c.contestsDeletion(c.step, r); err != nil {
			return err
		}
	}
	if isUnseen {
		c.deleted = append(c.deleted, row)
		return nil
	}
	row.Merged = nil
	c.rows = append(c.rows, row)
	return nil
}

// isMoved tells whether all unseen values of a deleted row have been copied: by an earlier step, or by this one, as when a key changes.
func (c *statementJudge) isMoved(row Row, own *carrier) bool {
	unseen := unseenCells(row)
	if len(unseen) == 0 {
		return c.isCarried(row, WholeRow)
	}
	namesCopiedColumns := c.text.Mentions("select") && c.step.newKeys[string(row.keyThere)] == nil
	isKept := func(i int) bool {
		mayCopy := !namesCopiedColumns || c.text.Reads(row.Table.Columns[row.Table.Values[i]].Name)
		return mayCopy && own.hasValue(row.Ours[i]) || c.isCarried(row, i) && c.copiesToOtherRows()
	}
	return !slices.ContainsFunc(unseen, func(i int) bool { return !isKept(i) })
}

func (c *statementJudge) compareCells(r rowStates, row Row) error {
	row.Theirs, row.Merged = slices.Clone(row.Theirs), slices.Clone(r.d)
	overwrites := false
	for i := range r.c {
		verdict, err := c.judgeCell(r, i)
		if err != nil {
			return err
		}
		switch verdict {
		case cellOverwritten, cellOmitted:
			row.Conflicts = append(row.Conflicts, Conflict{Kind: KindCell, Column: i})
			row.Merged[i] = r.c[i]
		case cellReset:
			row.Merged[i] = r.c[i]
		case cellRepeated:
			again := r.row()
			again.Theirs, again.Conflicts = r.d, []Conflict{{Kind: KindCell, Column: i}}
			c.repeated = append(c.repeated, again)
		}
		if verdict == cellOverwritten {
			row.Theirs[i] = r.d[i]
		}
		overwrites = overwrites || verdict == cellOverwritten || verdict == cellReset
		c.needsReplay = c.needsReplay || verdict == cellOmitted
	}

	switch {
	case overwrites:
		return c.overwrite(row, r.d)
	case len(row.Conflicts) > 0:
		return c.omit(row, r.d)
	case r.replayed:
		c.rows = append(c.rows, row)
	}
	return nil
}

type cellVerdict int

const (
	cellRight       cellVerdict = iota
	cellOverwritten             // both sides have set it
	cellReset                   // the statement writes back the old value, as an ORM does for the columns that have not changed
	cellOmitted                 // the change does not arrive
	cellRepeated                // both sides have the same computed value, and the statement changes it again
)

func (c *statementJudge) judgeCell(r rowStates, i int) (cellVerdict, error) {
	name := r.pair.nameOnSource(i)
	manner := c.mannerOf(c.step, r.pair, i)
	computes, assigns := manner&computing != 0, manner&assigning != 0
	present, result := r.c[i], r.d[i]
	if !r.onSource {
		reloads := c.text.Reloads(r.pair.there.Name) && !c.text.DerivesFrom(r.pair.there.Name)
		isOwnTable := slices.Contains(c.text.Targets, aergosql.Fold(r.pair.there.Name)) // a cascade reaches the others
		if isOwnTable && assigns && computes {
			return c.judgeRecountedCell(r, i)
		}
		isBlind := !computes && (reloads || isOwnTable && assigns && present != nil)
		return c.judgeReachedCell(r, i, isBlind)
	}

	var before, after any = absent{}, r.b[i]
	if r.a != nil {
		before = r.a[i]
	} else if name == "" {
		before = after
	}
	changedThere, changedHere := !equal(before, after), !equal(present, result)

	switch {
	case !changedHere && !changedThere, equal(before, present) && equal(after, result):
		return cellRight, nil
	case !changedHere && equal(after, present):
		if _, isNumber := sqlvalue.Exact(present); computes && isNumber { // two sales, of which this one finds nothing left
			return cellOmitted, nil
		}
		return cellRight, nil
	case !changedHere && !(computes && r.replayed):
		return cellOmitted, nil
	}

	mayAssign := assigns || !computes || c.text.MayAssign(name) && !c.step.unit.migrates()
	isBlind := equal(after, result) && mayAssign || assigns && !computes || overwritesField(before, after, present, result)
	if changedHere && isBlind && !equal(before, present) && !c.clearsCopied(r, i) {
		hasResultAlready := changedThere && !computes && sameRow(r.b, r.c) // as when both sides have swapped two cells
		if !changedThere && equal(after, result) || hasResultAlready && !c.text.HasSource() {
			return cellReset, nil
		}
		if edited, err := c.hasUnseenEdit(c.step, r, false); err != nil || !edited {
			return cellRight, err // the value is one that the author has replaced before, as when a cherry-pick skips a step
		}
		c.computes = c.computes || computes
		return cellOverwritten, nil
	}

	adds := new(comparison).alike(before, after, present, result)
	c.computes, c.unlike = true, c.unlike || !adds
	if changedThere && changedHere && equal(after, present) && (c.step.unit.migrates() || !adds && computes && !c.text.Mentions("@time")) {
		return cellRepeated, nil
	}
	return cellRight, nil
}

// clearsCopied tells whether the statement belongs to a conversion, and replaces a value that an earlier step has copied.
func (c *statementJudge) clearsCopied(r rowStates, i int) bool {
	return (c.text.Sweeps() || c.step.unit.migrates()) && c.isCarried(r.row(), i)
}

// judgeReachedCell judges a cell of a row that the statement did not change on the source.
func (c *statementJudge) judgeReachedCell(r rowStates, i int, isBlind bool) (cellVerdict, error) {
	if !isBlind || equalCell(r.c[i], r.d[i]) || c.isCarried(r.row(), i) {
		return cellRight, nil
	}
	atHead, err := c.target.tableAtHead(r.pair.contract, r.pair.here.StoredAs())
	if atHead == nil || cellOf(atHead, r.pair.column(i)) < 0 { // the source has added the column, so the value is only its default
		return cellRight, err
	}

	seen, err := c.target.seenRow(c.step.Block, r.row())
	if seen != nil && equalCell(seen[i], r.d[i]) {
		return cellReset, err
	}
	return cellOverwritten, err
}

// judgeRecountedCell is judgeReachedCell for a column that the statements both assign and compute, as in n = 0; n = n + 9. On the source they may
// have ended at the old value, which leaves no change.
func (c *statementJudge) judgeRecountedCell(r rowStates, i int) (cellVerdict, error) {
	if equalCell(r.c[i], r.d[i]) || c.isCarried(r.row(), i) {
		return cellRight, nil
	}
	seen, err := c.target.seenRow(c.step.Block, r.row())
	if seen == nil || equalCell(seen[i], r.c[i]) {
		return cellRight, err
	}
	converts := c.text.Sweeps() || c.step.unit.migrates()
	if converts && !equalCell(seen[i], r.d[i]) {
		return cellRight, nil
	}
	return cellOverwritten, nil
}

// overwrite adds a row in which the replay, whose result is replayed, would lose a value of the target.
func (c *statementJudge) overwrite(row Row, replayed []any) error {
	isTroubled, err := c.addRow(row, replayed)
	c.overwrites = c.overwrites || isTroubled
	return err
}

// omit adds a row whose change does not arrive. A merge by cell would bring it in spite of the statement's condition.
func (c *statementJudge) omit(row Row, replayed []any) error {
	c.needsReplay = c.needsReplay || row.Ours != nil || row.Base == nil
	_, err := c.addRow(row, replayed)
	return err
}

func (c *statementJudge) addRow(row Row, replayed []any) (isTroubled bool, err error) {
	if row, err = c.withoutSettled(row); err != nil {
		return false, err
	}
	c.rows = append(c.rows, row)
	if isTroubled = len(row.Conflicts) > 0 || !sameRow(row.Merged, replayed); isTroubled {
		c.troubled = append(c.troubled, row)
	}
	return isTroubled, nil
}
