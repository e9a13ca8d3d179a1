package query

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// Mentions has the names in a query and in the views of a contract that it uses. They include those of all tables and columns that the
// query reads. SQLite's authorizer would tell more exactly, but it misses the columns of USING and NATURAL. A nil Mentions has everything.
type Mentions struct {
	names      map[string]bool // in small letters
	allColumns bool
}

// MentionsOf finds what a query may read of a contract.
func MentionsOf(c *ir.Contract, sql string) *Mentions {
	m := &Mentions{names: map[string]bool{}}
	m.add(sql)

	added := map[string]bool{}
	for again := true; again; {
		again = false
		for _, o := range c.Schema {
			if o.Type == "view" && !added[o.Name] && m.Has(o.Name) {
				m.add(o.SQL)
				added[o.Name], again = true, true
			}
		}
	}
	return m
}

func (m *Mentions) add(sql string) {
	tokens := aergosql.Split(sql)
	for i, t := range tokens {
		name, next := nameOf(sql, t), ""
		if i+1 < len(tokens) {
			next = sql[tokens[i+1].Start:tokens[i+1].End]
		}
		m.names[name] = true

		selectsAll := sql[t.Start:t.End] == "*" && (next == "," || unicode15.EqualFold(next, "FROM"))
		comparesWithTable := name == "in" && next != "("
		m.allColumns = m.allColumns || selectsAll || comparesWithTable || name == "natural"
	}
}

// Has reports whether the query may name a table, view or column.
func (m *Mentions) Has(name string) bool {
	return m == nil || m.names[unicode15.ToLower(name)] || strings.ContainsAny(name, "\"'`") // a query doubles such quotes
}

// HasColumn reports whether the query may read the column with a name, in any table that it names.
func (m *Mentions) HasColumn(name string) bool { return m.Has(name) || m.allColumns }
