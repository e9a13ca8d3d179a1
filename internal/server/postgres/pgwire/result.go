package pgwire

import (
	"strconv"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
)

// sendColumns describes the rows of a statement.
func (c *session) sendColumns(columns []pgclient.Column, formats []int16) {
	if columns == nil {
		c.Send(&pgproto3.NoData{})
		return
	}
	list := make([]pgproto3.FieldDescription, len(columns))
	for i, x := range columns {
		list[i] = pgproto3.FieldDescription{
			Name: []byte(x.Name), TableOID: x.Table, TableAttributeNumber: x.Number,
			DataTypeOID: x.Type, DataTypeSize: x.Size, TypeModifier: x.Modifier, Format: pgclient.FormatOf(formats, i),
		}
	}
	c.Send(&pgproto3.RowDescription{Fields: list})
}

// sendRows sends the rows of a portal: at most so many, or all (0). It returns the message that follows them.
func (c *session) sendRows(p *portal, most int) (end pgproto3.BackendMessage, err error) {
	if p.Copy != nil {
		err := c.copyOut(p)
		return p.complete(), err
	}
	row, size := &pgproto3.DataRow{}, 0
	for n := 0; most <= 0 || n < most; n++ {
		values, err := p.Next()
		if values == nil || err != nil {
			return p.complete(), err
		}
		if row.Values, err = p.Encode(row.Values[:0], values, p.formats...); err != nil {
			return nil, err
		}
		c.Send(row)
		p.sent++
		if err := c.push(&size, row.Values); err != nil {
			return nil, err
		}
	}
	return &pgproto3.PortalSuspended{}, nil
}

func (p *portal) complete() *pgproto3.CommandComplete {
	if p.Count {
		return &pgproto3.CommandComplete{CommandTag: []byte(p.Tag + " " + strconv.Itoa(p.sent))}
	}
	return &pgproto3.CommandComplete{CommandTag: []byte(p.Tag)}
}

// push flushes the rows when enough are buffered, and renews the statement's timeout. size counts the buffered bytes.
func (c *session) push(size *int, row [][]byte) error {
	for _, v := range row {
		*size += len(v) + 4
	}
	if *size < 64<<10 {
		return nil
	}
	*size = 0
	c.Progress()
	return c.Flush()
}
