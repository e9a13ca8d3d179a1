// Package probe writes the queries that show why a statement has failed, and quotes the parts of a contract's source that are involved. It runs nothing.
package probe

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// Subquery is a SELECT inside a condition.
type Subquery struct {
	Columns, From string // as written
	Rows          string // a SELECT of the rows that it reads, with all columns
	Value         string // the subquery itself if it computes a value such as sum(n), or ""
}

// Subqueries returns those subqueries of a condition whose rows can be determined.
func Subqueries(sql string) (list []Subquery) {
	t := tokensOf(sql)
	for t.i = 1; t.i < len(t.list); t.i++ { // the first SELECT wraps the condition
		if !t.is(t.i, "SELECT") || !t.is(t.i-1, "(") {
			continue
		}
		at, q := t.i, Subquery{}
		if q.Columns, q.From, q.Rows = subquery(t); q.Rows == "" {
			continue
		}
		if strings.Contains(q.Columns, "(") && !t.is(at-2, "EXISTS") && !t.is(at-2, "IN") {
			q.Value = t.text(at, t.i)
		}
		list = append(list, q)
	}
	return list
}

// subquery parses "SELECT … FROM …" up to its closing parenthesis. look is a SELECT of the rows
// that the subquery reads, or "" if they cannot be determined.
func subquery(t *tokens) (list, title, look string) {
	t.i++
	list = t.upTo("FROM")
	if !t.take("FROM") {
		return "", "", ""
	}
	from := t.upTo("WHERE", "GROUP", "HAVING", "ORDER", "LIMIT", "WINDOW", "UNION", "EXCEPT", "INTERSECT")
	where := ""
	if t.take("WHERE") {
		where = " WHERE " + t.upTo("GROUP", "HAVING", "ORDER", "LIMIT", "WINDOW", "UNION", "EXCEPT", "INTERSECT")
	}
	var order string
	if t.is(t.i, "ORDER") {
		order = " " + t.upTo("LIMIT", "UNION", "EXCEPT", "INTERSECT")
	}
	if t.is(t.i, "LIMIT") {
		if strings.Contains(list, "(") {
			return "", "", "" // the LIMIT may apply to the result of an aggregate, not to the rows read
		}
		order += " " + t.upTo("UNION", "EXCEPT", "INTERSECT")
	}
	if t.is(t.i, "GROUP") {
		t.upTo("UNION", "EXCEPT", "INTERSECT")
	}
	if !t.is(t.i, ")") {
		return "", "", "" // a compound SELECT, or a window
	}
	return oneLine(list), oneLine(from), "SELECT * FROM " + from + where + order
}

// oneLine replaces each run of white space by one blank.
func oneLine(s string) string { return strings.Join(strings.Fields(s), " ") }

// FindCheck finds the CHECK that SQLite names by its name or text: its table, condition and offset.
func FindCheck(c *ir.Contract, text string) (table *ir.Table, check string, off int) {
	t := tokensOf(c.Source)
	for ; t.i < len(t.list); t.i++ {
		if !t.is(t.i, "CREATE") || !t.is(t.i+1, "TABLE") {
			continue
		}
		t.i += 2
		t.take("IF", "NOT", "EXISTS")
		in := c.Table(t.name())
		for ; t.i < len(t.list) && !t.is(t.i, ";"); t.i++ {
			if !t.is(t.i, "CHECK") || !t.is(t.i+1, "(") {
				continue
			}
			at, name := t.i, ""
			if t.is(t.i-2, "CONSTRAINT") {
				name = aergosql.NameOf(t.val(t.i - 1))
			}
			t.i += 2
			condition := t.upTo()
			if name == "" { // SQLite reports CHECK ("to" >= 0) under the name to
				if name = condition; strings.ContainsAny(condition[:min(1, len(condition))], "\"`[") {
					_, n := aergosql.Next(condition)
					name = condition[1 : n-1]
				}
			}
			if name == text {
				if table != nil {
					return nil, "", 0 // ambiguous: two CHECKs match
				}
				table, check, off = in, condition, t.list[at].Start
			}
		}
	}
	return table, check, off
}

// JoinCondition formats the two sides of a comparison with the aliases of their tables.
func JoinCondition(k ir.ForeignKey, from, to string) string {
	var parts []string
	for i := range k.From {
		parts = append(parts, from+"."+aergosql.Name(k.From[i])+" = "+to+"."+aergosql.Name(k.To[i]))
	}
	return strings.Join(parts, " AND ")
}

// OrphansQuery is a query for the rows of a table or subquery that refer to no row.
func OrphansQuery(k ir.ForeignKey, from string) string {
	given := ""
	for _, column := range k.From {
		given += "n." + aergosql.Name(column) + " IS NOT NULL AND "
	}
	return "SELECT n.* FROM " + from + " AS n WHERE " + given + "NOT EXISTS (SELECT 1 FROM " + aergosql.Name(k.Parent) + " AS p WHERE " + JoinCondition(k, "n", "p") + ")"
}

// FindInvariant returns the offset of an INVARIANT in the source.
func FindInvariant(c *ir.Contract, name string) (off int, ok bool) {
	t := tokensOf(c.Source)
	for i, token := range t.list {
		if t.is(i, "INVARIANT") && aergosql.NameOf(t.val(i+1)) == name {
			return token.Start, true
		}
	}
	return 0, false
}
