package sqlcontract

import (
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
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

// unnamed gives the contract of a query's first table, if the query leaves the contract out: such a query gets a kept connection, too.
func (o *opening) unnamed() []string {
	if _, head := o.on.(*headState); !head || o.conn != nil {
		return nil
	}
	toks := aergosql.Split(o.sql)
	at := slices.IndexFunc(toks, func(t aergosql.Token) bool { return t.Kind == aergosql.Word && nameOf(o.sql, t) == "from" }) + 1
	if at == 0 || at == len(toks) || nameOf(o.sql, toks[0]) != "select" { // WITH may give the name to a table of its own
		return nil
	}
	if at+1 < len(toks) && slices.Contains([]string{".", "("}, o.sql[toks[at+1].Start:toks[at+1].End]) {
		return nil
	}
	name, err := contractOfTable(o.on, nameOf(o.sql, toks[at]))
	if err != nil { // prepare says what is wrong
		return nil
	}
	return []string{name}
}
