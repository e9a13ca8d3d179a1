package deployplan

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// A Catalog shows the state on which a deploy is planned.
type Catalog interface {
	// Contract is a [Finder].
	Contract(name string) (c *ir.Contract, version int64, err error)
	// Names returns the names of the deployed contracts, without the system contracts.
	Names() ([]string, error)
	// CountRows counts the rows of the table that is stored under a name, but stops at limit.
	CountRows(contract, table string, limit int) (int, error)
}

// Preview plans the deploy of a contract on a state. In addition to Compare, it counts the rows that tables would lose, and lists
// the deployed contracts whose calls would fail. It fails (AG0443) if a USE or CALL of next does not match the deployed contracts.
func Preview(state Catalog, next *ir.Contract) (Plan, error) {
	name := next.Name
	old, version, err := state.Contract(name)
	if err != nil {
		return Plan{}, err
	}
	if old != nil && old.Source == next.Source {
		return Plan{Contract: name, From: int(version)}, nil
	}
	broken, err := BrokenCalls(next, state.Contract)
	if err != nil {
		return Plan{}, err
	}
	if len(broken) > 0 {
		return Plan{}, broken[0].fault(next)
	}
	p, err := Compare(old, next, int(version))
	if err == nil {
		p.Disclosures, err = disclosures(state, old, next, p.Migration)
	}
	if err != nil || old == nil {
		return p, err
	}
	p.Skipped = skippedMigration(old, next, p)
	p.redirects(old, next)
	for i := range p.Entries {
		e := &p.Entries[i]
		if e.needsEmpty != "" {
			n, err := state.CountRows(name, e.needsEmpty, 1)
			if err != nil {
				return p, fmt.Errorf("planning the deploy of %s: %w", name, err)
			}
			if e.Class = PlanSafe; n > 0 {
				e.Class = PlanForbidden
			}
		}
		if e.emptied == "" {
			continue
		}
		n, err := state.CountRows(name, e.emptied, math.MaxInt)
		if err != nil {
			return p, fmt.Errorf("planning the deploy of %s: %w", name, err)
		}
		if t := next.TableStoredAs(e.emptied); t != nil && n == 0 {
			p.Emptied = slices.DeleteFunc(p.Emptied, func(table string) bool { return table == t.Name })
		}
		if n == 0 {
			p.Dropped = slices.DeleteFunc(p.Dropped, func(table string) bool { return table == e.table })
		}
		switch {
		case e.Class == PlanChecked && n == 0:
			e.Class, e.Why = PlanSafe, ""
		case e.Class == PlanChecked:
			e.Class, e.Why = PlanForbidden, "its "+aergosql.Plural(n, "row")+" would be deleted"
		case n == 1:
			e.Why = "its 1 row is deleted"
		default:
			e.Why = "its " + aergosql.Plural(n, "row") + " are deleted"
		}
	}
	return p, p.callers(state, next)
}

// redirects adds an entry for each foreign key that refers to other columns afterwards.
func (p *Plan) redirects(old, next *ir.Contract) {
	for _, t := range old.Tables {
		for _, r := range ir.Redirects(old, next, t) {
			what := fmt.Sprintf("foreign key %s (%s)", t.Name, strings.Join(r.Old.From, ", "))
			p.add(PlanBreaks, "~", what, "its values now mean (%s) of %s, and no longer (%s)",
				strings.Join(r.New.To, ", "), r.New.Parent, strings.Join(r.Old.To, ", "))
		}
	}
}

// skippedMigration returns Plan.Skipped. Statements and imports make versions too, so the author of a file may have miscounted them.
func skippedMigration(old, next *ir.Contract, p Plan) string {
	if p.Migration != nil {
		return ""
	}
	for _, m := range next.Migrations {
		if old.Migration(m.From) == nil && !isRenumbered(old, next, m.From) {
			return fmt.Sprintf("MIGRATION FROM %d is new, but does not run, because this deploy replaces version %d", m.From, p.From)
		}
	}
	return ""
}

// isRenumbered tells whether the old version has a MIGRATION of the next one under a higher number.
// A merge has then run it after other deploys.
func isRenumbered(old, next *ir.Contract, from int) bool {
	written := slicesx.Find(sqltext.MigrationBlocks(next.Source), func(m sqltext.MigrationBlock) bool { return m.From == from })
	return slices.ContainsFunc(sqltext.MigrationBlocks(old.Source), func(m sqltext.MigrationBlock) bool {
		return m.From > from && m.HasStatementsOf(written)
	})
}
