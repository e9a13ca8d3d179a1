package merge

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/statement"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A step depends on an earlier one if it changes a row that the other inserted, stores the key of such a row, computes from what the other
// wrote, or destroys what the other was to copy or to move out of its reach. If that earlier step is missing on the target, the later one
// must not run.

// missedWork is what the steps that are missing on the target did on the source.
type missedWork struct {
	rows       map[string]bool           // the state keys of all rows that they changed
	changed    map[string]*step          // those of them that they updated
	updates    map[string][]declinedCell // the cells of these rows, in the order of the steps
	inserted   map[string]*step          // by state key
	handedOver map[string]*step          // the state keys that they took from one row and gave to another
	keys       map[any][]missedKey       // the primary keys of the inserted rows that have one column, by their value
	written    map[columnName]*step      // the columns in which they changed cells
	readers    map[string]reader         // the steps that copied values, by their text or their table
}

// columnName has names of the source, in small letters.
type columnName struct{ contract, table, column string }

type missedKey struct {
	by        *step
	table     string
	generated bool // it is too large or too random to be in a later row by chance
}

// A reader is a missing step that has read values in order to write others.
type reader struct {
	by    *step
	text  *statement.Text // nil for signed row changes, which may have been computed from any column of table
	table string
}

func newMissedWork() missedWork {
	return missedWork{
		rows: map[string]bool{}, changed: map[string]*step{}, inserted: map[string]*step{}, keys: map[any][]missedKey{},
		written: map[columnName]*step{}, readers: map[string]reader{}, updates: map[string][]declinedCell{}, handedOver: map[string]*step{},
	}
}

// miss notes that the change of a step does not arrive.
func (j *judge) miss(s *sqlcontract.Session, e *step, receipt sqlcontract.Receipt) error {
	e.failure = receipt
	if e.class != action && e.unit.missed == nil && !e.runsIfAccepted {
		e.unit.missed, e.unit.missedBy = e, receipt
	}
	if e.class == deployment || e.class == tracked {
		return nil
	}
	if e.class == adHoc && j.textOf(e).CopiesValues() {
		j.missed.readers[e.contract()+" "+e.header.Action] = reader{by: e, text: j.textOf(e)}
	}
	if err := j.missMoves(e); err != nil {
		return err
	}
	return j.eachChangeOnSource(s, e, func(c sourceChange) error {
		j.missed.add(e, c)
		j.missed.updates[string(c.key)] = append(j.missed.updates[string(c.key)], c.updatedCells()...)
		return nil
	})
}

// missMoves notes the keys that mean another row on the source than here, because an edit is missing.
func (j *judge) missMoves(e *step) error {
	if !e.editsRows() || e.args == nil {
		return nil
	}
	change, err := j.factsOf(e)
	if err != nil {
		return err
	}
	for _, row := range change.Moved() {
		if change.Before(row.To) != nil {
			j.missed.handedOver[string(row.To)] = e
		}
		if change.After(row.From) != nil {
			j.missed.handedOver[string(row.From)] = e
		}
	}
	return nil
}

// judgeHandedOver adds a finding if an edit names a row by one of those keys, and tells whether it does.
func (j *judge) judgeHandedOver(e *step) (bool, error) {
	if len(j.missed.handedOver) == 0 || !e.editsRows() || j.sweeps(e) {
		return false, nil
	}
	changes, err := j.changesOnSource(e)
	if err != nil {
		return false, err
	}
	for _, c := range changes {
		if needed := j.missed.handedOver[string(c.Key)]; needed != nil && needed.unit != e.unit {
			j.addDependent(e, needed, "changes a row under its new key")
			return true, nil
		}
	}
	return false, nil
}

// A sourceChange is the change of a row on the source.
type sourceChange struct {
	contract string
	table    *sqlcontract.Table
	key      []byte
	primary  []any
	old, new []any
}

// sets tells whether the change gives the i-th value column another value.
func (c sourceChange) sets(i int) bool {
	return c.old == nil || c.new == nil || !equalCell(c.old[i], c.new[i])
}

// updatedCells returns the cells that the change sets in a row which stays.
func (c sourceChange) updatedCells() (cells []declinedCell) {
	for i, at := range c.table.Values {
		if c.old != nil && c.new != nil && c.sets(i) {
			cells = append(cells, declinedCell{c.table.Columns[at], c.old[i], c.new[i]})
		}
	}
	return cells
}

func (c sourceChange) columnName(i int) columnName {
	return columnName{c.contract, aergosql.Fold(c.table.Name), aergosql.Fold(c.table.Columns[c.table.Values[i]].Name)}
}

func (j *judge) eachChangeOnSource(s *sqlcontract.Session, e *step, fn func(sourceChange) error) error {
	changes, err := j.changesOnSource(e)
	if err != nil {
		return err
	}
	for _, change := range changes {
		pair, err := j.pairOf(s, e, change.Key)
		if err != nil {
			return err
		}
		if pair == nil {
			continue
		}
		c, err := decodeSourceChange(pair, change)
		if err == nil {
			err = fn(c)
		}
		if ignoreUnreadable(err) != nil {
			return err
		}
	}
	return nil
}

func decodeSourceChange(pair *tablePair, change sqlcontract.RowChange) (c sourceChange, err error) {
	c = sourceChange{contract: pair.contract, table: pair.there, key: change.Key}
	if _, c.primary, err = tableOfRow(change.Key); err != nil {
		return c, err
	}
	if c.old, err = decodeCells(pair.there, change.Old); err != nil {
		return c, err
	}
	c.new, err = decodeCells(pair.there, change.New)
	return c, err
}

// Keys from these sizes on come from the range of a branch, or are UUIDs.
const (
	largeNumber = 1 << 20
	longKey     = 16
)

func (m *missedWork) add(e *step, c sourceChange) {
	table := aergosql.Fold(c.table.Name)
	m.rows[string(c.key)] = true
	if c.old != nil && c.new != nil {
		m.changed[string(c.key)] = e
	}
	for i := range c.table.Values {
		if c.sets(i) {
			m.written[c.columnName(i)] = e
		}
	}
	if e.class == signedRows && c.old != nil {
		m.readers[c.contract+"."+table] = reader{by: e, table: table}
	}
	if c.old != nil {
		return
	}

	m.inserted[string(c.key)] = e
	if len(c.primary) != 1 {
		return
	}
	key := missedKey{by: e, table: table}
	switch value := c.primary[0].(type) {
	case int64:
		key.generated = value >= largeNumber
	case string:
		key.generated = len(value) >= longKey
	default:
		return
	}
	m.keys[c.primary[0]] = append(m.keys[c.primary[0]], key)
}

// inserterOf returns a missing step that has inserted one of the rows of some changes, or nil.
func (m *missedWork) inserterOf(changes []sqlcontract.RowChange) *step {
	for _, c := range changes {
		if by := m.inserted[string(c.Key)]; by != nil && len(c.Old) > 0 {
			return by
		}
	}
	return nil
}

// readerOf returns a missing step that was to copy what a drop removes, or nil.
func (m *missedWork) readerOf(d drop) *step {
	var first *step
	for _, r := range m.readers {
		if r.copies(d) && (first == nil || r.by.index < first.index) {
			first = r.by
		}
	}
	return first
}

// copies tells whether the reader may have copied what a drop removes.
func (r reader) copies(d drop) bool {
	switch {
	case r.by.contract() != d.contract:
		return false
	case r.text == nil:
		return r.table == aergosql.Fold(d.table.Name) && d.column != nil
	case d.column == nil:
		return r.text.Reads(d.table.Name)
	}
	return r.text.Mentions(d.table.Name) && r.text.Reads(d.column.Name) && !r.text.Computes(d.column.Name)
}

// judgeDependence finds a missing step on which a step with an effect depends.
func (j *judge) judgeDependence(s *sqlcontract.Session, e *step, x *effect) error {
	if len(j.missed.written)+len(j.missed.inserted) == 0 || e.class == tracked || !x.changesRows() {
		return nil
	}

	var needed *step
	var how string
	note := func(other *step, text string) {
		if other != nil && needed == nil && (e.class != action || other.class != action) {
			needed, how = other, text
		}
	}
	changedHere := keysOf(x.here)
	asked := map[drop]bool{}
	var migration *statement.Text
	if e.class == adHoc && e.unit.migrates() {
		migration = j.textOf(e)
	}
	deletedThere := map[string]bool{}
	err := j.eachChangeOnSource(s, e, func(c sourceChange) error {
		deletedThere[string(c.key)] = c.new == nil
		if c.old != nil && changedHere[string(c.key)] {
			note(j.missed.inserted[string(c.key)], "changes the row "+c.contract+"."+c.table.Name+"["+keyText(c.primary)+"], whose insertion is missing here")
		}
		note(j.missed.insertOfKeyIn(c), "stores the key of a row that is missing here")
		for _, d := range j.missed.destroyedBy(c, migration) {
			if !asked[d] {
				asked[d] = true
				note(j.missed.readerOf(d), "removes values of "+d.String())
			}
		}
		return nil
	})
	if err != nil {
		return err
	}

	for _, c := range x.here { // as by a cascade from the parent that the missing step was to replace
		if len(c.New) == 0 && !deletedThere[string(c.Key)] {
			note(j.missed.changed[string(c.Key)], "deletes a row that it has left alone on its branch")
		}
	}
	if e.class == adHoc && x.unlike {
		note(j.missed.writerOf(e.contract(), j.textOf(e)), "computes from values that are missing here")
	}
	if needed != nil {
		j.addDependent(e, needed, how)
	}
	return nil
}

// destroyedBy returns the table from which a change deletes a row, or the columns that it clears. If a statement of a migration has made the
// change, the columns that it overwrites count too. Otherwise migration is nil.
func (m *missedWork) destroyedBy(c sourceChange, migration *statement.Text) []drop {
	if isTheCopy := m.inserted[string(c.key)] != nil; c.old == nil || isTheCopy {
		return nil
	}
	if c.new == nil {
		return []drop{{contract: c.contract, table: c.table}}
	}
	var drops []drop
	for i, at := range c.table.Values {
		isCleared := c.new[i] == nil || migration != nil && migration.Assigns(c.table.Columns[at].Name)
		if c.sets(i) && isCleared {
			drops = append(drops, drop{c.contract, c.table, &c.table.Columns[at]})
		}
	}
	return drops
}

// insertOfKeyIn returns a missing step whose new key a change stores, or nil. A key that may be there by chance counts only in a column that is
// named after its table, such as board_id.
func (m *missedWork) insertOfKeyIn(c sourceChange) *step {
	if c.new == nil || len(m.keys) == 0 {
		return nil
	}
	cells := slices.Concat(c.new, c.primary)
	for i, at := range slices.Concat(c.table.Values, c.table.Key) {
		isKey := i >= len(c.new)
		if _, isBlob := cells[i].([]byte); isBlob || isKey && c.old != nil || !isKey && !c.sets(i) {
			continue
		}
		for _, key := range m.keys[cells[i]] {
			isOwnKey := isKey && key.table == aergosql.Fold(c.table.Name)
			if !isOwnKey && (key.generated || namesTable(c.table.Columns[at].Name, key.table)) {
				return key.by
			}
		}
	}
	return nil
}

// namesTable tells whether a column is called like a reference to a table: board_id for board, boards or app_board.
func namesTable(column, table string) bool {
	stem, isID := strings.CutSuffix(aergosql.Fold(column), "id")
	stem = strings.TrimSuffix(stem, "_")
	return isID && stem != "" && (strings.HasSuffix(table, stem) || strings.HasSuffix(table, stem+"s"))
}

// writerOf returns a missing step that has written a column from which statements compute, or nil.
func (m *missedWork) writerOf(contract string, text *statement.Text) *step {
	var first *step
	for name, by := range m.written {
		reads := name.contract == contract && text.Mentions(name.table) && text.Reads(name.column)
		if reads && (first == nil || by.index < first.index) {
			first = by
		}
	}
	return first
}

// addDependent records that a step depends on a missing one. Within one unit, judgeUnit says that.
func (j *judge) addDependent(e, needed *step, how string) {
	if e.unit == needed.unit {
		return
	}
	text := how + ", but depends on transaction " + needed.id.Short() + ", which would be excluded"
	if needed.class == action && needed.failure.Said.Text != "" && !isLeftOut(needed.failure) { // no other finding is about a call
		text += " (" + needed.contract() + "." + needed.header.Action + ": " + sqlcontract.Explain(needed.failure) + ")"
	}
	j.add(e, Finding{Kind: Dependent, Text: text})
}
