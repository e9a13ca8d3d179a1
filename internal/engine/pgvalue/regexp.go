package pgvalue

import (
	"iter"
	"regexp"
	"strings"
	"sync"
	"unicode/utf8"
)

func regexpFunctions() []definition {
	matches := func(c *call) any { return c.matches(c.text(2)) }
	imatches := func(c *call) any { return c.matches("i") }
	return []definition{
		routine("match", "~(text,*); ~", matches),
		routine("not_match", "!~(text,*); !~", not(matches)),
		routine("imatch", "~*(text,*); ~*", imatches),
		routine("not_imatch", "!~*(text,*); !~*", not(imatches)),
		function("regexp_like", matches),
		function("regexp_match", func(c *call) any { return c.firstMatch(c.text(2), onCaptures, c.captures) }),
		function("regexp_matches", regexpMatches),
		function("regexp_substr(text,text)", func(c *call) any {
			return c.firstMatch("", onExtent, func(m []int) any { return c.captured(m, 0) })
		}),
		function("substring(text,text)", func(c *call) any {
			return c.firstMatch("", onCaptures, func(m []int) any { return c.captured(m, min(1, len(m)/2-1)) })
		}),
		function("regexp_count(text,text)", func(c *call) any {
			n := 0
			for range c.search("", onExtent, true) {
				n++
			}
			return n
		}),
		function("regexp_replace(text,text,text); regexp_replace(text,text,text,text)", regexpReplace),
		function("regexp_split_to_array", regexpSplit),
		function("regexp_split_to_table", regexpSplit),
	}
}

// pattern is a regular expression for Go. Its first group is the whole match.
type pattern struct {
	first      *regexp.Regexp
	later      func() *regexp.Regexp // it skips one character, which its constraints can see
	states     int
	agreement  agreement
	boundaries bool
}

var knownPatterns cache[*pattern]

// compilePattern takes flags, a zero byte, and a regular expression.
func (c *call) compilePattern(text string) (*pattern, error) {
	flags, source, _ := strings.Cut(text, "\x00")
	p := regexpParser{rest: source}
	for _, flag := range flags {
		switch flag {
		case 'i', 'c':
			p.folded = flag == 'i'
		case 'n', 'm', 's':
			p.lines = flag != 's'
		case 'b', 'e', 'p', 'q', 't', 'w', 'x':
			p.refuse("the flag " + string(flag))
		default:
			p.fail("22023", "invalid regular expression option: %s", quoted(string(flag)))
		}
	}
	states := p.parse().states
	if p.err == nil && c.work != nil { // it depends on the cache, so it must not count toward the limit of a call
		p.check(c.work(1000 + 4*len(p.out) + 20*states))
	}
	if p.err != nil {
		return nil, p.err
	}
	source, greedy := "(?"+string("sm"[bit(p.lines)])+")("+string(p.out)+")", p.lazy == 0
	first, err := regexp.Compile(source)
	if err != nil {
		return nil, Unsupported("a regular expression with so many repetitions")
	}
	prefer := func(re *regexp.Regexp) *regexp.Regexp {
		if greedy {
			re.Longest()
		}
		return re
	}
	later := sync.OnceValue(func() *regexp.Regexp { return prefer(regexp.MustCompile("(?s:.)" + source)) })
	return &pattern{prefer(first), later, states + 2, p.agreement(), p.boundaries}, nil
}

// pattern returns the second argument for a search in a text, or nil after an error.
func (c *call) pattern(text, flags string, need agreement) *pattern {
	p, err := knownPatterns.get(flags+"\x00"+c.text(1), c.compilePattern)
	switch {
	case !c.check(err):
	case p.agreement < min(need, onExtent), p.agreement < need && p.first.NumSubexp() > 1:
		c.unsupported("%s with a regular expression that can match in several ways", c.Name)
	case p.boundaries && c.count(text) < int64(len(text)):
		c.unsupported("a word boundary in a text that is not ASCII")
	case c.spend(min(len(text), maxSteps/p.states+1) * p.states):
		return p
	}
	return nil
}

func (c *call) matches(flags string) bool {
	text := c.subject()
	p := c.pattern(text, flags, onTruth)
	return p != nil && p.first.MatchString(text)
}

// search returns the offsets of the first match or of all, each followed by those of its groups. Unlike in Go, an empty match may follow another match.
func (c *call) search(flags string, need agreement, all bool) iter.Seq[[]int] {
	return func(yield func([]int) bool) {
		text := c.text(0)
		p := c.pattern(text, flags, need)
		if p == nil {
			return
		}
		for m := p.first.FindStringSubmatchIndex(text); m != nil && c.err == nil && yield(m[2:]) && all; {
			skipped := m[3]
			if m[2] < m[3] {
				_, size := utf8.DecodeLastRuneInString(text[:skipped])
				skipped -= size
			}
			rest := strings.NewReader(text[skipped:]) // it shows how far the search has looked
			m = p.later().FindReaderSubmatchIndex(rest)
			c.spend(20 + (len(text)-skipped-rest.Len())*p.states)
			for i := range m {
				if m[i] >= 0 {
					m[i] += skipped
				}
			}
		}
	}
}

// searchGlobal is search for a function that takes the flag g.
func (c *call) searchGlobal(flags string, need agreement) iter.Seq[[]int] {
	return c.search(strings.ReplaceAll(flags, "g", ""), need, strings.Contains(flags, "g"))
}

func (c *call) firstMatch(flags string, need agreement, result func([]int) any) any {
	for m := range c.search(flags, need, false) {
		return result(m)
	}
	return nil
}

// captured returns the text of a group, or nil.
func (c *call) captured(m []int, group int) any {
	if 2*group >= len(m) || m[2*group] < 0 {
		return nil
	}
	return c.text(0)[m[2*group]:m[2*group+1]]
}

// captures returns the array of the groups, or of the whole match if there are none.
func (c *call) captures(m []int) any {
	var texts []any
	for group := min(1, len(m)/2-1); group < len(m)/2; group++ {
		texts = append(texts, c.captured(m, group))
	}
	return c.value(ArrayOf(Text, texts))
}

func regexpMatches(c *call) any {
	return iter.Seq[[]any](func(yield func([]any) bool) {
		c.searchGlobal(c.text(2), onCaptures)(func(m []int) bool { return yield([]any{c.captures(m)}) })
	})
}

var groupReference = lazyRegexp(`\\[1-9]`)

func regexpReplace(c *call) any {
	out, text, copied, need := builder{c: c}, c.text(0), 0, onExtent
	if groupReference().MatchString(c.text(2)) {
		need = onCaptures
	}
	for m := range c.searchGlobal(c.text(3), need) {
		out.add(text[copied:m[0]])
		copied = m[1]
		c.spend(len(c.text(2)))
		for rest := c.text(2); rest != ""; rest = rest[1:] {
			if len(rest) > 1 && rest[0] == '\\' {
				if group := strings.IndexByte("&123456789", rest[1]); group >= 0 {
					out.add(stringOf(c.captured(m, group)))
					rest = rest[1:]
					continue
				} else if rest[1] == '\\' {
					rest = rest[1:]
				}
			}
			out.add(rest[:1])
		}
	}
	out.add(text[copied:])
	return out.String()
}

func regexpSplit(c *call) any {
	var parts []any
	text, start := c.text(0), 0
	for m := range c.search(c.text(2), onExtent, true) {
		if m[0] < len(text) && m[1] > start {
			parts, start = append(parts, text[start:m[0]]), m[1]
		}
		if len(parts) > maxElements {
			c.check(tooManyElements())
		}
	}
	return append(parts, text[start:])
}
