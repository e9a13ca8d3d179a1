package pgsession

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// The ledger compiles a statement for the types of its arguments, and NULL is a type of its own. Compiling costs ten times as much as
// running. So the INSERTs of a COPY do not pass NULL for a column whose NULLs are scattered over the rows. They mask that column: each
// of its cells is CASE WHEN present THEN value END, and a filler takes the place of NULL. Then all batches share one compiled statement.

// inserter turns the batches of a COPY into INSERTs.
type inserter struct {
	head    string // the statement up to its rows
	columns []pgsql.Column
	masked  []int // the masked columns; it only grows

	query *query // of the last batch; nil before the first
	shape batchShape
}

// batchShape decides the text of an INSERT.
type batchShape struct{ cells, maskedColumns int }

// statementFor returns the INSERT of a batch, with its arguments. It overwrites cells. The first batch is never masked, so the log shows a
// short COPY as a plain INSERT.
func (in *inserter) statementFor(s *session, cells []any) (*query, []any, error) {
	if in.query != nil {
		in.maskNulls(cells)
	}
	rows := len(cells) / len(in.columns)
	if shape := (batchShape{len(cells), len(in.masked)}); shape != in.shape {
		sql, types := in.text(rows)
		q, err := s.queryOf(sql, types...)
		if err != nil {
			return nil, nil, err
		}
		in.query, in.shape = q, shape
	}

	args := cells
	for row := range rows {
		for _, column := range in.masked {
			at := row*len(in.columns) + column
			present := args[at] != nil
			if !present {
				args[at] = fillers[in.columns[column].Type.Kind]
			}
			args = append(args, present)
		}
	}
	return in.query, args, nil
}

// maskNulls masks the columns that have NULL in a batch.
func (in *inserter) maskNulls(cells []any) {
	for i, cell := range cells {
		if cell != nil {
			continue
		}
		column := i % len(in.columns)
		c := &in.columns[column]
		takesFiller := !c.NotNull && !c.Identity && fillers[c.Type.Kind] != nil
		if takesFiller && !slices.Contains(in.masked, column) {
			in.masked = append(in.masked, column)
		}
	}
}

// text returns the INSERT of so many rows, with the OIDs of its parameters. The parameters for the cells come first, and then one
// for each masked cell, which says whether it is present.
func (in *inserter) text(rows int) (sql string, types []uint32) {
	lists, values := make([]string, rows), make([]string, len(in.columns))
	types = make([]uint32, rows*len(in.columns))
	for row := range lists {
		first := row * len(in.columns)
		for column := range values {
			values[column] = fmt.Sprint("$", first+column+1)
		}
		for _, column := range in.masked {
			types[first+column] = in.columns[column].Type.OID
			types = append(types, pgvalue.Bool.OID)
			values[column] = fmt.Sprintf("CASE WHEN $%d THEN %s END", len(types), values[column])
		}
		lists[row] = "(" + strings.Join(values, ", ") + ")"
	}
	return in.head + strings.Join(lists, ", "), types
}

// fillers has a valid cell of each kind. The log keeps them, so they never come from another row, which may be erased.
var fillers = map[sqlvalue.Kind]any{
	sqlvalue.Integer:     int64(0),
	sqlvalue.Text:        "",
	sqlvalue.Blob:        []byte{0},
	sqlvalue.Boolean:     false,
	sqlvalue.Real:        0.0,
	sqlvalue.Decimal:     decimal.Decimal{},
	sqlvalue.Date:        "2000-01-01",
	sqlvalue.Time:        "00:00:00",
	sqlvalue.Timestamp:   "2000-01-01 00:00:00",
	sqlvalue.TimestampTZ: "2000-01-01 00:00:00+00",
	sqlvalue.Interval:    "00:00:00",
	sqlvalue.UUID:        "00000000-0000-0000-0000-000000000000",
	sqlvalue.JSON:        "[]",
	sqlvalue.JSONB:       "[]",
}
