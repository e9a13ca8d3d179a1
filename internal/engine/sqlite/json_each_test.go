package sqlite

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	sqlite3 "modernc.org/sqlite/lib"
)

func randomJSON(r *rand.Rand, depth int) string {
	if depth == 0 {
		return []string{"1", "null", `"[2]"`, `"ä\n"`, "[]", "{}", `"` + strings.Repeat("x", r.IntN(2)*r.IntN(maxKeptJSON)) + `"`}[r.IntN(7)]
	}
	items := make([]string, 1+r.IntN(4))
	for i := range items {
		items[i] = randomJSON(r, r.IntN(depth))
	}
	return "[" + strings.Join(items, ", ") + "]"
}

func TestJSONEachGivesWhatSQLiteDoes(t *testing.T) {
	wrapped, plain := open(t), open(t)
	name, err := plain.newString("json_each")
	check(t, err)
	defer plain.free(name)
	sqlite3.Xsqlite3_create_module(plain.tls, plain.db, name, 0, 0) // the next use registers SQLite's own

	// result has the rows of a query, and its number of steps.
	result := func(c *Conn, sql, document string) (lines []string) {
		s := prepare(t, c, sql)
		check(t, s.Bind(1, document))
		for {
			row, err := s.Step()
			if !row {
				return append(lines, fmt.Sprint(s.Steps(false), err))
			}
			lines = append(lines, fmt.Sprintf("%#v", s.Row()))
		}
	}

	r := rand.New(rand.NewPCG(1, 2))
	for range 40 {
		document := randomJSON(r, 4)
		for _, sql := range []string{
			"SELECT value, json_array(value), typeof(value), value, key FROM json_each(?1)",
			"SELECT value ->> 0, value ->> 1, value -> 2 FROM json_each(jsonb(?1)) WHERE type = 'array'",
			"SELECT a.value, b.value, json_array(a.value, b.value, b.value) FROM json_each(?1) a, json_each(a.value) b WHERE a.type = 'array'",
			"SELECT (SELECT value || value FROM json_each(a.value) LIMIT 1) FROM json_each(?1) a WHERE a.type = 'array'",
			"SELECT a.value, b.value, b.value FROM json_each(?1) a LEFT JOIN json_each(?1) b ON b.value > a.value",
		} {
			if got, want := result(wrapped, sql, document), result(plain, sql, document); !slices.Equal(got, want) {
				t.Fatalf("%s\nof %.200s\ngives %.300q\nwant %.300q", sql, document, got, want)
			}
		}
	}
	if wrapped.json.text == nil || plain.json.text != nil {
		t.Errorf("the connections have kept %d and %d bytes", len(wrapped.json.text), len(plain.json.text))
	}
}
