package sqlcontract

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// A modelTable is what a table must hold: integers or NULL, by key and by the number of the column.
type modelTable struct {
	name    string
	columns []*modelColumn
	rows    map[int]map[*modelColumn]any
}

type modelColumn struct {
	name  string
	value any // its DEFAULT
}

// Random schema changes and writes, with few names so that names are used again. The working tree, the state and a model must agree, and
// a tree that is built anew for each block must give the same blocks.
func TestRandomSchemaChanges(t *testing.T) {
	random := rand.New(rand.NewPCG(seed.New(t), 2))
	for range tier.Rounds(1, 3) {
		w := newAlterWorld(t, "DIALECT 2; CREATE TABLE anchor (id INTEGER PRIMARY KEY);")
		var tables []*modelTable
		for range 25 {
			var statements []string
			for range 1 + random.IntN(3) {
				statements = append(statements, randomChange(random, &tables))
			}
			w.alter(statements...)
			for _, table := range tables {
				w.write(table.randomWrite(random))
				w.shows("SELECT * FROM "+table.name+" ORDER BY id", table.lines()...)
			}
		}
		w.replay("", func(int) bool { return true })
		w.close()
	}
}

func randomChange(random *rand.Rand, tables *[]*modelTable) string {
	name := fmt.Sprint("t", random.IntN(3))
	at := slices.IndexFunc(*tables, func(t *modelTable) bool { return t.name == name })
	if at < 0 && (len(*tables) == 0 || random.IntN(2) == 0) {
		*tables = append(*tables, &modelTable{name: name, rows: map[int]map[*modelColumn]any{}})
		return "CREATE TABLE crm." + name + " (id INTEGER PRIMARY KEY)"
	}
	if at < 0 {
		t := (*tables)[0]
		defer func() { t.name = name }()
		return "ALTER TABLE " + t.name + " RENAME TO " + name
	}
	if random.IntN(20) == 0 {
		*tables = slices.Delete(*tables, at, at+1)
		return "DROP TABLE " + name
	}
	return "ALTER TABLE " + name + " " + (*tables)[at].randomAction(random)
}

func (t *modelTable) randomAction(random *rand.Rand) string {
	name, value := fmt.Sprint("c", random.IntN(3)), []any{nil, 0, 1}[random.IntN(3)]
	at := slices.IndexFunc(t.columns, func(c *modelColumn) bool { return c.name == name })
	if at < 0 && (len(t.columns) == 0 || random.IntN(3) > 0) {
		c := &modelColumn{name, value}
		t.columns = append(t.columns, c)
		for _, row := range t.rows {
			row[c] = value
		}
		return "ADD " + name + " INTEGER DEFAULT " + modelLiteral(value)
	}
	if at < 0 {
		defer func() { t.columns[0].name = name }()
		return "RENAME " + t.columns[0].name + " TO " + name
	}
	switch c := t.columns[at]; random.IntN(5) {
	case 0, 1:
		t.columns = slices.Delete(t.columns, at, at+1)
		return "DROP " + name
	case 2:
		c.value = value
		return "ALTER " + name + " SET DEFAULT " + modelLiteral(value)
	case 3:
		for _, row := range t.rows {
			if n, ok := row[c].(int); ok {
				row[c] = n + 1
			}
		}
		return "ALTER " + name + " TYPE INTEGER USING " + name + " + 1"
	}
	return "ADD UNIQUE (" + name + ", id)"
}

func (t *modelTable) randomWrite(random *rand.Rand) string {
	id := random.IntN(6)
	row := t.rows[id]
	switch {
	case row == nil:
		t.rows[id] = map[*modelColumn]any{}
		for _, c := range t.columns {
			t.rows[id][c] = c.value
		}
		return fmt.Sprintf("INSERT INTO %s (id) VALUES (%d)", t.name, id)
	case len(t.columns) == 0 || random.IntN(4) == 0:
		delete(t.rows, id)
		return fmt.Sprintf("DELETE FROM %s WHERE id = %d", t.name, id)
	}
	c := t.columns[random.IntN(len(t.columns))]
	row[c] = []any{nil, 0, 1, 2}[random.IntN(4)]
	return fmt.Sprintf("UPDATE %s SET %s = %s WHERE id = %d", t.name, c.name, modelLiteral(row[c]), id)
}

func (t *modelTable) lines() (lines []string) {
	for _, id := range slices.Sorted(maps.Keys(t.rows)) {
		cells := []any{id}
		for _, c := range t.columns {
			cells = append(cells, t.rows[id][c])
		}
		lines = append(lines, strings.TrimSpace(fmt.Sprintln(cells...)))
	}
	return lines
}

func modelLiteral(v any) string {
	if v == nil {
		return "NULL"
	}
	return fmt.Sprint(v)
}
