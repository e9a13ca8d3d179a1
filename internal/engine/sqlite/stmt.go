package sqlite

import (
	"errors"
	"strings"
	"sync/atomic"

	sqlite3 "modernc.org/sqlite/lib"

	"github.com/aergo-git/aergo-git/decimal"
)

// Stmt is a prepared statement: bind its parameters, Step through the rows, and bind again.
type Stmt struct {
	c          *Conn
	h          uintptr // sqlite3_stmt, 0 once finalized
	next, prev *Stmt   // neighbours in the connection's list of statements
	params     int
	columns    int
	busy       bool   // stepped but not reset: SQLite reads the bindings
	slots      []slot // buffers of text and blob bindings, by parameter
}

// slot is C memory that holds the text or blob bound to a parameter.
type slot struct {
	p   uintptr
	cap int
}

// Prepare compiles the first statement of sql. It returns the statement and the text after it, or
// a nil Stmt if sql has only white space and comments. A NUL byte in sql is an error, because
// SQLite would silently ignore the rest.
func (c *Conn) Prepare(sql string) (*Stmt, string, error) {
	return c.prepare(sql, sqlite3.SQLITE_PREPARE_PERSISTENT)
}

var prepared atomic.Uint64

// Prepared returns how many statements this process has compiled. Tests use it to compare the cost of operations.
func Prepared() uint64 { return prepared.Load() }

func (c *Conn) prepare(sql string, flags uint32) (*Stmt, string, error) {
	prepared.Add(1)
	if c.closed {
		return nil, "", errClosed()
	}
	if len(sql) > maxText {
		return nil, "", &Error{Code: CodeTooBig, Message: "statement too long", Offset: -1}
	}
	if i := strings.IndexByte(sql, 0); i >= 0 {
		return nil, "", &Error{Code: CodeError, Message: "NUL byte in SQL", Offset: i}
	}
	z, err := c.newString(sql)
	if err != nil {
		return nil, "", err
	}
	defer c.free(z)
	// With the NUL in the length, SQLite does not copy the text.
	outer := c.preparing
	c.preparing = true
	rc := sqlite3.Xsqlite3_prepare_v3(c.tls, c.db, z, int32(len(sql)+1), flags, c.out, c.out+8)
	c.preparing = outer
	h, tail := *deref[uintptr](c.out), *deref[uintptr](c.out + 8)
	if rc == sqlite3.SQLITE_OK && c.failure != nil {
		sqlite3.Xsqlite3_finalize(c.tls, h)
		rc = sqlite3.SQLITE_ABORT
	}
	if rc != sqlite3.SQLITE_OK {
		return nil, "", c.fail(rc)
	}
	c.denied = nil
	rest := sql[tail-z:]
	if h == 0 {
		return nil, rest, nil
	}
	s := &Stmt{c: c, h: h, next: c.stmts,
		params:  int(sqlite3.Xsqlite3_bind_parameter_count(c.tls, h)),
		columns: int(sqlite3.Xsqlite3_column_count(c.tls, h)),
	}
	if c.stmts != nil {
		c.stmts.prev = s
	}
	c.stmts = s
	return s, rest, nil
}

// Step runs the statement to its next row. At the end it returns false. At the end and after an
// error the statement is reset, so the next Step runs it again.
func (s *Stmt) Step() (row bool, err error) {
	if s.h == 0 {
		return false, errFinalized()
	}
	c := s.c
	outer := c.stepping
	c.stepping = true
	rc := s.step()
	c.stepping = outer
	if c.charge != nil && !c.inExec {
		c.charge.noteStep(s, rc == sqlite3.SQLITE_ROW)
	}
	if c.failure != nil && (rc == sqlite3.SQLITE_ROW || rc == sqlite3.SQLITE_DONE) {
		rc = sqlite3.SQLITE_ABORT // SQLite ignored the error of a callback
	}
	if !s.busy && s.columns > 0 { // after a change of the schema, the first step prepares the statement again
		s.columns = int(sqlite3.Xsqlite3_column_count(c.tls, s.h))
	}
	if s.busy = rc == sqlite3.SQLITE_ROW; s.busy {
		return true, nil
	}
	if rc != sqlite3.SQLITE_DONE {
		err = c.fail(rc)
	}
	sqlite3.Xsqlite3_reset(c.tls, s.h)
	if late := c.takeFailure(); err == nil { // resetting closed a cursor, which failed
		err = late
	}
	return false, err
}

// Reset ends a statement that has more rows, so that it can run again. It is not necessary after
// a Step that returned false. Bindings stay.
func (s *Stmt) Reset() error {
	if s.h == 0 {
		return errFinalized()
	}
	if !s.busy {
		return nil
	}
	sqlite3.Xsqlite3_reset(s.c.tls, s.h)
	s.busy = false
	return s.c.takeFailure()
}

// Finalize frees the statement. A second Finalize does nothing.
func (s *Stmt) Finalize() error {
	if s.h == 0 {
		return nil
	}
	s.finalize()
	return s.c.takeFailure()
}

func (s *Stmt) finalize() {
	c := s.c
	sqlite3.Xsqlite3_finalize(c.tls, s.h)
	s.h = 0
	for i := range s.slots {
		c.free(s.slots[i].p)
	}
	s.slots = nil
	if s.prev != nil {
		s.prev.next = s.next
	} else {
		c.stmts = s.next
	}
	if s.next != nil {
		s.next.prev = s.prev
	}
	s.next, s.prev = nil, nil
}

// ParamCount returns the highest parameter number.
func (s *Stmt) ParamCount() int { return s.params }

// ParamName returns the name of parameter i (from 1) with its prefix, such as ":sku" or
// "@caller", or "" if the parameter has no name.
func (s *Stmt) ParamName(i int) string {
	if s.h == 0 {
		return ""
	}
	return cString(sqlite3.Xsqlite3_bind_parameter_name(s.c.tls, s.h, int32(i)))
}

// ParamIndex returns the number of a parameter by its name with prefix, or 0.
func (s *Stmt) ParamIndex(name string) int {
	for i := 1; i <= s.params; i++ {
		if s.ParamName(i) == name {
			return i
		}
	}
	return 0
}

// Bind sets parameter i (from 1) to v: nil, int64, float64, string or []byte. A text or blob is
// copied. Invalid UTF-8 and NUL bytes in a text are stored as they are. A nil slice gives the empty
// blob, not NULL. A bool is bound as 0 or 1, and a decimal.Decimal as its text.
func (s *Stmt) Bind(i int, v any) error {
	if s.h == 0 {
		return errFinalized()
	}
	if s.busy {
		return misuse("the statement is running: Reset it before binding")
	}
	var rc int32
	switch v := v.(type) {
	case nil:
		rc = sqlite3.Xsqlite3_bind_null(s.c.tls, s.h, int32(i))
	case int64:
		rc = sqlite3.Xsqlite3_bind_int64(s.c.tls, s.h, int32(i), v)
	case bool:
		return s.Bind(i, bit(v))
	case decimal.Decimal:
		return s.Bind(i, v.String())
	case float64:
		rc = sqlite3.Xsqlite3_bind_double(s.c.tls, s.h, int32(i), v)
	case string:
		p, del, err := s.place(i, len(v))
		if err != nil {
			return err
		}
		copy(cView(p, len(v)), v)
		rc = sqlite3.Xsqlite3_bind_text64(s.c.tls, s.h, int32(i), p, uint64(len(v)), del, sqlite3.SQLITE_UTF8)
	case []byte:
		p, del, err := s.place(i, len(v))
		if err != nil {
			return err
		}
		copy(cView(p, len(v)), v)
		rc = sqlite3.Xsqlite3_bind_blob64(s.c.tls, s.h, int32(i), p, uint64(len(v)), del)
	default:
		return misuse("parameter %d: cannot bind a %T", i, v)
	}
	if rc != sqlite3.SQLITE_OK {
		return s.c.fail(rc)
	}
	return nil
}

// BindAll sets the parameters from 1 on to the values.
func (s *Stmt) BindAll(values ...any) error {
	for i, v := range values {
		if err := s.Bind(i+1, v); err != nil {
			return err
		}
	}
	return nil
}

// Exists runs the statement with the values as its parameters, and tells whether it gives a row.
func (s *Stmt) Exists(values ...any) (bool, error) {
	if err := s.BindAll(values...); err != nil {
		return false, err
	}
	row, err := s.Step()
	return row, errors.Join(err, s.Reset())
}

// Run binds values to the first parameters, runs a statement that gives no rows, and resets it. The other parameters keep their values.
func (s *Stmt) Run(values ...any) error {
	_, err := s.Exists(values...)
	return err
}

// place gives C memory for n bytes bound to parameter i: the parameter's own buffer or, for a
// large value, a new block that SQLite frees with del.
func (s *Stmt) place(i, n int) (p, del uintptr, err error) {
	if i < 1 || i > s.params {
		return 0, 0, &Error{Code: CodeRange, Message: "no such parameter", Offset: -1}
	}
	if n > maxText {
		return 0, 0, &Error{Code: CodeTooBig, Message: "string or blob too big", Offset: -1}
	}
	if n > maxSlot {
		if p = s.c.malloc(n); p == 0 {
			return 0, 0, errNoMemory
		}
		return p, cFunc(sqlite3.Xsqlite3_free), nil
	}
	if s.slots == nil {
		s.slots = make([]slot, s.params)
	}
	b := &s.slots[i-1]
	if b.p == 0 || n > b.cap {
		size := max(64, 2*b.cap, n)
		q := s.c.malloc(size)
		if q == 0 {
			return 0, 0, errNoMemory
		}
		// The old buffer may still be bound: unbind it first.
		sqlite3.Xsqlite3_bind_null(s.c.tls, s.h, int32(i))
		s.c.free(b.p)
		*b = slot{q, size}
	}
	return b.p, sqlite3.SQLITE_STATIC, nil
}

// ReadOnly reports whether the statement does not write a database directly. That is also true
// of BEGIN, ATTACH and some PRAGMAs, and of functions with side effects: refuse those with the
// authorizer.
func (s *Stmt) ReadOnly() bool {
	return s.h != 0 && sqlite3.Xsqlite3_stmt_readonly(s.c.tls, s.h) != 0
}

// Steps returns the number of VM instructions since the statement was prepared or the count was
// last reset. SQLite counts in 32 bits, so the count wraps at 2^32.
func (s *Stmt) Steps(reset bool) int64 {
	if s.h == 0 {
		return 0
	}
	var flag int32
	if reset {
		flag = 1
	}
	n := sqlite3.Xsqlite3_stmt_status(s.c.tls, s.h, sqlite3.SQLITE_STMTSTATUS_VM_STEP, flag)
	return int64(uint32(n))
}

func errFinalized() error { return misuse("the statement is finalized") }
