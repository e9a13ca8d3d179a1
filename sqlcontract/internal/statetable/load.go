package statetable

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/ahead"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

const (
	// cellsPerInsert is about how many cells one statement of Load inserts. Within a statement, SQLite appends a row without
	// searching for its place.
	cellsPerInsert = 500

	// A batch of decoded rows ends after this many statements, or after this many bytes.
	insertsPerBatch = 16
	bytesPerBatch   = 1 << 20
)

// Count returns the number of rows that the table has in a state.
func (l *Layout) Count(state *prolly.Map) (uint64, error) {
	return state.CountRange(l.Prefix, wire.KeyPrefixEnd(l.Prefix))
}

// Load inserts the rows that the table has in a state. It calls inserted with their number after each statement. After an error, the
// caller must roll back.
func (l *Layout) Load(conn *sqlite.Conn, state *prolly.Map, inserted func(rows int) error) error {
	// The limits of the connection are meant for the statements of contracts.
	const unlimited = 1 << 30
	defer conn.Limit(sqlite.LimitVariable, conn.Limit(sqlite.LimitVariable, unlimited))
	defer conn.Limit(sqlite.LimitVDBEOp, conn.Limit(sqlite.LimitVDBEOp, unlimited))

	width := len(l.Key) + len(l.Values)
	into := &loader{Layout: l, conn: conn, width: width, perInsert: max(1, cellsPerInsert/width), inserted: inserted}
	defer into.finalize()

	rows, err := l.Count(state)
	if err != nil {
		return err
	}
	isLarge := rows > uint64(into.perInsert*insertsPerBatch)
	decode := func(emit func(batch []any) error) error { return into.decode(state, emit) }
	return ahead.Pass(isLarge, decode, into.insert)
}

// A loader inserts batches of rows. A batch has the stored cells of its rows, one row after another.
type loader struct {
	*Layout
	conn      *sqlite.Conn
	width     int // the cells of a row
	perInsert int // the rows of the statement many
	one, many *sqlite.Stmt
	inserted  func(rows int) error
}

// decode gives the table's rows to fn in batches.
func (l *loader) decode(state *prolly.Map, fn func(batch []any) error) error {
	full := l.width * l.perInsert * insertsPerBatch
	stored, row := l.Stored(), make([]any, len(l.Columns))
	var batch []any
	bytes := 0

	err := state.Scan(l.Prefix, wire.KeyPrefixEnd(l.Prefix), func(key, value []byte) error {
		if _, err := l.CellsInto(row, key, value); err != nil {
			return err
		}
		for _, column := range stored {
			batch = append(batch, row[column])
		}
		bytes += len(value)
		if len(batch) < full && bytes < bytesPerBatch {
			return nil
		}

		done := batch
		batch, bytes = make([]any, 0, len(done)), 0
		return fn(done)
	})
	if err != nil {
		return err
	}
	return fn(batch)
}

func (l *loader) insert(batch []any) error {
	for len(batch) > 0 {
		st, rows := &l.many, l.perInsert
		if len(batch) < rows*l.width {
			st, rows = &l.one, 1
		}
		if *st == nil {
			var err error
			if *st, _, err = l.conn.Prepare(l.insertSQL(rows)); err != nil {
				return err
			}
		}

		if err := (*st).Run(batch[:rows*l.width]...); err != nil {
			return err
		}
		if err := l.inserted(rows); err != nil {
			return err
		}
		batch = batch[rows*l.width:]
	}
	return nil
}

// insertSQL returns an INSERT of several rows. OR FAIL overrides the ON CONFLICT clauses of constraints as OR ABORT does, but needs no
// journal of the statement.
func (l *loader) insertSQL(rows int) string {
	row := "(?" + strings.Repeat(",?", l.width-1) + ")"
	columns := aergosql.Names(l.Names(l.Stored())...)
	return "INSERT OR FAIL INTO main." + aergosql.Name(l.Name) + "(" + columns + ") VALUES " + row + strings.Repeat(","+row, rows-1)
}

func (l *loader) finalize() {
	for _, st := range []*sqlite.Stmt{l.one, l.many} {
		if st != nil {
			_ = st.Finalize() // only a callback could fail, and Run has reported that
		}
	}
}
