package pgwire

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsession"
)

// begin reads the first messages, and goes over to TLS. It returns nil after a request to cancel.
func (c *session) begin() (*pgproto3.StartupMessage, error) {
	secure := false
	for {
		m, later, err := c.receiveStartup()
		if err != nil {
			return nil, err
		}
		switch m := m.(type) {
		case *pgproto3.SSLRequest:
			if c.server.TLS == nil || secure {
				_, err = c.conn.Write([]byte("N"))
				break
			}
			if _, err = c.conn.Write([]byte("S")); err != nil {
				return nil, err
			}
			c.attach(tls.Server(c.conn, c.server.TLS))
			secure = true
		case *pgproto3.GSSEncRequest:
			_, err = c.conn.Write([]byte("N"))
		case *pgproto3.CancelRequest:
			c.server.cancelOther(m.ProcessID, m.SecretKey)
			return nil, nil
		case *pgproto3.StartupMessage:
			if c.server.TLS != nil && !c.server.TLSOptional && !secure {
				return nil, c.refuse("28000", "this server requires TLS", "Connect with sslmode=require.")
			}
			c.negotiate(m, later)
			return m, nil
		}
		if err != nil {
			return nil, err
		}
	}
}

// receiveStartup reads a message without a type. If it asks for a later minor version of the protocol, it is read as one of 3.0.
func (c *session) receiveStartup() (m pgproto3.FrontendMessage, later bool, err error) {
	var head [8]byte // the length, the major and the minor version
	_, err = io.ReadFull(c.conn, head[:4])
	length := int64(binary.BigEndian.Uint32(head[:]))
	if err != nil || length < int64(len(head)) || length > maxLogin {
		return nil, false, cmp.Or(err, fmt.Errorf("the first message has the length %d", length))
	} else if _, err := io.ReadFull(c.conn, head[4:]); err != nil {
		return nil, false, err
	}
	const requests = 1234 // the major version of the requests for encryption and for a cancellation
	switch major, minor := binary.BigEndian.Uint16(head[4:]), binary.BigEndian.Uint16(head[6:]); major {
	case requests:
	case 3:
		later = minor > 0
		clear(head[6:])
	default:
		return nil, false, c.refuse("0A000", fmt.Sprintf("unsupported frontend protocol %d.%d: server supports 3.0 to 3.0", major, minor), "")
	}
	whole := io.LimitReader(io.MultiReader(bytes.NewReader(head[:]), c.conn), length)
	m, err = pgproto3.NewBackend(whole, nil).ReceiveStartupMessage()
	return m, later, err
}

// negotiate tells a client that asks for a later version or for extensions that the server has neither. It removes those from the parameters.
func (c *session) negotiate(m *pgproto3.StartupMessage, later bool) {
	var extensions []string
	for _, name := range slices.Sorted(maps.Keys(m.Parameters)) {
		if strings.HasPrefix(name, "_pq_.") {
			extensions = append(extensions, name)
			delete(m.Parameters, name)
		}
	}
	if later || extensions != nil {
		c.Send(&pgproto3.NegotiateProtocolVersion{NewestMinorProtocol: pgproto3.ProtocolVersion30, UnrecognizedOptions: extensions})
	}
}

// open connects the user to a database.
func (c *session) open(l gateway.Ledger, database string) error {
	if err := c.Open(l, database); err != nil {
		return err
	}
	c.Dialect = pgsession.New(&c.Client, &c.server.shared)
	return nil
}

// noteLocation tells the client if the ledger was renamed, or has moved to another host.
func (c *session) noteLocation(l gateway.Ledger) error {
	location, err := l.MovedTo()
	if location != "" {
		c.Notice("NOTICE", "00000", "this ledger is now at "+location)
	}
	return err
}

// startupOption matches one setting in the parameter "options": -c name=value or --name=value. A backslash escapes a space.
var startupOption = lazyregexp.New(`^\s*(?:-c\s*|--)([\w.-]+)=((?:\\.|[^\s\\])*)`)

// applyStartup applies the settings with which a client connects, as SET does.
func (c *session) applyStartup(parameters map[string]string) error {
	var list []pgclient.Setting
	for options := parameters["options"]; strings.TrimSpace(options) != ""; {
		m := startupOption().FindStringSubmatch(options)
		if m == nil {
			return pgclient.NewError("42601", "the connection's options cannot be read at "+strings.TrimSpace(options), "Write each as -c name=value.")
		}
		list = append(list, pgclient.Setting{Name: strings.ReplaceAll(m[1], "-", "_"), Value: strings.ReplaceAll(m[2], `\ `, " ")})
		options = options[len(m[0]):]
	}
	for _, name := range slices.Sorted(maps.Keys(parameters)) {
		if name != "user" && name != "database" && name != "options" {
			list = append(list, pgclient.Setting{Name: name, Value: parameters[name]})
		}
	}
	// The server announces UTF8 next, and clients adopt that.
	return c.Dialect.Start(slices.DeleteFunc(list, func(s pgclient.Setting) bool { return strings.EqualFold(s.Name, "client_encoding") }))
}
