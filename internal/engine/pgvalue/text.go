package pgvalue

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

func textFunctions() []definition {
	return []definition{
		template("||(text,text)", "($1 || $2)", concatenate),
		routine("append", "||(text,anynonarray)", concatenateCasts),
		routine("prepend", "||(anynonarray,text)", concatenateCasts),
		function("concat", func(c *call) any { return c.join(len(c.args), "", c.shown) }),
		function("concat_ws", unlessNull(concatWithSeparator)),
		function("format", unlessNull(format)),
		function("upper", ofText(upper)),
		function("lower", ofText(lower)),
		function("initcap", ofText(initcap)),
		template("length(text); length(bpchar); length(bytea); char_length; character_length", "length($1)", func(c *call) any { return c.count(c.text(0)) }),
		function("octet_length(bpchar)", func(c *call) any { return len(c.shown(0)) }),
		template("octet_length", "octet_length($1)", func(c *call) any { return len(c.text(0)) }),
		template("bit_length", "(octet_length($1) * 8)", func(c *call) any { return 8 * len(c.text(0)) }),
		function("substr(text,*); substring(text,int4*)", substring),
		function("strpos; position(text,*)", position),
		function("overlay(text,*)", overlay),
		function("left", func(c *call) any { return c.text(0)[:c.cutAt(c.int(1), c.int(1) < 0)] }),
		function("right", func(c *call) any { return c.text(0)[c.cutAt(int64(-int32(c.int(1))), c.int(1) >= 0):] }),
		function("btrim(text*)", trim(strings.TrimFunc)),
		function("ltrim(text*)", trim(strings.TrimLeftFunc)),
		function("rtrim(text*)", trim(strings.TrimRightFunc)),
		function("lpad", func(c *call) any { text, fill := pad(c); return fill + text }),
		function("rpad", func(c *call) any { text, fill := pad(c); return text + fill }),
		function("repeat", func(c *call) any { return c.repeat(c.text(0), c.int(1)) }),
		function("replace", replace),
		function("translate", translate),
		function("split_part", splitPart),
		function("starts_with; ^@", func(c *call) any { return strings.HasPrefix(c.text(0), c.text(1)) }),
		function("reverse", ofText(func(text string) string {
			runes := []rune(text)
			slices.Reverse(runes)
			return string(runes)
		})),
		function("ascii", func(c *call) any {
			r, _ := utf8.DecodeRuneInString(cmp.Or(c.text(0), "\x00"))
			return int64(r)
		}),
		function("chr", chr),
		routine("int4_to_hex", "to_hex(int4)", func(c *call) any { return strconv.FormatUint(uint64(uint32(c.int(0))), 16) }),
		routine("int8_to_hex", "to_hex(int8)", func(c *call) any { return strconv.FormatUint(uint64(c.int(0)), 16) }),
		function("quote_ident", ofText(QuoteIdentifier)),
		function("quote_literal", quoteNullable),
		function("quote_nullable", quoteNullable),
	}
}

func ofText(fn func(string) string) body { return func(c *call) any { return fn(c.text(0)) } }

// count returns the number of characters, which are bytes in a function of bytea.
func (c *call) count(text string) int64 {
	if c.Params[0] == Bytea {
		return int64(len(text))
	}
	return int64(utf8.RuneCountInString(text))
}

// offset returns the length in bytes of the first n characters.
func (c *call) offset(text string, n int64) int {
	if c.Params[0] == Bytea {
		return int(max(0, min(n, int64(len(text)))))
	}
	for at := range text {
		if n--; n < 0 {
			return at
		}
	}
	return len(text)
}

// cutAt returns the offset in the first argument that is n characters after its start or its end.
func (c *call) cutAt(n int64, fromEnd bool) int {
	if fromEnd {
		n += c.count(c.text(0))
	}
	return c.offset(c.text(0), n)
}

// asText returns argument i after a cast to text.
func (c *call) asText(i int) string {
	return stringOf(c.value(convert(c.args[i], c.typeOf(i), Text.Plain(), true)))
}

func concatenate(c *call) any      { return c.join(2, "", c.text) }
func concatenateCasts(c *call) any { return c.join(2, "", c.asText) }

func concatWithSeparator(c *call) any {
	out, separator := builder{c: c}, ""
	for i := 1; i < len(c.args) && c.err == nil; i++ {
		if c.args[i] != nil {
			out.add(separator, c.shown(i))
			separator = c.text(0)
		}
	}
	return out.String()
}

func (c *call) negativeLength() any { return c.fail("22011", "negative substring length not allowed") }

func substring(c *call) any {
	text, skipped, length := c.text(0), c.int(1)-1, arg(c, 2, int64(math.MaxUint32))
	if length < 0 {
		return c.negativeLength()
	}
	return text[c.offset(text, skipped):c.offset(text, skipped+length)]
}

func position(c *call) any {
	if before, _, found := strings.Cut(c.text(0), c.text(1)); found {
		return c.count(before) + 1
	}
	return 0
}

func overlay(c *call) any {
	text, start := c.text(0), c.int(2)
	if start < 1 {
		return c.negativeLength()
	}
	end := start + arg(c, 3, c.count(c.text(1)))
	c.check(Int4.checkInteger(end))
	return text[:c.offset(text, start-1)] + c.text(1) + text[c.offset(text, end-1):]
}

func trim(side func(string, func(rune) bool) string) body {
	return func(c *call) any {
		set := map[rune]bool{}
		for _, r := range arg(c, 1, " ") {
			set[r] = true
		}
		return side(c.text(0), func(r rune) bool { return set[r] })
	}
}

func (c *call) repeat(text string, n int64) string {
	if n <= 0 || !c.fits(n*int64(len(text))) {
		return ""
	}
	return strings.Repeat(text, int(n))
}

// pad returns the two parts of the result of lpad or rpad.
func pad(c *call) (text, fill string) {
	text, fill = c.text(0)[:c.cutAt(c.int(1), false)], arg(c, 2, " ")
	missing, each := c.int(1)-c.count(text), max(1, c.count(fill))
	return text, c.repeat(fill, missing/each) + fill[:c.offset(fill, missing%each)]
}

func replace(c *call) any {
	text, from, to := c.text(0), c.text(1), c.text(2)
	if from == "" || !c.fits(int64(strings.Count(text, from))*int64(len(to))) {
		return text
	}
	return strings.ReplaceAll(text, from, to)
}

func translate(c *call) any {
	mapping, to := map[rune]rune{}, []rune(c.text(2))
	for i, r := range slices.Backward([]rune(c.text(1))) {
		if mapping[r] = -1; i < len(to) {
			mapping[r] = to[i]
		}
	}
	return strings.Map(func(r rune) rune { return cmp.Or(mapping[r], r) }, c.text(0))
}

func splitPart(c *call) any {
	text, separator, n := c.text(0), cmp.Or(c.text(1), "\x00"), c.int(2) // no text has a zero byte
	if n == 0 {
		return c.fail("22023", "field position must not be zero")
	}
	if n < 0 {
		n += int64(strings.Count(text, separator)) + 2
	}
	for part := range strings.SplitSeq(text, separator) {
		if n--; n == 0 {
			return part
		}
	}
	return ""
}

func chr(c *call) any {
	r := rune(c.int(0))
	switch {
	case r < 0:
		return c.fail("22023", "character number must be positive")
	case r == 0 || !utf8.ValidRune(r):
		return c.fail("54000", "requested character not valid for encoding: %d", r)
	}
	return string(r)
}

// QuoteIdentifier is quote_ident.
func QuoteIdentifier(name string) string {
	if name != "" && !isDigit(rune(name[0])) && strings.Trim(name, "abcdefghijklmnopqrstuvwxyz_"+digits) == "" && !postgres().keywords[name] {
		return name
	}
	return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
}

func quoteLiteral(text string) string {
	if text = "'" + strings.ReplaceAll(text, "'", "''") + "'"; strings.Contains(text, `\`) {
		return "E" + strings.ReplaceAll(text, `\`, `\\`)
	}
	return text
}

func quoteNullable(c *call) any {
	if c.args[0] == nil {
		return "NULL"
	}
	return quoteLiteral(c.asText(0))
}

// specifier matches what follows a percent sign in format: position, flags, width and type.
var specifier = lazyRegexp(`^(?:(\d+)\$)?(-*)(\d*|\*(?:\d+\$)?)([sIL])`)

func format(c *call) any {
	out, i := builder{c: c}, 0
	number := func(text string) int64 {
		n, _ := c.value(Int4.parse(cmp.Or(text, "0"))).(int64)
		return n
	}
	for rest := c.text(0); c.spend(30); {
		before, after, found := strings.Cut(rest, "%")
		if out.add(before); !found {
			break
		}
		if rest, found = strings.CutPrefix(after, "%"); found {
			out.add("%")
			continue
		}
		m := specifier().FindStringSubmatch(rest)
		if m == nil {
			return c.fail("22023", "unrecognized format() type specifier")
		}
		if i++; m[1] != "" {
			i = int(number(m[1]))
		}
		if strings.HasPrefix(m[3], "*") {
			return c.unsupported("a width from an argument of format()")
		}
		text := c.formatted(i, m[4])
		if fill := c.repeat(" ", number(m[3])-c.count(text)); m[2] == "" {
			out.add(fill, text)
		} else {
			out.add(text, fill)
		}
		rest = rest[len(m[0]):]
	}
	return out.String()
}

// formatted returns argument i for a type of format.
func (c *call) formatted(i int, verb string) string {
	switch {
	case i < 1 || i >= len(c.args):
		c.fail("22023", "too few arguments for format()")
	case verb == "s":
		return c.shown(i)
	case verb == "L" && c.args[i] == nil:
		return "NULL"
	case verb == "L":
		return quoteLiteral(c.shown(i))
	case c.args[i] == nil:
		c.fail("22004", "null values cannot be formatted as an SQL identifier")
	default:
		return QuoteIdentifier(c.shown(i))
	}
	return ""
}
