package contracttest

import (
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
)

// owner is the persona that deploys the contracts and owns the ledger.
const owner = "owner"

// codeText is the error code of a malformed test file, codeFailed that of a failed test.
const (
	codeText   = fault.TestSyntax
	codeFailed = fault.TestFailed
)

// script is a parsed test file.
type script struct {
	name, text string
	contract   string   // contract of an action name without a prefix
	deploys    []step   // steps before the first test
	tests      []test   // at least one
	personas   []string // without owner, in order of first appearance
}

type test struct {
	name  string
	off   int
	line  int // line of off, from 1
	steps []step
}

// step is one statement of a test, with its offset in the file.
type step struct {
	off int
	do  statement
}

// parser reads the tokens of a file. Each reading method moves the cursor behind the tokens that it read.
type parser struct {
	script
	sqltext.Cursor

	line, lineAt int // line of the last test, and its offset
}

// parse parses a whole test file.
func parse(name, contract, text string) (*script, error) {
	p := &parser{line: 1, script: script{name: name, text: text, contract: contract}}
	if !utf8.ValidString(text) || strings.IndexByte(text, 0) >= 0 {
		return nil, fault.New(codeText, "Save the file as UTF-8.", "%s is not UTF-8 text", name)
	}
	p.Source = aergosql.PlainText(name, text)
	p.Tokens = split(text)
	p.End = len(p.Tokens)
	for !p.AtEnd() {
		switch {
		case p.Take("TEST"):
			if err := p.test(); err != nil {
				return nil, err
			}
		case len(p.tests) == 0 && p.Sees("DEPLOY"):
			s, err := p.statement()
			if err != nil {
				return nil, err
			}
			p.deploys = append(p.deploys, s)
		default:
			return nil, p.wrong("TEST 'name' AS … END;")
		}
	}
	if len(p.tests) == 0 {
		return nil, fault.New(codeFailed, "Write one: TEST 'name' AS CALL …; EXPECT SELECT … = value; END;", "%s has no test", name)
	}
	return &p.script, nil
}

// split cuts a text into tokens. A colon is always a token of its own, since this language has no
// :parameters.
func split(text string) []aergosql.Token {
	var list []aergosql.Token
	for _, t := range aergosql.Split(text) {
		if text[t.Start] != ':' {
			list = append(list, t)
			continue
		}
		list = append(list, aergosql.Token{Kind: aergosql.Op, Start: t.Start, End: t.Start + 1})
		for _, rest := range split(text[t.Start+1 : t.End]) {
			rest.Start, rest.End = rest.Start+t.Start+1, rest.End+t.Start+1
			list = append(list, rest)
		}
	}
	return list
}

func (p *parser) test() error {
	t := test{off: p.Tokens[p.Next-1].Start}
	t.line = p.line + strings.Count(p.text[p.lineAt:t.off], "\n")
	p.line, p.lineAt = t.line, t.off
	at := p.off()
	name, err := p.string("the test's name: TEST 'name' AS")
	if err != nil {
		return err
	}
	t.name = name
	switch {
	case strings.TrimSpace(name) == "":
		return p.fail(at, "", "a test needs a name")
	case slices.ContainsFunc(p.tests, func(o test) bool { return o.name == name }):
		return p.fail(at, "Give each test a different name.", "there is another test of this name")
	case len(p.tests) == maxTests:
		return p.fail(at, "Split the file.", "a file holds at most "+strconv.Itoa(maxTests)+" tests")
	case !p.Take("AS"):
		return p.wrong("AS")
	}
	for !p.Take("END") {
		if p.AtEnd() {
			return p.fail(t.off, "", "this test has no END;")
		}
		s, err := p.statement()
		if err != nil {
			return err
		}
		t.steps = append(t.steps, s)
	}
	if len(t.steps) == 0 {
		return p.fail(t.off, "", "this test holds no statement")
	}
	p.tests = append(p.tests, t)
	return p.end()
}

func (p *parser) statement() (step, error) {
	s := step{off: p.off()}
	var err error
	switch {
	case p.Take("AS"):
		return p.as(s)
	case p.Take("CALL"):
		s.do, err = p.call(owner)
	case p.Take("BRANCH"):
		var name string
		name, err = p.branch()
		s.do = newBranch{name}
	case p.Take("SWITCH"):
		var name string
		name, err = p.branch()
		s.do = switchTo{name}
	case p.Take("MERGE"):
		s.do, err = p.merge()
	case p.Take("EXPECT"):
		return p.expect(s, owner)
	case p.Take("AT"):
		s.do, err = p.clock()
	case p.Take("GRANT"):
		s.do, err = p.grant("grant", "TO")
	case p.Take("REVOKE"):
		s.do, err = p.grant("revoke", "FROM")
	case p.Take("DEPLOY"):
		var name string
		name, err = p.name("the name of a contract, whose NAME.sql lies beside the test")
		s.do = deploy{name}
	default:
		return s, p.wrong("a statement: [AS persona:] CALL, EXPECT, BRANCH, SWITCH, MERGE, GRANT, REVOKE, AT, DEPLOY, or END")
	}
	if err != nil {
		return s, err
	}
	return s, p.end()
}

// as parses the rest of a statement after AS.
func (p *parser) as(s step) (step, error) {
	who, err := p.persona()
	switch {
	case err != nil:
		return s, err
	case !p.Take(":"):
		return s, p.wrong("a colon: AS " + who + ":")
	case p.Take("EXPECT"):
		return p.expect(s, who)
	case !p.Take("CALL"):
		return s, p.wrong("CALL or EXPECT; only @owner can run other statements")
	}
	if s.do, err = p.call(who); err != nil {
		return s, err
	}
	return s, p.end()
}

// call parses the rest of a statement after CALL.
func (p *parser) call(who string) (statement, error) {
	c := call{as: who, contract: p.contract}
	var err error
	if c.action, err = p.name("the action to call"); err != nil {
		return nil, err
	}
	if p.Take(".") {
		c.contract = c.action
		if c.action, err = p.name("the action to call"); err != nil {
			return nil, err
		}
	}
	if !p.Take("(") {
		return nil, p.wrong("( and the arguments")
	}
	if c.args, err = p.args(); err != nil {
		return nil, err
	}
	switch at := p.Next + 1; {
	case p.Take("FAILS"):
		v, err := p.value()
		text, ok := v.(string)
		if err != nil || !ok {
			p.Next = at
			return nil, p.wrong("the code or the text of the failure: FAILS 'AG0410'")
		}
		c.fails = &text
	case p.Take("RETURNS"):
		c.returns = &rows{off: p.off()}
		if c.returns.list, err = p.rows(); err != nil {
			return nil, err
		}
	}
	return c, nil
}

// args parses values or name => value up to the closing parenthesis.
func (p *parser) args() ([]argument, error) {
	var list []argument
	if p.Take(")") {
		return list, nil
	}
	for {
		a := argument{off: p.off()}
		if p.SeesKind(aergosql.Word) && sqltext.IsArrow(p.Source, p.Next+1) {
			var err error
			if a.name, err = p.name("a name"); err != nil {
				return nil, err
			}
			p.Next += 2
		}
		var err error
		if p.Sees("ROW") || p.Sees("NO") {
			a.value, err = p.foreignRow()
		} else {
			a.value, err = p.value()
		}
		if err != nil {
			return nil, err
		}
		list = append(list, a)
		switch {
		case p.Take(")"):
			return list, nil
		case !p.Take(","):
			return nil, p.wrong("a comma or )")
		}
	}
}

func (p *parser) merge() (statement, error) {
	name, err := p.branch()
	if err != nil {
		return nil, err
	}
	m := merge{source: name, included: -1, excluded: -1}
	m.strict = p.Take("STRICT")
	p.Take("CAREFUL") // demands what every merge does
	if !p.Take("EXPECT") {
		return m, nil
	}
	for _, c := range []struct {
		word string
		to   *int
	}{{"INCLUDED", &m.included}, {"EXCLUDED", &m.excluded}} {
		if !p.Take(c.word) {
			continue
		}
		off := p.off()
		v, err := p.value()
		if err != nil {
			return nil, err
		}
		n, ok := v.(int64)
		if !ok || n < 0 {
			return nil, p.fail(off, "", "expected a number of transactions")
		}
		*c.to = int(n)
	}
	if m.included < 0 && m.excluded < 0 {
		return nil, p.wrong("INCLUDED n EXCLUDED m")
	}
	return m, nil
}

func (p *parser) grant(action, preposition string) (statement, error) {
	g := grant{action: action, contract: p.contract}
	var err error
	if g.role, err = p.name("a role"); err != nil {
		return nil, err
	}
	if p.Take("OF") {
		if g.contract, err = p.name("a contract"); err != nil {
			return nil, err
		}
	}
	if !p.Take(preposition) {
		return nil, p.wrong(preposition + " persona")
	}
	g.who, err = p.persona()
	return g, err
}

// clockForms are the formats of a time after AT, in UTC.
var clockForms = []string{"2006-01-02T15:04", "2006-01-02T15:04:05", "2006-01-02T15:04:05.999", "2006-01-02"}

func (p *parser) clock() (statement, error) {
	off := p.off()
	text, err := p.string("a time: AT '2026-11-01T12:00'")
	if err != nil {
		return nil, err
	}
	for _, form := range clockForms {
		if t, err := time.Parse(form, strings.TrimSuffix(text, "Z")); err == nil {
			if t.Before(start) {
				return nil, p.fail(off, "", "a test begins at "+start.Format(clockForms[0])+", and its time cannot go back")
			}
			return clock{t}, nil
		}
	}
	return nil, p.fail(off, "", "write a time as '2026-11-01', '2026-11-01T12:00' or '2026-11-01T12:00:30', in UTC")
}

// branch parses the name of a branch: eu, or 'eu/berlin'.
func (p *parser) branch() (string, error) {
	if p.SeesKind(aergosql.String) {
		return p.string("")
	}
	return p.name("the name of a branch")
}

// persona parses @owner or another name.
func (p *parser) persona() (string, error) {
	if p.SeesKind(aergosql.Variable) && p.Val(p.Next)[0] == '@' {
		p.Next++
		return p.actor(p.Val(p.Next - 1)[1:], p.Tokens[p.Next-1].Start)
	}
	if p.SeesKind(aergosql.Word) {
		p.Next++
		return p.actor(p.Val(p.Next-1), p.Tokens[p.Next-1].Start)
	}
	return "", p.wrong("who: @owner, or a name such as bob")
}

var personaName = lazyregexp.New(`^[a-z_][a-z0-9_]{0,62}$`)

// actor adds a name to the personas of the file.
func (p *parser) actor(name string, off int) (string, error) {
	name = strings.ToLower(name)
	if !personaName().MatchString(name) {
		return "", p.fail(off, "", "the name of a persona can have only letters a-z, digits and _")
	}
	if name == owner || slices.Contains(p.personas, name) {
		return name, nil
	}
	if len(p.personas) == maxPersonas {
		return "", p.fail(off, "Split the file.", "a file has at most "+strconv.Itoa(maxPersonas)+" personas")
	}
	p.personas = append(p.personas, name)
	return name, nil
}
