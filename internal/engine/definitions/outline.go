package definitions

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/rowproof"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// OutlineOf returns the outline of a contract.
func OutlineOf(c *sqlcontract.Contract) (rowproof.Outline, error) {
	o := rowproof.Outline{Code: c.Code, OwnerMayNot: c.OwnerMayNot, IsCoin: IsCoin(c)}
	o.HasResolveRoles = slices.ContainsFunc(c.Rules, func(r sqlcontract.MergeRule) bool { return len(r.Roles) > 0 })
	pins, err := c.Pins(0)
	if err != nil {
		return o, err
	}
	for _, pin := range pins {
		t, err := OfTable(c.Name, c.TableStoredAs(pin.Table))
		if err != nil {
			return o, err
		}
		o.Tables = append(o.Tables, t)
	}
	return o, nil
}

// IsCoin reports whether a contract sends and receives like the template coin. Headers commit to the answer, so the rule is part of
// engine 2.
func IsCoin(c *sqlcontract.Contract) bool {
	for _, name := range []string{"receive", "confirm", "refund"} {
		if a := c.Action(name); a == nil || len(a.Params) != 1 || a.Params[0].Of == nil {
			return false
		}
	}
	return c.Action("send") != nil && slices.ContainsFunc(c.Schema, func(o sqlcontract.Object) bool { return o.Name == "transfers" })
}

// ProveOutline returns the outline of a contract, and its path in the contract's list.
func ProveOutline(c *sqlcontract.Contract) (rowproof.Outline, rowproof.Path, error) {
	list, err1 := contentsOf(c)
	path, err2 := pathOf(list.leaves(), len(list.tables))
	return list.outline, path, cmp.Or(err1, err2)
}

// FromOutline returns as much of a contract as a verified outline shows. Its Pins and OwnerMay answer like those of the whole contract.
func FromOutline(name string, o rowproof.Outline) (*sqlcontract.Contract, error) {
	c := &sqlcontract.Contract{Name: name, Code: o.Code, OwnerMayNot: o.OwnerMayNot}
	for _, d := range o.Tables {
		defaults, err := d.DefaultCells()
		if err != nil {
			return nil, fmt.Errorf("the outline of %s.%s: %w", name, d.Name, err)
		}
		t := &sqlcontract.Table{Name: d.Name, AppendOnly: true}
		for i := range d.Columns {
			column := sqlcontract.Column{Name: d.Columns[i], Type: d.Types[i]}
			if i < d.Key {
				t.Key = append(t.Key, i)
			} else {
				t.Values = append(t.Values, i)
				column.Default = defaults[i-d.Key]
			}
			t.Columns = append(t.Columns, column)
		}
		c.Tables = append(c.Tables, t)
	}
	return c, nil
}
