package pgvalue

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// agreement says how much of a match is certain to be the same in PostgreSQL and in Go. Each constant includes those before it.
type agreement uint8

const (
	// Whether a text matches depends only on the language of the pattern.
	onTruth agreement = iota
	// If all quantifiers are greedy, both take the longest of the leftmost matches. If the only choice is one lazy quantifier on a character, both
	// take the shortest.
	onExtent
	// PostgreSQL gives each part in turn the longest text, and Go takes the first way that a backtracking search finds. In a sequence of quantified
	// characters these are the same, since the later of two valid boundaries is valid. That also holds if such sequences alternate with captures
	// that are optional and not empty, or that choose among words of which none begins another.
	onCaptures
)

// Limits of a pattern.
const (
	maxRepeat      = 255 // as in PostgreSQL
	maxPattern     = 4096
	maxGroupDepth  = 50
	maxTranslation = 1 << 19 // bytes; a class of letters has 12,000
	maxStates      = 10_000
)

// regexpParser translates an advanced regular expression of PostgreSQL to the syntax of Go, without the classes and cases of Go's Unicode.
type regexpParser struct {
	call
	rest          string
	out           []byte
	folded, lines bool // the flags i and n

	choices, lazy int  // quantifiers and alternatives; lazy quantifiers
	branching     bool // it has alternatives or a quantified group
	tangled       bool // these are not of the kinds that onCaptures allows
	nested        bool
	boundaries    bool // it has \y or \Y, which Go knows only for ASCII
}

func (p *regexpParser) agreement() agreement {
	switch {
	case p.lazy > 0 && (p.choices > 1 || p.branching):
		return onTruth
	case p.tangled || p.branching && p.nested:
		return onExtent
	}
	return onCaptures
}

func (p *regexpParser) invalid(why string) { p.fail("2201B", "invalid regular expression: %s", why) }

func (p *regexpParser) refuse(what string) { p.unsupported("a regular expression with %s", what) }

func (p *regexpParser) accept(text string) (found bool) {
	p.rest, found = strings.CutPrefix(p.rest, text)
	return found
}

func (p *regexpParser) next() rune {
	r, size := utf8.DecodeRuneInString(p.rest)
	if p.rest = p.rest[size:]; size == 0 {
		p.invalid("it ends too early")
	}
	return r
}

func (p *regexpParser) write(format string, args ...any) {
	if p.out = fmt.Appendf(p.out, format, args...); len(p.out) > maxTranslation {
		p.refuse("so many classes")
	}
}

// shape describes a part of a pattern.
type shape struct {
	states       int  // about as many as its automaton has
	solid        bool // it cannot match an empty text
	alternatives bool
}

// parse translates the whole pattern.
func (p *regexpParser) parse() shape {
	if len(p.rest) > maxPattern || strings.HasPrefix(p.rest, "***") {
		p.refuse("this length or prefix")
	}
	p.folded = p.accept("(?i)") || p.folded
	s := p.alternatives(0)
	if p.tangled = p.tangled || s.alternatives; p.rest != "" {
		p.invalid("parentheses () not balanced")
	}
	return s
}

func (p *regexpParser) alternatives(depth int) (s shape) {
	for p.err == nil && p.rest != "" && p.rest[0] != ')' {
		if p.accept("|") {
			p.write("|")
			p.branching, s.alternatives = true, true
			continue
		}
		piece := p.piece(depth)
		if s.states, s.solid = s.states+piece.states, s.solid || piece.solid; s.states > maxStates {
			p.refuse("so many repetitions")
		}
	}
	s.solid = s.solid && !s.alternatives
	return s
}

var (
	constraints = [][2]string{{"^", "^"}, {"$", "$"}, {`\A`, `\A`}, {`\Z`, `\z`}, {`\y`, `\b`}, {`\Y`, `\B`}}
	quantifier  = lazyRegexp(`^(?:[*+?]|\{(\d+)(?:,(\d*))?\})(\??)`)
	plainWords  = lazyRegexp(`^\w+(\|\w+)*$`)
)

// piece translates a constraint, or an atom with its quantifier.
func (p *regexpParser) piece(depth int) shape {
	for _, c := range constraints {
		if p.accept(c[0]) {
			p.write("%s", c[1])
			p.boundaries = p.boundaries || lower(c[0]) == `\y`
			return shape{states: 1}
		}
	}
	s, captures, isGroup := shape{states: 1, solid: true}, !strings.HasPrefix(p.rest, "(?"), p.accept("(")
	if isGroup {
		s = p.group(depth)
	} else {
		p.atom()
	}
	m := quantifier().FindStringSubmatch(p.rest)
	if m == nil {
		return s
	}
	if isGroup {
		p.branching, p.tangled = true, p.tangled || m[0] != "?" || !s.solid || !captures
	}
	p.rest, p.choices, p.lazy = p.rest[len(m[0]):], p.choices+1, p.lazy+len(m[3])
	least, _ := strconv.Atoi(m[1]) // it is 0 for no digits, and large for too many
	most, _ := strconv.Atoi(cmp.Or(m[2], m[1]))
	if least > most || most > maxRepeat {
		p.invalid("invalid repetition count(s)")
	} else if len(m[1]) > len(strconv.Itoa(least)) || len(m[2]) > len(strconv.Itoa(most)) {
		p.refuse("a leading zero in a count")
	}
	p.write("%s", m[0])
	return shape{states: s.states*max(most, 1) + 1, solid: s.solid && (least > 0 || m[0][0] == '+')}
}

func (p *regexpParser) group(depth int) shape {
	start := p.rest
	if p.write("("); p.accept("?:") {
		p.write("?:")
	} else if p.accept("?") {
		p.refuse("lookaround or embedded options")
	}
	if p.nested = p.nested || depth > 0; depth == maxGroupDepth {
		p.refuse("such deep groups")
	}
	s := p.alternatives(depth + 1)
	p.tangled = p.tangled || s.alternatives && !areDistinctWords(start[:len(start)-len(p.rest)])
	if p.write(")"); !p.accept(")") {
		p.invalid("parentheses () not balanced")
	}
	s.states += 2
	return s
}

func areDistinctWords(alternatives string) bool {
	words := slices.Sorted(strings.SplitSeq(lower(alternatives), "|"))
	for i := range words[1:] {
		if strings.HasPrefix(words[i+1], words[i]) {
			return false
		}
	}
	return plainWords().MatchString(alternatives)
}

// atom translates what matches one character.
func (p *regexpParser) atom() {
	switch {
	case strings.Contains("*+?", p.rest[:1]), p.rest[0] == '{' && len(p.rest) > 1 && isDigit(rune(p.rest[1])):
		p.invalid("quantifier operand invalid")
	case p.accept("."):
		p.write(".")
	case p.accept("["):
		p.bracket()
	default:
		if p.write("["); !p.shorthand() {
			r := p.character()
			p.span(r, r)
		}
		p.write("]")
	}
}

func (p *regexpParser) bracket() {
	if p.write("["); p.accept("^") {
		if p.write("^"); p.lines {
			p.write(`\n`)
		}
	}
	for first := true; p.err == nil && (first || !p.accept("]")); first = false {
		switch {
		case !first && p.seesRange():
			p.refuse("a range without a start")
		case p.accept("[:"):
			name, rest, _ := strings.Cut(p.rest, ":]")
			p.rest = rest
			p.class(name, false)
		case !p.shorthand():
			from := p.endpoint()
			if p.seesRange() && p.accept("-") {
				p.span(from, p.endpoint())
			} else {
				p.span(from, from)
			}
		}
	}
	p.write("]")
}

func (p *regexpParser) seesRange() bool {
	return strings.HasPrefix(p.rest, "-") && !strings.HasPrefix(p.rest, "-]")
}

func (p *regexpParser) endpoint() rune {
	if p.accept("[.") || p.accept("[=") || p.accept("[:") {
		p.refuse("collating elements")
	}
	return p.character()
}

// character reads a character, which may be escaped.
func (p *regexpParser) character() rune {
	if !p.accept(`\`) {
		return p.next()
	}
	r := p.next()
	if i := strings.IndexRune("abBefnrtv", r); i >= 0 {
		return rune("\a\b\\\x1b\f\n\r\t\v"[i])
	}
	if r == 'u' && len(p.rest) >= 4 {
		if code, err := strconv.ParseUint(p.rest[:4], 16, 16); err == nil && utf8.ValidRune(rune(code)) {
			p.rest = p.rest[4:]
			return rune(code)
		}
	}
	if isAlphanumeric(r) {
		p.refuse(`\` + string(r))
	}
	return r
}

func (p *regexpParser) writeRange(from, to rune) { p.write(`\x{%x}-\x{%x}`, from, to) }

// span writes a range with its other cases.
func (p *regexpParser) span(from, to rune) {
	if from > to {
		p.invalid("invalid character range")
	}
	if p.writeRange(from, to); !p.folded {
		return
	}
	if to-from > 1000 || from != toLower(from) && from != toUpper(from) {
		p.refuse("a large range or a title-case letter that ignores case")
	}
	for r := from; r <= to && p.err == nil; r++ {
		p.write(`\x{%x}\x{%x}`, toLower(r), toUpper(r))
	}
}

// shorthand translates \d, \s, \w or their complements.
func (p *regexpParser) shorthand() bool {
	for _, name := range []string{"digit", "space", "word"} {
		if complement := p.accept(`\` + upper(name[:1])); complement || p.accept(`\`+name[:1]) {
			p.class(name, complement)
			return true
		}
	}
	return false
}

// asciiClasses has the ranges that the classes have besides those of the table of characters.
var asciiClasses = map[string][][2]rune{
	"digit": {{'0', '9'}}, "alnum": {{'0', '9'}}, "word": {{'0', '9'}, {'_', '_'}}, "xdigit": {{'0', '9'}, {'A', 'F'}, {'a', 'f'}},
	"blank": {{'\t', '\t'}, {' ', ' '}}, "ascii": {{0, 0x7f}}, "alpha": nil, "lower": nil, "upper": nil, "space": nil,
}

func (p *regexpParser) class(name string, complement bool) {
	ranges, known := asciiClasses[name]
	if !known {
		p.refuse("the class " + quoted(name))
	}
	if name == "alnum" || name == "word" || p.folded && (name == "lower" || name == "upper") {
		name = "alpha"
	}
	ranges = slices.Concat(ranges, characters()[name])
	slices.SortFunc(ranges, func(a, b [2]rune) int { return cmp.Compare(a[0], b[0]) })
	gap := rune(0)
	for _, r := range ranges {
		if !complement {
			p.writeRange(r[0], r[1])
		} else if gap < r[0] {
			p.writeRange(gap, r[0]-1)
		}
		gap = r[1] + 1
	}
	if complement {
		p.writeRange(gap, utf8.MaxRune)
	}
}
