package probe

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// StatementText gives the statement as in the source, on one line; for an IF or a FOR only the head.
func StatementText(st *ir.Statement, source string) string {
	rest := source[min(st.Offset, len(source)):]
	var b strings.Builder
	cases, blank := 0, false
	for len(rest) > 0 {
		k, n := aergosql.Next(rest)
		word := rest[:n]
		rest = rest[n:]
		if k == aergosql.Space {
			blank = true
			continue
		}
		if k == aergosql.Word {
			switch unicode15.ToUpper(word) {
			case "CASE":
				cases++
			case "END":
				cases--
			}
		}
		if blank && b.Len() > 0 {
			b.WriteByte(' ')
		}
		blank = false
		b.WriteString(word)
		if word == ";" || cases <= 0 && k == aergosql.Word && (st.If != nil && unicode15.EqualFold(word, "THEN") || st.For != nil && unicode15.EqualFold(word, "DO")) {
			break
		}
	}
	return b.String()
}

// MainQuery gives the query that a statement itself runs, or nil.
func MainQuery(st *ir.Statement) *ir.Query {
	switch {
	case st.Query != nil:
		return st.Query
	case st.Require != nil:
		return st.Require.Cond
	case st.Let != nil:
		return st.Let.Value
	case st.If != nil:
		return st.If.Cond
	case st.For != nil:
		return st.For.Rows
	case st.Emit != nil:
		return st.Emit.Values
	case st.Call != nil:
		return st.Call.Values
	case st.Return != nil:
		return st.Return.Value
	}
	return nil
}

// AbbreviatedSQL gives a statement's SQL on one line, as in the source.
func AbbreviatedSQL(q *ir.Query) string {
	text := []rune(oneLine(ir.Written(q)))
	if len(text) > 80 {
		text = append(text[:80], '…')
	}
	return strings.ReplaceAll(string(text), "$", ".")
}

// KeyNames parses SQLite's names of a duplicate key: "item.sku, item.shop".
func KeyNames(text string) (table string, columns []string) {
	for _, part := range strings.Split(text, ", ") {
		t, c, ok := strings.Cut(part, ".")
		if !ok || table != "" && t != table {
			return "", nil
		}
		table, columns = t, append(columns, c)
	}
	return table, columns
}

// ActionSignature gives the beginning of an action's declaration.
func ActionSignature(a *ir.Action) string {
	parts := make([]string, len(a.Params))
	for i, p := range a.Params {
		parts[i] = ":" + p.Name + " " + p.Declared()
		if p.HasDefault {
			parts[i] += " DEFAULT " + ir.ShowValue(p.Default)
		}
	}
	return a.Name + "(" + strings.Join(parts, ", ") + ")"
}
