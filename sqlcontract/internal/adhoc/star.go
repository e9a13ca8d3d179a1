package adhoc

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/compiler"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// star gives the columns that the star at token i stands for, or "" if it multiplies or counts.
func (w *rewriter) star(i int) (string, error) {
	alias := ""
	switch {
	case w.Op(i-1, "."):
		alias = w.name(i - 2)
	case w.Op(i-1, "("), !w.Op(i-1, ",") && !slices.Contains([]string{"SELECT", "DISTINCT", "ALL", "RETURNING"}, w.Upper(i-1)):
		return "", nil
	}
	tables, ok := w.from(i)
	var columns []string
	for _, f := range tables {
		if alias != "" && alias != f.alias {
			continue
		}
		ok = ok && (f.alias != "" || len(tables) == 1)
		for _, name := range f.columns {
			if len(tables) > 1 || name == "*" && alias != "" {
				name = aergosql.Name(f.alias) + "." + name
			}
			columns = append(columns, name)
		}
	}
	if !ok || len(columns) == 0 {
		return "", w.Fail(fault.InvalidSchema, w.Offset(i), "list the columns by name: another version of the contract may have others", "the columns that * selects are ambiguous here")
	}
	return strings.Join(columns, ", "), nil
}

type fromTable struct {
	alias   string
	columns []string
}

// columnsOf gives the columns that a star stands for in a table or view, or nil if the contract has none
// of that name.
func (w *rewriter) columnsOf(name string) []string {
	if t := w.contract.Table(name); t != nil {
		return slicesx.Map(t.Columns, func(c ir.Column) string { return aergosql.Name(c.Name) })
	}
	if !ir.HasRelation(w.contract, name) {
		return nil
	}
	return slicesx.Map(compiler.ViewColumns(w.contract, name), aergosql.Name)
}

// from gives the tables of the SELECT or RETURNING around token i. The column of a table that the text
// itself defines is a star. It gives false if a table is unknown, or if a join merges columns.
func (w *rewriter) from(i int) (list []fromTable, ok bool) {
	depth, k := 0, i
	returning := false
	for ; k >= 0 && depth >= 0; k-- { // back to the word that began this list
		if w.Op(k, ")") {
			depth++
		} else if w.Op(k, "(") {
			depth--
		}
		if word := w.Upper(k); depth == 0 && (word == "SELECT" || word == "RETURNING") {
			returning = word == "RETURNING"
			break
		}
	}
	if returning {
		j := w.into
		if w.Op(j+1, ".") {
			j += 2
		}
		columns := w.columnsOf(w.name(j))
		return []fromTable{{w.name(j), columns}}, columns != nil
	}
	depth = 0
	in := false
	for k = i; k < len(w.Tokens); k++ {
		switch word := w.Upper(k); {
		case w.Op(k, "("):
			depth++
		case w.Op(k, ")"):
			if depth--; depth < 0 {
				return list, in
			}
		case depth > 0:
		case w.Op(k, ";"), in && slices.Contains([]string{"WHERE", "GROUP", "ORDER", "LIMIT", "UNION", "EXCEPT", "INTERSECT", "WINDOW", "HAVING", "RETURNING"}, word):
			return list, in
		case word == "USING", word == "NATURAL":
			return nil, false
		case word == "FROM", in && (word == "JOIN" || w.Op(k, ",")):
			in = true
			j := k + 1
			if w.Op(j+1, ".") {
				j += 2
			}
			f := fromTable{w.name(j), []string{"*"}}
			query := w.Op(j, "(") && slices.Contains([]string{"SELECT", "VALUES", "WITH"}, w.Upper(j+1))
			if query {
				f.alias = "" // the name after AS
			}
			if query || w.Op(j+1, "(") {
				j = w.closing(j)
			} else if !w.withTables[f.alias] || j > k+1 {
				f.columns = w.columnsOf(f.alias)
			}
			if f.columns == nil {
				return nil, false
			}
			if w.Upper(j+1) == "AS" {
				f.alias = w.name(j + 2)
			} else if j+1 < len(w.Tokens) && (w.Tokens[j+1].Kind == aergosql.Quoted || w.Tokens[j+1].Kind == aergosql.Word && !aergosql.ReservedWord(w.Val(j+1))) {
				f.alias = w.name(j + 1)
			}
			list = append(list, f)
		}
	}
	return list, in
}

// closing gives the token that closes the next parenthesis from token i on.
func (w *rewriter) closing(i int) int {
	for depth := 0; i < len(w.Tokens); i++ {
		if w.Op(i, "(") {
			depth++
		} else if w.Op(i, ")") {
			if depth--; depth == 0 {
				return i
			}
		}
	}
	return i
}
