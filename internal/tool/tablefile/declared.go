package tablefile

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"slices"
	"strings"

	"github.com/xuri/excelize/v2"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// declaredTable is a range that a workbook declares as a table with a header, as Excel's "Format as Table" does.
type declaredTable struct {
	Name       string `xml:"name,attr"`
	Range      string `xml:"ref,attr"`
	HeaderRows *int   `xml:"headerRowCount,attr"`
	TotalRows  int64  `xml:"totalsRowCount,attr"`

	left, right int   // columns, from 0
	top, bottom int64 // rows, from 1
}

func (d *declaredTable) String() string { return fmt.Sprintf("the table %.60q (%s)", d.Name, d.Range) }

// readDefinitions returns all tables of a workbook. The tables that excelize returns lack their numbers of rows.
func readDefinitions(file *excelize.File) (tables []declaredTable, err error) {
	for path, content := range file.Pkg.Range {
		if !strings.HasPrefix(path.(string), "xl/tables/") || !strings.HasSuffix(path.(string), ".xml") {
			continue
		}
		var d declaredTable
		if err := xml.Unmarshal(content.([]byte), &d); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		tables = append(tables, d)
	}
	return tables, nil
}

// declaredTables returns the tables with a header on a sheet.
func (w *workbook) declaredTables(sheet string) (tables []*declaredTable, err error) {
	if len(w.definitions) == 0 || len(w.definitions) > maxDeclaredTables {
		return nil, nil
	}
	listed, err := w.GetTables(sheet)
	if err != nil && strings.HasSuffix(err.Error(), "is not a worksheet") { // a chart; excelize has no type for this error
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	for _, d := range w.definitions {
		onSheet := slices.ContainsFunc(listed, func(t excelize.Table) bool { return t.Name == d.Name && t.Range == d.Range })
		if !onSheet || d.HeaderRows != nil && *d.HeaderRows == 0 {
			continue
		}
		if err := d.parseRange(); err != nil {
			return nil, err
		}
		tables = append(tables, &d)
	}
	slices.SortFunc(tables, func(a, b *declaredTable) int { return cmp.Or(cmp.Compare(a.top, b.top), cmp.Compare(a.left, b.left)) })
	return tables, nil
}

func (d *declaredTable) parseRange() error {
	from, to, _ := strings.Cut(d.Range, ":")
	left, top, err := excelize.CellNameToCoordinates(from)
	if err != nil {
		return fmt.Errorf("%v: %w", d, err)
	}
	right, bottom, err := excelize.CellNameToCoordinates(cmp.Or(to, from))
	if err != nil {
		return fmt.Errorf("%v: %w", d, err)
	}

	d.left, d.right = min(left, right)-1, max(left, right)-1
	d.top, d.bottom = int64(min(top, bottom)), int64(max(top, bottom))
	return nil
}

// within returns the fields of a row that lie in the table's columns.
func (d *declaredTable) within(fields []Field) []Field {
	return fields[min(d.left, len(fields)):min(d.right+1, len(fields))]
}

// headerRow returns the whole row with the table's header, or nil.
func (d *declaredTable) headerRow(records []record) []Field {
	return slicesx.Find(records, func(r record) bool { return r.line == d.top }).fields
}

func (d *declaredTable) countValues(records []record) (n int) {
	for _, r := range records {
		if r.line >= d.top && r.line <= d.bottom {
			n += filled(d.within(r.fields))
		}
	}
	return n
}

// mainTable returns the declared table that has most values of a sheet. It returns nil if the sheet is to be read as a whole: a stated
// header lies elsewhere, the tables are parts of one list, or most values lie outside of them.
func mainTable(tables []*declaredTable, records []record, from string, o Options) (*declaredTable, error) {
	tables = slices.DeleteFunc(tables, func(d *declaredTable) bool { return filled(d.within(d.headerRow(records))) == 0 })
	if stated := cmp.Or(o.HeaderRow, o.Earlier.HeaderRow); stated != 0 {
		tables = slices.DeleteFunc(tables, func(d *declaredTable) bool { return d.top != stated })
	}
	if len(tables) == 0 || len(tables) > 1 && haveOneHeader(tables, records) {
		return nil, nil
	}

	all, declared := 0, 0
	for _, r := range records {
		all += filled(r.fields)
	}
	for _, d := range tables {
		values := d.countValues(records)
		if 2*values > all {
			return d, nil
		}
		declared += values
	}
	if 2*declared <= all {
		return nil, nil
	}

	answers := slicesx.Map(tables, func(d *declaredTable) Answer { return Answer{d.Name, "you want " + d.String()} })
	return nil, ask("sheet", answers, "%s has %d tables", from, len(tables))
}

func haveOneHeader(tables []*declaredTable, records []record) bool {
	first := tables[0]
	header := first.within(first.headerRow(records))
	return !slices.ContainsFunc(tables, func(d *declaredTable) bool {
		return d.left != first.left || !slices.Equal(d.within(d.headerRow(records)), header)
	})
}

// widen adds the columns that have a header directly beside the table's, unless they belong to another table. A program that adds a
// column seldom changes the declaration.
func (d *declaredTable) widen(records []record, tables []*declaredTable) {
	header := d.headerRow(records)
	adjoins := func(x int) bool {
		if x < 0 || x >= len(header) || header[x].Blank() {
			return false
		}
		return !slices.ContainsFunc(tables, func(t *declaredTable) bool { return t.left <= x && x <= t.right && t.top <= d.top && d.top <= t.bottom })
	}
	for adjoins(d.left - 1) {
		d.left--
	}
	for adjoins(d.right + 1) {
		d.right++
	}
}

// clip returns the rows of a sheet with only the table's columns, and a note about the values beside them, or "".
func (d *declaredTable) clip(records []record) (clipped []record, note string) {
	beside, first, previous := 0, "", int64(0)
	for _, r := range records {
		for x, f := range r.fields {
			if f.Blank() || x >= d.left && x <= d.right {
				continue
			}
			if beside == 0 {
				first = fmt.Sprintf("%s: %.60q", cellName(x, r.line), f.Text)
			}
			beside++
		}
		if fields := d.within(r.fields); filled(fields) > 0 {
			clipped = append(clipped, record{r.line, fields, r.line > previous+1})
			previous = r.line
		}
	}

	if beside > 0 {
		note = fmt.Sprintf("left out beside %v: %s, the first is %s", d, aergosql.Plural(beside, "cell"), first)
	}
	return clipped, note
}

// whyOutsideTable says why a line at the end of a declared table or below it is no row, or returns "". Complete rows directly below the
// table belong to it, because a program that appends rows seldom changes the declaration.
func (t *Table) whyOutsideTable(r record) string {
	d := t.declared
	if r.line <= d.bottom-d.TotalRows {
		return ""
	}
	if r.line <= d.bottom {
		return totalLine
	}

	t.pastDeclared = t.pastDeclared || r.afterBlank || d.TotalRows > 0
	if t.pastDeclared || t.width > 1 && hasOneValue(r.fields) || !t.isComplete(r) {
		return belowTable
	}
	return ""
}

// noteAppendedRow points at the first row below a declared table.
func (t *Table) noteAppendedRow(r record) {
	if t.declared != nil && r.line > t.declared.bottom && t.lastRow <= t.declared.bottom {
		t.Notes = append(t.Notes, fmt.Sprintf("%s is read as a row, although it lies below %v", t.Place(r.line), t.declared))
	}
}
