package query

import (
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// Rows is the result of a query, read row by row. It has its own connection and always shows the
// same state. Only one goroutine may use it. Close it after use.
type Rows struct {
	states  []Source // that the query reads
	ctx     context.Context
	conn    *reader
	home    *Readers // pool that gets the connection back; nil: the connection is closed
	st      *sqlite.Stmt
	columns []string
	types   []string
	kinds   []sqlvalue.Kind // of the columns that have extended types; nil if none has
	reads   []string
	err     error
	present bool
	held    [][]any // the current row and those after it, of an Answer or read ahead
	stream  Stream  // has the rows after those, or nil
	changed int
	memory  membudget.Hold // for its text and its types
}

// Result gives the answer as the rows of a query.
func (a Answer) Result(ctx context.Context) *Rows {
	types := make([]string, len(a.Columns))
	copy(types, a.Types)
	return &Rows{ctx: ctx, columns: a.Columns, types: types, held: append([][]any{nil}, a.Rows...), changed: a.Changed}
}

// A Stream gives rows one by one, and then nil.
type Stream interface {
	Next() ([]any, error)
	Close() error
}

// Followed is Result for an answer whose rows go on in a stream.
func (a Answer) Followed(ctx context.Context, by Stream) *Rows {
	rows := a.Result(ctx)
	rows.stream = by
	return rows
}

// TypeNames returns the types of dialect 2 that the binder has found for n columns.
func TypeNames(columns []sqltype.Column, n int) []string {
	if len(columns) != n {
		return make([]string, n)
	}
	return slicesx.Map(columns, ir.TypeName)
}

// Changed gives the number of rows that a statement in a transaction has matched, see Receipt.RowsAffected.
func (r *Rows) Changed() int { return r.changed }

// Present tells whether the query reads tables of contracts as they are at the queried block, and so
// whether another block could change its answer.
func (r *Rows) Present() bool { return r.present }

// Columns gives the names of the columns.
func (r *Rows) Columns() []string { return r.columns }

// Types gives the declared types of the columns as the contract writes them. An expression has "", unless its type is one of
// dialect 2.
func (r *Rows) Types() []string { return r.types }

// Contracts gives the names of the contracts that the query can read.
func (r *Rows) Contracts() []string { return r.reads }

// Next moves to the next row. It gives false at the end or after an error, see Err.
func (r *Rows) Next() bool {
	if len(r.held) > 1 {
		r.held = r.held[1:]
		return true
	}
	if r.held = nil; r.stream != nil && r.err == nil {
		var row []any
		row, r.err = r.stream.Next()
		r.held = [][]any{row}
		return row != nil
	}
	if r.err != nil || r.st == nil {
		return false
	}
	if r.err = r.ctx.Err(); r.err != nil {
		return false
	}
	row, err := r.st.Step()
	if err != nil {
		if r.err = r.ctx.Err(); r.err == nil {
			r.err = queryError("", err)
		}
		return false
	}
	if !row {
		r.st = nil
	}
	return row
}

// Values gives the cells of the current row: nil, int64, float64, string or []byte, and for the types of dialect 2
// also bool and decimal.Decimal. The caller may
// keep them.
func (r *Rows) Values() []any {
	row := make([]any, len(r.columns))
	if len(r.held) > 0 {
		copy(row, r.held[0])
		return row
	}
	if r.st == nil {
		return row
	}
	for i := range row {
		if row[i] = r.st.Column(i); r.kinds != nil {
			row[i] = r.kinds[i].Result(row[i])
		}
	}
	return row
}

// Err gives the error that ended Next early, or nil.
func (r *Rows) Err() error { return r.err }

// Close frees the query. It may be called at any time and more than once.
func (r *Rows) Close() error {
	r.memory.Release()
	if stream := r.stream; stream != nil {
		r.stream = nil
		return stream.Close()
	}
	conn := r.conn
	r.st, r.held, r.conn = nil, nil, nil
	if conn == nil {
		return nil
	}
	stopped := conn.Stopped() != nil
	conn.Discharge()
	if r.home == nil || stopped || conn.release() != nil {
		return conn.Close()
	}
	return r.home.put(conn)
}

// SawErased tells whether the query has so far read a row whose values were erased. Such a row has its key, "(erased)" for its texts,
// and NULL for its other values, so sums leave it out.
func (r *Rows) SawErased() bool { return slices.ContainsFunc(r.states, Source.SawErased) }

// Answer is the result of ad-hoc statements in Try.
type Answer struct {
	Columns []string // of the last statement
	Rows    [][]any
	Changed int              // rows that the last statement has matched, see Receipt.RowsAffected
	Hash    objectstore.Hash // of the answers of all statements, for a Precondition of the kind AnswerIs
	Types   []string         // of the columns, see Rows.Types
}
