package sqltype

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// survey is a query whose names are resolved, for one rewrite of a [Planner]. Its binder collects the edits.
type survey struct {
	*binder
	statistics []*sqlite.TableStatistics

	tables     []*Table
	arms       []*boundArm // the inner ones first
	columns    []*expr     // the names that stand for a column of a table
	types      map[*expr]Type
	parameters []*expr
	windows    []*expr         // the calls of window functions
	immovable  []*expr         // volatile calls, and names that stand for an entry of a select list
	tested     map[*query]bool // the queries after EXISTS
	unresolved bool            // the binder does not know what some name stands for
}

// boundArm is a SELECT with its names.
type boundArm struct {
	*arm
	query  *query
	in     *scope
	result *relation
}

// newSurvey returns nil if the text is too long or is no query.
func newSurvey(sql string, schema Schema) *survey {
	if len(sql) > maxPlannedText {
		return nil
	}
	p := newParser(sql)
	p.numbers = map[string]int{}
	q := p.query()
	if p.end(); p.failed {
		return nil
	}

	s := &survey{types: map[*expr]Type{}, tested: map[*query]bool{}}
	s.binder = newBinder(p, Env{Schema: surveyedSchema{schema, s}}, &fractions{})
	s.binder.survey = s
	if s.binder.query(q, nil, demand{}); s.exhausted {
		return nil
	}

	// The text is bound already, so the conversions and refusals of this second binding mean nothing.
	s.edits, s.replaced = nil, nil
	return s
}

// surveyedSchema notes the tables that the binder finds.
type surveyedSchema struct {
	Schema
	survey *survey
}

func (s surveyedSchema) Table(schema, name, revision string) *Table {
	t := s.Schema.Table(schema, name, revision)
	if t == nil || t.View != "" {
		return t
	}
	isSame := func(x *Table) bool { return x.Schema == t.Schema && x.Name == t.Name && x.Revision == t.Revision }
	if !slices.ContainsFunc(s.survey.tables, isSame) {
		s.survey.tables = append(s.survey.tables, t)
	}
	return t
}

// noteQuery is called by the binder. s may be nil.
func (s *survey) noteQuery(q *query, scopes []*scope, results []*relation) {
	for i := 0; s != nil && i < len(q.arms); i++ {
		s.arms = append(s.arms, &boundArm{q.arms[i], q, scopes[i], results[i]})
	}
}

// volatileFunctions give another value each time, or have an effect.
var volatileFunctions = []string{"random", "randomblob", UUIDFunction, "aergo_" + pgvalue.SessionFunction}

// noteExpr is called by the binder. s may be nil.
func (s *survey) noteExpr(e *expr, v value) {
	switch {
	case s == nil:
	case e.kind == paramExpr:
		s.parameters = append(s.parameters, e)
	case e.kind == existsExpr:
		s.tested[e.query] = true
	case e.kind == callExpr && e.window != nil:
		s.windows = append(s.windows, e)
	case e.kind == callExpr && slices.Contains(volatileFunctions, e.text):
		s.immovable = append(s.immovable, e)
	case e.kind != columnExpr:
	case len(e.reads) == 1 && aergosql.Fold(v.column) == e.text:
		s.columns, s.types[e] = append(s.columns, e), v.typ
	case len(e.reads) > 0:
		s.immovable = append(s.immovable, e)
	case e.text != "true" && e.text != "false":
		s.unresolved = true
		s.immovable = append(s.immovable, e)
	}
}

// isLookup reports whether the query finds each of its rows by a primary key.
func (s *survey) isLookup() bool {
	a := s.arms[0]
	known := s.determined(a.arm, a.in, nil, nil)
	return len(s.arms) == 1 && !slices.ContainsFunc(a.in.tables, func(t *rangeTable) bool { return !known.rows[t] })
}

func (outer span) contains(inner span) bool {
	return outer.start <= inner.start && inner.end <= outer.end
}

// text returns a part of the query without any edits.
func (s *survey) text(part span) string { return s.sql[part.start:part.end] }

// operandText returns an expression in parentheses.
func (s *survey) operandText(e *expr) string { return "(" + s.text(e.span) + ")" }

// canCopy reports whether a copy of a part has the same value.
func (s *survey) canCopy(part span) bool {
	return !slices.ContainsFunc(s.immovable, func(e *expr) bool { return part.contains(e.span) })
}

// isColumn reports whether an expression is the name of a column.
func (s *survey) isColumn(e *expr) bool {
	_, is := s.types[e]
	return is
}

// isNegated reports whether an operator such as IN or BETWEEN has a NOT.
func (s *survey) isNegated(e *expr) bool {
	return strings.HasPrefix(unicode15.ToUpper(s.text(e.head)), "NOT")
}

func (e *expr) isOperator(names ...string) bool {
	return e.kind == operatorExpr && slices.Contains(names, e.text)
}

func (e *expr) withoutCollation() *expr {
	for e.isOperator("COLLATE") {
		e = e.args[0]
	}
	return e
}

func (e *expr) readsTable(t *rangeTable) bool {
	return slices.ContainsFunc(e.reads, func(r columnRead) bool { return r.table == t })
}

// conjuncts returns the terms that AND joins in a condition, which may be nil.
func conjuncts(e *expr) []*expr {
	switch {
	case e == nil:
		return nil
	case e.isOperator("AND"):
		return append(conjuncts(e.args[0]), conjuncts(e.args[1])...)
	}
	return []*expr{e}
}

// tablesRead returns the tables of the arm that an expression reads, and those of the enclosing queries.
func (a *boundArm) tablesRead(e *expr) (own, outer []*rangeTable) {
	for in := a.in; in != nil; in = in.outer {
		for _, t := range in.tables {
			switch {
			case !e.readsTable(t):
			case in == a.in:
				own = append(own, t)
			default:
				outer = append(outer, t)
			}
		}
	}
	return own, outer
}

// readsOnly reports whether an expression reads one table, and no other.
func (a *boundArm) readsOnly(e *expr, t *rangeTable) bool {
	own, outer := a.tablesRead(e)
	return len(own) == 1 && own[0] == t && len(outer) == 0
}

// mergesColumns reports whether the arm has USING or NATURAL, or hides the names of joined tables.
func (a *boundArm) mergesColumns() bool {
	var merges func(s *source) bool
	merges = func(s *source) bool {
		return s.natural || s.using != nil || s.nested != nil && s.aliased || slices.ContainsFunc(s.nested, merges)
	}
	return slices.ContainsFunc(a.from, merges)
}

// hasRightJoin reports whether the arm has a RIGHT or FULL JOIN outside of parentheses.
func (a *boundArm) hasRightJoin() bool {
	return slices.ContainsFunc(a.from, func(s *source) bool { return s.keepsRight })
}

// hasKnownColumns reports whether each table has a name and known columns, so that a rewrite can list them.
func (a *boundArm) hasKnownColumns() bool {
	return !slices.ContainsFunc(a.in.tables, func(t *rangeTable) bool { return t.opaque || t.name == "" && len(a.in.tables) > 1 })
}

// innerTerms returns the terms of WHERE and of the inner joins.
func (a *boundArm) innerTerms() []*expr {
	terms := conjuncts(a.where)
	for _, s := range a.from {
		if !s.outer {
			terms = append(terms, conjuncts(s.on)...)
		}
	}
	return terms
}
