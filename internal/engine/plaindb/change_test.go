package plaindb

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
)

// A receipt names the first row that fails, so Change must fail for the same rows as the plain way does.
func TestUpdatesFailLikeInsertions(t *testing.T) {
	r := rand.New(rand.NewPCG(seed.New(t), 0))
	cells := []any{nil, int64(1), 1.0, int64(2), int64(3), int64(4), "a", "A", []byte("a")}
	for _, declaration := range []string{
		"(k INTEGER PRIMARY KEY, a NOT NULL ON CONFLICT IGNORE, b CHECK (b IS NOT 3))",
		"(k INTEGER PRIMARY KEY, a UNIQUE ON CONFLICT REPLACE, b CHECK (b IS NOT 3))",
		"(k INT PRIMARY KEY, a TEXT COLLATE NOCASE, b UNIQUE) WITHOUT ROWID",
		"(k INTEGER PRIMARY KEY, a INT, b ANY) STRICT",
	} {
		s, err := Parse("app", Empty+"CREATE TABLE t "+declaration+";\nCREATE INDEX i ON t (a);\n")
		check(t, err)
		table := s.Tables[0]
		fast, plain := emptyWriter(t, s), emptyWriter(t, s)

		present := map[string][]byte{}
		for range 150 {
			var changes []rowset.Change
			keys := r.Perm(6)[:1+r.IntN(3)]
			for _, k := range keys {
				key := wire.AppendKeyInt(table.Prefix, int64(k))
				values, err := table.Layout.Cells(present[string(key)])
				check(t, err)
				if values == nil {
					values = []any{cells[r.IntN(len(cells))], nil}
				}
				values[r.IntN(2)] = cells[r.IntN(len(cells))]
				c := rowset.Change{Key: key, Old: present[string(key)]}
				c.New, err = table.Layout.AppendValue(nil, values)
				check(t, err)

				switch kind := r.IntN(10); {
				case kind == 0:
					c.New = nil
				case kind < 3 && len(keys) == 1: // the caller does not know the old value
					c.Old, err = table.Layout.AppendValue(nil, []any{values[0], "unknown"})
					check(t, err)
				}
				changes = append(changes, c)
			}

			got := failuresOf(t, changes, func(each Changes) error { return fast.Change(table, each) })
			want := failuresOf(t, changes, func(each Changes) error { return plain.change(table, each, false) })
			present = rowsIn(t, plain.conn, table)
			if rows := rowsIn(t, fast.conn, table); !slices.Equal(got, want) || fmt.Sprint(rows) != fmt.Sprint(present) {
				t.Fatalf("%s, %v:\n got %q %v\nwant %q %v", declaration, changes, got, rows, want, present)
			}
		}
		if len(fast.updates) == 0 {
			t.Errorf("%s: no row was updated in place", declaration)
		}
	}
}

func emptyWriter(t *testing.T, s *Schema) *Writer {
	conn := inMemory(t)
	w, err := NewWriter(conn)
	check(t, err)
	check(t, conn.Exec("BEGIN"))
	_, err = w.Alter(&Schema{}, s)
	check(t, err)
	return w
}

// failuresOf applies changes as the engine does: it notes the error of a row, and goes on.
func failuresOf(t *testing.T, changes []rowset.Change, apply func(Changes) error) (failures []string) {
	check(t, apply(func(fn func(key, old, new []byte) error) error {
		for _, c := range changes {
			if err := fn(c.Key, c.Old, c.New); err != nil {
				failures = append(failures, fmt.Sprintf("%x: %v", c.Key, err))
			}
		}
		return nil
	}))
	return failures
}

func rowsIn(t *testing.T, conn *sqlite.Conn, table *Table) map[string][]byte {
	rows, r := map[string][]byte{}, rowReader{Table: table}
	check(t, conn.Each("SELECT "+table.stored()+table.from(), func(row *sqlite.Stmt) error {
		err := r.read(row)
		rows[string(r.key)] = slices.Clone(r.value)
		return err
	}))
	return rows
}
