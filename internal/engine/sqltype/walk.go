package sqltype

import "slices"

// A visitor walks through a part of the syntax tree, and through its subqueries. Each function may be nil.
type visitor struct {
	onExpr   func(*expr)
	onSource func(*source)
	onArm    func(*arm)
	onStar   func()

	skipsConditions bool // it leaves out what only selects or orders rows
}

func (v visitor) exprs(list ...*expr) {
	for _, e := range list {
		if e == nil {
			continue
		}
		if v.onExpr != nil {
			v.onExpr(e)
		}

		v.exprs(e.subject, e.filter)
		v.exprs(e.args...)
		v.exprs(e.order...)
		v.window(e.window)
		v.query(e.query)
	}
}

func (v visitor) window(w *window) {
	if w != nil {
		v.exprs(slices.Concat(w.keys, w.bounds)...)
	}
}

func (v visitor) query(q *query) {
	if q == nil {
		return
	}
	v.commonTables(q.with)
	for _, a := range q.arms {
		v.arm(a)
	}
	if !v.skipsConditions {
		v.exprs(slices.Concat(q.order, q.limits)...)
	}
}

func (v visitor) commonTables(list []*commonTable) {
	for _, t := range list {
		v.query(t.query)
	}
}

func (v visitor) arm(a *arm) {
	if v.onArm != nil {
		v.onArm(a)
	}
	v.items(a.items)
	v.sources(a.from)
	v.exprs(a.groups...)
	for _, w := range a.windows {
		v.window(w)
	}
	if !v.skipsConditions {
		v.exprs(a.conditions...)
		v.exprs(a.having)
	}
}

func (v visitor) items(list []*item) {
	for _, x := range list {
		if x.expr == nil && v.onStar != nil {
			v.onStar()
		}
		v.exprs(x.expr)
	}
}

func (v visitor) sources(list []*source) {
	for _, s := range list {
		if v.onSource != nil {
			v.onSource(s)
		}
		v.exprs(s.args...)
		v.query(s.query)
		v.sources(s.nested)
	}
}

func (v visitor) statement(s *statement) {
	v.commonTables(s.with)
	if s.target != nil {
		v.sources([]*source{s.target})
	}
	v.query(s.query)
	for _, set := range s.set {
		v.exprs(set.value)
	}
	v.arm(&s.body)
	v.exprs(s.conflicts...)
	v.items(s.returning)
}

// containsExpr tells whether some expressions have a part that a function selects.
func containsExpr(selects func(*expr) bool, list ...*expr) (isFound bool) {
	visitor{onExpr: func(e *expr) { isFound = isFound || selects(e) }}.exprs(list...)
	return isFound
}
