package analysis

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// words are the tokens of SQL text. Names and keywords are in lower case and without quotes.
type words []string

func wordsOf(sql string) (list words) {
	for _, t := range aergosql.Split(sql) {
		switch text := sql[t.Start:t.End]; t.Kind {
		case aergosql.Word, aergosql.Quoted:
			list = append(list, aergosql.NameOf(text))
		case aergosql.Variable:
			list = append(list, aergosql.Fold(text))
		default:
			list = append(list, text)
		}
	}
	return list
}

// wordsOfBody gives the words of statements, with a semicolon after each.
func wordsOfBody(body []ir.Statement) words {
	return wordsOf(strings.ReplaceAll(ir.BodyText(body), "\n", " ; "))
}

// statements splits words at their semicolons.
func (w words) statements() (list []words) {
	for len(w) > 0 {
		n := slices.Index(w, ";") + 1
		if n == 0 {
			n = len(w)
		}
		list, w = append(list, w[:n]), w[n:]
	}
	return list
}

// names returns the set of the words. It has "*" only if a star stands for columns.
func (w words) names() map[string]bool {
	named := map[string]bool{}
	for i, word := range w {
		if word != "*" || slices.Contains([]string{"select", "distinct", "returning", ",", "."}, w.at(i-1)) { // not a product or count(*)
			named[word] = true
		}
	}
	return named
}

// list gives the items of the list in parentheses that begins at word i, and the position after it. Without such a list it gives nil and i.
func (w words) list(i int) (items []string, end int) {
	if w.at(i) != "(" {
		return nil, i
	}
	depth, from := 0, i+1
	for end = i; end < len(w); end++ {
		if depth == 1 && (w[end] == "," || w[end] == ")") {
			items, from = append(items, strings.Join(w[from:end], " ")), end+1
		}
		if w[end] == "(" {
			depth++
		} else if w[end] == ")" {
			if depth--; depth == 0 {
				return items, end + 1
			}
		}
	}
	return nil, i
}

// at gives word i, or "" if there is none.
func (w words) at(i int) string {
	if i < 0 || i >= len(w) {
		return ""
	}
	return w[i]
}

// tableWrite is an event on a table: insert, update or delete.
type tableWrite struct{ table, event string }

// writesIn lists the events that statements can cause.
func writesIn(w words) (list []tableWrite) {
	into := "" // the table of the last INSERT
	for i, word := range w {
		switch {
		case word == "into":
			into = w.at(i + 1)
			if list = append(list, tableWrite{into, "insert"}); w.at(i-1) == "replace" {
				list = append(list, tableWrite{into, "delete"})
			}
		case word == "update" && w.at(i-1) == "do":
			list = append(list, tableWrite{into, "update"})
		case word == "update" && w.at(i+1) == "or":
			list = append(list, tableWrite{w.at(i + 3), "update"})
		case word == "update":
			list = append(list, tableWrite{w.at(i + 1), "update"})
		case word == "delete" && w.at(i+1) == "from":
			list = append(list, tableWrite{w.at(i + 2), "delete"})
		}
	}
	return list
}

// comparedWith gives the names of the parameters that are compared with the column at position i.
func (w words) comparedWith(i int) (params []string) {
	add := func(at int) bool {
		name, ok := strings.CutPrefix(w.at(at), ":")
		if ok {
			params = append(params, name)
		}
		return ok
	}
	equals := func(at int) bool { return w.at(at) == "=" || w.at(at) == "==" || w.at(at) == "is" }
	if equals(i + 1) {
		add(i + 2)
	} else if w.at(i+1) == "in" && w.at(i+2) == "(" {
		for at := i + 3; add(at) && w.at(at+1) == ","; {
			at += 2
		}
	}
	if w.at(i-1) == "." {
		i -= 2
	}
	if equals(i - 1) {
		add(i - 2)
	}
	return params
}
