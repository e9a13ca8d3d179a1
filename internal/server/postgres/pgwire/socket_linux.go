//go:build !race

package pgwire

import (
	"io"
	"net"
	"sync"
	"syscall"
	"unsafe"
)

// socket is a TCP connection that does not tell Go's scheduler of its system calls, which never block. A write that wakes a local client takes long
// enough for the scheduler to hand over to another thread, which adds a quarter to a short query.
type socket struct {
	net.Conn
	in, out *direction
}

// direct returns a connection as a socket, if it is one.
func direct(conn net.Conn) net.Conn {
	tcp, is := conn.(*net.TCPConn)
	if !is {
		return conn
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return conn
	}
	return &socket{conn, newDirection(syscall.SYS_READ, raw.Read), newDirection(syscall.SYS_WRITE, raw.Write)}
}

func (s *socket) Read(data []byte) (int, error) {
	n, err := s.in.transfer(data)
	if n == 0 && len(data) > 0 && err == nil {
		return 0, io.EOF
	}
	return n, err
}

func (s *socket) Write(data []byte) (done int, err error) {
	for n := 0; done < len(data) && err == nil; done += n {
		n, err = s.out.transfer(data[done:])
	}
	return done, err
}

// direction reads or writes a socket, without an allocation.
type direction struct {
	run func() error // makes the system call when the socket is ready

	mu    sync.Mutex // guards the following fields
	data  []byte
	n     uintptr
	errno syscall.Errno
}

func newDirection(call uintptr, await func(try func(fd uintptr) bool) error) *direction {
	d := &direction{}
	try := func(fd uintptr) bool {
		for d.errno = syscall.EINTR; d.errno == syscall.EINTR; {
			d.n, _, d.errno = syscall.RawSyscall(call, fd, uintptr(unsafe.Pointer(unsafe.SliceData(d.data))), uintptr(len(d.data)))
		}
		return d.errno != syscall.EAGAIN
	}
	d.run = func() error { return await(try) }
	return d
}

func (d *direction) transfer(data []byte) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.data = data
	err := d.run()
	if d.data = nil; err != nil {
		return 0, err
	} else if d.errno != 0 {
		return 0, d.errno
	}
	return int(d.n), nil
}
