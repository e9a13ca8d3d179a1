package pgsqlite

import (
	"strconv"
	"strings"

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
