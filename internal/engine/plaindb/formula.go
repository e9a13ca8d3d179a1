package plaindb

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/affinity"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// A ledger stores no index entries and no generated values. The linked SQLite computes them again, and evaluates the CHECKs, but the
// application's SQLite may get other results. This file finds the formulas of a schema. mismatch.go compares their results with a file.

// formulaKind says what SQLite does with the result of a formula.
type formulaKind int

const (
	storedColumn formulaKind = iota
	computedIndex
	checkConstraint
)

// A formula is a part of a schema that every program that writes the file must compute alike.
type formula struct {
	kind  formulaKind
	name  string   // of the column or the index; a CHECK has its condition
	terms []string // the expression of a column or a CHECK, or the keys of an index
	where string   // the condition of a partial index
}

func (f formula) String() string {
	switch f.kind {
	case storedColumn:
		return fmt.Sprintf("the stored column %q", f.name)
	case computedIndex:
		return fmt.Sprintf("the index %q", f.name)
	}
	return fmt.Sprintf("the constraint CHECK (%.80s)", f.name)
}

func (f formula) isIndex() bool { return f.kind == computedIndex }

func (f formula) isWholeIndex() bool { return f.isIndex() && f.where == "" }

func (f formula) text() string { return strings.Join(f.terms, ", ") + " " + f.where }

func (f formula) equals(other formula) bool {
	return f.kind == other.kind && sameSQL(f.text(), other.text())
}

// exactCalls has the words before a parenthesis that neither compute nor print a REAL, and that all releases of SQLite evaluate alike.
var exactCalls = []string{
	"and", "or", "not", "in", "is", "between", "case", "when", "then", "else",
	"abs", "coalesce", "ifnull", "iif", "json_valid", "max", "min", "nullif", "typeof",
}

// mayVary reports whether two releases of SQLite may get different results for an expression. Comparisons and arithmetic are exact.
func mayVary(expression string) bool {
	tokens := aergosql.Split(expression)
	for i, token := range tokens {
		word := aergosql.Fold(expression[token.Start:token.End])
		isName := token.Kind == aergosql.Word || token.Kind == aergosql.Quoted
		isCall := isName && i+1 < len(tokens) && expression[tokens[i+1].Start] == '('
		if isCall && !slices.Contains(exactCalls, word) || slices.Contains([]string{"||", "->", "->>", "like", "glob"}, word) {
			return true
		}
	}
	return false
}

// listAfter finds the first parenthesis that follows a keyword, or the first of all if the keyword is empty. It returns the items in that
// parenthesis, which are nil if there is none, and the SQL after it.
func listAfter(keyword, sql string) (items []string, rest string) {
	tokens := aergosql.Split(sql)
	depth, first := 0, 0
	for i := 1; i < len(tokens); i++ {
		word, previous := sql[tokens[i].Start:tokens[i].End], tokens[i-1]
		if depth == 0 {
			if word == "(" && (keyword == "" || unicode15.EqualFold(sql[previous.Start:previous.End], keyword)) {
				depth, first = 1, i+1
			}
			continue
		}

		if depth == 1 && (word == "," || word == ")") && first < i {
			items, first = append(items, sql[tokens[first].Start:previous.End]), i+1
		}
		if word == "(" {
			depth++
		} else if word == ")" {
			depth--
		}
		if depth == 0 {
			return items, sql[tokens[i].End:]
		}
	}
	return nil, ""
}

// readFormulas finds the formulas of all tables, in a database that has the schema's objects.
func (s *Schema) readFormulas(conn *sqlite.Conn) error {
	for _, t := range s.Tables {
		if slices.ContainsFunc(t.Columns, func(c Column) bool { return c.Generated }) {
			t.readGenerated()
			if err := t.readUniqueGenerated(conn); err != nil {
				return err
			}
		}
		t.readChecks()
	}
	for _, o := range s.Objects {
		if t := s.Table(o.Table); t != nil && o.Type == "index" {
			t.readIndex(o)
		}
	}
	return nil
}

// Varies reports whether two releases of SQLite may compute different results for a generated column, an index or a CHECK.
func (s *Schema) Varies() bool {
	return slices.ContainsFunc(s.Tables, func(t *Table) bool { return t.varies })
}

func (t *Table) readGenerated() {
	d, _ := declarationOf(t.sql)
	for _, c := range t.Columns {
		expression, rest := listAfter("AS", d.items["column "+aergosql.Fold(c.Name)])
		if !c.Generated || expression == nil {
			continue
		}

		printsResult := c.Type == affinity.Text
		t.varies = t.varies || printsResult || mayVary(expression[0])
		if words := Words(rest); len(words) > 0 && words[0] == "stored" {
			t.formulas = append(t.formulas, formula{kind: storedColumn, name: c.Name, terms: expression})
		}
	}
}

// readUniqueGenerated finds the indexes of those UNIQUE constraints that have a generated column.
func (t *Table) readUniqueGenerated(conn *sqlite.Conn) error {
	return conn.Each("SELECT name FROM pragma_index_list(?1) WHERE origin = 'u'", func(index *sqlite.Stmt) error {
		f := formula{kind: computedIndex, name: index.ColumnText(0)}
		err := conn.Each("SELECT name FROM pragma_index_info(?1)", func(column *sqlite.Stmt) error {
			f.terms = append(f.terms, quote(column.ColumnText(0)))
			return nil
		}, f.name)
		if err != nil {
			return err
		}

		if slices.ContainsFunc(f.terms, t.isComputed) {
			t.formulas = append(t.formulas, f)
		}
		return nil
	}, t.Name)
}

// readChecks leaves out the constraints that only compare ordinary columns.
func (t *Table) readChecks() {
	if !strings.Contains(aergosql.Fold(t.sql), "check") {
		return
	}
	generatedVaries := t.varies
	for condition, rest := listAfter("CHECK", t.sql); condition != nil; condition, rest = listAfter("CHECK", rest) {
		if generatedVaries || mayVary(condition[0]) {
			t.varies = true
			t.formulas = append(t.formulas, formula{kind: checkConstraint, name: condition[0], terms: condition})
		}
	}
}

// readIndex leaves out an index of ordinary columns, unless its condition may vary.
func (t *Table) readIndex(o sqlite.SchemaRow) {
	keys, rest := listAfter("", o.SQL)
	f := formula{kind: computedIndex, name: o.Name, terms: slicesx.Map(keys, withoutOrder)}
	if tokens := aergosql.Split(rest); len(tokens) > 1 { // WHERE comes first
		f.where = rest[tokens[1].Start:tokens[len(tokens)-1].End]
	}

	varies := mayVary(f.text())
	selectsByGenerated := slices.ContainsFunc(Words(f.where), t.isGenerated)
	if varies || selectsByGenerated || slices.ContainsFunc(f.terms, t.isComputed) {
		t.varies = t.varies || varies
		t.formulas = append(t.formulas, f)
	}
}

// withoutOrder returns the key of an index without ASC or DESC.
func withoutOrder(key string) string {
	tokens := aergosql.Split(key)
	n := len(tokens)
	if n > 1 && slices.Contains([]string{"asc", "desc"}, aergosql.Fold(key[tokens[n-1].Start:])) {
		return key[:tokens[n-2].End]
	}
	return key
}

func (t *Table) isGenerated(name string) bool {
	i := t.column(name)
	return i >= 0 && t.Columns[i].Generated
}

// isComputed reports whether the key of an index is anything else than an ordinary column.
func (t *Table) isComputed(key string) bool {
	words := Words(key)
	isColumn := len(words) == 1 || len(words) == 3 && words[1] == "collate"
	return !isColumn || t.isGenerated(words[0])
}
