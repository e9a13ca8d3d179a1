package account

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// wholeRow stands for all cells of a row and its existence, in place of a position among the values.
const wholeRow = -1

// maxTraced bounds the rows that look right and are followed through the target's history all the same, which is slow.
const maxTraced = 100

// A row is one row, whatever keys it has.
type row struct {
	*checker
	table *Table
	key   []byte                      // its first one
	life  *lineage.Life[*Transaction] // on the source; nil if only the session writes it

	source, session []write
	target          []step // empty until it is traced
	isTraced        bool
	isUnknown       bool // the target's history does not tell where it is

	// keys and cells have the row in each State, and nil where it does not exist. Here Base is the row as the source has found it.
	keys  [Result + 1][]byte
	cells [Result + 1][]any
}

// A write is a step with its values.
type write struct {
	step
	old, new []any
	writers  []facts.Writers // for each cell; nil if all writes are direct
	isNew    bool            // see Run.IsNew
}

// changes tells whether a write changes a cell. For wholeRow, it tells whether it inserts, deletes or moves the row.
func (w write) changes(cell int) bool {
	if cell == wholeRow {
		return !bytes.Equal(w.From, w.To)
	}
	return w.new != nil && !same(cellOf(w.old, cell), w.new[cell])
}

// writersOf tells who has made a change.
func (w write) writersOf(cell int) facts.Writers {
	if w.writers == nil {
		return facts.Direct
	}
	if cell != wholeRow {
		return w.writers[cell]
	}
	follows := func(w sqlcontract.RowWrite) bool { return w.Depth > 0 && !bytes.Equal(w.OldKey, w.NewKey) }
	if slices.ContainsFunc(w.Writes, follows) {
		return facts.Indirect
	}
	return facts.Direct
}

// changing selects the writes that change a cell.
func changing(writes []write, cell int) (selected []write) {
	for _, w := range writes {
		if w.changes(cell) {
			selected = append(selected, w)
		}
	}
	return selected
}

// absent is the cell of a row that does not exist.
type absent struct{}

// cellOf returns a cell. For wholeRow, it returns whether the row exists.
func cellOf(cells []any, i int) any {
	switch {
	case i == wholeRow:
		return cells != nil
	case cells == nil:
		return absent{}
	}
	return cells[i]
}

func same(a, b any) bool { return sqlcontract.SameCell(a, b) }

// check returns the first violation in the row, or nil.
func (r *row) check() (*Violation, error) {
	contract, table, _, err := sqlcontract.RowKey(r.key)
	if err != nil {
		return nil, err
	}
	if r.table, err = r.Table(contract, table); r.table == nil {
		return nil, err
	}
	if isComparable, err := r.readSource(); err != nil || !isComparable {
		return nil, err
	}

	r.keys[Target] = r.key
	v, err := r.firstViolation()
	if err != nil {
		return nil, err
	}
	if v == nil {
		if r.traced == maxTraced || !r.mayBeElsewhere() {
			return nil, nil
		}
		r.traced++
	}

	if err := r.trace(); err != nil {
		return nil, err
	}
	return r.firstViolation()
}

// mayBeElsewhere tells whether the target has no row under the key, or one that could be another row.
func (r *row) mayBeElsewhere() bool {
	differences := 0
	for i, cell := range r.cells[Base] {
		if !same(cell, cellOf(r.cells[Target], i)) {
			differences++
		}
	}
	return differences > 1 || r.cells[Base] != nil && r.cells[Target] == nil
}

func (r *row) firstViolation() (*Violation, error) {
	if err := r.readSession(); err != nil {
		return nil, err
	}
	departures, err := r.departures()
	if err != nil {
		return nil, err
	}
	for _, d := range departures {
		isExcused, err := d.isExcused()
		if err != nil {
			return nil, err
		}
		if !isExcused {
			return &Violation{Law: d.law, By: d.by, Table: r.table, Key: r.key, Column: r.column(d.cell)}, nil
		}
	}
	return nil, nil
}

func (r *row) column(cell int) string {
	if cell == wholeRow {
		return ""
	}
	return r.table.Columns[r.table.Values[cell]].Name
}

func (r *row) decode(value []byte) ([]any, error) {
	if len(value) == 0 {
		return nil, nil
	}
	return r.table.DecodeRow(value)
}

// cellsAt reads the row under a key, which may be nil.
func (r *row) cellsAt(at State, key []byte) ([]any, error) {
	if key == nil {
		return nil, nil
	}
	value, err := r.Row(at, key)
	if err != nil {
		return nil, err
	}
	return r.decode(value)
}

func (r *row) writeOf(s step) (w write, err error) {
	w.step = s
	if w.old, err = r.decode(s.Old); err != nil {
		return w, err
	}
	if w.new, err = r.decode(s.New); err != nil {
		return w, err
	}
	if slices.ContainsFunc(s.Writes, func(w sqlcontract.RowWrite) bool { return w.Depth > 0 }) {
		w.writers, err = s.Cells(r.table.Table)
	}
	return w, err
}

// readSource decodes the life of the row. isComparable is false if its table had other columns in between.
func (r *row) readSource() (isComparable bool, err error) {
	if r.life == nil {
		return true, nil
	}
	for _, s := range r.life.Steps {
		if s.By.isOwed() {
			_, table, err := r.tableFor(s.By)
			if err != nil || !Extends(r.table.Table, table) {
				return false, err
			}
		}
		w, err := r.writeOf(s)
		if err != nil {
			return false, err
		}
		r.source = append(r.source, w)
	}

	first, last := r.source[0], r.source[len(r.source)-1]
	r.keys[Base], r.cells[Base] = first.From, first.old
	r.keys[Source], r.cells[Source] = last.To, last.new
	return true, nil
}

// tableFor returns the row's table as a transaction knew it, or nil.
func (r *row) tableFor(t *Transaction) (*facts.Program, *sqlcontract.Table, error) {
	program, err := t.Program()
	if program == nil || program.Contract.Name != r.table.Program.Contract.Name {
		return nil, nil, err
	}
	return program, program.Contract.TableStoredAs(r.table.StoredAs()), nil
}

// Extends tells whether a version of a table has the columns of an earlier one, and perhaps more after them. It is false if one of them is nil.
func Extends(later, earlier *sqlcontract.Table) bool {
	if later == nil || earlier == nil || len(later.Values) < len(earlier.Values) {
		return false
	}
	isSame := func(i, j int) bool {
		x, y := later.Columns[i], earlier.Columns[j]
		return x.StoredAs() == y.StoredAs() && x.Type == y.Type && same(x.StoredDefault(), y.StoredDefault())
	}
	return slices.EqualFunc(later.Key, earlier.Key, isSame) && slices.EqualFunc(later.Values[:len(earlier.Values)], earlier.Values, isSame)
}

// isMovedBy tells whether a side has the row under another key than its first one.
func (r *row) isMovedBy(side State) bool {
	return r.keys[side] != nil && !bytes.Equal(r.keys[side], r.key)
}

// places returns all keys that the row has had on the source, and its key on the target.
func (r *row) places() [][]byte {
	keys := [][]byte{r.key}
	add := func(key []byte) {
		if key != nil && !slices.ContainsFunc(keys, func(other []byte) bool { return bytes.Equal(key, other) }) {
			keys = append(keys, key)
		}
	}
	add(r.keys[Target])
	for _, w := range r.source {
		add(w.To)
	}
	return keys
}

// readSession reads the row on the target and in the result, and the writes between the two.
func (r *row) readSession() (err error) {
	r.session = nil
	places := r.places()
	for _, key := range places {
		for _, ran := range r.runsAt(key) {
			if err := r.addRun(ran, key); err != nil {
				return err
			}
		}
	}

	r.keys[Result] = r.keys[Target]
	if r.isMovedBy(Source) {
		r.keys[Result] = r.keys[Source]
	}
	if len(places) == 1 && len(r.session) == 1 && !r.session[0].changes(wholeRow) {
		r.cells[Target], r.cells[Result] = r.session[0].old, r.session[0].new
		return nil
	}
	if r.cells[Target], err = r.cellsAt(Target, r.keys[Target]); err != nil {
		return err
	}
	r.cells[Result], err = r.cellsAt(Result, r.keys[Result])
	return err
}

func (r *row) addRun(ran *run, key []byte) error {
	written := cmp.Or(ran.change().Before(key), ran.change().After(key))
	if written == nil {
		written = rowOf(ran.Changes[indexOf(ran.Changes, key)])
	}
	if written.Moves() && slices.ContainsFunc(r.session, func(w write) bool { return w.Row == written }) {
		return nil
	}
	w, err := r.writeOf(step{Row: written, By: ran.For})
	if err != nil {
		return err
	}
	w.isNew = ran.IsNew
	r.session = append(r.session, w)
	return nil
}
