package deployplan

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// outletWords describe the outlets in a plan.
var outletWords = [outlets]string{
	returned: "returns hidden data",
	emitted:  "emits hidden data",
	reported: "puts hidden data into an error message",
	copied:   "uses hidden data to write public cells",
}

// disclosures lists the actions that pass on hidden columns after a deploy: those of the new version, and those of other contracts that
// get its columns by a CALL. Then it lists the triggers that do so, and the migration from old. Both old and migration may be nil.
func disclosures(state Catalog, old, next *ir.Contract, migration *ir.Migration) ([]string, error) {
	migratesHidden := migration != nil && len(old.ReadRules) > 0
	if len(next.ReadRules)+len(next.Uses) == 0 && !migratesHidden {
		return nil, nil
	}
	names, err := state.Names()
	if err != nil {
		return nil, err
	}
	contracts := []*ir.Contract{next}
	for _, name := range names {
		if c, _, err := state.Contract(name); err != nil {
			return nil, err
		} else if c != nil && name != next.Name {
			contracts = append(contracts, c)
		}
	}
	if !migratesHidden && !slices.ContainsFunc(contracts, func(c *ir.Contract) bool { return len(c.ReadRules) > 0 }) {
		return nil, nil
	}
	t := traceFlows(contracts)
	var list []string
	for _, c := range contracts {
		for _, a := range c.Actions {
			if a.Visibility != ir.Private {
				list = append(list, disclosuresOf("action", next, c, a, t.flows[a])...)
			}
		}
	}
	for _, o := range next.Schema {
		if o.Type == "trigger" && len(next.ReadRules) > 0 {
			anybody := &ir.Action{Name: o.Name, Visibility: ir.Public}
			list = append(list, disclosuresOf("trigger", next, next, anybody, t.trigger(next, o))...)
		}
	}
	if migration != nil {
		list = append(list, disclosuresOf("the", next, next, ir.MigrationAction(migration), t.migration(old, next, migration))...)
	}
	return list, t.err
}

// disclosuresOf returns a sentence for each outlet of an action of c that a hidden column reaches. prefix comes before its name.
func disclosuresOf(prefix string, next, c *ir.Contract, a *ir.Action, f *flow) []string {
	qualified := func(of *ir.Contract, name string) string {
		if of.Name == next.Name {
			return name
		}
		return of.Name + "." + name
	}
	var list []string
	for to, reached := range f.outlets {
		var columns []string
		for o := range reached {
			if o == argument || c != next && o.contract != next {
				continue
			}
			onlyCaller := outlet(to) == returned || outlet(to) == reported
			if !o.shownTo("") && !(onlyCaller && o.contract == c && o.shownToCallersOf(a)) {
				columns = append(columns, qualified(o.contract, o.table.Name+"."+o.table.Columns[o.column].Name))
			}
		}
		if slices.Sort(columns); len(columns) > 0 {
			list = append(list, prefix+" "+qualified(c, a.Name)+" "+outletWords[to]+": "+strings.Join(slices.Compact(columns), ", "))
		}
	}
	return list
}

// shownTo reports whether the holders of a role see the column in all rows. The role "" stands for every reader.
func (o origin) shownTo(role string) bool {
	return slices.ContainsFunc(o.contract.ReadRulesOn(o.table), func(r ir.ReadRule) bool {
		return r.Where == "" && r.Covers(o.table, o.column) && (r.For == ir.Public || slices.Contains(r.Roles, role))
	})
}

// shownToCallersOf reports whether all who may call an action of the column's contract see the column because of their role.
func (o origin) shownToCallersOf(a *ir.Action) bool {
	return a.Visibility != ir.Public && !slices.ContainsFunc(a.Roles, func(role string) bool { return !o.shownTo(role) })
}
