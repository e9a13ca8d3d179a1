package pgschema

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

func (d *ddl) alterRelation(n *ast.AlterTableStmt) {
	refuseIf(n.Objtype == ast.ObjectType_OBJECT_TYPE, "a composite type")
	s := d.existing(n.Relation, n.MissingOk)
	if s == nil {
		return
	} else if n.Objtype != ast.ObjectType_OBJECT_TABLE {
		s.expect(n.Relation.Relname, n.Objtype)
	}
	d.schedule(slicesx.Map(n.Cmds, (*ast.Node).GetAlterTableCmd)...)
	for len(d.actions) > 0 {
		a := d.actions[0]
		d.actions = d.actions[1:]
		if d.cascade = a.Behavior == ast.DropBehavior_DROP_CASCADE; a.Subtype == ast.AlterTableType_AT_ChangeOwner {
			d.checkOwner(a.Newowner)
		} else {
			kind := s.kindOf(n.Relation.Relname)
			refuseIf(kind != "table", "this ALTER "+strings.ToUpper(kind))
			d.tableAction(d.table(n.Relation), a)
		}
	}
}

// schedule adds actions to those that the statement will run.
func (d *ddl) schedule(actions ...*ast.AlterTableCmd) {
	d.actions = append(d.actions, actions...)
	slices.SortStableFunc(d.actions, func(a, b *ast.AlterTableCmd) int { return cmp.Compare(pass(a), pass(b)) })
}

// pass orders the actions of a statement as PostgreSQL does.
func pass(a *ast.AlterTableCmd) int {
	k := a.Def.GetConstraint()
	isKey := k.GetContype() == ast.ConstrType_CONSTR_PRIMARY || k.GetContype() == ast.ConstrType_CONSTR_UNIQUE
	isOfColumn := k.GetKeys() != nil && k.GetFkAttrs() != nil // see readColumn
	switch {
	case strings.HasPrefix(a.Subtype.String(), "AT_Drop"), a.Subtype == ast.AlterTableType_AT_ColumnDefault && a.Def == nil:
		return 0
	case a.Subtype == ast.AlterTableType_AT_AlterColumnType:
		return 1
	case a.Subtype == ast.AlterTableType_AT_AddColumn:
		return 2
	case isKey && isOfColumn:
		return 3
	case isKey, a.Subtype == ast.AlterTableType_AT_SetNotNull:
		return 4
	case isOfColumn:
		return 5
	}
	return 6
}

var wordStart = lazyregexp.New(`[A-Z]`)

func (d *ddl) tableAction(t *Table, a *ast.AlterTableCmd) {
	switch a.Subtype {
	case ast.AlterTableType_AT_AddColumn:
		if n := a.Def.GetColumnDef(); t.Column(n.Colname) != nil {
			d.skip(a.MissingOk, errorf("42701", "column %q of relation %q already exists", n.Colname, t.Name))
		} else {
			d.addColumn(t, n)
		}
	case ast.AlterTableType_AT_DropColumn:
		if t.Column(a.Name) == nil {
			d.skip(a.MissingOk, t.noColumn(a.Name))
		} else {
			d.dropColumn(t, a.Name)
		}
	case ast.AlterTableType_AT_AddConstraint:
		d.addConstraint(t, a.Def.GetConstraint())
	case ast.AlterTableType_AT_DropConstraint:
		if k := t.constraint(a.Name); k == nil {
			d.skip(a.MissingOk, t.noConstraint(a.Name))
		} else {
			d.dropConstraint(t, *k)
		}
	case ast.AlterTableType_AT_AlterConstraint:
		d.alterConstraint(t, a.Def.GetAtalterConstraint())
	case ast.AlterTableType_AT_ValidateConstraint:
		t.mustConstraint(a.Name)
	case ast.AlterTableType_AT_ColumnDefault:
		d.changeDefault(t, t.column(a.Name), a.Def)
	case ast.AlterTableType_AT_SetNotNull:
		d.setNotNull(t, t.column(a.Name))
	case ast.AlterTableType_AT_DropNotNull:
		d.dropNotNull(t, t.column(a.Name))
	case ast.AlterTableType_AT_AlterColumnType:
		d.changeType(t, t.column(a.Name), a.Def.GetColumnDef())
		if isLast := len(d.actions) == 0 || d.actions[0].Subtype != a.Subtype; isLast { // a check may compare two converted columns
			for _, restore := range d.detached {
				restore()
			}
		}
	case ast.AlterTableType_AT_AddIdentity:
		d.addIdentity(t, t.column(a.Name), a.Def.GetConstraint())
	case ast.AlterTableType_AT_SetIdentity, ast.AlterTableType_AT_DropIdentity:
		if q := d.schema(t.Schema).owned(t.Name, t.column(a.Name).Name); q == nil || !q.Identity {
			d.skip(a.MissingOk, errorf("55000", "column %q of relation %q is not an identity column", a.Name, t.Name))
		} else if a.Def == nil {
			d.dropSequence(q)
		} else {
			d.changeSequence(q, a.Def.GetList().Items)
		}
	case ast.AlterTableType_AT_DisableTrigAll, ast.AlterTableType_AT_EnableTrigAll:
		d.switchTriggers(t, a.Subtype == ast.AlterTableType_AT_DisableTrigAll)
	case ast.AlterTableType_AT_SetStatistics, ast.AlterTableType_AT_SetStorage:
		t.column(a.Name)
	case ast.AlterTableType_AT_SetRelOptions, ast.AlterTableType_AT_ResetRelOptions:
		checkStorage(a.Def.GetList().Items, "")
	case ast.AlterTableType_AT_SetLogged, ast.AlterTableType_AT_SetUnLogged, ast.AlterTableType_AT_DropOids, ast.AlterTableType_AT_DisableRowSecurity:
	case ast.AlterTableType_AT_DropCluster, ast.AlterTableType_AT_NoForceRowSecurity:
	case ast.AlterTableType_AT_SetTableSpace:
		checkStorage(nil, a.Name)
	case ast.AlterTableType_AT_ClusterOn:
		t.mustIndex(a.Name)
	case ast.AlterTableType_AT_ReplicaIdentity:
		refuseIf(a.Def.GetReplicaIdentityStmt().Name != "", "REPLICA IDENTITY USING INDEX")
	default:
		action := strings.Replace(strings.TrimPrefix(a.Subtype.String(), "AT_"), "Trig", "Trigger", 1)
		panic(unsupported("ALTER TABLE" + strings.ToUpper(wordStart().ReplaceAllString(action, " $0"))))
	}
}

func (t *Table) mustIndex(name string) Index {
	i := slices.IndexFunc(t.Indexes, func(x Index) bool { return x.Name == name })
	if i < 0 {
		panic(errorf("42704", "index %q for table %q does not exist", name, t.Name))
	}
	return t.Indexes[i]
}

func (t *Table) hasNulls(c *pgsql.Column) failure {
	return t.violated("23502", "", c.Name, "column %q of relation %q contains null values", c.Name, t.Name)
}

func (d *ddl) addColumn(t *Table, n *ast.ColumnDef) {
	c := d.readColumn(d.schema(t.Schema), t, n)
	supplied := d.define(t, c)
	if c.NotNull && !supplied {
		c.body += " NOT NULL"
	}
	actions := []string{"ADD COLUMN " + c.sql()}
	if k, isNeeded := t.newTypeCheck(&c.Column); isNeeded {
		actions = append(actions, k.add())
	}
	d.alterTable(t, actions...)
	d.validate(t.hasNulls(&c.Column))
	if q := c.sequence; q != nil {
		at := position{last: q.Start}
		if !supplied { // the deploy has numbered the rows
			at.last += d.run("SELECT count(*) FROM " + t.path())[0][0].(int64)
		}
		d.startSequence(q, at)
	}
	if supplied || d.Zone() != "" && d.fresh(t).column(c.Name).Default != nil {
		if d.exec("UPDATE " + qualified(t.Schema, t.Name) + " SET " + quote(c.Name) + " = DEFAULT"); c.NotNull {
			d.setNotNull(t, d.fresh(t).column(c.Name))
		}
	}
	for _, k := range c.constraints { // they may need a column or a key that a later action adds
		d.schedule(&ast.AlterTableCmd{Subtype: ast.AlterTableType_AT_AddConstraint, Def: &ast.Node{Node: &ast.Node_Constraint{Constraint: k}}})
	}
}

func (d *ddl) setNotNull(t *Table, c *pgsql.Column) {
	if !c.NotNull {
		d.alterColumn(t, c, "SET NOT NULL")
		d.validate(t.hasNulls(c))
	}
}

func (d *ddl) dropNotNull(t *Table, c *pgsql.Column) {
	if d.refuseIdentity(t, c); slices.Contains(t.Key, c.Name) {
		panic(errorf("42P16", "column %q is in a primary key", c.Name))
	}
	d.withoutSequence(t, c, func(*Sequence) { d.alterColumn(t, c, "DROP NOT NULL") })
}

func (d *ddl) refuseIdentity(t *Table, c *pgsql.Column) {
	if q := d.schema(t.Schema).owned(t.Name, c.Name); q != nil && q.Identity {
		panic(errorf("42601", "column %q of relation %q is an identity column", c.Name, t.Name))
	}
}

// changeDefault sets the default of a column, or drops it if n is nil.
func (d *ddl) changeDefault(t *Table, c *pgsql.Column, n *ast.Node) {
	if d.refuseIdentity(t, c); c.Generated {
		panic(errorf("42601", "column %q of relation %q is a generated column", c.Name, t.Name))
	}
	actions := d.defaultActions(c, n)
	d.withoutSequence(t, c, func(*Sequence) { d.alterColumn(t, c, actions...) })
}

func (d *ddl) defaultActions(c *pgsql.Column, n *ast.Node) []string {
	if n == nil {
		return []string{"DROP DEFAULT"}
	}
	sql, note := d.defaultOf(n, c)
	if sql == "" {
		return []string{"DROP DEFAULT", setNote(sqltext.ValueNote, note)}
	}
	return []string{"SET DEFAULT " + sql, setNote(sqltext.ValueNote, note)}
}

func (d *ddl) changeType(t *Table, c *pgsql.Column, n *ast.ColumnDef) {
	s, next := d.schema(t.Schema), *c
	next.Type = must(pgsql.TypeOf(d, n.TypeName))
	next.Collation = must(pgsql.CollationOf(n.CollClause.GetCollname(), next.Type.Type))
	keepsCollation := next.Collation == c.Collation
	using := d.conversion(t, c, &next, n.RawDefault)
	s.checkRetyped(t, &next)
	if using == "" && next.Type == c.Type && keepsCollation {
		d.renewTypeCheck(t, c.Name) // a table of an earlier release lacks it, and a merge can bring new labels
		return
	}
	sql, note := s.columnType(next.Type)
	actions := []string{"TYPE " + sql + using, setNote(sqltext.TypeNote, note)}
	if !keepsCollation {
		actions = append(actions, setNote(collationNote, next.Collation))
	}
	if value := optionalExpression(t.Defaults[c.Name]); value != nil {
		actions = slices.Concat([]string{"DROP DEFAULT"}, actions, d.defaultActions(&next, value))
	}
	isWide := pgsql.IsWide(c.Type) || pgsql.IsWide(next.Type)
	if !next.Type.Is(c.Type.Type) || !keepsCollation || isWide {
		d.detached = append(d.detached, d.detachExpressions(t, c.Name))
	}
	d.withoutSequence(t, c, func(q *Sequence) {
		if q != nil && (q.Identity || q.keys != nil && largest[next.Type.Type] != 0) {
			q.setType(next.Type.Type)
		}
		d.alterColumn(t, c, actions...) // which removes the old type check
		if k, isNeeded := t.newTypeCheck(&next); isNeeded {
			d.alterTable(t, k.add())
		}
		if using != "" {
			d.convertRows(t)
		}
	})
}

// convertRows deploys a conversion now, even for a table without rows, because only a deploy compiles it.
func (d *ddl) convertRows(t *Table) {
	_, _, err := d.Run("SELECT 1 FROM " + t.path() + " LIMIT 0")
	refuseIf(fault.Is(err, fault.DeployDoesNotCompile), "a conversion that depends on the time zone, on the machine or on the order of rows")
	check(err)
}

// conversion returns the USING clause that gives a column the values for its next type, or "" if they stay.
func (d *ddl) conversion(t *Table, c, next *pgsql.Column, using *ast.Node) string {
	const place = "transform expressions"
	if using == nil {
		using = must(parseExpression(quote(c.Name)))
	}
	x := must(pgsql.TranslateExpression(d, using, place, &t.Relation, next))
	refuseIf(x.Session, "a function that depends on the session or the machine in "+place)
	refuseIf(slices.ContainsFunc(x.Columns, func(name string) bool { return slices.Contains(d.retyped, name) }), "USING with a column that the same statement converts")
	d.retyped = append(d.retyped, c.Name)
	from, to := c.Type, next.Type
	if cast := using.GetTypeCast(); cast != nil && must(pgsql.TypeOf(d, cast.TypeName)) == to {
		using = cast.Arg
	}
	wider := from.Is(to.Type) && from.Limited && to.Size >= from.Size && to.Scale == from.Scale
	if wider && using.GetColumnRef() != nil && slices.Equal(x.Columns, []string{c.Name}) || from.Kind == to.Kind && x.SQL == pgsql.Quote(cmp.Or(c.Stored, c.Name)) {
		return ""
	}
	return " USING " + x.SQL
}

// checkRetyped fails if something depends on a column in a way that its new type does not allow.
func (s *Schema) checkRetyped(t *Table, c *pgsql.Column) {
	refuseIf(c.Generated || t.generatedFrom(c.Name) != nil, "altering the type of a generated column, or of one that it uses,")
	refuseIf(s.viewsOn(t, c) != nil, "altering the type of a column used by a view")
	for child, k := range s.references(t.Name) {
		if i := slices.Index(k.ParentColumns, c.Name); i >= 0 {
			checkReferenceTypes(child.column(k.Columns[i]).Type, c.Type)
		}
	}
	for _, k := range t.Constraints {
		if i := slices.Index(k.Columns, c.Name); i >= 0 && k.Kind == 'f' {
			checkReferenceTypes(c.Type, s.Table(k.Parent).column(k.ParentColumns[i]).Type)
		}
	}
	for _, x := range t.Indexes {
		if slices.ContainsFunc(x.Keys, func(k IndexKey) bool { return k.Column == c.Name }) {
			checkKeyType(c.Type, x.Unique)
		}
	}
}

// generatedFrom returns the generated columns that use a column.
func (t *Table) generatedFrom(column string) (names []string) {
	for _, c := range t.Columns {
		if slices.Contains(t.generators[c.Name], column) {
			names = append(names, c.Name)
		}
	}
	return names
}
