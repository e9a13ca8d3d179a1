package deployplan

import (
	"slices"

	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// A grant is a read rule in a form that no rename changes.
type grant struct {
	ir.ReadRule
	columns   []string // the identities of the stored columns that it shows, among those that both versions have
	condition string   // see ir.Meaning
}

// grantsOn returns the rules of a table. other is the table in the other version, or nil.
func grantsOn(c *ir.Contract, t, other *ir.Table) []grant {
	var grants []grant
	for _, r := range c.ReadRulesOn(t) {
		start := ir.FilterOf(&r).Offset
		g := grant{ReadRule: r, condition: ir.Meaning(c, start, start+len(r.Where))}
		for i, column := range t.Columns {
			if other != nil && !column.Generated && r.Covers(t, i) && ir.ColumnStoredAs(other, column.StoredAs()) != nil {
				g.columns = append(g.columns, column.StoredAs())
			}
		}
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
			continue
		}
		for _, r := range new.ReadRulesOn(t) {
			p.add(PlanSafe, "+", "read rule "+r.String(), "")
		}
	}
	for _, t := range old.Tables {
		if new.TableStoredAs(t.StoredAs()) == nil && old.ReadRulesOn(t) != nil {
			p.uncover("-", "read rules of "+t.Name, "whoever sees all the rest of the contract, or a later table of this name, sees its past")
		}
	}
}

// reusedNames marks the new tables that are stored under the name of a dropped table with rules, whose past their readers will see.
func (p *Plan) reusedNames(state Catalog, old, next *ir.Contract) error {
	added := slices.DeleteFunc(slices.Clone(next.Tables), func(t *ir.Table) bool {
		return old.TableStoredAs(t.StoredAs()) != nil || onlyForOwner(next.ReadRulesOn(t))
	})
	for version := p.From - 1; version > 0 && len(added) > 0; version-- {
		earlier, err := state.VersionWithReadRules(next.Name, int64(version))
		if err != nil {
			return err
		} else if earlier == nil {
			continue
		}
		var rest []*ir.Table
		for _, t := range added {
			if was := earlier.TableStoredAs(t.StoredAs()); was != nil && earlier.ReadRulesOn(was) != nil {
				p.uncover("+", "past of "+t.Name, "its readers see the old rows of a dropped table of this name, which had read rules")
			} else {
				rest = append(rest, t)
			}
		}
		added = rest
	}
	return nil
}

func onlyForOwner(rules []ir.ReadRule) bool {
	return rules != nil && !slices.ContainsFunc(rules, func(r ir.ReadRule) bool { return r.For != ir.Owner })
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
