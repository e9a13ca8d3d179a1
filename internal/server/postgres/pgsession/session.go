// Package pgsession gives a statement at the PostgreSQL port the meaning that it has in PostgreSQL 15, or fails with SQLSTATE 0A000. It hands the
// statements on plain databases to package pgsqlite.
//
// Package pgsql translates queries and writes, pgschema runs DDL, and pgcatalog answers what needs nothing of the ledger. This package finds the names
// for them, runs their results, and has the statements about the session itself: transactions, settings, cursors, COPY and locks.
//
// # Invariants
//
//   - A statement that takes several steps runs in a transaction, so an error undoes all of them.
//   - A function with an effect runs once, before the statement returns its first row.
package pgsession

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/advisory"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgcatalog"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgschema"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsetting"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
	"github.com/aergo-git/aergo-git/internal/server/sqlsession"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// session implements [pgclient.Dialect] and [pgcatalog.Host].
type session struct {
	client    *pgclient.Client
	shared    *Shared
	catalog   *pgcatalog.Catalog
	sequences *pgschema.Sequences
	locks     *advisory.Holder
	functions map[string][]*pgvalue.Func

	settings pgsetting.Settings
	derived  derived
	names    *namespace // see namespace
	recent   recent
	running  running
	batch    batch
}

// running is what the session knows about the statement that it translates or runs.
type running struct {
	*pgsql.Statement      // nil until it runs
	readsPast        bool // it has AS OF
	began            time.Time
}

// batch is what lasts until the end of a transaction, or of a batch outside one.
type batch struct {
	now     time.Time // see session.now
	queried bool
	several bool     // it has more than one statement
	altered bool     // it has changed a schema
	undo    []func() // see OnRollback
	labels  []label  // see IsNewLabel
	timing  pgschema.Timing
}

// Shared is what all sessions of a server have in common. The zero value is ready.
type Shared struct {
	locks    advisory.Table
	counters pgschema.Counters
}

// New returns the dialect for a client.
func New(c *pgclient.Client, shared *Shared) pgclient.Dialect {
	s := &session{client: c, shared: shared, locks: shared.locks.NewHolder(), settings: pgsetting.New(c.Name)}
	s.catalog, s.sequences, s.functions = pgcatalog.New(s), pgschema.NewSequences(s), s.ownFunctions()
	c.ExplainCommit = s.explainCommit
	s.applySettings()
	return s
}

func (s *session) Close() {
	s.Ended(false)
	s.locks.ReleaseAll()
	_ = s.catalog.Close() // it is in memory
}

func (s *session) Ended(committed bool) {
	if !committed {
		s.undoSince(0)
	}
	s.locks.Rewind(0)
	if s.batch = (batch{}); s.settings.End(committed) {
		s.applySettings()
	}
}

// maxTokens bounds the memory of a syntax tree.
const maxTokens = 2 << 20

func (s *session) Split(script string) ([]pgclient.Statement, error) {
	if len(script) > maxTokens && pgsql.MostTokens(script) > maxTokens {
		return nil, pgclient.NewError("54000", fmt.Sprintf("a message can have at most %d words and signs of SQL", maxTokens), "Pass long values as parameters, and many rows with COPY.")
	}
	s.forget()
	list, err := s.parse(script)
	known := s.recent.shapes[script]
	isControl := known != nil && known.control != nil // it names no table, so the contracts need not be looked up
	if !isControl && s.hasPlain() {
		return s.withPlain(script, list, err)
	}
	return list, err
}

// forget drops what was looked up for the last statement.
func (s *session) forget() {
	s.names, s.running = nil, running{began: s.client.Gate.View.Ledger().Now()}
}

// enter begins the work on a statement other than the end of a transaction.
func (s *session) enter() error {
	s.forget()
	c := s.client
	c.Isolation = sqlsession.IsolationNamed(s.settings.Value(pgsetting.Isolation))
	if !c.SQL.InTransaction() {
		return nil
	}

	if err := c.SQL.Err(); err != nil {
		return err
	}
	return c.SQL.Refresh(c.Target(), c.Isolation == repo.ReadCommitted)
}

// atomic makes the running statement part of a transaction.
func (s *session) atomic() error {
	s.names = nil
	return s.client.SQL.Atomic(s.client.Target(), s.running.Statement != nil)
}

// now returns the time of the transaction.
func (s *session) now() time.Time {
	s.batch.now = cmp.Or(s.batch.now, s.running.began)
	return cmp.Or(s.client.SQL.Began(), s.batch.now).Truncate(time.Millisecond) // as in a signed header
}

func (s *session) User() string { return s.client.Name }

func (s *session) Activity() (rows []map[string]any, err error) {
	rows = s.client.StatActivity(func(t time.Time) any {
		value, failed := pgvalue.TimestampTZ.Plain().Input(t.UTC().Format(time.RFC3339Nano), "")
		err = cmp.Or(err, failed)
		return value
	})
	return rows, err
}

func (s *session) Sequences() *pgschema.Sequences { return s.sequences }

func (s *session) Counters() *pgschema.Counters { return &s.shared.counters }

func (s *session) Branch() (*repo.Repository, string, objectstore.Account) {
	return s.client.Gate.View, s.client.Branch, s.client.Gate.Account
}

func (s *session) Databases() ([]string, error) {
	branches, err := s.client.Gate.Branches()
	names := slicesx.Map(branches, func(b ledger.Branch) string { return string(b.Name) })
	if i := slices.Index(names, string(branch.Main)); i >= 0 {
		names[i] = s.client.LedgerName
	}
	return slices.Insert(slices.DeleteFunc(names, func(name string) bool { return name == s.client.Database }), 0, s.client.Database), err
}

func (s *session) Notice(text string) {
	if !s.client.Quiet && s.settings.Value("client_min_messages") != "warning" {
		s.client.Peer.Notice("NOTICE", "00000", text)
	}
}
