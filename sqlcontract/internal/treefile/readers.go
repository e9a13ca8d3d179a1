package treefile

import (
	"sync"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// maxReaders is how many connections a contract's file keeps for queries.
const maxReaders = 4

// Readers is a pool of idle connections that have one contract's file attached. Opening and attaching takes five times as long
// as looking up a row, so queries reuse them.
type Readers struct {
	mu     sync.Mutex
	idle   []*sqlite.Conn
	closed bool
}

// Take returns an idle connection, or nil.
func (r *Readers) Take() *sqlite.Conn {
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

// Put keeps a connection, or closes it if there are enough or the file is closed.
func (r *Readers) Put(conn *sqlite.Conn) error {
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

// Close closes the idle connections, and those that come back later.
func (r *Readers) Close() (first error) {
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
