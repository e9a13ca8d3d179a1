package pgwire

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
)

// copyOut sends rows as COPY … TO STDOUT.
func (c *session) copyOut(p *portal) error {
	c.Send(&pgproto3.CopyOutResponse{OverallFormat: byte(p.Copy.Format), ColumnFormatCodes: slices.Repeat([]uint16{uint16(p.Copy.Format)}, len(p.Columns))})
	pending := p.Copy.Header // drivers expect that of the binary format in the message of the first row
	send := func(data []byte) {
		if pending = append(pending, data...); len(pending) > 0 {
			c.Send(&pgproto3.CopyData{Data: pending})
		}
		pending = pending[:0]
	}
	if p.Copy.Format == pgclient.Text {
		send(nil)
	}
	for size := 0; ; p.sent++ {
		values, err := p.Next()
		if err != nil {
			return err
		} else if values == nil {
			break
		}
		line, err := p.Copy.Row(values)
		if err != nil {
			return err
		}
		send(line)
		if err := c.push(&size, [][]byte{line}); err != nil {
			return err
		}
	}
	send(p.Copy.Trailer)
	c.Send(&pgproto3.CopyDone{})
	return nil
}

// CopyIn implements [pgclient.Peer].
func (c *session) CopyIn(columns int, format int16) io.Reader {
	c.Send(&pgproto3.CopyInResponse{OverallFormat: byte(format), ColumnFormatCodes: slices.Repeat([]uint16{uint16(format)}, columns)})
	return &copyIn{session: c, err: c.Flush()}
}

// copyIn reads the CopyData messages of a client.
type copyIn struct {
	session *session
	data    []byte
	err     error
}

func (r *copyIn) Read(to []byte) (int, error) {
	for len(r.data) == 0 {
		if r.err != nil {
			return 0, r.err
		}
		r.err = r.session.Wait(r.next)
	}
	n := copy(to, r.data)
	r.data = r.data[n:]
	return n, nil
}

func (r *copyIn) next() error {
	c := r.session
	m, err := c.receiveInStatement()
	if err != nil {
		return pgclient.NewError("08006", "the data of COPY could not be read: "+err.Error(), "")
	}
	switch m := m.(type) {
	case *pgproto3.CopyData:
		r.data = m.Data
	case *refusedMessage:
		return m.err
	case *pgproto3.CopyDone:
		return cmp.Or(c.admit(), io.EOF) // the data may have taken a long time
	case *pgproto3.CopyFail:
		return pgclient.NewError("57014", "COPY from stdin failed: "+m.Message, "")
	case *pgproto3.Flush, *pgproto3.Sync: // a driver sends them before it knows that the statement is a COPY
	default:
		return pgclient.NewError("08P01", "unexpected message during COPY from stdin", "")
	}
	return nil
}

// receiveInStatement returns the next message, unless the running statement ends first.
func (c *session) receiveInStatement() (m pgproto3.FrontendMessage, err error) {
	if len(c.unread) > 0 {
		m, c.unread = c.unread[0], c.unread[1:]
		return m, nil
	}
	_ = c.conn.SetReadDeadline(time.Time{})
	woken := make(chan struct{})
	stop := context.AfterFunc(c.Context(), func() {
		_ = c.conn.SetReadDeadline(time.Now())
		close(woken)
	})
	if m, err = c.Receive(); !stop() {
		<-woken // or the deadline could hit a later read
	}
	if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
		_ = c.conn.Close() // the next message cannot be found
	}
	return m, err
}
