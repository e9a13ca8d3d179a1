package compiler

import (
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// checkNoScan refuses a FOR EACH invariant whose subqueries scan whole tables, because it runs for each
// changed row.
func (c *compiler) checkNoScan(p *pending) error {
	if c.Dialect > 1 && !c.linting { // the plan must not decide a receipt
		return nil
	}
	rows, err := c.rows("EXPLAIN QUERY PLAN "+p.q.SQL, 3)
	if err != nil {
		from, to := c.tokens(p)
		return c.explain(err, p.place, from, to)
	}
	for _, r := range rows {
		detail, _ := r[0].(string)
		table, ok := strings.CutPrefix(detail, "SCAN ")
		if !ok || table == "CONSTANT ROW" || strings.HasPrefix(table, "(") || strings.Contains(table, " VIRTUAL TABLE ") {
			continue // the plan has separate lines for the subquery; json_each reads only its argument
		}
		if table, _, _ = strings.Cut(table, " "); table != "" {
			return c.Fail(fault.InvalidSchema, p.q.Offset, "look rows up by key or CREATE INDEX; for sums over a table use TOTAL", "this CHECK reads all of %s for every changed row", table)
		}
	}
	return nil
}

// invariantTable turns a FOR EACH check into its query for one row, or checks the table and columns
// of a TOTAL.
func (c *compiler) invariantTable(v *ir.Invariant) error {
	at := c.offsets[v]
	t := c.contract.Table(v.Table)
	if t == nil {
		return c.Fail(fault.UnknownName, at, "", "the table of invariant %s does not exist: %s%s", v.Name, v.Table, aergosql.DidYouMean(v.Table, c.tableNames()))
	}
	v.Table = t.Name
	spell(t, v.By)
	if v.Check != nil {
		i := slices.IndexFunc(c.pending, func(p *pending) bool { return p.q == v.Check })
		var where []string
		for k, col := range t.Key {
			where = append(where, aergosql.Name(t.Columns[col].Name)+" = ?"+strconv.Itoa(k+1))
		}
		p := c.pending[i]
		v.Check.SQL += " FROM " + aergosql.Name(v.Table) + " WHERE " + strings.Join(where, " AND ")
		p.q = v.Check
		return nil
	}
	if v.Column != "" {
		col, err := c.column(t, v.Column, c.offsets[&v.Column])
		if err != nil {
			return err
		}
		if v.Column = col.Name; !isExact(col) || col.Generated {
			return c.Fail(fault.InvalidSchema, c.offsets[&v.Column], "sum a stored INTEGER or DECIMAL column", "%s.%s is %s", t.Name, col.Name, describe(col))
		}
	}
	for _, by := range v.By {
		col, err := c.column(t, by, c.offsets[&v.By])
		if err != nil {
			return err
		}
		if !col.NotNull || col.Generated {
			return c.Fail(fault.InvalidSchema, c.offsets[&v.By], "use a stored column that is NOT NULL", "%s.%s is %s", t.Name, col.Name, describe(col))
		}
		if typ := sqlvalue.Of(col.Type); typ.Kind.Collation() != "" && !typ.Limited {
			return c.Fail(fault.InvalidSchema, c.offsets[&v.By], "use a column of another type, such as DECIMAL(12,2)", "%s.%s is %s, in which equal values can be written in several ways", t.Name, col.Name, col.Type)
		}
	}
	if v.Compare != nil && v.Compare.Table != "" {
		return c.operand(v, t)
	}
	return nil
}

// isExact tells whether the values of a column can be added exactly.
func isExact(col *ir.Column) bool {
	kind := sqlvalue.Of(col.Type).Kind
	return kind == sqlvalue.Integer || kind == sqlvalue.Decimal
}

func describe(col *ir.Column) string {
	switch {
	case col.Generated:
		return "a generated column"
	case !col.NotNull:
		return col.Type + " that may be NULL"
	}
	return col.Type
}

// operand resolves name.column in the CHECK of a TOTAL.
func (c *compiler) operand(v *ir.Invariant, t *ir.Table) error {
	x := v.Compare
	at := c.offsets[x]
	var other *ir.Invariant
	for _, o := range c.contract.Invariants {
		if o.Name == x.Table && o.Check == nil && x.Column == "total" {
			other = o
		}
	}
	to := c.contract.Table(x.Table)
	switch {
	case other != nil && to != nil:
		return c.Fail(fault.InvalidSchema, at, "rename one of them", "%s is both a table and an invariant", x.Table)
	case other == v:
		return c.Fail(fault.InvalidSchema, at, "", "the total is compared with itself")
	case other != nil:
		ot := c.contract.Table(other.Table)
		if ot == nil || !c.equalKeys(t, v.By, ot, other.By) {
			return c.Fail(fault.InvalidSchema, at, "give both the same BY columns", "the totals %s and %s have different BY keys", v.Name, other.Name)
		}
		x.Other, x.Table, x.Column = other.Name, "", ""
		return nil
	case to == nil:
		return c.Fail(fault.UnknownName, at, "", "no table or TOTAL invariant is named %s%s", x.Table, aergosql.DidYouMean(x.Table, c.tableNames()))
	}
	col, err := c.column(to, x.Column, at)
	if err != nil {
		return err
	}
	if x.Table, x.Column = to.Name, col.Name; !isExact(col) || col.Generated {
		return c.Fail(fault.InvalidSchema, at, "compare with a stored INTEGER or DECIMAL column", "%s.%s is %s", to.Name, col.Name, describe(col))
	}
	key := to.KeyNames()
	if !c.equalKeys(t, v.By, to, key) {
		return c.Fail(fault.InvalidSchema, at, "sum BY the columns that hold the key of "+to.Name, "the BY columns of %s do not match the primary key of %s (%s)", v.Name, to.Name, strings.Join(key, ", "))
	}
	return nil
}

// equalKeys tells whether two lists of columns have the same types in the same order.
func (c *compiler) equalKeys(a *ir.Table, as []string, b *ir.Table, bs []string) bool {
	return slices.EqualFunc(as, bs, func(x, y string) bool {
		return ir.FindColumn(a, x) != nil && ir.FindColumn(b, y) != nil && ir.FindColumn(a, x).Type == ir.FindColumn(b, y).Type
	})
}

func (c *compiler) column(t *ir.Table, name string, at int) (*ir.Column, error) {
	if col := ir.FindColumn(t, name); col != nil {
		return col, nil
	}
	names := slicesx.Map(t.Columns, func(col ir.Column) string { return col.Name })
	return nil, c.Fail(fault.UnknownName, at, t.Name+" has "+strings.Join(names, ", "), "no such column: %s.%s%s", t.Name, name, aergosql.DidYouMean(name, names))
}

// rules checks the MERGE RULEs against tables and actions.
func (c *compiler) rules() error {
	whole := map[string]bool{} // tables and columns ("table.column") with a rule
	for i := range c.contract.Rules {
		r := &c.contract.Rules[i]
		at := c.offsets[i]
		t := c.contract.Table(r.Table)
		if t == nil {
			return c.Fail(fault.UnknownName, at, "", "the table of the merge rule does not exist: %s%s", r.Table, aergosql.DidYouMean(r.Table, c.tableNames()))
		}
		r.Table = t.Name
		spell(t, r.Columns)
		covered := r.Columns
		names := []string{r.Table}
		if len(covered) == 0 {
			covered = t.Names(t.Values)
		} else {
			names = slicesx.Map(covered, func(col string) string { return r.Table + "." + col })
		}
		for _, n := range names {
			if whole[n] {
				return c.Fail(fault.InvalidSchema, at, "remove one of them", "%s has a merge rule already", n)
			}
			whole[n] = true
		}
		for _, name := range covered {
			col, err := c.column(t, name, at)
			if err != nil {
				return err
			}
			if err := c.rule(r, t, col, at); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *compiler) rule(r *ir.MergeRule, t *ir.Table, col *ir.Column, at int) error {
	i := ir.ColumnIndex(t, col.Name)
	switch {
	case slices.Contains(t.Key, i):
		return c.Fail(fault.InvalidSchema, at, "name other columns", "%s.%s is part of the key, and a key never changes", t.Name, col.Name)
	case col.Generated:
		return c.Fail(fault.InvalidSchema, at, "give rules for the columns from which it is computed", "%s.%s is a generated column", t.Name, col.Name)
	case r.By == "DELTA" && (!isExact(col) && col.Type != "INTERVAL" || !col.NotNull):
		types := "INTEGER"
		if c.Dialect > 1 {
			types = "INTEGER, DECIMAL or INTERVAL"
		}
		return c.Fail(fault.InvalidSchema, at, "declare it "+types+" NOT NULL", "DELTA needs an %s column, but %s.%s is %s", types, t.Name, col.Name, describe(col))
	case r.By != "ACTION":
		return nil
	}
	a := c.contract.Action(r.Action)
	if a == nil {
		return c.Fail(fault.UnknownName, at, "", "there is no action %s%s", r.Action, aergosql.DidYouMean(r.Action, ir.ActionNames(c.contract)))
	}
	want := "declare CREATE ACTION " + a.Name + "(:base " + col.Type + ", :ours " + col.Type + ", :theirs " + col.Type + ") PRIVATE READONLY RETURNS (value " + col.Type + ")"
	if a.Visibility != ir.Private || !a.ReadOnly || a.Constructor || len(a.Params) != 3 || len(a.Returns) != 1 {
		return c.Fail(fault.InvalidSchema, at, want, "the action %s does not have the form that a merge rule needs", a.Name)
	}
	for k, n := range []string{"base", "ours", "theirs"} {
		if a.Params[k].Name != n || a.Params[k].Declared() != col.Type {
			return c.Fail(fault.InvalidSchema, at, want, "the parameters of action %s do not fit the column %s.%s", a.Name, t.Name, col.Name)
		}
	}
	if a.Returns[0].Type != col.Type {
		return c.Fail(fault.InvalidSchema, at, want, "the action %s returns %s, but %s.%s is %s", a.Name, a.Returns[0].Type, t.Name, col.Name, col.Type)
	}
	return nil
}

// ownerRights checks OWNER MAY NOT: the contract uses each role in it, and nobody may write if the owner
// may not.
func (c *compiler) ownerRights() error {
	roles := c.contract.Roles()
	if len(c.contract.Writers) > 0 && !c.contract.OwnerMay(ir.RightWrite) {
		return c.Fail(fault.InvalidSchema, c.offsets[ir.RightWrite], "remove one of them", "ROLE … MAY WRITE contradicts OWNER MAY NOT (WRITE), which holds for everybody")
	}
	for _, right := range c.contract.OwnerMayNot {
		role, isRole := strings.CutPrefix(right, ir.RightGrant)
		if !isRole {
			continue
		}
		if !slices.Contains(roles, role) {
			return c.Fail(fault.UnknownName, c.offsets[right], "name a role that an action, a READ RULE, a RESOLVE ROLE or a ROLE … MAY WRITE uses", "the contract does not use the role %s", role)
		}
	}
	return nil
}
