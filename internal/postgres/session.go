package postgres

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/aergo-git/aergo-git/internal/fault"
	"github.com/aergo-git/aergo-git/internal/gateway"
	"github.com/aergo-git/aergo-git/internal/lists"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// session is one connection of a client.
type session struct {
	*Server
	Options // of the server, or of its ledger on a host
	hosted  Hosted
	*pgproto3.Backend
	conn       net.Conn
	out        *bufio.Writer
	name       string // of the user
	user       User
	gate       *gateway.Session
	Repository *repo.Repository
	account    objectstore.Account
	sees       *repo.Repository // the view that the account may read

	database string
	branch   string            // or the id of a block
	past     bool              // it is a block, which nobody can write
	in       *repo.Transaction // after BEGIN
	failed   bool              // the transaction has had an error, and waits for ROLLBACK
	reads    bool              // the client has said READ ONLY for this transaction
	reader   bool              // READ ONLY is the default for the session
	began    bool              // the client has asked for this default when it connected
	saved    []savepoint       // of the transaction

	prepared map[string]*statement
	portals  map[string]*portal
	cursors  map[string]*answer
	has      *contracts
	about    *catalog // nil before the first catalog query

	process uint32
	key     [4]byte // with it, another connection can cancel a query

	mu    sync.Mutex              // guards what follows
	life  context.Context         // of the open rows
	end   context.CancelCauseFunc // ends life
	timer *time.Timer             // ends life if no row comes for too long
}

// statement is what Parse has prepared.
type statement struct {
	text   string
	params []uint32 // types of the parameters
}

// savepoint is a snapshot of a transaction.
type savepoint struct {
	name string
	in   repo.Transaction
}

// portal is a statement with its values. Its rows come when Execute asks for them.
type portal struct {
	*answer
	formats []int16
	sent    int
}

var (
	errCancelled = &sqlError{"57014", "the statement was cancelled", ""}
	errOpen      = &sqlError{"53200", fmt.Sprintf("%d queries have unread rows", mostOpen), "Close some of them."}
	errSlow      = &sqlError{"57014", "no row came for " + statementTime.String(), "Ask for less, or by a key or an index."}
)

// interrupt ends the running statement and all open rows.
func (c *session) interrupt() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.end != nil {
		c.end(errCancelled)
	}
}

// during runs fn so that a cancel request can interrupt it. Rows that fn opens can be read later.
func (c *session) during(ctx context.Context, fn func() error) error {
	c.mu.Lock()
	if c.life == nil || c.life.Err() != nil {
		c.life, c.end = context.WithCancelCause(ctx)
	}
	life, end := c.life, c.end
	c.timer = time.AfterFunc(statementTime, func() { end(errSlow) })
	c.mu.Unlock()
	err := c.inSlot(life, fn)
	c.timer.Stop()
	if err != nil && life.Err() != nil {
		return context.Cause(life)
	}
	return err
}

// speak begins the protocol on a connection.
func (c *session) speak(conn net.Conn) {
	c.conn, c.out = conn, bufio.NewWriterSize(patient{conn}, 128<<10)
	c.Backend = pgproto3.NewBackend(conn, c.out)
	c.SetMaxBodyLen(maxLogin)
}

// patient is a connection whose writes fail if the client does not read in time.
type patient struct{ net.Conn }

func (p patient) Write(data []byte) (int, error) {
	_ = p.SetWriteDeadline(time.Now().Add(statementTime))
	return p.Conn.Write(data)
}

// Send writes a message into a buffer of fixed size. The buffer of the Backend would grow until the client asks for it.
func (c *session) Send(m pgproto3.BackendMessage) {
	c.Backend.Send(m)
	if c.Backend.Flush() != nil {
		_ = c.conn.Close() // so the next read or Flush fails
	}
}

// Flush sends the buffered messages.
func (c *session) Flush() error { return c.out.Flush() }

// push flushes the rows when enough are buffered, and renews the statement's timeout. size counts the buffered bytes.
func (c *session) push(size *int, row [][]byte) error {
	for _, v := range row {
		*size += len(v) + 4
	}
	if *size < 64<<10 {
		return nil
	}
	*size = 0
	c.timer.Reset(statementTime)
	return c.Flush()
}

// closeRows closes all queries with unread rows.
func (c *session) closeRows() {
	for _, p := range c.portals {
		p.close()
	}
	for _, a := range c.cursors {
		a.close()
	}
	clear(c.portals)
	clear(c.cursors)
}

func (c *session) close() {
	c.closeRows()
	if c.about != nil {
		_ = c.about.Close()
	}
}

// ready tells the client that it can send the next statement.
func (c *session) ready() error {
	status := byte('T')
	if c.failed {
		status = 'E'
	} else if c.in == nil {
		status, c.reads = 'I', c.reader
		c.closeRows()
	}
	c.Send(&pgproto3.ReadyForQuery{TxStatus: status})
	return c.Flush()
}

// run answers messages until the client leaves.
func (c *session) run(ctx context.Context) error {
	c.Send(&pgproto3.AuthenticationOk{})
	for _, p := range settings {
		if p.told {
			c.Send(&pgproto3.ParameterStatus{Name: p.name, Value: p.value})
		}
	}
	c.Send(&pgproto3.BackendKeyData{ProcessID: c.process, SecretKey: c.key[:]})
	if err := c.ready(); err != nil {
		return err
	}
	skip, bound := false, false // skip: after an error, until Sync; bound: an admitted Bind waits for its Execute
	for {
		until := time.Time{}
		if len(c.portals)+len(c.cursors) > 0 {
			until = time.Now().Add(readingTime)
		}
		_ = c.conn.SetReadDeadline(until)
		m, err := c.Receive()
		if errors.Is(err, os.ErrDeadlineExceeded) {
			return c.refuse("25P03", "nobody has read the rows of an open query for "+readingTime.String(), "")
		}
		if _, long := errors.AsType[*pgproto3.ExceededMaxBodyLenErr](err); long {
			return c.refuse("54000", fmt.Sprintf("a message can have at most %d bytes", maxMessage), "Split the statement, or load rows with aergo import.")
		}
		if err != nil {
			return err
		}
		works := true // each message that makes work needs the user's rights, and counts against the quota
		switch m := m.(type) {
		case *pgproto3.Bind:
			bound = true
		case *pgproto3.Execute:
			works, bound = !bound, false
		case *pgproto3.Describe:
			works = m.ObjectType != 'P'
		case *pgproto3.Sync, *pgproto3.Flush, *pgproto3.Close, *pgproto3.Terminate:
			works = false
		}
		if works {
			if err := c.admit(); err != nil {
				return err
			}
		}
		switch m := m.(type) {
		case *pgproto3.Terminate:
			return nil
		case *pgproto3.Query:
			if err := c.during(ctx, func() error { return c.simple(m.String) }); err != nil {
				c.fail(err)
			}
			skip, bound = false, false
			if err := c.ready(); err != nil {
				return err
			}
		case *pgproto3.Sync:
			skip, bound = false, false
			if err := c.ready(); err != nil {
				return err
			}
		case *pgproto3.Flush:
			if err := c.Flush(); err != nil {
				return err
			}
		default:
			if skip {
				continue
			}
			if err := c.during(ctx, func() error { return c.extended(m) }); err != nil {
				c.fail(err)
				skip = true
			}
		}
	}
}

// simple runs the statements of one message and sends their rows as text. If they write, all of them count or none, as
// in PostgreSQL.
func (c *session) simple(text string) (err error) {
	list := split(text)
	if len(list) == 0 {
		c.Send(&pgproto3.EmptyQueryResponse{})
	}
	implicit := false // the server has begun a transaction, and ends it with the message
	defer func() {
		if implicit {
			_, e := c.finish(err == nil)
			err = errors.Join(err, e)
		}
	}()
	for i, sql := range list {
		switch words(sql).verb() {
		case "BEGIN", "START":
			implicit = false
		case "INSERT", "UPDATE", "DELETE", "CALL":
			if c.in == nil && i+1 < len(list) {
				if _, err := c.execute("BEGIN", nil); err != nil {
					return err
				}
				implicit = true
			}
		}
		a, err := c.execute(sql, nil)
		if err != nil {
			return err
		}
		if a.columns != nil && a.copy == "" {
			c.Send(&pgproto3.RowDescription{Fields: a.fields(nil)})
		}
		err = c.send(&portal{answer: a}, 0)
		a.close()
		if err != nil {
			return err
		}
	}
	return nil
}

// extended answers a message of the extended protocol.
func (c *session) extended(m pgproto3.FrontendMessage) error {
	switch m := m.(type) {
	case *pgproto3.Parse:
		list := split(m.Query)
		if len(list) > 1 {
			return &sqlError{"42601", "a prepared statement is a single statement", ""}
		}
		size := len(m.Name) + len(m.Query)
		for name, st := range c.prepared {
			size += len(name) + len(st.text) + 4*len(st.params)
		}
		if size > maxPrepared {
			return &sqlError{"53200", "the session has too many prepared statements", "DEALLOCATE ALL;"}
		}
		w, err := c.qualified(words(strings.Join(list, "")))
		if err != nil {
			return err
		}
		st := &statement{text: w.String()}
		if st.params, err = c.parameters(w, m.ParameterOIDs); err != nil {
			return err
		}
		c.prepared[m.Name] = st
		c.Send(&pgproto3.ParseComplete{})
	case *pgproto3.Bind:
		st := c.prepared[m.PreparedStatement]
		if st == nil {
			return &sqlError{"26000", "there is no prepared statement " + m.PreparedStatement, ""}
		}
		args := make([]any, len(m.Parameters))
		for i, v := range m.Parameters {
			typ := uint32(0)
			if i < len(st.params) {
				typ = st.params[i]
			}
			var err error
			if args[i], err = decode(v, typ, formatOf(m.ParameterFormatCodes, i)); err != nil {
				return err
			}
		}
		if old := c.portals[m.DestinationPortal]; old != nil {
			old.close()
			delete(c.portals, m.DestinationPortal)
		}
		if len(c.portals) > mostOpen { // one more than execute allows, for the statement that closes the others
			return errOpen
		}
		a, err := c.execute(st.text, args)
		if err != nil {
			return err
		}
		c.portals[m.DestinationPortal] = &portal{answer: a, formats: append([]int16(nil), m.ResultFormatCodes...)}
		c.Send(&pgproto3.BindComplete{})
	case *pgproto3.Describe:
		if m.ObjectType == 'P' {
			p := c.portals[m.Name]
			if p == nil {
				return &sqlError{"34000", "there is no portal " + m.Name, ""}
			}
			c.describe(p.answer, p.formats)
			return nil
		}
		st := c.prepared[m.Name]
		if st == nil {
			return &sqlError{"26000", "there is no prepared statement " + m.Name, ""}
		}
		a, err := c.shape(st)
		if err != nil {
			return err
		}
		defer a.close()
		c.Send(&pgproto3.ParameterDescription{ParameterOIDs: st.params})
		c.describe(a, nil)
	case *pgproto3.Execute:
		p := c.portals[m.Portal]
		if p == nil {
			return &sqlError{"34000", "there is no portal " + m.Portal, ""}
		}
		return c.send(p, int(m.MaxRows))
	case *pgproto3.Close:
		if m.ObjectType == 'S' {
			delete(c.prepared, m.Name)
		} else if p := c.portals[m.Name]; p != nil {
			p.close()
			delete(c.portals, m.Name)
		}
		c.Send(&pgproto3.CloseComplete{})
	default:
		return &sqlError{"0A000", "this server cannot do that", ""}
	}
	return nil
}

func (c *session) describe(a *answer, formats []int16) {
	if a.columns == nil {
		c.Send(&pgproto3.NoData{})
		return
	}
	c.Send(&pgproto3.RowDescription{Fields: a.fields(formats)})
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
		names := lists.Map(p.columns, func(x column) any { return x.name })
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

// sqlError is an error with a SQLSTATE of PostgreSQL.
type sqlError struct{ state, what, next string }

func (e *sqlError) Error() string { return e.what }

// states maps error codes to the SQLSTATEs that programs check for. Other codes get the SQLSTATE of their class.
var states = map[string]string{
	"AG0106": "42601", "AG0107": "25006", "AG0203": "42P01", "AG0222": "42883", "AG0305": "42703", "AG0403": "22023", "AG0402": "42501",
	"AG0410": "P0001", "AG0411": "23514", "AG0412": "23505", "AG0413": "23502", "AG0414": "23503", "AG0444": "40001", "AG0445": "0A000",
	"AG0808": "40003", "AG0809": "57P03",
	"AG01": "22023", "AG02": "3D000", "AG03": "42000", "AG04": "22000", "AG05": "42501", "AG07": "55000", "AG09": "58000",
}

// fail tells the client of an error.
func (c *session) fail(err error) {
	c.failed = c.in != nil
	e := &pgproto3.ErrorResponse{Severity: "ERROR", SeverityUnlocalized: "ERROR", Code: "XX000"}
	if f := fault.Public(err); f != nil {
		e.Message, e.Hint = f.ID+" "+f.What, hintOf(f)
		if e.Code = states[f.ID]; e.Code == "" {
			e.Code = states[f.ID[:4]]
		}
		e.Code = cmp.Or(e.Code, "XX000")
	} else if known, ok := errors.AsType[*sqlError](err); ok {
		e.Code, e.Message, e.Hint = known.state, known.what, known.next
	} else {
		c.Log.Error("a statement failed", "error", err)
		e.Message = "the server could not do that; its log says why"
	}
	c.Send(e)
}
