package guard

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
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
	conditions, err := s.conditions(t)
	if err != nil || len(conditions) == 0 {
		return err
	}
	key := aergosql.Names(t.KeyNames()...)
	permitted := "(" + key + ") IN (SELECT " + key + " FROM " + aergosql.Name(t.Name) + " WHERE " + strings.Join(append(conditions, s.keyTerms(t)...), " AND ") + ")"
	for _, where := range s.sites.Choices {
		before, after := " WHERE "+permitted, ""
		if where.Start < where.End { // the first term lets SQLite use the key, and the CASE fixes the order of evaluation
			before, after = " "+permitted+" AND CASE WHEN "+permitted+" THEN (", ") END"
		}
		if err := s.wrap(where.Start, where.End, before, after); err != nil {
			return err
		}
	}
	return nil
}

// conditions returns what a row must satisfy so that the statement may change it.
func (s *statement) conditions(t *ir.Table) ([]string, error) {
	if s.visible(t, t.Key[0]) == never {
		return []string{never}, nil
	}
	var list []string
	named, whole := columnsAmong(t, s.namedColumns(len(s.Tokens))), s.needsWholeRow(t)
	for i, column := range t.Columns {
		isNamed := slices.Contains(named, i)
		if !isNamed && !whole && i != t.Key[0] {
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
	if err := s.checkReturning(t, named); err != nil {
		return nil, err
	}
	if list == nil && s.indexesHidden(t) {
		return []string{always}, nil
	}
	return list, nil
}

// checkReturning refuses a statement that could change fewer rows than it would without its RETURNING.
func (s *statement) checkReturning(t *ir.Table, named []int) error {
	end := 0
	for end < len(s.Tokens) && !s.Has(end, "RETURNING") {
		end++
	}
	if end == len(s.Tokens) || s.needsWholeRow(t) {
		return nil
	}
	needed := append(columnsAmong(t, s.namedColumns(end)), t.Key[0])
	for _, returned := range named {
		if !slices.ContainsFunc(needed, func(column int) bool { return s.visibleWith(t, returned, column) }) {
			return refuse("Leave that column out of RETURNING, and read it with a SELECT.",
				"return %s.%s, which may be hidden in a row that the statement changes", t.Name, t.Columns[returned].Name)
		}
	}
	return nil
}

// visibleWith reports whether a column is visible in all rows in which another one is. In doubt it reports false.
func (r Rules) visibleWith(t *ir.Table, column, other int) bool {
	for _, rule := range r.Hidden[t] {
		showsColumn := func(x ir.ReadRule) bool { return x.Covers(t, column) && (x.Where == "" || x.Where == rule.Where) }
		if rule.Covers(t, other) && !slices.ContainsFunc(r.Hidden[t], showsColumn) {
			return false
		}
	}
	return true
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

// namedColumns returns the names before token end that may stand for columns of the written table, and "*" if a star may.
func (s *statement) namedColumns(end int) map[string]bool {
	others := map[string]bool{}
	for _, site := range s.sites.Reads {
		others[site.Alias] = site.Alias != s.sites.Target.Alias && site.Alias != s.sites.Target.Name
	}
	named := map[string]bool{}
	for i, t := range s.Tokens[:end] {
		switch {
		case s.Op(i-1, ".") && others[aergosql.NameOf(s.Val(i-2))]:
		case s.Op(i, "*") && (s.Has(i-1, "RETURNING") || s.Op(i-1, ",") || s.Op(i-1, ".")):
			named["*"] = true
		case isName(t) && !s.Op(i+1, "(") && !s.Op(i+1, ".") && t.Start != s.sites.Target.Start:
			named[aergosql.NameOf(s.Val(i))] = true
		}
	}
	return named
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
