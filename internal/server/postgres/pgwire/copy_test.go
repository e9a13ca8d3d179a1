package pgwire_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// The test is not parallel, because it counts the statements that the process compiles.
func TestCopyWithScatteredNulls(t *testing.T) {
	columns := []struct{ typ, text string }{
		{"smallint", "7"}, {"bigint", "0"}, {"text", ""}, {"varchar(5)", "abc"}, {"char(4)", "ab"}, {"bytea", `\\x`}, {"boolean", "f"}, {"real", "1.5"},
		{"float8", "1e300"}, {"numeric(6,2)", "1.005"}, {"numeric", "1.50"}, {"date", "2024-02-29"}, {"time", "24:00"}, {"timestamp(0)", "2024-02-29T10:00:00.6"},
		{"timestamptz", "2024-02-29 10:00+02"}, {"interval", "1 day"}, {"uuid", "A0EEBC999C0B4EF8BB6D6BB9BD380A11"}, {"json", `{"b": 1, "a": 2}`},
		{"jsonb", "null"}, {"int[]", "{1,NULL}"}, {"inet", "10.0.0.1"}, {"mood", "sad"}, {"int DEFAULT 5", "1"},
	}
	tier.Slow(t)
	m := open(t)
	c := m.app()
	definition, full := "id int PRIMARY KEY", "0"
	for i, column := range columns {
		definition += fmt.Sprintf(", c%d %s", i, column.typ)
		full += "\t" + column.text
	}
	m.is(last(c, "CREATE TYPE mood AS ENUM ('ok', 'sad'); CREATE TABLE wide ("+definition+")"), "CREATE TABLE")

	load := func(data string) {
		if _, err := c.PgConn().CopyFrom(ctx, strings.NewReader(data), "COPY wide FROM STDIN"); err != nil {
			t.Fatal(err)
		}
	}
	stored := func(where string) string {
		var out strings.Builder
		if _, err := c.PgConn().CopyTo(ctx, &out, "COPY (SELECT * FROM wide WHERE "+where+" ORDER BY id) TO STDOUT"); err != nil {
			t.Fatal(err)
		}
		return out.String()
	}
	load(full + "\n") // a single batch is a plain INSERT
	shown := strings.Split(strings.TrimSuffix(stored("id = 0"), "\n"), "\t")[1:]

	// loadRows loads so many batches, and returns how many statements that has compiled.
	r, id, want := rand.New(rand.NewPCG(1, 2)), 0, ""
	loadRows := func(batches int) uint64 {
		data := ""
		for range batches * 22 {
			id++
			in, out := []string{fmt.Sprint(id)}, []string{fmt.Sprint(id)}
			for i, column := range columns {
				if r.IntN(3) == 0 {
					in, out = append(in, `\N`), append(out, `\N`)
				} else {
					in, out = append(in, column.text), append(out, shown[i])
				}
			}
			data += strings.Join(in, "\t") + "\n"
			want += strings.Join(out, "\t") + "\n"
		}
		m.is(last(c, "BEGIN"), "BEGIN")
		before := sqlite.Prepared()
		load(data)
		compiled := sqlite.Prepared() - before
		m.is(last(c, "COMMIT"), "COMMIT")
		return compiled
	}

	if few, many := loadRows(4), loadRows(12); many > few {
		t.Errorf("4 batches compile %d statements, and 12 batches %d", few, many)
	}
	if got := stored("id > 0"); got != want {
		t.Errorf("got\n%.2000s\nwant\n%.2000s", got, want)
	}
	m.verify()
}
