package pgsql

import (
	"slices"
)

// planner puts the parts of a statement in order. PostgreSQL runs the main statement with the tables that it needs, and then the other writes from
// the last to the first. It checks foreign keys only after all of them. The ledger checks them after each step, so the planner departs from that
// order where a foreign key connects two writes.
type planner struct {
	*Plan
	t     *translator
	parts []*part

	begun, planned map[*part]bool
	applied        []*write
	postponed      []*part // DELETEs whose rows are selected, but still referred to
}

// plan returns the steps for some parts, of which the main statement is the last.
func (t *translator) plan(parts []*part) *Plan {
	b := &planner{Plan: &Plan{}, t: t, parts: parts, begun: map[*part]bool{}, planned: map[*part]bool{}}
	b.visit(parts[len(parts)-1])
	for _, p := range slices.Backward(parts) {
		if p.write != nil {
			b.visit(p)
		}
	}

	for len(b.postponed) > 0 {
		next := max(0, slices.IndexFunc(b.postponed, func(p *part) bool { return !b.isStillReferred(p.write) }))
		b.deleteSelected(b.postponed[next])
		b.postponed = slices.Delete(b.postponed, next, next+1)
	}
	slices.Sort(b.Written)
	b.Written = slices.Compact(b.Written)
	return b.Plan
}

// visit plans a part after those that must or should come before it.
func (b *planner) visit(p *part) {
	if b.begun[p] {
		return
	}
	b.begun[p] = true
	for _, named := range p.names {
		b.visit(named)
	}
	for _, other := range b.parts {
		connected := p.write != nil && other.write != nil && !other.write.is(p.write.Relation) && b.needs(p.write, other.write)
		if connected && !b.waits(other, map[*part]bool{}) {
			b.visit(other)
		}
	}

	if p.write != nil {
		b.planWrite(p)
	} else if p.isStep() {
		b.planQuery(p)
	}
	b.planned[p] = true
}

// waits reports whether a part needs one whose visit has not ended.
func (b *planner) waits(p *part, seen map[*part]bool) bool {
	if b.planned[p] || seen[p] {
		return false
	}
	seen[p] = true
	return b.begun[p] || slices.ContainsFunc(p.names, func(named *part) bool { return b.waits(named, seen) })
}

// hasOther reports whether a write other than w matches.
func (b *planner) hasOther(w *write, matches func(*write) bool) bool {
	return slices.ContainsFunc(b.parts, func(p *part) bool { return p.write != nil && p.write != w && matches(p.write) })
}

// hasPending is hasOther for the writes that no step has applied so far.
func (b *planner) hasPending(w *write, matches func(*write) bool) bool {
	return b.hasOther(w, func(other *write) bool { return !slices.Contains(b.applied, other) && matches(other) })
}

// isStillReferred reports whether a pending write is on a table whose rows may refer to those that w removes.
func (b *planner) isStillReferred(w *write) bool {
	return b.hasPending(w, func(other *write) bool { return b.orphans(w, other.Relation) })
}

// needs reports whether w may violate a foreign key until another write has run.
func (b *planner) needs(w, other *write) bool {
	refersToOther := slices.ContainsFunc(w.References, func(k Reference) bool { return other.isParentOf(w.Relation, k) })
	suppliesParents := w.verb != "DELETE" && other.verb != "DELETE" && refersToOther
	restoresKeys := w.verb != "INSERT" && other.verb != "DELETE" && other.is(w.Relation)
	return suppliesParents || restoresKeys || b.orphans(w, other.Relation)
}

func (w *write) isParentOf(child *Relation, k Reference) bool {
	return w.Schema == child.Schema && w.Name == k.Parent
}

// removesKeys reports whether the write may take away a key to which a foreign key of child refers.
func (w *write) removesKeys(child *Relation, k Reference) bool {
	assignsKey := slices.ContainsFunc(w.assigned, func(c *Column) bool { return slices.Contains(k.ParentColumns, c.Name) })
	return w.isParentOf(child, k) && (w.verb == "DELETE" || assignsKey)
}

// orphans reports whether a write or its cascades may take away a key to which a table refers.
func (b *planner) orphans(w *write, child *Relation) bool {
	return slices.ContainsFunc(child.References, func(k Reference) bool {
		return w.removesKeys(child, k) || b.cascadesTo(w, b.parentOf(child, k), map[string]bool{})
	})
}

// cascadesTo reports whether a write may change a table through the actions of foreign keys. The table may be nil.
func (b *planner) cascadesTo(w *write, table *Relation, seen map[string]bool) bool {
	if table == nil || seen[table.Name] {
		return false
	}
	seen[table.Name] = true
	return slices.ContainsFunc(table.References, func(k Reference) bool {
		return k.Cascades && (w.removesKeys(table, k) || b.cascadesTo(w, b.parentOf(table, k), seen))
	})
}

func (b *planner) parentOf(child *Relation, k Reference) *Relation {
	b.t.charge(0)
	return must(b.t.catalog.Relation(child.Schema, k.Parent, ""))
}

// isChanged reports whether the steps so far may have changed one of some relations.
func (b *planner) isChanged(relations []*Relation) bool {
	return slices.ContainsFunc(distinctRelations(relations), func(r *Relation) bool {
		return slices.ContainsFunc(b.applied, func(w *write) bool {
			return r.Schema == w.Schema && (r.View || w.is(r) || b.cascadesTo(w, r, map[string]bool{}))
		})
	})
}
