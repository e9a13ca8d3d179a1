package compiler

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// needsQuotes refuses an unquoted keyword as a name. of is the kind of object that is being named.
func (p *parser) needsQuotes(i int, of string) error {
	if word := p.Upper(i); word == "END" || aergosql.ReservedWord(word) {
		return p.Fail(fault.ContractSyntax, p.Offset(i), "write "+aergosql.Name(aergosql.Fold(word)), "%s is a keyword, so it needs quotes as the name of %s", p.Val(i), of)
	}
	return nil
}

// off gives the offset of the next token, or of the end.
func (p *parser) off() int { return p.Offset(p.i) }

// is tells whether the next tokens are these words.
func (p *parser) is(words ...string) bool { return p.Has(p.i, words...) }

// take moves past the words if they come next.
func (p *parser) take(words ...string) bool {
	if p.is(words...) {
		p.i += len(words)
		return true
	}
	return false
}

// takeOp moves past an operator if it comes next.
func (p *parser) takeOp(x string) bool {
	if p.Op(p.i, x) {
		p.i++
		return true
	}
	return false
}

// expect moves past the words or operators, or fails.
func (p *parser) expect(what ...string) error {
	for _, x := range what {
		if !p.take(x) && !p.takeOp(x) {
			return p.unexpected("expected " + x)
		}
	}
	return nil
}

// unexpected gives an error about the next token.
func (p *parser) unexpected(what string) *fault.Error {
	if p.i >= len(p.Tokens) {
		return p.Fail(fault.ContractSyntax, len(p.Text), "", "%s, but the source ends here", what)
	}
	return p.Fail(fault.ContractSyntax, p.off(), "", "%s, not %s", what, p.Val(p.i))
}

// name parses a name without quotes and folds it to lower case.
func (p *parser) name(of string) (string, error) {
	if p.i >= len(p.Tokens) || p.Tokens[p.i].Kind != aergosql.Word && p.Tokens[p.i].Kind != aergosql.Quoted {
		return "", p.unexpected("expected the name of " + of)
	}
	x := p.Val(p.i)
	if p.Tokens[p.i].Kind == aergosql.Quoted {
		x = x[1 : len(x)-1]
	}
	name, ok := aergosql.PlainName(x)
	if !ok {
		return "", p.Fail(fault.InvalidSchema, p.off(), "use a-z, 0-9 and _, at most 63 characters", "%s is not a valid name", x)
	}
	p.i++
	return name, nil
}

// identifier parses a name that SQLite does not see: [a-z][a-z0-9_]{0,62}.
func (p *parser) identifier(of string) (string, error) {
	at := p.off()
	n, err := p.name(of)
	if err == nil && n[0] == '_' {
		err = p.Fail(fault.InvalidSchema, at, "choose another name", "the name %s does not begin with a letter", n)
	}
	return n, err
}

// until finds the end of the SQL that begins at the next token: the first semicolon, or the first
// token outside parentheses and CASE … END for which stop is true. In an action (body) an END there
// is an error.
func (p *parser) until(body bool, stop func(i int) bool) (int, error) {
	depth, cases := 0, 0
	var open [aergosql.MaxParens]int
	for i := p.i; i < len(p.Tokens); i++ {
		t := p.Tokens[i]
		if depth == 0 && cases == 0 {
			if stop != nil && stop(i) || p.Op(i, ";") {
				return i, nil
			}
		}
		switch {
		case t.Kind == aergosql.Word && body:
			switch p.Upper(i) {
			case "CASE":
				cases++
			case "END":
				if cases > 0 {
					cases--
				} else if depth == 0 {
					return 0, p.Fail(fault.ContractSyntax, t.Start, "", "expected a semicolon before END")
				}
			}
		case p.Op(i, "("):
			if depth == aergosql.MaxParens {
				return 0, p.Fail(fault.ContractTooLarge, t.Start, "use fewer nested parentheses", "more than %d open parentheses", aergosql.MaxParens)
			}
			open[depth] = i
			depth++
		case p.Op(i, ")"):
			if depth--; depth < 0 {
				return 0, p.Fail(fault.ContractSyntax, t.Start, "", "there is one closing parenthesis too many")
			}
		case p.Op(i, ";"):
			if depth > 0 {
				return 0, p.Fail(fault.ContractSyntax, p.Tokens[open[depth-1]].Start, "", "a parenthesis is not closed before the next semicolon")
			}
			return 0, p.Fail(fault.ContractSyntax, t.Start, "", "a CASE is not closed by END")
		}
	}
	if depth > 0 {
		return 0, p.Fail(fault.ContractSyntax, p.Tokens[open[depth-1]].Start, "", "a parenthesis is not closed")
	}
	return 0, p.Fail(fault.ContractSyntax, len(p.Text), "", "the source ends here, expected ;")
}
