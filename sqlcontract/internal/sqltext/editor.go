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
	e := edit{ed.Tokens[from].Start, ed.Tokens[to-1].End, with}
	if slices.ContainsFunc(ed.edits, func(x edit) bool { return x == e || x.from <= e.from && x.to >= e.to && x.to-x.from > e.to-e.from }) {
		return false
	}
	ed.edits = slices.DeleteFunc(ed.edits, func(x edit) bool { return x.from >= e.from && x.to <= e.to })
	ed.edits = append(ed.edits, e)
	slices.SortFunc(ed.edits, func(a, b edit) int { return cmp.Compare(a.from, b.from) })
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
		body := ed.hasBody(from)
		for to = from; to < len(ed.Tokens); to++ {
			if ed.Op(to, ";") && (!body || ed.Has(to-1, "END") && (ed.Op(to-2, ";") || ed.Has(to-2, "BEGIN")) || ed.Has(to+1, "CREATE")) {
				to++
				break
			}
		}
		if i < to {
			break
		}
		from = to
	}
	return from, to
}

// hasBody tells whether the outer statement that begins at token i has inner ones.
func (ed *Editor) hasBody(i int) bool {
	if ed.Has(i, "CREATE", "ACTION") {
		return true
	}
	if ed.Has(i, "CREATE") && slices.Contains([]string{"TABLE", "UNIQUE", "INDEX", "VIEW"}, ed.Upper(i+1)) { // begin is a column there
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

// Declared gives the tokens of the statement that creates an object.
func (ed *Editor) Declared(kind, name string) (from, to int) {
	for from < len(ed.Tokens) {
		if _, to = ed.Statement(from); ed.Has(from, "CREATE") {
			for i := from + 1; i < from+4; i++ {
				if strings.EqualFold(ed.Val(i), kind) && aergosql.NameOf(ed.Val(i+1)) == name {
					return from, to
				}
			}
		}
		from = to
	}
	return 0, 0
}
