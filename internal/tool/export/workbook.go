package export

import (
	"cmp"
	"errors"
	"io"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/output/xlsx"
)

// workbook writes a sheet for each table.
func (e *exporter) workbook(out io.Writer, tables []table) (err error) {
	book := xlsx.New()
	defer func() { err = cmp.Or(err, book.Close()) }()
	for _, t := range tables {
		name := t.Name
		if t.contract != tables[0].contract || t.contract != tables[len(tables)-1].contract {
			name = t.fullName()
		}
		if err := e.sheet(book, name, t); err != nil {
			return err
		}
	}
	return book.Write(out)
}

func (e *exporter) sheet(book *xlsx.Book, name string, t table) error {
	columns := make([]xlsx.Column, len(t.Columns))
	for i, c := range t.Columns {
		columns[i] = xlsx.Column{Name: c.Name, Header: t.headers.Shown(c.Name), Kind: sqlvalue.Of(c.Type).Kind}
	}
	sheet, err := book.AddSheet(name, columns)
	if err != nil {
		return err
	}

	err = e.rows(t, func(row []any) error {
		err := sheet.AddRow(row)
		if unfit, ok := errors.AsType[*xlsx.Unfit](err); ok {
			return unfitValue(t, row, unfit.Column, unfit.Why)
		}
		return err
	})
	if err != nil {
		return err
	}

	if sheet.Name != name {
		e.note("The sheet of %s is called %s.", t.fullName(), sheet.Name)
	}
	for _, column := range sheet.LostHeaders {
		e.note("The header of %s.%s has a control character, which a workbook cannot hold. The column has its name instead.", t.fullName(), column)
	}
	for _, column := range sheet.LongNumbers {
		e.note("%s.%s has numbers of over %d digits, which a spreadsheet would round. They are written as text.", t.fullName(), column, xlsx.ExactDigits)
	}
	return sheet.Finish()
}
