package query

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/access"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/compiler"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/sequence"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// A reader is a connection that runs one query at a time. Its callbacks are installed once, and ask the running query, because SQLite
// prepares all statements again when one is replaced.
type reader struct {
	*sqlite.Conn
	query   *opening          // nil while it is idle
	tables  statetable.Reader // the state that its virtual tables show; zero while it is idle
	visible access.Tables     // what a restricted reader sees of that state

	contract   *ir.Contract // the only attached one, if the reader belongs to a pool
	statements map[statementKey]*statement
	pins       map[string]*sqlite.Stmt // by schema, see pin
	pinned     objectstore.Hash        // the state of its snapshots, or zero
	generation uint64                  // of its pool, when the reader left it

	hasTypes, hasHost bool     // see defineTypes and defineHost
	mainTables        []string // see showMain

	hasBounds     bool // see defineBounds
	hasLargeCache bool // see sizeCache
	samples       map[sqltype.TableName]*sampledTable
}

func newReader() (*reader, error) {
	conn, err := sqlite.Open(":memory:", sqlite.Options{NoPreupdate: true, BoundTemporary: true})
	if err != nil {
		return nil, err
	}
	r := &reader{Conn: conn, statements: map[statementKey]*statement{}, pins: map[string]*sqlite.Stmt{}}
	if err := errors.Join(sqlfunc.Add(conn), r.tables.Prepare(conn), r.visible.Prepare(conn)); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	conn.SetProgress(10_000, func() bool { return r.query != nil && r.query.ctx.Err() != nil })
	conn.SetAuthorizer(func(a sqlite.Action, object, _, schema, _ string) sqlite.Verdict {
		if r.query == nil {
			return sqlite.Deny
		}
		return r.query.allow(a, object, schema)
	})
	return r, nil
}

// defineTypes defines the functions and collations of dialect 2.
func (r *reader) defineTypes() error {
	if r.hasTypes {
		return nil
	}
	r.hasTypes = true
	return compiler.DefineTypes(r.Conn)
}

// defineHost defines the functions of dialect 2 that depend on the running query.
func (r *reader) defineHost() error {
	if r.hasHost {
		return nil
	}
	r.hasHost = true
	host := pgvalue.Host{Session: func() context.Context { return r.query.ctx }, Work: func(int) error { return r.query.ctx.Err() }}
	return errors.Join(r.defineTypes(), host.Register(r.Conn), compiler.DefineGenerators(r.Conn, compiler.Generators{
		ConstantNow: true,
		Now:         func() (any, error) { return ir.Timestamp(r.query.began) },
		UUID: func(string) (any, error) {
			var random [16]byte
			_, err := rand.Read(random[:])
			return sequence.FormatUUID(random), err
		},
	}))
}

// pin takes the snapshots of the schemas' files, unless the reader still has those of the queried state. SQLite keeps a snapshot while a
// statement has unread rows.
func (r *reader) pin(schemas []string) (err error) {
	if r.pinned == r.tables.Root() {
		return nil
	}
	r.unpin()
	for _, name := range schemas {
		if r.pins[name] == nil {
			r.pins[name], err = r.holdSnapshot(name)
		} else {
			_, err = r.pins[name].Step()
		}
		if err != nil {
			return fmt.Errorf("opening contract %s for a query: %w", name, err)
		}
	}
	r.pinned = r.tables.Root()
	return nil
}

// holdSnapshot returns a new statement that keeps the snapshot of a schema until it is reset.
func (r *reader) holdSnapshot(schema string) (*sqlite.Stmt, error) {
	st, _, err := r.Prepare("SELECT 1 FROM " + aergosql.Name(schema) + ".sqlite_schema")
	if err == nil {
		_, err = st.Step()
	}
	return st, err
}

func (r *reader) unpin() {
	for _, st := range r.pins {
		_ = st.Reset() // only a callback could fail, and the statement has none
	}
	r.pinned = objectstore.Hash{}
}

// release ends the running query of a pool's reader. Afterwards the reader refers to nothing of it.
func (r *reader) release() error {
	err := r.query.prepared.release()
	if r.query.err != nil { // SQLite may have ended the transaction
		r.unpin()
	}
	r.query, r.tables, r.visible = nil, statetable.Reader{}, access.Tables{}
	return err
}

// maxReaders is how many idle connections a pool keeps.
const maxReaders = 8

// Readers is a pool of idle connections. Opening one and attaching a contract takes far longer than looking up a row. The zero value
// is ready, and it is safe for concurrent use.
type Readers struct {
	mu         sync.Mutex // guards the following fields
	idle       []*reader  // the least recently used first
	generation uint64     // counts the calls of Unpin
	closed     bool
}

// take returns an idle reader of a contract, or nil.
func (p *Readers) take(c *ir.Contract) *reader {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, r := range slices.Backward(p.idle) {
		if r.contract.Name == c.Name && r.contract.Code == c.Code {
			p.idle, r.generation = slices.Delete(p.idle, i, i+1), p.generation
			return r
		}
	}
	return nil
}

// put keeps an idle reader.
func (p *Readers) put(r *reader) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return r.Close()
	} else if r.generation != p.generation {
		r.unpin()
	}
	p.idle = append(p.idle, r)
	return p.shrink(maxReaders)
}

// Unpin ends the snapshots that readers keep between queries. Call it for each commit to the file, or its write-ahead log grows without end.
func (p *Readers) Unpin() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.generation++
	for _, r := range p.idle {
		r.unpin()
	}
}

// shrink closes all but the last n readers. The caller holds mu.
func (p *Readers) shrink(n int) (err error) {
	for len(p.idle) > n {
		err = errors.Join(err, p.idle[0].Close())
		p.idle = slices.Delete(p.idle, 0, 1)
	}
	return err
}

// clear closes the idle connections.
func (p *Readers) clear() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.shrink(0)
}

// Close closes the idle connections, and those that come back later.
func (p *Readers) Close() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	return p.shrink(0)
}
