package pgwire

import (
	"net"
	"testing"

	"golang.org/x/net/nettest"
)

func TestDirectIsAConn(t *testing.T) {
	nettest.TestConn(t, func() (client, server net.Conn, stop func(), err error) {
		l, err := net.Listen("tcp", "localhost:0")
		if err != nil {
			return nil, nil, nil, err
		}
		defer l.Close()
		if client, err = net.Dial("tcp", l.Addr().String()); err == nil {
			server, err = l.Accept()
		}
		return direct(client), direct(server), func() { _, _ = client.Close(), server.Close() }, err
	})
}
