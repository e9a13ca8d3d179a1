package pgvalue

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

func formattingFunctions() []definition {
	return []definition{
		function("to_char(numeric,*); to_char(int?,*)", numberToChar),
		routine("float_to_char", "to_char(float8,*)", numberToChar),
		routine("float4_to_char", "to_char(float4,*)", numberToChar),
		function("to_date", parseMoment),
		function("to_timestamp(text,*)", parseMoment),
	}
}

// numberFormat matches the formats of numbers that are supported: fill mode, a prefix, a sign, the places before and after the point, a minus, and a suffix.
var numberFormat = lazyRegexp(`^((?:FM|fm)?)([$€£# L]*)(S?)([09](?:[,G]?[09])*)(?:[.D]([09]+))?((?:MI)?)([$€£% ]*)$`)

// maxFormat bounds the bytes of a format.
const maxFormat = 200

func numberToChar(c *call) any {
	var m []string
	if len(c.text(1)) <= maxFormat && c.spend(100) {
		m = numberFormat().FindStringSubmatch(c.text(1))
	}
	if m == nil || m[3] != "" && m[6] != "" {
		return c.unsupported("the format %s for a number", quoted(c.text(1)))
	}
	compact, before, after, blank := m[1] != "", strings.ReplaceAll(m[4], "G", ","), m[5], " "
	text, isNegative := strings.CutPrefix(c.fixedPoint(len(after)), "-")
	whole, fraction, _ := strings.Cut(text, ".")
	if places := len(before) - strings.Count(before, ","); len(whole) > places {
		whole, fraction = strings.Repeat("#", places), strings.Repeat("#", len(after))
	}
	if compact {
		blank, fraction = "", fraction[:max(len(strings.TrimRight(fraction, "0")), strings.LastIndex(after, "0")+1)]
	}
	if whole == "0" && fraction != "" && !strings.Contains(before, "0") {
		whole = ""
	}
	text = fillPlaces(before, whole)
	padding, sign := strings.Repeat(blank, len(before)-len(text)), blank
	if after != "" {
		text += "." + fraction
	}
	if isNegative {
		sign = "-"
	} else if m[3] != "" {
		sign = "+"
	}
	if m[6] != "" {
		sign, text = "", text+sign
	}
	return strings.ReplaceAll(m[2], "L", " ") + padding + sign + text + m[7]
}

// fixedPoint returns the first argument with some digits after the point.
func (c *call) fixedPoint(scale int) string {
	if d, ok := sqlvalue.Exact(c.args[0]); ok {
		return d.Round(scale).String()
	}
	certain := map[*Type]int{Float4: 6, Float8: 15}[c.Params[0]]
	if scale > 0 && len(strconv.FormatFloat(math.Abs(c.float(0)), 'f', 0, 64))+scale > certain {
		c.unsupported("to_char with more digits than a %s has", c.Params[0].SQL)
	}
	return strconv.FormatFloat(sqlvalue.Canonical(c.float(0)).(float64), 'f', scale, 64)
}

// fillPlaces writes digits into a format from the right, and zeros up to its first 0. It returns the part that it has used.
func fillPlaces(format, number string) string {
	text, i := []byte(format), len(format)
	for number != "" || strings.Contains(format[:i], "0") {
		if i--; text[i] != ',' {
			number = cmp.Or(number, "0")
			text[i], number = number[len(number)-1], number[:len(number)-1]
		}
	}
	return string(text[i:])
}

// The fields that to_date and to_timestamp read.
const (
	yearField = iota
	monthField
	dayField
	hourField
	minuteField
	secondField
	microField
	afternoonField
	fieldCount
)

// datePattern reads a field as a number with some digits, or as one of some words.
type datePattern struct {
	names        string
	field, width int
	words        string
}

// datePatterns are tried in this order, so a name comes before its prefixes.
var datePatterns = []datePattern{
	{"YYYY yyyy", yearField, 4, ""},
	{"MM mm", monthField, 2, ""},
	{"MONTH Month month", monthField, 0, "january february march april may june july august september october november december"},
	{"MON Mon mon", monthField, 0, "jan feb mar apr may jun jul aug sep oct nov dec"},
	{"DD dd", dayField, 2, ""},
	{"HH24 hh24 HH12 hh12 HH hh", hourField, 2, ""},
	{"MI mi", minuteField, 2, ""},
	{"SS ss", secondField, 2, ""},
	{"MS ms", microField, 3, ""},
	{"US us", microField, 6, ""},
	{"AM PM am pm", afternoonField, 0, "am pm"},
}

const dateSeparators = " -/.,:"

// dateParser reads a text that follows its format closely. What PostgreSQL makes of other texts is not supported.
type dateParser struct {
	text, format string
	values       [fieldCount]int64
	seen         [fieldCount]bool
}

// step reads one field or separator, and reports whether it could.
func (p *dateParser) step() bool {
	if strings.HasPrefix(p.format, `"T"`) {
		p.format = "T" + p.format[3:]
	} else if !strings.Contains(dateSeparators, p.format[:1]) {
		return p.field()
	}
	rest, ok := strings.CutPrefix(p.text, p.format[:1])
	p.text, p.format = rest, p.format[1:]
	return ok
}

func (p *dateParser) field() bool {
	for _, pattern := range datePatterns {
		for name := range strings.FieldsSeq(pattern.names) {
			if rest, ok := strings.CutPrefix(p.format, name); ok && !p.seen[pattern.field] {
				p.format, p.seen[pattern.field] = rest, true
				return p.word(pattern) || p.number(pattern)
			}
		}
	}
	return false
}

func (p *dateParser) word(pattern datePattern) bool {
	for i, word := range strings.Fields(pattern.words) {
		if len(p.text) >= len(word) && lower(p.text[:len(word)]) == word {
			p.text, p.values[pattern.field] = p.text[len(word):], int64(i+1)
			return true
		}
	}
	return false
}

func (p *dateParser) number(pattern datePattern) bool {
	n := min(len(p.text)-len(strings.TrimLeft(p.text, digits)), pattern.width)
	number := p.text[:n]
	if p.text = p.text[n:]; pattern.field == microField {
		number = (number + "000000")[:maxFraction]
	}
	p.values[pattern.field], _ = strconv.ParseInt(number, 10, 64) // it has only digits
	return n > 0 && (n == pattern.width || p.format == "" || strings.Contains(dateSeparators, p.format[:1]))
}

func parseMoment(c *call) any {
	p := dateParser{text: c.text(0), format: c.text(1), values: [fieldCount]int64{monthField: 1, dayField: 1}}
	ok := len(p.format) <= maxFormat && c.spend(200)
	for ok && p.format != "" {
		ok = p.step()
	}
	v := p.values
	if p.seen[afternoonField] || p.seen[hourField] && !strings.Contains(c.text(1), "24") {
		ok = ok && v[hourField] >= 1 && v[hourField] <= 12
		v[hourField] = v[hourField]%12 + 12*bit(v[afternoonField] == 2)
	}
	switch {
	case !ok || p.text != "" || slices.Contains(v[:hourField], 0):
		return c.unsupported("reading %s with the format %s", quoted(c.text(0)), quoted(c.text(1)))
	case v[hourField] > 23 || v[secondField] > 59:
		return c.fail("22008", "date/time field value out of range: %s", quoted(c.text(0)))
	}
	text := fmt.Sprintf("%04d-%d-%d %d:%d:%d.%06d", v[yearField], v[monthField], v[dayField], v[hourField], v[minuteField], v[secondField], v[microField])
	return c.value(readISO(c.Result, text, ""))
}
