package pgsqlite

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
)

// maxCatalogQuery is the most tokens in a catalog query. Rewriting takes quadratic time.
const maxCatalogQuery = 5000

// prepareCatalogQuery prepares a query about the catalog or the server, and returns its columns. The caller finalizes it.
func (c *session) prepareCatalogQuery(w wordList, t translation) (*sqlite.Stmt, []column, error) {
	st, tail, err := c.catalog.Prepare(t.SQL)
	if err == nil && (st == nil || strings.TrimSpace(tail) != "" || !st.ReadOnly()) {
		err = fmt.Errorf("it is not a query")
	}
	if err != nil {
		if st != nil {
			_ = st.Finalize()
		}
		c.Log.Warn("a client sent a catalog query that is not supported", "question", activity.Redact(w.String()), "error", err)
		return nil, nil, pgclient.NewError("0A000", "this catalog query is not supported: "+err.Error(), "Please report the query and the name of the client.")
	}
	columns := make([]column, st.ColumnCount())
	for i := range columns {
		// The catalog's own declarations are more exact than inferred types: oid, name, arrays.
		name := st.ColumnName(i)
		columns[i] = column{called(name), cmp.Or(declared[st.ColumnDecltype(i)], w.arrayType(name), columnType(t.Columns, len(columns), i, ""))}
	}
	return st, columns, nil
}

// queryCatalog answers a query about the catalog or the server.
func (c *session) queryCatalog(w wordList, args []any) (*pgclient.Result, error) {
	t, err := c.translate(w, args)
	if err != nil {
		return nil, err
	}
	c.catalog.Charge(c.Context())
	defer c.catalog.Discharge()
	st, columns, err := c.prepareCatalogQuery(w, t)
	if err != nil {
		return nil, cmp.Or(c.catalog.Stopped(), err)
	}
	defer func() { _ = st.Finalize() }()
	if err := st.BindAll(t.args[:min(len(t.args), st.ParamCount())]...); err != nil {
		return nil, err
	}
	read := func() ([]any, error) {
		more, err := st.Step()
		if err != nil || !more {
			return nil, err
		}
		return st.Row(), nil
	}
	var rows [][]any // buffered, because another query may arrive before the last row was read
	size := 0
	for {
		row, err := read()
		if err != nil {
			return nil, cmp.Or(c.catalog.Stopped(), pgclient.NewError("0A000", "this catalog query is not supported: "+err.Error(), ""))
		}
		if row == nil {
			break
		}
		for _, v := range row {
			size += 32 + len(textValue(v))
		}
		if size > maxCatalogResult {
			return nil, pgclient.NewError("54000", "the result of the catalog query is too long", "Ask the catalog for less.")
		}
		rows = append(rows, row)
	}
	a := pgclient.Rows("SELECT", described(columns), rows)
	a.Count = true
	return a, nil
}

// catalogTypes are the types of the columns of the catalog.
var catalogTypes = sync.OnceValue(func() map[string]string {
	list := map[string]string{}
	for _, m := range regexp.MustCompile(`(\w+) ([A-Z][A-Z0-9]+)\b`).FindAllStringSubmatch(catalogTables, -1) {
		list[m[1]] = m[2]
	}
	return list
})

// arrayType returns the type of a column of the answer whose expression gives an array, or else nil. For SQLite, and so for
// the inference of types, an array is a text.
func (w wordList) arrayType(column string) *pgvalue.Type {
	x := w.expression(column)
	var of wordList // f(t.x ORDER BY …)
	if x.op(1, "(") && x.close(1) >= 3 {
		of = x[2:x.close(1)]
		of = of[:max(of.outside("ORDER"), 1)]
	}
	switch fn := x.upper(0); {
	case (fn == "MIN" || fn == "MAX") && x.close(1) == len(x)-1 && of.integers():
		return declared[catalogTypes()[of[len(of)-1].name()]]
	case fn == "ARRAY_AGG" && of != nil && (of.decl() == "BOOL" || w.expression(of[len(of)-1].name()).decl() == "BOOL"):
		return pgvalue.Bool.Array
	case x.decl() == "TEXTS":
		return pgvalue.Text.Array
	}
	return nil
}

// integers tells whether an expression is a column of the catalog that holds an array of integers.
func (w wordList) integers() bool {
	return len(w) > 0 && strings.HasPrefix(catalogTypes()[w[len(w)-1].name()], "INT2")
}

// unfolded moves set-returning array functions from the select list to the FROM clause:
//
//	SELECT unnest(a.x) n, generate_subscripts(a.x, 1) i FROM a WHERE …
//	SELECT u0.value n, u0.key + 1 i FROM a, json_each(json_of(a.x)) u0 WHERE …
//
// Several arrays are unfolded side by side.
func (w wordList) unfolded() wordList {
	for i := 0; i < len(w); i++ {
		if w.upper(i) != "SELECT" {
			continue
		}
		var arrays []wordList
		j, depth := i+1, 0
		for ; j < len(w) && depth >= 0 && !(depth == 0 && w.upper(j) == "FROM"); j++ {
			switch fn := w.upper(j); {
			case w.op(j, "("):
				depth++
			case w.op(j, ")"):
				depth--
			case slices.Contains([]string{"UNNEST", "GENERATE_SUBSCRIPTS", "_PG_EXPANDARRAY"}, fn) && w.op(j+1, "(") && w.upper(j-1) != "FROM":
				end, with := w.close(j+1), "u0.value"
				if fn != "GENERATE_SUBSCRIPTS" {
					array := slices.Clone(w[j+2 : end])
					at := slices.IndexFunc(arrays, func(other wordList) bool { return other.String() == array.String() })
					if at < 0 {
						at, arrays = len(arrays), append(arrays, array)
					}
					if with = fmt.Sprintf("u%d.value", at); array.integers() {
						with = "CAST(" + with + " AS INTEGER)"
					}
				}
				if fn == "GENERATE_SUBSCRIPTS" || w.op(end+1, ")") && w.op(end+2, ".") && end+3 < len(w) && w[end+3].name() == "n" { // (_pg_expandarray(x)).n
					with = "u0.key + 1"
				}
				w = w.replaced(j, end+1, words(with)...)
				j += len(words(with)) - 1
			}
		}
		if arrays == nil {
			continue
		}
		for depth = 0; j < len(w) && !(depth == 0 && slices.Contains([]string{"WHERE", "GROUP", "ORDER", "LIMIT", "UNION"}, w.upper(j))); j++ {
			if w.op(j, "(") {
				depth++
			} else if w.op(j, ")") {
				if depth--; depth < 0 {
					break
				}
			}
		}
		for n, array := range slices.Backward(arrays) {
			before, after := ", json_each(json_of(", ")) u0"
			if n > 0 {
				before, after = "LEFT JOIN json_each(json_of(", fmt.Sprintf(")) u%d ON u%d.key = u0.key", n, n)
			}
			w = w.replaced(j, j, slices.Concat(words(before), array, words(after))...)
		}
	}
	for i := 0; i < len(w); i++ { // (keys).x
		if w.op(i, ")") && w.op(i+1, ".") {
			w = w.replaced(i+1, i+3)
		}
	}
	return w
}

// isTable tells whether the call at i stands for a table, in a FROM.
func (w wordList) isTable(i int) bool {
	after := w.upper(w.close(i+1) + 1)
	switch w.upper(i) {
	case "UNNEST", "GENERATE_SERIES":
		return true
	case "STRING_TO_ARRAY":
		return w.upper(i-1) != "SELECT" && (after == "AS" || after != "" && !aergosql.ReservedWord(after))
	}
	return after == "WITH" // ORDINALITY
}

// table rewrites the table function at i as a subquery. Its columns are named by AS t(value, number), or after the table.
func (w wordList) table(i int) wordList {
	end := w.close(i + 1)
	call := slices.Clone(w[i:min(end+1, len(w))])
	element := "value"
	if w.upper(i) == "GENERATE_SERIES" || call[:len(call)-1].integers() {
		element = "CAST(value AS INTEGER)"
	}
	switch w.upper(i) {
	case "UNNEST":
		call = call[1:]
	case "GENERATE_SERIES":
		call[0].text = "series"
	}
	if end++; w.upper(end) == "WITH" { // ORDINALITY
		end += 2
	}
	if w.upper(end) == "AS" {
		end++
	}
	if end >= len(w) {
		return w
	}
	as := w[end].text
	value, number := as, "ordinality"
	if end++; w.op(end, "(") {
		names := w[end+1 : w.close(end)]
		if end = w.close(end) + 1; len(names) > 0 {
			value = names[0].text
		}
		if len(names) > 2 {
			number = names[2].text
		}
	}
	if w.upper(i) == "STRING_TO_ARRAY" { // the only function here that gives one row
		return w.replaced(i, end, slices.Concat(words("(SELECT"), call, words("AS "+value+") "+as))...)
	}
	return w.replaced(i, end, slices.Concat(words("(SELECT "+element+" AS "+value+", key + 1 AS "+number+" FROM json_each(json_of("), call, words("))) "+as))...)
}

// arrayOf writes the values of a query, or of a group of rows, as an array.
func arrayOf(values wordList) wordList {
	if values.upper(0) != "SELECT" && values.upper(0) != "WITH" {
		order := values.outside("ORDER")
		return slices.Concat(words("('{' || group_concat(array_item("), values[:order], words(")"), values[order:], words(") || '}')"))
	}
	return slices.Concat(words("(WITH list(x) AS ("), values, words(") SELECT '{' || coalesce(group_concat(array_item(x)), '') || '}' FROM list)"))
}

// outside returns the index of the first such word outside of parentheses, or len(w).
func (w wordList) outside(upper string) int {
	for i := 0; i < len(w); i++ {
		if w.op(i, "(") || w.op(i, "[") {
			i = w.close(i)
		} else if w.upper(i) == upper {
			return i
		}
	}
	return len(w)
}

// ordered rewrites ORDER BY x as ORDER BY t.x if the result has the column t.x. PostgreSQL prefers that column; for SQLite x is
// ambiguous if two tables have it.
func (w wordList) ordered() wordList {
	columns := map[string]wordList{}
	for i, from := 1, w.outside("FROM"); i < from; i++ {
		if (w.upper(i-1) == "SELECT" || w.op(i-1, ",")) && w.op(i+1, ".") && (i+3 == from || w.op(i+3, ",")) {
			columns[w[i+2].name()] = slices.Clone(w[i : i+3])
		}
	}
	for i := w.outside("ORDER") + 2; i < len(w); i++ {
		if x := columns[w[i].name()]; x != nil && (w.upper(i-1) == "BY" || w.op(i-1, ",")) && (i+1 == len(w) || !w.op(i+1, ".")) {
			w = w.replaced(i, i+1, x...)
			i += 2
		} else if w.op(i, "(") {
			i = w.close(i)
		}
	}
	return w
}

// aggregates are those that SQLite has under another name.
var aggregates = map[string]string{"BOOL_AND": "min", "EVERY": "min", "BOOL_OR": "max", "JSON_BUILD_OBJECT": "json_object"}

// forCatalog translates a catalog query to SQLite's dialect.
func (w wordList) forCatalog() string {
	w = slices.Clone(w).ordered()
	for i := 0; i < len(w); i++ { // first, because they come before ::
		if (w.upper(i) == "PG_CATALOG" || w.upper(i) == "INFORMATION_SCHEMA") && w.op(i+1, ".") && w.op(i+3, "(") {
			w = w.replaced(i, i+2)
		}
		if (w.upper(i) == "ARRAY" || w.upper(i) == "ARRAY_AGG") && w.op(i+1, "(") {
			end := w.close(i + 1)
			with := arrayOf(w[i+2 : end])
			if (w.upper(i-1) == "SELECT" || w.op(i-1, ",")) && (end+1 >= len(w) || w.upper(end+1) == "FROM" || w.op(end+1, ",")) { // it has no name yet
				with = slices.Concat(with, words("AS "+w[i].name()))
			}
			w = w.replaced(i, end+1, with...)
		}
		if w.upper(i) == "ARRAY" && w.op(i+1, "[") { // ARRAY[1, 2]
			end := w.close(i + 1)
			w = w.replaced(i, end+1, slices.Concat(words("array_of("), w[i+2:end], words(")"))...)
		}
		if w.upper(i) == "CAST" && w.op(i+1, "(") { // CAST(x AS type) is x::type
			end := w.close(i + 1)
			as := max(end-1, i+2)
			for as > i+2 && w.upper(as) != "AS" {
				as--
			}
			x, typ := w[i+2:as], w[min(as+1, end):end]
			if w.operand(as) > i+2 {
				x = slices.Concat(words("("), x, words(")"))
			}
			w = w.replaced(i, end+1, slices.Concat(x, words("::"), typ)...)
			i-- // x may begin with another one
			continue
		}
		if w.upper(i) == "AS" && aergosql.ReservedWord(w.upper(i+1)) {
			w[i+1] = word{quoted, `"` + strings.ToLower(w[i+1].text) + `"`, true}
		}
		if other := aggregates[w.upper(i)]; other != "" && w.op(i+1, "(") {
			w[i].text = other
		}
		if w.upper(i) == "COLLATE" {
			end := i + 2
			if w.op(end, ".") {
				end += 2
			}
			w = w.replaced(i, min(end, len(w)))
			i--
		}
	}
	w = w.unfolded().casts(func(typ string, x wordList) wordList {
		if strings.HasPrefix(typ, "reg") {
			return slices.Concat(wordList{{name, "regclass", true}, {mark, "(", false}}, x, wordList{{mark, ")", false}})
		}
		return x
	})
	match := map[string]string{"~": "REGEXP", "!~": "NOT REGEXP", "~*": "REGEXP '(?i)' ||", "!~*": "NOT REGEXP '(?i)' ||"}
	maps.Copy(match, likes)
	for i := 0; i < len(w); i++ {
		switch {
		case w[i].kind == number && w[i].text[0] == '$':
			w[i].text = "?" + w[i].text[1:]
		case w.upper(i) == "OPERATOR" && w.op(i+1, "("): // OPERATOR(pg_catalog.~)
			end := w.close(i + 1)
			w = w.replaced(i, end+1, w[end-1])
			i--
		case w[i].kind == mark && match[w[i].text] != "":
			w[i] = word{name, match[w[i].text], true}
		case w.op(i-1, "=") && i > 1 && catalogTypes()[w[i-2].name()] == "BOOL" && w[i].kind == text: // indisprimary = 'f'
			w[i] = word{number, map[bool]string{true: "1", false: "0"}[strings.HasPrefix(w[i].text, "'t")], true}
		case w[i].is("ILIKE"):
			w[i].text = "LIKE"
		case w.upper(i) == "PG_GET_KEYWORDS" && w.op(i+1, "(") && w.op(i+2, ")"):
			w = w.replaced(i+1, i+3)
		case w.op(i+1, "(") && w.isTable(i):
			w = w.table(i)
		case w.op(i, "[") && i > 0: // x[1] or x[1:2]
			from, end := w.operand(i), w.close(i)
			at := slices.Clone(w[i+1 : end])
			for j := range at {
				if at.op(j, ":") {
					at[j].text = ","
				}
			}
			with := slices.Concat(words("element("), w[from:i], words(","), at, words(")"))
			if w[from:i].integers() && !slices.ContainsFunc(w[i:end], func(x word) bool { return x.text == ":" }) {
				with = slices.Concat(words("CAST("), with, words("AS INTEGER)"))
			}
			w = w.replaced(from, end+1, with...)
			i = from
		case w.upper(i) == "TRIM" && w.op(i+1, "(") && w.upper(i+2) == "BOTH" && w.upper(i+4) == "FROM": // trim(both 'x' from y)
			end := w.close(i + 1)
			w = w.replaced(i+2, end, slices.Concat(w[i+5:end], words(","), w[i+3:i+4])...)
		case w.upper(i) == "SUBSTRING" && w.op(i+1, "("): // substring(x from 1 for 2)
			for j, end := i+2, w.close(i+1); j < end; j++ {
				if w.op(j, "(") {
					j = w.close(j)
				} else if w.upper(j) == "FROM" || w.upper(j) == "FOR" {
					w[j] = word{mark, ",", false}
				}
			}
		case slices.Contains([]string{"CURRENT_USER", "SESSION_USER", "USER", "CURRENT_CATALOG"}, w.upper(i)) && !w.op(i-1, ".") && w.upper(i-1) != "AS":
			w[i] = word{text, "'ledger'", true}
		case (w.upper(i) == "ANY" && w.op(i-1, "=") || w.upper(i) == "ALL" && (w.op(i-1, "<>") || w.op(i-1, "!="))) && w.op(i+1, "("):
			from, end := w.operand(i-1), w.close(i+1)
			call := words(map[string]string{"ANY": "in_array(", "ALL": "NOT in_array("}[w.upper(i)])
			call[0].gap = true
			w = w.replaced(from, end+1, slices.Concat(call, w[from:i-1], words(","), w[i+2:end], words(")"))...)
			i = from
		}
	}
	return w.String()
}
