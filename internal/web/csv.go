package web

import (
	"cmp"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/lists"
	"github.com/aergo-git/aergo-git/internal/record"
)

// formula matches a text that a spreadsheet would run as a formula. It does not match telephone numbers.
var formula = regexp.MustCompile(`^([=@\t\r]|[+-].*[^-+0-9 ().])`)

// textLine returns a line of CSV. A text that looks like a formula gets a leading apostrophe, because an untrusted formula could
// leak other cells. The API and aergo query leave texts unchanged.
func textLine(cells []any) string {
	cells = slices.Clone(cells)
	for i, c := range cells {
		if text, ok := c.(string); ok && formula.MatchString(text) {
			cells[i] = "'" + text
		}
	}
	return record.CSV(cells)
}

// csvOf gives a list as CSV: a table, or a slice of records with a column for each field. A field that is no text and no
// number is JSON.
func csvOf(list any) (string, error) {
	var text strings.Builder
	if t, ok := list.(Table); ok {
		names := lists.Map(t.Columns, func(name string) any { return name })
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
		if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); !f.Anonymous {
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
				line, err := record.Line(cell.Interface())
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
