package pgsqlite

import (
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
)

// skip returns the words after one of these phrases, or all words if they begin with none.
func (w wordList) skip(phrases ...string) wordList {
	for _, phrase := range phrases {
		if list := strings.Fields(phrase); len(w) >= len(list) && w[:len(list)].has(list...) {
			return w[len(list):]
		}
	}
	return w
}

// isName reports whether the words are one identifier.
func (w wordList) isName() bool { return len(w) == 1 && (w[0].kind == name || w[0].kind == quoted) }

// declare runs DECLARE name [SCROLL] CURSOR [WITH HOLD] FOR query. A FETCH that goes backward is refused when it comes.
func (c *session) declare(w wordList, args []any) (*pgclient.Result, error) {
	options := w[min(2, len(w)):].skip("ASENSITIVE", "INSENSITIVE").skip("NO SCROLL", "SCROLL").skip("ASENSITIVE", "INSENSITIVE")
	if options.upper(0) == "BINARY" {
		return nil, pgclient.NewError("0A000", "a cursor cannot be BINARY", "Ask for the binary format when you bind the FETCH.")
	}
	query := options.skip("CURSOR FOR", "CURSOR WITH HOLD FOR", "CURSOR WITHOUT HOLD FOR")
	if len(query) == len(options) || !w[1:2].isName() || !query.isQuery() {
		return nil, pgclient.NewError("42601", "DECLARE needs a name and a query", "DECLARE c CURSOR FOR SELECT …")
	}
	return c.Declare(w[1].name(), options.upper(1) == "WITH", func() (*pgclient.Result, error) { return c.execute(query.String(), args) })
}

var errCursorName = pgclient.NewError("42601", "expected the name of a cursor at the end of the statement", "")

// closeCursor runs CLOSE.
func (c *session) closeCursor(w wordList) error {
	switch {
	case !w[1:].isName():
		return errCursorName
	case w[1].is("ALL"):
		c.CloseCursors()
		return nil
	}
	return c.CloseCursor(w[1].name())
}

// direction reads a FETCH or MOVE: its cursor, and the number of rows, which is -1 for ALL.
func (c *session) direction(w wordList) (a *pgclient.Cursor, most int, err error) {
	rest := w[1:].skip("FORWARD")
	switch most = 1; {
	case len(rest) < 2:
	case rest[0].is("ALL"):
		most, rest = -1, rest[1:]
	case rest[0].is("NEXT"):
		rest = rest[1:]
	case rest[0].kind == number:
		most, err = strconv.Atoi(rest[0].text)
		rest = rest[1:]
	}
	if rest = rest.skip("FROM", "IN"); err != nil || len(rest) > 1 || most == 0 && w[0].is("FETCH") { // FETCH 0 repeats the last row
		return nil, 0, pgclient.NewError("0A000", "a cursor can only move forward", w.upper(0)+" FORWARD 10 FROM c")
	}
	if !rest.isName() {
		return nil, 0, errCursorName
	}
	a, err = c.Cursor(rest[0].name())
	return a, most, err
}

// fetch runs FETCH and MOVE.
func (c *session) fetch(w wordList) (*pgclient.Result, error) {
	a, most, err := c.direction(w)
	if err != nil {
		return nil, err
	}
	return c.Fetch(a, int64(most), w[0].is("MOVE"))
}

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
	a, err := c.execute(query, nil)
	if err != nil {
		return nil, err
	}
	write := copyText
	if format == "csv" {
		write = copyCSV
	}
	out := &pgclient.CopyOut{Row: func(values []any) ([]byte, error) { return write(values), nil }}
	if header {
		out.Header = write(slicesx.Map(a.Columns, func(x pgclient.Column) any { return x.Name }))
	}
	a.Tag, a.Count, a.Copy = "COPY", true, out
	return a, nil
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
