package compiler

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// expression cuts out one expression, which must not be empty.
func (p *parser) expression(stop func(int) bool) (cut [2]int, err error) {
	to, err := p.until(p.scope != nil, stop)
	if err != nil {
		return cut, err
	}
	if to == p.i {
		return cut, p.unexpected("expected an expression")
	}
	cut = [2]int{p.i, to}
	p.i = to
	return cut, nil
}

// query cuts out one piece of SQL: an expression or a whole statement.
func (p *parser) query(use queryUse, stop func(int) bool) (*ir.Query, error) {
	cut, err := p.expression(stop)
	if err != nil {
		return nil, err
	}
	return p.addQuery(use, [][2]int{cut})
}

// queryList cuts out expressions separated by commas, up to the semicolon.
func (p *parser) queryList(use queryUse) (*ir.Query, error) {
	var cuts [][2]int
	for {
		cut, err := p.expression(func(i int) bool { return p.Op(i, ",") })
		if err != nil {
			return nil, err
		}
		if cuts = append(cuts, cut); len(cuts) > maxParams {
			return nil, p.Fail(fault.ContractTooLarge, p.off(), "return a SELECT of several rows", "more than %d values", maxParams)
		}
		if !p.takeOp(",") {
			return p.addQuery(use, cuts)
		}
	}
}

// addQuery builds the SQL of one or more cuts. A statement stays as it is; an expression e becomes
// SELECT (e), several become SELECT (e), (f). Parameters get the names that SQLite sees, which have
// the same length.
func (p *parser) addQuery(use queryUse, cuts [][2]int) (*ir.Query, error) {
	first := p.Tokens[cuts[0][0]].Start
	q := &ir.Query{Offset: first}
	pend := &pending{q: q, use: use, action: p.current}
	whole := use == useStatement || use == useRows
	if use == useReturn {
		switch p.Upper(cuts[0][0]) {
		case "SELECT", "WITH", "VALUES":
			whole = true
		}
	}
	var sql strings.Builder
	for k, cut := range cuts {
		switch {
		case whole:
		case k == 0:
			sql.WriteString("SELECT (")
		default:
			sql.WriteString(", (")
		}
		from, to := p.Tokens[cut[0]].Start, p.Tokens[cut[1]-1].End
		pend.segments = append(pend.segments, segment{sql.Len(), from, to - from})
		at := from
		for i := cut[0]; i < cut[1]; i++ {
			q.Literal = max(q.Literal, p.Tokens[i].LiteralLen())
			if p.countsAll(i) {
				sql.WriteString(p.Text[at:p.Tokens[i].Start] + "1")
				at = p.Tokens[i].End
			}
			if p.Tokens[i].Kind != aergosql.Variable || p.Tokens[i].Start < at { // the @time of :row.@time is done
				continue
			}
			name, end, err := p.variable(pend, i)
			if err != nil {
				return nil, err
			}
			sql.WriteString(p.Text[at:p.Tokens[i].Start])
			sql.WriteString(name)
			at = end
		}
		sql.WriteString(p.Text[at:to])
		if !whole {
			sql.WriteString(")")
		}
	}
	q.SQL = sql.String()
	p.pending = append(p.pending, pend)
	return q, nil
}

// countsAll tells whether token i is the star of count(*). SQLite runs count(*) over a whole table
// in a single VM step, but count(1), with the same result, takes steps for each row.
func (p *parser) countsAll(i int) bool {
	return p.Op(i, "*") && p.Upper(i-2) == "COUNT" && p.Op(i-1, "(") && p.Op(i+1, ")")
}

// rewriteCountAll returns the text of the tokens [from, to), with count(1) in place of count(*).
func (p *parser) rewriteCountAll(from, to int) string {
	start := p.Tokens[from].Start
	sql := []byte(p.Text[start:p.Tokens[to-1].End])
	for i := from; i < to; i++ {
		if p.countsAll(i) {
			sql[p.Tokens[i].Start-start] = '1'
		}
	}
	return string(sql)
}

// rowColumn tells whether tokens i, i+1, i+2 are :row.column without blanks.
func (p *parser) rowColumn(i int) bool {
	return i+2 < len(p.Tokens) && p.Tokens[i].Kind == aergosql.Variable && p.Op(i+1, ".") && p.Tokens[i].End == p.Tokens[i+1].Start &&
		(p.Tokens[i+2].Kind == aergosql.Word || p.Tokens[i+2].Kind == aergosql.Quoted) && p.Tokens[i+1].End == p.Tokens[i+2].Start
}

// variable resolves the parameter at token i. It gives the name for SQLite and the offset up to
// which that name replaces the source.
func (p *parser) variable(pend *pending, i int) (name string, end int, err error) {
	t := p.Tokens[i]
	x := aergosql.Fold(p.Val(i))
	if p.scope == nil {
		return "", 0, p.Fail(fault.InvalidSchema, t.Start, "only actions have parameters and values such as @caller", "the parameter %s is used outside of an action", x)
	}
	if x[0] == '@' {
		if !slices.Contains(ir.ContextValues, x) {
			return "", 0, p.Fail(fault.UnknownName, t.Start, "known are "+strings.Join(ir.ContextValues, " "), "there is no %s%s", x, aergosql.DidYouMean(x, ir.ContextValues))
		}
		return x, t.End, nil
	}
	for _, r := range p.scope.rows {
		if r.name != x[1:] {
			continue
		}
		if r.of != nil {
			return p.provenColumn(r.of, i)
		}
		if !p.rowColumn(i) {
			return "", 0, p.Fail(fault.ContractSyntax, t.Start, "write "+x+".column without blanks", "%s is the row variable of a FOR", x)
		}
		col := aergosql.NameOf(p.Val(i + 2))
		pend.refs = append(pend.refs, rowRef{r, col, p.Tokens[i+2].Start})
		quotes := strings.Repeat(" ", len(p.Val(i+2))-len(col)) // of :row."order"
		return x + "$" + col + quotes, p.Tokens[i+2].End, nil
	}
	if !p.scope.adhoc[x[1:]] && !slices.Contains(p.scope.vars, x[1:]) {
		names := slices.Clone(p.scope.vars)
		for _, r := range p.scope.rows {
			names = append(names, r.name)
		}
		next := "declare it in the action's parameters, or with LET before it is used"
		return "", 0, p.Fail(fault.UnknownName, t.Start, next, "there is no %s%s", x, colon(aergosql.DidYouMean(x[1:], names)))
	}
	if p.rowColumn(i) {
		return "", 0, p.Fail(fault.UnknownName, t.Start, "FOR row IN (SELECT …) DO gives rows with columns", "%s is a single value, so it has no columns", x)
	}
	return x, t.End, nil
}

// colon adds the sigil to the name in a hint of DidYouMean.
func colon(hint string) string { return strings.Replace(hint, "mean ", "mean :", 1) }
