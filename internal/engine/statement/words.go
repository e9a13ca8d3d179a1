package statement

import (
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
