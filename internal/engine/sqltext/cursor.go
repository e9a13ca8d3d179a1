package sqltext

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// A Cursor reads the tokens [Next, End) of a text from left to right.
//
// Its methods take words in upper case, and operators such as "(". As for [aergosql.Source.Has], a word after a dot is no keyword.
type Cursor struct {
	*aergosql.Source
	Next int // the first unread token
	End  int // the token after the last one that the cursor may read
}

// NewCursor splits a text into tokens, and returns a cursor before the first one. name is the text's name in errors.
func NewCursor(name, text string) *Cursor {
	s := aergosql.PlainText(name, text)
	s.Tokens = aergosql.Split(text)
	return &Cursor{Source: s, End: len(s.Tokens)}
}

// AtEnd reports whether all tokens were read.
func (c *Cursor) AtEnd() bool { return c.Next >= c.End }

// Sees reports whether these words and operators come next.
func (c *Cursor) Sees(words ...string) bool {
	if c.Next+len(words) > c.End {
		return false
	}
	for i, word := range words {
		if !c.Op(c.Next+i, word) && !c.Has(c.Next+i, word) {
			return false
		}
	}
	return true
}

// SeesKind reports whether the next token has one of these kinds.
func (c *Cursor) SeesKind(kinds ...aergosql.Kind) bool {
	return !c.AtEnd() && slices.Contains(kinds, c.Tokens[c.Next].Kind)
}

// Take reads these words and operators if all of them come next, and reports whether it did.
func (c *Cursor) Take(words ...string) bool {
	if !c.Sees(words...) {
		return false
	}
	c.Next += len(words)
	return true
}

// TakeOne reads the first of these phrases that comes next, and reports whether there was one. Blanks separate the words of a phrase.
func (c *Cursor) TakeOne(phrases ...string) bool {
	for _, phrase := range phrases {
		if c.Take(strings.Fields(phrase)...) {
			return true
		}
	}
	return false
}

// TakeKind reads the next token if it has one of these kinds. It returns the token as it is written, or "".
func (c *Cursor) TakeKind(kinds ...aergosql.Kind) string {
	if !c.SeesKind(kinds...) {
		return ""
	}
	c.Next++
	return c.Val(c.Next - 1)
}

// TakeName reads a name with or without quotes. It returns the name as it is written, or "" if none comes next.
func (c *Cursor) TakeName() string { return c.TakeKind(aergosql.Word, aergosql.Quoted) }

// Skip reads one token. If that opens a parenthesis, Skip reads through the closing one, or to the end if there is none.
func (c *Cursor) Skip() {
	if c.Op(c.Next, "(") {
		c.Next = Closing(c.Source, c.Next)
	}
	c.Next = min(c.Next+1, c.End)
}

// UpTo reads the tokens before the first of these words and operators outside parentheses, and returns their text. It also stops before
// a parenthesis that closes one which was open at the start.
func (c *Cursor) UpTo(stops ...string) string {
	from := c.Next
	isNext := func(stop string) bool { return c.Sees(stop) }
	for !c.AtEnd() && !c.Op(c.Next, ")") && !slices.ContainsFunc(stops, isNext) {
		c.Skip()
	}
	return c.TextSince(from)
}

// List reads all remaining tokens, and returns a cursor for each part between the commas outside parentheses. A part can be empty,
// and there is at least one.
func (c *Cursor) List() []Cursor {
	var parts []Cursor
	for more := true; more; more = c.Take(",") {
		from := c.Next
		for !c.AtEnd() && !c.Sees(",") {
			c.Skip()
		}
		parts = append(parts, Cursor{Source: c.Source, Next: from, End: c.Next})
	}
	return parts
}

// TextSince returns the text from a token through the last one that was read, with the comments between them.
func (c *Cursor) TextSince(from int) string {
	if from >= c.Next {
		return ""
	}
	return c.Text[c.Tokens[from].Start:c.Tokens[c.Next-1].End]
}
