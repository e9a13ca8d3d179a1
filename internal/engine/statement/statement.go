// Package statement tells the plan of a merge what the signed text of an edit reads and writes.
//
// It works on tokens, and does not bind names to tables. So it cannot tell two columns of one name apart. The plan therefore combines
// each answer with the rows that the edit has really changed. No verifier uses this package.
package statement

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
)

// Text describes one or more SQL statements. All names are in small letters.
type Text struct {
	Targets []string // the tables after INSERT INTO, UPDATE and DELETE FROM
	Queries bool     // the client has seen stored rows, through a SELECT or a RETURNING
	Calls   bool     // it has a CALL or an EMIT, whose effect is more than its rows
	Upserts bool     // an INSERT has ON CONFLICT
	Copies  []Copy

	sql        string
	words      words
	names      map[string]bool
	values     map[string]bool
	filters    map[string]bool // the names after a WHERE
	added      map[string]bool // the columns of assignments such as n = n + 1, which does not put n into values
	assigned   map[string]bool
	computed   map[string]bool
	chosen     map[string]bool // see MayAssign
	arithmetic map[string]bool // the computed columns whose values have an operator such as +
	deleted    []string        // the tables after DELETE FROM
	reloaded   []string        // see Reloads
	looksUp    bool            // see LooksUp
	readsAll   bool            // a written value comes from a SELECT *
	singles    bool            // a statement names rows: by its VALUES, or by a condition with = or IN
}

// A Copy fills a column with the unchanged values of another column, in all rows.
type Copy struct {
	FromTable, FromColumn string
	ToTable, ToColumn     string
}

// Parse reads statements that the engine has compiled before. It never fails.
func Parse(sql string) *Text { return parse(sql, wordsOf(sql)) }

// ParseTrigger is Parse for the statements in a CREATE TRIGGER.
func ParseTrigger(sql string) *Text {
	all := wordsOf(sql)
	return parse(sql, all[min(all.find("begin")+1, len(all)):])
}

func parse(sql string, all words) *Text {
	t := &Text{
		sql: sql, words: all,
		names: map[string]bool{}, values: map[string]bool{}, added: map[string]bool{},
		assigned: map[string]bool{}, computed: map[string]bool{}, chosen: map[string]bool{}, arithmetic: map[string]bool{}, filters: map[string]bool{},
	}
	for i, w := range t.words {
		t.names[w.text] = true
		opensSubquery := t.words.is(i+1, "(") && t.words.is(i+2, "select")
		t.looksUp = t.looksUp || opensSubquery && !slices.Contains(beforeTables, w.text)
	}
	for _, statement := range t.words.split(";") {
		t.read(statement)
		for _, w := range statement[statement.find("where"):] {
			t.filters[w.text] = true
		}
	}
	return t
}

// Mentions tells whether a name appears anywhere.
func (t *Text) Mentions(name string) bool { return t.names[aergosql.Fold(name)] }

// MentionsTable is Mentions, but false for a name that can only be that of a column.
func (t *Text) MentionsTable(name string) bool {
	name = aergosql.Fold(name)
	isAfterFrom := false
	for i, w := range t.words {
		isAfterFrom = t.words.is(i, "from") || isAfterFrom && !t.words.is(i, ";")
		isTarget := t.words.is(i-1, "into") || t.words.is(i-1, "update") || t.words.is(i-3, "update") && t.words.is(i-2, "or")
		if w.text == name && (isAfterFrom || isTarget || t.words.is(i-1, "in") || t.words.is(i-1, ".")) {
			return true
		}
	}
	return false
}

// Reads tells whether a name appears in a value that is written, and not only in a condition or as the place of a value.
func (t *Text) Reads(name string) bool { return t.DerivesFrom(name) || t.added[aergosql.Fold(name)] }

// DerivesFrom is Reads, but false for a column to which the statements only add, because the difference does not depend on its value.
func (t *Text) DerivesFrom(name string) bool { return t.readsAll || t.values[aergosql.Fold(name)] }

// SelectsBy tells whether a name appears in the WHERE clause of a statement.
func (t *Text) SelectsBy(name string) bool { return t.filters[aergosql.Fold(name)] }

// OnlyAddsTo tells whether every SET of a column adds or subtracts a value, and no other value depends on it.
func (t *Text) OnlyAddsTo(column string) bool {
	return t.added[aergosql.Fold(column)] && !t.DerivesFrom(column) && !t.Assigns(column)
}

// beforeTables has the words after which a subquery is a table, and not a single value.
var beforeTables = []string{"in", "exists", "from", "join", "as"}

// LooksUp tells whether a statement uses a subquery as a single value.
func (t *Text) LooksUp() bool { return t.looksUp }

// HasSource tells whether a statement may take values from other rows than the one that it writes.
func (t *Text) HasSource() bool { return t.names["select"] || t.names["from"] }

// CopiesValues tells whether a value that is written may come from another column.
func (t *Text) CopiesValues() bool {
	for name := range t.values {
		isName := name != "" && (name[0] == '_' || 'a' <= name[0] && name[0] <= 'z' || name[0] >= utf8.RuneSelf)
		if isName && !t.computed[name] && !slices.Contains([]string{"values", "null", "true", "false"}, name) {
			return true
		}
	}
	return false
}

// Sweeps tells whether the statements treat all rows of their tables alike, as a backfill does, and name no single rows.
func (t *Text) Sweeps() bool {
	correctsByPattern := (t.names["like"] || t.names["glob"]) && t.AssignsAny() && !t.CopiesValues() && !t.ComputesAny()
	return len(t.Targets) > 0 && !t.singles && !t.Calls && !correctsByPattern
}

// RecordsMigration tells whether a statement writes the table in which a migration tool lists what it has run.
func (t *Text) RecordsMigration() bool {
	return slices.ContainsFunc(t.Targets, sqltext.IsMigrationTable)
}

// Assigns tells whether a SET gives a column a value that does not depend on its old value.
func (t *Text) Assigns(column string) bool { return t.assigned[aergosql.Fold(column)] }

// MayAssign tells whether a SET names the column in its value, but may still ignore the old one. Examples are coalesce(:new, note), and
// a column of the same name in another table.
func (t *Text) MayAssign(column string) bool { return t.chosen[aergosql.Fold(column)] }

// OnlyChooses tells whether the statements either keep the old value of a column or ignore it, and calculate nothing.
func (t *Text) OnlyChooses(column string) bool {
	return t.MayAssign(column) && !t.arithmetic[aergosql.Fold(column)]
}

// Reloads tells whether new rows may take the place of old ones in a table: by a REPLACE, or by an INSERT after a DELETE.
func (t *Text) Reloads(table string) bool { return slices.Contains(t.reloaded, aergosql.Fold(table)) }

// AssignsAny tells whether Assigns is true of any column.
func (t *Text) AssignsAny() bool { return len(t.assigned) > 0 }

// Computes tells whether a SET computes a column from its old value, or from the time of the block.
func (t *Text) Computes(column string) bool { return t.computed[aergosql.Fold(column)] }

// ComputesAny tells whether Computes is true of any column.
func (t *Text) ComputesAny() bool { return len(t.computed) > 0 }

// Renamed returns the SQL with other names. It leaves the names of functions, actions and their arguments alone.
func (t *Text) Renamed(names map[string]string) string {
	var renamed strings.Builder
	done := 0
	for i, w := range t.words {
		name, ok := names[w.text]
		isFunction := t.words.is(i+1, "(") && !t.words.is(i-1, "into")
		isArgument := strings.HasPrefix(strings.TrimSpace(t.sql[w.end:]), "=>")
		if !ok || isFunction || isArgument {
			continue
		}
		renamed.WriteString(t.sql[done:w.start])
		renamed.WriteString(aergosql.Name(name))
		done = w.end
	}
	renamed.WriteString(t.sql[done:])
	return renamed.String()
}

// read adds one statement.
func (t *Text) read(s words) {
	verb := s.find("select", "values", "insert", "replace", "update", "delete", "call", "emit")
	if verb == len(s) {
		return
	}
	t.readValues(s[:verb]) // common table expressions

	s = s[verb:]
	returning := s.find("returning")
	returnsOwnValues := s.find("values") < returning && s.find("conflict") == len(s)
	if returning < len(s) && !returnsOwnValues {
		t.Queries = true
	}

	s = s[:returning]
	isBookkeeping := s.is(1, "into") && sqltext.IsMigrationTable(s.at(2))
	if !isBookkeeping && !s.is(0, "select") && s.namesRows() {
		t.singles = true
	}

	switch s[0].text {
	case "insert", "replace":
		into := s[s.find("into"):]
		t.readInsert(into)
		if table := into.at(1); s.is(0, "replace") || s.is(2, "replace") || slices.Contains(t.deleted, table) {
			t.reloaded = append(t.reloaded, table)
		}
	case "update":
		t.readUpdate(s)
	case "delete":
		t.Targets = append(t.Targets, s.at(2))
		t.deleted = append(t.deleted, s.at(2))
	case "call", "emit":
		t.Calls = true
		t.readValues(s)
	default:
		t.Queries = true
	}
}

// readInsert reads an INSERT from its word INTO.
func (t *Text) readInsert(s words) {
	table := s.at(1)
	t.Targets = append(t.Targets, table)

	source := s.find("select", "values", "with")
	conflict := s.find("conflict")
	t.readValues(s[source:max(source, conflict)])
	t.readAssignments(s[conflict:])
	t.Upserts = t.Upserts || conflict < len(s)

	columns, values, from, ok := s.insertSelect()
	for i := 0; ok && i < len(columns); i++ {
		if column, plain := values[i].column(); plain {
			t.Copies = append(t.Copies, Copy{from, column, table, columns[i]})
		}
	}
}

func (t *Text) readUpdate(s words) {
	table := s.at(1)
	if s.is(1, "or") {
		table = s.at(3)
	}
	t.Targets = append(t.Targets, table)

	assignments := t.readAssignments(s)
	from, where := s.find("from"), s.find("where")
	if from < where {
		t.readValues(s[from:])
	}
	if from < len(s) || where < len(s) {
		return
	}
	for _, a := range assignments {
		if column, plain := a[min(2, len(a)):].column(); plain {
			t.Copies = append(t.Copies, Copy{table, column, table, a.at(0)})
		}
	}
}

// readAssignments reads the first SET clause, if there is one, and returns its items.
func (t *Text) readAssignments(s words) []words {
	set := s.find("set")
	if set == len(s) {
		return nil
	}
	s = s[set+1:]
	hasOtherTable := s.find("from") < len(s)
	assignments := s[:s.find("from", "where")].split(",")
	for _, a := range assignments {
		equals := a.find("=")
		value := a[equals:]
		isAddition := len(a) == 5 && equals == 1 && a.at(2) == a.at(0) && (a.is(3, "+") || a.is(3, "-"))
		if isAddition {
			t.added[a.at(0)] = true
			t.readValues(a[3:])
		} else {
			t.readValues(value)
		}
		for _, column := range a[:equals] {
			if value.readsOld(column.text) {
				t.computed[column.text] = true
				t.chosen[column.text] = t.chosen[column.text] || hasOtherTable || value.chooses()
				t.arithmetic[column.text] = t.arithmetic[column.text] || value.calculates()
			} else {
				t.assigned[column.text] = true
			}
		}
	}
	return assignments
}

// calculates tells whether an expression has an arithmetic operator.
func (s words) calculates() bool {
	for i := range s {
		if slices.ContainsFunc([]string{"+", "-", "*", "/", "%"}, func(operator string) bool { return s.is(i, operator) }) {
			return true
		}
	}
	return false
}

// readValues notes the names of an expression or a query that are outside its conditions.
func (t *Text) readValues(s words) {
	const outside = -1
	condition := outside // the depth of the condition that is being skipped
	for i, w := range s {
		endsCondition := w.depth == condition && slices.Contains([]string{"union", "select", "join"}, w.text)
		if w.depth < condition || endsCondition {
			condition = outside
		}
		if condition == outside && slices.Contains([]string{"where", "having", "on", "order"}, w.text) {
			condition = w.depth
		}
		if condition == outside {
			t.values[w.text] = true
			t.readsAll = t.readsAll || w.text == "*" && slices.Contains([]string{"select", "distinct", "."}, s.at(i-1))
		}
	}
}
