package access

import (
	"errors"
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/compiler"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// An evaluator computes what needs both SQL and hidden cells, for one version of a contract. It never runs the SQL of a reader.
type evaluator struct {
	contract   *ir.Contract
	user       user        // its last one
	conditions *conditions // nil until the first use
	generator  *generator  // likewise
}

// user has all that the subqueries of a condition depend on, besides the row.
type user struct {
	account objectstore.Account
	main    objectstore.Hash
}

func (e *evaluator) close() (err error) {
	if e.conditions != nil {
		err = e.conditions.conn.Close()
	}
	if e.generator != nil {
		err = errors.Join(err, e.generator.conn.Close())
	}
	return err
}

// openConn opens an empty database that has the functions of contracts.
func openConn() (*sqlite.Conn, error) {
	conn, err := sqlite.Open(":memory:", sqlite.Options{NoPreupdate: true, BoundTemporary: true})
	if err != nil {
		return nil, err
	}
	if err := errors.Join(sqlfunc.Add(conn), compiler.DefineTypes(conn)); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	conn.Limit(sqlite.LimitLength, 2*rowset.MaxRow) // a row with its generated cells
	return conn, nil
}

// A Pool keeps idle evaluators. The zero value is ready, and it is safe for concurrent use. Clear it after use, since SQLite's memory is
// not collected.
type Pool struct {
	mu   sync.Mutex
	idle []*evaluator // the least recently used first
}

// take returns an evaluator of a contract. It takes that of another user only if many are idle, because that user loses the results of
// subqueries.
func (p *Pool) take(c *ir.Contract, u user) *evaluator {
	p.mu.Lock()
	defer p.mu.Unlock()
	fits := func(e *evaluator) bool { return e.contract.Name == c.Name && e.contract.Code == c.Code }
	i := slices.IndexFunc(p.idle, func(e *evaluator) bool { return e.user == u && fits(e) })
	if i < 0 && len(p.idle) >= maxEvaluators/2 {
		i = slices.IndexFunc(p.idle, fits)
	}
	if i < 0 {
		return &evaluator{contract: c, user: u}
	}
	e := p.idle[i]
	p.idle = slices.Delete(p.idle, i, i+1)
	return e
}

// use calls fn with an evaluator. It keeps the evaluator unless fn fails.
func (p *Pool) use(c *ir.Contract, u user, fn func(*evaluator) error) (err error) {
	e := p.take(c, u)
	if e.user != u && e.conditions != nil {
		err = e.conditions.reset()
	}
	if e.user = u; err == nil {
		err = fn(e)
	}
	if err != nil {
		return errors.Join(err, e.close())
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.idle = append(p.idle, e)
	return p.shrink(maxEvaluators)
}

// Clear closes the idle evaluators.
func (p *Pool) Clear() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.shrink(0)
}

// shrink closes all but the last n evaluators. The caller holds mu.
func (p *Pool) shrink(n int) (err error) {
	for len(p.idle) > n {
		err = errors.Join(err, p.idle[0].close())
		p.idle = slices.Delete(p.idle, 0, 1)
	}
	return err
}
