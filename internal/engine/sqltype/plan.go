package sqltype

import (
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// Limits of the rewrites. Each one parses the query again.
const (
	maxPlannedText = 64 << 10 // bytes
	maxRewrites    = 48
)

// A Planner rewrites a query so that SQLite finds a better plan for it. Its input is the SQL that [Bind] has written, and its output
// gives the same rows. The rewrites depend on local statistics, so they are never for SQL that is signed or pays gas.
type Planner struct {
	schema Schema
	first  *survey
}

// NewPlanner returns the planner of a query, or nil if the query needs none or cannot be analyzed.
func NewPlanner(sql string, schema Schema) *Planner {
	s := newSurvey(sql, schema)
	if s == nil || len(s.tables) == 0 || s.isLookup() {
		return nil
	}
	return &Planner{schema, s}
}

// Tables returns the tables that the query reads, also through views.
func (p *Planner) Tables() []*Table { return p.first.tables }

// Rewrite returns the query for SQLite. If it differs from the original, its parameters are written as ?N, and its columns may
// have other names. statistics may lack some of the tables. Call Rewrite once.
func (p *Planner) Rewrite(statistics []*sqlite.TableStatistics) string {
	s, original := p.first, p.first.sql
	apply := func(rewrite func(*survey)) (changed bool) {
		s.statistics = statistics
		if rewrite(s); len(s.edits) == 0 {
			return false
		}
		next := newSurvey(s.rewritten(), p.schema)
		if next == nil { // the text has become too long
			s.edits, s.replaced = nil, nil
			return false
		}
		s = next
		return true
	}

	apply((*survey).numberParameters)
	numbered := s.sql
	if slices.ContainsFunc(aergosql.Split(numbered), func(t aergosql.Token) bool {
		return t.Kind == aergosql.Variable && paramNumber(numbered[t.Start:t.End]) == 0
	}) {
		return original
	}

	apply((*survey).addBounds)
	apply((*survey).shortenRowMisses)
	for n := 0; n < maxRewrites && apply((*survey).fixFirstJoin); n++ {
	}
	apply((*survey).walkOrderedIndexes)
	apply((*survey).narrowOpenRanges)

	if s.sql == numbered {
		return original
	}
	return s.sql
}

// numberParameters lets the other rewrites copy and move parameters.
func (s *survey) numberParameters() {
	for _, e := range s.parameters {
		if number := "?" + strconv.Itoa(e.number); e.text != number {
			s.substitute(e.span, number+" ")
		}
	}
}

// fixFirstJoin rewrites the first join or subquery that would read a whole table for each row of another one.
func (s *survey) fixFirstJoin() {
	if s.unresolved { // such a name could come to mean another column
		return
	}
	for _, a := range s.arms {
		if !a.mergesColumns() && (s.splitRightJoin(a) || s.indexInnerTable(a)) {
			return
		}
	}
}

// rewritten returns the query with its edits. A result column keeps its name, because an outer query may use it.
func (s *survey) rewritten() string {
	edits := slices.Clone(s.edits)
	for _, r := range s.results {
		isEdited := slices.ContainsFunc(edits, func(e edit) bool { return r.contains(e.span) })
		if isEdited && r.expr != nil && r.alias == "" {
			s.surround(r.span, "", " AS "+quoted(r.fields[0].name))
		}
	}
	sql, _ := s.edited(span{0, len(s.sql)})
	return sql
}

// expandStars writes out the stars of an arm, so that a later rewrite can change the columns of its tables. It reports whether
// the arm has any.
func (s *survey) expandStars(a *boundArm) (found bool) {
	for _, r := range s.results {
		if r.expr != nil || !slices.Contains(a.items, r.item) {
			continue
		}
		var list []string
		for _, f := range r.fields {
			list = append(list, f.at.text+" AS "+quoted(f.name))
		}
		if s.tested[a.query] && len(a.query.arms) == 1 && a.query.order == nil && a.groups == nil && !a.distinct {
			list = []string{"1"}
		}
		s.substitute(r.span, " "+strings.Join(list, ", ")+" ")
		found = true
	}
	return found
}

// newName returns a name that the query does not have.
func (s *survey) newName(kind string) string {
	folded := aergosql.Fold(s.sql)
	for n := 1; ; n++ {
		if name := "aergo_" + kind + "_" + strconv.Itoa(n); !strings.Contains(folded, name) {
			return name
		}
	}
}

// statisticsOf returns the statistics of a table, or nil.
func (s *survey) statisticsOf(t *rangeTable) *sqlite.TableStatistics {
	if t.table == nil || t.table.Revision != "" {
		return nil
	}
	for _, x := range s.statistics {
		if x.Schema == t.table.Schema && x.Name == t.table.Name {
			return x
		}
	}
	return nil
}

// boundPrefix returns how many of the first columns of an index are in a set of names.
func boundPrefix(index sqlite.IndexStatistics, columns map[string]bool) (n int) {
	for n < len(index.Columns) && columns[aergosql.Fold(index.Columns[n])] {
		n++
	}
	return n
}
