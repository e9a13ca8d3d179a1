// Package xlsx writes tables as the sheets of an xlsx file, for aergo export and for the pages. No cell is a formula, and no value
// is rounded or cut: what a cell cannot hold exactly is a text, and a text that it cannot hold is an [Unfit].
//
//	book := xlsx.New()
//	sheet, err := book.AddSheet("item", columns)
//	err = sheet.AddRow(row)
//	err = sheet.Finish()  // before the next sheet
//	err = book.Write(out)
//	err = book.Close()    // removes the temporary files of large sheets
package xlsx

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/xuri/excelize/v2"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

const (
	// MaxSheetName is the number of characters to which the name of a sheet is cut.
	MaxSheetName = excelize.MaxSheetNameLength
	// columnWidth is in characters. A narrower column shows ### for a timestamp.
	columnWidth = 20
)

// A Book is a workbook that is being written.
type Book struct {
	file   *excelize.File
	styles map[string]int // by number format
	taken  []string       // the names of the sheets, in lower case
}

// New returns a workbook without sheets.
func New() *Book { return &Book{file: excelize.NewFile(), styles: map[string]int{}} }

// Write writes the file.
func (b *Book) Write(out io.Writer) error { return b.file.Write(out) }

// Close frees the workbook.
func (b *Book) Close() error { return b.file.Close() }

// A Column is a column of a sheet.
type Column struct {
	Name   string
	Header string // the first row has Name in its place if a cell cannot hold it
	Kind   sqlvalue.Kind
}

// A Sheet takes the rows of a table.
type Sheet struct {
	Name string // it differs from the wanted one if that is too long or taken
	// LostHeaders and LongNumbers have the names of the columns whose header did not fit a cell, and of those with numbers that are
	// written as texts.
	LostHeaders, LongNumbers []string

	book    *Book
	stream  *excelize.StreamWriter
	columns []Column
	cells   []any
	rows    int
}

// AddSheet adds a sheet with its row of headers.
func (b *Book) AddSheet(name string, columns []Column) (*Sheet, error) {
	s := &Sheet{Name: b.freeName(name), book: b, columns: columns, cells: make([]any, len(columns))}
	var err error
	if len(b.taken) == 0 {
		err = b.file.SetSheetName(b.file.GetSheetName(0), s.Name)
	} else {
		_, err = b.file.NewSheet(s.Name)
	}
	if err != nil {
		return nil, err
	}
	b.taken = append(b.taken, strings.ToLower(s.Name))

	if s.stream, err = b.file.NewStreamWriter(s.Name); err != nil {
		return nil, err
	}
	return s, s.addHeaders()
}

// notInSheetName matches what Excel refuses in the name of a sheet. A table of a plain database can have any name.
var notInSheetName = lazyregexp.New(`[\[\]:*?/\\']`)

// freeName returns a name that Excel accepts, and that no other sheet has.
func (b *Book) freeName(name string) string {
	name = notInSheetName().ReplaceAllString(name, "_")
	for n, suffix := 2, ""; ; n, suffix = n+1, fmt.Sprint("_", n) {
		sheet := fmt.Sprintf("%.*s%s", MaxSheetName-len(suffix), name, suffix)
		if !slices.Contains(b.taken, strings.ToLower(sheet)) {
			return sheet
		}
	}
}

func (s *Sheet) addHeaders() error {
	bold, err := s.book.file.NewStyle(&excelize.Style{Font: &excelize.Font{Bold: true}})
	if err != nil {
		return err
	}
	if err := s.stream.SetColWidth(1, len(s.columns), columnWidth); err != nil {
		return err
	}
	frozen := &excelize.Panes{Freeze: true, YSplit: 1, TopLeftCell: "A2", ActivePane: "bottomLeft"}
	if err := s.stream.SetPanes(frozen); err != nil {
		return err
	}

	for i, c := range s.columns {
		if unfitText(c.Header) != "" {
			c.Header = c.Name
			s.LostHeaders = append(s.LostHeaders, c.Name)
		}
		s.cells[i] = excelize.Cell{StyleID: bold, Value: c.Header}
	}
	return s.writeCells()
}

// Unfit is the error about a value of a row that a sheet cannot hold.
type Unfit struct {
	Column int
	Why    string // completes a sentence that begins with the cell
}

func (u *Unfit) Error() string { return fmt.Sprintf("the value in column %d %s", u.Column+1, u.Why) }

// AddRow adds a row of cells as a query returns them.
func (s *Sheet) AddRow(row []any) (err error) {
	if s.rows == excelize.TotalRows {
		return &Unfit{0, fmt.Sprintf("is beyond the %d rows that a sheet can have", excelize.TotalRows)}
	}
	for i, c := range s.columns {
		value, format := CellOf(row[i], c.Kind)
		text, isText := value.(string)
		if why := unfitText(text); why != "" {
			return &Unfit{i, why}
		}
		isNumeric := c.Kind == sqlvalue.Integer || c.Kind == sqlvalue.Decimal || c.Kind == sqlvalue.Real
		if isText && isNumeric && !slices.Contains(s.LongNumbers, c.Name) {
			s.LongNumbers = append(s.LongNumbers, c.Name)
		}
		if s.cells[i], err = s.book.styled(value, format); err != nil {
			return err
		}
	}
	return s.writeCells()
}

func (s *Sheet) writeCells() error {
	s.rows++
	return s.stream.SetRow("A"+strconv.Itoa(s.rows), s.cells)
}

// Finish ends the sheet after its last row.
func (s *Sheet) Finish() error { return s.stream.Flush() }

func (b *Book) styled(value any, format string) (cell any, err error) {
	if format == "" {
		return value, nil
	}
	if b.styles[format] == 0 {
		b.styles[format], err = b.file.NewStyle(&excelize.Style{CustomNumFmt: &format})
	}
	return excelize.Cell{StyleID: b.styles[format], Value: value}, err
}
