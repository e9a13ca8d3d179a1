package plaindb

import (
	"bytes"
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/affinity"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// A Comparison finds what has changed in a SQLite database since a stored version. Its connection must stay in one transaction.
type Comparison struct {
	Old Version
	New *Schema

	// IsTyped tells that somebody has edited table files, and no statement has computed the new values.
	IsTyped bool
	// Deleted is nil unless the changes may bring back deleted rows.
	Deleted claims.DeletedRows
	// Lookups may be nil. It must belong to the connection.
	Lookups *Lookups

	conn    *sqlite.Conn
	written *Written    // nil: anything may have changed
	stored  *prolly.Map // the rows of New, if two versions are compared and there is no connection

	// These are only for CompareFile.
	survey *survey
	found  *findings // not nil if the connection must no longer be used
}

// Compiler is Parse, perhaps with a cache.
type Compiler func(name, source string) (*Schema, error)

// Compare reads the schema of a database. written limits the comparison to what statements have written, and may be nil.
func Compare(conn *sqlite.Conn, old Version, written *Written, compile Compiler) (*Comparison, error) {
	c := &Comparison{Old: old, New: old.Schema, conn: conn, written: written}
	if written != nil && !written.schema && len(written.whole) == 0 {
		return c, nil
	}
	if err := c.readSchema(compile); err != nil {
		return nil, err
	}
	return c, nil
}

// readSchema sets New. A table gets the rowid as its key if a row has a primary key that no state key can hold.
func (c *Comparison) readSchema(compile Compiler) error {
	stored := c.Old.Schema
	if c.Old.Source == "" && c.written == nil {
		stored = nil
	}
	d, err := definitionOf(c.conn, stored)
	if err != nil {
		return err
	}
	if stored != nil && c.survey != nil && c.survey.OmitsNewStatistics {
		d.Objects = slices.DeleteFunc(d.Objects, func(o sqlite.SchemaRow) bool { return isStatistics(o.Name) && stored.Table(o.Name) == nil })
	}
	if stored != nil && d.isReordered(stored.definition) {
		d.Objects = stored.Objects
	}

	for again := true; again; {
		if c.New, err = compile(c.Old.Name, d.text()); err != nil {
			return err
		}
		if c.survey != nil {
			if err := c.narrowAll(); err != nil {
				return err
			}
		}

		again = false
		for _, t := range c.New.Tables {
			if _, isNarrowed := c.changedKeys(t); isNarrowed || !t.HasRowidValue() || !c.readsAll(t) {
				continue
			}
			unfit, err := c.hasUnfitKey(t)
			if err != nil {
				return err
			}
			if unfit {
				again, d.byRowid[aergosql.Fold(t.Name)] = true, true
			}
		}
	}
	return nil
}

// changedKeys returns the state keys of all rows of a table that differ, if the pages of the file have shown them.
func (c *Comparison) changedKeys(t *Table) (keys [][]byte, areKnown bool) {
	if c.survey == nil {
		return nil, false
	}
	keys, areKnown = c.survey.changed[t]
	return keys, areKnown
}

// hasUnfitKey reports whether the primary key of a row cannot be a state key.
func (c *Comparison) hasUnfitKey(t *Table) (unfit bool, err error) {
	// Escaping at most doubles the bytes.
	suspect := slicesx.Map(t.Key, func(i int) string { return "2 * octet_length(" + quote(t.Columns[i].Name) + ") + 9" })
	r := rowReader{Table: t}
	err = c.conn.Each(fmt.Sprintf("SELECT %s%s WHERE coalesce(%s > %d, 1)", t.list(t.Key, "", ","), t.from(), strings.Join(suspect, " + "), wire.MaxKey-len(t.Prefix)), func(row *sqlite.Stmt) error {
		unfit = unfit || r.readKey(row.Column) != nil
		return nil
	})
	return unfit, err
}

// readsAll reports whether any row of a table may have changed.
func (c *Comparison) readsAll(t *Table) bool {
	old := c.Old.Table(t.Name)
	return c.written == nil || c.written.whole[aergosql.Fold(t.Name)] || old == nil || old.sql != t.sql || c.written.schema && isStatistics(t.Name)
}

// RowChange is a changed row. Its bytes are valid until the function that gets it returns.
type RowChange struct {
	rowset.Change
	Was, Is *Table // the table in both versions; nil where it is missing
}

// Table returns the newest version of the row's table.
func (r RowChange) Table() *Table { return cmp.Or(r.Is, r.Was) }

// Each calls fn for each row that differs. If the layout of a table has changed, all its rows do.
func (c *Comparison) Each(fn func(RowChange) error) error {
	if c.stored != nil {
		return c.eachStored(fn)
	}
	if c.found != nil {
		return eachOf(c.found.rows, fn)
	}
	if c.survey != nil && c.survey.kept != nil {
		return eachOf(c.survey.kept, fn)
	}
	stale, err := c.Old.staleTables()
	if err != nil {
		return err
	}

	changed := c.New.Source != c.Old.Source
	emit := func(r RowChange) error {
		changed = true
		return fn(r)
	}
	for _, t := range c.Old.Tables {
		if c.New.Table(t.Name) != nil {
			continue
		}
		err := c.Old.scan(t, func(key, value []byte) error { return emit(RowChange{rowset.Change{Key: key, Old: value}, t, nil}) })
		if err != nil {
			return err
		}
	}
	for _, t := range c.New.Tables {
		if stale[t.Name] {
			continue
		}
		if err := c.eachIn(t, emit); err != nil {
			return err
		}
	}
	for _, t := range c.New.Tables {
		if !stale[t.Name] || !changed { // a rebuilt index alone is no change
			continue
		}
		if err := c.eachRebuilt(t, emit); err != nil {
			return err
		}
	}
	return nil
}

func eachOf(changes []RowChange, fn func(RowChange) error) error {
	for _, r := range changes {
		if err := fn(r); err != nil {
			return err
		}
	}
	return nil
}

// eachIn is Each for one table of the database.
func (c *Comparison) eachIn(t *Table, fn func(RowChange) error) (err error) {
	var sum changeSum
	emit := c.changesOf(t, func(r RowChange) error {
		if c.survey != nil && !bytes.Equal(r.Old, r.New) {
			sum.add(r.Key, r.New)
		}
		return fn(r)
	})

	keys, areKnown := c.changedKeys(t)
	switch {
	case t.Name == sequenceTable:
		err = c.compareSequences(t, emit)
	case areKnown && len(keys) == 0:
	case areKnown:
		err = c.compareKeys(t, slices.Values(keys), emit)
	case c.readsAll(t):
		err = c.compareAll(t, emit)
	case c.written.rows[t.Name] != nil:
		err = c.compareKeys(t, c.written.rows[t.Name].keys(), emit)
	}
	if err == nil && c.survey != nil {
		c.survey.changeSums[t] = sum
	}
	return err
}

// eachRebuilt is eachIn for a table of an index that was rebuilt. Written does not know of that.
func (c *Comparison) eachRebuilt(t *Table, fn func(RowChange) error) error {
	if c.written == nil {
		return c.eachIn(t, fn)
	}
	return c.compareAll(t, c.changesOf(t, fn))
}

// changesOf returns a function that gives those rows of a table to fn that differ.
func (c *Comparison) changesOf(is *Table, fn func(RowChange) error) func(key, old, new []byte) error {
	was := c.Old.Table(is.Name)
	relaid := was != nil && was != is && !is.Layout.Extends(was.Layout)
	return func(key, old, new []byte) error {
		if hash, erased := wire.ErasedHash(old); !relaid && (bytes.Equal(old, new) || erased && hash == prolly.HashValue(new)) {
			return nil
		}
		return fn(RowChange{rowset.Change{Key: key, Old: old, New: new}, was, is})
	}
}

// rowReader encodes the rows of a table, into the same memory each time.
type rowReader struct {
	*Table
	key, value []byte
	cells      []any
	inOrder    bool // SQLite sorts the key as the state map does
}

// sortsAlike reports whether a cell has the same place among all such cells in SQLite and in state keys.
func sortsAlike(cell any) bool {
	_, isReal := cell.(float64)
	text, _ := cell.(string)
	return !isReal && !strings.HasPrefix(text, affinity.Escape)
}

func keySortsAlike(key []byte) bool {
	cells, _ := wire.DecodeKey(key) // the first two name the database and the table
	return !slices.ContainsFunc(cells[2:], func(cell any) bool { return !sortsAlike(cell) })
}

// readKey encodes the first values of a row as its key.
func (r *rowReader) readKey(value func(int) any) (err error) {
	r.key, r.inOrder = append(r.key[:0], r.Prefix...), true
	for i := range r.Key {
		cell := affinity.ToCell(value(i))
		r.inOrder = r.inOrder && sortsAlike(cell)
		if r.key, err = wire.AppendKey(r.key, cell); err != nil {
			return unsupported("", "a row of table %q cannot be stored in a ledger, because its %v", r.Name, err)
		}
	}
	return nil
}

// read encodes a row with the columns of Table.stored.
func (r *rowReader) read(row *sqlite.Stmt) (err error) {
	if err := r.readKey(row.Column); err != nil {
		return err
	}
	r.cells = r.cells[:0]
	for i := range r.Values {
		r.cells = append(r.cells, affinity.ToCell(row.Column(len(r.Key)+i)))
	}
	if r.value, err = r.Layout.AppendValue(r.value[:0], r.cells); len(r.value) > rowset.MaxRow {
		return unsupported("Keep such a value in a file: aergo put FILE PATH", "row %.60q of table %q has %d bytes, and a row can have at most %d MiB", fmt.Sprint(row.Column(0)), r.Name, len(r.value), rowset.MaxRow>>20)
	}
	return err
}

// compareAll walks through the rows of a table and the stored ones together.
func (c *Comparison) compareAll(t *Table, emit func(key, old, new []byte) error) error {
	rows := c.Old.readAhead(t)
	defer rows.close()
	stored, err := rows.next()
	if err != nil {
		return err
	}
	apart := map[string][2][]byte{} // the old and new values of the keys that do not sort alike
	// pass gives the stored rows before a key as deleted, and returns the value of the key. nil passes all.
	pass := func(key []byte) (old []byte, err error) {
		for err == nil && stored.Key != nil && old == nil && (key == nil || bytes.Compare(stored.Key, key) <= 0) {
			if bytes.Equal(stored.Key, key) {
				old = stored.Old
			} else if !keySortsAlike(stored.Key) {
				apart[string(stored.Key)] = [2][]byte{stored.Old, apart[string(stored.Key)][1]}
			} else if err := emit(stored.Key, stored.Old, nil); err != nil {
				return nil, err
			}
			stored, err = rows.next()
		}
		return old, err
	}
	r := rowReader{Table: t}
	var last []byte
	err = c.conn.Each("SELECT "+t.stored()+t.from()+" ORDER BY "+t.list(t.Key, " COLLATE BINARY", ","), func(row *sqlite.Stmt) error {
		if err := r.read(row); err != nil || !r.inOrder {
			apart[string(r.key)] = [2][]byte{apart[string(r.key)][0], bytes.Clone(r.value)}
			return err
		}
		if bytes.Compare(last, r.key) >= 0 {
			return unsupported("Check the file: PRAGMA integrity_check", "table %q is damaged: its keys are not in order", t.Name)
		}
		last = append(last[:0], r.key...)
		old, err := pass(r.key)
		if err != nil {
			return err
		}
		return emit(r.key, old, r.value)
	})
	if err == nil {
		_, err = pass(nil)
	}
	for _, key := range slices.Sorted(maps.Keys(apart)) {
		if err == nil {
			err = emit([]byte(key), apart[key][0], apart[key][1])
		}
	}
	return err
}

// compareKeys looks up some rows of a table in the database and in the old version.
func (c *Comparison) compareKeys(t *Table, keys iter.Seq[[]byte], emit func(key, old, new []byte) error) error {
	return c.eachRowOf(t, keys, func(key, new []byte) error {
		old, err := c.Old.value(key)
		if err != nil {
			return err
		}
		return emit(key, old, new)
	})
}

// eachRowOf calls fn with the value that the database has for each of some state keys, or with nil.
func (c *Comparison) eachRowOf(t *Table, keys iter.Seq[[]byte], fn func(key, value []byte) error) (err error) {
	sql := "SELECT " + t.stored() + t.from() + t.whereKey()
	st, err := c.Lookups.take(c.conn, sql)
	if err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, c.Lookups.giveBack(sql, st)) }()

	r := rowReader{Table: t}
	for key := range keys {
		value, err := r.lookUp(st, key)
		if err != nil {
			return err
		}
		if err := st.Reset(); err != nil {
			return err
		}
		if err := fn(key, value); err != nil {
			return err
		}
	}
	return nil
}

// lookUp runs a statement that selects the columns of Table.stored by whereKey. It returns the value of the row, or nil.
func (r *rowReader) lookUp(st *sqlite.Stmt, key []byte) ([]byte, error) {
	if err := r.bindKey(st, key); err != nil {
		return nil, err
	}
	found, err := st.Step()
	if err != nil || !found {
		return nil, err
	}
	if err := r.read(st); err != nil || !bytes.Equal(r.key, key) {
		return nil, err
	}
	return r.value, nil
}
