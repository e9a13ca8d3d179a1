//go:build !linux || race

package pgwire

import "net"

// direct leaves a connection as it is. Only Linux has stable system calls, and the race detector must see that a read follows a write.
func direct(conn net.Conn) net.Conn { return conn }
