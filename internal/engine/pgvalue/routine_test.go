package pgvalue_test

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/testing/pgtest"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
)

// Signed statements have these names. A line may be added, but never changed or removed.
func TestRoutinesKeepTheirNames(t *testing.T) {
	checkFile(t, "testdata/routines.txt", pgvalue.Routines())
}

func TestCharactersNeverChange(t *testing.T) {
	data, err := os.ReadFile("characters.txt")
	if sum := fmt.Sprintf("%x", sha256.Sum256(data)); err != nil || sum != "4a8592d6ea6f24fe87b929ab9fe8f7642f63bbd536433ae1a5a32c20613f58a0" {
		t.Errorf("the table that decides the results of pg_upper and others has changed: %s %v", sum, err)
	}
}

func TestHelpersAndLimits(t *testing.T) {
	e := newEngine(t)
	for sql, want := range map[string]string{
		`pg_rows(pg_collect(column1), pg_collect(column2)) FROM (VALUES (1, x'ff'), (NULL, 'a'))`: `[[1,"ff"],[null,"a"]]`,

		`pg_rows(pg_collect(1)) WHERE 0`:                                `[]`,
		`pg_zip('[[1],[2]]', 1, NULL, 1, '[["a",3]]', 2)`:               `[[1,null,"a",3],[2,null,null,null]]`,
		`pg_row('text int4 text bool[]', 'a', 1, 'b', '{t}')`:           `{"a":1,"b":[true]}`,
		`pg_element('int2vector int4', '4 5', 0)`:                       "4",
		`pg_limit(NULL) || pg_offset(NULL) || pg_one_row(0)`:            "-101",
		`pg_varchar('ab  ', 3)`:                                         "ab ",
		`pg_varchar('abcd', 3)`:                                         "ERROR 22001",
		`pg_assign('text[] varchar(1)[]', '{ab}')`:                      "ERROR 22001",
		`pg_one_row(2)`:                                                 "ERROR 21000",
		`pg_limit(-1)`:                                                  "ERROR 2201W",
		`pg_offset(-1)`:                                                 "ERROR 2201X",
		`pg_session(1)`:                                                 refused,
		`pg_repeat('abc', 2147483647)`:                                  refused,
		`pg_lpad('', 2147483647)`:                                       refused,
		`pg_replace(pg_repeat('a', 99999), 'a', pg_repeat('b', 99999))`: refused,
		`pg_match(pg_repeat('a', 999999), '(a{200}){5}b')`:              refused,
		`pg_match('aa', '(a)\1')`:                                       refused,
		`pg_regexp_match('abc', '(a|ab)(c|bc)')`:                        refused,
		`pg_numeric_power(9, 99999999)`:                                 refused,
		`pg_cast('text float8', 'NaN')`:                                 refused,
		`pg_cast('text int4[]', '{{1}}')`:                               refused,
		`pg_cast('text timestamptz', '2026-01-01 10:00 Asia/Seoul')`:    refused,
		`DATE '9999-12-31' + 1`:                                         refused,
	} {
		values, _, err := e.query("SELECT "+sql, false)
		if got := show(pgvalue.Text.Plain(), "", err, values...); got != want {
			t.Errorf("%s gives %.80s, not %s", sql, got, want)
		}
	}
}

func TestOriginal(t *testing.T) {
	for sql, want := range map[string]string{
		`pg_int4(a + pg_int4(b)) > '1.5'::DECIMAL(3,1)`:    `(a + (b)::integer) > '1.5'::numeric(3, 1)`,
		`pg_like(pg_lower("pg_a"), 'pg_b(%') OR b = x'00'`: `(lower("pg_a") ~~ 'pg_b(%') OR b = '\x00'::bytea`,
		`pg_cast('text shop/Mood:a', m)::TEXT`:             `(m)::shop."Mood"`,
		`pg_order('shop/mood:a', m)`:                       `(m)::shop.mood`,
		`extract('year', pg_timezone('UTC', now()))`:       `EXTRACT('year' FROM timezone('UTC', now()))`,
	} {
		if got := pgvalue.Original(sql); got != want {
			t.Errorf("%s gives %s, not %s", sql, got, want)
		}
	}
}

// SQL that no translator has written can pass anything. A routine must not panic then, and its error has a SQLSTATE.
func TestRoutinesTakeAnyArguments(t *testing.T) {
	e, d, types := newEngine(t), drawer{pgtest.Drawer{Rand: rand.New(rand.NewPCG(seed.New(t), 0))}}, pgvalue.Types()
	values := []any{nil, int64(0), int64(1), int64(-3), 0.5, math.Inf(1), "", "1", "a", "{1,NULL}", "{}", `[1]`, `{"a": 1}`, "2026-01-01", "1 day", []byte{1, 2, 1, 4}, []byte{2, 9}}
	rounds := 20
	if allJudges() {
		rounds = 500
	}
	for _, line := range slices.Repeat(pgvalue.Routines(), rounds) {
		var name string
		var count int
		fmt.Sscan(line, &name, &count)
		args, signature := []any{name}, []pgvalue.Sized{}
		for range count + d.IntN(4)/3 {
			args, signature = append(args, pick(d, values...)), append(signature, d.sized(pick(d, types...)))
		}
		if count > 0 && (strings.Contains(line, "any") || strings.Contains(line, "bpchar")) {
			args[1] = pgvalue.Signature(signature[d.IntN(count):])
		}
		st, _, err := e.Prepare("SELECT " + pgvalue.Dispatcher + "(?" + strings.Repeat(", ?", len(args)-1) + ")")
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(st.Run(args...), st.Finalize()); err != nil && pgvalue.StateOf(err) == "" {
			t.Errorf("%#v: %v", args, err)
		}
	}
}

// FuzzInput checks that a value which was read survives both formats.
func FuzzInput(f *testing.F) {
	types := slices.DeleteFunc(pgvalue.Types(), func(t *pgvalue.Type) bool { return t.Category == pgvalue.Pseudo })
	d := drawer{pgtest.Drawer{Rand: rand.New(rand.NewPCG(1, 0))}}
	for i, t := range types {
		text := d.input(t)
		f.Add(uint8(i), false, []byte(text))
		if cell, err := t.Plain().Input(text, ""); err == nil {
			data, _ := t.Plain().Send(cell)
			f.Add(uint8(i), true, data)
		}
	}
	f.Fuzz(func(t *testing.T, which uint8, isBinary bool, data []byte) {
		typ := types[int(which)%len(types)].Plain()
		cell, err := typ.Input(string(data), "")
		if isBinary {
			cell, err = typ.Receive(data)
		}
		if pgvalue.StateOf(err) != "" {
			return
		}
		text, err1 := typ.Output(cell, "")
		read, err2 := typ.Input(text, "")
		sent, err3 := typ.Send(read)
		received, err4 := typ.Receive(sent)
		if got := show(typ, "", cmp.Or(err, err1, err2, err3, err4), received); got != text && got != refused {
			t.Errorf("the %s %q comes back as %q", typ, text, got)
		}
	})
}

// FuzzPatterns gives two texts to each parser of patterns, formats and signatures.
func FuzzPatterns(f *testing.F) {
	for _, pattern := range []string{`(a|b)+[^\d-]{1,2}?$`, `%a\_`, `%1$-3s`, "FM9,990.09MI", "DD Mon YYYY", "text numeric(3,1)[]", "text a/b:c", "pg_int4(pg_any('', a, b))::TEXT"} {
		f.Add("05 Dec 2000", pattern)
	}
	e := newEngine(f)
	f.Fuzz(func(t *testing.T, text, pattern string) {
		pgvalue.Original(pattern)
		for _, sql := range []string{"pg_regexp_replace(?1, ?2, ?1, 'gi')", "pg_regexp_split_to_array(?1, ?2)", "pg_match(?1, pg_similar_to_escape(?2))",
			"pg_ilike(?1, ?2)", "pg_format('text text', ?2, ?1)", "pg_to_char(length(?1) - 9.5, ?2)", "pg_to_timestamp(?1, ?2)", "pg_cast(?2, ?1)"} {
			if _, _, err := e.query("SELECT "+sql, false, text, pattern); err != nil && pgvalue.StateOf(err) == "" {
				t.Errorf("%s: %v", sql, err)
			}
		}
	})
}

func BenchmarkRow(b *testing.B) {
	e := newEngine(b)
	for _, sql := range []string{"n + 1", "pg_int4(n + 1)", "pg_ilike('Customer ' || n, '%mer 1%')", "pg_jsonb_field_text(json_object('a', n), 'a')", "pg_power(n, 0.5)"} {
		b.Run(sql, func(b *testing.B) {
			if _, _, err := e.query("WITH t(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM t LIMIT ?) SELECT count("+sql+") FROM t", false, int64(b.N)); err != nil {
				b.Fatal(err)
			}
		})
	}
}
