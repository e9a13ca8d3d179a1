// Package probe writes the queries that show why a statement has failed, and quotes the parts of a contract's source that are involved. It runs nothing.
package probe

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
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
	t := sqltext.NewCursor("", sql)
	for t.Next = 1; !t.AtEnd(); t.Next++ { // the first SELECT wraps the condition
		if !t.Sees("SELECT") || !t.Op(t.Next-1, "(") {
			continue
		}
		at, q := t.Next, Subquery{}
		if q.Columns, q.From, q.Rows = subquery(t); q.Rows == "" {
			continue
		}
		if strings.Contains(q.Columns, "(") && !t.Has(at-2, "EXISTS") && !t.Has(at-2, "IN") {
			q.Value = t.TextSince(at)
		}
		list = append(list, q)
	}
	return list
}

// subquery parses "SELECT … FROM …" up to its closing parenthesis. look is a SELECT of the rows
// that the subquery reads, or "" if they cannot be determined.
func subquery(t *sqltext.Cursor) (list, title, look string) {
	t.Next++
	list = t.UpTo("FROM")
	if !t.Take("FROM") {
		return "", "", ""
	}
	from := t.UpTo("WHERE", "GROUP", "HAVING", "ORDER", "LIMIT", "WINDOW", "UNION", "EXCEPT", "INTERSECT")
	where := ""
	if t.Take("WHERE") {
		where = " WHERE " + t.UpTo("GROUP", "HAVING", "ORDER", "LIMIT", "WINDOW", "UNION", "EXCEPT", "INTERSECT")
	}
	var order string
	if t.Sees("ORDER") {
		order = " " + t.UpTo("LIMIT", "UNION", "EXCEPT", "INTERSECT")
	}
	if t.Sees("LIMIT") {
		if strings.Contains(list, "(") {
			return "", "", "" // the LIMIT may apply to the result of an aggregate, not to the rows read
		}
		order += " " + t.UpTo("UNION", "EXCEPT", "INTERSECT")
	}
	if t.Sees("GROUP") {
		t.UpTo("UNION", "EXCEPT", "INTERSECT")
	}
	if !t.Sees(")") {
		return "", "", "" // a compound SELECT, or a window
	}
	return oneLine(list), oneLine(from), "SELECT * FROM " + from + where + order
}

// oneLine replaces each run of white space by one blank.
func oneLine(s string) string { return strings.Join(strings.Fields(s), " ") }

// FindCheck finds the CHECK that SQLite names by its name or text: its table, condition and offset.
func FindCheck(c *ir.Contract, text string) (table *ir.Table, check string, off int) {
	t := sqltext.NewCursor("", c.Source)
	for ; !t.AtEnd(); t.Next++ {
		if !t.Take("CREATE", "TABLE") {
			continue
		}
		t.Take("IF", "NOT", "EXISTS")
		in := c.Table(aergosql.NameOf(t.TakeName()))
		for ; !t.AtEnd() && !t.Sees(";"); t.Next++ {
			if !t.Sees("CHECK", "(") {
				continue
			}
			at, name := t.Next, ""
			if t.Has(t.Next-2, "CONSTRAINT") {
				name = aergosql.NameOf(t.Val(t.Next - 1))
			}
			t.Next += 2
			condition := t.UpTo()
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
				table, check, off = in, condition, t.Tokens[at].Start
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
	t := sqltext.NewCursor("", c.Source)
	for i, token := range t.Tokens {
		if t.Has(i, "INVARIANT") && aergosql.NameOf(t.Val(i+1)) == name {
			return token.Start, true
		}
	}
	return 0, false
}
