package pgtest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgtype"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

var types = [...]struct {
	name string
	oid  uint32
}{
	sqlvalue.Integer: {"bigint", pgtype.Int8OID}, sqlvalue.Text: {"text", pgtype.TextOID}, sqlvalue.Boolean: {"boolean", pgtype.BoolOID},
	sqlvalue.Real: {"double precision", pgtype.Float8OID}, sqlvalue.Decimal: {"numeric", pgtype.NumericOID},
	sqlvalue.Date: {"date", pgtype.DateOID}, sqlvalue.Time: {"time", pgtype.TimeOID}, sqlvalue.Timestamp: {"timestamp", pgtype.TimestampOID},
	sqlvalue.TimestampTZ: {"timestamptz", pgtype.TimestamptzOID}, sqlvalue.Interval: {"interval", pgtype.IntervalOID},
	sqlvalue.UUID: {"uuid", pgtype.UUIDOID}, sqlvalue.JSON: {"json", pgtype.JSONOID}, sqlvalue.JSONB: {"jsonb", pgtype.JSONBOID},
}

// TypeName returns a name of the kind that means the same in PostgreSQL and in dialect 2.
func TypeName(k sqlvalue.Kind) string { return types[k].name }

// Kind returns the kind of the answer's column, or Any.
func (a Answer) Kind() sqlvalue.Kind {
	switch a.Type {
	case pgtype.Int4OID:
		return sqlvalue.Integer
	case pgtype.VarcharOID:
		return sqlvalue.Text
	}
	for k, t := range types {
		if t.oid == a.Type {
			return sqlvalue.Kind(k)
		}
	}
	return sqlvalue.Any
}

// Cause returns the kind of the answer's error, or 0 if it is not about a value.
func (a Answer) Cause() sqlvalue.Cause {
	switch a.State {
	case "22P02", "22P05", "22007", "22023", "0A000": // the last two are for a field that a type does not have
		return sqlvalue.InvalidText
	case "22003", "22008", "22009", "22015":
		return sqlvalue.OutOfRange
	case "22012":
		return sqlvalue.DivisionByZero
	case "22001":
		return sqlvalue.TooLong
	}
	return 0
}

// Beyond reports whether a value of the answer has a year before 1 or after 9999, which dialect 2 refuses.
func (a Answer) Beyond() bool {
	k := a.Kind()
	return (k == sqlvalue.Date || k == sqlvalue.Timestamp || k == sqlvalue.TimestampTZ) &&
		slices.ContainsFunc(a.Values, func(v string) bool { return strings.HasSuffix(v, " BC") || strings.IndexByte(v, '-') > 4 })
}

// Texts returns the answer's values as dialect 2 writes them: a boolean as a word, and a zero without a sign.
func (a Answer) Texts() []string {
	texts := slices.Clone(a.Values)
	for i, v := range texts {
		switch k := a.Kind(); {
		case k == sqlvalue.Boolean && v == "t":
			texts[i] = "true"
		case k == sqlvalue.Boolean && v == "f":
			texts[i] = "false"
		case k == sqlvalue.Real && v == "-0":
			texts[i] = "0"
		}
	}
	return texts
}

// Quote returns text as a literal of SQL.
func Quote(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

// Drawer draws random input.
type Drawer struct {
	*rand.Rand
	Extreme bool // some values are near or beyond the limits of their types
}

// Pick returns one of the choices.
func (d Drawer) Pick(choices ...string) string { return choices[d.IntN(len(choices))] }

func (d Drawer) extreme() bool { return d.Extreme && d.IntN(8) == 0 }

func (d Drawer) digits(most int) string {
	var text []byte
	alphabet := d.Pick("0123456789", "0123456789", "0123456789", "059", "9")
	for range 1 + d.IntN(1+d.IntN(most)) {
		text = append(text, alphabet[d.IntN(len(alphabet))])
	}
	return string(text)
}

func (d Drawer) fraction(most int) string { return d.Pick("", "."+d.digits(most), "."+d.digits(most)) }

// Input returns a text for the kind in one of the forms that dialect 2 reads. Its value may be out of range.
func (d Drawer) Input(k sqlvalue.Kind) string {
	sign := d.Pick("", "", "-")
	switch k {
	case sqlvalue.Integer:
		if d.extreme() {
			return sign + d.digits(9)
		}
		return d.Pick(fmt.Sprint(d.IntN(13)), fmt.Sprint(d.IntN(32)), sign+d.digits(3))
	case sqlvalue.Boolean:
		return d.Pick("true", "false", "t", "F", "yes", " no ", "on", "off", "1", "0", "TRU")
	case sqlvalue.Real:
		if d.extreme() {
			return fmt.Sprintf("%s%s%se%d", sign, d.digits(3), d.fraction(18), d.IntN(660)-335)
		}
		return sign + d.digits(3) + d.fraction(18) + d.Pick("", "", "", "", "e-3", "e2")
	case sqlvalue.Decimal:
		if d.extreme() {
			return fmt.Sprintf("%s%s%se%d", sign, d.digits(40), d.fraction(40), d.IntN(80)-40)
		}
		return sign + d.Pick("0", d.digits(3), d.digits(6), d.digits(22)) + d.fraction(1+d.IntN(14)) + d.Pick("", "", "", "", "", "e-3", "E2")
	case sqlvalue.Date:
		return d.date() + d.Pick("", "", "", "", " "+d.time(), " +02")
	case sqlvalue.Time:
		return d.Pick("", "", "", "", d.date()+" ") + d.time() + d.Pick("", "", "", "+02")
	case sqlvalue.Timestamp, sqlvalue.TimestampTZ:
		offset := d.Pick("", "", "", "Z", " UTC", "+00", "-08", " +05:30", "-0330", "+1", "+15:59:59")
		return d.date() + d.Pick("", " "+d.time()+offset, " "+d.time()+offset, "T"+d.time()+offset)
	case sqlvalue.Interval:
		return d.interval()
	case sqlvalue.UUID:
		text := fmt.Sprintf("%08x-%04x-%04x-%04x-%012x", d.Uint32()>>d.IntN(33), d.IntN(3), d.IntN(1<<16), d.IntN(1<<16), d.Uint64()>>16)
		return d.Pick(text, text, strings.ToUpper(text), "{"+text+"}", strings.ReplaceAll(text, "-", ""))
	case sqlvalue.JSON, sqlvalue.JSONB:
		return d.json(2)
	}
	return d.Pick("", "tea", "it's", "größer", "two  ", "next week")
}

func (d Drawer) date() string {
	year, month, day := 1990+d.IntN(50), 1+d.IntN(12), 1+d.IntN(28)
	switch d.IntN(8) {
	case 0:
		year = 1500 + d.IntN(1500)
	case 1:
		month, day = []int{1, 3, 5, 8, 12}[d.IntN(5)], 29+d.IntN(3)
	case 2:
		year, month, day = 2000+4*d.IntN(8), 2, 29
	}
	if d.extreme() {
		year, month, day = []int{0, 1, 99, 1900, 9999}[d.IntN(5)], []int{1, 2, 12, 13}[d.IntN(4)], []int{0, 1, 29, 31}[d.IntN(4)]
	}
	return fmt.Sprintf(d.Pick("%04d-%02d-%02d", "%04d-%02d-%02d", "%04d-%02d-%02d", "%04d-%d-%d"), year, month, day)
}

func (d Drawer) time() string {
	if d.extreme() {
		return d.Pick("24:00:01", "23:59:60", "23:59:60.5", "12:60", "25:00", "10:30:61", "23:59:59.9999995", "10:30:60.5")
	}
	text := fmt.Sprintf("%02d:%02d", d.IntN(24), d.IntN(60))
	withSeconds := fmt.Sprintf("%s:%02d%s", text, d.IntN(60), d.fraction(12))
	return d.Pick(text, withSeconds, withSeconds, withSeconds, withSeconds, d.Pick("00:00:00", "24:00:00", "9:5:3", "23:59:59.999999"))
}

func (d Drawer) interval() string {
	number := func() string {
		if d.extreme() {
			return d.Pick("", "-") + d.digits(12)
		}
		return d.Pick("", "", "", "-") + fmt.Sprint(d.IntN(1+d.IntN(40))) + d.Pick("", "", d.fraction(8))
	}
	some := func(units ...string) (text string) {
		for _, unit := range units {
			if d.IntN(3) == 0 {
				text += number() + unit
			}
		}
		return text
	}
	calendar := some(d.Pick(" years ", " year ", "y "), d.Pick(" mons ", " Month "), " weeks ")
	switch d.IntN(8) {
	case 0:
		return "P" + some("Y", "M", "W", "D") + "T" + some("H", "M") + number() + "S"
	case 1:
		return fmt.Sprintf("%s%d-%d %d %s", d.Pick("", "-"), d.IntN(20), d.IntN(12), d.IntN(40), d.time())
	case 2, 3:
		return fmt.Sprintf("%s%d days %s%s", calendar, d.IntN(70)-20, d.Pick("", "+", "-"), d.time())
	case 4:
		return "@ " + some(" days ", " ms ", " us ") + number() + " min ago"
	}
	return calendar + some(" days ", d.Pick(" hours ", "h ")) + number() + d.Pick(" minutes", " seconds", " sec", "")
}

func (d Drawer) json(depth int) string {
	key := func() string {
		return d.Pick(`"a"`, `"b"`, `"aa"`, `""`, `"é"`, `"\u0061"`, `"\n\"\/"`, `"\ud83d\ude00\u001f"`)
	}
	if d.extreme() {
		return d.Pick(`"\u0000"`, `"\ud83d"`, "01", "[1,]", "nul", "1e-20")
	}
	if depth == 0 || d.IntN(3) == 0 {
		return d.Pick("null", "true", "false", key(), key(), "-0", "1", "1.0", "2.50", "1e2", "-3.5E-1", fmt.Sprint(d.IntN(100)))
	}
	isArray := d.IntN(2) == 0
	parts := make([]string, d.IntN(4))
	for i := range parts {
		if parts[i] = d.json(depth - 1); !isArray {
			parts[i] = key() + d.Pick(":", " : ") + parts[i]
		}
	}
	if isArray {
		return "[" + strings.Join(parts, d.Pick(",", " , ")) + "]"
	}
	return "{" + strings.Join(parts, ",") + " }"
}

// Argument returns a text argument for the function: a field, a format or a time zone.
func (d Drawer) Argument(function string, of sqlvalue.Kind, local bool) string {
	switch {
	case function == "timezone" && local:
		return d.Pick("Asia/Seoul", "America/New_York", "Europe/Berlin", "Australia/Lord_Howe", "UTC", "+03:00")
	case function == "timezone":
		return d.Pick("UTC", "utc", "+03:00", "-05:30", "UTC+3", "-8", "Z")
	case function == "to_char" && of == sqlvalue.Interval:
		return d.Pick("HH24:MI:SS", "DD HH12:MI AM", "FMHH24 SS.MS", "US")
	case function == "to_char":
		return d.Pick("YYYY-MM-DD", `YYYY-MM-DD"T"HH24:MI:SS.US`, "FMMonth FMDD, YYYY", "Day, dd mon yy", "DY MONTH DDD D", "IYYY-IW-ID Q WW",
			"HH12:MI am", "FMHH:FMMI:FMSS.FMMS PM TZ", "yyyymmdd", "FMDay FMYY FMDDD", "")
	}
	return d.Pick("microseconds", "milliseconds", "second", "minute", "hour", "day", "week", "month", "quarter", "year", "decade", "century",
		"millennium", "epoch", "dow", "isodow", "doy", "isoyear", "timezone")
}

// Type returns a type of the kind, which may have a precision or a length.
func (d Drawer) Type(k sqlvalue.Kind) sqlvalue.Type {
	t := sqlvalue.Type{Kind: k}
	if d.IntN(2) == 0 {
		return t
	}
	switch k {
	case sqlvalue.Decimal:
		t.Limited, t.Size = true, 1+max(d.IntN(38), d.IntN(38))
		t.Scale = d.IntN(1 + d.IntN(t.Size+1))
	case sqlvalue.Text:
		t.Limited, t.Size = true, 1+d.IntN(30)
	case sqlvalue.Time, sqlvalue.Timestamp, sqlvalue.TimestampTZ:
		t.Limited, t.Size = true, d.IntN(6)
	}
	return t
}
