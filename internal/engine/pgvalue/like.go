package pgvalue

import (
	"strings"
	"unicode/utf8"
)

func likeFunctions() []definition {
	like := func(c *call) any { return c.like(c.subject(), c.text(1)) }
	ilike := func(c *call) any { return c.like(lower(c.subject()), lower(c.text(1))) }
	return []definition{
		routine("bytea_like", "~~(bytea,*)", like),
		routine("bytea_not_like", "!~~(bytea,*)", not(like)),
		routine("like", "~~(text,*); ~~", like),
		routine("not_like", "!~~(text,*); !~~", not(like)),
		routine("ilike", "~~*(text,*); ~~*", ilike),
		routine("not_ilike", "!~~*(text,*); !~~*", not(ilike)),
		function("like_escape(text,*)", likeEscape),
		function("similar_to_escape", similarToRegexp),
	}
}

// subject returns the text that a pattern is matched against. A character(n) has its blanks there.
func (c *call) subject() string {
	if c.Params[0] != Bpchar {
		return c.text(0)
	}
	return c.shown(0)
}

// like matches a pattern. After a mismatch only the last percent sign needs to take one more character.
func (c *call) like(text, pattern string) bool {
	var retryText, retryPattern string
	for text != "" {
		literal := strings.TrimPrefix(pattern, `\`)
		switch {
		case pattern == `\`:
			return c.endsWithEscape()
		case strings.HasPrefix(pattern, "%"):
			rest := strings.TrimLeft(pattern, "%_")
			needed := int64(strings.Count(pattern[:len(pattern)-len(rest)], "_"))
			skipped := c.offset(text, needed)
			if enough := c.count(text[:skipped]) == needed; !enough || rest == "" {
				return enough
			} else if rest == `\` {
				return c.endsWithEscape()
			}
			text, pattern = text[skipped:], rest
			retryText, retryPattern = text, pattern
		case strings.HasPrefix(pattern, "_"):
			text, pattern = text[c.offset(text, 1):], pattern[1:]
		case literal != "" && literal[0] == text[0]:
			text, pattern = text[1:], literal[1:]
		case retryText == "" || len(text) < len(retryText) && !c.spend(len(retryText)-len(text)):
			return false
		default:
			retryText = retryText[c.offset(retryText, 1):]
			text, pattern = retryText, retryPattern
		}
	}
	return strings.Trim(pattern, "%") == ""
}

func (c *call) endsWithEscape() bool {
	return c.check(Errorf("22025", "LIKE pattern must not end with escape character"))
}

// escapeCharacter returns the character after ESCAPE, or -1 if there is none.
func (c *call) escapeCharacter() rune {
	text := arg(c, 1, `\`)
	r, size := utf8.DecodeRuneInString(text)
	if size < len(text) {
		c.fail("22025", "invalid escape string")
	}
	if size == 0 {
		return -1
	}
	return r
}

// likeEscape rewrites a pattern so that its escape character is the backslash.
func likeEscape(c *call) any {
	var out strings.Builder
	escape, escaped := c.escapeCharacter(), false
	for _, r := range c.text(0) {
		if !escaped && (r == escape || r == '\\') {
			out.WriteByte('\\')
		}
		if escaped = !escaped && r == escape; !escaped {
			out.WriteRune(r)
		}
	}
	return out.String()
}

// similarToRegexp rewrites a pattern of SIMILAR TO.
func similarToRegexp(c *call) any {
	var out []byte
	escape, escaped := c.escapeCharacter(), false
	depth, opened := 0, 0 // of brackets, and the place of the outermost
	for _, r := range c.text(0) {
		text := string(r)
		switch {
		case escaped && r == '"' && depth == 0:
			return c.unsupported("a SIMILAR pattern with separators")
		case escaped:
			text, escaped = `\`+text, false
		case r == escape:
			text, escaped = "", true
		case r == '\\', depth == 0 && strings.Contains(".^$", text):
			text = `\` + text
		case r == '[':
			if depth++; depth == 1 {
				opened = len(out)
			}
		case depth > 0:
			if r == ']' && string(out[opened:]) != "[" && string(out[opened:]) != "[^" {
				depth--
			}
		case r == '%':
			text = ".*"
		case r == '_':
			text = "."
		case r == '(':
			text = "(?:"
		}
		out = append(out, text...)
	}
	return "^(?:" + string(out) + ")$"
}
