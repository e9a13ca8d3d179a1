package tabletext

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/affinity"
	"github.com/aergo-git/aergo-git/internal/tool/csvfile"
)

// describeFile adds the facts that hold for all lines.
func (w *fileWriter) describeFile() {
	set := func(name, value string) { w.layout.set(wholeFile, property{name: name}, value) }
	set(pathProperty, w.path)
	set(encodingProperty, w.Encoding)
	set(separatorProperty, string(w.Separator))
	set(endProperty, w.end)
	set(preambleProperty, withAnySeparator(w.Preamble, w.Separator))
	set(tailProperty, withAnySeparator(w.Tail, w.Separator))
	if w.HasMark {
		set(markProperty, yes)
	}
	if w.Lines[len(w.Lines)-1].End == "" {
		set(openEndProperty, yes)
	}

	for i, c := range w.columns {
		w.describeColumn(c, w.styles[i])
		w.layout.set(wholeFile, property{c.id, placeProperty}, strconv.Itoa(i+1))
	}
}

func (w *fileWriter) describeColumn(c column, s style) {
	set := func(name, value string) { w.layout.set(wholeFile, property{c.id, name}, value) }
	set(nameProperty, c.name)
	if c.header != c.name {
		quoted := csvfile.Spelling{Quoting: csvfile.QuoteAlways}.Append(nil, c.header, ',') // it may be empty
		set(headerProperty, string(quoted))
	}
	if s.Spelling != (csvfile.Spelling{}) {
		set(spellingProperty, formatSpelling(s.Spelling))
	}
	if s.decimals > 0 {
		set(usualDecimalsProperty, strconv.Itoa(s.decimals))
	}
}

func (w *fileWriter) describeHeader() {
	w.layout.set(headerLine, property{name: beforeProperty}, withAnySeparator(w.header.Before, w.Separator))
	if w.header.End != w.end {
		w.layout.set(headerLine, property{name: endProperty}, w.header.End)
	}
	for i, cell := range w.header.Cells {
		value, s := readCell(cell, affinity.Text, w.Separator)
		w.describeCell(func() int64 { return headerLine }, i, cell, value, s)
	}
}

// describeCell adds the facts in which the style of a cell must differ from that of its column.
func (w *fileWriter) describeCell(line func() int64, column int, cell string, value any, own style) {
	usual, id := w.styles[column], w.columns[column].id
	if usual.decimals != own.decimals && textOf(value, usual.decimals) != textOf(value, own.decimals) {
		w.layout.set(line(), property{id, decimalsProperty(value)}, strconv.Itoa(own.decimals))
	}
	if !w.spells(style{usual.Spelling, own.decimals}, value, cell) {
		w.layout.set(line(), property{id, spellingProperty}, formatSpelling(own.Spelling))
	}
}

// keepCellStyles adds the facts that a stored row has about its cells.
func (w *fileWriter) keepCellStyles(row *storedRow) {
	if row.facts == nil {
		return
	}
	line := lineOf(row.key)
	for p, value := range row.facts {
		if p.column != "" {
			w.layout.set(line, p, value)
		}
	}
}

// sampledCells is the number of lines from which the usual style and line end are chosen.
const sampledCells = 200

// usualStyle returns the style that gives most cells of a column. Only a new file chooses the decimals, because a later choice would change
// the numbers that others have typed meanwhile.
func (w *fileWriter) usualStyle(column int) (usual style) {
	c := &w.columns[column]
	type sampledCell struct {
		text  string
		value any
		style
	}
	var cells []sampledCell
	for _, i := range sample(len(w.lines), sampledCells) {
		cell := sampledCell{text: w.lines[i].Cells[column]}
		cell.value, cell.style = readCell(cell.text, c.typ, w.Separator)
		cells = append(cells, cell)
	}
	count := func(styleOf func(sampledCell) style) (n int) {
		for _, cell := range cells {
			if w.spells(styleOf(cell), cell.value, cell.text) {
				n++
			}
		}
		return n
	}

	var stored *csvfile.Spelling
	if c.was != nil {
		stored, usual.decimals = &c.was.style.Spelling, c.was.style.decimals
	}
	spellings := slicesx.Map(cells, func(cell sampledCell) csvfile.Spelling { return cell.Spelling })
	usual.Spelling = mostUseful(stored, spellings, func(s csvfile.Spelling) int {
		return count(func(cell sampledCell) style { return style{s, cell.decimals} })
	})
	if w.was == nil {
		decimals := slicesx.Map(cells, func(cell sampledCell) int { return cell.decimals })
		usual.decimals = mostUseful(nil, decimals, func(n int) int {
			return count(func(cell sampledCell) style { return style{cell.Spelling, n} })
		})
	}
	return usual
}

func (w *fileWriter) usualEnd() string {
	var ends []string
	for _, i := range sample(len(w.Lines), sampledCells) {
		if end := w.Lines[i].End; end != "" {
			ends = append(ends, end)
		}
	}

	var stored *string
	if w.was != nil {
		stored = new(w.was.usualEnd())
	}
	end := mostUseful(stored, ends, func(end string) int {
		return len(slices.DeleteFunc(slices.Clone(ends), func(other string) bool { return other != end }))
	})
	return cmp.Or(end, "\n")
}

// mostUseful returns the candidate with the highest count. A stored choice, which may be nil, stays unless that is more than twice its own.
// Otherwise small edits could change the facts of half the lines back and forth.
func mostUseful[T comparable](stored *T, candidates []T, count func(T) int) (best T) {
	highest := 0
	if stored != nil {
		best, highest = *stored, 2*count(*stored)
	}
	counted := map[T]bool{}
	for _, c := range candidates {
		if counted[c] || highest >= len(candidates) {
			continue
		}
		counted[c] = true
		if n := count(c); n > highest {
			best, highest = c, n
		}
	}
	return best
}
