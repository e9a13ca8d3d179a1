package tabletext

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/affinity"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/tool/csvfile"
)

// edits has changes of a state. A key may be deleted and then written.
type edits struct {
	deleted []prolly.Edit
	written []prolly.Edit
}

func (e *edits) applyTo(state *prolly.Map) (*prolly.Map, error) {
	state, err := state.Apply(e.deleted)
	if err != nil {
		return nil, err
	}
	return state.Apply(e.written)
}

// dropTable deletes the rows and the layout of a table.
func (e *edits) dropTable(v plaindb.Version, t *plaindb.Table) error {
	remove := func(key []byte) { e.deleted = append(e.deleted, prolly.Edit{Key: slices.Clone(key)}) }
	err := v.Rows.Scan(t.Prefix, wire.KeyPrefixEnd(t.Prefix), func(key, _ []byte) error {
		remove(key)
		return nil
	})
	if err != nil {
		return err
	}
	return scanFacts(v, []any{t.Name}, func(key []byte, _ int64, _ property, _ string) { remove(key) })
}

// A fileWriter turns the lines of a draft into rows and facts.
type fileWriter struct {
	*draft
	into     *plaindb.Table
	isRelaid bool  // the bytes of a stored row are not valid in it
	sources  []int // for each value after the rowid, its column in the draft

	styles      []style // of the columns
	keepsStyles bool    // they are those of the stored file
	end         string  // of most lines
	layout      layout

	values []any // of one line
	buffer []byte
}

// writeFile adds the changes that store a draft. The schema has its table.
func (e *edits) writeFile(d *draft, schema *plaindb.Schema) (err error) {
	w := newFileWriter(d, schema.Table(d.table))
	var rowOfLine []int
	if len(d.key) > 0 {
		rowOfLine = d.matchByKey()
	} else if rowOfLine, err = d.matchByContent(); err != nil {
		return err
	}

	rows := make([]*storedRow, len(d.lines))
	positions := slices.Repeat([]int64{noPosition}, len(d.lines))
	for line, row := range rowOfLine {
		if row != noRow {
			rows[line] = &d.was.rows[row]
			positions[line] = rows[line].position
		}
	}
	for _, p := range d.changedKeys(rowOfLine) {
		positions[p.line] = d.was.rows[p.row].position
	}
	positions = w.placeLines(positions)

	for line, row := range rows {
		key := d.keys[line]
		if end := d.lines[line].End; end != w.end {
			w.layout.set(lineOf(key), property{name: endProperty}, end)
		}
		mayStay := row != nil && !w.isRelaid && row.position == positions[line]
		if mayStay && w.keepsStyles && d.untouched[line] != noRow {
			w.keepCellStyles(row)
			continue
		}
		if isChanged := w.readLine(&d.lines[line], key, row); mayStay && !isChanged {
			continue
		}

		value, err := w.encodeRow(positions[line])
		if err != nil {
			return err
		}
		e.written = append(e.written, prolly.Edit{Key: append(w.into.Prefix, key...), Value: value})
	}

	if d.was == nil {
		return e.setLayout(schema, d.table, w.layout, nil)
	}
	for row, isKept := range d.matchedRows(rowOfLine) {
		if !isKept || d.table != d.was.Name {
			e.deleted = append(e.deleted, prolly.Edit{Key: append(d.was.Prefix, d.was.rows[row].key...)})
		}
	}
	return e.setLayout(schema, d.table, w.layout, d.was.factKeys)
}

func newFileWriter(d *draft, into *plaindb.Table) *fileWriter {
	w := &fileWriter{draft: d, into: into, layout: layout{}, values: make([]any, len(d.columns))}
	w.isRelaid = d.was == nil || d.table != d.was.Name || !into.Layout.Extends(d.was.Layout)
	for _, at := range into.Values[1:] {
		w.sources = append(w.sources, slices.IndexFunc(d.columns, func(c column) bool { return c.name == into.Columns[at].Name }))
	}

	w.end = w.usualEnd()
	w.keepsStyles = true
	for i, c := range d.columns {
		w.styles = append(w.styles, w.usualStyle(i))
		w.keepsStyles = w.keepsStyles && c.was != nil && c.was.style == w.styles[i]
	}
	w.describeFile()
	w.describeHeader()
	return w
}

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

// readLine sets the values, and adds the styles of the cells of a line. It reports whether the values differ from those of its row, which may be nil.
// A stored value with the same text stays, because only SQL can tell an empty text from NULL.
func (w *fileWriter) readLine(line *csvfile.Line, key string, row *storedRow) (isChanged bool) {
	var stored cells
	if row != nil {
		stored = w.was.cellsOf(row)
	}
	for i, cell := range line.Cells {
		c := &w.columns[i]
		var old any
		hasOld := row != nil && c.was != nil && !c.isRetyped()
		if hasOld {
			old = stored.of(c.was)
		}
		if w.values[i] = old; hasOld && w.spells(w.styles[i], old, cell) {
			continue
		}

		value, s := readCell(cell, c.typ, w.Separator)
		w.describeCell(func() int64 { return lineOf(key) }, i, cell, value, s)
		if !hasOld || textOf(old, 0) != textOf(value, 0) {
			w.values[i] = value
			isChanged = isChanged || value != nil || c.was != nil
		}
	}
	return isChanged
}

// spells tells whether a style writes a value as a cell.
func (w *fileWriter) spells(s style, value any, cell string) bool {
	w.buffer = s.appendCell(w.buffer[:0], value, w.Separator)
	return string(w.buffer) == cell
}

func (w *fileWriter) encodeRow(position int64) ([]byte, error) {
	cells := append(make([]any, 0, len(w.into.Values)), position)
	for _, i := range w.sources {
		cells = append(cells, w.values[i])
	}
	return w.into.Layout.AppendValue(nil, cells)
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
