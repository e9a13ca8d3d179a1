package statement

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// A RowStep is what one statement of a migration does with each row of a table. Its expressions read only that row, and are written for a query.
type RowStep struct {
	ReadsOld bool         // the expressions read the previous version of the table
	Sets     []Assignment // empty for a REQUIRE
	Refuses  string       // the condition under which a REQUIRE fails, or ""
}

// An Assignment gives a column the value of an expression.
type Assignment struct {
	Column string
	SQL    string
	Names  []string // the words of the expression, in small letters; its columns are among them
	Keeps  bool     // the expression is the column itself, at most with casts
}

// RowSteps returns what the migration does with each row of a table. ok is false if that depends on more than the row itself, or if the
// row has an effect on another table. columns are those of an INSERT that names none.
func (m Migration) RowSteps(table string, columns []string) (steps []RowStep, ok bool) {
	table = aergosql.Fold(table)
	isEmptied := false // and not filled again
	for _, s := range m.words.split(";") {
		isStatement := slices.Contains([]string{"insert", "update", "delete", "require"}, s.at(0))
		if !isStatement { // a condition, a loop or a variable
			return nil, false
		}
		if !slices.ContainsFunc(s, func(w word) bool { return w.text == table }) {
			continue
		}
		if len(s) == 3 && s.beginsWith("delete", "from", table) && len(steps) == 0 {
			isEmptied = true
			continue
		}

		step, ok := m.rowStep(s, table, columns)
		if !ok {
			return nil, false
		}
		steps = append(steps, step)
		isEmptied = isEmptied && !s.is(0, "insert")
	}
	return steps, !isEmptied
}

func (m Migration) rowStep(s words, table string, columns []string) (step RowStep, ok bool) {
	switch {
	case s.beginsWith("insert", "into", table):
		return m.insertStep(s, table, columns)
	case s.beginsWith("update", table, "set"):
		return m.updateStep(s[3:])
	}

	head := []string{"require", "not", "exists", "(", "select", "1", "from", "old", ".", table, "where"}
	s = s[:s.find("else")]
	if len(s) <= len(head) || !s.beginsWith(head...) || !s[4:].closesAtEnd() {
		return step, false
	}
	condition := s[len(head) : len(s)-1]
	return RowStep{ReadsOld: true, Refuses: m.inQuery(condition)}, condition.readsOneRow()
}

// insertStep reads INSERT INTO t [(columns)] SELECT values FROM old.t.
func (m Migration) insertStep(s words, table string, columns []string) (step RowStep, ok bool) {
	query, from := s.find("select"), s.find("from")
	if from < query || from != len(s)-4 || !s[from:].beginsWith("from", "old", ".", table) {
		return step, false
	}
	values := s[query+1 : from].split(",")
	if hasList := query != 3; hasList {
		columns, _, _, _ = s[1:].insertSelect()
	}
	if len(columns) != len(values) {
		return step, false
	}

	step.ReadsOld = true
	for i, value := range values {
		if !value.readsOneRow() {
			return step, false
		}
		step.Sets = append(step.Sets, m.assignment(columns[i], value))
	}
	return step, true
}

// updateStep reads an UPDATE after its word SET.
func (m Migration) updateStep(s words) (step RowStep, ok bool) {
	if !s.readsOneRow() {
		return step, false
	}
	where := s.find("where")
	for _, item := range s[:where].split(",") {
		if !item.is(1, "=") {
			return step, false
		}
		a := m.assignment(item.at(0), item[2:])
		if where < len(s) {
			condition := m.assignment(a.Column, s[where+1:])
			a.SQL = "CASE WHEN " + condition.SQL + " THEN " + a.SQL + " ELSE " + aergosql.Name(a.Column) + " END"
			a.Names = append(a.Names, condition.Names...)
		}
		step.Sets = append(step.Sets, a)
	}
	return step, true
}

func (m Migration) assignment(column string, value words) Assignment {
	name, isColumn := value.withoutCasts().column()
	a := Assignment{Column: column, SQL: m.inQuery(value), Keeps: isColumn && name == column}
	for _, w := range value {
		a.Names = append(a.Names, w.text)
	}
	return a
}

// inQuery returns an expression for a query, in which a number with a fraction would be a float and no DECIMAL, and CAST would turn any
// text into a REAL.
func (m Migration) inQuery(s words) string {
	var sql strings.Builder
	for i, w := range s {
		if i > 0 && s[i-1].end < w.start {
			sql.WriteByte(' ')
		}
		text := m.SQL[w.start:w.end]
		switch {
		case isFraction(text):
			text = " CAST('" + text + "' AS DECIMAL) "
		case s.is(i-1, "cast") && s.is(i, "("):
			text = "(("
		case s.is(i, "as") && slices.Contains([]string{"real", "float", "float4", "float8", "double"}, s.at(i+1)):
			text = ")::REAL AS"
		case s.is(i, "as"):
			text = ") AS"
		}
		sql.WriteString(text)
	}
	return sql.String()
}

func isFraction(token string) bool {
	isNumber := strings.IndexAny(strings.TrimPrefix(token, "."), "0123456789") == 0
	return isNumber && strings.ContainsAny(token, ".eE") && !strings.ContainsAny(token, "xX")
}

func (s words) beginsWith(texts ...string) bool {
	for i, text := range texts {
		if s.at(i) != text {
			return false
		}
	}
	return true
}

// beyondOneRow has the words with which an expression reads other rows, the time or random numbers.
var beyondOneRow = []string{
	"select", "distinct", "over", "group", "having", "limit", "returning",
	"now", "current_date", "current_time", "current_timestamp", "localtime", "localtimestamp", "gen_random_uuid", "nextval",
}

// readsOneRow tells whether the values of expressions depend only on the cells of one row.
func (s words) readsOneRow() bool {
	readsMore := func(w word) bool {
		return !w.quoted && (strings.HasPrefix(w.text, "@") || slices.Contains(beyondOneRow, w.text))
	}
	return len(s) > 0 && s.find("from") == len(s) && !slices.ContainsFunc(s, readsMore)
}
