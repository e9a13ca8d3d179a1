package statetable

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// maxUpdates is for how many sets of columns a Writer prepares an UPDATE. It replaces the rows in which other sets have changed.
const maxUpdates = 16

// A Writer applies changes of the state map to a table in SQLite, whose triggers and foreign keys must not act. The changes may come in
// any order: a row that meets another one in a UNIQUE index is postponed until the other changes are made.
type Writer struct {
	layout *Layout
	conn   *sqlite.Conn

	insert, remove *sqlite.Stmt
	updates        map[string]*sqlite.Stmt // by the value of changed

	postponed [][2][]byte // the keys and values of rows that the table lacks so far

	// Buffers for one row.
	key, old, new []any
	changed       []byte // for each column of Values, 1 if its cell has changed
}

// NewWriter returns a writer for a table of a connection. It prepares its statements when it needs them.
func NewWriter(conn *sqlite.Conn, l *Layout) *Writer {
	return &Writer{layout: l, conn: conn, updates: map[string]*sqlite.Stmt{}}
}

// Apply makes the changes that each lists, and calls written after each one. The table must have each old value that is not nil, unless
// the change deletes the row. After an error, the caller must roll back.
func (w *Writer) Apply(each func(l *Layout, fn func(key, old, new []byte) error) error, written func(rows int) error) error {
	defer func() { w.postponed, w.key, w.old, w.new = nil, nil, nil, nil }()

	err := each(w.layout, func(key, old, new []byte) error {
		if err := w.change(key, old, new); err != nil {
			return err
		}
		return written(1)
	})
	if err != nil {
		return err
	}

	for _, row := range w.postponed {
		if err := w.insertRow(row[0], row[1]); err != nil {
			return err
		}
	}
	return nil
}

func (w *Writer) change(key, old, new []byte) error {
	if old != nil && new != nil {
		updated, err := w.updateRow(key, old, new)
		if updated || err != nil {
			return err
		}
	}
	if old != nil {
		if err := w.deleteRow(key); err != nil {
			return err
		}
	}
	if new == nil {
		return nil
	}

	err := w.insertRow(key, new)
	if IsDuplicate(err) {
		w.postponed = append(w.postponed, [2][]byte{bytes.Clone(key), bytes.Clone(new)})
		return nil
	}
	return err
}

// IsDuplicate reports whether SQLite has refused a row because of a unique index or the primary key.
func IsDuplicate(err error) bool {
	if err == nil {
		return false
	}
	code := sqlite.ErrorCode(err)
	return code == sqlite.CodeConstraintUnique || code == sqlite.CodeConstraintPrimaryKey
}

func (w *Writer) insertRow(key, value []byte) (err error) {
	if w.insert == nil {
		if w.insert, _, err = w.conn.Prepare(w.layout.InsertSQL()); err != nil {
			return err
		}
	}
	return w.layout.InsertRow(w.insert, key, value)
}

func (w *Writer) deleteRow(key []byte) (err error) {
	if w.remove == nil {
		if w.remove, _, err = w.conn.Prepare(w.layout.DeleteSQL()); err != nil {
			return err
		}
	}
	return w.layout.DeleteRow(w.remove, key)
}

// updateRow sets the cells that differ, so SQLite leaves the indexes of other columns alone. If it reports false, the row is as it was
// and has to be replaced.
func (w *Writer) updateRow(key, old, new []byte) (updated bool, err error) {
	l := w.layout
	if w.new, err = ir.DecodeRowInto(w.new, l.Table, new); err != nil {
		return false, fmt.Errorf("contract %s: %w", l.Contract, err)
	}
	if w.old, err = ir.DecodeRowInto(w.old, l.Table, old); err != nil {
		return false, nil // the old value may have been erased, and replacing the row does not need it
	}
	if w.key, err = wire.DecodeKeyInto(w.key, key[len(l.Prefix):]); err != nil {
		return false, err
	}

	arguments := w.key
	w.changed = w.changed[:0]
	for i, cell := range w.new {
		if ir.SameCell(w.old[i], cell) {
			w.changed = append(w.changed, 0)
			continue
		}
		w.changed = append(w.changed, 1)
		arguments = append(arguments, cell)
	}
	st, err := w.updateOfChanged()
	if st == nil || len(w.key) != len(l.Key) {
		return false, err
	}

	w.key = arguments // keeps the larger buffer
	err = st.Run(arguments...)
	if IsDuplicate(err) {
		return false, nil
	}
	return err == nil && w.conn.Changes() == 1, err
}

// updateOfChanged returns the UPDATE of the changed columns, or nil if there is none. Its parameters are the key and then their cells.
func (w *Writer) updateOfChanged() (*sqlite.Stmt, error) {
	st := w.updates[string(w.changed)]
	if st != nil || len(w.updates) == maxUpdates || !slices.Contains(w.changed, 1) {
		return st, nil
	}

	l := w.layout
	var assignments []string
	for i, column := range l.Values {
		if w.changed[i] == 1 {
			parameter := len(l.Key) + len(assignments) + 1
			assignments = append(assignments, fmt.Sprintf("%s = ?%d", aergosql.Name(l.Columns[column].Name), parameter))
		}
	}
	st, _, err := w.conn.Prepare("UPDATE OR ABORT main." + aergosql.Name(l.Name) + " SET " + strings.Join(assignments, ", ") + " WHERE " + l.WhereKey())
	if code := sqlite.ErrorCode(err); err != nil && code.Judges() {
		return nil, nil // for a very wide table, the statement may exceed a limit of the connection
	}
	if err != nil {
		return nil, err
	}
	w.updates[string(w.changed)] = st
	return st, nil
}

// Release frees the prepared statements. Do not use the writer afterwards.
func (w *Writer) Release() {
	statements := []*sqlite.Stmt{w.insert, w.remove}
	for _, st := range w.updates {
		statements = append(statements, st)
	}
	for _, st := range statements {
		if st != nil {
			_ = st.Finalize() // only a callback could fail, and Run has reported that
		}
	}
}
