package contracttest

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func (e expectRows) run(w *world) error {
	columns, came, err := w.query(e.as, e.query)
	if err != nil {
		return err
	}
	if len(e.want.list) > 0 && len(e.want.list[0]) != len(columns) {
		return w.failed(e.want.off, "the query has %d columns, but %d are expected", len(columns), len(e.want.list[0]))
	}
	return w.compare(e.want.off, "the query gives", columns, e.want.list, came, e.one)
}

// query runs SQL on the current branch for a persona.
func (w *world) query(reader string, q query) (columns []string, list [][]any, err error) {
	// Blanks before the query give its errors the same line and column as in the file.
	above := w.script.text[:q.off]
	column := q.off - strings.LastIndexByte(above, '\n') - 1
	sql := strings.Repeat("\n", strings.Count(above, "\n")) + strings.Repeat(" ", column) + q.sql
	r, err := w.queryAs(reader, sql, q.args)
	if err != nil {
		return nil, nil, w.wrongQuery(q, err)
	}
	defer func() { _ = r.Close() }() // read-only
	for r.Next() {
		if len(list) == maxRows {
			return nil, nil, w.failed(q.off, "the query gives more than %d rows", maxRows)
		}
		list = append(list, r.Values())
	}
	if err := r.Err(); err != nil {
		return nil, nil, w.wrongQuery(q, err)
	}
	return r.Columns(), list, nil
}

// queryAs applies the read rules of the test's own main, which is not the ledger's.
func (w *world) queryAs(reader, sql string, args []any) (*sqlcontract.Rows, error) {
	l := w.repo.Ledger()
	main, err1 := l.StateOf(w.real("main"))
	state, err2 := l.StateOf(w.real(w.branch))
	if err := cmp.Or(err1, err2); err != nil {
		return nil, err
	}
	access, err := l.Engine().Access(main, accountOf(reader))
	if err != nil {
		return nil, err
	} else if access == nil {
		return w.repo.Query(w.ctx, w.real(w.branch), sql, args...)
	}
	tree, err := l.TreeOf(state)
	if err != nil {
		return nil, err
	}
	defer tree.Close()
	return tree.QueryAt(w.ctx, state, sqlcontract.Past{Access: access}, sql, args...)
}

// wrongQuery adds the place to an error of a query, unless the error shows its line itself. Lines
// and columns of the query are those of the file.
func (w *world) wrongQuery(q query, err error) error {
	f := fault.Of(err)
	if f == nil || w.ctx.Err() != nil {
		return err
	}
	if !strings.Contains(f.What, "\n") {
		return w.script.failAt(q.off, f.What, err)
	}
	at := fault.Of(w.script.failAt(q.off, "", err))
	place, _, _ := strings.Cut(at.What, "\n")
	at.What = place + f.What
	return at
}

// compare fails unless both lists have equal rows in the same order.
func (w *world) compare(off int, what string, columns []string, want, came [][]any, one bool) error {
	same := len(want) == len(came)
	want = slices.Clone(want)
	for i := range min(len(want), len(came)) {
		if slices.EqualFunc(want[i], came[i], matches) {
			want[i] = came[i] // so that 12.5 and 12.50 are not shown as a difference
		} else {
			same = false
		}
	}
	if same {
		return nil
	}
	expected, got := showRows(want), showRows(came)
	if one && len(came) == 1 && len(came[0]) == 1 {
		expected, got = show(want[0][0]), show(came[0][0])
	}
	if len(expected)+len(got) < 60 {
		return w.failed(off, "%s %s, expected %s", what, got, expected)
	}
	err := fault.Of(w.failed(off, "%s other rows (- expected, + actual)", what))
	err.What += difference(columns, want, came)
	return err
}

// matches tells whether a cell has the value of a literal. The scale of a DECIMAL does not matter, and TRUE and FALSE are also 1
// and 0.
func matches(literal, cell any) bool {
	switch x := cell.(type) {
	case decimal.Decimal:
		d, ok := sqlvalue.Exact(literal)
		return ok && d.Cmp(x) == 0
	case float64:
		if d, ok := literal.(decimal.Decimal); ok {
			literal = d.Float64()
		}
	}
	return sqlcontract.SameCell(asInteger(literal), asInteger(cell))
}

// asInteger returns 1 for true, 0 for false, and any other value unchanged.
func asInteger(v any) any {
	switch v {
	case true:
		return int64(1)
	case false:
		return int64(0)
	}
	return v
}

// show formats a cell as a literal of the test language and cuts a long one.
func show(v any) string {
	const most = 100
	switch x := v.(type) {
	case nil:
		return "NULL"
	case int64:
		return strconv.FormatInt(x, 10)
	case float64:
		s := strconv.FormatFloat(x, 'g', -1, 64)
		if !strings.ContainsAny(s, ".eIN") {
			s += ".0"
		}
		return s
	case string:
		if r := []rune(x); len(r) > most {
			x = string(r[:most]) + "…"
		}
		return "'" + strings.ReplaceAll(x, "'", "''") + "'"
	case []byte:
		if len(x) > most/2 {
			return "x'" + hex.EncodeToString(x[:most/2]) + "…'"
		}
		return "x'" + hex.EncodeToString(x) + "'"
	}
	return fmt.Sprint(v)
}
