package export

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgschema"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file writes what follows the rows in a script for PostgreSQL: constraints, indexes and sequences.

// hasErased reports whether the table has rows with NULL or "(erased)" in all columns outside its key. It is known after writeRows.
func (d *dump) hasErased(t *dumpTable) bool { return d.erased[t.stored.Table] }

// mayBeErased reports whether erased rows have lost their values in one of some columns.
func (d *dump) mayBeErased(t *dumpTable, columns ...string) bool {
	outsideKey := func(column string) bool { return !slices.Contains(t.Key, column) }
	return d.hasErased(t) && slices.ContainsFunc(columns, outsideKey)
}

// writeConstraints writes NOT NULL, keys and checks.
func (d *dump) writeConstraints(t *dumpTable) {
	for _, c := range t.columns {
		if c.NotNull && !d.hasErased(t) && !slices.Contains(t.Key, c.Name) {
			d.statement("ALTER TABLE %s ALTER COLUMN %s SET NOT NULL", t.name, pgvalue.QuoteIdentifier(c.Name))
		}
	}

	for _, k := range t.Constraints {
		switch k.Kind {
		case 'p', 'u':
			d.writeKey(t, k)
		case 'c':
			d.writeCheck(t, k)
		}
	}
}

func (d *dump) writeKey(t *dumpTable, k pgschema.Constraint) {
	index := slicesx.Find(t.Indexes, func(x pgschema.Index) bool { return x.Name == k.Name })
	if d.mayBeErased(t, k.Columns...) || !t.wording.CanIndex(index) {
		d.omit("constraint", t.Schema, t.Name, k.Name)
		return
	}
	d.writeConstraint(t, k, "")
}

// sharesName reports whether something else in the schema has the name of a table's key. PostgreSQL gives that name to an index, so it must be unique.
func (d *dump) sharesName(t *dumpTable, name string) bool {
	s := slicesx.Find(d.schemas, func(s *pgschema.Schema) bool { return s.Name == t.Schema })
	uses := 0
	for _, other := range s.Tables {
		for _, x := range other.Indexes {
			if x.Name == name {
				uses++
			}
		}
	}
	return uses > 1 || s.Table(name) != nil || s.Sequence(name) != nil
}

func (d *dump) writeCheck(t *dumpTable, k pgschema.Constraint) {
	if !t.wording.IsPortable(k.Check, &pgsql.Column{Type: pgvalue.Bool.Plain()}) {
		d.omit("check", t.Schema, t.Name, k.Name)
		return
	}
	k.NotValid = k.NotValid || d.hasErased(t)
	d.writeConstraint(t, k, "")
}

func (d *dump) writeForeignKeys(t *dumpTable) {
	described := 0
	for _, k := range t.Constraints {
		if k.Kind != 'f' {
			continue
		}
		described++
		parent := d.table(t.Schema, k.Parent)
		if parent == nil || d.mayBeErased(parent, k.ParentColumns...) || !canRefer(t, parent, k) {
			d.omit("foreign key", t.Schema, t.Name, k.Name)
			continue
		}
		k.NotValid = k.NotValid || d.mayBeErased(t, k.Columns...)
		d.writeConstraint(t, k, parent.name)
	}

	if described < len(sqlcontract.ForeignKeys(t.stored.Table)) {
		d.omit("a foreign key to a hidden key in", t.Schema, t.Name)
	}
}

// canRefer reports whether the columns of a foreign key still have comparable types in the script.
func canRefer(t, parent *dumpTable, k pgschema.Constraint) bool {
	for i, name := range k.Columns {
		if t.column(name).Type.Category != parent.column(k.ParentColumns[i]).Type.Category {
			return false
		}
	}
	return true
}

func (d *dump) writeConstraint(t *dumpTable, k pgschema.Constraint, parent string) {
	definition := t.wording.Constraint(k, parent)
	isKey := k.Kind == 'p' || k.Kind == 'u'
	if len(k.Name) > aergosql.MaxName || isKey && d.sharesName(t, k.Name) {
		d.omit("the name of constraint", t.Schema, t.Name, k.Name)
		d.statement("ALTER TABLE %s ADD %s", t.name, definition)
		return
	}

	name := pgvalue.QuoteIdentifier(k.Name)
	d.statement("ALTER TABLE %s ADD CONSTRAINT %s %s", t.name, name, definition)
	d.comment("CONSTRAINT "+name+" ON "+t.name, k.Comment)
}

// writeIndexes writes the indexes that belong to no constraint.
func (d *dump) writeIndexes(t *dumpTable) {
	for _, x := range t.Indexes {
		if x.OfConstraint() {
			continue
		}
		if !d.keepsIndex(t, x) {
			d.omit("index", t.Schema, x.Name)
			continue
		}
		d.statement("%s", t.wording.Index(x, t.name))
		d.comment("INDEX "+d.target.Name(t.Schema, x.Name), x.Comment)
	}
}

// keepsIndex reports whether PostgreSQL can build an index over the rows of the script.
func (d *dump) keepsIndex(t *dumpTable, x pgschema.Index) bool {
	for _, k := range x.Keys {
		needsValues := x.Unique || k.Column == "" || x.Where != ""
		needsType := x.Method != "" || k.Class != ""
		if needsValues && d.mayBeErased(t, k.Column) || needsType && t.column(k.Column).widened {
			return false
		}
	}
	return t.wording.CanIndex(x)
}

// writeSequences writes sequences and identity columns, with their positions.
func (d *dump) writeSequences(s *pgschema.Schema) error {
	for _, q := range s.Sequences {
		name := d.target.Name(s.Name, q.Name)
		d.writeSequence(q, name, d.table(s.Name, q.Table))

		last, called, err := q.StateAt(d.Repo, d.At)
		if err != nil {
			return err
		}
		d.statement("SELECT pg_catalog.setval(%s, %d, %t)", pgsql.Literal(name), last, called)
	}
	return nil
}

// writeSequence writes a sequence, whose owner may be nil.
func (d *dump) writeSequence(q *pgschema.Sequence, name string, owner *dumpTable) {
	options := fmt.Sprintf("START WITH %d INCREMENT BY %d MINVALUE %d MAXVALUE %d", q.Start, q.Increment, q.Min, q.Max)
	if q.Cycle {
		options += " CYCLE"
	}
	column := pgvalue.QuoteIdentifier(q.Column)

	if q.Identity && d.keepsIdentity(owner, q.Column) {
		when := "BY DEFAULT"
		if owner.Column(q.Column).Always {
			when = "ALWAYS"
		}
		d.statement("\nALTER TABLE %s ALTER COLUMN %s SET NOT NULL", owner.name, column)
		d.statement("ALTER TABLE %s ALTER COLUMN %s ADD GENERATED %s AS IDENTITY (SEQUENCE NAME %s %s)", owner.name, column, when, name, options)
		return
	}

	if q.Identity {
		d.omit("the identity of", owner.Schema, owner.Name, q.Column)
	}
	d.statement("\nCREATE SEQUENCE %s AS %s %s", name, q.Type.SQL, options)
	if owner != nil {
		d.statement("ALTER SEQUENCE %s OWNED BY %s.%s", name, owner.name, column)
	}
}

// keepsIdentity reports whether PostgreSQL can generate the values of a column. It must be an integer without NULL.
func (d *dump) keepsIdentity(t *dumpTable, column string) bool {
	return t.usable.Column(column) != nil && !d.mayBeErased(t, column)
}

func drawsFromSequence(expression string) bool { return strings.Contains(expression, "nextval(") }

// writeSequenceDefaults writes the defaults that had to wait for their sequences.
func (d *dump) writeSequenceDefaults(t *dumpTable) {
	for _, c := range t.columns {
		if c.Generated || !drawsFromSequence(t.Defaults[c.Name]) {
			continue
		}
		if clause := d.defaultClause(t, &c); clause != "" {
			d.statement("ALTER TABLE %s ALTER COLUMN %s SET%s", t.name, pgvalue.QuoteIdentifier(c.Name), clause)
		}
	}
}
