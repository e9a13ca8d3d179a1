package sqltype

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// parser reads SQLite's grammar (https://sqlite.org/lang.html) by recursive descent. After a failure it is at the end of
// the input, so all loops end, and the tree must not be used.
type parser struct {
	sql     string
	tokens  []aergosql.Token
	at      int
	depth   int
	failed  bool
	failure *Error // why it has failed

	// numbers has the number that SQLite gives to each named parameter. If it is nil, only ?N is a parameter.
	numbers map[string]int
	highest int // number of a parameter

	// isLenient lets it accept what only the schema of a SQLite file may have. Invariant: it is false for SQL that decides a hash.
	isLenient bool

	outline   *outline
	onName    func(name)  // it gets each name of a table, a column or an alias, and may be nil
	cancelled func() bool // see Env
}

func newParser(sql string) *parser { return &parser{sql: sql, tokens: aergosql.Split(sql)} }

func newLenientParser(sql string) *parser {
	p := newParser(sql)
	p.isLenient = true
	return p
}

func (p *parser) fail() {
	if _, text := p.peek(0); text != "" {
		p.refuse(p.offset(), Syntax, fmt.Sprintf("near %.40q: syntax error", text), "")
	}
	p.refuse(p.offset(), Syntax, "incomplete input", "")
}

// refuse ends the parse with an error, unless it has one already.
func (p *parser) refuse(at int, cause Cause, what, advice string) {
	if !p.failed {
		p.failure = &Error{Cause: cause, What: what, Advice: advice, Offset: at}
	}
	p.failed, p.at = true, len(p.tokens)
}

// offset returns where the next token begins.
func (p *parser) offset() int {
	if p.at >= len(p.tokens) {
		return len(p.sql)
	}
	return p.tokens[p.at].Start
}

// since returns the span from an offset to the end of the last token that was read.
func (p *parser) since(start int) span {
	if p.at == 0 {
		return span{start, start}
	}
	return span{start, max(start, p.tokens[p.at-1].End)}
}

// end checks that the input is over.
func (p *parser) end() {
	for p.accept(";") {
	}
	if p.at < len(p.tokens) {
		p.fail()
	}
}

// enter counts a level of nesting, which the caller ends with leave. It returns false after a failure.
func (p *parser) enter() bool {
	if p.depth++; p.depth > maxDepth || p.cancelled != nil && p.cancelled() {
		p.refuse(0, TooComplex, errTooComplex.What, errTooComplex.Advice)
	}
	return !p.failed
}

func (p *parser) leave() { p.depth-- }

// peek returns the kind and text of the token that is n tokens ahead.
func (p *parser) peek(n int) (aergosql.Kind, string) {
	if p.at+n >= len(p.tokens) {
		return aergosql.Bad, ""
	}
	t := p.tokens[p.at+n]
	return t.Kind, p.sql[t.Start:t.End]
}

// sees tells whether these keywords or operators come next.
func (p *parser) sees(words ...string) bool {
	for i, word := range words {
		if _, text := p.peek(i); len(text) != len(word) || !unicode15.EqualFold(text, word) {
			return false
		}
	}
	return true
}

// accept consumes these keywords or operators if they come next.
func (p *parser) accept(words ...string) bool {
	if !p.sees(words...) {
		return false
	}
	p.at += len(words)
	return true
}

// acceptAny consumes one of these keywords if it comes next.
func (p *parser) acceptAny(words ...string) bool {
	return slices.ContainsFunc(words, func(word string) bool { return p.accept(word) })
}

func (p *parser) expect(words ...string) {
	if !p.accept(words...) {
		p.fail()
	}
}

// list calls entry for each entry of a list with commas.
func (p *parser) list(entry func()) {
	for entry(); p.accept(","); {
		entry()
	}
}

// unquoted returns what a name or a quoted literal stands for.
func unquoted(token string) string {
	switch quote := token[:1]; quote {
	case "[":
		return token[1 : len(token)-1]
	case "'", `"`, "`":
		return strings.ReplaceAll(token[1:len(token)-1], quote+quote, quote)
	}
	return token
}

// seesName tells whether the token that is n tokens ahead can be a name.
func (p *parser) seesName(n int) bool {
	kind, text := p.peek(n)
	return kind == aergosql.Quoted || kind == aergosql.String || kind == aergosql.Word && !aergosql.ReservedWord(text)
}

// written reads a name, and keeps its case.
func (p *parser) written() string {
	kind, text := p.peek(0)
	if kind != aergosql.Word && kind != aergosql.Quoted && kind != aergosql.String {
		p.fail()
		return ""
	}
	p.at++
	return unquoted(text)
}

func (p *parser) name() name {
	start := p.offset()
	text := aergosql.Fold(p.written())
	return name{p.since(start), text}
}

// noted passes the name of a table, a column or an alias to onName, and returns it.
func (p *parser) noted(n name) name {
	if p.onName != nil {
		p.onName(n)
	}
	return n
}

// names reads a list of names in parentheses, if one comes next.
func (p *parser) names() (names []name) {
	if p.accept("(") {
		p.list(func() { names = append(names, p.noted(p.name())) })
		p.expect(")")
	}
	return names
}

// joinWords can precede JOIN. SQLite does not reserve them, but they are no alias without AS.
var joinWords = []string{"NATURAL", "LEFT", "RIGHT", "FULL", "INNER", "CROSS", "OUTER"}

// alias reads an alias as it is written, if one comes next.
func (p *parser) alias() string {
	if p.accept("AS") {
		return p.aliasName()
	}
	_, second := p.peek(2)
	if !p.seesName(0) || p.sees("INDEXED") || p.sees("WINDOW") && unicode15.EqualFold(second, "AS") ||
		slices.ContainsFunc(joinWords, func(word string) bool { return p.sees(word) }) {
		return ""
	}
	return p.aliasName()
}

func (p *parser) aliasName() string {
	start := p.offset()
	written := p.written()
	if p.onName != nil {
		p.onName(name{p.since(start), aergosql.Fold(written)})
	}
	return p.outline.alias(written)
}

// paramNumber returns the number of the parameter ?N, or 0 for any other token.
func paramNumber(token string) int {
	digits, is := strings.CutPrefix(token, "?")
	if !is {
		return 0
	}
	if n, err := strconv.Atoi(digits); err == nil && n <= maxParams {
		return n
	}
	return 0
}

// parameters returns the highest number of a parameter.
func (p *parser) parameters() (n int) {
	for _, t := range p.tokens {
		n = max(n, paramNumber(p.sql[t.Start:t.End]))
	}
	return n
}

// qualifiers returns the names that precede a dot, in order. The ledger looks for an unqualified table in these schemas first.
func (p *parser) qualifiers() (names []string) {
	seen := map[string]bool{}
	for i := 1; i < len(p.tokens); i++ {
		if t, before := p.tokens[i], p.tokens[i-1]; p.sql[t.Start:t.End] == "." {
			if name := aergosql.NameOf(p.sql[before.Start:before.End]); name != "" && !seen[name] {
				names, seen[name] = append(names, name), true
			}
		}
	}
	return names
}
