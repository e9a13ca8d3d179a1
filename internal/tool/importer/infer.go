package importer

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

var (
	uuid = lazyregexp.New(`^(?i)[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)
	// oddNumber matches the numbers that read takes for texts although they have no other meaning: -0.00, and more than 64 bits.
	oddNumber = lazyregexp.New(`^(-0\.0+|-?[1-9]\d{18,37})$`)
	localDate = lazyregexp.New(`^\d\d?[-./]\d\d?[-./]\d\d(\d\d)?( |$)`)
	// numbering matches the names of columns in which 1.10 follows 1.9.
	numbering = lazyregexp.New(`(^|_)(v|ver|version|release|revision|section|chapter|paragraph|clause)s?(_|$)|(^|_)` + keyWords)
)

// formOf returns the kind of value that a text is written as.
func formOf(s string) sqlvalue.Kind {
	timeOfDay, zone, isMoment := splitMoment(s)
	switch {
	case zone != "":
		return sqlvalue.TimestampTZ
	case timeOfDay != "":
		return sqlvalue.Timestamp
	case isMoment:
		return sqlvalue.Date
	case strings.EqualFold(s, "true"), strings.EqualFold(s, "false"):
		return sqlvalue.Boolean
	case uuid().MatchString(s):
		return sqlvalue.UUID
	case oddNumber().MatchString(s):
		return sqlvalue.Decimal
	}
	return sqlvalue.Text
}

// money holds every value of PostgreSQL's type of that name.
var money = sqlvalue.Type{Kind: sqlvalue.Decimal, Limited: true, Size: integerDigits, Scale: 2}

// declaredType reads a type as a database declares it, such as NUMERIC(10, 2). The kind is Any if dialect 2 has no such type.
func declaredType(sql string) sqlvalue.Type {
	sql = strings.TrimPrefix(strings.ToUpper(sql), "TEXT ") // an export declares TEXT DECIMAL(12,2), so that SQLite keeps the digits
	name, rest, _ := strings.Cut(sql, "(")
	list, zone, _ := strings.Cut(rest, ")")
	name = strings.Join(strings.Fields(name+" "+zone), " ")
	var numbers []int
	for item := range strings.SplitSeq(list, ",") {
		if n, err := strconv.Atoi(strings.TrimSpace(item)); err == nil {
			numbers = append(numbers, n)
		}
	}
	t, err := sqlvalue.Declare(name, numbers...)
	switch {
	case err != nil: // NUMERIC(50,2)
		return sqlvalue.Type{Kind: t.Kind}
	case name == "MONEY", name == "SMALLMONEY", name == "CURRENCY":
		return money
	case t.Kind == sqlvalue.Any && strings.HasSuffix(strings.TrimSuffix(name, " UNSIGNED"), "INT") && !strings.HasSuffix(name, "POINT"):
		return sqlvalue.Type{Kind: sqlvalue.Integer}
	case t.Kind == sqlvalue.Any && strings.Contains(name, "CHAR"):
		return sqlvalue.Type{Kind: sqlvalue.Text}
	}
	return t
}

// typeGuess follows the values of a column to find its type in dialect 2.
type typeGuess struct {
	declared sqlvalue.Type // by the file; Any in a CSV
	holds    sqlvalue.Type // declared, or wider: it holds all values so far. Any if there is no such type
	beyond   string        // the last value that has changed holds

	form sqlvalue.Kind // of all texts so far: Any before the first, and Text if they differ
	odd  *string       // the first text that lacks the form of the first text, or is not valid
}

// newGuess begins to follow a column with a declared type. It returns nil in dialect 1.
func (d *Draft) newGuess(declared sqlvalue.Type) *typeGuess {
	if d.Dialect == 1 {
		return nil
	}
	return &typeGuess{declared: declared, holds: declared}
}

// add looks at the next value.
func (g *typeGuess) add(v cell) {
	if v.kind == null || v.kind == text && g.holds == (sqlvalue.Type{Kind: sqlvalue.Text}) {
		return
	}
	if g.holds.Kind != sqlvalue.Any && !holds(g.holds, v) {
		wide, ok := widened(g.holds, v)
		if g.holds, g.beyond = wide, v.text; !ok {
			g.holds = sqlvalue.Type{}
		}
	}
	if v.kind != text || g.form == sqlvalue.Text || g.declared.Kind == sqlvalue.Text {
		return
	}
	if g.form != sqlvalue.Any && (sqlvalue.Type{Kind: g.form}).Keeps(v.text) {
		return
	}
	form := formOf(v.text)
	if form == sqlvalue.Text && g.form == sqlvalue.Any {
		g.form = form
	} else if !holds(sqlvalue.Type{Kind: form}, v) || form != cmp.Or(g.form, form) {
		g.form, g.odd = sqlvalue.Text, new(v.text)
	} else {
		g.form = form
	}
}

// inferType decides the type of a column in dialect 2, and says what changes. The type that the file declares stays if it holds all
// values. Otherwise the values decide.
func (c *Column) inferType(inKey bool) (note string) {
	g := c.guess
	t := g.holds
	if t.Kind == sqlvalue.Any {
		t, note = c.typeOfValues(inKey)
	}
	if inKey && t.Kind == sqlvalue.Decimal && !t.Limited { // a key has one form for each value
		t, _ = roomy(c.seen.before, c.seen.after)
	} else if inKey && t.Kind.Collation() != "" && t.Kind != sqlvalue.Decimal {
		t, note = sqlvalue.Type{Kind: sqlvalue.Text}, fmt.Sprintf("is TEXT: a key cannot be %s", t)
	}
	c.Type = t.String()
	if c.shift > 0 && t.Kind == sqlvalue.Decimal && note == "" {
		note = fmt.Sprintf("is %s: the file counts it %s", t, aergosql.Unit(c.shift))
	}
	c.dropUnfitGenerator()
	if g.declared.Kind != sqlvalue.Any && g.holds != g.declared {
		return fmt.Sprintf("is %s: the declared %s cannot hold %q", t, g.declared, short(g.beyond))
	}
	return note
}

func (c *Column) dropUnfitGenerator() {
	if c.generator == identity && c.kind() != sqlvalue.Integer || c.generator == randomUUID && c.kind() != sqlvalue.UUID {
		c.generator = ""
	}
}

// typeOfValues returns the type in which all values of the column keep their meaning.
func (c *Column) typeOfValues(inKey bool) (t sqlvalue.Type, note string) {
	s, g := &c.seen, c.guess
	numbers := s.has[whole] || s.has[fraction]
	asText := sqlvalue.Type{Kind: sqlvalue.Text}
	switch {
	case s.has[blob], c.empty():
	case s.has[fraction] && (g.form == sqlvalue.Any || g.form == sqlvalue.Decimal) && g.declared.Kind != sqlvalue.Text:
		t, ok := roomy(s.before, s.after)
		switch {
		case !ok:
			return asText, "stays TEXT: its numbers have too many digits for a DECIMAL"
		case !s.uneven || !s.endInZero:
			return t, ""
		case inKey || numbering().MatchString(c.Name):
			return asText, "stays TEXT: " + likeVersions
		}
		return sqlvalue.Type{Kind: sqlvalue.Decimal}, "" // each value keeps its own decimals
	case g.declared.Kind == sqlvalue.Text:
		return asText, ""
	case g.odd != nil:
		return asText, fmt.Sprintf("stays TEXT: %q is not a valid %s", short(*g.odd), formOf(s.first[text]))
	case g.form > sqlvalue.Text && g.form != sqlvalue.Decimal && !numbers:
		return sqlvalue.Type{Kind: g.form}, ""
	case localDate().MatchString(s.first[text]):
		return asText, fmt.Sprintf("stays TEXT: %q is not written as 2026-12-31, so day and month could be mistaken", short(s.first[text]))
	}
	note = c.chooseType() // no number has decimals, so the rules of dialect 1 apply
	return sqlvalue.Of(c.Type), note
}
