package pgwire

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/base/fairshare"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
)

// session is one connection of a client.
type session struct {
	pgclient.Client
	*pgproto3.Backend
	server   *Server
	findUser func(name string) (User, bool, error) // of the server, or of its ledger on a host
	conn     net.Conn
	address  string // of the client, as the gateway counts its slots
	in       *bufio.Reader
	out      *bufio.Writer
	key      [4]byte // with it, another connection can cancel a query

	message       io.LimitedReader // the part of the current message that the Backend has not read
	maxBody       int
	messageMemory membudget.Hold // see Receive
	portalMemory  membudget.Hold

	unread   []pgproto3.FrontendMessage // messages that were received ahead, see lookAhead
	portals  map[string]*portal
	tracked  *pgclient.Prepared // see track
	reported []pgclient.Setting // what the client knows
}

func (s *Server) newSession(conn net.Conn) *session {
	c := &session{server: s, findUser: s.User, address: fairshare.Client(conn.RemoteAddr().String()), portals: map[string]*portal{}}
	c.Peer, c.Log, c.LedgerName, c.Oversized = c, s.Log, s.Name, s.oversized
	c.LimitSilence(s.Gateway.RequestTimeout)
	c.attach(direct(conn))
	return c
}

// work runs fn within the limits of a statement, and within its owner's share of the processors.
func (c *session) work(ctx context.Context, fn func() error) error {
	return c.Watch(ctx, func() error {
		fairshare.Pause(c.Context())
		return c.InTurn(func() error { return c.inSlot(fn) })
	})
}

// inSlot runs fn when the client's address has a free slot. On a host it has slots for each owner, since the applications of several owners may
// share an address.
func (c *session) inSlot(fn func() error) (err error) {
	if c.Gate.Slot, err = c.server.Gateway.Acquire(c.Context(), path.Join(c.address, c.Gate.Tenant)); err != nil {
		return err
	}
	defer c.Gate.Slot.Release()
	return fn()
}

// attach begins the protocol on a connection.
func (c *session) attach(conn net.Conn) {
	c.conn, c.out = conn, bufio.NewWriterSize(&deadlineConn{Conn: conn}, 128<<10)
	c.in = bufio.NewReaderSize(conn, 8<<10)
	c.message = io.LimitedReader{R: c.in}
	c.limitMessages(maxLogin)
}

// deadlineConn is a connection whose writes fail if the client does not read in time.
type deadlineConn struct {
	net.Conn
	renewed time.Time // the deadline; at most once a second, because that moves a timer
}

func (p *deadlineConn) Write(data []byte) (int, error) {
	if time.Since(p.renewed) > time.Second {
		p.renewed = time.Now()
		_ = p.SetWriteDeadline(p.renewed.Add(readTimeout))
	}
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

// ready tells the client that it can send the next statement.
func (c *session) ready() error {
	status, _ := c.status()
	c.Committed = false
	c.report()
	c.Send(&pgproto3.ReadyForQuery{TxStatus: status})
	return c.idle()
}

// idleLimit returns how long the client may be silent, or 0, and the error after that.
func (c *session) idleLimit() (limit time.Duration, state, what string) {
	limit, state, what = c.Timeouts.Idle, "57P05", "terminating connection due to idle-session timeout"
	if c.SQL.InTransaction() {
		limit, state, what = c.Timeouts.IdleInTransaction, "25P03", "terminating connection due to idle-in-transaction timeout"
	}
	if (len(c.portals) > 0 || c.HasCursors()) && (limit == 0 || limit > idlePortalTimeout) {
		return idlePortalTimeout, "25P03", "nobody has read the rows of an open query for " + idlePortalTimeout.String()
	}
	return limit, state, what
}

// receive reads the next message between two statements.
func (c *session) receive() (pgproto3.FrontendMessage, error) {
	var until time.Time
	limit, state, what := c.idleLimit()
	if limit > 0 {
		until = time.Now().Add(limit)
	}
	_ = c.conn.SetReadDeadline(until)
	m, err := c.Receive()
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return nil, c.refuse(state, what, "")
	}
	if long, ok := errors.AsType[*pgproto3.ExceededMaxBodyLenErr](err); ok {
		err = c.refuse("54000", fmt.Sprintf("a message can have at most %d bytes", maxMessage), "")
		// A client reads the error only after it has sent the whole message.
		_ = c.conn.SetReadDeadline(time.Now().Add(discardTimeout))
		_, _ = io.CopyN(io.Discard, c.in, int64(long.ActualBodyLen))
	}
	return m, err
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
	c.More = true
	if p == nil || p.Result != nil || c.SQL.InTransaction() {
		return nil
	}
	for len(c.unread) < pgclient.MaxOpen {
		m, err := c.receive()
		if err != nil {
			return err
		}
		closing, ok := m.(*pgproto3.Close)
		if !ok {
			_, ends := m.(*pgproto3.Sync)
			c.unread, c.More = append(c.unread, m), !ends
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
		st, err := c.Prepared(m.PreparedStatement)
		return err != nil || st.OnlyReads
	case *pgproto3.Execute:
		p := c.portals[m.Portal]
		return p == nil || p.executed || p.Result == nil // otherwise its Bind was admitted
	case *pgproto3.Describe:
		return m.ObjectType != 'P'
	case *pgproto3.Sync:
		return c.SQL.InImplicitTransaction()
	case *pgproto3.Flush, *pgproto3.Close, *pgproto3.Terminate, *pgproto3.CopyData:
		return false
	}
	return true
}

// run answers messages until the client leaves.
func (c *session) run(ctx context.Context) error {
	c.Send(&pgproto3.AuthenticationOk{})
	c.report()
	c.Send(&pgproto3.BackendKeyData{ProcessID: c.Process, SecretKey: c.key[:]})
	if err := c.ready(); err != nil {
		return err
	}
	skip := false // after an error, until Sync
	for {
		c.releaseMessages()
		m, err := c.nextMessage()
		if err != nil {
			return err
		}
		if c.needsSlot(m) {
			if err := c.admit(); err != nil {
				return err
			}
		}
		if !skip {
			c.track(m)
		}
		done := false // with a batch
		switch m := m.(type) {
		case *pgproto3.Terminate:
			return nil
		case *pgproto3.Query:
			done, err = true, c.simple(ctx, m.String)
		case *pgproto3.Sync:
			done, err = true, c.endBatch(ctx)
		case *pgproto3.Flush:
			if err := c.idle(); err != nil {
				return err
			}
		case *pgproto3.CopyData, *pgproto3.CopyDone, *pgproto3.CopyFail: // of a COPY that has failed
		case *refusedMessage:
			if m.simple || !skip && !m.ofCopy {
				done, err = m.simple, m.err
			}
		case *pgproto3.FunctionCall:
			done, err = true, pgclient.NewError("0A000", "the fast-path interface for function calls is not supported", "")
		default:
			if !skip {
				err = c.answer(ctx, m)
			}
		}
		if err != nil {
			c.fail(err)
			skip = true
		}
		if done {
			skip, err = false, c.ready()
		} else if err != nil {
			err = c.idle()
		}
		if err != nil {
			return err
		}
	}
}

// answer answers a message of the extended protocol. Describing an open query makes no work.
func (c *session) answer(ctx context.Context, m pgproto3.FrontendMessage) error {
	if d, is := m.(*pgproto3.Describe); is && d.ObjectType == 'P' && c.portals[d.Name] != nil && c.portals[d.Name].st.OnlyReads {
		return c.describePortal(d.Name)
	}
	return c.work(ctx, func() error { return c.extended(m) })
}

func (c *session) endBatch(ctx context.Context) error {
	if !c.SQL.InImplicitTransaction() { // it commits nothing, so it needs no slot
		return c.EndBatch()
	}
	return c.work(ctx, c.EndBatch)
}

// simple runs the statements of one message and sends their rows as text. If they write, all of them count or none, as
// in PostgreSQL.
func (c *session) simple(ctx context.Context, script string) error {
	var list []pgclient.Statement
	next := func() error {
		st := list[0]
		list, c.More = list[1:], len(list) > 1
		return c.runSimple(st)
	}
	err := c.work(ctx, func() (err error) {
		if list, err = c.Dialect.Split(script); err != nil {
			return err
		} else if len(list) > 0 {
			return next()
		}
		c.Send(&pgproto3.EmptyQueryResponse{})
		return c.EndBatch()
	})
	for err == nil && len(list) > 0 {
		err = c.work(ctx, next)
	}
	return err
}

// runSimple runs one statement of a simple query. The last one completes only if the batch commits.
func (c *session) runSimple(st pgclient.Statement) error {
	a, err := st.Run(nil)
	if err != nil {
		return err
	}
	if a.Columns != nil && a.Copy == nil {
		c.sendColumns(a.Columns, nil)
	}
	end, err := c.sendRows(&portal{Result: a}, 0)
	if a.Close(); err == nil && !c.More {
		err = c.EndBatch()
	}
	if err == nil {
		c.Send(end)
	}
	return err
}

// fail tells the client of an error, and aborts its transaction.
func (c *session) fail(err error) {
	err = c.Dialect.Explain(err)
	c.Abort()
	c.sendError("ERROR", err)
}

// endWith tells the client of an error that ends the connection, and returns it.
func (c *session) endWith(err error) error {
	c.sendError("FATAL", err)
	return errors.Join(err, c.Flush())
}

func (c *session) sendError(severity string, err error) {
	e := pgclient.Public(err)
	if e == nil {
		c.Log.Error("a statement failed", "error", err)
		e = &pgclient.Error{State: fault.Internal.SQLState, What: "the server could not run the statement; its log says why"}
	}
	c.Activity.FailWith(e.State, isRefusal(e.State) || fault.Is(err, fault.TooManyRequests))
	if c.Committed {
		e.AddDetail("What was written before this error is committed, and is not rolled back.")
	}
	c.Send(&pgproto3.ErrorResponse{Severity: severity, SeverityUnlocalized: severity, Code: e.State, Message: e.What, Hint: e.Hint, Detail: e.Detail, Where: e.Where,
		SchemaName: e.Schema, TableName: e.Table, ColumnName: e.Column, ConstraintName: e.Constraint})
}

// Notice implements [pgclient.Peer].
func (c *session) Notice(severity, state, text string) {
	c.Send(&pgproto3.NoticeResponse{Severity: severity, SeverityUnlocalized: severity, Code: state, Message: text})
}

// report tells the client of the settings that have changed.
func (c *session) report() {
	now := c.Dialect.Reported()
	for i, s := range now {
		if c.reported == nil || c.reported[i] != s {
			c.Send(&pgproto3.ParameterStatus{Name: s.Name, Value: s.Value})
			if s.Name == "application_name" {
				c.Activity.Update(func(i *activity.Info) { i.Application = activity.Shorten(s.Value) })
			}
		}
	}
	c.reported = now
}
