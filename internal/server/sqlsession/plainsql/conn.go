package plainsql

import (
	"cmp"
	"context"
	"errors"
	"sync"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/base/txlock"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Target says where a statement runs, and how a transaction is committed.
type Target struct {
	Repository *repo.Repository
	Revision   string
	// Unwritable is the error for every write, or nil.
	Unwritable error
	// Submit signs a call and commits it.
	Submit func(repo.Call) (repo.Result, error)
	// Owner has the locks of a surrounding transaction. It may be nil.
	Owner *txlock.Owner
}

// Conn is a connection to a plain database, which its first commit creates if it is missing. It is not safe for concurrent use.
type Conn struct {
	Name string
	// Setup has the PRAGMAs that run when the connection opens. They cannot write.
	Setup string
	// AsMain calls the schema "main", as in any SQLite file, and not Name.
	AsMain bool

	mu      sync.Mutex // held by each method, because a writer that has waited too long rolls this connection back
	db      database
	file    *file
	conn    *sqlite.Conn
	ctx     context.Context // of the running statement
	streams int             // queries whose rows are still being read
	statements
	transaction
}

// Result is the result of a statement.
type Result struct {
	Rows         *sqlcontract.Rows // nil if the statement has no columns; otherwise the caller closes it
	Changed      int               // SQLite's changes()
	LastInsertID int64
	Submitted    bool // Target.Submit has committed a call
}

// Close rolls back the open transaction, and closes the connection. It can be used again.
func (c *Conn) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.close()
}

func (c *Conn) close() error {
	c.pragmas = nil
	if c.conn == nil {
		return nil
	}
	return errors.Join(c.end(), c.detach())
}

// detach closes the connection to the file. The next attach repeats its PRAGMAs.
func (c *Conn) detach() error {
	if c.file != nil {
		c.file.users.Delete(c)
	}
	err := c.conn.Close()
	c.conn, c.file, c.statements = nil, nil, statements{pragmas: c.pragmas}
	return err
}

// leaveIfIdle detaches from a closed file, whose disk space an idle connection of a pool would keep. A busy connection does so in unlock.
func (c *Conn) leaveIfIdle(f *file) {
	if !c.mu.TryLock() {
		return
	}
	defer c.mu.Unlock()
	if c.file == f && !c.open && c.streams == 0 {
		_ = c.detach() // the file is being deleted
	}
}

// unlock ends a method after which the connection may be idle.
func (c *Conn) unlock() {
	f := c.file
	c.mu.Unlock()
	if f != nil && f.closed.Load() {
		c.leaveIfIdle(f)
	}
}

// maxValue is the length of the longest value that a statement may compute.
const maxValue = 64 << 20

// attach connects to the database of a target. A transaction stays on its file, even if the repository was opened again meanwhile.
func (c *Conn) attach(t Target) (err error) {
	if engine := t.Repository.Ledger().Engine(); !c.open || engine != c.db.engine {
		c.db = database{engine: engine, pin: t.Repository.Ledger().States().Pin, name: c.Name}
		if c.db.Plain, err = t.Repository.Plain(t.Revision, c.Name); err != nil {
			return err
		}
	}
	if c.open {
		return nil
	}
	f, err := c.db.file()
	if _, locks := c.db.Lock(); t.Owner != nil || !c.owner.Of(locks) {
		c.owner = cmp.Or(t.Owner, locks.NewOwner())
	}
	if err != nil || f == c.file {
		return err
	}
	if c.conn != nil {
		err = c.detach()
	}
	c.file, c.statements = nil, statements{cached: map[string]*statement{}, pragmas: c.pragmas}
	conn, failed := f.connect(sqlite.Options{})
	if c.conn = conn; cmp.Or(err, failed) != nil {
		return cmp.Or(err, failed)
	}
	conn.Limit(sqlite.LimitLength, maxValue)
	conn.SetProgress(10_000, func() bool { return c.refusedRows != nil || c.ctx != nil && c.ctx.Err() != nil })
	conn.SetAuthorizer(c.authorize)
	if !c.AsMain {
		err = conn.SetName(c.Name)
	}
	if err := errors.Join(err, conn.SetPreupdate(c.changed), c.setUp()); err != nil {
		return err
	}
	c.file = f
	f.users.Store(c, nil)
	return nil
}

// Run runs the statements of a script until one fails. The result is that of the last one. args are values or sqlcontract.Named.
func (c *Conn) Run(ctx context.Context, t Target, sql string, args ...any) (res Result, err error) {
	c.mu.Lock()
	defer c.unlock()
	if err := cmp.Or(ctx.Err(), c.attach(t)); err != nil {
		return res, err
	}
	c.ctx = ctx
	defer c.charge(ctx)()
	c.owner.Busy()
	defer c.owner.Rest()
	defer func() { c.ctx = nil }()
	for given := (arguments{all: args}); ; {
		var behind error
		if c.written == nil && !c.reading {
			behind = c.follow()
		}
		s, err := c.prepare(sql)
		if s == nil {
			return res, cmp.Or(behind, c.explain(err), given.checkUsed())
		}
		if s.control == "COMMIT" || s.control == "ROLLBACK" { // a transaction can always end
			behind = nil
		}
		if err = given.bind(s.Stmt); err == nil && s.tail == "" {
			err = given.checkUsed()
		}
		if err = cmp.Or(behind, err); err == nil {
			res, err = c.run(t, s)
		}
		if !s.streaming {
			c.release(s)
		}
		if sql = s.tail; err != nil || sql == "" {
			return res, c.explain(err)
		}
	}
}

// charge counts the memory of the connection against the client's budget. That goes on after end, because temporary tables stay in memory.
func (c *Conn) charge(ctx context.Context) (end func()) {
	conn := c.conn
	conn.Charge(ctx)
	return func() { conn.Charge(context.WithoutCancel(ctx)) }
}

// run runs a statement whose arguments are bound.
func (c *Conn) run(t Target, s *statement) (res Result, err error) {
	switch {
	case s.control != "":
		return c.control(t, s)
	case c.aborted != nil:
		return res, c.aborted
	case s.writes:
		err = c.beginWrite(t)
	case c.open && !c.reading && c.written == nil:
		err = c.beginRead(t)
	}
	if err != nil {
		return res, errors.Join(err, c.endAlone())
	}
	if s.alters {
		c.noteSchema(s.tables...)
	}
	res, err = c.step(s)
	if c.refusedRows != nil {
		res, err = Result{}, errors.Join(c.refusedRows, s.Reset())
	}
	if err != nil && c.written != nil {
		c.written.Undone()
	}
	if fault.IsOverBudget(err) { // the statement may have left a part of its changes
		err = errors.Join(err, c.conn.Rollback())
	}
	if c.open && !c.conn.InTransaction() { // by OR ROLLBACK, an interrupt or a full disk
		c.abort(fault.New(fault.TransactionAborted, "ROLLBACK;", "an earlier error has rolled the transaction back"))
	}
	if !c.open && c.written != nil {
		var failed error
		if c.conn.InTransaction() && keepsRows(err) {
			res.Submitted, failed = c.commit(t)
		}
		err = cmp.Or(failed, err, c.end()) // OR FAIL keeps its rows only if they can be committed
	}
	return res, err
}

// keepsRows reports whether a statement outside a transaction commits what it has left. After a constraint that obeys a conflict clause, SQLite has undone what that
// clause asks for. After another error it may have undone nothing, because it runs the statement in our transaction.
func keepsRows(err error) bool {
	e, is := errors.AsType[*sqlite.Error](err)
	return err == nil || is && e.Primary() == sqlite.CodeConstraint && e.Code != sqlite.CodeConstraintDatatype && e.Code != sqlite.CodeConstraintForeignKey
}

// step runs a statement to its end. Only the last query of a script stops at its first row.
func (c *Conn) step(s *statement) (res Result, err error) {
	var answer sqlcontract.Answer
	returned := membudget.HoldFor(c.ctx)
	defer returned.Release()
	for size := 0; !s.streaming; {
		row, err := s.Step()
		if err != nil {
			return res, err
		} else if !row {
			break
		} else if s.tail != "" {
			continue
		}
		answer.Rows, s.streaming = append(answer.Rows, s.Row()), !s.writes
		for i := range s.ColumnCount() {
			size += cellSize + len(s.ColumnView(i))
		}
		if err := returned.Resize(size); err != nil {
			s.streaming = false
			return res, errors.Join(err, s.Reset())
		}
		if size > maxReturned { // SQLite has made all changes already
			return res, errors.Join(fault.New(fault.TransactionLimit, "Return fewer rows.", "the statement returns more than %d MiB", maxReturned>>20), s.Reset(), c.conn.Rollback())
		}
	}
	if res.LastInsertID = c.conn.LastInsertRowid(); s.writes && !s.alters {
		res.Changed = c.conn.Changes()
	}
	if answer.Columns = s.ColumnNames(); len(answer.Columns) == 0 {
		return res, nil
	}
	for i := range answer.Columns {
		answer.Types = append(answer.Types, s.ColumnDecltype(i))
	}
	if res.Rows = answer.Result(c.ctx); s.streaming {
		c.streams++
		res.Rows = answer.Followed(c.ctx, &stream{c, s, c.ctx})
	}
	return res, nil
}

// maxReturned limits the rows of RETURNING, which wait in memory for the commit. A cell counts cellSize bytes and its length.
const (
	maxReturned = 256 << 20
	cellSize    = 32
)

// stream has the rows of a query after the first.
type stream struct {
	c   *Conn
	s   *statement // nil after the last row
	ctx context.Context
}

func (r *stream) Next() ([]any, error) {
	r.c.mu.Lock()
	defer r.c.unlock()
	if err := cmp.Or(r.ctx.Err(), r.c.aborted); r.s == nil || err != nil {
		return nil, err
	}
	r.c.ctx = r.ctx
	defer r.c.charge(r.ctx)()
	defer func() { r.c.ctx = nil }()
	r.c.owner.Busy()
	defer r.c.owner.Rest()
	row, err := r.s.Step()
	if row {
		return r.s.Row(), nil
	}
	r.release()
	return nil, r.c.explain(err)
}

func (r *stream) Close() error {
	r.c.mu.Lock()
	defer r.c.unlock()
	r.release()
	return nil
}

func (r *stream) release() {
	if r.s != nil {
		r.c.release(r.s)
		r.c.streams--
		r.s = nil
	}
}

// explain gives an error of SQLite a code. Its text stays, because programs look at it.
func (c *Conn) explain(err error) error {
	if err == nil {
		return nil
	}
	e, is := errors.AsType[*sqlite.Error](err)
	switch {
	case !is || fault.Of(err) != nil:
		return err
	case e.Primary() == sqlite.CodeInterrupt:
		return cmp.Or(c.ctx.Err(), err)
	case e.Primary() == sqlite.CodeAuth && c.refusal != nil:
		return c.refusal
	case e.Primary() == sqlite.CodeBusy:
		return fault.New(fault.SerializationFailure, "Roll back, and run the transaction again. BEGIN IMMEDIATE avoids this.", "another transaction has changed %s since this one has read it: %w", c.Name, e)
	case !e.Code.Judges():
		return err
	}
	return fault.New(cmp.Or(constraints[e.Code], fault.InvalidQuery), "", "%w", e)
}

var constraints = map[sqlite.Code]string{
	sqlite.CodeConstraintCheck: fault.CheckViolation, sqlite.CodeConstraintUnique: fault.UniqueViolation, sqlite.CodeConstraintPrimaryKey: fault.UniqueViolation,
	sqlite.CodeConstraintNotNull: fault.NotNullViolation, sqlite.CodeConstraintForeignKey: fault.ForeignKeyViolation, sqlite.CodeConstraintTrigger: fault.RequireFailed,
	sqlite.CodeConstraintDatatype: fault.UnstorableValue, sqlite.CodeMismatch: fault.UnstorableValue,
}
