package sqltype

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// A Trigger tells a merge what a CREATE TRIGGER does. Like a [Usage], it needs no schema, and its names are in lower case.
type Trigger struct {
	Event      string   // "insert", "update" or "delete"
	When       *Usage   // it is empty if the trigger has no WHEN
	Statements []*Usage // of the body
	NewColumns []string // the columns that the body reads from NEW

	IsConditional  bool // it has a WHEN, or its body has both a SELECT and a WHERE
	NeedsOtherRows bool // it deletes rows, or reads a table other than the one that a statement writes

	// IsUnknown tells that the parser cannot read it. It then mentions every name, is conditional and needs other rows. Its event and
	// the cells that it writes are unknown, so a caller must not rely on their absence.
	IsUnknown bool

	body []*statement
}

// TriggerOf reads a trigger of a contract or of any SQLite file.
func TriggerOf(sql string) *Trigger {
	p := newLenientParser(sql)
	parsed := p.trigger()
	p.end()
	if p.failed {
		unknown := unknownUsage()
		return &Trigger{When: unknown, Statements: []*Usage{unknown}, IsConditional: true, NeedsOtherRows: true, IsUnknown: true}
	}

	t := &Trigger{Event: aergosql.Fold(parsed.event), When: usageOf(), body: parsed.body}
	if parsed.when != nil {
		t.When = usageOf(selecting(parsed.when))
	}
	for _, s := range parsed.body {
		t.Statements = append(t.Statements, usageOf(s))
	}

	t.NewColumns = newColumnsIn(parsed.body)
	t.IsConditional = parsed.when != nil || selectsAndFilters(parsed.body)
	t.NeedsOtherRows = len(t.When.tables) > 0 || slices.ContainsFunc(parsed.body, needsOtherRows)
	return t
}

func newColumnsIn(body []*statement) (columns []string) {
	noteColumn := func(e *expr) {
		if e.kind == columnExpr && e.table.text == "new" {
			columns = append(columns, e.text)
		}
	}
	for _, s := range body {
		visitor{onExpr: noteColumn}.statement(s)
	}
	return columns
}

func selectsAndFilters(body []*statement) bool {
	var hasSelect, hasWhere bool
	noteArm := func(a *arm) {
		hasSelect = hasSelect || a.items != nil && !a.values
		hasWhere = hasWhere || a.where != nil
	}
	for _, s := range body {
		visitor{onArm: noteArm}.statement(s)
	}
	return hasSelect && hasWhere
}

func needsOtherRows(s *statement) bool {
	isDelete := s.target != nil && !s.insert && s.set == nil
	readsTable := false
	visitor{onSource: func(from *source) { readsTable = readsTable || from != s.target }}.statement(s)
	return isDelete || readsTable
}

// Mentions tells whether the body names a table, a column or a function.
func (t *Trigger) Mentions(name string) bool {
	return slices.ContainsFunc(t.Statements, func(u *Usage) bool { return u.Mentions(name) })
}

// AddsTo tells whether the trigger keeps a counter: it has UPDATE table SET column = column + …, or the same with a minus. An upsert
// and an UPDATE with OR do not count, because they may do something else in place of the addition.
func (t *Trigger) AddsTo(table, column string) bool {
	table, column = aergosql.Fold(table), aergosql.Fold(column)
	adds := func(set assignment) bool {
		return len(set.columns) == 1 && set.columns[0].text == column && isSumFrom(set.value, column)
	}
	return slices.ContainsFunc(t.body, func(s *statement) bool {
		return s.writes(table) && !s.resolvesConflicts && slices.ContainsFunc(s.set, adds)
	})
}

// isSumFrom tells whether an expression is a chain of additions and subtractions that begins with an unqualified column.
func isSumFrom(e *expr, column string) bool {
	first := e
	for isSum(first) {
		first = first.args[0]
	}
	isColumn := first.kind == columnExpr && first.text == column && first.table.text == ""
	return isSum(e) && isColumn
}

// InsertedCells has an entry for each INSERT that gives a column of a table a value other than NULL. The entry is the column of NEW or
// OLD that the value is, or "" for any other expression. place is the position of the column in an INSERT without a list of columns.
//
// Only the first row of an INSERT counts, and only if it has no FROM.
func (t *Trigger) InsertedCells(table, column string, place int) (cells []string) {
	for _, s := range t.body {
		if !s.writes(aergosql.Fold(table)) {
			continue
		}
		value := insertedValue(s, aergosql.Fold(column), place)
		switch {
		case value == nil, value.kind == constantExpr && value.typ == Null:
		case value.kind == columnExpr && (value.table.text == "new" || value.table.text == "old"):
			cells = append(cells, value.text)
		default:
			cells = append(cells, "")
		}
	}
	return cells
}

// insertedValue returns the expression that the first row of an INSERT without FROM has for a column, or nil.
func insertedValue(s *statement, column string, place int) *expr {
	if s.query == nil {
		return nil
	}
	if s.columns != nil {
		place = slices.IndexFunc(s.columns, func(c name) bool { return c.text == column })
	}
	row := s.query.arms[0]
	if row.from != nil || place < 0 || place >= len(row.items) {
		return nil
	}
	return row.items[place].expr
}

func (s *statement) writes(table string) bool { return s.target != nil && s.target.name.text == table }
