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
	// The uses of q have offsets in the source. Binding again may fail for the types of variables, but still resolves the names.
	bound, _ := sqltype.Bind(sql, sqltype.Env{Schema: compiler.SchemaOf(c), Replayed: true})
	table := c.Table(sites.Target.Name)
	if err != nil || table == nil || len(bound.Uses) != len(ir.UsesOf(q)) {
		return t.query(c, f, q)
	}
	clause := offsetOf("returning", sql)
	var returned []int
	for _, u := range usesIn(bound.Uses, clause, len(sql)) {
		if i := ir.ColumnIndex(table, u.Column); u.Table.Name == table.Name && i >= 0 {
			returned = append(returned, ir.InputsOf(table, i)...)
		}
	}
	upserts := sites.Inserts && len(sites.Choices) > 0 // excluded.x can carry a value to any column
	rereads := slices.ContainsFunc(sites.Reads, func(s sqltype.Site) bool { return s.Start > clause })
	unreturned := slices.DeleteFunc(sites.Values, func(v sqltype.Value) bool { return upserts || rereads || fillsAny(table, v, returned) })
	counts := func(offset int) bool {
		if sites.Inserts && !upserts && offset == sites.Target.Start {
			return false
		}
		return !slices.ContainsFunc(unreturned, func(v sqltype.Value) bool { return v.Start <= offset && offset < v.End })
	}
	onlyNewRow := sites.Inserts && !upserts && !rereads
	found := t.columns(c, slices.DeleteFunc(bound.Uses, func(u sqltype.Use) bool {
		return u.Written || !counts(u.Start) || onlyNewRow && u.Start > clause
	}))
	for token := range aergosql.Scan(sql) {
		if token.Kind == aergosql.Variable && counts(token.Start) {
			maps.Copy(found, f.parameter(sql[token.Start:token.End]))
		}
	}
	return found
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
			if writesOpenTable(c, sql[start:token.Start]) {
				t.send(f, copied, t.columns(c, slices.Concat(header, usesIn(bound.Uses, start, token.Start))))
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
