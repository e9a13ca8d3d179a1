package plaindb

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// Version is a plain database in a state.
type Version struct {
	*Schema
	Rows *prolly.Map
}

// Missing returns the version of a database that a state does not have. Its Source is "".
func Missing(name string, state *prolly.Map) Version {
	return Version{&Schema{Name: name, definition: definition{settings: map[string]string{}, byRowid: map[string]bool{}}}, state}
}

// Equal reports whether two versions have the same schema and rows.
func (v Version) Equal(other Version) (bool, error) {
	prefix, err := wire.AppendKey(nil, v.Name)
	if err != nil || v.Source != other.Source {
		return false, err
	}
	return prolly.Same(v.Rows, other.Rows, prefix, wire.KeyPrefixEnd(prefix))
}

// A Writer stores the schema and rows of a plain database in SQLite, in the caller's transaction. Triggers and foreign keys do not act.
type Writer struct {
	conn       *sqlite.Conn
	statements map[*Table]*[2]*sqlite.Stmt // DELETE and INSERT
	updates    map[updateKind]*sqlite.Stmt
}

// NewWriter prepares a connection for nothing but this.
func NewWriter(conn *sqlite.Conn) (*Writer, error) {
	return &Writer{conn, map[*Table]*[2]*sqlite.Stmt{}, map[updateKind]*sqlite.Stmt{}}, errors.Join(conn.AllowLegacySQL(), conn.WriteVerbatim())
}

// Release frees the prepared statements. The writer can still be used.
func (w *Writer) Release() {
	for _, pair := range w.statements {
		pair[0].Finalize()
		pair[1].Finalize()
	}
	for _, st := range w.updates {
		st.Finalize()
	}
	clear(w.statements)
	clear(w.updates)
}

// Alter changes the schema from one version to another. It returns the tables that it has created, or created again: they are empty.
func (w *Writer) Alter(from, to *Schema) (empty map[*Table]bool, err error) {
	return w.AlterInPlace(from, to, nil)
}

// AlterInPlace is Alter, but some tables of the new version keep their rows. Each of them must widen its old version.
func (w *Writer) AlterInPlace(from, to *Schema, widened []*Table) (empty map[*Table]bool, err error) {
	w.Release()
	empty, kept := map[*Table]bool{}, map[string]bool{sequenceTable: true, ReservedTable: true}
	for _, t := range to.Tables {
		if (t.keeps(from.Table(t.Name)) || slices.Contains(widened, t)) && !isStatistics(t.Name) { // DROP deletes statistics
			kept[t.Name] = true
		} else {
			empty[t] = true
		}
	}
	if err := w.drop(kept, to); err != nil {
		return nil, err
	}
	fresh := slices.DeleteFunc(slices.Clone(to.Objects), func(o sqlite.SchemaRow) bool { return kept[o.Table] || !hasPages(o) })
	err = w.conn.CreateAll(len(fresh), func(i int) error { return create(w.conn, fresh[i]) })
	for _, s := range settings {
		if !s.physical && err == nil {
			err = w.conn.Exec(to.pragma(s))
		}
	}
	if err != nil {
		return nil, err
	}
	return empty, errors.Join(to.arrange(w.conn), w.conn.WriteVerbatim())
}

// drop removes all but the kept tables, and their indexes that a schema has.
func (w *Writer) drop(kept map[string]bool, to *Schema) error {
	present, err := w.conn.Schema()
	if err != nil {
		return err
	}
	// DROP would let a virtual table delete its data, and needs its module.
	if paged := slices.DeleteFunc(slices.Clone(present), func(r sqlite.SchemaRow) bool { return r.Root == 0 }); len(paged) < len(present) {
		present, err = paged, w.conn.SetSchema(paged)
	}
	wanted := to.texts()
	for _, r := range present {
		if err == nil && (r.Type == "table" && !kept[r.Name] || r.Type == "index" && kept[r.Table] && r.SQL != wanted[identity(r)]) {
			err = w.conn.Exec("DROP " + r.Type + " main." + quote(r.Name))
		}
	}
	return err
}

// Put inserts a row, or deletes it if value is nil. For a cell that does not fit its column, the error is AG0416 with the name of the column.
func (w *Writer) Put(t *Table, key, value []byte) error {
	if t.Name == sequenceTable {
		return nil // see Ranges
	}
	pair := w.statements[t]
	if pair == nil {
		remove, _, err := w.conn.Prepare("DELETE" + t.from() + t.whereKey())
		if err != nil {
			return err
		}
		insert, _, err := w.conn.Prepare(t.insertSQL())
		if err != nil {
			return errors.Join(err, remove.Finalize())
		}
		pair = &[2]*sqlite.Stmt{remove, insert}
		w.statements[t] = pair
	}
	st := pair[0]
	cells, err := t.Layout.Cells(value)
	if cells != nil {
		st = pair[1]
		err = t.bind(st, len(t.Key), t.Values, cells)
	}
	if err := cmp.Or(err, t.bindKey(st, key)); err != nil {
		return err
	}
	err = st.Run()
	if e, is := errors.AsType[*sqlite.Error](err); is && e.Code == sqlite.CodeConstraintRowid { // here the rowid is a unique column like any other
		e.Code = sqlite.CodeConstraintUnique
	}
	return err
}

// Fill inserts the rows that a table has in a state.
func (w *Writer) Fill(t *Table, state *prolly.Map) error {
	return state.Scan(t.Prefix, wire.KeyPrefixEnd(t.Prefix), func(key, value []byte) error { return w.Put(t, key, value) })
}

// Update changes a database from one version to another, and rebuilds stale indexes.
func (w *Writer) Update(from, to Version) error {
	rebuilt, err := from.staleTables()
	var empty map[*Table]bool
	if err == nil && from.Source != to.Source {
		isRewritten := func(t *Table) bool { return len(t.formulas) > 0 || !t.Widens(from.Table(t.Name)) } // as Forecast assumes
		empty, err = w.AlterInPlace(from.Schema, to.Schema, slices.DeleteFunc(slices.Clone(to.Tables), isRewritten))
	}
	if err != nil {
		return err
	}
	for _, t := range to.Tables {
		if rebuilt[t.Name] {
			err = w.conn.Exec("DELETE" + t.from())
		}
		if empty[t] || rebuilt[t.Name] {
			err = cmp.Or(err, w.Fill(t, to.Rows))
		} else {
			differences := func(fn func(key, old, new []byte) error) error {
				return prolly.Diff(from.Rows, to.Rows, t.Prefix, wire.KeyPrefixEnd(t.Prefix), fn)
			}
			err = w.change(t, differences, t.allowsUpdates())
		}
		if err != nil {
			return fmt.Errorf("table %s: %w", t.Name, err)
		}
	}
	return w.rebuild(to, func(string) bool { return true })
}

func (w *Writer) rebuild(v Version, wanted func(name string) bool) error {
	stale, err := v.Stale()
	for _, x := range stale {
		if err == nil && wanted(x.Name) {
			err = x.rebuild(w.conn)
		}
	}
	return err
}

// Format gives a new file the page size and the other physical settings of the schema.
func (s *Schema) Format(conn *sqlite.Conn) error {
	for _, x := range settings {
		if !x.physical {
			continue
		}
		if err := conn.Exec(s.pragma(x)); err != nil {
			return err
		}
	}
	return conn.Exec("PRAGMA user_version = 0") // SQLite stores the page size only when it writes the first page
}

// Excerpt returns a database in memory with the whole schema, and with the rows of the tables that a query may read. It leaves erased rows out.
func (v Version) Excerpt(query string) (conn *sqlite.Conn, erased bool, err error) {
	if conn, err = sqlite.Open(":memory:", sqlite.Options{NoPreupdate: true}); err != nil {
		return nil, false, err
	}
	wanted := v.reachedBy(query)
	w, err := NewWriter(conn)
	if err = cmp.Or(err, conn.Exec("BEGIN")); err == nil {
		_, err = w.Alter(&Schema{}, v.Schema)
	}
	for _, t := range v.Tables {
		if err == nil && wanted(t.Name) {
			err = v.scan(t, func(key, value []byte) error {
				err := w.Put(t, key, value)
				if fault.Is(err, fault.Erased) {
					erased, err = true, nil
				}
				return err
			})
		}
	}
	if err == nil {
		err = cmp.Or(w.rebuild(v, wanted), conn.Exec("COMMIT"))
	}
	if err != nil {
		return nil, false, errors.Join(err, conn.Close())
	}
	return conn, erased, nil
}

// reachedBy tells which tables a query names, also through views and virtual tables.
func (s *Schema) reachedBy(query string) func(name string) bool {
	through, named := map[string]string{}, map[string]bool{}
	for _, o := range s.Objects {
		if o.Type != "trigger" && !hasPages(o) {
			through[aergosql.Fold(o.Name)] = o.SQL
		}
	}
	for todo := []string{query}; len(todo) > 0; todo = todo[1:] {
		for _, t := range aergosql.Split(todo[0]) {
			if name := aergosql.Fold(unquote(todo[0][t.Start:t.End])); !named[name] {
				named[name], todo = true, append(todo, through[name])
			}
		}
	}
	return func(name string) bool {
		return named[aergosql.Fold(name)] || slices.ContainsFunc(s.Virtual, func(v *Virtual) bool { return named[aergosql.Fold(v.Name)] && strings.HasPrefix(name, v.Name+"_") })
	}
}
