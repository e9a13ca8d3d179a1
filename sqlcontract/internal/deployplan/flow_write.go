package deployplan

import (
	"cmp"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/compiler"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// returning returns what the RETURNING of a write depends on. The values of columns that it does not return do not count. Nor do the
// cells of a new row, which have only what the statement has put there.
func (t *tracer) returning(c *ir.Contract, f *flow, q *ir.Query) origins {
	sql := ir.Written(q)
	sites, err := sqltype.SitesOf(sql)
	uses, resolved := writtenUses(c, q)
	table := c.Table(sites.Target.Name)
	if err != nil || table == nil || !resolved {
		return t.query(c, f, q)
	}
	clause := offsetOf("returning", sql)
	var returned []int
	for _, u := range usesIn(uses, clause, len(sql)) {
		if i := ir.ColumnIndex(table, u.Column); u.Table.Name == table.Name && i >= 0 {
			returned = append(returned, ir.InputsOf(table, i)...)
		}
	}
	upserts := sites.Inserts && len(sites.Choices) > 0 // excluded.x can carry a value to any column
	rereads := slices.ContainsFunc(sites.Reads, func(s sqltype.Site) bool { return s.Start > clause })
	unreturned := slices.DeleteFunc(sites.Values, func(v sqltype.Value) bool { return upserts || rereads || fillsAny(table, v, returned) })
	onlyNewRow := sites.Inserts && !upserts && !rereads
	uses = slices.DeleteFunc(uses, func(u sqltype.Use) bool {
		return sites.Inserts && !upserts && u.Start == sites.Target.Start || onlyNewRow && u.Start > clause
	})
	return t.without(c, f, sql, uses, unreturned)
}

// write traces what a statement puts into cells that all readers see. Whether it runs depends on control.
func (t *tracer) write(c *ir.Contract, f *flow, q *ir.Query, control origins) {
	sql := ir.Written(q)
	hidden, public := hiddenValues(c, sql)
	if !public {
		return
	}
	if uses, resolved := writtenUses(c, q); resolved {
		t.send(f, copied, union(t.without(c, f, sql, uses, hidden), control))
	} else {
		t.send(f, copied, union(t.query(c, f, q), control))
	}
}

// hiddenValues returns the values that a statement stores only in columns which rules hide. public tells whether it may change
// anything that all readers see.
func hiddenValues(c *ir.Contract, sql string) (hidden []sqltype.Value, public bool) {
	sites, err := sqltype.SitesOf(sql)
	table := c.Table(sites.Target.Name)
	if err != nil || table == nil || c.ReadRulesOn(table) == nil {
		return nil, err != nil || sites.Target.Name != ""
	}
	var shown []int
	for i := range table.Columns {
		if (origin{c, table, i}).shownTo("") {
			shown = append(shown, i)
		}
	}
	hidden = slices.DeleteFunc(slices.Clone(sites.Values), func(v sqltype.Value) bool { return fillsAny(table, v, shown) })
	if !sites.Inserts && len(sites.Assigned) > 0 {
		return hidden, len(hidden) < len(sites.Values)
	}
	return hidden, shown != nil // all readers see that a row comes or goes
}

// writtenUses returns the names in a statement, with their offsets in ir.Written(q) and not in the source. Binding again may fail for
// the types of variables, but usually still resolves the names.
func writtenUses(c *ir.Contract, q *ir.Query) (uses []sqltype.Use, resolved bool) {
	bound, _ := sqltype.Bind(ir.Written(q), sqltype.Env{Schema: compiler.SchemaOf(c), Replayed: true})
	return bound.Uses, len(bound.Uses) == len(ir.UsesOf(q))
}

// without returns what a statement depends on, apart from some of its values.
func (t *tracer) without(c *ir.Contract, f *flow, sql string, uses []sqltype.Use, values []sqltype.Value) origins {
	found := t.columns(c, slices.DeleteFunc(uses, func(u sqltype.Use) bool { return u.Written || inAny(values, u.Start) }))
	for token := range aergosql.Scan(sql) {
		if token.Kind == aergosql.Variable && !inAny(values, token.Start) {
			maps.Copy(found, f.parameter(sql[token.Start:token.End]))
		}
	}
	return found
}

func inAny(values []sqltype.Value, offset int) bool {
	return slices.ContainsFunc(values, func(v sqltype.Value) bool { return v.Start <= offset && offset < v.End })
}

// fillsAny reports whether a statement stores a value in one of some columns.
func fillsAny(table *ir.Table, v sqltype.Value, columns []int) bool {
	position := 0
	for i, c := range table.Columns {
		if c.Generated {
			continue
		}
		fills := v.Columns == nil && v.Position == position || slices.Contains(v.Columns, aergosql.Fold(c.Name))
		if fills && slices.Contains(columns, i) {
			return true
		}
		position++
	}
	return false
}

// trigger returns the flow of a trigger. What it writes also depends on its table and on its WHEN.
func (t *tracer) trigger(c *ir.Contract, o ir.Object) *flow {
	f, sql := &flow{}, o.Statement()
	bound, err := sqltype.Bind(sql, sqltype.Env{Schema: compiler.SchemaOf(c), Replayed: true})
	t.err = cmp.Or(t.err, err)
	start := offsetOf("begin", sql) + len("begin")
	header := usesIn(bound.Uses, 0, start)
	for token := range aergosql.Scan(sql) {
		switch aergosql.Fold(sql[token.Start:token.End]) {
		case "raise":
			t.send(f, reported, t.columns(c, usesIn(bound.Uses, token.End, token.End+argumentsEnd(sql[token.End:]))))
		case ";":
			if hidden, public := hiddenValues(c, sql[start:token.Start]); public {
				uses := slices.DeleteFunc(usesIn(bound.Uses, start, token.Start), func(u sqltype.Use) bool { return u.Written || inAny(hidden, u.Start-start) })
				t.send(f, copied, t.columns(c, slices.Concat(header, uses)))
			}
			start = token.End
		}
	}
	return f
}

// argumentsEnd returns where the first parentheses in SQL end.
func argumentsEnd(sql string) int {
	depth := 0
	for token := range aergosql.Scan(sql) {
		switch sql[token.Start:token.End] {
		case "(":
			depth++
		case ")":
			if depth--; depth == 0 {
				return token.End
			}
		}
	}
	return len(sql)
}

// offsetOf returns where SQL first has a word, which is given in lower case, or else its length.
func offsetOf(word, sql string) int {
	for token := range aergosql.Scan(sql) {
		if aergosql.Fold(sql[token.Start:token.End]) == word {
			return token.Start
		}
	}
	return len(sql)
}

func usesIn(uses []sqltype.Use, start, end int) []sqltype.Use {
	return slices.DeleteFunc(slices.Clone(uses), func(u sqltype.Use) bool { return u.Start < start || u.Start >= end })
}
