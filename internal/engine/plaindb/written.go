package plaindb

import (
	"iter"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// Written notes where statements have written, so that a Comparison need not read the rest. It has no values, so a rollback concerns only its log.
type Written struct {
	of      *Schema
	schema  bool
	removes bool                    // a row was updated or deleted
	whole   map[string]bool         // by folded name: tables in which any row may have changed
	rows    map[string]*writtenRows // by name
	log     writeLog
}

type writtenRows struct {
	rowReader
	rowids []int64
	others []string // state keys
}

// NewWritten begins with a database that has a schema.
func NewWritten(of *Schema) *Written {
	return &Written{of: of, whole: map[string]bool{}, rows: map[string]*writtenRows{}}
}

// Schema notes that the schema may have changed.
func (w *Written) Schema() { w.schema = true }

// Table notes that a table is created, altered or dropped.
func (w *Written) Table(name string) { w.schema, w.whole[aergosql.Fold(name)] = true, true }

// Row notes the change that the preupdate hook reports.
func (w *Written) Row(ch *sqlite.Change) {
	if w.removes = w.removes || ch.Op != sqlite.Insert; len(w.whole) > 0 && w.whole[aergosql.Fold(ch.Table)] {
		w.log.lose()
		return
	}
	rows := w.rows[ch.Table]
	if rows == nil {
		rows = &writtenRows{rowReader: rowReader{Table: w.of.Table(ch.Table)}}
		w.rows[ch.Table] = rows
	}
	w.log.add(&rows.rowReader, ch)
	if rows.Table == nil || ch.Op != sqlite.Insert && !rows.add(ch.OldRowid, ch.Old) || ch.Op != sqlite.Delete && !rows.add(ch.NewRowid, ch.New) {
		w.whole[aergosql.Fold(ch.Table)] = true
	}
}

// add notes a row, and reports false if it cannot be looked up by its key.
func (r *writtenRows) add(rowid int64, value func(column int) any) bool {
	if r.KeyIsRowid() {
		if n := len(r.rowids); n == 0 || r.rowids[n-1] != rowid {
			r.rowids = append(r.rowids, rowid)
		}
		return true
	}
	err := r.readRecordKey(func(i int) any { return value(r.Key[i]) })
	r.others = append(r.others, string(r.key))
	return err == nil
}

// keys yields the state keys in order, each once.
func (r *writtenRows) keys() iter.Seq[[]byte] {
	slices.Sort(r.rowids)
	slices.Sort(r.others)
	r.rowids, r.others = slices.Compact(r.rowids), slices.Compact(r.others)
	return func(yield func([]byte) bool) {
		var key []byte
		for _, rowid := range r.rowids {
			if key = wire.AppendKeyInt(append(key[:0], r.Prefix...), rowid); !yield(key) {
				return
			}
		}
		for _, other := range r.others {
			if key = append(key[:0], other...); !yield(key) {
				return
			}
		}
	}
}
