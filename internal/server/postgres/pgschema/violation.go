package pgschema

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// A receipt names a violated constraint only vaguely, and has no values. PostgreSQL's errors have both, and ORMs parse them. So after a write has
// failed, queries search for the row that it has failed on.

// Inspector runs such a query with the rights of a session, on the rows that the session sees. It returns the texts of the first row, with
// "null" for NULL. It returns nil if there is no row, if the query fails, or if read rules apply to one of its tables.
type Inspector func(query string) []string

// FailedWrite is a statement that has violated a constraint.
type FailedWrite struct {
	State   string // the SQLSTATE
	Subject string // the text of the receipt

	Catalog   pgsql.Catalog
	Target    *pgsql.Relation // nil if only the receipt is known, as for a CALL
	Statement pgsql.Parsed
	Commits   bool // it is a transaction of its own, so deferred foreign keys were checked too
	Inspect   Inspector
}

// suspect is a constraint that fits a receipt.
type suspect struct {
	pgclient.Error
	search func() (detail string) // empty if it finds no row that violates the constraint
}

// Explain returns PostgreSQL's error for the write, or nil if the constraint remains unknown.
func (w FailedWrite) Explain(schemas []*Schema) *pgclient.Error {
	var suspects []suspect
	for _, s := range schemas {
		if w.Target != nil && w.Target.Schema != s.Name {
			continue
		}
		written, changes := w.changesIn(s)
		for _, t := range s.Tables {
			if t == written {
				suspects = append(suspects, w.suspectsIn(t, changes)...)
			} else {
				suspects = append(suspects, w.suspectsIn(t, nil)...)
			}
		}
		if w.State == "23503" {
			suspects = append(suspects, w.suspectedReferences(s, written, changes)...)
		}
	}
	return convict(suspects)
}

// changesIn returns the table that the statement writes in its schema, and the rows. Both are nil if they are not known.
func (w FailedWrite) changesIn(s *Schema) (*Table, []change) {
	if w.Target == nil {
		return nil, nil
	}
	t := s.Table(w.Target.Name)
	if t == nil || t.View {
		return nil, nil
	}
	changes, err := describeWrite(t, w.Statement)
	if err != nil { // the violation is then reported without its values
		return t, nil
	}
	return t, changes
}

// convict returns the error of the first suspect for which a row is found, or else that of the only one.
func convict(suspects []suspect) *pgclient.Error {
	for _, x := range suspects {
		x.Detail = x.search()
		if x.Detail != "" {
			return &x.Error
		}
	}
	if len(suspects) == 1 {
		return &suspects[0].Error
	}
	return nil
}

// inEach returns a search that tries some changes in turn.
func inEach(changes []change, search func(change) string) func() string {
	return func() string {
		for _, c := range changes {
			if detail := search(c); detail != "" {
				return detail
			}
		}
		return ""
	}
}

// suspectsIn returns the NOT NULL, CHECK and unique constraints of a table that fit the receipt.
func (w FailedWrite) suspectsIn(t *Table, changes []change) (list []suspect) {
	switch w.State {
	case "23502":
		for _, c := range t.Columns {
			if strings.EqualFold(w.Subject, t.storedPath(c.Name)) {
				e := t.errorOf(w.State, "", c.Name, "null value in column %q of relation %q violates not-null constraint", c.Name, t.Name)
				search := func(x change) string { return w.Inspect.failingRow(t, x, quote(c.Name)+" IS NULL", c.Name) }
				list = append(list, suspect{e, inEach(changes, search)})
			}
		}
	case "23514":
		for _, k := range t.Constraints {
			if k.Kind == 'c' && (strings.EqualFold(w.Subject, k.stored) || w.Subject == k.Check) {
				e := t.errorOf(w.State, k.Name, "", "new row for relation %q violates check constraint %q", t.Name, k.Name)
				search := func(x change) string { return w.Inspect.failingRow(t, x, "NOT ("+k.Check+")", k.Columns...) }
				list = append(list, suspect{e, inEach(changes, search)})
			}
		}
	case "23505":
		for _, x := range t.Indexes {
			columns := commas(slicesx.Map(x.Keys, func(k IndexKey) string { return t.storedPath(k.Column) }))
			if x.Unique && (strings.EqualFold(w.Subject, columns) || strings.EqualFold(w.Subject, "index '"+x.stored+"'")) {
				e := t.errorOf(w.State, x.Name, "", "duplicate key value violates unique constraint %q", x.Name)
				list = append(list, suspect{e, inEach(changes, func(c change) string { return w.Inspect.takenKey(w.Catalog, t, x, c) })})
				break // a second index on the same columns has the same receipt
			}
		}
	}
	return list
}

// storedPath returns the name that a receipt has for a column, or "" if there is none.
func (t *Table) storedPath(column string) string {
	c := t.Column(column)
	if c == nil {
		return ""
	}
	return t.stored + "." + cmp.Or(c.Stored, c.Name)
}

// suspectedReferences returns the foreign keys that the write can have violated. written is nil if its table is not known.
func (w FailedWrite) suspectedReferences(s *Schema, written *Table, changes []change) (list []suspect) {
	if written == nil {
		return w.deferredReferences(s)
	}
	if w.Statement.GetDeleteStmt() != nil {
		return w.orphaningReferences(s, []*Table{written}, changes)
	}

	for _, k := range written.Constraints {
		if k.Kind == 'f' && w.hasChecked(k) {
			search := func(c change) string { return w.Inspect.missingParent(written, k, c) }
			list = append(list, suspect{written.noParentError(k), inEach(changes, search)})
		}
	}
	for child, k := range s.references(written.Name) {
		if blocks(k.OnUpdate) && w.hasChecked(k) && w.assignsAny(k.ParentColumns) {
			search := func(c change) string { return w.Inspect.remainingChild(child, k, c) }
			list = append(list, suspect{child.orphanError(k), inEach(changes, search)})
		}
	}
	return list
}

// assignsAny reports whether the SET clause of the statement names one of some columns.
func (w FailedWrite) assignsAny(columns []string) bool {
	list := slices.Concat(w.Statement.GetUpdateStmt().GetTargetList(), w.Statement.GetInsertStmt().GetOnConflictClause().GetTargetList())
	for _, n := range list {
		if slices.Contains(columns, n.GetResTarget().Name) {
			return true
		}
	}
	return false
}

// deferredReferences returns the suspects of a write whose table is not known.
func (w FailedWrite) deferredReferences(s *Schema) (list []suspect) {
	for _, t := range s.Tables {
		for _, k := range t.Constraints {
			if k.Deferred && w.Commits {
				list = append(list, suspect{t.noParentError(k), inEach(nil, nil)})
			}
		}
	}
	return list
}

// maxCascades is how many tables deep the search follows ON DELETE CASCADE.
const maxCascades = 4

// orphaningReferences returns the foreign keys that can keep rows from being deleted. path leads from the statement's table to that of the rows.
func (w FailedWrite) orphaningReferences(s *Schema, path []*Table, deleted []change) (list []suspect) {
	parent := path[len(path)-1]
	for child, k := range s.references(parent.Name) {
		if blocks(k.OnDelete) && w.hasChecked(k) {
			search := func(c change) string { return w.Inspect.remainingChild(child, k, c) }
			list = append(list, suspect{child.orphanError(k), inEach(deleted, search)})
		}
		if k.OnDelete == "CASCADE" && len(path) <= maxCascades && !slices.Contains(path, child) {
			cascaded := slicesx.Map(deleted, func(c change) change { return c.cascade(child, k) })
			list = append(list, w.orphaningReferences(s, append(slices.Clip(path), child), cascaded)...)
		}
	}
	return list
}

func blocks(action string) bool { return action == noAction || action == "RESTRICT" }

// hasChecked reports whether the write can have failed on a foreign key. RESTRICT is never deferred.
func (w FailedWrite) hasChecked(k Constraint) bool {
	restricts := k.OnDelete == "RESTRICT" && w.Statement.GetDeleteStmt() != nil
	return !k.Deferred || w.Commits || restricts
}

// ExplainCommit returns PostgreSQL's error for a transaction that leaves a deferred foreign key violated, or nil if the key remains unknown. inspect
// sees the transaction's writes, and base is the revision on which it has made them.
func ExplainCommit(schemas []*Schema, inspect Inspector, base string) *pgclient.Error {
	var deferred []pgclient.Error
	for _, s := range schemas {
		for _, t := range s.Tables {
			for _, k := range t.Constraints {
				if !k.Deferred {
					continue
				}
				if e := inspect.danglingError(t, k, base); e != nil {
					return e
				}
				deferred = append(deferred, t.noParentError(k))
			}
		}
	}
	if len(deferred) == 1 {
		return &deferred[0]
	}
	return nil
}

// errorOf returns an error about a constraint of the table, or about the NOT NULL of a column.
func (t *Table) errorOf(state, constraint, column, format string, args ...any) pgclient.Error {
	return pgclient.Error{State: state, What: fmt.Sprintf(format, args...), Schema: t.Schema, Table: t.Name, Column: column, Constraint: constraint}
}

// noParentError is the error for a row of the table that refers to nothing.
func (t *Table) noParentError(k Constraint) pgclient.Error {
	return t.errorOf("23503", k.Name, "", "insert or update on table %q violates foreign key constraint %q", t.Name, k.Name)
}

// orphanError is the error for a row of the table that would lose its parent.
func (t *Table) orphanError(k Constraint) pgclient.Error {
	return t.errorOf("23503", k.Name, "", "update or delete on table %q violates foreign key constraint %q on table %q", k.Parent, k.Name, t.Name)
}

func noParentDetail(k Constraint, key []string) string {
	return fmt.Sprintf("Key (%s)=(%s) is not present in table %q.", commas(k.Columns), commas(key), k.Parent)
}

func orphanDetail(child *Table, k Constraint, key []string) string {
	return fmt.Sprintf("Key (%s)=(%s) is still referenced from table %q.", commas(k.ParentColumns), commas(key), child.Name)
}

// keyDetail writes the values of an index's keys, as in Key (email)=(a).
func keyDetail(c pgsql.Catalog, t *Table, x Index, values []string) string {
	wording := Wording{Catalog: c, Row: &t.Relation, Qualify: func(sql string) string { return sql }, Pretty: true}
	return fmt.Sprintf("Key (%s)=(%s)", commas(slicesx.Map(x.Keys, wording.IndexKey)), commas(values))
}

// maxShownValue is the number of bytes that PostgreSQL shows of each value in a row.
const maxShownValue = 64

// rowDetail writes a row. If only some of its columns are known, it names them, as PostgreSQL does for a user who may not read the others.
func rowDetail(t *Table, columns, values []string) string {
	list := "(" + commas(slicesx.Map(values, func(v string) string {
		if len(v) > maxShownValue {
			return clip(v, maxShownValue) + "..."
		}
		return v
	})) + ")"
	if len(columns) < len(t.visible()) {
		list = "(" + commas(columns) + ") = " + list
	}
	return "Failing row contains " + list + "."
}
