package tabletext

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/internal/tool/csvfile"
)

// The limits of a file.
const (
	MaxBytes     = 1 << 30
	maxLines     = 1 << 24
	maxColumns   = 1990 // SQLite has 2,000
	maxLineBytes = rowset.MaxRow / 4

	listedLines = 50 // of the bad ones
)

// A draft is a file that has been read, and is to replace a stored one.
type draft struct {
	*csvfile.Document
	path   string
	table  string
	header csvfile.Line
	lines  []csvfile.Line // after the header, and without those that are malformed
	was    *storedFile    // nil for a new file

	// untouched has for each line the row that is written exactly like it, or noRow. Such a line needs no further look.
	untouched []int

	columns   []column
	key       []int    // places in columns; empty if the lines get ids
	keys      []string // of the lines: state keys without the prefix of the table
	hasBadKey bool

	bad   []badLine
	notes []string
}

type badLine struct {
	number int
	why    string
}

// readDraft splits a file into its lines.
func readDraft(f File, stated csvfile.Format, was *storedFile) (*draft, error) {
	d := &draft{path: f.Path, was: was}
	var likely csvfile.Format
	if was != nil {
		likely = was.format
	}
	var err error
	if d.Document, err = csvfile.Parse(f.Path, f.Data, stated, likely); err != nil {
		return nil, err
	}

	switch {
	case len(d.Lines) == 0:
		return nil, fault.New(fault.ImportRefused, "Write the names of the columns into its first line.", "%s has no header", f.Path)
	case len(d.Lines) > maxLines:
		return nil, fault.New(fault.ImportRefused, "Split it into several files.", "%s has more than %d lines", f.Path, maxLines)
	case len(d.Lines[0].Cells) > maxColumns:
		return nil, fault.New(fault.ImportRefused, "Split it into several files.", "%s has more than %d columns", f.Path, maxColumns)
	}
	d.header = d.Lines[0]
	d.lines = slices.DeleteFunc(d.Lines[1:], d.isMalformed)
	if d.isMalformed(d.header) {
		return nil, d.badLinesError()
	}

	isNewGuess := stated.Encoding == "" && d.Encoding != likely.Encoding && !strings.HasPrefix(d.Encoding, "utf-")
	if isNewGuess {
		d.note("it is read as %s", d.Encoding)
	}
	return d, nil
}

// isMalformed tells whether a line cannot be a row, and notes why.
func (d *draft) isMalformed(line csvfile.Line) bool {
	switch {
	case line.Problem != nil:
		d.refuse(line, "%v", line.Problem)
	case len(line.Cells) != len(d.header.Cells):
		d.refuse(line, "the header has %d fields, and this line has %d", len(d.header.Cells), len(line.Cells))
	case len(line.Text) > maxLineBytes:
		d.refuse(line, "it has more than %d MiB", maxLineBytes>>20)
	default:
		return false
	}
	return true
}

func (d *draft) refuse(line csvfile.Line, format string, args ...any) {
	d.bad = append(d.bad, badLine{line.Number, fmt.Sprintf(format, args...)})
}

func (d *draft) note(format string, args ...any) {
	d.notes = append(d.notes, d.path+": "+fmt.Sprintf(format, args...))
}

// badLinesError returns nil if no line is bad.
func (d *draft) badLinesError() error {
	if len(d.bad) == 0 {
		return nil
	}
	slices.SortStableFunc(d.bad, func(a, b badLine) int { return cmp.Compare(a.number, b.number) })
	return &BadLines{Path: d.path, HasBadKey: d.hasBadKey, lines: d.bad}
}

// BadLines is the error for a file with lines that cannot be rows.
type BadLines struct {
	Path      string
	HasBadKey bool // a key is empty, repeated or too long

	lines []badLine
}

// Error returns a sentence, and then one line of text for each bad line.
func (e *BadLines) Error() string {
	text := fmt.Sprintf("%s has %d bad lines:", e.Path, len(e.lines))
	if len(e.lines) == 1 {
		text = e.Path + " has a bad line:"
	}
	for _, line := range e.lines[:min(len(e.lines), listedLines)] {
		text += fmt.Sprintf("\n  line %d: %s", line.number, line.why)
	}
	if more := len(e.lines) - listedLines; more > 0 {
		text += fmt.Sprintf("\n  and %d more", more)
	}
	return text
}

// text returns the text of a cell.
func (d *draft) text(line *csvfile.Line, column int) string {
	text, _ := csvfile.ReadCell(line.Cells[column], d.Separator) // the spelling is not needed
	return text
}

// sample returns up to n ascending indexes below a length. Their distances vary, because the lines of a file often repeat a pattern.
func sample(length, n int) []int {
	const prime = 7919
	indexes := make([]int, min(length, n))
	for i := range indexes {
		stride := length / len(indexes)
		indexes[i] = int(int64(i)*int64(length)/int64(len(indexes))) + i*prime%stride
	}
	return indexes
}
