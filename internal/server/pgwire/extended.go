package pgwire

import (
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"
)

// statement is what Parse has prepared.
type statement struct {
	text      string
	params    []uint32 // types of the parameters
	onlyReads bool     // running it has no effect, so Bind may do that

	announced bool     // columns is set
	columns   []column // of every portal and row; nil if the statement returns no rows
	schema    string   // identifies the contracts for which columns was computed
}

// portal is a statement with its values. A query begins at Bind, and any other statement runs at the first Execute.
type portal struct {
	size     int // bytes of its parameters
	*result      // nil until the statement runs
	st       *statement
	args     []any
	formats  []int16
	sent     int
	executed bool // an Execute has come
}

// extended answers a message of the extended protocol.
func (c *session) extended(m pgproto3.FrontendMessage) error {
	switch m := m.(type) {
	case *pgproto3.Parse:
		return c.parse(m)
	case *pgproto3.Bind:
		return c.bind(m)
	case *pgproto3.Describe:
		return c.describe(m)
	case *pgproto3.Execute:
		return c.executePortal(m)
	case *pgproto3.Close:
		if m.ObjectType == 'S' {
			delete(c.prepared, m.Name)
		} else {
			c.closePortal(m.Name)
		}
		c.Send(&pgproto3.CloseComplete{})
		return nil
	}
	return &sqlError{"0A000", "this server does not support this protocol message", ""}
}

func (c *session) parse(m *pgproto3.Parse) error {
	if m.Name != "" && c.prepared[m.Name] != nil {
		return &sqlError{"42P05", "there is a prepared statement " + m.Name + " already", ""}
	}
	delete(c.prepared, m.Name) // if this Parse fails, a Bind must not find the unnamed statement before it
	list := split(m.Query)
	if len(list) > 1 {
		return &sqlError{"42601", "a prepared statement is a single statement", ""}
	}
	size := len(m.Name) + len(m.Query)
	for name, st := range c.prepared {
		size += len(name) + len(st.text) + 4*len(st.params) + 32*len(st.columns)
	}
	if size > maxPrepared {
		return &sqlError{"53200", "the session has too many prepared statements", "DEALLOCATE ALL;"}
	}
	w, err := c.qualified(words(strings.Join(list, "")))
	if err != nil {
		return err
	}
	sets := slices.ContainsFunc(w, func(x word) bool { return x.name() == "set_config" })
	st := &statement{text: w.String(), onlyReads: w.isQuery() && !sets}
	if st.params, err = c.parameters(w, m.ParameterOIDs); err != nil {
		return err
	}
	c.prepared[m.Name] = st
	c.Send(&pgproto3.ParseComplete{})
	return nil
}

func (c *session) bind(m *pgproto3.Bind) error {
	st := c.prepared[m.PreparedStatement]
	if st == nil {
		return &sqlError{"26000", "there is no prepared statement " + m.PreparedStatement, ""}
	}
	if len(m.Parameters) != len(st.params) {
		return &sqlError{"08P01", fmt.Sprintf("the statement has %d parameters, but got %d values", len(st.params), len(m.Parameters)), ""}
	}
	if n := len(m.ParameterFormatCodes); n > 1 && n != len(st.params) {
		return &sqlError{"08P01", fmt.Sprintf("the statement has %d parameters, but got %d formats", len(st.params), n), ""}
	}
	p := &portal{st: st, args: make([]any, len(st.params)), formats: slices.Clone(m.ResultFormatCodes)}
	held := 0
	for name, other := range c.portals {
		if name != m.DestinationPortal {
			held += other.size
		}
	}
	for i, v := range m.Parameters {
		if p.size += len(v); held+p.size > 2*maxMessage {
			return &sqlError{"53200", "the open portals of the connection have too many bytes of parameters", "Close some of them."}
		}
		var err error
		if p.args[i], err = decode(v, st.params[i], formatOf(m.ParameterFormatCodes, i)); err != nil {
			return err
		}
	}
	if c.closePortal(m.DestinationPortal); len(c.portals) > maxOpenPortals { // one more than execute allows, for the statement that closes the others
		return errOpen
	}
	if st.onlyReads {
		if err := c.start(p); err != nil {
			return err
		}
	}
	c.portals[m.DestinationPortal] = p
	c.Send(&pgproto3.BindComplete{})
	return nil
}

// announce computes the columns of a statement when they are first needed. A client decodes all later rows by them. So if a
// contract has changed since, the statement must still have the same columns.
func (c *session) announce(st *statement) error {
	if st.announced && st.columns == nil {
		return nil
	}
	if first, _, _ := strings.Cut(st.text, " "); strings.EqualFold(first, "FETCH") { // its columns are those of the cursor that has the name now
		st.columns = nil
		if a, _, err := c.direction(words(st.text)); err == nil { // otherwise Execute reports the error
			st.columns = a.columns
		}
		return nil
	}
	has, err := c.contractsOf()
	if err != nil || st.announced && st.schema == has.of {
		return err
	}
	a, err := c.shape(st)
	if err != nil {
		return err
	}
	a.close()
	if st.announced && !slices.Equal(a.columns, st.columns) {
		return errOtherColumns
	}
	st.announced, st.columns, st.schema = true, a.columns, has.of
	return nil
}

// errOtherColumns has PostgreSQL's words, by which drivers know that they must prepare the statement again.
var errOtherColumns = &sqlError{"0A000", "cached plan must not change result type", "Prepare the statement again."}

// start runs the statement of a portal. Its rows get the announced columns.
func (c *session) start(p *portal) error {
	if err := c.announce(p.st); err != nil {
		return err
	}
	if n := len(p.formats); n > 1 && p.st.columns != nil && n != len(p.st.columns) {
		return &sqlError{"08P01", fmt.Sprintf("the statement has %d columns, but got %d formats", len(p.st.columns), n), ""}
	}
	a, err := c.execute(p.st.text, p.args)
	if err != nil {
		return err
	}
	if a.columns != nil && a.copy == "" {
		if len(a.columns) != len(p.st.columns) {
			a.close()
			return errOtherColumns
		}
		a.columns = p.st.columns
	}
	p.result, p.args = a, nil
	return nil
}

func (c *session) describe(m *pgproto3.Describe) error {
	st, formats := c.prepared[m.Name], []int16(nil)
	if m.ObjectType == 'P' {
		p := c.portals[m.Name]
		if p == nil {
			return &sqlError{"34000", "there is no portal " + m.Name, ""}
		}
		st, formats = p.st, p.formats
	} else if st == nil {
		return &sqlError{"26000", "there is no prepared statement " + m.Name, ""}
	}
	if err := c.announce(st); err != nil {
		return err
	}
	if m.ObjectType != 'P' {
		c.Send(&pgproto3.ParameterDescription{ParameterOIDs: st.params})
	}
	if st.columns == nil {
		c.Send(&pgproto3.NoData{})
	} else {
		c.Send(&pgproto3.RowDescription{Fields: fields(st.columns, formats)})
	}
	return nil
}

func (c *session) executePortal(m *pgproto3.Execute) error {
	p := c.portals[m.Portal]
	switch {
	case p == nil:
		return &sqlError{"34000", "there is no portal " + m.Portal, ""}
	case p.st.text == "":
		c.Send(&pgproto3.EmptyQueryResponse{})
		return nil
	case p.result == nil:
		if err := c.start(p); err != nil {
			return err
		}
	case p.columns == nil:
		return &sqlError{"55000", "the portal has run already", "Bind the statement again."}
	case c.sql.Err() != nil:
		return c.sql.Err()
	}
	p.executed = true
	return c.send(p, int(m.MaxRows))
}

func (c *session) closePortal(name string) {
	if p := c.portals[name]; p != nil && p.result != nil {
		p.close()
	}
	delete(c.portals, name)
}
