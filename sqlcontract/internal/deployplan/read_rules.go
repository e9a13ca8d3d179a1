package deployplan

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// A grant is a read rule in a form that no rename changes.
type grant struct {
	ir.ReadRule
	columns   []string // the identities of the stored columns that it shows, among those that both versions have
	condition string   // see ir.Meaning
}

// grantsOn returns the rules of a table. other is the table in the other version.
func grantsOn(c *ir.Contract, t, other *ir.Table) []grant {
	var grants []grant
	others := cellNames(other)
	for _, r := range c.ReadRulesOn(t) {
		start := ir.FilterOf(&r).Offset
		g := grant{ReadRule: r, condition: ir.Meaning(c, start, start+len(r.Where))}
		shown := cellNames(t) // whoever sees all columns may be able to clone, and then sees the dropped ones too
		if len(r.Columns) > 0 {
			shown = t.StoredNames(slices.DeleteFunc(slices.Concat(t.Key, t.Values), func(i int) bool { return !r.Covers(t, i) }))
		}
		g.columns = slices.DeleteFunc(shown, func(name string) bool { return !slices.Contains(others, name) })
		grants = append(grants, g)
	}
	return grants
}

// within reports whether another rule shows all that this one shows. In doubt it reports false.
func (g grant) within(other grant) bool {
	readers := other.For == ir.Public || g.For == ir.Role && len(missing(g.Roles, other.Roles)) == 0
	return g.For == ir.Owner || readers && len(missing(g.columns, other.columns)) == 0 && (other.condition == "" || other.condition == g.condition)
}

func (g grant) equal(other grant) bool {
	return g.within(other) && other.within(g) && len(g.Columns) == len(other.Columns)
}

// readRules lists the read rules that a deploy adds and removes, and marks the changes that show more than before.
func (p *Plan) readRules(old, new *ir.Contract) {
	if len(old.ReadRules)+len(new.ReadRules) == 0 {
		return
	}
	for _, t := range new.Tables {
		if was := old.TableStoredAs(t.StoredAs()); was != nil {
			p.compareGrants(grantsOn(old, was, t), grantsOn(new, t, was))
			p.rulesWithoutPast(new.ReadRulesOn(t), t, was)
			continue
		}
		for _, r := range new.ReadRulesOn(t) {
			p.add(PlanSafe, "+", "read rule "+r.String(), "")
		}
	}
	for _, t := range old.Tables {
		if hidesCells(old.ReadRulesOn(t)) {
			p.keepPastHidden(t, new)
		}
	}
}

// rulesWithoutPast lists the rules of a table whose conditions cannot be applied to the rows of its previous version.
func (p *Plan) rulesWithoutPast(rules []ir.ReadRule, t, was *ir.Table) {
	for _, r := range rules {
		for _, i := range ir.FilterOf(&r).Columns {
			if c := t.Columns[i]; ir.ConditionInput(was, c) < 0 {
				p.add(PlanBreaks, "~", "read rule "+r.String(), "it shows no rows of earlier blocks, which have no %s column %s", c.Type, c.Name)
			}
		}
	}
}

// hidesCells reports whether the rules of a table hide anything from some reader.
func hidesCells(rules []ir.ReadRule) bool {
	return rules != nil && !slices.ContainsFunc(rules, func(r ir.ReadRule) bool {
		return r.For == ir.Public && len(r.Columns) == 0 && r.Where == ""
	})
}

// keepPastHidden forbids a version that frees the stored name of a table with hidden cells, or of one of its columns. Only the current
// source says who sees the past, so a later table or column of that name would uncover it without a warning.
func (p *Plan) keepPastHidden(old *ir.Table, next *ir.Contract) {
	forbid := func(sign, what, why string) {
		p.Entries = append(p.Entries, PlanEntry{Class: PlanForbidden, Sign: sign, What: what, Why: why, guardsPast: true})
	}
	t := next.TableStoredAs(old.StoredAs())
	if t == nil {
		forbid("-", "read rules of "+old.Name, "they hide its past, so keep the table with them; you can empty and rename it")
		return
	}
	if next.ReadRulesOn(t) == nil { // the plan says that this uncovers the table
		return
	}
	slots, names := ir.Slots(t), cellNames(t)
	for _, was := range ir.Slots(old) {
		what := "stored column " + t.Name + "." + was.Name
		switch {
		case slices.Contains(slots, ir.Slot{Name: was.Name}): // DROPPED COLUMN reserves the name
		case was.Column != nil && slices.Contains(names, was.Name):
		case ir.ColumnStoredAs(t, was.Name) != nil:
			forbid("~", what, "read rules hide its past, so write DROPPED COLUMN "+aergosql.Name(was.Name)+", and give the new column another name with STORED AS")
		default:
			forbid("-", what, "read rules hide its past, so write DROPPED COLUMN "+aergosql.Name(was.Name)+" in its place")
		}
	}
}

// cellNames returns the stored names of all cells in a table's rows, also those of dropped columns.
func cellNames(t *ir.Table) []string {
	return append(t.StoredNames(t.Key), slicesx.Map(ir.Slots(t), func(s ir.Slot) string { return s.Name })...)
}

// compareGrants compares the rules of a table that both versions have.
func (p *Plan) compareGrants(before, after []grant) {
	for _, g := range after {
		switch what := "read rule " + g.String(); {
		case slices.ContainsFunc(before, g.equal):
		case len(before) == 0:
			p.add(PlanBreaks, "+", what, "what no rule shows of %s is hidden", g.Table)
		case slices.ContainsFunc(before, g.within):
			p.add(PlanSafe, "+", what, "")
		default:
			p.uncover("+", what, "it also holds for the past")
		}
	}
	for _, g := range before {
		switch what := "read rule " + g.String(); {
		case slices.ContainsFunc(after, g.equal):
		case len(after) == 0:
			p.uncover("-", what, "all readers see the whole table and its past")
		case slices.ContainsFunc(after, g.within):
			p.add(PlanSafe, "-", what, "")
		default:
			p.add(PlanBreaks, "-", what, "its readers may see less")
		}
	}
}

// uncovers describes a change after which somebody may read more.
const uncovers = "uncovers hidden data"

func (p *Plan) uncover(sign, what, why string) {
	p.Entries = append(p.Entries, PlanEntry{Class: PlanSafe, Sign: sign, What: what, Why: why, uncovers: true})
}

// Uncovered describes how a contract would show more, if it took the changes between two other versions. Each of those may be nil.
func Uncovered(c, before, after *ir.Contract) []string {
	return missing(uncoveredBy(c, after), uncoveredBy(c, before)) // both lack the rules that c has got since
}

func uncoveredBy(old, next *ir.Contract) (list []string) {
	var p Plan
	if next != nil {
		p.readRules(old, next)
	}
	for _, e := range p.Entries {
		if e.uncovers {
			list = append(list, old.Name+map[string]string{"+": " gets the ", "-": " loses the "}[e.Sign]+e.What)
		}
	}
	return list
}
