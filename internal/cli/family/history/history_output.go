package history

import (
	"encoding/json"
	"errors"
	"strings"

	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
)

// callLister prints the rows of queries that all have the same columns: as lines for people, in the
// chosen format, or as JSON.
type callLister struct {
	a        *command.Context
	document func(row []any) error    // for --json
	text     func(row []any) []string // a line for people, in columns
	rows     *render.RowWriter        // for csv and md; nil before the first query
}

func (l *callLister) run(rev, sql string, args ...any) (err error) {
	a := l.a
	format, err := a.RowFormat()
	if err != nil {
		return err
	}
	r, err := a.Open()
	if err != nil {
		return err
	}
	rows, err := r.Query(a.Ctx, rev, sql, args...)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, rows.Close()) }()
	if l.rows == nil && (format == "csv" || format == "md") {
		if l.rows, err = a.Rows(rows.Columns()); err != nil {
			return err
		}
	}
	var lines [][]string
	for rows.Next() {
		switch {
		case l.rows != nil:
			err = l.rows.Row(rows.Values())
		case a.JSON:
			err = l.document(rows.Values())
		default:
			if lines = append(lines, l.text(rows.Values())); len(lines) == render.TableSample {
				a.Columns(lines)
				lines = lines[:0]
			}
		}
		if err != nil {
			return err
		}
	}
	a.Columns(lines)
	return rows.Err()
}

func (l *callLister) flush() error { return l.a.Out.Flush() }

func (l *callLister) close() error {
	if l.rows == nil {
		return nil
	}
	return l.rows.Close()
}

// fieldsText is a JSON object of cells in a line: "sku=tea n=8".
func fieldsText(object string) string {
	d := json.NewDecoder(strings.NewReader(object))
	d.UseNumber()
	var parts []string
	name := ""
	for {
		t, err := d.Token()
		if err != nil {
			return strings.Join(parts, " ")
		}
		switch {
		case t == json.Delim('{') || t == json.Delim('}'):
		case name == "":
			name = t.(string) + "="
		default:
			if n, ok := t.(json.Number); ok {
				t = n.String()
			}
			parts, name = append(parts, human.Clean(name)+human.Cell(t)), ""
		}
	}
}

// rowSource gives changed rows to fn. They may be too many to hold.
type rowSource func(fn func(ledger.RowDiff) error) error

func sourceOf(rows []ledger.RowDiff) rowSource {
	return func(fn func(ledger.RowDiff) error) (err error) {
		for i := 0; i < len(rows) && err == nil; i++ {
			err = fn(rows[i])
		}
		return err
	}
}

// pageRows is the number of rows whose columns are aligned with each other.
const pageRows = 10_000

// inPages counts all rows, and gives the wanted ones to list, a page at a time.
func (rows rowSource) inPages(wanted func(ledger.RowDiff) bool, list func([]ledger.RowDiff)) (all ledger.ChangeCounts, shown int, err error) {
	var page []ledger.RowDiff
	err = rows(func(d ledger.RowDiff) error {
		if all.Add(d); wanted(d) {
			page, shown = append(page, d), shown+1
		}
		if len(page) == pageRows {
			list(page)
			page = page[:0]
		}
		return nil
	})
	if err == nil {
		list(page)
	}
	return all, shown, err
}

// diffTable prints one line for each cell that differs, for spreadsheets.
func diffTable(a *command.Context, rows rowSource) error {
	w, err := a.Rows([]string{"contract", "table", "key", "column", "old", "new"})
	if err != nil {
		return err
	}
	err = rows(func(r ledger.RowDiff) error {
		for i := len(r.Key); i < len(r.Columns); i++ {
			before, after := human.CellAt(r.Old, i), human.CellAt(r.New, i)
			if r.Old != nil && r.New != nil && human.SameCell(r, i) {
				continue
			}
			if err := w.Row([]any{r.Contract, r.Table, human.KeyText(r), r.Columns[i], before, after}); err != nil {
				return err
			}
		}
		if len(r.Key) == len(r.Columns) { // the row has only key columns
			what := []any{"absent", "present"}
			if r.New == nil {
				what[0], what[1] = what[1], what[0]
			}
			return w.Row([]any{r.Contract, r.Table, human.KeyText(r), "", what[0], what[1]})
		}
		return nil
	})
	if err != nil {
		return err
	}
	return w.Close()
}
