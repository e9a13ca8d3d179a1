package webui

import (
	"bytes"
	"cmp"
	"errors"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/output/xlsx"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/browse"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

const workbookType = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"

// asksForWorkbook reports whether a path is that of a table with .xlsx. Elsewhere that ending is a part of a name, such as a branch's.
func asksForWorkbook(path string) bool {
	return strings.HasPrefix(path, "/tables/") && strings.HasSuffix(path, ".xlsx")
}

// workbookOf returns an xlsx file with all selected rows, under the headers that the page shows.
func (e *explorer) workbookOf(s browse.Selection) (file []byte, err error) {
	v := e.visit
	if err := v.checkNoPage("a workbook"); err != nil {
		return nil, err
	}
	sql, args, err := s.SQL()
	if err != nil {
		return nil, err
	}
	defer activity.Query(v, sql)()
	rows, err := v.repo.Query(v, e.block.String(), sql, args...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()

	book := xlsx.New()
	defer func() { err = cmp.Or(err, book.Close()) }()
	if err := v.addSheet(book, s, rows); err != nil {
		return nil, err
	}
	var out bytes.Buffer
	err = book.Write(&out)
	return out.Bytes(), err
}

// addSheet writes the rows of a selection, as long as they fit the limit of a page.
func (v *visit) addSheet(book *xlsx.Book, s browse.Selection, rows *sqlcontract.Rows) error {
	t := emptyTable(s)
	t.Columns = rows.Columns()
	var columns []xlsx.Column
	for _, name := range t.Columns {
		c, err := s.Column(name)
		if err != nil {
			return err
		}
		columns = append(columns, xlsx.Column{Name: name, Header: t.Header(name), Kind: sqlvalue.Of(c.Type).Kind})
	}
	sheet, err := book.AddSheet(s.Table.Name, columns)
	if err != nil {
		return err
	}

	size := 0
	for rows.Next() {
		row := rows.Values()
		for i, cell := range row {
			row[i] = t.Amount(i, cell)
			size += workbookCellBytes + len(sqlvalue.CellText(cell))
		}
		if size > maxPageBytes {
			return fault.New(fault.TooManyRequests, "Filter the rows, or download CSV. The command aergo export has no such limit.",
				"this workbook would have more than %d MB before it is compressed", maxPageBytes>>20)
		}
		if err := v.memory.Resize(size * membudget.PerByte); err != nil {
			return err
		}
		if err := sheet.AddRow(row); err != nil {
			return withCell(t, row, err)
		}
	}
	if err := rows.Err(); err != nil {
		return err
	}
	return sheet.Finish()
}

// withCell names the cell in an error about a value that a workbook cannot hold.
func withCell(t Table, row []any, err error) error {
	unfit, ok := errors.AsType[*xlsx.Unfit](err)
	if !ok {
		return err
	}
	key := slicesx.Map(t.Key, func(name string) string { return sqlvalue.CellText(row[browse.Index(t.Columns, name)]) })
	return fault.New(fault.InvalidValue, "Download CSV instead.", "%s[%s].%s %s", t.Table, strings.Join(key, ","), t.Columns[unfit.Column], unfit.Why)
}
