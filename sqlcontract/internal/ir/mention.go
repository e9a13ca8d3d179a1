package ir

import (
	"sort"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
)

// A Mention is a name in the source of a contract that stands for a table or a column. The compiler records them for dialect 2,
// outside MIGRATION blocks.
type Mention struct {
	Start, End int // offsets in Source
	Table      *Table
	Column     *Column // nil if the name is the table's
	Result     bool    // the name also names a column of a result, which has no AS
}

// StoredAs returns the identity of the table or column.
func (m Mention) StoredAs() string {
	if m.Column != nil {
		return m.Column.StoredAs()
	}
	return m.Table.StoredAs()
}

// Mentions returns the mentions between two offsets of the source, in order.
func Mentions(c *Contract, start, end int) []Mention {
	all := c.compilation.Mentions
	at := func(offset int) int { return sort.Search(len(all), func(i int) bool { return all[i].Start >= offset }) }
	return all[at(start):at(end)]
}

// Meaning returns a part of the source in a form that a rename does not change: without comments and notes, with single blanks, and with the
// identities of tables and columns in place of their names.
func Meaning(c *Contract, start, end int) string {
	var words []string
	text, mentions := c.Source[start:end], Mentions(c, start, end)
	for _, t := range sqltext.WithoutNotes(&aergosql.Source{Text: text, Tokens: aergosql.Split(text)}) {
		word := text[t.Start:t.End]
		switch {
		case len(mentions) > 0 && mentions[0].Start == start+t.Start:
			word, mentions = aergosql.Name(mentions[0].StoredAs()), mentions[1:]
		case t.Kind == aergosql.Quoted:
			word = aergosql.Name(aergosql.NameOf(word))
		case t.Kind == aergosql.Word:
			word = aergosql.Fold(word)
		}
		words = append(words, word)
	}
	return strings.Join(words, " ")
}
