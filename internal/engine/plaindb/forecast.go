package plaindb

import (
	"cmp"
	"errors"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// A version can have rows that the application has never written: a merge has combined them, a SQL session has written them, or they come
// from another application. No file shows what its SQLite computes for those. So this file makes a connection imitate the known differences
// of other releases, and lets it check the rows that the linked SQLite has just written.

// quirks are the ways in which another SQLite computes differently.
type quirks struct {
	shortFloats bool // a REAL as a text has 15 digits instead of 17
	roundsUp    bool // round and printf take a REAL just below a half, such as 2.675, for that half
	keepsDates  bool // date and datetime return a day that does not exist as it is
	otherMath   bool // the last bit of a logarithm, a power or a trigonometric function differs
}

const (
	// firstWithLongFloats is the first release that prints 17 digits.
	firstWithLongFloats sqlite.Release = 3_052_000
	// lastRoundingUp is the last release that is known to have roundsUp and keepsDates, and firstRoundingDown the first one known to lack them.
	lastRoundingUp    sqlite.Release = 3_042_999
	firstRoundingDown sqlite.Release = 3_045_000
)

// quirksOf returns the quirks that a release has for certain, and those that it may have.
func quirksOf(r sqlite.Release) (certain, possible quirks) {
	isKnown, hasShortFloats := r != 0, r < firstWithLongFloats
	roundsUp, mayRoundUp := isKnown && r <= lastRoundingUp, r < firstRoundingDown

	certain = quirks{shortFloats: isKnown && hasShortFloats, roundsUp: roundsUp, keepsDates: roundsUp}
	possible = quirks{shortFloats: hasShortFloats, roundsUp: mayRoundUp, keepsDates: mayRoundUp, otherMath: true}
	return certain, possible
}

// Forecast returns what a release of SQLite computes differently in the rows that Writer.Update has written, and what it may compute
// differently. The second list includes the first. Afterwards the connection must not write rows any more.
func Forecast(conn *sqlite.Conn, from, to Version, release sqlite.Release) (certain, possible []Mismatch, err error) {
	tables, err := to.rewrittenFormulaTables(from)
	if err != nil {
		return nil, nil, err
	}
	tables = slices.DeleteFunc(tables, func(t *Table) bool { return !t.varies })
	if len(tables) == 0 {
		return nil, nil, nil
	}

	builtin, err := sqlite.Open(":memory:", sqlite.Options{NoPreupdate: true})
	if err != nil {
		return nil, nil, err
	}
	defer func() { err = errors.Join(err, builtin.Close()) }()
	other := &imitation{conn: conn, builtin: builtin, calls: map[call]*sqlite.Stmt{}}
	if err := other.replaceFunctions(); err != nil {
		return nil, nil, err
	}

	known, suspected := quirksOf(release)
	possible, err = other.mismatches(suspected, tables, from, to)
	if err != nil || len(possible) == 0 || known == (quirks{}) {
		return nil, possible, err
	}
	certain, err = other.mismatches(known, tables, from, to)
	return certain, possible, err
}

// An imitation makes a connection compute like another SQLite.
type imitation struct {
	quirks
	conn    *sqlite.Conn
	builtin *sqlite.Conn // it still has the functions that conn has lost
	calls   map[call]*sqlite.Stmt
}

type call struct {
	function  string
	arguments int
}

func (m *imitation) mismatches(q quirks, tables []*Table, from, to Version) ([]Mismatch, error) {
	m.quirks = q
	digits := int32(17)
	if q.shortFloats {
		digits = 15
	}
	for _, conn := range []*sqlite.Conn{m.conn, m.builtin} {
		if err := conn.SetFloatDigits(digits); err != nil {
			return nil, err
		}
	}

	var list []Mismatch
	for _, t := range tables {
		formulas, err := t.doubtfulSince(from, to, m.conn, t.formulas)
		if err != nil {
			return nil, err
		}
		found, err := t.mismatches(m.conn, formulas, from.lacksRowOf(t))
		if err != nil {
			return nil, err
		}
		list = append(list, found...)
	}
	return list, nil
}

func (m *imitation) replaceFunctions() error {
	replacements := map[string]func(function string, args []any) (any, error){
		"round":         m.round,
		"printf format": m.printf,
		"quote":         m.quote,
		"date datetime": m.date,
		"ln log log2 log10 exp pow power sin cos tan asin acos atan atan2 sinh cosh tanh asinh acosh atanh": m.math,
	}
	for names, replacement := range replacements {
		for name := range strings.FieldsSeq(names) {
			err := m.conn.CreateFunction(name, -1, true, func(args []any) (any, error) { return replacement(name, slices.Clone(args)) })
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// callBuiltin calls a function of the linked SQLite.
func (m *imitation) callBuiltin(function string, args []any) (any, error) {
	key := call{function, len(args)}
	if m.calls[key] == nil {
		st, _, err := m.builtin.Prepare("SELECT " + function + "(" + strings.TrimSuffix(strings.Repeat("?,", len(args)), ",") + ")")
		if err != nil {
			return nil, err
		}
		m.calls[key] = st
	}

	st := m.calls[key]
	if err := st.BindAll(args...); err != nil {
		return nil, err
	}
	if _, err := st.Step(); err != nil {
		return nil, err
	}
	result := st.Column(0)
	return result, st.Reset()
}

func (m *imitation) round(function string, args []any) (any, error) {
	if m.roundsUp && len(args) == 2 {
		if places, _ := args[1].(int64); places > 0 {
			args[0] = roundedUp(args[0], int(min(places, 30)))
		}
	}
	return m.callBuiltin(function, args)
}

// conversion matches a conversion of printf. Its groups are the width, the precision with its point, and the letter.
var conversion = lazyregexp.New(`%[-+ 0#,!]*(\*|\d*)(\.\*|\.\d*|)l*(.)`)

func (m *imitation) printf(function string, args []any) (any, error) {
	if !m.roundsUp || len(args) == 0 {
		return m.callBuiltin(function, args)
	}

	format, _ := args[0].(string)
	at := 0
	for _, parts := range conversion().FindAllStringSubmatch(format, -1) {
		precision, letter := parts[2], parts[3]
		if letter == "%" {
			continue
		}
		at += 1 + strings.Count(parts[0], "*")
		places, err := strconv.Atoi(strings.TrimPrefix(cmp.Or(precision, ".6"), "."))
		if err == nil && letter == "f" && at < len(args) {
			args[at] = roundedUp(args[at], places)
		}
	}
	return m.callBuiltin(function, args)
}

// roundedUp rounds a REAL as SQLite 3.40 does, which first adds 3e-16 of it, unless that could show among 15 digits. It returns the value
// as it is where that addition makes no difference.
func roundedUp(value any, places int) any {
	x, isReal := value.(float64)
	if text, isText := value.(string); isText {
		parsed, err := strconv.ParseFloat(text, 64)
		x, isReal = parsed, err == nil
	}
	if !isReal || x == 0 || math.IsInf(x, 0) || math.IsNaN(x) || places+math.Ilogb(x)/3 >= 15 {
		return value
	}
	if strconv.FormatFloat(x, 'f', places, 64) == strconv.FormatFloat(x*(1+1e-15), 'f', places, 64) {
		return value
	}

	exact := new(big.Rat).SetFloat64(x)
	exact.Mul(exact, big.NewRat(1e16+3, 1e16))
	rounded, _ := strconv.ParseFloat(exact.FloatString(places), 64) // the text is a number
	return rounded
}

func (m *imitation) quote(function string, args []any) (any, error) {
	if _, isReal := args[0].(float64); isReal && m.shortFloats {
		return m.callBuiltin("concat", args)
	}
	return m.callBuiltin(function, args)
}

var timeWithoutZone = lazyregexp.New(`^\d{4}-\d\d-\d\d([ T][\d:.]+)?$`)

func (m *imitation) date(function string, args []any) (any, error) {
	result, err := m.callBuiltin(function, args)
	if err != nil || !m.keepsDates || len(args) != 1 {
		return result, err
	}

	const day = len("2006-01-02")
	given, _ := args[0].(string)
	if text, _ := result.(string); len(text) >= day && timeWithoutZone().MatchString(given) {
		return given[:day] + text[day:], nil
	}
	return result, nil
}

// math changes the last bit of a result. A whole number is exact everywhere, unless it is a quotient of two logarithms.
func (m *imitation) math(function string, args []any) (any, error) {
	result, err := m.callBuiltin(function, args)
	x, isReal := result.(float64)
	isExact := x == math.Trunc(x) && !strings.HasPrefix(function, "log")
	if err != nil || !m.otherMath || !isReal || isExact {
		return result, err
	}
	return math.Nextafter(x, 0), nil
}
