package sourcemerge

import (
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// Rename gives another name to a column of a table, or to the table if column is "". It returns nil if the contract does not allow that.
type Rename func(c *ir.Contract, table, column, to string) (*ir.Contract, error)

// SameNames returns base, ours and theirs with the names that either side has given to the tables and columns of the base. Then
// a rename is no change of the parts that use the name, and it reaches the parts that the other side has added. A rename that
// cannot be applied is left to Merge, like any other change.
func SameNames(base, ours, theirs *ir.Contract, rename Rename) (all [3]*ir.Contract, err error) {
	all = [3]*ir.Contract{base, ours, theirs}
	if min(base.Dialect, ours.Dialect, theirs.Dialect) < 2 {
		return all, nil
	}
	var pending []identity
	for _, t := range base.Tables {
		if tables := [2]*ir.Table{ours.TableStoredAs(t.StoredAs()), theirs.TableStoredAs(t.StoredAs())}; tables[0] != nil && tables[1] != nil {
			for _, c := range t.Columns {
				o, th := ir.ColumnStoredAs(tables[0], c.StoredAs()), ir.ColumnStoredAs(tables[1], c.StoredAs())
				if o != nil && th != nil {
					pending = appendRenamed(pending, identity{t.StoredAs(), c.StoredAs(), ""}, c.Name, o.Name, th.Name)
				}
			}
			pending = appendRenamed(pending, identity{t.StoredAs(), "", ""}, t.Name, tables[0].Name, tables[1].Name)
		}
	}
	for progress := true; progress; { // a rename may have to wait until another one has freed the name
		progress = false
		var rest []identity
		for _, id := range pending {
			next, ok, err := id.apply(all, rename)
			if err != nil {
				return all, err
			}
			if ok {
				all, progress = next, true
			} else {
				rest = append(rest, id)
			}
		}
		pending = rest
	}
	return all, nil
}

// identity is a table or column by its storage names, and the name that it is to get.
type identity struct{ table, column, name string }

// appendRenamed adds id to the list if the sides have given it one new name.
func appendRenamed(list []identity, id identity, base, ours, theirs string) []identity {
	if id.name = ours; ours == base {
		id.name = theirs
	}
	if id.name == base || theirs != base && theirs != id.name {
		return list
	}
	return append(list, id)
}

// apply renames the table or column in all contracts. ok is false if one of them does not allow that.
func (id identity) apply(all [3]*ir.Contract, rename Rename) (_ [3]*ir.Contract, ok bool, err error) {
	for i, c := range all {
		t := c.TableStoredAs(id.table)
		name, column := t.Name, ""
		if id.column != "" {
			name = ir.ColumnStoredAs(t, id.column).Name
			column = aergosql.Fold(name)
		}
		if name == id.name {
			continue
		}
		if all[i], err = rename(c, aergosql.Fold(t.Name), column, id.name); all[i] == nil {
			return all, false, err
		}
	}
	return all, true, nil
}
