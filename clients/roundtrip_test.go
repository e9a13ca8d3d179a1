package clients

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
)

// A sample is a value that a client sends to the action put_Table.
type sample struct {
	Table   string `json:"table"`
	Kind    string `json:"kind"`
	Text    string `json:"text"` // as the ledger shows it; the client makes a value of its own language from it
	Refused bool   `json:"refused"`
}

// A valueType has the texts of values of one type: some at its edges, some that it cannot hold, and random ones.
type valueType struct {
	name           string
	edges, refused []string
	draw           func() string
}

func valueTypes(r *rand.Rand) []valueType {
	pick := func(n int, from ...string) (s string) {
		for range n {
			s += from[r.IntN(len(from))]
		}
		return s
	}
	digits := func(n, base int) string { return pick(n, strings.Split("0123456789abcdef"[:base], "")...) }
	number := func(before, after int) string {
		return pick(1, "1", "-1", "9", "-9") + digits(r.IntN(before), 10) + "." + digits(after, 10)
	}
	text := func() string {
		return pick(r.IntN(12), `"`, `\`, "'", "\n", "\x01", "\u2028", "\ufeff", " ", "é", "장", "🍵", "0x", "12345678901234567890")
	}
	moment := func(layout string) func() string {
		return func() string {
			t := time.Date(1+r.IntN(9999), 1, 1+r.IntN(365), 0, 0, r.IntN(86400), r.IntN(1e9), time.UTC)
			return t.Truncate([]time.Duration{time.Second, time.Millisecond, time.Microsecond}[r.IntN(3)]).Format(layout)
		}
	}
	document := func() string { return `{"a": [` + number(20, 3) + `, null]}` }
	return []valueType{
		{"INTEGER", []string{"0", "9007199254740993", "9223372036854775807", "-9223372036854775808"}, []string{"9223372036854775808", "-9223372036854775809"},
			func() string { return fmt.Sprint(int64(r.Uint64()) >> r.IntN(64)) }},
		{"TEXT", []string{"", "0x00ff", `\`}, []string{"a\x00b"}, text},
		{"BLOB", []string{"0x", "0x00"}, nil, func() string { return "0x" + digits(2*r.IntN(300), 16) }},
		{"REAL", []string{"0", "3", "1e+17", "5e-324", "1.7976931348623157e+308"}, []string{"NaN", "Infinity"},
			func() string { return sqlvalue.CellText(math.Ldexp(r.NormFloat64(), (r.IntN(2000)-1000)>>r.IntN(8))) }},
		{"BOOLEAN", nil, nil, func() string { return pick(1, "true", "false") }},
		{"DECIMAL(30,2)", []string{"0.00", "-0.01", strings.Repeat("9", 28) + ".99"}, []string{number(9, 2) + "5", "1e28", "1e-3"}, func() string { return number(28, 2) }},
		{"DECIMAL", []string{strings.Repeat("9", 38)}, []string{number(1, 37) + "1"}, func() string { return number(19, 1+r.IntN(19)) }},
		{"VARCHAR(3)", []string{"🍵🍵🍵"}, []string{"four", "one "}, func() string { return pick(r.IntN(4), "a", "é", "🍵") }},
		{"DATE", []string{"0001-01-01", "9999-12-31"}, nil, moment(time.DateOnly)},
		{"TIME", []string{"00:00:00"}, nil, moment("15:04:05.999999")},
		{"TIMESTAMP", []string{"9999-12-31 23:59:59.999999"}, nil, moment("2006-01-02 15:04:05.999999")},
		{"TIMESTAMP(0)", nil, []string{"2031-05-06 07:08:09.5"}, moment(time.DateTime)},
		{"TIMESTAMPTZ", []string{"1970-01-01 00:00:00+00"}, nil, moment("2006-01-02 15:04:05.999999-07")},
		{"INTERVAL", nil, nil, func() string {
			return fmt.Sprintf("%[1]s%[2]d days %[1]s%[3]s1", pick(1, "", "-"), 2+r.IntN(1e5), moment("15:04:05.00000")())
		}},
		{"UUID", nil, nil, func() string {
			return strings.Join([]string{digits(8, 16), digits(4, 16), digits(4, 16), digits(4, 16), digits(12, 16)}, "-")
		}},
		{"JSON", []string{"null", `{"b":1,  "a":2}`}, nil, document},
		{"JSONB", nil, nil, document},
	}
}

const typeTable = `
CREATE TABLE %[1]s (id INTEGER PRIMARY KEY, v %[2]s);
CREATE ACTION put_%[1]s(:id INTEGER, :v %[2]s DEFAULT NULL) PUBLIC RETURNS (v %[2]s) AS
BEGIN INSERT INTO %[1]s VALUES (:id, :v); EMIT put_%[1]s(v => :v); RETURN :v; END;`

// TestRandomValues sends values of every type through both clients, with a key and with a token. Each comes back equal in
// receipts, events and queries, or is refused before it is signed. Go reads what the ledger has stored.
func TestRandomValues(t *testing.T) {
	for dialect := uint64(1); dialect <= 2; dialect++ {
		types := valueTypes(rand.New(rand.NewPCG(seed.New(t), dialect)))
		if dialect == 1 {
			types = types[:3]
		}
		source, samples := fmt.Sprintf("DIALECT %d;", dialect), []sample{}
		for i, typ := range types {
			table := "t" + strconv.Itoa(i)
			source += fmt.Sprintf(typeTable, table, typ.name)
			kind, _, _ := strings.Cut(typ.name, "(")
			samples = append(samples, sample{table, "NULL", "NULL", false})
			for range 5 {
				samples = append(samples, sample{table, kind, typ.draw(), false})
			}
			for j, text := range append(typ.edges, typ.refused...) {
				samples = append(samples, sample{table, kind, text, j >= len(typ.edges)})
			}
		}
		data, err := json.Marshal(samples)
		check(t, err)
		file := filepath.Join(t.TempDir(), "samples.json")
		check(t, os.WriteFile(file, data, 0o600))

		for program := range languages {
			t.Run(fmt.Sprint(program, " in dialect ", dialect), func(t *testing.T) {
				t.Parallel()
				w := newWorld(t, source)
				play(t, program, "roundtrip", listen(t, w.Repository, w.owner, false, nil), w.keyFile, file)
				for i, s := range samples {
					want := []string{s.Text, s.Text}
					if s.Refused {
						want = nil
					}
					if got := w.texts("SELECT v FROM shop."+s.Table+" WHERE abs(id) = ?1", i+1); !slices.Equal(got, want) {
						t.Errorf("%s: the ledger has %q, want %q", s.Kind, got, want)
					}
				}
			})
		}
	}
}
