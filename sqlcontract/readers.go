package sqlcontract

import (
	"sync"

	"github.com/aergo-git/aergo-git/internal/sqlite"
)

// maxReaders is how many connections a contract's file keeps for queries.
const maxReaders = 4

// readers is a pool of idle connections that have one contract's file attached. Opening and attaching takes five times as long
// as looking up a row, so queries reuse them.
type readers struct {
	mu     sync.Mutex
	idle   []*sqlite.Conn
	closed bool
}

func (r *readers) take() *sqlite.Conn {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.idle) == 0 {
		return nil
	}
	last := len(r.idle) - 1
	conn := r.idle[last]
	r.idle = r.idle[:last]
	return conn
}

// put keeps a connection, or closes it if there are enough or the file is closed.
func (r *readers) put(conn *sqlite.Conn) error {
	conn.SetAuthorizer(nil)
	conn.SetProgress(0, nil)
	if err := conn.Exec("ROLLBACK"); err != nil {
		return conn.Close()
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed || len(r.idle) == maxReaders {
		return conn.Close()
	}
	r.idle = append(r.idle, conn)
	return nil
}

func (r *readers) close() (first error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.closed = true
	for _, conn := range r.idle {
		if err := conn.Close(); err != nil && first == nil {
			first = err
		}
	}
	r.idle = nil
	return first
}
