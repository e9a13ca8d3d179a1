package pgschema

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"
)

// Timing has the deferred foreign keys that SET CONSTRAINTS has made immediate in one transaction. The ledger checks them only at its end, so Check searches
// for violations. The zero value has none.
type Timing struct{ immediate map[constraintName]bool }

type constraintName struct{ schema, table, name string }

func (d *ddl) setConstraints(n *ast.ConstraintsSetStmt) {
	timing := d.Timing()
	before := *timing
	d.OnRollback(func() { *timing = before })
	timing.immediate = map[constraintName]bool{}
	maps.Copy(timing.immediate, before.immediate)
	if n.Constraints == nil {
		for _, s := range must(d.Schemas()) {
			d.setTiming(s, "", n.Deferred)
		}
	}
	for _, item := range n.Constraints {
		name := item.GetRangeVar()
		if !slices.ContainsFunc(d.searched(name.Schemaname), func(s *Schema) bool { return d.setTiming(s, name.Relname, n.Deferred) }) {
			panic(errorf("42704", "constraint %q does not exist", name.Relname))
		}
	}
	check(timing.Check(d))
}

// setTiming changes the constraints of a name, or for "" all deferrable ones. It reports whether there are any.
func (d *ddl) setTiming(s *Schema, name string, deferred bool) (found bool) {
	immediate, writable := d.Timing().immediate, d.MayWrite(s.Name) == nil
	for _, t := range s.Tables {
		for _, k := range t.Constraints {
			if k.Name != name && (name != "" || !k.Deferrable) {
				continue
			}
			switch found = true; {
			case deferred && !k.Deferrable:
				panic(errorf("42809", "constraint %q is not deferrable", k.Name))
			case !writable:
			case deferred:
				refuseIf(!k.Deferred, "deferring a constraint that is INITIALLY IMMEDIATE")
				delete(immediate, constraintName{s.Name, t.Name, k.Name})
			case k.Deferred:
				immediate[constraintName{s.Name, t.Name, k.Name}] = true
			}
		}
	}
	return found
}

// maxProbes is how many foreign keys one query checks.
const maxProbes = 100

// Check follows each write. It fails if a row breaks one of the foreign keys.
func (timing *Timing) Check(h Host) error {
	if len(timing.immediate) == 0 || !h.HasDeferred() {
		return nil
	}
	schemas, err := h.Schemas()
	var probes []string
	var violations []func() error
	for _, s := range schemas {
		for _, t := range s.Tables {
			for _, k := range t.Constraints {
				if k.Deferred && timing.immediate[constraintName{s.Name, t.Name, k.Name}] {
					probes = append(probes, fmt.Sprintf("WHEN EXISTS (%s) THEN %d", k.dangling(t, s.Table(k.Parent)), len(probes)))
					violations = append(violations, func() error { return k.immediateError(h, t) })
				}
			}
		}
	}
	for some := range slices.Chunk(probes, maxProbes) {
		if rows, _, err := h.Run("SELECT CASE " + strings.Join(some, " ") + " END"); err != nil {
			return err
		} else if i, broken := rows[0][0].(int64); broken {
			return violations[i]()
		}
	}
	return err
}

// immediateError is the error for a row of the open transaction that breaks a foreign key of a table.
func (k Constraint) immediateError(h Host, t *Table) error {
	_, base, _ := h.Branch()
	if e := Inspector(h.Inspect).danglingError(t, k, base); e != nil {
		return e
	}
	return new(t.noParentError(k))
}

// dangling returns a query for the rows that break a foreign key.
func (k Constraint) dangling(t, parent *Table) string {
	var present, equal []string
	for i, name := range k.Columns {
		from, to := t.Column(name), parent.Column(k.ParentColumns[i])
		if from == nil || to == nil { // the notes of the source give two tables one name
			continue
		}
		column := "c." + columnSQL(from)
		present, equal = append(present, column+" IS NOT NULL"), append(equal, "p."+columnSQL(to)+" = "+column)
	}
	return fmt.Sprintf("SELECT 1 FROM %s AS c WHERE %s AND NOT EXISTS (SELECT 1 FROM %s AS p WHERE %s)",
		t.path(), strings.Join(present, " AND "), parent.path(), strings.Join(equal, " AND "))
}
