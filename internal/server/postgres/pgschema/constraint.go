package pgschema

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sqlc-dev/oliphant"
	"github.com/sqlc-dev/oliphant/ast"
	"google.golang.org/protobuf/proto"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

const noAction = "NO ACTION"

var referenceActions = map[string]string{"r": "RESTRICT", "c": "CASCADE", "n": "SET NULL", "d": "SET DEFAULT"}

// declareConstraints adds constraints to a new table. As in PostgreSQL, checks come first and foreign keys last, and equal keys become one.
func (d *ddl) declareConstraints(s *Schema, t *Table, list []*ast.Constraint) {
	slices.SortStableFunc(list, func(a, b *ast.Constraint) int { return cmp.Compare(a.Contype, b.Contype) })
	for _, n := range list {
		k := d.newConstraint(s, t, n)
		if k.Kind == 'u' && n.Conname == "" && slices.ContainsFunc(t.Indexes, func(x Index) bool { return slices.Equal(x.columns, k.Columns) }) {
			continue
		}
		if t.addConstraint(k); k.Kind == 'p' {
			t.Key = k.Columns
		}
	}
}

func (d *ddl) newConstraint(s *Schema, t *Table, n *ast.Constraint) (k Constraint) {
	var label string
	var naming []string
	switch n.Contype {
	case ast.ConstrType_CONSTR_CHECK:
		refuseIf(!n.IsEnforced, "NOT ENFORCED")
		if k, label = newCheck(d, t, n.RawExpr), "check"; len(k.Columns) == 1 {
			naming = k.Columns
		}
	case ast.ConstrType_CONSTR_PRIMARY:
		if k, label = s.newKey(t, n, 'p', "PRIMARY KEY"), "pkey"; t.Key != nil {
			panic(errorf("42P16", "multiple primary keys for table %q are not allowed", t.Name))
		}
	case ast.ConstrType_CONSTR_UNIQUE:
		k = s.newKey(t, n, 'u', "UNIQUE")
		label, naming = "key", slices.Concat(k.Columns, pgsql.Names(n.Including))
	case ast.ConstrType_CONSTR_FOREIGN:
		k = d.newReference(t, n)
		label, naming = "fkey", k.Columns
	default:
		panic(unsupported("the constraint " + strings.TrimPrefix(n.Contype.String(), "CONSTR_")))
	}
	if k.Name = n.Conname; k.Name == "" {
		k.Name = chooseName(t.Name, naming, label, func(name string) bool {
			has := func(t *Table) bool { return t.constraint(name) != nil }
			return has(t) || slices.ContainsFunc(s.Tables, has) || (k.Kind == 'p' || k.Kind == 'u') && s.hasRelation(name)
		})
	}
	k.declaration = k.renamed(t.declareConstraint(k.Name))
	return k
}

func newCheck(c pgsql.Catalog, t *Table, n *ast.Node) Constraint {
	const place = "check constraints"
	x := translate(c, n, place, &t.Relation, condition()).replayed(place)
	notes := sqltext.Notes{sqltext.ZoneNote: zoneNote(x.zoneMatters)}
	return Constraint{Kind: 'c', Columns: slices.Compact(x.Columns), declaration: declaration{body: "CHECK (" + x.SQL + ")", notes: notes}}
}

// list writes columns in parentheses.
func (t *Table) list(names []string) string {
	return "(" + commas(slicesx.Map(names, func(name string) string { return columnSQL(t.column(name)) })) + ")"
}

func (s *Schema) newKey(t *Table, n *ast.Constraint, kind byte, words string) Constraint {
	refuseIf(n.Deferrable, "a deferrable "+words+" constraint")
	refuseIf(n.NullsNotDistinct, "NULLS NOT DISTINCT")
	refuseIf(n.WithoutOverlaps, "WITHOUT OVERLAPS")
	refuseIf(n.Indexname != "", "a constraint USING INDEX")
	checkStorage(n.Options, n.Indexspace)
	s.claim(n.Conname)
	columns := pgsql.Names(n.Keys)
	for i, name := range columns {
		if checkKeyType(t.column(name).Type, true); slices.Contains(columns[:i], name) {
			panic(errorf("42701", "column %q appears twice in a key", name))
		}
	}
	for _, name := range pgsql.Names(n.Including) {
		t.column(name)
	}
	return Constraint{Kind: kind, Columns: columns, declaration: declaration{body: words + " " + t.list(columns)}}
}

func (d *ddl) newReference(t *Table, n *ast.Constraint) Constraint {
	refuseIf(n.FkMatchtype == "f" && len(n.FkAttrs) > 1, "MATCH FULL")
	refuseIf(n.FkDelSetCols != nil || n.FkWithPeriod || n.PkWithPeriod || !n.IsEnforced, "this form of a foreign key")
	parent := t
	if n.Pktable.Relname != t.Name || cmp.Or(n.Pktable.Schemaname, t.Schema) != t.Schema {
		parent = d.table(n.Pktable)
	}
	refuseIf(parent.Schema != t.Schema, "a foreign key to another schema")
	k := Constraint{
		Kind: 'f', Columns: pgsql.Names(n.FkAttrs), Parent: parent.Name, ParentColumns: parent.Key, Deferrable: n.Deferrable, Deferred: n.Initdeferred,
		OnUpdate: cmp.Or(referenceActions[n.FkUpdAction], noAction), OnDelete: cmp.Or(referenceActions[n.FkDelAction], noAction),
	}
	if n.PkAttrs != nil {
		k.ParentColumns = pgsql.Names(n.PkAttrs)
	}
	switch k.body = k.referenceSQL(t, parent); {
	case k.ParentColumns == nil:
		panic(errorf("42704", "there is no primary key for referenced table %q", parent.Name))
	case !slices.ContainsFunc(parent.Indexes, k.canUse):
		panic(errorf("42830", "there is no unique constraint matching given keys for referenced table %q", parent.Name))
	case len(k.Columns) != len(k.ParentColumns):
		panic(errorf("42830", "number of referencing and referenced columns for foreign key disagree"))
	}
	for i, name := range k.Columns {
		checkReferenceTypes(t.column(name).Type, parent.column(k.ParentColumns[i]).Type)
	}
	return k
}

func checkReferenceTypes(from, to pgvalue.Sized) {
	if !from.Is(to.Type) && (from.Category != to.Category || pgvalue.Converts(from.Type, to.Type) < sqlvalue.Assignment) {
		panic(errorf("42804", "foreign key constraint cannot be implemented: its columns have the types %s and %s", from.SQL, to.SQL))
	}
	refuseIf(from.Kind != to.Kind, "a foreign key from "+from.SQL+" to "+to.SQL)
}

// canUse reports whether an index of the parent makes the columns unique to which a foreign key refers.
func (k Constraint) canUse(x Index) bool {
	return x.Unique && !x.hasExpressions() && slices.Equal(slices.Sorted(slices.Values(x.columns)), slices.Sorted(slices.Values(k.ParentColumns)))
}

func (k Constraint) referenceSQL(t, parent *Table) string {
	return "FOREIGN KEY " + t.list(k.Columns) + " REFERENCES " + quote(parent.stored) + " " + parent.list(k.ParentColumns) + k.referenceOptions()
}

// referenceOptions writes what follows the columns of a foreign key. It is the same in PostgreSQL and in dialect 2.
func (k Constraint) referenceOptions() (sql string) {
	if k.OnUpdate != noAction {
		sql += " ON UPDATE " + k.OnUpdate
	}
	if k.OnDelete != noAction {
		sql += " ON DELETE " + k.OnDelete
	}
	if k.Deferrable {
		sql += " DEFERRABLE"
	}
	if k.Deferred {
		sql += " INITIALLY DEFERRED"
	}
	return sql
}

func (k Constraint) add() string { return "ADD CONSTRAINT " + k.sql() }

func (k Constraint) drop() string { return "DROP CONSTRAINT " + quote(k.stored) }

// violation is the error for stored rows that break the constraint.
func (d *ddl) violation(t *Table, k Constraint) failure {
	switch k.Kind {
	case 'c':
		return t.violated("23514", k.Name, "", "check constraint %q of relation %q is violated by some row", k.Name, t.Name)
	case 'f':
		e := t.noParentError(k)
		if key := Inspector(d.Inspect).danglingKey(t, k); key != nil {
			e.Detail = noParentDetail(k, key)
		}
		return failure{&e}
	}
	return d.notUnique(t, k.Name)
}

// violated returns the error for stored rows that break a constraint, or the NOT NULL of a column.
func (t *Table) violated(state, constraint, column, format string, args ...any) failure {
	return failure{new(t.errorOf(state, constraint, column, format, args...))}
}

// notUnique is the error for stored rows that break a new index.
func (d *ddl) notUnique(t *Table, index string) failure {
	e := t.errorOf("23505", index, "", "could not create unique index %q", index)
	if t, x := d.schema(t.Schema).index(index); x != nil {
		e.Detail = Inspector(d.Inspect).duplicateKey(d, t, *x)
	}
	return failure{&e}
}

// replaceIndex drops the index of a constraint USING INDEX, and returns the same constraint with a list of columns.
func (d *ddl) replaceIndex(t *Table, n *ast.Constraint) *ast.Constraint {
	x := t.mustIndex(n.Indexname)
	if x.OfConstraint() {
		panic(errorf("55000", "index %q is already associated with a constraint", x.Name))
	}
	hasOptions := slices.ContainsFunc(x.Keys, func(k IndexKey) bool { return k != IndexKey{Column: k.Column} })
	if !x.Unique || x.hasExpressions() || hasOptions {
		panic(errorf("42809", "%q is not a unique index on plain columns of all rows", x.Name))
	}
	refuseIf(x.Comment != "", "a comment on the index of a constraint")
	d.removeIndex(t, x)

	n = proto.CloneOf(n)
	n.Conname, n.Indexname = cmp.Or(n.Conname, x.Name), ""
	n.Keys = slicesx.Map(x.Keys, func(k IndexKey) *ast.Node { return oliphant.MakeStrNode(k.Column) })
	return n
}

func (d *ddl) addConstraint(t *Table, n *ast.Constraint) {
	if n.Indexname != "" {
		n = d.replaceIndex(t, n)
		t = d.fresh(t)
	}
	k := d.newConstraint(d.schema(t.Schema), t, n)
	if k.Kind == 'p' {
		d.alterTable(t, "DROP PRIMARY KEY", k.add(), "DROP COLUMN "+columnSQL(t.column(hiddenKey)))
	} else {
		d.alterTable(t, k.add())
	}
	if n.SkipValidation {
		d.validate(unsupported("a constraint that is NOT VALID for the stored rows"))
	}
	d.validateWith(func() failure { return d.violation(t, k) })
}

func (t *Table) noConstraint(name string) failure {
	return errorf("42704", "constraint %q of relation %q does not exist", name, t.Name)
}

func (t *Table) mustConstraint(name string) Constraint {
	if k := t.constraint(name); k != nil {
		return *k
	}
	panic(t.noConstraint(name))
}

func (d *ddl) dropConstraint(t *Table, k Constraint) {
	if k.Kind == 'p' || k.Kind == 'u' {
		d.dropReferencesOn(t, k.Name)
	}
	if k.Kind == 'p' {
		d.alterTable(t, k.drop(), "ADD COLUMN "+t.hiddenKeySQL())
	} else {
		d.alterTable(t, k.drop())
	}
}

// redeclare gives a constraint another declaration. The deploy reads no rows if its meaning stays.
func (d *ddl) redeclare(t *Table, k Constraint, as declaration) {
	refuseIf(as.body == "", "this change of a constraint that the source declares on its column")
	d.alterTable(t, k.drop(), Constraint{declaration: as}.add())
}

func (d *ddl) alterConstraint(t *Table, n *ast.ATAlterConstraint) {
	refuseIf(n.AlterEnforceability || n.AlterInheritability, "this form of ALTER CONSTRAINT")
	k := t.mustConstraint(n.Conname)
	if k.Kind != 'f' {
		panic(errorf("42809", "constraint %q of relation %q is not a foreign key constraint", k.Name, t.Name))
	}
	refuseIf(k.isSuspended(), "altering a foreign key whose triggers are disabled")
	k.Deferrable, k.Deferred = n.Deferrable, n.Initdeferred
	k.body = k.referenceSQL(t, d.schema(t.Schema).Table(k.Parent))
	d.redeclare(t, k, k.declaration)
}
