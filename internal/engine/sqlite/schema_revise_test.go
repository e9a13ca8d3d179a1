package sqlite

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

func viewRow(name string, value int) SchemaRow {
	return SchemaRow{Type: "view", Name: name, Table: name, SQL: fmt.Sprintf("CREATE VIEW %s AS SELECT %d AS n", name, value)}
}

// revise revises a schema, checks the result, and returns the number of rows that it has written.
func revise(t *testing.T, c *Conn, rows []SchemaRow) int {
	t.Helper()
	before, had, err := c.numberedSchema()
	check(t, err)
	check(t, c.ReviseSchema(func([]SchemaRow) ([]SchemaRow, error) { return rows, nil }))
	after, has, err := c.numberedSchema()
	check(t, err)
	if !slices.Equal(after, rows) {
		t.Fatalf("the schema is %v, want %v", after, rows)
	}

	written := 0
	for i, r := range after {
		if at := slices.Index(before, r); at < 0 || had[at] != has[i] {
			written++
		}
	}
	return written
}

func TestReviseSchemaGivesAnyOrder(t *testing.T) {
	c, random := open(t, "BEGIN"), rand.New(rand.NewPCG(1, 1))
	for range 100 {
		var rows []SchemaRow
		for _, n := range random.Perm(8)[:1+random.IntN(7)] {
			rows = append(rows, viewRow(fmt.Sprint("v", n), random.IntN(2)))
		}
		revise(t, c, rows)
		if got, want := valueIn(t, c, "SELECT n FROM "+rows[0].Name), rows[0].SQL; viewRow(rows[0].Name, int(got.(int64))).SQL != want {
			t.Fatalf("the connection reads %v from %s", got, want)
		}
	}
}

func TestReviseSchemaWritesOnlyWhatMoves(t *testing.T) {
	c := open(t, "BEGIN")
	rows := []SchemaRow{viewRow("first", 0), viewRow("last", 0)}
	revise(t, c, rows)

	renumbered := 0
	for i := range 50 { // each one halves the room before the previous one
		added := viewRow(fmt.Sprint("v", i), i)
		check(t, c.Exec(added.SQL))
		rows = slices.Insert(rows, 1, added)
		if revise(t, c, rows) > 1 {
			renumbered++
		}
	}
	if renumbered != 2 {
		t.Errorf("all rows were written %d times, want 2", renumbered)
	}

	version := valueIn(t, c, "PRAGMA schema_version")
	revise(t, c, rows)
	if valueIn(t, c, "PRAGMA schema_version") != version {
		t.Error("an unchanged schema has a new version")
	}
}
