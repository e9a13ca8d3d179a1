package pgwire

import (
	"strconv"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
)

// result is the outcome of a statement: a tag, and rows if it has columns.
type result struct {
	columns []column
	next    func() ([]any, error) // gives nil at the end
	close   func()
	tag     string // SELECT, for instance
	count   bool   // the tag ends with the number of rows
	copy    string // text or csv: rows for COPY
	header  bool   // of copy
	hold    bool   // of a cursor: WITH HOLD
	held    bool   // of a cursor WITH HOLD: its transaction has committed
}

type column struct {
	name string
	typ  uint32
}

func (a *result) done(rows int) string {
	if a.count {
		return a.tag + " " + strconv.Itoa(rows)
	}
	return a.tag
}

func fields(columns []column, formats []int16) []pgproto3.FieldDescription {
	list := make([]pgproto3.FieldDescription, len(columns))
	for i, x := range columns {
		list[i] = pgproto3.FieldDescription{Name: []byte(x.name), DataTypeOID: x.typ, DataTypeSize: sizes[x.typ], TypeModifier: -1, Format: formatOf(formats, i)}
		if sizes[x.typ] == 0 {
			list[i].DataTypeSize = -1
		}
	}
	return list
}

// tagResult is a result without rows.
func tagResult(tag string) *result { return &result{tag: tag, close: func() {}} }

// rowsResult is a result with these rows.
func rowsResult(tag string, columns []column, rows [][]any) *result {
	return &result{tag: tag, columns: columns, close: func() {}, next: func() (row []any, err error) {
		if len(rows) > 0 {
			row, rows = rows[0], rows[1:]
		}
		return row, nil
	}}
}

// send sends the rows of a portal: at most so many, or all (0).
func (c *session) send(p *portal, most int) error {
	if p.copy != "" {
		return c.copyOut(p)
	}
	row, size := &pgproto3.DataRow{}, 0
	for n := 0; p.columns != nil; n++ {
		if most > 0 && n == most {
			c.Send(&pgproto3.PortalSuspended{})
			return nil
		}
		values, err := p.next()
		if err != nil {
			return err
		}
		if values == nil {
			break
		}
		row.Values = row.Values[:0]
		for i, v := range values {
			cell, err := encode(v, p.columns[i], formatOf(p.formats, i))
			if err != nil {
				return err
			}
			row.Values = append(row.Values, cell)
		}
		c.Send(row)
		p.sent++
		if err := c.push(&size, row.Values); err != nil {
			return err
		}
	}
	c.Send(&pgproto3.CommandComplete{CommandTag: []byte(p.done(p.sent))})
	return nil
}

// copyOut sends rows as COPY … TO STDOUT.
func (c *session) copyOut(p *portal) error {
	c.Send(&pgproto3.CopyOutResponse{ColumnFormatCodes: make([]uint16, len(p.columns))})
	write := copyText
	if p.copy == "csv" {
		write = copyCSV
	}
	if p.header {
		names := slicesx.Map(p.columns, func(x column) any { return x.name })
		c.Send(&pgproto3.CopyData{Data: write(names)})
	}
	for size := 0; ; p.sent++ {
		values, err := p.next()
		if err != nil {
			return err
		}
		if values == nil {
			break
		}
		line := write(values)
		c.Send(&pgproto3.CopyData{Data: line})
		if err := c.push(&size, [][]byte{line}); err != nil {
			return err
		}
	}
	c.Send(&pgproto3.CopyDone{})
	c.Send(&pgproto3.CommandComplete{CommandTag: []byte(p.done(p.sent))})
	return nil
}
