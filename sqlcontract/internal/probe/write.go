package probe

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// Write is a simple INSERT … VALUES, UPDATE or DELETE, for which a SELECT can compute the resulting
// rows. The explanation of a refusal shows these rows only for such statements.
type Write struct {
	Table *ir.Table
	Verb  string   // INSERT, UPDATE or DELETE
	rows  []string // INSERT: "expr, expr, …" in the table's order; UPDATE: one element
	Where string   // " WHERE …" or ""
}

// ParseWrite parses a statement. ok is false if the statement is not simple enough.
func ParseWrite(c *ir.Contract, sql string) (w Write, ok bool) {
	t := sqltext.NewCursor("", sql)
	switch {
	case t.Take("INSERT", "INTO"):
		w.Verb = "INSERT"
	case t.Take("UPDATE"):
		w.Verb = "UPDATE"
	case t.Take("DELETE", "FROM"):
		w.Verb = "DELETE"
	default:
		return w, false
	}
	if w.Table = c.Table(aergosql.NameOf(t.TakeName())); w.Table == nil {
		return w, false
	}
	for _, col := range w.Table.Columns {
		if col.Generated {
			return w, false
		}
	}
	switch w.Verb {
	case "INSERT":
		ok = w.insert(t)
	case "UPDATE":
		ok = t.Take("SET") && w.set(t)
	default:
		ok = true
	}
	if !ok {
		return w, false
	}
	if w.Verb != "INSERT" && t.Take("WHERE") {
		w.Where = " WHERE " + t.UpTo("RETURNING", "ORDER", "LIMIT", ";")
	}
	return w, t.AtEnd() || t.Sees("RETURNING") || t.Sees(";")
}

// insert reads "(columns) VALUES (…), …".
func (w *Write) insert(t *sqltext.Cursor) bool {
	var into []int
	if t.Take("(") {
		for {
			i := ir.ColumnIndex(w.Table, aergosql.NameOf(t.TakeName()))
			if i < 0 {
				return false
			}
			into = append(into, i)
			if t.Take(")") {
				break
			}
			if !t.Take(",") {
				return false
			}
		}
	} else {
		for i := range w.Table.Columns {
			into = append(into, i)
		}
	}
	if !t.Take("VALUES") {
		return false
	}
	for {
		if !t.Take("(") {
			return false
		}
		values := slicesx.Map(w.Table.Columns, func(col ir.Column) string {
			if col.HasComputedDefault() {
				return "" // the value is not known
			}
			return sqlvalue.Literal(col.Default)
		})
		for k, i := range into {
			if k > 0 && !t.Take(",") {
				return false
			}
			if values[i] = t.UpTo(","); values[i] == "" {
				return false
			}
		}
		if !t.Take(")") {
			return false
		}
		w.rows = append(w.rows, w.row(values))
		if !t.Take(",") {
			return true
		}
	}
}

// set reads "column = expr, …".
func (w *Write) set(t *sqltext.Cursor) bool {
	values := slicesx.Map(w.Table.Columns, func(col ir.Column) string { return aergosql.Name(col.Name) })
	for {
		i := ir.ColumnIndex(w.Table, aergosql.NameOf(t.TakeName()))
		if i < 0 || !t.Take("=") {
			return false
		}
		if values[i] = t.UpTo(",", "FROM", "WHERE", "RETURNING", "ORDER", "LIMIT", ";"); values[i] == "" {
			return false
		}
		if !t.Take(",") {
			w.rows = []string{w.row(values)}
			return true
		}
	}
}

func (w *Write) row(values []string) string {
	var parts []string
	for i, v := range values {
		column := w.Table.Columns[i]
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

// Made returns a SELECT of the rows that an INSERT or UPDATE would write, with extra columns at the
// end. For a DELETE it returns "".
func (w Write) Made(more string) string {
	var parts []string
	for _, row := range w.rows {
		part := "SELECT " + row + more
		if w.Verb == "UPDATE" {
			part += " FROM " + aergosql.Name(w.Table.Name) + w.Where
		}
		parts = append(parts, part)
	}
	return strings.Join(parts, " UNION ALL ")
}

// Breaks returns a SELECT of the new rows that violate a CHECK.
func (w Write) Breaks(check string) string {
	if w.Verb == "DELETE" {
		return ""
	}
	return "SELECT * FROM (" + w.Made("") + ") AS " + aergosql.Name(w.Table.Name) + " WHERE NOT (" + check + ")"
}

// Taken returns a SELECT of the stored rows that already have a key of the new rows.
func (w Write) Taken(columns []string) string {
	if w.Verb == "DELETE" {
		return ""
	}
	more, others := "", ""
	if w.Verb == "UPDATE" {
		var same []string
		for _, k := range w.Table.Key {
			name := w.Table.Columns[k].Name
			more += ", " + aergosql.Name(name) + " AS aergo_" + name
			same = append(same, "t."+aergosql.Name(name)+" = n.aergo_"+name)
		}
		others = " AND NOT (" + strings.Join(same, " AND ") + ")"
	}
	var where []string
	for _, c := range columns {
		if ir.ColumnIndex(w.Table, c) < 0 {
			return ""
		}
		where = append(where, "t."+aergosql.Name(c)+" = n."+aergosql.Name(c))
	}
	return "SELECT t.* FROM " + aergosql.Name(w.Table.Name) + " AS t, (" + w.Made(more) + ") AS n WHERE " + strings.Join(where, " AND ") + others
}
