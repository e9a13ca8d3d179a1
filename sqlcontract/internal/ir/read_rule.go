package ir

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// ReadRule is one READ RULE statement, checked against the schema. It shows some columns of some rows to some readers. A table that has
// rules hides every cell that none of them shows.
type ReadRule struct {
	Table   string
	Columns []string   // empty: all columns
	For     Visibility // Public, Role or Owner
	Roles   []string   // for Role, in source order
	Where   string     // the condition as it is written; empty: all rows
	Line    int

	filter filter
}

// filter is the compiled WHERE of a read rule. Its only parameter is @caller.
type filter struct {
	Offset       int      // of the condition in Source
	SQL          string   // the condition for SQLite, in parentheses; empty: all rows
	Subquery     bool     // Tables is not empty
	Tables       []string // that its subqueries read, sorted
	Columns      []int    // of the row, that it names, sorted
	CallerColumn int      // the TEXT column, if the whole condition is column = @caller; otherwise -1
}

// FilterOf returns the compiled condition of a rule.
func FilterOf(r *ReadRule) *filter { return &r.filter }

// ReadRulesOn returns the rules of one of the contract's tables, in source order.
func (c *Contract) ReadRulesOn(t *Table) []ReadRule {
	var rules []ReadRule
	for _, r := range c.ReadRules {
		if r.Table == t.Name {
			rules = append(rules, r)
		}
	}
	return rules
}

// Covers reports whether the rule shows a column of its table. Every rule shows the key, and the generated columns whose inputs it shows.
func (r ReadRule) Covers(t *Table, column int) bool {
	if len(r.Columns) == 0 {
		return true
	}
	for _, i := range InputsOf(t, column) {
		if !slices.Contains(t.Key, i) && !slices.Contains(r.Columns, t.Columns[i].Name) {
			return false
		}
	}
	return true
}

// ConditionInput returns the column of another version of a table that a condition reads in place of c. It is -1 unless that version
// stores the same kind of values, because a migration may have changed their meaning.
func ConditionInput(version *Table, c Column) int {
	return slices.IndexFunc(version.Columns, func(x Column) bool {
		return x.StoredAs() == c.StoredAs() && !x.Generated && sqlvalue.Of(x.Type).Kind == sqlvalue.Of(c.Type).Kind
	})
}

// InputsOf returns the stored columns from which a generated column of dialect 2 is computed. For a stored column it returns that.
func InputsOf(t *Table, column int) []int {
	reached := []int{column}
	for n := 0; n < len(reached); n++ {
		for _, i := range t.inputs[reached[n]] {
			if !slices.Contains(reached, i) {
				reached = append(reached, i)
			}
		}
	}
	return slices.DeleteFunc(reached, func(i int) bool { return t.Columns[i].Generated })
}

// AddInput records that the expression of a generated column names another column, while the table is being compiled.
func AddInput(t *Table, generated, input int) {
	if t.inputs == nil {
		t.inputs = map[int][]int{}
	}
	t.inputs[generated] = append(t.inputs[generated], input)
}

// String returns the rule as in the source, on one line and without the words READ RULE.
func (r ReadRule) String() string {
	s := "ON " + aergosql.Name(r.Table)
	if len(r.Columns) > 0 {
		s += " (" + aergosql.Names(r.Columns...) + ")"
	}
	s += " FOR " + unicode15.ToUpper(r.For.String())
	if r.For == Role {
		s += " (" + strings.Join(r.Roles, ", ") + ")"
	}
	if r.Where != "" {
		s += " WHERE " + OneLine(r.Where)
	}
	return s
}

// OneLine returns SQL with one blank in place of each run of blanks and comments.
func OneLine(sql string) string {
	var b strings.Builder
	end := 0
	for _, t := range aergosql.Split(sql) {
		if t.Start > end && end > 0 {
			b.WriteByte(' ')
		}
		b.WriteString(sql[t.Start:t.End])
		end = t.End
	}
	return b.String()
}
