package pgwire

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/sqlsession"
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
	view       *repo.Repository // the view that the account may read

	database        string
	branch          string // or the id of a block
	past            bool   // it is a block, which nobody can write
	defaultReadOnly bool   // READ ONLY is the default for the session
	startupReadOnly bool   // the client has asked for this default when it connected

	sql       sqlsession.Session
	more      bool // further statements may follow the running one before its batch ends
	committed bool // a statement of this batch has had an effect that no error undoes

	unread   []pgproto3.FrontendMessage // messages that were received ahead, see lookAhead
	prepared map[string]*statement
	portals  map[string]*portal
	cursors  map[string]*result
	has      *contracts
	catalog  *catalog // nil before the first catalog query

	process uint32
	key     [4]byte // with it, another connection can cancel a query

	mu         sync.Mutex              // guards what follows
	rowsCtx    context.Context         // of the open rows
	cancelRows context.CancelCauseFunc // cancels rowsCtx
	timer      *time.Timer             // cancels rowsCtx if no row comes for too long
}

var (
	errCancelled = &sqlError{"57014", "the statement was cancelled", ""}
	errOpen      = &sqlError{"53200", fmt.Sprintf("%d queries have unread rows", maxOpenPortals), "Close some of them."}
	errSlow      = &sqlError{"57014", "the query produced no row for " + statementTimeout.String(), "Select fewer rows, or filter by a key or an indexed column."}
)

// interrupt ends the running statement and all open rows.
func (c *session) interrupt() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.cancelRows != nil {
		c.cancelRows(errCancelled)
	}
}

// cancelable runs fn so that a cancel request can interrupt it. Rows that fn opens can be read later.
func (c *session) cancelable(ctx context.Context, fn func() error) error {
	c.mu.Lock()
	if c.rowsCtx == nil || c.rowsCtx.Err() != nil {
		c.rowsCtx, c.cancelRows = context.WithCancelCause(ctx)
	}
	life, end := c.rowsCtx, c.cancelRows
	c.timer = time.AfterFunc(statementTimeout, func() { end(errSlow) })
	c.mu.Unlock()
	err := c.inSlot(life, fn)
	c.timer.Stop()
	if err != nil && life.Err() != nil {
		return context.Cause(life)
	}
	return err
}

// attach begins the protocol on a connection.
func (c *session) attach(conn net.Conn) {
	c.conn, c.out = conn, bufio.NewWriterSize(deadlineConn{conn}, 128<<10)
	c.Backend = pgproto3.NewBackend(conn, c.out)
	c.SetMaxBodyLen(maxLogin)
}

// deadlineConn is a connection whose writes fail if the client does not read in time.
type deadlineConn struct{ net.Conn }

func (p deadlineConn) Write(data []byte) (int, error) {
	_ = p.SetWriteDeadline(time.Now().Add(statementTimeout))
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
	c.timer.Reset(statementTimeout)
	return c.Flush()
}

// closeRows closes the portals and cursors at the end of a transaction. A cursor WITH HOLD stays open if its transaction commits.
func (c *session) closeRows(commits bool) {
	for name := range c.portals {
		c.closePortal(name)
	}
	for name, a := range c.cursors {
		if a.held = a.held || a.hold && commits; !a.held {
			a.close()
			delete(c.cursors, name)
		}
	}
}

func (c *session) close() {
	c.closeCursors()
	c.closeRows(false)
	if c.catalog != nil {
		_ = c.catalog.Close()
	}
}

// endBatch commits the writes of a batch: of a simple query, or of the messages up to a Sync.
func (c *session) endBatch() error { return c.sql.EndBatch(c.target()) }

// ready tells the client that it can send the next statement.
func (c *session) ready() error {
	status := byte('T')
	if c.sql.Err() != nil {
		status = 'E'
	} else if !c.sql.InTransaction() {
		status = 'I'
		c.closeRows(true)
	}
	c.committed = false
	c.Send(&pgproto3.ReadyForQuery{TxStatus: status})
	return c.Flush()
}

// receive reads the next message from the connection.
func (c *session) receive() (pgproto3.FrontendMessage, error) {
	until := time.Time{}
	if len(c.portals)+len(c.cursors) > 0 {
		until = time.Now().Add(idlePortalTimeout)
	}
	_ = c.conn.SetReadDeadline(until)
	m, err := c.Receive()
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return nil, c.refuse("25P03", "nobody has read the rows of an open query for "+idlePortalTimeout.String(), "")
	}
	if _, long := errors.AsType[*pgproto3.ExceededMaxBodyLenErr](err); long {
		return nil, c.refuse("54000", fmt.Sprintf("a message can have at most %d bytes", maxMessage), "")
	}
	if statementLength(m) > maxStatement {
		return nil, c.refuse("54000", fmt.Sprintf("a statement can have at most %d bytes, without its parameters", maxStatement), "Split the statement, or load the rows into a new contract: aergo import FILE")
	}
	return m, err
}

// statementLength returns the bytes of SQL in a message.
func statementLength(m pgproto3.FrontendMessage) int {
	switch m := m.(type) {
	case *pgproto3.Query:
		return len(m.String)
	case *pgproto3.Parse:
		return len(m.Query)
	}
	return 0
}

// nextMessage returns the next message to answer.
func (c *session) nextMessage() (m pgproto3.FrontendMessage, err error) {
	if len(c.unread) > 0 {
		m, c.unread = c.unread[0], c.unread[1:]
	} else if m, err = c.receive(); err != nil {
		return nil, err
	}
	if execute, ok := m.(*pgproto3.Execute); ok {
		m = new(*execute) // the next Receive overwrites it
		err = c.lookAhead(c.portals[execute.Portal])
	}
	return m, err
}

// lookAhead finds out whether an Execute is the last one of its batch. Such a write needs no transaction, so it cannot conflict with
// other clients. Waiting is safe: a client that wants the answer must send Sync or Flush first.
func (c *session) lookAhead(p *portal) error {
	c.more = true
	if p == nil || p.result != nil || c.sql.InTransaction() {
		return nil
	}
	for len(c.unread) < maxOpenPortals {
		m, err := c.receive()
		if err != nil {
			return err
		}
		closing, ok := m.(*pgproto3.Close)
		if !ok {
			_, ends := m.(*pgproto3.Sync)
			c.unread, c.more = append(c.unread, m), !ends
			break
		}
		c.unread = append(c.unread, new(*closing))
	}
	return nil
}

// needsSlot reports whether a message makes work. Such a message needs the user's rights, and counts against the quota.
func (c *session) needsSlot(m pgproto3.FrontendMessage) bool {
	switch m := m.(type) {
	case *pgproto3.Bind:
		st := c.prepared[m.PreparedStatement]
		return st == nil || st.onlyReads
	case *pgproto3.Execute:
		p := c.portals[m.Portal]
		return p == nil || p.executed || p.result == nil // otherwise its Bind was admitted
	case *pgproto3.Describe:
		return m.ObjectType != 'P'
	case *pgproto3.Sync:
		return c.sql.InImplicitTransaction()
	case *pgproto3.Flush, *pgproto3.Close, *pgproto3.Terminate:
		return false
	}
	return true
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
	skip := false // after an error, until Sync
	for {
		m, err := c.nextMessage()
		if err != nil {
			return err
		}
		if c.needsSlot(m) {
			if err := c.admit(); err != nil {
				return err
			}
		}
		switch m := m.(type) {
		case *pgproto3.Terminate:
			return nil
		case *pgproto3.Query:
			if err := c.cancelable(ctx, func() error { return c.simple(m.String) }); err != nil {
				c.fail(err)
			}
			skip = false
			if err := c.ready(); err != nil {
				return err
			}
		case *pgproto3.Sync:
			if c.sql.InImplicitTransaction() {
				err = c.cancelable(ctx, c.endBatch)
			} else {
				err = c.endBatch() // it commits nothing, so it needs no time limit
			}
			if skip = false; err != nil {
				c.fail(err)
			}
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
			if err := c.cancelable(ctx, func() error { return c.extended(m) }); err != nil {
				c.fail(err)
				skip = true
			}
		}
	}
}

// simple runs the statements of one message and sends their rows as text. If they write, all of them count or none, as
// in PostgreSQL.
func (c *session) simple(text string) error {
	list := split(text)
	if len(list) == 0 {
		c.Send(&pgproto3.EmptyQueryResponse{})
	}
	for i, sql := range list {
		c.more = i+1 < len(list)
		a, err := c.execute(sql, nil)
		if err != nil {
			return err
		}
		if a.columns != nil && a.copy == "" {
			c.Send(&pgproto3.RowDescription{Fields: fields(a.columns, nil)})
		}
		err = c.send(&portal{result: a}, 0)
		a.close()
		if err != nil {
			return err
		}
	}
	return c.endBatch()
}

// sqlError is an error with a SQLSTATE of PostgreSQL.
type sqlError struct{ state, what, next string }

func (e *sqlError) Error() string { return e.what }

// fail tells the client of an error.
func (c *session) fail(err error) {
	if c.sql.Fail(); !c.sql.InTransaction() {
		c.closeRows(false)
	}
	e := &pgproto3.ErrorResponse{Severity: "ERROR", SeverityUnlocalized: "ERROR", Code: fault.Internal.SQLState}
	if c.committed {
		e.Detail = "What was written before this error is committed, and is not rolled back."
	}
	if f := fault.Public(err); f != nil {
		e.Code, e.Message, e.Hint = fault.StatusOf(f.ID).SQLState, f.ID+" "+f.What, hintOf(f)
		if wrong, is := errors.AsType[*sqlvalue.Error](err); is {
			e.Code = wrong.SQLState()
		}
	} else if known, ok := errors.AsType[*sqlError](err); ok {
		e.Code, e.Message, e.Hint = known.state, known.what, known.next
	} else {
		c.Log.Error("a statement failed", "error", err)
		e.Message = "the server could not run the statement; its log says why"
	}
	c.Send(e)
}

// warn sends a warning.
func (c *session) warn(state, what string) {
	c.Send(&pgproto3.NoticeResponse{Severity: "WARNING", SeverityUnlocalized: "WARNING", Code: state, Message: what})
}
