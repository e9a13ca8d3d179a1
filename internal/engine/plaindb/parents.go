package plaindb

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// Parent is a foreign key.
type Parent struct {
	Table    *Table
	From, To []int // places in the columns of the two tables
	Cascades bool  // it has ON DELETE CASCADE
}

// readParents reads the foreign keys of a table, without those whose table or columns are missing.
func (s *Schema) readParents(conn *sqlite.Conn, t *Table) error {
	err := conn.Each("PRAGMA foreign_key_list("+quote(t.Name)+")", func(row *sqlite.Stmt) error {
		n := int(row.ColumnInt64(1))
		if n == 0 {
			t.Parents = append(t.Parents, Parent{Table: cmp.Or(s.Table(row.ColumnText(2)), &Table{}), Cascades: row.ColumnText(6) == "CASCADE"})
		}
		p := &t.Parents[len(t.Parents)-1]
		to := p.Table.column(row.ColumnText(4))
		if row.ColumnType(4) == sqlite.Null && n < len(p.Table.primary) {
			to = p.Table.primary[n]
		}
		p.From, p.To = append(p.From, t.column(row.ColumnText(3))), append(p.To, to)
		return nil
	})
	t.Parents = slices.DeleteFunc(t.Parents, func(p Parent) bool { return slices.Contains(p.To, -1) })
	return err
}

// Orphans finds the rows of a version that break a foreign key. SQLite allows them unless the application forbids it.
type Orphans struct {
	Of Version

	found map[*Parent]map[string]bool // state keys
}

// Has reports whether a row refers to one that the version lacks.
func (o *Orphans) Has(table string, key []byte) (bool, error) {
	t := o.Of.Table(table)
	if t == nil || len(t.Parents) == 0 {
		return false, nil
	}
	value, found, err1 := o.Of.Rows.Get(key)
	keyCells, err2 := wire.DecodeKey(key[len(t.Prefix):])
	cells, err3 := t.Layout.Cells(value)
	if err := cmp.Or(err1, err2, err3); err != nil || !found {
		return false, err
	}
	row, places := make([]any, len(t.Columns)), slices.Concat(t.Key, t.Values)
	for i, cell := range slices.Concat(keyCells, cells) {
		row[places[i]] = cell
	}
	for i, p := range t.Parents {
		if slices.ContainsFunc(p.From, func(i int) bool { return row[i] == nil && !t.Columns[i].Generated }) {
			continue
		}
		if parent, err := wire.AppendKey(p.Table.Prefix, slicesx.Map(p.From, func(i int) any { return row[i] })...); err == nil && slices.Equal(p.To, p.Table.Key) {
			if _, has, err := o.Of.Rows.Hash(parent); err != nil {
				return false, err
			} else if has {
				continue
			}
		}
		if all, err := o.search(t, &t.Parents[i]); err != nil || all[string(key)] {
			return true, err
		}
	}
	return false, nil
}

// search lets SQLite find the orphans of a foreign key, because a parent may match by its collation or affinity, or by other columns than its key.
func (o *Orphans) search(t *Table, p *Parent) (map[string]bool, error) {
	if o.found == nil {
		o.found = map[*Parent]map[string]bool{}
	} else if o.found[p] != nil {
		return o.found[p], nil
	}
	conn, _, err := o.Of.Excerpt(t.from() + p.Table.from())
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	keys, r := map[string]bool{}, rowReader{Table: t}
	o.found[p] = keys
	return keys, conn.Each("SELECT "+t.list(t.Key, "", ",")+t.orphansOf(*p), func(row *sqlite.Stmt) error {
		err := r.readKey(row.Column)
		keys[string(r.key)] = true
		return err
	})
}

// orphansOf returns the clauses of a query that select the rows which break a foreign key.
func (t *Table) orphansOf(p Parent) string {
	var match []string
	for i, from := range p.From { // the plus lets the parent's affinity decide
		match = append(match, fmt.Sprintf("parent.%s = +child.%s", quote(p.Table.Columns[p.To[i]].Name), quote(t.Columns[from].Name)))
	}
	return fmt.Sprintf("%s AS child WHERE %s AND NOT EXISTS (SELECT 1%s AS parent WHERE %s)",
		t.from(), t.list(p.From, " IS NOT NULL", " AND "), p.Table.from(), strings.Join(match, " AND "))
}
