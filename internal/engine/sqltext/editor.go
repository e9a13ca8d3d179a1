package sqltext

import (
	"cmp"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// An Editor collects replacements of tokens in a text that need not be valid. Token indices and offsets always refer to the
// original text.
type Editor struct {
	*aergosql.Source
	Prefix string // text to put before the edited text

	edits []edit // sorted by offset, not overlapping
}

// NewEditor splits a text into tokens. name is the text's name in errors.
func NewEditor(name, text string) *Editor {
	ed := &Editor{Source: aergosql.PlainText(name, text)}
	ed.Tokens = aergosql.Split(text)
	return ed
}

// Clone returns an editor with the same edits so far.
func (ed *Editor) Clone() *Editor { return &Editor{ed.Source, ed.Prefix, slices.Clone(ed.edits)} }

// edit replaces a range of bytes.
type edit struct {
	from, to int
	with     string
}

// Edited returns the text with all edits applied.
func (ed *Editor) Edited() string {
	var b strings.Builder
	at := 0
	b.WriteString(ed.Prefix)
	for _, e := range ed.edits {
		b.WriteString(ed.Text[at:e.from] + e.with)
		at = e.to
	}
	return b.String() + ed.Text[at:]
}

// OriginalOffset converts an offset in the edited source to an offset in the original source.
func (ed *Editor) OriginalOffset(off int) int {
	off = max(off-len(ed.Prefix), 0)
	for _, e := range ed.edits {
		if off < e.from {
			return off
		}
		if off < e.from+len(e.with) {
			return e.from
		}
		off += e.to - e.from - len(e.with)
	}
	return min(off, len(ed.Text))
}

// Replace replaces tokens by a text. It returns false if the text is there already.
func (ed *Editor) Replace(from, to int, with string) bool {
	return ed.Splice(ed.Tokens[from].Start, ed.Tokens[to-1].End, with)
}

// Append adds a text directly after token i, and after what was added there before.
func (ed *Editor) Append(i int, text string) { ed.Insert(ed.Tokens[i].End, text) }

// Insert adds a text at an offset, after what was added there before.
func (ed *Editor) Insert(offset int, text string) {
	at := slices.IndexFunc(ed.edits, func(x edit) bool { return x.to > offset })
	if at < 0 {
		at = len(ed.edits)
	}
	ed.edits = slices.Insert(ed.edits, at, edit{offset, offset, text})
}

// Splice is Replace for the bytes between two offsets.
func (ed *Editor) Splice(start, end int, with string) bool {
	e := edit{start, end, with}
	if slices.ContainsFunc(ed.edits, func(x edit) bool { return x == e || x.from <= e.from && x.to >= e.to && x.to-x.from > e.to-e.from }) {
		return false
	}
	ed.edits = slices.DeleteFunc(ed.edits, func(x edit) bool { return x.from >= e.from && x.to <= e.to && x.from < e.to && x.to > e.from })
	ed.edits = append(ed.edits, e)
	slices.SortStableFunc(ed.edits, func(a, b edit) int { return cmp.Or(cmp.Compare(a.from, b.from), cmp.Compare(a.to, b.to)) })
	return true
}

// TypeEnd returns the token after a type with its length, such as DECIMAL(10, 2) or TIMESTAMP(6) WITHOUT
// TIME ZONE.
func (ed *Editor) TypeEnd(i int) int {
	for i++; ed.Has(i, "VARYING") || ed.Has(i, "PRECISION"); i++ {
	}
	if ed.Op(i, "(") {
		for i < len(ed.Tokens) && !ed.Op(i, ")") && !ed.Op(i, ";") {
			i++
		}
		if ed.Op(i, ")") {
			i++
		}
	}
	for slices.Contains([]string{"UNSIGNED", "SIGNED", "ZEROFILL", "WITH", "WITHOUT", "TIME", "ZONE"}, ed.Upper(i)) {
		i++
	}
	return i
}

// Statement finds the tokens of the outer statement around token i.
func (ed *Editor) Statement(i int) (from, to int) {
	for from < len(ed.Tokens) {
		if to = ed.End(from); i < to {
			break
		}
		from = to
	}
	return from, to
}

// End returns the token after the outer statement that begins at token from.
func (ed *Editor) End(from int) (to int) {
	body := ed.hasBody(from)
	for to = from; to < len(ed.Tokens); to++ {
		if ed.Op(to, ";") && (!body || ed.Has(to-1, "END") && (ed.Op(to-2, ";") || ed.Has(to-2, "BEGIN")) || ed.Has(to+1, "CREATE")) {
			return to + 1
		}
	}
	return to
}

// hasBody tells whether the outer statement that begins at token i has inner ones.
func (ed *Editor) hasBody(i int) bool {
	if ed.Has(i, "CREATE", "ACTION") {
		return true
	}
	if ed.Has(i, "READ") || ed.Has(i, "CREATE") && slices.Contains([]string{"TABLE", "UNIQUE", "INDEX", "VIEW"}, ed.Upper(i+1)) { // begin is a column there
		return false
	}
	for ; i < len(ed.Tokens) && !ed.Op(i, ";"); i++ {
		if ed.Has(i, "BEGIN") {
			return true
		}
	}
	return false
}

// LacksEnd tells whether the outer statement that ends at token i lacks its END.
func (ed *Editor) LacksEnd(i int) bool {
	from, _ := ed.Statement(i)
	return ed.hasBody(from) && !ed.Has(i-1, "END")
}

// Between gives the text from one token to the one before another.
func (ed *Editor) Between(from, to int) string {
	return ed.Text[ed.Tokens[from].Start:ed.Tokens[to-1].End]
}

// ColumnTexts gives the texts of the columns of a CREATE TABLE between two tokens.
func (ed *Editor) ColumnTexts(from, to int) (columns []string) {
	for _, d := range Definitions(ed.Source, from, to) {
		if !d.Constraint {
			columns = append(columns, ed.Between(d.From, d.To))
		}
	}
	return columns
}

// Cut removes tokens with the blanks before them, or with their lines if nothing else is on these.
func (ed *Editor) Cut(from, to int) {
	start, end := len(strings.TrimRight(ed.Text[:ed.Tokens[from].Start], " \t")), ed.Tokens[to-1].End
	rest := strings.TrimLeft(ed.Text[end:], " \t")
	switch first := start == 0 || ed.Text[start-1] == '\n'; {
	case first && strings.HasPrefix(rest, "\n"):
		end = len(ed.Text) - len(rest) + 1
	case first:
		start = ed.Tokens[from].Start
	}
	ed.Splice(start, end, "")
}

// LineEnd returns the offset of the end of the line, if token i is the last one on it, and otherwise -1. comment tells whether a
// comment ends the line.
func (ed *Editor) LineEnd(i int) (offset int, comment bool) {
	start := ed.Tokens[i].End
	gap := ed.Text[start:ed.Offset(i+1)]
	for _, t := range aergosql.Lex(gap) {
		text := gap[t.Start:t.End]
		comment = comment || strings.HasPrefix(text, "--")
		if at := strings.IndexByte(text, '\n'); at >= 0 && !strings.HasPrefix(text, "/*") {
			return start + t.Start + at, comment
		}
	}
	return -1, false
}
