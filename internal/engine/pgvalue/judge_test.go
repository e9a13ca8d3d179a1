package pgvalue_test

import (
	"cmp"
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/testing/pgtest"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
)

const refused = "ERROR 0A000"

// noSchema has no tables and no routines.
type noSchema struct{}

func (noSchema) Table(_, _, _ string) *sqltype.Table  { return nil }
func (noSchema) Routine(_, _ string) *sqltype.Routine { return nil }

// engine runs SQL of dialect 2.
type engine struct{ *sqlite.Conn }

func newEngine(t testing.TB) engine {
	conn, err := sqlite.Open(":memory:", sqlite.Options{})
	if err == nil {
		t.Cleanup(func() { conn.Close() })
		err = errors.Join(sqlvalue.Register(conn), pgvalue.Register(conn, nil))
	}
	if err != nil {
		t.Fatal(err)
	}
	return engine{conn}
}

// query returns the first column, and the kind that the binder gives it. A write binds as if it were replayed.
func (e engine) query(sql string, write bool, args ...any) (values []any, kind sqlvalue.Kind, err error) {
	bound, err := sqltype.Bind(sql, sqltype.Env{Schema: noSchema{}, Replayed: write, Once: write})
	if err != nil {
		return nil, kind, err
	}
	st, _, err := e.Prepare(bound.SQL)
	if err != nil {
		return nil, kind, err
	}
	defer st.Finalize()
	err = st.BindAll(args...)
	for more := err == nil; more; {
		if more, err = st.Step(); more {
			values = append(values, st.Column(0))
		}
	}
	return values, bound.Columns[0].Type.Kind(), err
}

// judge compares results with those of PostgreSQL.
type judge struct {
	*testing.T
	drawer
	engine
	server *pgconn.PgConn
	types  []*pgvalue.Type // that have values
	rounds int

	same, refusals, neighbours map[string]int // by subject
	reported                   map[string]bool
}

func allJudges() bool { return os.Getenv("AERGO_REQUIRE_ALL_JUDGES") != "" }

func newJudge(t *testing.T) *judge {
	server := pgtest.Start(t)
	server.Ask(`CREATE TYPE mood AS ENUM ('sad', 'so so', 'it''s $1', 'happy')`)
	oids := slicesx.Map(server.Ask(`SELECT unnest(ARRAY[oid, typarray]) FROM pg_type WHERE typname = 'mood'`).Values, func(text string) uint32 {
		n, _ := strconv.Atoi(text)
		return uint32(n)
	})
	mood := pgvalue.NewEnum(oids[0], oids[1], "public", "mood", []string{"sad", "so so", "it's $1", "happy"})
	conn, err := pgconn.Connect(t.Context(), server.Address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close(context.Background()) })
	j := &judge{T: t, drawer: drawer{pgtest.Drawer{Rand: rand.New(rand.NewPCG(seed.New(t), 0)), Extreme: true}}, engine: newEngine(t), server: conn, rounds: 8,
		same: map[string]int{}, refusals: map[string]int{}, neighbours: map[string]int{}, reported: map[string]bool{}}
	if allJudges() {
		j.rounds = 120
	}
	j.types = slices.DeleteFunc(append(pgvalue.Types(), mood, mood.Array), func(t *pgvalue.Type) bool {
		return t.Category == pgvalue.Pseudo || cmp.Or(t.Elem, t).IsAlias()
	})
	return j
}

// ask returns the rows of a statement in the text or binary format, or its error.
func (j *judge) ask(sql string, format int16) string {
	result := j.server.ExecParams(j.Context(), sql, nil, nil, nil, []int16{format}).Read()
	if e, ok := errors.AsType[*pgconn.PgError](result.Err); ok {
		return "ERROR " + e.Code
	} else if result.Err != nil {
		j.Fatal(sql, result.Err)
	}
	return strings.Join(slicesx.Map(slices.Concat(result.Rows...), func(v []byte) string {
		if v == nil {
			return "∅"
		}
		return string(v)
	}), "¦")
}

// show is the counterpart of ask.
func show(t pgvalue.Sized, zone string, err error, values ...any) string {
	texts := slicesx.Map(values, func(v any) (text string) {
		if text = "∅"; v != nil && err == nil {
			text, err = t.Output(v, zone)
		}
		return text
	})
	if err != nil {
		return "ERROR " + cmp.Or(pgvalue.StateOf(err), err.Error())
	}
	return strings.Join(texts, "¦")
}

var (
	negativeZero = regexp.MustCompile(`-0($|[,}¦])`)
	twoFaults    = regexp.MustCompile(`\d{5}|\de[-+]?\d\d`)
	fromLibrary  = regexp.MustCompile(`^(exp|ln|log|log10|pow|power|\^|a?sin|a?cos|a?tan|atan2)\(float8`)
)

// compare reports the first difference of a subject. It lets three pass: a zero has no sign here, the C library does not always round correctly,
// and input with two faults may get the error for the other one.
func (j *judge) compare(subject, sql, got, want string) {
	x, err1 := strconv.ParseFloat(got, 64)
	y, err2 := strconv.ParseFloat(want, 64)
	switch {
	case got == want, got == negativeZero.ReplaceAllString(want, "0$1"):
		j.same[subject]++
	case got == refused, got == "ERROR 22P02" && (want == "ERROR 22P05" || want == "ERROR 22003" && twoFaults.MatchString(sql)):
		j.refusals[subject]++
	case strings.HasPrefix(subject, "jsonb_object_agg") && got == "ERROR 22023" && want == "ERROR 22P05": // a NULL key, and a NUL in a value
		j.refusals[subject]++
	case strings.HasPrefix(subject, "oidvector") && got == "ERROR 22P02" && strings.ContainsAny(sql, "\t\n\v\f\r"): // frozen with engine 2
		j.refusals[subject]++
	case fromLibrary.MatchString(subject) && err1 == nil && err2 == nil && math.Nextafter(x, y) == y:
		j.neighbours[subject]++
	case !j.reported[subject]:
		j.reported[subject] = true
		j.Errorf("%s: %s\n got %.200q\nwant %.200q", subject, sql, got, want)
	}
}

// operand is a value in the SQL of both sides.
type operand struct {
	cell         any
	ours, theirs string
}

// operand draws a valid value or NULL.
func (j *judge) operand(t pgvalue.Sized, draw func() string) operand {
	o := operand{ours: "NULL", theirs: "NULL"}
	for try := 0; try < 20 && o.cell == nil && (try > 0 || j.IntN(12) > 0); try++ {
		if cell, err := t.Input(draw(), ""); err == nil {
			o = operand{cell, pgtest.Quote(sqlvalue.CellText(cell)), pgtest.Quote(show(t, "", nil, cell))}
		}
	}
	if t.Kind == sqlvalue.Blob {
		o.ours = sqltype.Literal(o.cell)
	}
	o.ours, o.theirs = "("+o.ours+"::"+t.Kind.String()+")", o.theirs+"::"+t.String()
	if base := cmp.Or(t.Elem, t.Type); base.Category == pgvalue.Strings && base != pgvalue.Char {
		o.theirs += ` COLLATE "C.utf8"`
	}
	o.theirs = "(" + o.theirs + ")"
	return o
}
