package sqlcontract

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// write is a simple INSERT … VALUES, UPDATE or DELETE, for which a SELECT can compute the resulting
// rows. The explanation of a refusal shows these rows only for such statements.
type write struct {
	table *Table
	verb  string   // INSERT, UPDATE or DELETE
	rows  []string // INSERT: "expr, expr, …" in the table's order; UPDATE: one element
	where string   // " WHERE …" or ""
}

// tokens has the tokens of a piece of SQL, without blanks.
type tokens struct {
	sql  string
	list []aergosql.Token
	i    int
}

func tokensOf(sql string) *tokens {
	return &tokens{sql: sql, list: aergosql.Split(sql)}
}

func (t *tokens) val(i int) string {
	if i < 0 || i >= len(t.list) {
		return ""
	}
	return t.sql[t.list[i].Start:t.list[i].End]
}

// is tells whether a token is a word or an operator.
func (t *tokens) is(i int, what string) bool {
	return i < len(t.list) && (t.list[i].Kind == aergosql.Word || t.list[i].Kind == aergosql.Op) && strings.EqualFold(t.val(i), what)
}

func (t *tokens) take(words ...string) bool {
	for k, w := range words {
		if !t.is(t.i+k, w) {
			return false
		}
	}
	t.i += len(words)
	return true
}

func (t *tokens) name() string {
	if t.i >= len(t.list) || t.list[t.i].Kind != aergosql.Word && t.list[t.i].Kind != aergosql.Quoted {
		return ""
	}
	t.i++
	return aergosql.NameOf(t.val(t.i - 1))
}

// upTo takes the tokens up to one of the given words outside of parentheses, or up to the closing
// parenthesis or the end. It returns their text.
func (t *tokens) upTo(words ...string) string {
	from, depth := t.i, 0
	for ; t.i < len(t.list); t.i++ {
		switch {
		case t.is(t.i, "("):
			depth++
		case t.is(t.i, ")"):
			if depth == 0 {
				return t.text(from, t.i)
			}
			depth--
		case depth == 0:
			for _, w := range words {
				if t.is(t.i, w) {
					return t.text(from, t.i)
				}
			}
		}
	}
	return t.text(from, t.i)
}

func (t *tokens) text(from, to int) string {
	if from >= to {
		return ""
	}
	return t.sql[t.list[from].Start:t.list[to-1].End]
}

// parseWrite parses a statement. ok is false if the statement is not simple enough.
func parseWrite(c *Contract, sql string) (w write, ok bool) {
	t := tokensOf(sql)
	switch {
	case t.take("INSERT", "INTO"):
		w.verb = "INSERT"
	case t.take("UPDATE"):
		w.verb = "UPDATE"
	case t.take("DELETE", "FROM"):
		w.verb = "DELETE"
	default:
		return w, false
	}
	if w.table = c.Table(t.name()); w.table == nil {
		return w, false
	}
	for _, col := range w.table.Columns {
		if col.Generated {
			return w, false
		}
	}
	switch w.verb {
	case "INSERT":
		ok = w.insert(t)
	case "UPDATE":
		ok = t.take("SET") && w.set(t)
	default:
		ok = true
	}
	if !ok {
		return w, false
	}
	if w.verb != "INSERT" && t.take("WHERE") {
		w.where = " WHERE " + t.upTo("RETURNING", "ORDER", "LIMIT", ";")
	}
	return w, t.i == len(t.list) || t.is(t.i, "RETURNING") || t.is(t.i, ";")
}

// insert reads "(columns) VALUES (…), …".
func (w *write) insert(t *tokens) bool {
	var into []int
	if t.take("(") {
		for {
			i := ir.ColumnIndex(w.table, t.name())
			if i < 0 {
				return false
			}
			into = append(into, i)
			if t.take(")") {
				break
			}
			if !t.take(",") {
				return false
			}
		}
	} else {
		for i := range w.table.Columns {
			into = append(into, i)
		}
	}
	if !t.take("VALUES") {
		return false
	}
	for {
		if !t.take("(") {
			return false
		}
		values := slicesx.Map(w.table.Columns, func(col Column) string {
			if filling := ir.FillingOf(&col); filling.Computed != "" || filling.Identity != nil {
				return "" // the value is not known
			}
			return ir.SQLLiteral(col.Default)
		})
		for k, i := range into {
			if k > 0 && !t.take(",") {
				return false
			}
			if values[i] = t.upTo(","); values[i] == "" {
				return false
			}
		}
		if !t.take(")") {
			return false
		}
		w.rows = append(w.rows, w.row(values))
		if !t.take(",") {
			return true
		}
	}
}

// set reads "column = expr, …".
func (w *write) set(t *tokens) bool {
	values := slicesx.Map(w.table.Columns, func(col Column) string { return aergosql.Name(col.Name) })
	for {
		i := ir.ColumnIndex(w.table, t.name())
		if i < 0 || !t.take("=") {
			return false
		}
		if values[i] = t.upTo(",", "FROM", "WHERE", "RETURNING", "ORDER", "LIMIT", ";"); values[i] == "" {
			return false
		}
		if !t.take(",") {
			w.rows = []string{w.row(values)}
			return true
		}
	}
}

func (w *write) row(values []string) string {
	var parts []string
	for i, v := range values {
		column := w.table.Columns[i]
		if v == "" {
			continue
		}
		if sqlvalue.Of(column.Type).Kind > sqlvalue.Blob {
			v = "CAST(" + v + " AS " + column.Type + ")"
		}
		parts = append(parts, "("+v+") AS "+aergosql.Name(column.Name))
	}
	return strings.Join(parts, ", ")
}

// made returns a SELECT of the rows that an INSERT or UPDATE would write, with extra columns at the
// end. For a DELETE it returns "".
func (w write) made(more string) string {
	var parts []string
	for _, row := range w.rows {
		part := "SELECT " + row + more
		if w.verb == "UPDATE" {
			part += " FROM " + aergosql.Name(w.table.Name) + w.where
		}
		parts = append(parts, part)
	}
	return strings.Join(parts, " UNION ALL ")
}

// breaks returns a SELECT of the new rows that violate a CHECK.
func (w write) breaks(check string) string {
	if w.verb == "DELETE" {
		return ""
	}
	return "SELECT * FROM (" + w.made("") + ") AS " + aergosql.Name(w.table.Name) + " WHERE NOT (" + check + ")"
}

// taken returns a SELECT of the stored rows that already have a key of the new rows.
func (w write) taken(columns []string) string {
	if w.verb == "DELETE" {
		return ""
	}
	more, others := "", ""
	if w.verb == "UPDATE" {
		var same []string
		for _, k := range w.table.Key {
			name := w.table.Columns[k].Name
			more += ", " + aergosql.Name(name) + " AS aergo_" + name
			same = append(same, "t."+aergosql.Name(name)+" = n.aergo_"+name)
		}
		others = " AND NOT (" + strings.Join(same, " AND ") + ")"
	}
	var where []string
	for _, c := range columns {
		if ir.ColumnIndex(w.table, c) < 0 {
			return ""
		}
		where = append(where, "t."+aergosql.Name(c)+" = n."+aergosql.Name(c))
	}
	return "SELECT t.* FROM " + aergosql.Name(w.table.Name) + " AS t, (" + w.made(more) + ") AS n WHERE " + strings.Join(where, " AND ") + others
}
