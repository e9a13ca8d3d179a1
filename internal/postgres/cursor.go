package postgres

import (
	"fmt"
	"slices"
	"strconv"
)

// cursor runs DECLARE, FETCH, MOVE and CLOSE.
func (c *session) cursor(w wordList, verb string, args []any) (*answer, error) {
	if verb == "DECLARE" {
		at := slices.IndexFunc(w, func(x word) bool { return x.is("FOR") })
		if at < 2 || !slices.Contains([]string{"SELECT", "WITH", "VALUES"}, w[at+1:].verb()) {
			return nil, &sqlError{"42601", "DECLARE needs a query", "DECLARE c CURSOR FOR SELECT …"}
		}
		if c.cursors[w[1].name()] != nil {
			return nil, &sqlError{"42P03", "there is a cursor " + w[1].name() + " already", "CLOSE it first."}
		}
		a, err := c.execute(w[at+1:].String(), args)
		if err != nil {
			return nil, err
		}
		c.cursors[w[1].name()] = a
		return said("DECLARE CURSOR"), nil
	}
	name := w[len(w)-1].name()
	if verb == "CLOSE" && w[len(w)-1].is("ALL") {
		for _, a := range c.cursors {
			a.close()
		}
		clear(c.cursors)
		return said("CLOSE CURSOR"), nil
	}
	a := c.cursors[name]
	if verb == "CLOSE" {
		if a != nil {
			a.close()
			delete(c.cursors, name)
		}
		return said("CLOSE CURSOR"), nil
	}
	if a == nil {
		return nil, &sqlError{"34000", "there is no cursor " + name, ""}
	}
	most := 1
	for _, x := range w[1:max(1, len(w)-1)] {
		n, err := strconv.Atoi(x.text)
		switch {
		case err == nil:
			most = n
		case x.is("ALL"):
			most = -1
		case !x.is("NEXT") && !x.is("FORWARD") && !x.is("FROM") && !x.is("IN"):
			return nil, &sqlError{"0A000", "a cursor goes forward only", ""}
		}
	}
	part := *a
	part.tag, part.count, part.close = verb, true, func() {}
	if verb == "MOVE" {
		n := 0
		for ; n != most; n++ {
			if row, err := a.next(); row == nil || err != nil {
				return said(fmt.Sprint("MOVE ", n)), err
			}
		}
		return said(fmt.Sprint("MOVE ", n)), nil
	}
	part.next = func() ([]any, error) {
		if most == 0 {
			return nil, nil
		}
		most--
		return a.next()
	}
	return &part, nil
}

// copy runs COPY table (columns) TO STDOUT and COPY (query) TO STDOUT.
func (c *session) copy(w wordList) (*answer, error) {
	to := slices.IndexFunc(w, func(x word) bool { return x.is("TO") })
	if to < 0 || to+1 >= len(w) || !w[to+1].is("STDOUT") {
		return nil, &sqlError{"0A000", "COPY can only go TO STDOUT", "To load rows: aergo import FILE"}
	}
	sql, from := "", w[1:to]
	if len(from) > 1 && from[0].text == "(" {
		sql = from[1 : len(from)-1].String()
	} else {
		columns, table := "*", from
		if at := slices.IndexFunc(from, func(x word) bool { return x.text == "(" }); at > 0 {
			columns, table = from[at+1:len(from)-1].String(), from[:at]
		}
		sql = "SELECT " + columns + " FROM " + table.String()
	}
	a, err := c.execute(sql, nil)
	if err != nil {
		return nil, err
	}
	a.tag, a.count, a.copy = "COPY", true, "text"
	for _, x := range w[to+2:] {
		switch {
		case x.is("CSV"):
			a.copy = "csv"
		case x.is("HEADER"):
			a.header = true
		case x.kind != mark && !x.is("WITH") && !x.is("FORMAT") && !x.is("TEXT") && !x.is("TRUE"):
			a.close()
			return nil, &sqlError{"0A000", "COPY knows the formats text and csv, and HEADER, not " + x.text, ""}
		}
	}
	return a, nil
}
