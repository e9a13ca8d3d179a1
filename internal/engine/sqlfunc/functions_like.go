package sqlfunc

import (
	"errors"
	"slices"
	"sort"
	"strings"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// SQLite's LIKE and GLOB try a pattern again at each place of a text, which takes 10
// milliseconds on 64 KiB. These functions read the text once and keep the set of all places in
// the pattern that can match so far, one bit for each place. So every pattern costs the same.
// The results are SQLite's (TestLikeAndGlob compares them) on UTF-8 texts; an invalid byte
// counts as one character.

// Errors of LIKE and GLOB patterns.
var (
	ErrPattern = errors.New("LIKE or GLOB pattern too complex")
	ErrEscape  = errors.New("ESCAPE expression must be a single character")
)

// likeFunctions registers LIKE and GLOB on a connection. It caches the last compiled pattern,
// because a scan uses the same pattern for each row.
func likeFunctions(c *sqlite.Conn) error {
	var last struct {
		kind   byte
		text   string
		escape rune
		*pattern
	}
	match := func(kind byte, pattern, text string, escape rune) (any, error) {
		if len(pattern) > MaxPattern {
			return nil, ErrPattern
		}
		if last.kind != kind || last.text != pattern || last.escape != escape {
			last.kind, last.text, last.escape = kind, pattern, escape
			if kind == 'L' {
				last.pattern = newLike(untilNUL(pattern), escape)
			} else {
				last.pattern = newGlob(untilNUL(pattern))
			}
		}
		if last.matches(untilNUL(text)) {
			return int64(1), nil
		}
		return int64(0), nil
	}
	like := func(x []string, _ []any) (any, error) {
		if len(x) == 2 {
			return match('L', x[0], x[1], 0)
		}
		escape, n := firstChar(untilNUL(x[2]))
		if n == 0 || n != len(untilNUL(x[2])) {
			return nil, ErrEscape
		}
		return match('L', x[0], x[1], escape)
	}
	glob := func(x []string, _ []any) (any, error) { return match('G', x[0], x[1], 0) }
	return errors.Join(
		c.CreateFunction("like", 2, true, notBlobs(texts(like))),
		c.CreateFunction("like", 3, true, notBlobs(texts(like))),
		c.CreateFunction("glob", 2, true, notBlobs(texts(glob))),
	)
}

// notBlobs wraps LIKE or GLOB: the result is 0 if one of the first two arguments is a blob, as in
// SQLite with SQLITE_LIKE_DOESNT_MATCH_BLOBS.
func notBlobs(fn func([]any) (any, error)) func([]any) (any, error) {
	return func(args []any) (any, error) {
		for _, a := range args[:2] {
			if _, ok := a.([]byte); ok {
				return int64(0), nil
			}
		}
		return fn(args)
	}
}

// untilNUL cuts a text at its first NUL, as SQLite does with C strings.
func untilNUL(s string) string {
	s, _, _ = strings.Cut(s, "\x00")
	return s
}

// pattern is a compiled LIKE or GLOB pattern: elements that match one character each, some
// with a star (% or *) before them.
//
// All characters between two neighbouring edges match the same elements. So compiling takes
// about as long as sorting the pattern, and a text with many different characters costs no more
// than another one.
type pattern struct {
	size  int    // number of elements
	stars bitSet // bit i: a star comes before element i; bit size: at the end
	rest  bitSet // elements that match characters before the first edge
	edges []edge
	spans []span                 // in order of from
	ascii [utf8.RuneSelf]*bitSet // cache of fits
	fold  bool                   // ignore the case of ASCII letters
}

// edge says that element i begins or stops matching at character from.
type edge struct {
	from  rune
	i     int
	begin bool
}

// span has the elements that match the characters from one edge to the next.
type span struct {
	from rune
	fits bitSet
}

// bitSet is a set of numbers up to MaxPattern.
type bitSet [MaxPattern/64 + 1]uint64

func (p *bitSet) add(i int)      { p[i/64] |= 1 << (i % 64) }
func (p *bitSet) flip(i int)     { p[i/64] ^= 1 << (i % 64) }
func (p *bitSet) has(i int) bool { return p[i/64]>>(i%64)&1 == 1 }

// element adds an element that matches the characters inside the ranges. With not, it matches all
// other characters.
func (p *pattern) element(not bool, ranges ...[2]rune) {
	if not {
		p.rest.add(p.size)
	}
	for _, r := range ranges {
		if r[0] <= r[1] {
			p.edges = append(p.edges, edge{r[0], p.size, true}, edge{r[1] + 1, p.size, false})
		}
	}
	p.size++
}

func (p *pattern) one(c rune) { p.element(false, [2]rune{c, c}) }

// ready computes the spans. Call it after the last element.
func (p *pattern) ready() *pattern {
	slices.SortFunc(p.edges, func(a, b edge) int { return int(a.from) - int(b.from) })
	open := make([]int, p.size) // ranges of each element that contain the present character
	fits := p.rest
	for k, e := range p.edges {
		was := open[e.i]
		if e.begin {
			open[e.i]++
		} else {
			open[e.i]--
		}
		if (was == 0) != (open[e.i] == 0) {
			fits.flip(e.i)
		}
		if k == len(p.edges)-1 || p.edges[k+1].from != e.from {
			p.spans = append(p.spans, span{e.from, fits})
		}
	}
	return p
}

// fits gives the elements that match a character.
func (p *pattern) fits(c rune) *bitSet {
	short := c >= 0 && c < utf8.RuneSelf
	if short && p.ascii[c] != nil {
		return p.ascii[c]
	}
	set := &p.rest
	if k := sort.Search(len(p.spans), func(k int) bool { return p.spans[k].from > c }); k > 0 {
		set = &p.spans[k-1].fits
	}
	if short {
		p.ascii[c] = set
	}
	return set
}

// matches tells whether the pattern matches the whole text. A nil pattern matches nothing.
func (p *pattern) matches(text string) bool {
	if p == nil {
		return false
	}
	var at bitSet // places in the pattern that can match so far
	at.add(0)
	words := p.size/64 + 1
	for len(text) > 0 {
		c, n := rune(text[0]), 1
		if c >= utf8.RuneSelf {
			c, n = firstChar(text)
		}
		text = text[n:]
		if p.fold {
			c = lowerLetter(c)
		}
		fits := p.fits(c)
		carry, alive := uint64(0), uint64(0)
		for i := range words {
			moved := at[i] & fits[i]
			next := moved<<1 | carry | at[i]&p.stars[i]
			carry = moved >> 63
			at[i] = next
			alive |= next
		}
		if alive == 0 {
			return false
		}
	}
	return at.has(p.size)
}

func lowerLetter(c rune) rune {
	if 'A' <= c && c <= 'Z' {
		return c + 'a' - 'A'
	}
	return c
}

// firstChar gives the first character of s and its length. An invalid byte gives a negative
// number, which equals only the same byte.
func firstChar(s string) (rune, int) {
	c, n := utf8.DecodeRuneInString(s)
	if c == utf8.RuneError && n == 1 {
		c = -rune(s[0])
	}
	return c, n
}

// newLike compiles a LIKE pattern; escape is 0 without one.
func newLike(s string, escape rune) *pattern {
	p := &pattern{fold: true}
	for len(s) > 0 {
		c, n := firstChar(s)
		s = s[n:]
		switch {
		case c == escape && escape != 0:
			if s == "" {
				return nil // matches nothing
			}
			c, n = firstChar(s)
			s = s[n:]
			p.one(lowerLetter(c))
		case c == '%':
			p.stars.add(p.size)
		case c == '_':
			p.element(true)
		default:
			p.one(lowerLetter(c))
		}
	}
	return p.ready()
}

func newGlob(s string) *pattern {
	p := &pattern{}
	for len(s) > 0 {
		c, n := firstChar(s)
		s = s[n:]
		switch c {
		case '*':
			p.stars.add(p.size)
		case '?':
			p.element(true)
		case '[':
			not, ranges, rest, ok := globSet(s)
			if !ok {
				return nil
			}
			p.element(not, ranges...)
			s = rest
		default:
			p.one(c)
		}
	}
	return p.ready()
}

// globSet parses a set after its opening bracket: [abc], [a-z], [^x], []x], [x-].
func globSet(s string) (not bool, ranges [][2]rune, rest string, ok bool) {
	take := func() (c rune) {
		if s == "" {
			return 0
		}
		c, n := firstChar(s)
		s = s[n:]
		return c
	}
	c := take()
	if c == '^' {
		not = true
		c = take()
	}
	if c == ']' {
		ranges = append(ranges, [2]rune{']', ']'})
		c = take()
	}
	before := rune(0)
	for c != 0 && c != ']' {
		if c == '-' && s != "" && s[0] != ']' && before > 0 {
			c = take()
			ranges = append(ranges, [2]rune{before, c})
			before = 0
		} else {
			ranges = append(ranges, [2]rune{c, c})
			before = c
		}
		c = take()
	}
	return not, ranges, s, c == ']'
}
