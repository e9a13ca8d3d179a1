package pgsql

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// Plan has the steps of a statement with writes inside WITH. They run in this order and in one transaction, with the help of a [Run].
type Plan struct {
	Steps   []*Step
	Written []string // the schemas that it writes
	// IsExclusive is set if a step writes rows that another one has selected. Nobody else may write those schemas in between.
	IsExclusive bool
}

// WritesSelected reports whether a step may write values that another one has read at the snapshot.
func (p *Plan) WritesSelected() bool {
	return p.IsExclusive || slices.ContainsFunc(p.Steps, func(s *Step) bool { return s.AtSnapshot && !s.Local && !s.isMain })
}

// Step is a statement of a plan. Its SQL has marks for the rows of earlier steps.
type Step struct {
	Statement
	AtSnapshot bool // it is a query that must not see the writes of the plan
	IsEarly    bool // a later step might have repaired a foreign key that this one violates

	isMain  bool // its rows and their number are the result
	keeps   int  // the number of the list that gets its rows, or 0
	expects int  // the list whose rows it must all find, or 0

	// If its rows end with keys:
	table   string
	keySize int
}

// rowsMark stands for the query of a list of kept rows.
func rowsMark(list int) string { return holeMark + strconv.Itoa(list) + holeMark }

// Run has what the steps of a plan have given so far.
type Run struct {
	Rows  [][]any // of the main statement; they may have more values than it has columns
	Count int     // of its tag

	kept    map[int][][]any
	changed map[rowKey]*Step // the rows that were inserted or updated, in tables with several writes
}

type rowKey struct{ table, key string }

// NewRun returns the state before the first step.
func NewRun() *Run { return &Run{kept: map[int][][]any{}, changed: map[rowKey]*Step{}} }

// Statement returns a step with the rows that it needs as further arguments.
func (r *Run) Statement(step *Step) (*Statement, error) {
	s := step.Statement
	pieces := strings.Split(s.SQL, holeMark)
	for i := 1; i < len(pieces); i += 2 {
		list, err := strconv.Atoi(pieces[i])
		if err != nil {
			return nil, fmt.Errorf("reading the mark of a step: %w", err)
		}

		var queries []string
		for _, batch := range batchesOf(r.kept[list]) {
			text, err := pgvalue.Rows(batch)
			if err != nil {
				return nil, err
			}
			s.literals = append(s.literals, text)
			queries = append(queries, fmt.Sprintf("SELECT value AS pg_row FROM json_each(?%d)", len(s.args)+len(s.literals)))
		}
		pieces[i] = strings.Join(queries, " UNION ALL ")
	}
	s.SQL = strings.Join(pieces, "")
	return &s, nil
}

// batchSize is the memory of the rows in one argument. Even if JSON needs six bytes for each of theirs, the argument is not too long.
const batchSize = sqlvalue.MaxLength / 6

// batchesOf splits rows into at least one batch.
func batchesOf(rows [][]any) (batches [][][]any) {
	first, size := 0, 0
	for i, row := range rows {
		bytes := membudget.OfValues(row)
		if size+bytes > batchSize && i > first {
			batches, first, size = append(batches, rows[first:i]), i, 0
		}
		size += bytes
	}
	return append(batches, rows[first:])
}

// errChangedTwice refuses a statement for which PostgreSQL keeps only one of two changes, and does not say which.
var errChangedTwice = pgvalue.Unsupported("changing one row in two parts of a statement")

// Finish takes the result of a step: its rows, and the number of those that it has written.
func (r *Run) Finish(step *Step, rows [][]any, written int) (err error) {
	if step.expects != 0 && written != len(r.kept[step.expects]) {
		return errChangedTwice
	}
	switch {
	case step.keySize == 0:
	case step.Verb == "SELECT":
		rows, err = r.unchangedRows(step, rows)
	default:
		err = r.noteChanged(step, rows)
	}
	if err != nil {
		return err
	}

	if step.keeps != 0 {
		r.kept[step.keeps] = rows
	}
	if step.isMain {
		r.Rows, r.Count = rows, max(len(rows), written)
	}
	return nil
}

// unchangedRows returns the first of the selected rows with each key. It fails if a step has changed one of them.
func (r *Run) unchangedRows(step *Step, rows [][]any) ([][]any, error) {
	if slices.ContainsFunc(rows, func(row []any) bool { return r.changed[step.keyOf(row)] != nil }) {
		return nil, errChangedTwice
	}
	seen := map[rowKey]bool{}
	return slices.DeleteFunc(rows, func(row []any) bool {
		key := step.keyOf(row)
		isRepeated := seen[key]
		seen[key] = true
		return isRepeated
	}), nil
}

func (r *Run) noteChanged(step *Step, rows [][]any) error {
	for _, row := range rows {
		key := step.keyOf(row)
		switch r.changed[key] {
		case nil:
			r.changed[key] = step
		case step:
			return ErrAffectedTwice
		default:
			return errChangedTwice
		}
	}
	return nil
}

func (s *Step) keyOf(row []any) rowKey {
	return rowKey{s.table, fmt.Sprintf("%q", slicesx.Map(row[len(row)-s.keySize:], sqlvalue.CellText))}
}
