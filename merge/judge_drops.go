package merge

import (
	"fmt"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/engine/statement"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A deploy may drop the values that its author has seen, and those that a replayed step has carried to another place. This file finds the
// others.

// A drop is a table or a column that a deploy removes.
type drop struct {
	contract string
	table    *sqlcontract.Table  // as it was before
	column   *sqlcontract.Column // nil for the whole table
}

func (d drop) String() string {
	if d.column == nil {
		return "the table " + d.contract + "." + d.table.Name
	}
	return "the column " + d.contract + "." + d.table.Name + "." + d.column.Name
}

// judgeDeploy judges a deploy that has run and made these changes.
func (j *judge) judgeDeploy(s *sqlcontract.Session, e *step, here []sqlcontract.RowChange) error {
	before, after, err := versionsAround(s, here)
	if err != nil {
		return err
	}
	if after == nil || before != nil && before.Code == after.Code {
		return j.noteNeedlessDeploy(e)
	}
	if e.unit.changesCode = true; e.unit.changed == nil {
		e.unit.changed = e
	}
	if before == nil {
		return nil
	}

	e.isPlain = len(newMigrations(before, after)) == 0
	j.hasMigrated = j.hasMigrated || !e.isPlain
	if !e.isPlain {
		if err := j.judgeRetyped(s, e); err != nil {
			return err
		}
	}
	if err := j.judgeRedirected(e, keyChange{s, before, after, here}); err != nil {
		return err
	}
	migration := newMigration(before, after)
	deleted, err := deletedRows(here)
	if err != nil {
		return err
	}
	for _, d := range dropsOf(before, after, migration, deleted) {
		if reader := j.missed.readerOf(d); reader != nil {
			j.addDependent(e, reader, "drops "+d.String())
			continue
		}
		if err := j.judgeDrop(s, e, d, migration, deleted[d.table.StoredAs()]); err != nil {
			return err
		}
	}
	return nil
}

// noteNeedlessDeploy notes whether a deploy that changes nothing here has changed its contract on the source. If not, a merge has
// brought it there, and somebody has accepted that its migration runs again.
func (j *judge) noteNeedlessDeploy(e *step) error {
	if !e.unit.migrates() {
		return nil
	}
	there, err := j.changesOnSource(e)
	if err != nil {
		return err
	}
	_, hasDeployed, err := sqlcontract.DeploymentIn(there)
	e.unit.isAcceptedRepeat = !hasDeployed
	return err
}

// versionsAround returns a contract before and after the last deploy of a session. before is nil for a new contract, and both are nil if the
// deploy has changed nothing.
func versionsAround(s *sqlcontract.Session, changes []sqlcontract.RowChange) (before, after *sqlcontract.Contract, err error) {
	d, ok, err := sqlcontract.DeploymentIn(changes)
	if err != nil || !ok {
		return nil, nil, err
	}
	if d.Before > 0 {
		if before, err = s.Deployed(d.Contract, d.Before); err != nil {
			return nil, nil, err
		}
	}
	after, err = contractIn(s, d.Contract)
	return before, after, err
}

// newMigrations returns the MIGRATION blocks that only the later of two versions has.
func newMigrations(earlier, later *sqlcontract.Contract) []statement.Migration {
	known := statement.Migrations(earlier.Source)
	return slices.DeleteFunc(statement.Migrations(later.Source), func(m statement.Migration) bool {
		return slices.ContainsFunc(known, func(k statement.Migration) bool { return k.From == m.From && k.SQL == m.SQL })
	})
}

// newMigration returns the statements of all these blocks.
func newMigration(earlier, later *sqlcontract.Contract) *statement.Text {
	sql := ""
	for _, m := range newMigrations(earlier, later) {
		sql += m.SQL
	}
	return statement.Parse(sql)
}

// deletedRows returns the state keys of the rows that changes delete, by the stored name of their table.
func deletedRows(changes []sqlcontract.RowChange) (map[string]map[string]bool, error) {
	deleted := map[string]map[string]bool{}
	for _, c := range changes {
		if len(c.New) > 0 || !isData(c.Key) {
			continue
		}
		_, table, _, err := sqlcontract.RowKey(c.Key)
		if err != nil {
			return nil, err
		}
		if deleted[table] == nil {
			deleted[table] = map[string]bool{}
		}
		deleted[table][string(c.Key)] = true
	}
	return deleted, nil
}

func dropsOf(before, after *sqlcontract.Contract, migration *statement.Text, deleted map[string]map[string]bool) []drop {
	var drops []drop
	for _, t := range before.Tables {
		next := after.TableStoredAs(t.StoredAs())
		startsEmpty := len(deleted[t.StoredAs()]) > 0 && !migration.Mentions(t.Name)
		if next == nil || startsEmpty {
			drops = append(drops, drop{contract: before.Name, table: t})
			continue
		}
		for _, at := range t.Values {
			if kept, _ := findStored(after, storedColumn{before.Name, t.StoredAs(), t.Columns[at].StoredAs()}); kept == nil {
				drops = append(drops, drop{before.Name, t, &t.Columns[at]})
			}
		}
	}
	return drops
}

// judgeDrop finds the unseen values that a drop loses. deleted has the rows of its table that the deploy deletes.
func (j *judge) judgeDrop(s *sqlcontract.Session, e *step, d drop, migration *statement.Text, deleted map[string]bool) error {
	var lost []Row
	counted := map[string]bool{}
	check := func(row Row, isCopy bool) error {
		conflict, loses := j.lossIn(row, d, migration)
		if !loses || counted[string(row.Key)] {
			return nil
		}
		exists, err := s.HasRow(row.Key)
		if err != nil || !exists && !deleted[string(row.Key)] { // an earlier step has deleted the row, and was judged for that
			return err
		}
		if settled, err := j.target.isSettled(row, conflict); err != nil || settled {
			return err
		}
		if edited, err := j.target.isEdited(e.Block, false, row.Key); err != nil || !edited && !isCopy {
			return err
		}
		if counted[string(row.Key)] = true; len(lost) < listedRows {
			row.Conflicts = []Conflict{conflict}
			lost = append(lost, row)
		}
		return nil
	}

	var gone []Row // deleted by the target
	err := j.target.eachUnseenRow(e.Block, d.contract, d.table.StoredAs(), func(row Row) error {
		if row.Ours != nil {
			return check(row, false)
		}
		if d.column == nil && !deleted[string(row.Key)] {
			gone = append(gone, row)
		}
		return nil
	})
	if err != nil {
		return err
	}
	if err := j.judgeRevived(s, e, d, gone); err != nil {
		return err
	}
	copies := j.copiesIn(d.contract, d.table)
	for _, key := range slices.Sorted(maps.Keys(copies)) {
		if err := check(copies[key].withLayout(d.table), true); err != nil {
			return err
		}
	}

	if len(counted) > 0 {
		text := fmt.Sprintf("would drop %s, but its author never saw the values that %s has in %s", d, j.terms.Target, aergosql.Plural(len(counted), "row"))
		j.add(e, Finding{Kind: Dropped, Text: text, Rows: lost})
	}
	return nil
}

// judgeRevived finds deleted rows of a dropped table in the table that takes its place. A rebuild brings them back if it was signed as rows.
func (j *judge) judgeRevived(s *sqlcontract.Session, e *step, d drop, gone []Row) error {
	if len(gone) == 0 {
		return nil
	}
	after, err := contractIn(s, d.contract)
	if err != nil {
		return err
	}
	pair := tablePair{contract: d.contract, there: d.table, here: namesakeOf(after, d.table)}
	if pair.here == nil {
		return nil
	}

	var revived []Row
	for _, row := range gone {
		key, err := pair.keyHere(row.Key)
		if err != nil {
			return err
		}
		exists, err := s.HasRow(key)
		if err != nil {
			return err
		}
		if exists {
			row.Theirs = row.Base
			revived = append(revived, inConflict(row, KindRow))
		}
	}
	if len(revived) > 0 {
		text := fmt.Sprintf("would replace %s by one with %s that %s has deleted", d, aergosql.Plural(len(revived), "row"), j.terms.Target)
		j.add(e, Finding{Kind: Dropped, Text: text, Rows: revived})
	}
	return nil
}

// emptiedByCell finds a cell that a merge by cell would empty because the source has dropped its column, although the target keeps that.
func (j *judge) emptiedByCell(rows []Row) ([]Finding, error) {
	dropped := map[*sqlcontract.Table][]int{}
	for _, row := range rows {
		cells, known := dropped[row.Table]
		if !known {
			var err error
			if cells, err = j.droppedOnSource(row); err != nil {
				return nil, err
			}
			dropped[row.Table] = cells
		}

		for _, i := range cells {
			if row.Ours != nil && row.Merged != nil && !equalCell(row.Ours[i], row.Merged[i]) {
				column := drop{row.Contract, row.Table, &row.Table.Columns[row.Table.Values[i]]}
				return []Finding{{Kind: Dropped, Text: "the merge would empty cells of " + column.String() + ", whose drop is excluded", Rows: []Row{row}}}, nil
			}
		}
	}
	return nil, nil
}

// droppedOnSource returns the cells of a row whose columns the source has seen, and does not have.
func (j *judge) droppedOnSource(row Row) ([]int, error) {
	there, err := j.target.tableOnSource(row)
	if there == nil {
		return nil, err
	}
	seen, _, err := j.target.states(j.target.source)
	if err != nil {
		return nil, err
	}
	before, err := j.tableIn(seen.Root(), row.Contract, row.Table.StoredAs())
	if before == nil {
		return nil, err
	}

	var cells []int
	for i, at := range row.Table.Values {
		if column := row.Table.Columns[at]; cellOf(before, column) >= 0 && cellOf(there, column) < 0 {
			cells = append(cells, i)
		}
	}
	return cells, nil
}

// lossIn tells whether a drop loses an unseen value of a row of the target's head.
func (j *judge) lossIn(row Row, d drop, migration *statement.Text) (conflict Conflict, loses bool) {
	isLost := func(i int) bool {
		name := row.Table.Columns[row.Table.Values[i]].Name
		migrates := migration.Mentions(row.Table.Name) && (migration.Mentions(name) || migration.Reads(name))
		return !j.isCarried(row, i) && !migrates
	}
	unseen := unseenCells(row)
	if d.column != nil {
		i := cellOf(row.Table, *d.column)
		return Conflict{Kind: KindCell, Column: i}, slices.Contains(unseen, i) && isLost(i)
	}
	isLostRow := row.Base == nil && row.Ours != nil && !j.isCarried(row, WholeRow) && !migration.Mentions(row.Table.Name)
	return Conflict{Kind: KindRow, Column: WholeRow}, isLostRow || slices.ContainsFunc(unseen, isLost)
}

// unseenCells returns the cells in which Ours has a value that Base lacks, and that is not just the default of a new row.
func unseenCells(row Row) []int {
	var cells []int
	for i, cell := range row.Ours {
		seen := row.Table.Columns[row.Table.Values[i]].Default
		if row.Base != nil {
			seen = row.Base[i]
		}
		if cell != nil && !equalCell(cell, seen) {
			cells = append(cells, i)
		}
	}
	return cells
}

// A carrier has what the replays of one statement may have copied from the target's rows to another place.
type carrier struct {
	rows         [][]Row         // effect.differing of each replay; index moves them into the following sets
	keys, values map[string]bool // their primary keys and their new cells
	inserted     map[string]bool // the state keys of the rows that its last replay has inserted
}

type carrierName struct {
	contract string
	text     *statement.Text
}

func (j *judge) addCarrier(name carrierName, rows []Row) {
	if len(rows) == 0 || !name.text.CopiesValues() {
		return
	}
	if j.carriers[name] == nil {
		j.carriers[name] = &carrier{}
	}
	c := j.carriers[name]
	c.rows, c.inserted = append(c.rows, rows), map[string]bool{}
	j.newCopies = append(j.newCopies, rows)

	for _, row := range rows {
		if row.Ours == nil {
			c.inserted[string(row.Key)] = true
		}
	}
}

// copiesIn returns the rows of a table into which carriers have written, by state key. Most merges never ask.
func (j *judge) copiesIn(contract string, t *sqlcontract.Table) map[string]Row {
	for _, row := range slices.Concat(j.newCopies...) {
		table := storedColumn{contract: row.Contract, table: row.Table.StoredAs()}
		if j.copied[table] == nil {
			j.copied[table] = map[string]Row{}
		}
		j.copied[table][string(row.Key)] = copiedCells(row, j.copied[table][string(row.Key)])
	}
	j.newCopies = nil
	return j.copied[storedColumn{contract: contract, table: t.StoredAs()}]
}

// copiedCells returns the row that a carrier has written, as a change from Base to Ours in the cells that are not as on the source. earlier is
// the result for the same row after an earlier carrier, or empty.
func copiedCells(written, earlier Row) Row {
	row := Row{Key: written.Key, Contract: written.Contract, Table: written.Table, Ours: written.Merged}
	if written.Ours == nil || written.Merged == nil {
		row.Base = written.Theirs // nil if the source did not insert it
		return row
	}

	row.Base = slices.Clone(written.Merged)
	for i, cell := range written.Merged {
		isOwn := written.Base == nil || written.Theirs == nil || !equalCell(written.Theirs[i], cell)
		if isOwn && !equalCell(written.Ours[i], cell) {
			row.Base[i] = nil
		}
	}
	if earlier.Table != nil {
		for _, i := range unseenCells(earlier.withLayout(row.Table)) {
			row.Base[i] = nil
		}
	}
	return row
}

// withLayout returns Base and Ours of a row in the columns of a later version of its table.
func (r Row) withLayout(t *sqlcontract.Table) Row {
	place := func(cells []any) []any {
		if cells == nil {
			return nil
		}
		placed := make([]any, len(t.Values))
		for i, at := range t.Values {
			if from := cellOf(r.Table, t.Columns[at]); from >= 0 {
				placed[i] = cells[from]
			}
		}
		return placed
	}
	return Row{Key: r.Key, Contract: r.Contract, Table: t, Base: place(r.Base), Ours: place(r.Ours)}
}

// isCarried tells whether an earlier step has copied a cell of a row, or with WholeRow the row. Such a step reads the column, and has either
// written a row with the same primary key in another way than on the source, or written this very value.
func (j *judge) isCarried(row Row, i int) bool {
	for by, c := range j.carriers {
		isTheCopy := c.inserted[string(row.Key)]
		if isTheCopy || by.contract != row.Contract || !by.text.Mentions(row.Table.Name) {
			continue
		}
		name, cells := row.Table.Name, row.Ours
		if i != WholeRow {
			name, cells = row.Table.Columns[row.Table.Values[i]].Name, row.Ours[i:i+1]
		}
		copies := by.text.Reads(name) && !by.text.Computes(name)
		if copies && (c.hasKey(row.Key) || slices.ContainsFunc(cells, c.hasValue)) {
			return true
		}
	}
	return false
}

// copiesToOtherRows tells whether a carrier has inserted rows. A copy within one row is lost with that row.
func (j *judge) copiesToOtherRows() bool {
	for _, c := range j.carriers {
		if len(c.inserted) > 0 {
			return true
		}
	}
	return false
}

func (c *carrier) hasKey(key []byte) bool {
	c.index()
	return c.keys[primaryKeyText(key)]
}

func (c *carrier) hasValue(cell any) bool {
	c.index()
	return cell != nil && c.values[sqlvalue.CellText(cell)]
}

func (c *carrier) index() {
	if c.keys == nil {
		c.keys, c.values = map[string]bool{}, map[string]bool{}
	}
	for _, row := range slices.Concat(c.rows...) {
		if row.Merged != nil {
			c.keys[primaryKeyText(row.Key)] = true
		}
		for i, cell := range row.Merged {
			if cell != nil && (row.Ours == nil || !equalCell(row.Ours[i], cell)) {
				c.values[sqlvalue.CellText(cell)] = true
			}
		}
	}
	c.rows = nil
}

// primaryKeyText returns the primary key in a state key that has been read before.
func primaryKeyText(key []byte) string {
	_, cells, _ := tableOfRow(key)
	return keyText(cells)
}
