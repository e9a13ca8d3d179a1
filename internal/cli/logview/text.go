package logview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/mattn/go-runewidth"

	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/server/output/changelog"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

// minText is how many columns a sentence keeps, however long the rest of its line is.
const minText = 24

// Text returns a sentence with its message, but without its person: "Moved": changed 1 row of client.
func Text(s changelog.Sentence) string {
	details := slices.Clone(s.Details)
	slices.Reverse(details) // what a merge has left out comes before its rows, which may be cut off
	text := human.Clean(strings.Join(append([]string{s.Text}, details...), "; "))
	if s.Message != "" {
		text = `"` + s.Message + `": ` + text
	}
	if s.Failed {
		text = "✗ " + text
	}
	return text
}

// ShortText is Text for a line of which some columns are used already. A long message cannot hide the change.
func ShortText(s changelog.Sentence, used int) string {
	room := max(render.Width-used, minText)
	excess := runewidth.StringWidth(Text(s)) - room
	if excess > 0 {
		longest := max(room-minText-len(`"": `), minText/2)
		s.Message = render.Cut(s.Message, max(runewidth.StringWidth(s.Message)-excess, longest))
	}
	return render.Cut(Text(s), room)
}

// A Format says what the first lines of a change have.
type Format struct {
	FullID  bool
	NoTime  bool
	Verbose bool // the number of the block; nothing is shortened
}

// Print prints a line for each sentence of a change. node and margin are the parts of a graph before the first line and the others.
func (f Format) Print(p *render.Printer, c Change, node, margin string) {
	id, refs := c.Block.Short(), ""
	if f.FullID {
		id = c.Block.String()
	}
	when := p.Date(c.Newest.Time) + "  " // it does not count for the width, or too little room would be left for the sentence
	if f.Verbose {
		when = fmt.Sprintf("#%d  %s", c.Newest.Number, when)
	} else if f.NoTime {
		when = ""
	}
	if len(c.Newest.Refs) > 0 {
		refs = "(" + human.Clean(strings.Join(c.Newest.Refs, ", ")) + ")  "
	}

	for _, s := range c.Sentences {
		person := runewidth.FillRight(cmp.Or(s.Person, "-"), personColumns) + "  "
		text := Text(s)
		if !f.Verbose && !f.FullID {
			text = ShortText(s, runewidth.StringWidth(node+id+"  "+person+refs))
		}
		p.Say("%s%s  %s%s%s%s", node, p.Paint("33", id), when, person, p.Paint("36", refs), text)
		node, id, when, refs = margin, strings.Repeat(" ", len(id)), strings.Repeat(" ", len(when)), ""
	}
}

// personColumns aligns the sentences of people with short names. A log is printed while it is read, so the longest name is unknown.
const personColumns = 5
