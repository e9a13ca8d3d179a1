package sqltype

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
)

// UsageOf reads statements that the engine has compiled before, or the body of a MIGRATION block. If the parser refuses them, the result
// assumes the worst.
func UsageOf(sql string) *Usage {
	p := newOutlineParser(sql)
	list, _ := p.steps()
	if p.failed {
		return unknownUsage()
	}
	return usageOf(list...)
}

func unknownUsage() *Usage {
	return &Usage{isUnknown: true, Inserts: true, Updates: true, Deletes: true, Calls: true, Queries: true, HasSource: true}
}

func usageOf(list ...*statement) *Usage {
	u := &Usage{
		names: map[string]bool{}, tables: map[string]bool{}, values: map[string]bool{}, filters: map[string]bool{},
		sets: map[string]setting{},
	}
	for _, s := range list {
		u.addMentions(s)
		u.addStatement(s)
	}
	return u
}

// addMentions notes the names of a statement, and the kinds of its expressions.
func (u *Usage) addMentions(s *statement) {
	noteExpr := func(e *expr) {
		switch e.kind {
		case columnExpr, callExpr, paramExpr:
			u.names[aergosql.Fold(e.text)] = true
		case operatorExpr:
			u.hasPattern = u.hasPattern || e.text == "LIKE" || e.text == "GLOB"
		}
		u.HasSource = u.HasSource || e.query != nil
		u.LooksUp = u.LooksUp || e.kind == queryExpr
	}
	noteSource := func(from *source) {
		u.names[from.name.text] = true
		u.tables[from.name.text] = true
		u.HasSource = u.HasSource || from != s.target
		for _, column := range from.using {
			u.names[column.text] = true
		}
	}
	visitor{onExpr: noteExpr, onSource: noteSource}.statement(s)

	for _, column := range s.columns {
		u.names[column.text] = true
	}
}

// addStatement notes what a statement reads and writes.
func (u *Usage) addStatement(s *statement) {
	conditions := conditionsOf(s)
	collectNames(u.filters).exprs(conditions...)
	switch {
	case s.passes:
		u.Calls = true
		u.valueVisitor().query(s.query)
		return
	case s.target == nil:
		u.Queries = true
		return
	}

	table := s.target.name.text
	u.Targets = append(u.Targets, table)
	u.valueVisitor().commonTables(s.with)
	u.addAssignments(s)

	hasValues := s.insert && (s.query == nil || s.query.arms[0].values)
	returnsOwnValues := hasValues && !s.upserts
	u.Queries = u.Queries || s.returning != nil && !returnsOwnValues

	isBookkeeping := s.insert && sqltext.IsMigrationTable(table)
	updatesByKey := s.upserts && s.set != nil && len(conditions) > 0
	namesRows := hasValues || updatesByKey || containsExpr(testsEquality, conditions...)
	if namesRows && !isBookkeeping {
		u.namesRows = true
	}

	switch {
	case s.insert:
		u.addInsert(s)
	case s.set != nil:
		u.addUpdate(s)
	default:
		u.Deletes = true
		u.deleted = append(u.deleted, table)
	}
}

// conditionsOf returns the WHERE clauses of a statement itself, without those of its joins.
func conditionsOf(s *statement) (conditions []*expr) {
	if s.query != nil {
		for _, a := range s.query.arms {
			conditions = append(conditions, a.where, a.having)
		}
	}
	if s.insert {
		conditions = append(conditions, s.body.conditions...)
	} else {
		conditions = append(conditions, s.body.where)
	}
	return slices.DeleteFunc(conditions, func(e *expr) bool { return e == nil })
}

// testsEquality tells whether an expression is a comparison with = or IN.
func testsEquality(e *expr) bool {
	return e.kind == inQueryExpr || e.kind == operatorExpr && slices.Contains([]string{"IN", "=", "=="}, e.text)
}

func (u *Usage) addInsert(s *statement) {
	table := s.target.name.text
	u.Inserts = true
	u.Upserts = u.Upserts || s.upserts
	u.valueVisitor().query(s.query)
	if s.replaces || slices.Contains(u.deleted, table) {
		u.reloaded = append(u.reloaded, table)
	}

	from := wholeTableOf(s.query)
	if from == nil || s.upserts || len(from.items) != len(s.columns) {
		return
	}
	for i, x := range from.items {
		if x.expr != nil && x.expr.kind == columnExpr {
			u.Copies = append(u.Copies, Copy{from.from[0].name.text, x.expr.text, table, s.columns[i].text})
		}
	}
}

// wholeTableOf returns the arm of a query that gives one row for each row of a table, or nil.
func wholeTableOf(q *query) *arm {
	if q == nil || len(q.arms) != 1 || len(q.limits) > 0 {
		return nil
	}
	a := q.arms[0]
	if len(a.from) != 1 || a.from[0].query != nil || a.from[0].called || a.from[0].nested != nil {
		return nil
	}
	if a.where != nil || a.groups != nil || a.distinct {
		return nil
	}
	return a
}

func (u *Usage) addUpdate(s *statement) {
	table := s.target.name.text
	u.Updates = true
	u.valueVisitor().sources(s.body.from)
	if s.body.from != nil || s.body.where != nil {
		return
	}

	for _, set := range s.set {
		if set.value.kind == columnExpr {
			u.Copies = append(u.Copies, Copy{table, set.value.text, table, set.columns[0].text})
		}
	}
}

// addAssignments notes the SET clause of an UPDATE or an upsert.
func (u *Usage) addAssignments(s *statement) {
	for _, set := range s.set {
		for _, column := range set.columns {
			u.names[column.text] = true
			u.sets[column.text] |= settingOf(s, column.text, set.value)
		}

		read := set.value
		if summand := summandOf(s, set.columns[0].text, set.value); summand != nil {
			read = summand
		}
		u.valueVisitor().exprs(read)
	}
}

// settingOf returns how a statement gives a column a value.
func settingOf(s *statement, column string, value *expr) setting {
	readsOld := func(e *expr) bool {
		return namesStored(e, column) || e.kind == paramExpr && unicode15.EqualFold(e.text, "@time")
	}
	if !containsExpr(readsOld, value) {
		return assigns
	}

	how := computes
	if summandOf(s, column, value) != nil {
		how |= adds
	}
	if s.body.from != nil || containsExpr(takesOneOfSeveral, value) {
		how |= chooses
	}
	if containsExpr(isArithmetic, value) {
		how |= calculates
	}
	return how
}

// summandOf returns what a value adds to the old value of a column, or subtracts from it. It returns nil if the value has another form.
func summandOf(s *statement, column string, value *expr) *expr {
	if !isSum(value) {
		return nil
	}
	old, summand := value.args[0], value.args[1]
	isOfOwnRow := slices.Contains([]string{"", s.target.name.text, s.target.alias}, old.table.text)
	if !namesStored(old, column) || !isOfOwnRow {
		return nil
	}
	return summand
}

func isSum(e *expr) bool {
	return e.kind == operatorExpr && len(e.args) == 2 && (e.text == "+" || e.text == "-")
}

// namesStored tells whether an expression is a column with some name, other than in the proposed row of an upsert.
func namesStored(e *expr, column string) bool {
	return e.kind == columnExpr && e.text == column && e.table.text != "excluded"
}

func takesOneOfSeveral(e *expr) bool {
	return e.query != nil || e.kind == caseExpr || e.kind == callExpr && slices.Contains([]string{"coalesce", "ifnull", "iif"}, e.text)
}

func isArithmetic(e *expr) bool {
	return e.kind == operatorExpr && slices.Contains([]string{"+", "-", "*", "/", "%"}, e.text)
}

// valueVisitor notes the tables and columns from which written values come.
func (u *Usage) valueVisitor() visitor {
	v := collectNames(u.values)
	v.onStar = func() { u.readsAll = true }
	v.skipsConditions = true
	return v
}

// collectNames returns a visitor that adds tables and columns to a set.
func collectNames(names map[string]bool) visitor {
	return visitor{
		onExpr: func(e *expr) {
			if e.kind == columnExpr && e.text != "true" && e.text != "false" {
				names[e.text] = true
			}
		},
		onSource: func(from *source) { names[from.name.text] = true },
	}
}
