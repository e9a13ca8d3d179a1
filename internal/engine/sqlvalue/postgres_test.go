package sqlvalue_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	. "github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/testing/pgtest"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
)

var judgedKinds = []Kind{Integer, Text, Boolean, Real, Decimal, Date, Time, Timestamp, TimestampTZ, Interval, UUID, JSON, JSONB}

// judge asks SQLite with our functions and PostgreSQL the same questions.
type judge struct {
	pgtest.Drawer
	t        *testing.T
	ours     *sqlite.Conn
	theirs   *pgtest.Server
	failures map[string]int // by subject
}

// operand is a value in the SQL of both sides.
type operand struct{ ours, theirs string }

func literal(text string, k Kind) operand {
	name := pgtest.TypeName(k)
	if k == Integer {
		name = "integer" // PostgreSQL's functions take 32 bits
	}
	return operand{fmt.Sprintf("aergo_cast(%s, 'TEXT', '%s')", pgtest.Quote(text), k), pgtest.Quote(text) + "::" + name}
}

// draw returns a valid value of the kind.
func (j *judge) draw(k Kind) operand {
	for {
		text := j.Input(k)
		if _, err := Cast(text, Text, Type{Kind: k}); err == nil {
			return literal(text, k)
		}
	}
}

// compare wants the same values of the kind k, or the same cause of an error.
func (j *judge) compare(subject string, k Kind, ours, theirs string) {
	column, err := values(j.ours, "SELECT "+ours)
	want := j.theirs.Ask("SELECT " + theirs)
	var got []string
	for _, v := range column {
		if _, stored := (Type{Kind: k}).Cell(v); !stored && k != Decimal {
			j.t.Errorf("%s gives %#v, which is no stored %s", ours, v, k)
		}
		if text, _ := Cast(v, k, Type{Kind: Text}); text == nil {
			got = append(got, "NULL")
		} else {
			got = append(got, text.(string))
		}
	}
	if e, ok := errors.AsType[*Error](err); ok {
		if e.Cause == want.Cause() || e.Cause == OutOfRange && (want.Beyond() || strings.HasPrefix(e.What, "to_char takes no")) {
			return
		}
	} else if err == nil && want.Kind() == k && slices.Equal(got, want.Texts()) {
		return
	}
	if j.failures[subject]++; j.failures[subject] <= 2 {
		j.t.Errorf("%s\n got %q %v\nwant %q %s %s %s", theirs, got, err, want.Values, want.Kind(), want.State, want.Error)
	}
}

func (j *judge) call(o Overload) {
	var ours, theirs []string
	for _, k := range o.Params {
		arg := j.draw(k)
		switch {
		case k == Text:
			arg = literal(j.Argument(o.Name, o.Params[0], o.Local), k)
		case k == Integer && o.Params[0] == Decimal:
			arg = literal(fmt.Sprint(j.IntN(30)-10), k)
		case k == Interval && o.Name == "timezone":
			arg = literal(j.Pick("5:30", "-8 hours", "1 day", "0.5 s"), k)
		}
		ours, theirs = append(ours, arg.ours), append(theirs, arg.theirs)
	}
	call := "pg_catalog." + o.Name + "(" + strings.Join(theirs, ", ") + ")"
	if len(o.Name) == 1 && len(theirs) == 1 {
		call = o.Name + " " + theirs[0]
	} else if len(o.Name) == 1 {
		call = theirs[0] + " " + o.Name + " " + theirs[1]
	}
	j.compare(o.SQL, o.Result, o.SQL+"("+strings.Join(ours, ", ")+")", call)
}

// rows returns a FROM clause with some values of the kind in column2, and their numbers in column1.
func (j *judge) rows(k Kind) operand {
	var ours, theirs []string
	for i := range 2 + j.IntN(4) {
		v := j.draw(k)
		ours, theirs = append(ours, fmt.Sprintf("(%d, %s)", i, v.ours)), append(theirs, fmt.Sprintf("(%d, %s)", i, v.theirs))
	}
	return operand{" FROM (VALUES " + strings.Join(ours, ", ") + ") AS t", " FROM (VALUES " + strings.Join(theirs, ", ") + ") AS t"}
}

func (j *judge) aggregate(o Overload) {
	rows, window := j.rows(o.Params[0]), j.Pick("", " OVER (ORDER BY column1 ROWS 1 PRECEDING)", " OVER (ORDER BY column1)")
	j.compare(o.SQL, o.Result, o.SQL+"(column2)"+window+rows.ours, o.Name+"(column2)"+window+rows.theirs)
}

func (j *judge) cast(from, to Kind) {
	v, t := j.draw(from), j.Type(to)
	if from == Text {
		v = literal(j.Input(to), Text)
	}
	if from == Real {
		v.theirs += " + 0" // a REAL has no negative zero
	}
	name := t.String()
	if !t.Limited {
		name = pgtest.TypeName(to)
	}
	if from == Boolean && to == Integer {
		name = "integer"
	}
	j.compare(fmt.Sprint(from, to), to, fmt.Sprintf("aergo_cast(%s, '%s', '%s')", v.ours, from, t), "CAST("+v.theirs+" AS "+name+")")
}

// mistype changes some characters of an input. If both sides read it, they must read the same value.
func (j *judge) mistype(k Kind) {
	for {
		text := j.Input(k)
		for range 1 + j.IntN(3) {
			at := j.IntN(len(text) + 1)
			text = text[:at] + j.Pick("", "", " ", "-", "+", ".", ":", "0", "7", "T", "Z", "e", "d", "m", "\t") + text[min(at+j.IntN(4), len(text)):]
		}
		if _, err := Cast(text, Text, Type{Kind: k}); err == nil {
			if theirs := pgtest.Quote(text) + "::" + pgtest.TypeName(k); j.theirs.Ask("SELECT "+theirs).State == "" {
				j.compare(fmt.Sprint("input of ", k), k, literal(text, k).ours, theirs)
			}
			return
		}
	}
}

func (j *judge) order(k Kind) {
	rows, collate := j.rows(k), ""
	if k.Collation() != "" {
		collate = " COLLATE " + k.Collation()
	}
	j.compare(fmt.Sprint("order of ", k), k, "column2"+rows.ours+" ORDER BY column2"+collate+", column1", "column2"+rows.theirs+" ORDER BY column2, column1")
}

// TestSameAsPostgreSQL tries every overload, conversion and order with random values, some of them at the limits of their types.
// AERGO_EXPRESSIONS sets the number of questions.
func TestSameAsPostgreSQL(t *testing.T) {
	j := &judge{pgtest.Drawer{Rand: rand.New(rand.NewPCG(seed.New(t), 0)), Extreme: true}, t, open(t), pgtest.Start(t), map[string]int{}}
	var questions []func()
	for _, o := range AllOverloads() {
		if o.Aggregate {
			questions = append(questions, func() { j.aggregate(o) })
		} else {
			questions = append(questions, func() { j.call(o) })
		}
	}
	for _, from := range judgedKinds {
		for _, to := range judgedKinds {
			if Converts(from, to) != Never {
				questions = append(questions, func() { j.cast(from, to) })
			}
		}
		if from != Text {
			mistype := func() { j.mistype(from) }
			questions = append(questions, mistype, mistype, mistype)
		}
		if from != JSON {
			questions = append(questions, func() { j.order(from) })
		}
	}
	count, err := strconv.Atoi(os.Getenv("AERGO_EXPRESSIONS"))
	if err != nil {
		count = 2000
	}
	for i := range count {
		questions[i%len(questions)]()
	}
	if len(j.failures) > 0 {
		t.Log(j.failures)
	}
}
