package statement

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// A word is a token.
type word struct {
	text       string // in small letters, and without the quotes of a name
	quoted     bool   // so it is no keyword
	depth      int    // number of parentheses around it; a parenthesis is outside itself
	start, end int    // in the text
}

type words []word

func wordsOf(sql string) words {
	var list words
	depth := 0
	for _, token := range aergosql.Split(sql) {
		raw := sql[token.Start:token.End]
		if raw == ")" {
			depth--
		}
		text := aergosql.NameOf(raw)
		list = append(list, word{text: text, quoted: len(text) != len(raw), depth: depth, start: token.Start, end: token.End})
		if raw == "(" {
			depth++
		}
	}
	return list
}

// at returns the text of a word, or "" if there is none.
func (s words) at(i int) string {
	if i < 0 || i >= len(s) {
		return ""
	}
	return s[i].text
}

// is tells whether a word is a certain keyword or sign.
func (s words) is(i int, keyword string) bool {
	return s.at(i) == keyword && !s[i].quoted
}

// find returns the position of the first of some keywords outside parentheses, or len(s).
func (s words) find(keywords ...string) int {
	for i, w := range s {
		if w.depth == s[0].depth && !w.quoted && slices.Contains(keywords, w.text) {
			return i
		}
	}
	return len(s)
}

// split returns the parts between the separators that are outside parentheses.
func (s words) split(separator string) []words {
	var parts []words
	for len(s) > 0 {
		end := s.find(separator)
		parts = append(parts, s[:end])
		s = s[min(end+1, len(s)):]
	}
	return parts
}

// column returns the name if the words are only a column, with or without its table.
func (s words) column() (name string, ok bool) {
	if len(s) == 3 && s.is(1, ".") {
		s = s[2:]
	}
	return s.at(0), len(s) == 1
}

// insertSelect reads INTO t (columns) SELECT values FROM u. ok is false for any other form, also one with a condition.
func (s words) insertSelect() (columns []string, values []words, from string, ok bool) {
	query, source := s.find("select"), s.find("from")
	if !s.is(2, "(") || query < 4 || source < query || source == len(s) {
		return nil, nil, "", false
	}
	for _, column := range s[3 : query-1].split(",") {
		columns = append(columns, column.at(0))
	}
	values = s[query+1 : source].split(",")
	from, ok = s[source+1:].column()
	return columns, values, from, ok && len(columns) == len(values)
}
