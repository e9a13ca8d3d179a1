package pgschema

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// SeenBy returns the schema for a reader's catalog. It declares only what holds for the visible cells, so that the reader's dump can be
// restored: a hidden column allows NULL, and a constraint that depends on hidden data is not valid. a may be nil.
func (s *Schema) SeenBy(a *sqlcontract.Access) *Schema {
	if !a.Restricts(s.Name) {
		return s
	}
	hidden, masked := map[string]bool{}, map[string][]string{} // by table: whether rows are hidden, and the columns that may read as NULL
	for _, stored := range s.Contract.Tables {
		t := s.origin.tables[aergosql.Fold(stored.Name)]
		if t == nil { // it has the position of a sequence
			continue
		}
		hidden[t.Name] = a.HidesRows(s.Name, stored)
		for _, c := range t.Columns {
			i := slices.IndexFunc(stored.Columns, func(x sqlcontract.Column) bool { return x.Name == cmp.Or(c.Stored, c.Name) })
			if i >= 0 && a.HidesColumn(s.Name, stored, i) && !a.HidesColumn(s.Name, stored, stored.Key[0]) {
				masked[t.Name] = append(masked[t.Name], c.Name)
			}
		}
	}
	seen := *s
	seen.Tables = slicesx.Map(s.Tables, func(declared *Table) *Table {
		t := *declared
		t.Columns, t.Constraints = slices.Clone(t.Columns), slices.Clone(t.Constraints)
		for _, name := range masked[t.Name] {
			t.Column(name).NotNull = false
		}
		for i, k := range t.Constraints {
			parentMasked := slices.ContainsFunc(k.ParentColumns, func(name string) bool { return slices.Contains(masked[k.Parent], name) })
			t.Constraints[i].NotValid = hidden[k.Parent] || parentMasked || k.Kind == 'c' && masked[t.Name] != nil
		}
		t.dropDerivations(masked[t.Name])
		return &t
	})
	seen.Sequences = slicesx.Map(s.Sequences, func(declared *Sequence) *Sequence {
		q := *declared
		q.Identity = q.Identity && !slices.Contains(masked[q.Table], q.Column) // an identity column cannot have NULL
		return &q
	})
	return &seen
}

// dropDerivations changes what a copy of a table computes from columns that may read as NULL. A generated column becomes an ordinary one, because
// its expression would give other values than the reader sees. An index with an expression or a condition is no longer unique.
func (t *Table) dropDerivations(masked []string) {
	isMasked := func(column string) bool { return slices.Contains(masked, column) }
	t.Defaults, t.Indexes = maps.Clone(t.Defaults), slices.Clone(t.Indexes)

	for i, c := range t.Columns {
		if c.Generated && (isMasked(c.Name) || slices.ContainsFunc(t.generators[c.Name], isMasked)) {
			t.Columns[i].Generated = false
			delete(t.Defaults, c.Name)
		}
	}
	for i, x := range t.Indexes {
		computes := x.Where != "" || slices.ContainsFunc(x.Keys, func(k IndexKey) bool { return k.Column == "" })
		if computes && slices.ContainsFunc(x.columns, isMasked) {
			t.Indexes[i].Unique = false
		}
	}
}

// Nullable returns the relation for the statements of a restricted reader, in which any column outside the key may read as NULL.
func (t *Table) Nullable() *pgsql.Relation {
	r := t.Relation
	r.Columns = slicesx.Map(r.Columns, func(c pgsql.Column) pgsql.Column {
		c.NotNull = c.NotNull && slices.Contains(r.Key, c.Name)
		return c
	})
	return &r
}

// visiblePosition stands in for a position that read rules hide. It is the last value among the visible cells of the sequence's column.
func visiblePosition(r *repo.Repository, revision string, q *Sequence) (position, error) {
	at := position{last: q.Start}
	s, err := schemaAt(r, revision, q.schema)
	if err != nil || s == nil || s.Table(q.Table) == nil {
		return at, err
	}
	t, last := s.Table(q.Table), "max"
	if q.Increment < 0 {
		last = "min"
	}
	column := quote(cmp.Or(t.Column(q.Column).Stored, q.Column))
	rows, err := r.Query(context.Background(), revision, "SELECT "+last+"("+column+") FROM "+t.path()+" WHERE "+column+" BETWEEN ? AND ?", q.Min, q.Max)
	if err != nil {
		return at, err
	}
	if rows.Next() {
		if key, found := rows.Values()[0].(int64); found {
			at = position{key, true}
		}
	}
	return at, cmp.Or(rows.Err(), rows.Close())
}
