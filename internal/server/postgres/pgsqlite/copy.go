package pgsqlite

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgcopy"
)

// copy runs COPY table (columns) TO STDOUT and COPY (query) TO STDOUT.
func (c *session) copy(w wordList) (*pgclient.Result, error) {
	to := slices.IndexFunc(w, func(x word) bool { return x.is("TO") })
	if to < 0 || to+1 >= len(w) || !w[to+1].is("STDOUT") {
		return nil, pgclient.NewError("0A000", "COPY can only go TO STDOUT", "To load rows with an action: aergo call CONTRACT.ACTION --csv FILE. To load them into a new contract: aergo import FILE")
	}
	format, header, err := copyOptions(w[to+2:])
	if err != nil {
		return nil, err
	}
	query, err := copyQuery(w[1:to])
	if err != nil {
		return nil, err
	}
	write := rowWriter(format)
	a, err := c.execute(query, nil)
	if err != nil {
		return nil, err
	}
	out := &pgclient.CopyOut{Row: func(values []any) ([]byte, error) { return write(values), nil }}
	if header {
		out.Header = write(slicesx.Map(a.Columns, func(x pgclient.Column) any { return x.Name }))
	}
	a.Tag, a.Count, a.Copy = "COPY", true, out
	return a, nil
}

// rowWriter returns the function that writes a row in the format text or csv.
func rowWriter(format string) func(row []any) []byte {
	if format == "csv" {
		return csvRow
	}
	text := pgcopy.Text(nil)
	return func(row []any) []byte { return text.Row(slicesx.Map(row, copyField)) }
}

// copyField returns the text of a value, or nil for NULL.
func copyField(v any) []byte {
	if v == nil {
		return nil
	}
	return textValue(v)
}

// csvRow writes a row as the command's own CSV. Unlike PostgreSQL, that also quotes \N and a text with a blank at either end.
func csvRow(row []any) []byte {
	cells := make([]any, len(row))
	for i, v := range row {
		if v != nil {
			cells[i] = string(textValue(v))
		}
	}
	return jsonview.AppendCSV(nil, cells)
}

// copyQuery returns the statement that gives the rows of a COPY.
func copyQuery(from wordList) (string, error) {
	open := slices.IndexFunc(from, func(x word) bool { return x.text == "(" })
	table, inner := from, wordList{{mark, "*", true}}
	if open >= 0 && from.close(open) == len(from)-1 {
		table, inner = from[:open], from[open+1:len(from)-1]
	}
	switch {
	case len(table) == 0 && (inner.isQuery() || inner.hasData() && inner.has("RETURNING")):
		return inner.String(), nil
	case table.isName(), len(table) == 3 && table.op(1, "."):
		return "SELECT " + inner.String() + " FROM " + table.String(), nil
	}
	return "", pgclient.NewError("42601", "COPY needs a table, or in parentheses a statement that returns rows", "COPY (SELECT …) TO STDOUT")
}

// copyOptions reads what follows TO STDOUT, with or without parentheses.
func copyOptions(w wordList) (format string, header bool, err error) {
	if w = w.skip("WITH"); w.op(0, "(") && w.close(0) == len(w)-1 {
		w = w[1 : len(w)-1]
	}
	value := func() string { // of the option at the beginning of w
		if len(w) < 2 {
			return ""
		}
		return strings.ToLower(strings.Trim(w[1].text, `'"`))
	}
	for format = "text"; len(w) > 0; w = w[1:] {
		on, known := parseBool(value())
		switch {
		case w.op(0, ","):
		case w[0].is("CSV"):
			format = "csv"
		case w[0].is("FORMAT") && (value() == "csv" || value() == "text"):
			format, w = value(), w[1:]
		case w[0].is("HEADER") && known:
			header, w = on, w[1:]
		case w[0].is("HEADER"):
			header = true
		default:
			return "", false, pgclient.NewError("0A000", "COPY supports the formats text and csv, and HEADER, not "+w.String(), "")
		}
	}
	return format, header, nil
}
