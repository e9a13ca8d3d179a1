package pgwire

import (
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
)

// portal is a statement with its values. A query begins at Bind, and any other statement runs at the first Execute.
type portal struct {
	size             int // bytes of its parameters
	*pgclient.Result     // nil until the statement runs
	st               *pgclient.Prepared
	args             []any
	formats          []int16
	sent             int
	executed         bool // an Execute has come
}

// memory estimates the bytes that the portal keeps. Its statement stays in memory even if the client deallocates it.
func (p *portal) memory() int { return p.size + p.st.Memory }

// extended answers a message of the extended protocol.
func (c *session) extended(m pgproto3.FrontendMessage) error {
	switch m := m.(type) {
	case *pgproto3.Parse:
		return c.parse(m)
	case *pgproto3.Bind:
		return c.bind(m)
	case *pgproto3.Describe:
		if m.ObjectType == 'P' {
			return c.describePortal(m.Name)
		}
		return c.describeStatement(m.Name)
	case *pgproto3.Execute:
		return c.executePortal(m)
	case *pgproto3.Close:
		if m.ObjectType == 'S' {
			_ = c.Deallocate(m.Name) // it need not exist
		} else {
			c.closePortal(m.Name)
		}
		c.Send(&pgproto3.CloseComplete{})
		return nil
	}
	return pgclient.NewError("0A000", "this server does not support this protocol message", "")
}

func (c *session) parse(m *pgproto3.Parse) error {
	if m.Name == "" {
		_ = c.Deallocate("") // if this Parse fails, a Bind must not find the unnamed statement before it
	}
	var st pgclient.Statement
	switch list, err := c.Dialect.Split(m.Query); {
	case err != nil:
		return err
	case len(list) > 1:
		return pgclient.NewError("42601", "a prepared statement is a single statement", "")
	case len(list) == 1:
		st = list[0]
	}
	if err := c.Prepare(m.Name, st, len(m.Query), m.ParameterOIDs); err != nil {
		return err
	}
	c.Send(&pgproto3.ParseComplete{})
	return nil
}

func (c *session) bind(m *pgproto3.Bind) error {
	st, err := c.Prepared(m.PreparedStatement)
	if err != nil {
		return err
	}
	if len(m.Parameters) != len(st.Params) {
		return pgclient.NewError("08P01", fmt.Sprintf("the statement has %d parameters, but got %d values", len(st.Params), len(m.Parameters)), "")
	}
	if n := len(m.ParameterFormatCodes); n > 1 && n != len(st.Params) {
		return pgclient.NewError("08P01", fmt.Sprintf("the statement has %d parameters, but got %d formats", len(st.Params), n), "")
	}
	p := &portal{st: st, args: make([]any, len(st.Params)), formats: slices.Clone(m.ResultFormatCodes)}
	held := 0
	for name, other := range c.portals {
		if name != m.DestinationPortal {
			held += other.size
		}
	}
	for i, v := range m.Parameters {
		if p.size += len(v); held+p.size > 2*maxMessage {
			return pgclient.NewError("53200", "the open portals of the connection have too many bytes of parameters", "Close some of them.")
		}
		if p.args[i], err = st.Decode(i, v, pgclient.FormatOf(m.ParameterFormatCodes, i)); err != nil {
			return err
		}
	}
	if c.closePortal(m.DestinationPortal); len(c.portals) > pgclient.MaxOpen || len(c.portals) == pgclient.MaxOpen && st.OnlyReads { // one more for the statement that closes the others
		return pgclient.ErrTooManyOpen
	}
	if err := c.portalMemory.Grow(p.memory()); err != nil {
		return err
	}
	if st.OnlyReads {
		if err := c.start(p); err != nil {
			c.portalMemory.Shrink(c.portalMemory.Size() - p.memory())
			return err
		}
	}
	c.portals[m.DestinationPortal] = p
	c.Send(&pgproto3.BindComplete{})
	return nil
}

// start runs the statement of a portal.
func (c *session) start(p *portal) error {
	columns, err := p.st.Announce()
	if err != nil {
		return err
	}
	if n := len(p.formats); n > 1 && columns != nil && n != len(columns) {
		return pgclient.NewError("08P01", fmt.Sprintf("the statement has %d columns, but got %d formats", len(columns), n), "")
	}
	a, err := p.st.Start(p.args)
	if err != nil {
		return err
	}
	p.Result, p.args = a, nil
	c.Use(a)
	return nil
}

func (c *session) describeStatement(name string) error {
	st, err := c.Prepared(name)
	if err != nil {
		return err
	}
	columns, err := st.Announce()
	if err == nil {
		c.Send(&pgproto3.ParameterDescription{ParameterOIDs: st.Params})
		c.sendColumns(columns, nil)
	}
	return err
}

func (c *session) describePortal(name string) error {
	switch p := c.portals[name]; {
	case p == nil:
		cursor, err := c.Cursor(name)
		if err != nil {
			return pgclient.NewError("34000", "there is no portal "+name, "")
		}
		c.sendColumns(cursor.Columns, nil)
	case p.st.OnlyReads:
		c.sendColumns(p.Columns, p.formats)
	default:
		columns, err := p.st.Announce()
		if err != nil {
			return err
		}
		c.sendColumns(columns, p.formats)
	}
	return nil
}

func (c *session) executePortal(m *pgproto3.Execute) error {
	p := c.portals[m.Portal]
	switch {
	case p == nil:
		return pgclient.NewError("34000", "there is no portal "+m.Portal, "")
	case p.st.Statement == nil:
		c.Send(&pgproto3.EmptyQueryResponse{})
		return nil
	case p.Result == nil:
		if err := c.start(p); err != nil {
			return err
		}
	case p.Columns == nil:
		return pgclient.NewError("55000", "the portal has run already", "Bind the statement again.")
	case c.SQL.Err() != nil:
		return c.SQL.Err()
	}
	p.executed = true
	c.Use(p.Result)
	end, err := c.sendRows(p, int(m.MaxRows))
	if err == nil {
		c.Send(end)
	}
	return err
}

func (c *session) closePortal(name string) {
	p := c.portals[name]
	if p == nil {
		return
	}
	if p.Result != nil {
		p.Close()
	}
	c.portalMemory.Shrink(c.portalMemory.Size() - p.memory())
	delete(c.portals, name)
}

// ClosePortals implements [pgclient.Peer].
func (c *session) ClosePortals() {
	for name := range c.portals {
		c.closePortal(name)
	}
}
