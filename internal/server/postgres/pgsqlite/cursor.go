package pgsqlite

import (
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
