package aergosql

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
)

// Verb returns the word, in upper case, that tells what a statement does: its first token, or the INSERT, REPLACE, UPDATE or DELETE
// after its WITH clause. token returns the text of a token, and "" after the last one.
func Verb(token func(i int) string) string {
	first := unicode15.ToUpper(token(0))
	for i, depth := 1, 0; first == "WITH" && token(i) != ""; i++ {
		switch word := token(i); {
		case word == "(":
			depth++
		case word == ")":
			depth--
		case depth == 0 && token(i-1) == ")":
			switch word = unicode15.ToUpper(word); word {
			case "INSERT", "REPLACE", "UPDATE", "DELETE":
				return word
			case "SELECT", "VALUES":
				return first
			}
		}
	}
	return first
}

// Splitter finds the ends of statements in a sequence of tokens. The semicolons in the body of a trigger do not end its statement.
// The zero value is ready for the first token.
type Splitter struct {
	tokens       int    // of the present statement so far
	creates      bool   // the statement begins with CREATE, and its kind of object is not known yet
	mayHaveBody  bool   // it creates a trigger or a similar object
	inBody       bool   // after its BEGIN
	before, last string // the last two tokens
}

// Ends takes the text of the next token, and reports whether it is the semicolon that ends a statement.
func (s *Splitter) Ends(token string) bool {
	is := func(word string) bool { return unicode15.EqualFold(token, word) }
	closed := unicode15.EqualFold(s.last, "END") && (s.before == ";" || unicode15.EqualFold(s.before, "BEGIN"))
	switch {
	case token == ";" && (!s.inBody || closed):
		*s = Splitter{}
		return true
	case s.tokens == 0:
		s.creates = is("CREATE")
	case s.creates && !slices.ContainsFunc([]string{"OR", "REPLACE", "TEMP", "TEMPORARY"}, is):
		s.creates, s.mayHaveBody = false, slices.ContainsFunc([]string{"TRIGGER", "ACTION", "FUNCTION", "PROCEDURE"}, is)
	case s.mayHaveBody && is("BEGIN"):
		s.inBody = true
	}
	s.tokens++
	s.before, s.last = s.last, token
	return false
}

// FirstStatement returns the first statement of a script without its semicolon, or "". rest is "" unless another one follows. It reads no further than that.
func FirstStatement(script string) (first, rest string) {
	var splitter Splitter
	script = skipEmpty(script)
	for at := 0; at < len(script); {
		kind, n := Next(script[at:])
		if kind != Space && splitter.Ends(script[at:at+n]) {
			return script[:at], skipEmpty(script[at:])
		}
		at += max(n, 1)
	}
	return script, ""
}

// skipEmpty removes the spaces, comments and semicolons at the beginning of a script.
func skipEmpty(script string) string {
	for script != "" {
		kind, n := Next(script)
		if kind != Space && script[0] != ';' {
			break
		}
		script = script[n:]
	}
	return script
}

// IndexSemicolon returns the offset of the first token of a text that is a semicolon, or -1. It is several times as fast as [Scan].
func IndexSemicolon(text string) int {
	for at := 0; at < len(text); at++ {
		if !concernsSemicolons[text[at]] {
			continue
		}
		switch text[at] {
		case ';':
			return at
		case ':', '@', '$', '#': // what these begin depends on the tokens before them
			return scanToSemicolon(text)
		}
		_, n := Next(text[at:])
		at += n - 1
	}
	return -1
}

// concernsSemicolons has the semicolon, and the first bytes of the tokens that can contain one.
var concernsSemicolons = [256]bool{';': true, '\'': true, '"': true, '`': true, '[': true, '-': true, '/': true, ':': true, '@': true, '$': true, '#': true}

func scanToSemicolon(text string) int {
	for t := range Scan(text) {
		if text[t.Start] == ';' {
			return t.Start
		}
	}
	return -1
}
