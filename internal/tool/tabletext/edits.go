package tabletext

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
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

// dropFile deletes the rows and the layout of a file.
func (e *edits) dropFile(f *storedFile) {
	for _, row := range f.rows {
		e.deleted = append(e.deleted, prolly.Edit{Key: append(f.Prefix, row.key...)})
	}
	for key := range f.factKeys {
		e.deleted = append(e.deleted, prolly.Edit{Key: []byte(key)})
	}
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

	positions := w.placeLines(d.oldPositions(rowOfLine))
	for line, index := range rowOfLine {
		var row *storedRow
		if index != noRow {
			row = &d.was.rows[index]
		}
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

// oldPositions returns the position that each line has had, or noPosition.
func (d *draft) oldPositions(rowOfLine []int) []int64 {
	positions := slices.Repeat([]int64{noPosition}, len(d.lines))
	for line, row := range rowOfLine {
		if row != noRow {
			positions[line] = d.was.rows[row].position
		}
	}
	for _, p := range d.changedKeys(rowOfLine) {
		positions[p.line] = d.was.rows[p.row].position
	}
	return positions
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
