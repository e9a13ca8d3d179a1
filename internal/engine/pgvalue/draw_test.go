package pgvalue_test

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/testing/pgtest"
)

// drawer draws input, of which much is at the edge of a type or beyond it.
type drawer struct{ pgtest.Drawer }

func pick[T any](d drawer, choices ...T) T { return choices[d.IntN(len(choices))] }

// one returns one of the choices, which have ¦ between them.
func (d drawer) one(choices string) string { return d.Pick(strings.Split(choices, "¦")...) }

// some returns up to most of the choices in a row.
func (d drawer) some(most int, choices string) (text string) {
	for range d.IntN(most + 1) {
		text += d.one(choices)
	}
	return text
}

func (d drawer) input(t *pgvalue.Type) string {
	edge := d.IntN(6) == 0
	switch {
	case t == pgvalue.Int2Vector, t == pgvalue.OIDVector:
		return d.one("1¦3 1 2¦ 7  8")
	case t.Elem != nil:
		return d.array(func() string { return d.input(t.Elem) })
	case t.Labels != nil:
		return d.Pick(t.Labels...)
	case t.Category == pgvalue.Numbers && edge:
		return d.one("0¦-1¦32767¦-32768¦2147483647¦-2147483648¦4294967295¦9223372036854775807¦-9223372036854775808¦0.5¦2.5¦-1.5¦100¦1.0001¦1e-4¦3.4e38¦1e-45¦16777217")
	case t.Category == pgvalue.Numbers && d.IntN(2) == 0:
		return strconv.Itoa(d.IntN(8) - 2)
	case t == pgvalue.Inet:
		return d.one("10.0.0.1¦10.128.0.9¦9.1.1.1¦10.0.0.0¦10.1¦010.0.0.1¦1.2.3.256¦::1¦::¦2001:DB8:0:0:1::1¦1:0:1:1:1:1:1:1¦::ffff:1.2.3.4¦::1:2¦fe80::1%e") + d.one("¦¦¦/8¦/9¦/32¦/64¦/0")
	case t == pgvalue.Bytea:
		return d.some(4, `a¦b¦\000¦\377¦\\¦%¦_¦é`)
	case t.Kind == sqlvalue.Text && edge:
		return d.some(5, `ß¦İ¦ǅ¦É¦ς¦😀¦'¦"¦\¦,¦{¦ ¦select¦NULL¦1¦-¦0123456789012345678901234567890123456789012345678901234567890¦`+"\n")
	case t.Kind == sqlvalue.Text:
		return d.some(1+d.IntN(7), "a¦a¦a¦b¦b¦A¦é¦ ¦1")
	case t.Kind >= sqlvalue.JSON && edge:
		return d.one(`{"a": {"b": [1, null, {"a": null}], "a": "b"}, "b": []}¦["a", "b", ["a", 1.0], {"a": 1}]¦{"a": {"b": [1]}}¦[["a"]]¦{}¦[]¦"a"`)
	}
	return d.Input(t.Kind)
}

func (d drawer) array(element func() string) string {
	list := make([]string, d.IntN(4))
	for i := range list {
		if list[i] = "NULL"; d.IntN(8) > 0 {
			list[i] = `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(element()) + `"`
		}
	}
	return "{" + strings.Join(list, ",") + "}"
}

// odd returns input in an unusual form, or nonsense.
func (d drawer) odd(t *pgvalue.Type) string {
	switch {
	case t.Elem == pgvalue.Text:
		return "{" + d.some(6, `a¦null¦,¦,¦ ¦"¦""¦\¦{¦}`) + "}"
	case t == pgvalue.Interval && d.IntN(4) == 0:
		return d.one("P¦P¦ P") + d.some(4, "1Y¦1.5M¦-2W¦.5D¦T¦1H¦2.S¦ ")
	case t == pgvalue.Interval:
		return d.some(4, "1 ¦- ¦-¦1.5 days ¦0.3 mon ¦2 d¦1y¦5.5 s ¦3 ms ¦4 us ¦1:02 ¦1:02:03.5 ¦1-2 ¦1.5 ¦.5h¦2. min ¦ago¦@¦1 week ")
	case t.Category == pgvalue.Moments && d.IntN(2) == 0:
		return d.one("2026-03-08¦20260308¦0099-1-2¦02026-01-02¦") + d.one("¦ ¦T") + d.one("¦040506¦256199¦4:5¦04:05:06.¦240000.5¦23:59:60") + d.one("¦ ") + d.one("¦-08¦+0530¦z¦UTC¦-8:1¦+15:60")
	case t.Category == pgvalue.Moments:
		return d.one("2026-03-08¦2026-11-01¦1/8/1999¦Jan 8, 1999¦8 march 1850¦08-Jan-1999¦1999/01/08¦12345-01-01¦epoch¦today¦infinity¦soon¦") +
			d.one("¦ 02:30¦ 1:30:00¦ 12:05 AM¦ 4:05:06pm") + d.one("¦¦¦ PST¦ Europe/Berlin¦ BC¦ +16¦Z¦ -03")
	}
	return d.some(3, `¦ ¦1¦+¦-¦.¦e¦NaN¦inf¦0x1¦\x¦ab¦{}¦[1:1]={1}¦1e2000¦ day¦t¦_`)
}

func (d drawer) sized(t *pgvalue.Type) pgvalue.Sized {
	numbers := []int{1 + d.IntN(6)}
	switch cmp.Or(t.Elem, t) {
	case pgvalue.Numeric:
		numbers = []int{pick(d, 4, 12, 50), d.IntN(5)}
	case pgvalue.Interval:
		numbers = []int{0x7fff, d.IntN(7)}
	}
	if sized, err := t.With(numbers...); err == nil && (d.IntN(2) == 0 || cmp.Or(t.Elem, t) == pgvalue.Bpchar) {
		return sized
	}
	return t.Plain()
}

func (d drawer) regexp(depth int) (text string) {
	if d.IntN(8) == 0 {
		return d.some(5, `a¦(¦)¦[¦]¦^¦-¦\¦{¦}¦1¦,¦*¦?¦|¦[:alpha:]¦(?i)`)
	}
	for range 1 + d.IntN(3) {
		atom := d.one(`a¦a¦b¦.¦[ab]¦[^a]¦[A-Z]¦É¦\d¦\s¦\S¦(a|b)¦(ab|b)¦` + d.one(`a¦b¦ ¦1¦\w¦\W¦[[:upper:]]`))
		if depth > 0 && d.IntN(3) == 0 {
			atom = d.one("(¦(¦(¦(?:") + d.regexp(depth-1) + ")"
		}
		text += atom + d.one("¦¦¦¦¦*¦*¦+¦?¦?¦{1,2}¦"+d.one(`*?¦+?¦|¦|^¦$¦\y¦{2}`))
	}
	return text
}

// argument returns input that suits a parameter of a function.
func (d drawer) argument(f *pgvalue.Func, i int, t *pgvalue.Type) string {
	named := func(parts string) bool {
		return slices.ContainsFunc(strings.Fields(parts), func(part string) bool { return strings.Contains(f.Name, part) })
	}
	step := func() string { return d.one("a¦a¦b¦0¦1¦-1¦5¦-5") }
	fraction := func() string { return d.one("0¦0.25¦0.5¦0.9¦1¦1.5") }
	switch {
	case named("generate_series") && t.Category == pgvalue.Moments:
		return d.one("2026-01-31¦2026-03-31 12:00¦2026-02-03")
	case named("generate_series") && t == pgvalue.Interval:
		return d.one("1 mon¦-7 days¦0¦100 hours")
	case named("generate_series repeat pad array_fill factorial ntile lag lead nth_value") && f.Param(i).Category == pgvalue.Numbers:
		return d.one("-2¦0¦1¦2¦3¦9¦1.50")
	case named("array_fill") && i == 1:
		return d.one("{}¦{0}¦{3}¦{NULL}")
	case named("percentile") && i == 0 && t.Elem != nil:
		return d.array(fraction)
	case named("percentile") && i == 0:
		return fraction()
	case f.Params[0].Kind >= sqlvalue.JSON && t.Elem != nil:
		return d.array(step)
	case f.Param(i) != pgvalue.Text && f.Param(i) != pgvalue.Name:
	case f.Params[0].Kind >= sqlvalue.JSON:
		return step()
	case named("timezone make_timestamptz"), named("date_trunc") && i == 2:
		return d.Argument("timezone", 0, true)
	case named("to_char") && f.Params[0].Category == pgvalue.Numbers:
		return d.one("¦FM") + d.one("¦¦¦$¦L¦S") + d.one("9¦0") + d.some(5, "9¦9¦9¦0¦,9¦G999") + d.one("¦.9¦.99¦D00¦.09¦.909") + d.one("¦¦¦MI¦ %")
	case named("extract date_part date_trunc to_char"):
		return d.Argument(f.Name, f.Params[0].Kind, false)
	case named("to_date to_timestamp"):
		return d.one([]string{"2026-01-31¦2026-2-30¦20260131¦05 Dec 2000¦2026-01-31 12:05:06.5¦26-1-3 1:05 pm",
			"YYYY-MM-DD¦yyyymmdd¦DD Mon YYYY¦YYYY-MM-DD HH24:MI:SS.MS¦YYYY-MM-DD HH:MI:SS.US¦YYYY-MM-DD HH12:MI AM"}[i])
	case named("code") && i == 1:
		return d.one("hex¦BASE64¦escape¦other")
	case named("convert_") && i == 1:
		return "UTF8"
	case named("format") && i == 0:
		return d.some(3, "%s¦%I¦%L¦%%¦%1$s¦%-5s¦%2$4L¦ a¦%")
	case named("_escape"):
		return []string{d.some(6, `a¦%¦_¦\¦#¦[¦]¦^¦(¦.`), d.one(`¦#¦\¦ab`)}[i]
	case named("~~") && i == 1:
		return d.some(5, `a¦b¦É¦%¦%¦%¦_¦\¦ `)
	case named("~ regexp substring") && i == 1:
		return d.regexp(2)
	case named("regexp_replace") && i == 2:
		return d.some(3, `X¦<\1>¦\2¦\&¦\\¦\`)
	case named("regexp") && i > 1:
		return d.one("¦i¦g¦gi¦n¦gn")
	}
	return d.input(t)
}
