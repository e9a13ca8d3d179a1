package tabletext

import (
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/affinity"
	"github.com/aergo-git/aergo-git/internal/engine/headers"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/tool/csvfile"
)

// A column is one of a draft.
type column struct {
	header   string
	name     string
	id       string // in the layout
	declared string
	typ      affinity.Type
	was      *storedColumn // nil for a new one
}

func (c *column) isRetyped() bool { return c.was != nil && c.was.Type != c.typ }

// matchColumns finds the stored column of each header.
func (d *draft) matchColumns() {
	texts := make([]string, len(d.header.Cells))
	for i := range texts {
		texts[i] = d.text(&d.header, i)
	}
	for i, name := range columnNames(texts) {
		d.columns = append(d.columns, column{header: texts[i], name: name, id: name})
	}
	if d.was == nil {
		if i := slices.Index(texts, ""); i >= 0 {
			d.note("line %d is taken as the header, and has no name for column %d. If it is a title, delete it", d.header.Number, i+1)
		}
		return
	}

	stored := map[string]*storedColumn{}
	for i := range d.was.columns {
		stored[aergosql.Fold(d.was.columns[i].Name)] = &d.was.columns[i]
	}
	for i := range d.columns {
		d.columns[i].was = stored[aergosql.Fold(d.columns[i].name)]
	}
	d.findRenames()
	d.identifyColumns()

	for _, c := range d.columns {
		if c.was != nil && c.was.header != c.header {
			d.note("the column %q is renamed to %q", c.was.header, c.header)
		}
	}
	for _, i := range d.droppedColumns() {
		d.note("the column %q is dropped", d.was.columns[i].header)
	}
}

// identifyColumns gives each column the id of its stored one, or one that the stored file does not have.
func (d *draft) identifyColumns() {
	taken := nameSet{}
	for _, c := range d.was.columns {
		taken[aergosql.Fold(c.id)] = true
	}
	for i := range d.columns {
		if c := &d.columns[i]; c.was != nil {
			c.id = c.was.id
		} else {
			c.id = taken.take(c.name)
		}
	}
}

// droppedColumns returns the places of the stored columns that no header has.
func (d *draft) droppedColumns() (dropped []int) {
	kept := map[*storedColumn]bool{}
	for _, c := range d.columns {
		kept[c.was] = true
	}
	for i := range d.was.columns {
		if !kept[&d.was.columns[i]] {
			dropped = append(dropped, i)
		}
	}
	return dropped
}

// findRenames gives a new header the dropped column whose values it has. A column in the same place comes first.
func (d *draft) findRenames() {
	dropped := d.droppedColumns()
	if len(dropped) == 0 {
		return
	}
	pairs := d.sampleOfSameLines()

	for _, isInPlace := range []bool{true, false} {
		dropped = slices.DeleteFunc(dropped, func(from int) bool {
			for to := range d.columns {
				isCandidate := d.columns[to].was == nil && (from == to) == isInPlace
				if isCandidate && d.hasValuesOf(pairs, from, to) {
					d.columns[to].was = &d.was.columns[from]
					return true
				}
			}
			return false
		})
	}
}

// A textPair has the texts of a stored row and of the line that it has become.
type textPair struct {
	old  []string
	line *csvfile.Line
}

// sampleOfSameLines returns some rows and lines that are equal in the columns which have kept their names.
func (d *draft) sampleOfSameLines() (pairs []textPair) {
	const sampledLines = 1000
	rowOfLine := d.noMatches()
	d.matchEqualTexts(rowOfLine)
	for _, line := range sample(len(d.lines), sampledLines) {
		if row := rowOfLine[line]; row != noRow {
			pairs = append(pairs, textPair{d.was.textsOf(&d.was.rows[row]), &d.lines[line]})
		}
	}
	return pairs
}

// hasValuesOf tells whether a column has the values of a stored one. Empty columns are the same only in the same place.
func (d *draft) hasValuesOf(pairs []textPair, from, to int) bool {
	var agreement headers.Agreement
	for _, p := range pairs {
		agreement.Add(p.old[from], d.text(p.line, to))
	}
	return agreement.IsCopy() || agreement.IsEmpty() && from == to
}

// chooseTypes gives a new column the type of its values. An old one keeps its type, unless that would change how a value is spelled.
func (d *draft) chooseTypes() {
	for i := range d.columns {
		c := &d.columns[i]
		if c.was == nil {
			c.declared = d.typeOfValues(i)
			c.typ = affinity.Of(c.declared)
			continue
		}

		c.declared, c.typ = c.was.Declared, c.was.Type
		for j := 0; j < len(d.lines) && c.typ != affinity.Text; j++ {
			if d.untouched[j] != noRow {
				continue
			}
			if text := d.text(&d.lines[j], i); !fits(text, c.typ) {
				c.declared, c.typ = "TEXT", affinity.Text
				d.note("the column %q becomes TEXT, because %.40q in line %d would lose its spelling as a number", c.header, text, d.lines[j].Number)
			}
		}
	}
}

// keepKeysAsText makes a new key column TEXT if it has decimals, because the sections 1.1 and 1.10 are not the same.
func (d *draft) keepKeysAsText() {
	for _, i := range d.key {
		if c := &d.columns[i]; c.was == nil && c.declared == "NUMERIC" {
			c.declared, c.typ = "TEXT", affinity.Text
		}
	}
}

func (d *draft) typeOfValues(column int) string {
	declared := "TEXT"
	for i := range d.lines {
		text := d.text(&d.lines[i], column)
		switch _, err := strconv.ParseInt(text, 10, 64); {
		case text == "":
		case !affinity.IsNumber(text) || !fits(text, affinity.Numeric):
			return "TEXT"
		case err != nil:
			declared = "NUMERIC"
		case declared == "TEXT":
			declared = "INT" // INTEGER would make a key the rowid
		}
	}
	return declared
}

// renames returns what has another name in the draft than in the stored file.
func (d *draft) renames() (renames []plaindb.Renaming) {
	if d.was == nil {
		return nil
	}
	if id := d.was.Columns[d.was.Key[0]].Name; d.was.HasLineID() && id != d.lineIDName() {
		renames = append(renames, plaindb.Renaming{Table: d.was.Name, Column: id, To: d.lineIDName()})
	}
	for _, c := range d.columns {
		if c.was != nil && c.was.Name != c.name {
			renames = append(renames, plaindb.Renaming{Table: d.was.Name, Column: c.was.Name, To: c.name})
		}
	}
	if d.was.Name != d.table {
		renames = append(renames, plaindb.Renaming{Table: d.was.Name, To: d.table})
	}
	return renames
}

// lineIDName returns the name of the key if the lines get ids.
func (d *draft) lineIDName() string {
	name := lineIDColumn
	for slices.ContainsFunc(d.columns, func(c column) bool { return strings.EqualFold(c.name, name) }) {
		name += "_"
	}
	return name
}

// needsDeclaration tells whether the table needs more than its renames.
func (d *draft) needsDeclaration() bool {
	if d.was == nil || len(d.columns) != len(d.was.columns) || !d.keepsKey() {
		return true
	}
	for i := range d.columns {
		if c := &d.columns[i]; c.was != &d.was.columns[i] || c.isRetyped() {
			return true
		}
	}
	return false
}

// declaration returns the CREATE TABLE of the draft. renamed is the stored table after the renames, or nil.
func (d *draft) declaration(renamed *plaindb.Table) string {
	var columns []plaindb.FileColumn
	var key []string
	if len(d.key) == 0 {
		columns = append(columns, plaindb.FileColumn{Name: d.lineIDName(), Declared: "TEXT", IsLineID: true})
		key = append(key, d.lineIDName())
	}
	for _, c := range d.columns {
		columns = append(columns, plaindb.FileColumn{Name: c.name, Declared: c.declared})
	}
	for _, i := range d.key {
		key = append(key, d.columns[i].name)
	}
	return plaindb.DeclareFileTable(d.table, columns, key, renamed)
}
