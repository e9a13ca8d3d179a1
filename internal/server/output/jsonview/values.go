package jsonview

import (
	"encoding/json"
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Cell converts a cell to its JSON value. A BLOB becomes "0x…", and an infinite REAL a text. A DECIMAL stays as it is, and is
// written as a string, which no reader rounds.
func Cell(v any) any {
	switch x := v.(type) {
	case []byte:
		return sqlvalue.CellText(x)
	case float64:
		if isFinite(x) {
			return json.Number(sqlvalue.CellText(x))
		}
		return sqlvalue.CellText(x)
	case untypedFloat:
		if math.Abs(float64(x)) >= 1<<53 { // without an exponent, a reader would take it for an exact INTEGER
			return Cell(float64(x))
		}
	}
	return v
}

func isFinite(x float64) bool { return !math.IsInf(x, 0) && !math.IsNaN(x) }

// IsNumber tells whether a cell, or its JSON value, is a number. Tables align numbers to the right.
func IsNumber(v any) bool {
	switch v.(type) {
	case int64, float64, decimal.Decimal, json.Number, untypedFloat:
		return true
	}
	return false
}

// untypedFloat is a result of SQLite's own functions and operators, such as avg() of integers. Its released text has an exponent
// from a million on.
type untypedFloat float64

// Values returns the current row of a query for printing.
func Values(rows *sqlcontract.Rows) []any {
	row := rows.Values()
	for i, v := range row {
		if x, ok := v.(float64); ok && rows.Types()[i] == "" && isFinite(x) {
			row[i] = untypedFloat(x)
		}
	}
	return row
}

// Cells converts the values of a map, such as the arguments of a call.
func Cells(args map[string]any) map[string]any {
	if args == nil {
		return nil
	}
	m := make(map[string]any, len(args))
	for k, v := range args {
		m[k] = Cell(v)
	}
	return m
}

// Objects gives rows as JSON objects by column name.
func Objects(columns []string, rows [][]any) []map[string]any {
	if len(columns) == 0 {
		return nil
	}
	return slicesx.Map(rows, func(row []any) map[string]any { return Object(columns, row) })
}

// Object converts one row; nil stays nil. Of several columns with one name, the last has that name, and the others are name:1, name:2 and so on.
func Object(columns []string, row []any) map[string]any {
	if row == nil {
		return nil
	}
	columns = columns[:min(len(columns), len(row))]
	m := make(map[string]any, len(columns))
	for i, name := range columns {
		m[name] = Cell(row[i])
	}
	if len(m) < len(columns) {
		addShadowed(m, columns, row)
	}
	return m
}

// addShadowed adds the values whose name a later column has taken. It skips a number if a column is called so.
func addShadowed(object map[string]any, columns []string, row []any) {
	previous, number := map[string]int{}, map[string]int{}
	for i, name := range columns {
		if shadowed, repeated := previous[name]; repeated {
			key := name
			for taken := true; taken; _, taken = object[key] {
				number[name]++
				key = name + ":" + strconv.Itoa(number[name])
			}
			object[key] = Cell(row[shadowed])
		}
		previous[name] = i
	}
}

// CSV returns a record by RFC 4180, with \n at the end. NULL is an empty field, and the empty text is "". So
// a single NULL is an empty line, as in PostgreSQL's COPY and in sqlite3.
func CSV(values []any) string { return string(AppendCSV(nil, values)) }

// AppendCSV appends the same to a text.
func AppendCSV(to []byte, values []any) []byte {
	for i, v := range values {
		if i > 0 {
			to = append(to, ',')
		}
		switch v := v.(type) {
		case nil:
		case int64:
			to = strconv.AppendInt(to, v, 10)
		case string:
			if v != "" && !strings.ContainsAny(v, "\",\r\n") && v != `\N` && v[0] != ' ' && v[len(v)-1] != ' ' {
				to = append(to, v...)
				continue
			}
			to = append(to, '"')
			to = append(to, strings.ReplaceAll(v, `"`, `""`)...)
			to = append(to, '"')
		default:
			to = append(to, sqlvalue.CellText(v)...)
		}
	}
	return append(to, '\n')
}

// Time converts a time to RFC 3339 in UTC.
func Time(t time.Time) string { return t.UTC().Format(time.RFC3339Nano) }

// ID returns a hash in hex, and "" for the zero hash.
func ID(h objectstore.Hash) string {
	if h.IsZero() {
		return ""
	}
	return h.String()
}

// IDs does the same with a list.
func IDs(hs []objectstore.Hash) []string { return slicesx.Map(hs, ID) }

// Accounts converts a list of accounts; the result is never null.
func Accounts(accounts []objectstore.Account) []string {
	return slicesx.Map(accounts, func(a objectstore.Account) string { return string(a) })
}

// Write writes a record as an indented JSON document, completely or not at all.
func Write(w io.Writer, v any) error {
	var b strings.Builder
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	if err := e.Encode(v); err != nil {
		return err
	}
	_, err := io.WriteString(w, escapeControls(b.String()))
	return err
}

// Line returns a record as one line of JSON, without the line end.
func Line(v any) (string, error) {
	var b strings.Builder
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	err := e.Encode(v)
	return escapeControls(strings.TrimSuffix(b.String(), "\n")), err
}

// rawControl finds characters that the encoder does not escape although they control a
// terminal. The encoder has escaped all below 0x7f.
func rawControl(r rune) bool { return r >= 0x7f && Steers(r) }

// escapeControls escapes these characters in JSON text: DEL, the C1 controls and the marks
// of text direction.
func escapeControls(s string) string {
	if strings.IndexFunc(s, rawControl) < 0 {
		return s
	}
	var b strings.Builder
	for _, r := range s {
		if rawControl(r) {
			fmt.Fprintf(&b, `\u%04x`, r)
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

// Steers tells whether a character controls a terminal: control characters, line
// separators and the marks of text direction.
func Steers(r rune) bool {
	return unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) || r == '\u2028' || r == '\u2029'
}

// TimeIn reads a cell as a time if it is an INTEGER of milliseconds since 1970, in a column with a usual name for times.
func TimeIn(column string, cell any) (t time.Time, ok bool) {
	const from, to = 1_000_000_000_000, 4_000_000_000_000 // 2001 to 2096
	ms, ok := cell.(int64)
	if !ok || ms < from || ms >= to || !timeColumn().MatchString(column) {
		return t, false
	}
	return time.UnixMilli(ms), true
}

var timeColumn = lazyregexp.New(`(?i)^(.*_)?(at|time|timestamp|created|updated|changed|modified|expiry|expires|due|since|until|when)$`)
