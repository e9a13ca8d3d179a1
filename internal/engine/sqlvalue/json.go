package sqlvalue

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/decimal"
)

// maxJSONDepth is how deep arrays and objects may nest. It is the limit of SQLite's JSON functions.
const maxJSONDepth = 1000

// checkJSON checks text as input for the kind JSON or JSONB.
func checkJSON(text string, k Kind) error {
	depth := 0
	for at := 0; at < len(text) && depth <= maxJSONDepth; at++ {
		switch text[at] {
		case '"':
			at = stringEnd(text, at) - 1
		case '[', '{':
			depth++
		case ']', '}':
			depth--
		}
	}
	if depth > maxJSONDepth || len(text) > MaxLength {
		return unsupported(outOfRange(text, k))
	}
	if !utf8.ValidString(text) || !json.Valid([]byte(text)) {
		return invalid(text, k)
	}
	return nil
}

// stringEnd returns the index after the JSON string that begins at text[at].
func stringEnd(text string, at int) int {
	for at++; at < len(text) && text[at] != '"'; at++ {
		if text[at] == '\\' {
			at++
		}
	}
	return at + 1
}

// document is valid JSON with an index of its values. A flat index needs a fraction of the memory of a tree.
type document struct {
	text   string
	tokens []token // each value and key in the order of the text
}

// token is a value or a key.
type token struct {
	start, end int32 // the place in the text
	next       int32 // the first token that is no part of this one
}

// parseJSON checks text as input for JSONB.
func parseJSON(text string) (document, error) {
	d := document{text: text}
	if err := checkJSON(text, JSONB); err != nil {
		return d, err
	}
	var open []int
	for at := 0; at < len(text); {
		end := at + 1
		switch c := text[at]; {
		case isSpace(c) || c == ',' || c == ':':
			at++
			continue
		case c == ']' || c == '}':
			closed := &d.tokens[open[len(open)-1]]
			closed.end, closed.next = int32(end), int32(len(d.tokens))
			open, at = open[:len(open)-1], at+1
			continue
		case c == '[' || c == '{':
			open = append(open, len(d.tokens))
		case c == '"':
			end = stringEnd(text, at)
			if _, ok := unquote(text[at:end]); !ok && strings.Contains(text[at:end], `\u0000`) {
				return d, withState("22P05", invalid(text, JSONB))
			} else if !ok {
				return d, invalid(text, JSONB)
			}
		default:
			for end < len(text) && !isSpace(text[end]) && !strings.Contains(",]}", text[end:end+1]) {
				end++
			}
			if c <= '9' {
				if _, err := decimal.Parse(text[at:end]); err != nil {
					return d, unsupported(outOfRange(text, JSONB))
				}
			}
		}
		d.tokens, at = append(d.tokens, token{int32(at), int32(end), int32(len(d.tokens) + 1)}), end
	}
	return d, nil
}

// source returns the text of a scalar, or the opening bracket.
func (d document) source(i int32) string {
	text := d.text[d.tokens[i].start:d.tokens[i].end]
	if text[0] == '[' || text[0] == '{' {
		return text[:1]
	}
	return text
}

func (d document) string(i int32) string {
	s, _ := unquote(d.source(i)) // parseJSON has checked it
	return s
}

// children returns the elements of an array, or the keys of an object. Each key is followed by its value in d.tokens. As in
// PostgreSQL, shorter keys come first, and the last of equal keys counts.
func (d document) children(i int32) []int32 {
	var children []int32
	if d.source(i) == "[" {
		for child := i + 1; child < d.tokens[i].next; child = d.tokens[child].next {
			children = append(children, child)
		}
		return children
	}
	type member struct {
		key   string
		token int32
	}
	var members []member
	for key := i + 1; key < d.tokens[i].next; key = d.tokens[key+1].next {
		members = append(members, member{d.string(key), key})
	}
	slices.SortFunc(members, func(a, b member) int {
		return cmp.Or(cmp.Compare(len(a.key), len(b.key)), strings.Compare(a.key, b.key), cmp.Compare(b.token, a.token))
	})
	for _, m := range slices.CompactFunc(members, func(a, b member) bool { return a.key == b.key }) {
		children = append(children, m.token)
	}
	return children
}

// normalizeJSON returns text as PostgreSQL prints it as a jsonb.
func normalizeJSON(text string) (string, error) {
	d, err := parseJSON(text)
	if err != nil {
		return "", err
	}
	normal := d.append(make([]byte, 0, len(text)), 0)
	if len(normal) > MaxLength {
		return "", unsupported(outOfRange(text, JSONB))
	}
	return string(normal), nil
}

// append appends the normal form of a token. It stops when the text is too long.
func (d document) append(text []byte, i int32) []byte {
	switch source := d.source(i); {
	case len(text) > MaxLength:
		return text
	case source == "[" || source == "{":
		text = append(text, source...)
		for n, child := range d.children(i) {
			if n > 0 {
				text = append(text, ", "...)
			}
			if text = d.append(text, child); source == "{" {
				text = d.append(append(text, ": "...), child+1)
			}
		}
		return append(text, source[0]+2) // the closing bracket
	case source[0] == '"':
		return AppendJSONString(text, d.string(i))
	case source[0] <= '9':
		return append(text, decimal.MustParse(source).String()...)
	default:
		return append(text, source...)
	}
}

// The characters that JSON writes as a backslash and a letter, and those letters.
const (
	escaped       = "\"\\\b\f\n\r\t/"
	escapeLetters = `"\bfnrt/`
)

// AppendJSONString appends s in quotes, with the escapes that PostgreSQL writes.
func AppendJSONString(text []byte, s string) []byte {
	text = append(text, '"')
	for _, c := range []byte(s) {
		if c >= ' ' && c != '"' && c != '\\' {
			text = append(text, c)
		} else if i := strings.IndexByte(escaped, c); i >= 0 {
			text = append(text, '\\', escapeLetters[i])
		} else {
			text = fmt.Appendf(text, `\u%04x`, c)
		}
	}
	return append(text, '"')
}

// unquote returns the text of a valid JSON string. ok is false if it has \u0000 or half a surrogate pair.
func unquote(quoted string) (s string, ok bool) {
	rest := quoted[1 : len(quoted)-1]
	if !strings.Contains(rest, `\`) {
		return rest, true
	}
	code := func() rune {
		if !strings.HasPrefix(rest, `\u`) {
			return 0
		}
		n, _ := strconv.ParseUint(rest[2:6], 16, 16) // the string is valid
		rest = rest[6:]
		return rune(n)
	}
	var text []byte
	for rest != "" {
		switch {
		case rest[0] != '\\':
			text, rest = append(text, rest[0]), rest[1:]
		case rest[1] != 'u':
			text, rest = append(text, escaped[strings.IndexByte(escapeLetters, rest[1])]), rest[2:]
		default:
			r := code()
			if utf16.IsSurrogate(r) {
				if r = utf16.DecodeRune(r, code()); r == utf8.RuneError {
					return "", false
				}
			}
			if r == 0 {
				return "", false
			}
			text = utf8.AppendRune(text, r)
		}
	}
	return string(text), true
}

// jsonText returns what ->> gives for a JSON value: the text of a string, nil for null, and any other value as it is.
func jsonText(text string) (any, error) {
	if err := checkJSON(text, JSON); err != nil {
		return nil, err
	}
	if text = trimSpace(text); text == "null" {
		return nil, nil
	}
	if text[0] != '"' {
		return text, nil
	}
	s, ok := unquote(text)
	if !ok {
		return nil, invalid(text, JSONB)
	}
	return s, nil
}

// jsonScalar returns the boolean or the number that a JSONB is, for a cast to the kind to.
func jsonScalar(text string, to Kind) (any, error) {
	if to == Boolean && (text == "true" || text == "false") {
		return text == "true", nil
	}
	if d, err := decimal.Parse(text); err == nil && to != Boolean {
		return d, nil
	}
	return nil, withState("22023", invalid(text, to))
}

// rank orders the kinds of JSON values as PostgreSQL does: null, string, number, false, true, array, object.
func (d document) rank(i int32) int {
	if rank := strings.IndexByte(`n"0ft[{`, d.source(i)[0]); rank >= 0 {
		return rank
	}
	return 2
}

// compare orders JSONB values as PostgreSQL does, where an empty array is less than any other document.
func (d document) compare(e document) int {
	filled := func(d document) int {
		if d.source(0) == "[" && len(d.tokens) == 1 {
			return 0
		}
		return 1
	}
	return cmp.Or(cmp.Compare(filled(d), filled(e)), d.compareTokens(0, e, 0))
}

func (d document) compareTokens(i int32, e document, j int32) int {
	switch source := d.source(i); {
	case d.rank(i) != e.rank(j):
		return cmp.Compare(d.rank(i), e.rank(j))
	case source[0] == '"':
		return strings.Compare(d.string(i), e.string(j))
	case source[0] <= '9':
		return decimal.MustParse(source).Cmp(decimal.MustParse(e.source(j)))
	case source == "[" || source == "{":
		left, right := d.children(i), e.children(j)
		order := cmp.Compare(len(left), len(right))
		for n := 0; order == 0 && n < len(left); n++ {
			if order = d.compareTokens(left[n], e, right[n]); order == 0 && source == "{" {
				order = d.compareTokens(left[n]+1, e, right[n]+1)
			}
		}
		return order
	}
	return 0
}
