package plaindb

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/affinity"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// Changes gives changes of the rows of a table to fn, each time in the same order.
type Changes func(fn func(key, old, new []byte) error) error

// Change applies changes to a table. It has the result and the errors of deleting all old rows first, and then inserting the new ones in
// order. So their order does not matter for UNIQUE.
func (w *Writer) Change(t *Table, each Changes) error {
	mayUpdate := t.allowsUpdates()
	if mayCollide := !t.KeyIsRowid() || t.HasUniqueValue(); mayUpdate && mayCollide {
		// Of two rows that collide, the later one must fail, even if that is only an update.
		err := each(func(_, old, new []byte) error {
			mayUpdate = mayUpdate && (new == nil || t.keepsUniqueValues(old, new))
			return nil
		})
		if err != nil {
			return err
		}
	}
	return w.change(t, each, mayUpdate)
}

// allowsUpdates reports whether an UPDATE of some columns computes and checks all that an INSERT would.
func (t *Table) allowsUpdates() bool {
	isGenerated := func(c Column) bool { return c.Generated }
	return t.Name != sequenceTable && len(t.formulas) == 0 && !slices.ContainsFunc(t.Columns, isGenerated)
}

// change is Change, but if mayUpdate is set, either row of a collision may get the error.
func (w *Writer) change(t *Table, each Changes, mayUpdate bool) error {
	var needsInsert []bool // for each change
	err := each(func(key, old, new []byte) (err error) {
		i := len(needsInsert)
		needsInsert = append(needsInsert, new != nil)
		if old == nil {
			return nil
		}

		if mayUpdate && new != nil {
			isUpdated, err := w.update(t, key, old, new)
			if err != nil {
				return err
			}
			if isUpdated {
				needsInsert[i] = false
				return nil
			}
		}
		return w.Put(t, key, nil)
	})
	if err != nil || !slices.Contains(needsInsert, true) {
		return err
	}

	i := -1
	return each(func(key, _, new []byte) error {
		if i++; !needsInsert[i] {
			return nil
		}
		return w.Put(t, key, new)
	})
}

// cellsOfUpdate decodes the values of a change. ok is false unless it has both, and neither is erased or malformed.
func (t *Table) cellsOfUpdate(old, new []byte) (was, is []any, ok bool) {
	if old == nil || new == nil {
		return nil, nil, false
	}
	was, err := t.Layout.Cells(old)
	if err != nil {
		return nil, nil, false
	}
	is, err = t.Layout.Cells(new)
	return was, is, err == nil
}

// keepsUniqueValues reports whether a change is an update that leaves all UNIQUE indexes as they are.
func (t *Table) keepsUniqueValues(old, new []byte) bool {
	was, is, ok := t.cellsOfUpdate(old, new)
	return ok && t.keepsUniqueCells(was, is)
}

func (t *Table) keepsUniqueCells(was, is []any) bool {
	for i, at := range t.Values {
		if t.Columns[at].unique && !isSameCell(was[i], is[i]) {
			return false
		}
	}
	return true
}

func isSameCell(a, b any) bool {
	switch a.(type) {
	case nil, int64, float64, string:
		return a == b
	}
	return reflect.DeepEqual(a, b)
}

// An updateKind is a table, and for each of its values a byte that is 1 if the statement sets it.
type updateKind struct {
	table *Table
	sets  string
}

// maxUpdateKinds bounds the prepared statements of a writer. Further kinds of updates delete and insert their rows.
const maxUpdateKinds = 256

// update sets only the columns of a row that change, so that SQLite leaves the other indexes alone. The old value is just a hint,
// because the statement compares the other columns. isUpdated is false if the row must be deleted and inserted, which also gives its errors.
func (w *Writer) update(t *Table, key, old, new []byte) (isUpdated bool, err error) {
	was, is, ok := t.cellsOfUpdate(old, new)
	if !ok || !t.keepsUniqueCells(was, is) {
		return false, nil
	}
	sets := make([]byte, len(is))
	for i := range is {
		if !isSameCell(was[i], is[i]) {
			sets[i] = 1
		}
	}
	st, err := w.updateStatement(updateKind{t, string(sets)})
	if st == nil || err != nil {
		return false, unlessRefusal(err)
	}

	if err := t.bind(st, len(t.Key), t.Values, is); err != nil {
		return false, unlessRefusal(err)
	}
	if err := t.bindKey(st, key); err != nil {
		return false, unlessRefusal(err)
	}
	if err := st.Run(); err != nil {
		return false, unlessRefusal(err)
	}
	return w.conn.Changes() == 1, nil
}

// unlessRefusal returns an error of this machine, and nil for one that a row or its table has caused.
func unlessRefusal(err error) error {
	if fault.Is(err, fault.UnstorableValue) || sqlite.ErrorCode(err).Judges() {
		return nil
	}
	return err
}

// maxUpdateColumns keeps the condition of an UPDATE far below SQLite's limit for the depth of an expression.
const maxUpdateColumns = 200

// updateStatement returns an UPDATE with the parameters of the table's INSERT, or nil.
func (w *Writer) updateStatement(kind updateKind) (*sqlite.Stmt, error) {
	t := kind.table
	if st, exists := w.updates[kind]; exists || len(w.updates) == maxUpdateKinds || len(t.Columns) > maxUpdateColumns {
		return st, nil
	}

	var assignments []string
	where := t.whereKey()
	for i, at := range t.Values {
		column, parameter := quote(t.Columns[at].Name), len(t.Key)+i+1
		if kind.sets[i] == 1 {
			assignments = append(assignments, fmt.Sprintf("%s = ?%d", column, parameter))
			continue
		}
		where += fmt.Sprintf(" AND +%s IS ?%d COLLATE BINARY", column, parameter) // the plus keeps SQLite from using an index
		if t.Columns[at].Type == affinity.Blob {                                  // it can have both 1 and 1.0
			where += fmt.Sprintf(" AND typeof(%s) = typeof(?%d)", column, parameter)
		}
	}
	if len(assignments) == 0 {
		return nil, nil
	}

	st, _, err := w.conn.Prepare("UPDATE OR ABORT main." + quote(t.Name) + " SET " + strings.Join(assignments, ", ") + where)
	if err != nil {
		return nil, err
	}
	w.updates[kind] = st
	return st, nil
}
