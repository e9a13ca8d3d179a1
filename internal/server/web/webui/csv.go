package webui

import (
	"cmp"
	"reflect"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// csvLine returns the function that formats a line of the CSV download, as the URL parameters ask.
func (v *visit) csvLine() (func([]any) string, error) {
	if err := v.checkNoPage("a CSV download"); err != nil {
		return nil, err
	}
	raw, err := strconv.ParseBool(cmp.Or(v.Asked("raw"), "0"))
	if err != nil {
		return nil, fault.New(fault.InvalidArgument, "Write raw=1 to get the texts unchanged.", "the parameter raw is 0 or 1, not %q", v.Asked("raw"))
	}
	return jsonview.PageDownload(raw), nil
}

// checkNoPage refuses an address that asks for a later page of a download.
func (v *visit) checkNoPage(download string) error {
	if v.Number() > 1 {
		return fault.New(fault.InvalidArgument, "Leave out the parameter page.", "%s has all rows, so it has no page %d", download, v.Number())
	}
	return nil
}

// queryCSV formats all rows of a query. The download is complete before it is sent, so that an error gets its HTTP status.
func (v *visit) queryCSV(t Table, rows *sqlcontract.Rows) (string, error) {
	textLine, err := v.csvLine()
	if err != nil {
		return "", err
	}
	var text strings.Builder
	text.WriteString(textLine(slicesx.Map(rows.Columns(), func(name string) any { return name })))
	for rows.Next() {
		row := jsonview.Values(rows)
		for i, cell := range row {
			row[i] = t.Amount(i, cell)
		}
		if text.WriteString(textLine(row)); text.Len() > maxPageBytes {
			return "", fault.New(fault.TooManyRequests, "The API has no such limit: /api/v1"+v.Place+"/query?format=csv&sql=…", "this download would have more than %d MB", maxPageBytes>>20)
		}
		if err := v.memory.Resize(text.Len() * membudget.PerByte); err != nil {
			return "", err
		}
	}
	return text.String(), rows.Err()
}

// checkComplete refuses a CSV download of a list that has more entries than were read. Other formats show that there are more.
func (v *visit) checkComplete(more bool) error {
	if !more || v.format != ".csv" {
		return nil
	}
	return fault.New(fault.TooManyRequests, "Query log(), txs() or history() on the page SQL, and download that result.", "this download would cover more than %s blocks, calls or changes", thousands(csvLines))
}

// csvOf gives a list as CSV: a table, or a slice of records with a column for each field. A field that is no text and no
// number is JSON. A field with the tag csv:"-" has no column.
func (v *visit) csvOf(list any) (string, error) {
	textLine, err := v.csvLine()
	if err != nil {
		return "", err
	}
	var text strings.Builder
	if t, ok := list.(Table); ok {
		if t.csv != "" {
			return t.csv, nil
		}
		names := slicesx.Map(t.Columns, func(name string) any { return name })
		text.WriteString(textLine(names))
		for _, row := range t.Rows {
			text.WriteString(textLine(row))
		}
		return text.String(), nil
	}
	rows := reflect.ValueOf(list)
	if rows.Kind() != reflect.Slice {
		return "", nil
	}
	var names []any
	var columns []reflect.StructField
	for _, f := range reflect.VisibleFields(rows.Type().Elem()) {
		if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); f.IsExported() && !f.Anonymous && f.Tag.Get("csv") != "-" {
			names, columns = append(names, cmp.Or(name, strings.ToLower(f.Name))), append(columns, f)
		}
	}
	text.WriteString(textLine(names))
	for i := range rows.Len() {
		cells := make([]any, len(columns))
		for n, f := range columns {
			cell := rows.Index(i).FieldByIndex(f.Index)
			switch cell.Kind() {
			case reflect.String:
				cells[n] = cell.String()
			case reflect.Int, reflect.Int64:
				cells[n] = cell.Int()
			case reflect.Uint64:
				cells[n] = int64(cell.Uint())
			default:
				line, err := jsonview.Line(cell.Interface())
				if err != nil {
					return "", err
				}
				cells[n] = line
			}
		}
		text.WriteString(textLine(cells))
	}
	return text.String(), nil
}
