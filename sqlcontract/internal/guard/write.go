package guard

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// guardWrite confines an UPDATE, a DELETE or a DO UPDATE to the rows in which the account sees all columns that the statement needs.
func (s *statement) guardWrite() error {
	t := s.Contract.Table(s.sites.Target.Name)
	if t == nil {
		return refuse("Write a table.", "write %s, which is not a table", s.sites.Target.Name)
	}
	if err := s.checkEffects(t); err != nil || !s.hides(t) || len(s.sites.Choices) == 0 {
		return err
	}
	if s.sites.Joins { // the FROM can refer to a row before the WHERE has excluded it
		return refuse("Use subqueries.", "change %s with UPDATE … FROM", t.Name)
	}
	named := columnsAmong(t, s.namedColumns(t))
	conditions, err := s.conditions(t, named)
	if err != nil {
		return err
	}
	if s.sites.Inserts {
		return s.guardUpsert(t, conditions)
	}
	return s.guardChoice(t, named, conditions)
}

// guardChoice moves the WHERE of an UPDATE or DELETE into a query of the visible cells.
func (s *statement) guardChoice(t *ir.Table, named []int, conditions []string) error {
	if len(conditions) == 0 && !s.indexesHidden(t) {
		return nil
	}
	rows, key := s.visible(t, t.Key[0]), aergosql.Names(t.KeyNames()...)
	visible := "SELECT " + s.cells(t, named) + s.from(t, rows) + fence(t)
	before, after := " ("+key+") IN (SELECT "+key+" FROM ("+visible+") AS "+aergosql.Name(s.sites.Target.Alias)+" WHERE ", ")"
	if stricter := slices.DeleteFunc(conditions, func(c string) bool { return c == rows }); len(stricter) > 0 {
		check, orFail := s.require(t, stricter)
		before, after = before+"CASE WHEN ", " THEN "+check+always+orFail+" END"+after
	}
	return s.wrapWhere(s.sites.Choices[0], before, after)
}

// guardUpsert makes each DO UPDATE fail for a row that it may not change, before its WHERE reads that row.
func (s *statement) guardUpsert(t *ir.Table, conditions []string) error {
	if s.find("ON", "CONFLICT", "DO", "UPDATE") >= 0 && s.hasUniqueKey(t) && s.hidesCells(t) {
		return refuse("Name the key, as in ON CONFLICT (id).", "update the row of %s that has any conflict, because that may be in a hidden column", t.Name)
	}
	if len(conditions) == 0 {
		return nil
	}
	check, orFail := s.require(t, conditions)
	for _, where := range s.sites.Choices {
		if err := s.wrapWhere(where, " "+check, orFail); err != nil {
			return err
		}
	}
	return nil
}

// require returns the SQL around an expression that makes the statement fail instead, unless the row satisfies some conditions.
func (s *statement) require(t *ir.Table, conditions []string) (before, after string) {
	key := aergosql.Names(t.KeyNames()...)
	return "CASE WHEN (" + key + ") IN (SELECT " + key + s.from(t, conditions...) + ") THEN ",
		" ELSE " + sqltype.HiddenFunction + "('" + strings.ReplaceAll(t.Name, "'", "''") + "') END"
}

// from returns the FROM and WHERE for the rows that satisfy some conditions, and the terms of the statement that may use an index.
func (s *statement) from(t *ir.Table, conditions ...string) string {
	terms := s.keyTerms(t)
	if terms == nil {
		terms = s.publicTerms(t)
	}
	return " FROM " + aergosql.Name(t.Name) + " WHERE " + strings.Join(slices.Concat(conditions, terms), " AND ")
}

// wrapWhere inserts texts around the condition of a WHERE, and adds the clause if it is missing.
func (s *statement) wrapWhere(where sqltype.Choice, before, after string) error {
	if where.Start == where.End {
		return s.wrap(where.Start, where.End, " WHERE"+before+always+after, "")
	}
	return s.wrap(where.Start, where.End, before+"(", ")"+after)
}

// conditions returns what a row must satisfy so that the statement may change it.
func (s *statement) conditions(t *ir.Table, named []int) ([]string, error) {
	if s.visible(t, t.Key[0]) == never {
		return []string{never}, nil
	}
	var list []string
	whole := s.needsWholeRow(t)
	for i, column := range t.Columns {
		isNamed := slices.Contains(named, i)
		if !isNamed && !whole {
			continue
		}
		switch condition := s.visible(t, i); {
		case condition == never && isNamed:
			return nil, refuse("Leave that column out.", "name the hidden column %s.%s in a statement that changes rows of that table", t.Name, column.Name)
		case condition == never:
			return nil, refuse("", "delete rows of %s, or change their keys or who sees them, because their column %s is hidden", t.Name, column.Name)
		case condition != always && !slices.Contains(list, condition):
			list = append(list, condition)
		}
	}
	return list, nil
}

// hidesCells reports whether a visible row of a table may have hidden cells.
func (r Rules) hidesCells(t *ir.Table) bool {
	for i := range t.Columns {
		if r.visible(t, i) != r.visible(t, t.Key[0]) {
			return true
		}
	}
	return false
}

// hasUniqueKey reports whether a table has another key than the primary one.
func (r Rules) hasUniqueKey(t *ir.Table) bool {
	return r.declares(t, "UNIQUE") || slices.ContainsFunc(r.Contract.Schema, func(o ir.Object) bool {
		return o.Type == "index" && o.Table == t.Name && slices.Contains(namesIn(o.SQL), "unique")
	})
}

// columnsAmong returns the columns for which a result of namedColumns may stand.
func columnsAmong(t *ir.Table, named map[string]bool) []int {
	var columns []int
	for i, column := range t.Columns {
		if named["*"] || named[aergosql.Fold(column.Name)] {
			columns = append(columns, i)
		}
	}
	return columns
}

// namedColumns returns the names that may stand for stored cells of the written row, and "*" if a star may. They include the key.
func (s *statement) namedColumns(table *ir.Table) map[string]bool {
	others := map[string]bool{"excluded": s.sites.Inserts}
	for _, site := range s.sites.Reads {
		others[site.Alias] = true
	}
	others[s.sites.Target.Alias], others[s.sites.Target.Name] = false, false
	named := map[string]bool{}
	for _, name := range table.KeyNames() {
		named[aergosql.Fold(name)] = true
	}
	conflict := s.find("ON", "CONFLICT")
	for i, t := range s.Tokens {
		switch {
		case s.sites.Inserts && t.Start >= s.sites.Target.Start && i < conflict: // the new rows
		case s.Op(i-1, ".") && others[aergosql.NameOf(s.Val(i-2))]:
		case s.Op(i, "*") && (s.Has(i-1, "RETURNING") || s.Op(i-1, ",") || s.Op(i-1, ".")):
			named["*"] = true
		case isName(t) && !s.Op(i+1, "(") && !s.Op(i+1, ".") && t.Start != s.sites.Target.Start:
			named[aergosql.NameOf(s.Val(i))] = true
		}
	}
	return named
}

// find returns the first token at which the statement has some words, or -1.
func (s *statement) find(words ...string) int {
	for i := range s.Tokens {
		if s.Has(i, words...) {
			return i
		}
	}
	return -1
}

// needsWholeRow reports whether the statement deletes rows, changes their keys, or could change who sees them.
func (s *statement) needsWholeRow(t *ir.Table) bool {
	return s.deletes() || s.assigns(t, t.Key) || slices.ContainsFunc(s.Contract.ReadRulesOn(t), func(r ir.ReadRule) bool {
		return s.assigns(t, ir.FilterOf(&r).Columns)
	})
}

func (s *statement) deletes() bool { return len(s.sites.Choices) > 0 && len(s.sites.Assigned) == 0 }

// assigns reports whether the statement sets one of some columns.
func (s *statement) assigns(t *ir.Table, columns []int) bool {
	return slices.ContainsFunc(s.sites.Assigned, func(name string) bool { return slices.Contains(columns, ir.ColumnIndex(t, name)) })
}

// keyTerms returns the terms of the WHERE that fix the whole primary key, or nil. They reveal no more than an INSERT of that key.
func (s *statement) keyTerms(t *ir.Table) []string {
	var terms []string
	for _, name := range t.KeyNames() {
		value, fixed := s.sites.Equal[aergosql.Fold(name)]
		if !fixed {
			return nil
		}
		terms = append(terms, aergosql.Name(name)+" = "+value)
	}
	return terms
}

// publicTerms returns the terms of the WHERE that fix a column which is visible in all rows.
func (s *statement) publicTerms(t *ir.Table) []string {
	var terms []string
	for i, column := range t.Columns {
		if value, fixed := s.sites.Equal[aergosql.Fold(column.Name)]; fixed && s.visible(t, i) == always {
			terms = append(terms, aergosql.Name(column.Name)+" = "+value)
		}
	}
	return terms
}
