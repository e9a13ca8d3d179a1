package aergo

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"maps"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lockmode"
	"github.com/aergo-git/aergo-git/sqldriver"
)

// SQL returns the database/sql handle for the tables of all contracts on the DB's branch. A table is named contract.table, and an action
// runs as "CALL contract.action(?, ?)". Each statement or transaction is signed. In a clone, writes wait for [DB.Sync], and reads
// include them.
//
// Every call returns the same handle, which Close closes. Package sqldriver describes its values and transactions.
func (db *DB) SQL() *sql.DB {
	return db.poolOf(poolName{branch: db.branch, locking: db.options.Locking})
}

// Database returns the database/sql handle of a plain database on the DB's branch: one with SQLite's own rules, as GORM and goose expect
// them. Its first write creates it. Each connection gets the pragmas, such as "foreign_keys = ON". Each commit is signed. In a clone,
// writes wait for [DB.Sync], and reads include them. Package sqldriver lists the few differences from a SQLite file.
func (db *DB) Database(name string, pragmas ...string) *sql.DB {
	if name == "" {
		return sql.OpenDB(refusing{fault.New(fault.InvalidValue, "For the tables of contracts, call DB.SQL.", "a database needs a name")})
	}
	return db.poolOf(poolName{branch: db.branch, database: name, pragmas: strings.Join(pragmas, ";")})
}

const (
	// maxAttempts is how often Update runs its function at most.
	maxAttempts = 50
	// After so many collisions Update locks whole contracts, because with row locks it could lose against others again and again.
	maxAttemptsWithRowLocks = 3
)

// Update runs fn in a serializable transaction of [DB.SQL], and commits it if fn returns nil. If the transaction collides with another one,
// Update runs fn again, so fn should have no other effects.
//
// On a branch or in a clone, a merge or a sync repeats the statements and checks their results. So there, Update refuses a transaction that
// depends on stored rows and cannot be repeated: one that uses two contracts, more than 1,024 statements, or a function that contracts
// lack, such as datetime, printf or avg. For the time, write CURRENT_TIMESTAMP.
func (db *DB) Update(ctx context.Context, fn func(*sql.Tx) error) error {
	for attempt := 1; ; attempt++ {
		if err := db.admit(ctx); err != nil {
			return err
		}
		handle := db.SQL()
		if attempt > maxAttemptsWithRowLocks {
			handle = db.poolOf(poolName{branch: db.branch, locking: lockmode.Contracts})
		}

		err := updateOnce(ctx, handle, fn)
		hasCollided := errors.Is(err, ErrSerialization) || fault.Is(err, fault.Deadlock)
		if !hasCollided || attempt == maxAttempts {
			return err
		}
	}
}

func updateOnce(ctx context.Context, handle *sql.DB, fn func(*sql.Tx) error) error {
	tx, err := handle.BeginTx(lockmode.RequiringReplay(ctx), &sql.TxOptions{Isolation: sql.LevelSerializable})
	if err != nil {
		return err
	}
	defer tx.Rollback() // also if fn panics

	if err := fn(tx); err != nil {
		return err
	}
	return tx.Commit()
}

// poolName identifies a database/sql handle.
type poolName struct{ branch, locking, database, pragmas string }

// A pool is a database/sql handle, and its connector. A program that closes the handle gets a new one from the next call.
type pool struct {
	driver.Connector
	handle *sql.DB
	forget func()
}

// Close is called by sql.DB.Close.
func (p *pool) Close() error {
	p.forget()
	return nil
}

func (s *shared) poolOf(name poolName) *sql.DB {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p := s.pools[name]; p != nil {
		return p.handle
	}

	o := sqldriver.Options{Branch: name.branch, Key: s.options.Key, Locking: name.locking, Database: name.database, Pragmas: name.pragmas}
	if name.database != "" {
		o.Immediate, o.TimeFormat = true, s.options.TimeFormat
	}
	p := &pool{Connector: sqldriver.Connector(s.repo, o)}
	p.handle = sql.OpenDB(p)
	p.forget = func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.pools, name)
	}
	s.pools[name] = p
	return p.handle
}

// closePools closes the handles that a function selects.
func (s *shared) closePools(selects func(poolName) bool) error {
	s.mu.Lock()
	selected := maps.Clone(s.pools)
	s.mu.Unlock()
	maps.DeleteFunc(selected, func(name poolName, _ *pool) bool { return !selects(name) })

	var failures []error
	for _, p := range selected {
		failures = append(failures, p.handle.Close())
	}
	return errors.Join(failures...)
}

// refusing is a connector, and its driver, whose connections fail with an error.
type refusing struct{ why error }

func (r refusing) Connect(context.Context) (driver.Conn, error) { return nil, r.why }
func (r refusing) Open(string) (driver.Conn, error)             { return nil, r.why }
func (r refusing) Driver() driver.Driver                        { return r }
