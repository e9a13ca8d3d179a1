package render

import (
	"slices"
	"strings"

	"github.com/mattn/go-runewidth"

	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

// Width is the number of columns into which histories, merges and conflicts are fitted.
const Width = 80

// Cut shortens a text to a number of columns.
func Cut(text string, columns int) string { return runewidth.Truncate(text, columns, "…") }

// Fits reports whether a line has at most Width columns.
func Fits(line string) bool { return runewidth.StringWidth(line) <= Width }

// Wrapped prints a text in lines of Width columns that begin with margin. A text with a command stays whole, so that it can be copied.
func (p *Printer) Wrapped(margin, text string) {
	if strings.Contains(text, "aergo ") {
		p.Say("%s%s", margin, text)
		return
	}
	p.Say("%s", fill(strings.Split(text, " "), margin, margin, Width))
}

// fill joins words into lines of some columns. The first line begins with first, and the others with margin.
func fill(words []string, first, margin string, columns int) string {
	lines := []string{first + words[0]}
	for _, word := range words[1:] {
		if longer := lines[len(lines)-1] + " " + word; runewidth.StringWidth(longer) <= columns {
			lines[len(lines)-1] = longer
		} else {
			lines = append(lines, margin+word)
		}
	}
	return strings.Join(lines, "\n")
}

// Fitted is Columns for rows that may be too wide. The cells that do not fit continue on lines that begin with margin.
func (p *Printer) Fitted(margin string, rows [][]string) {
	for i, line := range human.Aligned(rows) {
		if Fits(line) {
			p.Say("%s", line)
			continue
		}
		cells := slices.DeleteFunc(slices.Clone(rows[i]), func(cell string) bool { return cell == "" })
		fitting := len(cells)
		for fitting > 1 && !Fits(strings.Join(cells[:fitting], "  ")) {
			fitting--
		}
		p.Say("%s", strings.Join(cells[:fitting], "  "))
		for _, cell := range cells[fitting:] {
			p.Wrapped(margin, cell)
		}
	}
}

// NextOf prints alternative next steps, on as few lines as Width allows.
func (p *Printer) NextOf(steps ...string) {
	line := steps[0]
	for _, step := range steps[1:] {
		if Fits("  Next: " + line + " · " + step) {
			line += " · " + step
			continue
		}
		p.Next("%s", line)
		line = step
	}
	p.Next("%s", line)
}
