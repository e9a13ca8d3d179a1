package sqlite

import (
	"errors"
	"fmt"
	"os"
	"sync/atomic"

	sqlite3 "modernc.org/sqlite/lib"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// Error is an error of SQLite or of a Go callback.
type Error struct {
	Code    Code   // extended result code
	Message string // SQLite's message, or the text of Err
	Offset  int    // byte offset in the SQL text, or -1
	Err     error  // error or panic of a callback, or nil
}

// Error gives the message and the code: "UNIQUE constraint failed: t.a (SQLite 2067)".
func (e *Error) Error() string { return fmt.Sprintf("%s (SQLite %d)", e.Message, int(e.Code)) }

// Unwrap returns the error of the callback, if there was one.
func (e *Error) Unwrap() error { return e.Err }

// Primary returns the class of the error.
func (e *Error) Primary() Code { return e.Code.Primary() }

// ErrorCode returns the extended code of the [Error] in err's chain, or CodeOK
// if there is none.
func ErrorCode(err error) Code {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Code
	}
	return CodeOK
}

// PanicError is a panic of a callback, which was recovered before it could unwind through SQLite.
type PanicError struct {
	Callback string // name of the callback
	Value    any    // argument of panic
}

func (e *PanicError) Error() string { return fmt.Sprintf("panic in %s: %v", e.Callback, e.Value) }

func misuse(format string, args ...any) error {
	return (&Error{Code: CodeMisuse, Message: fmt.Sprintf(format, args...), Offset: -1}).marked()
}

// fail makes the error for the result code rc of the last call. It includes the error of a
// callback.
func (c *Conn) fail(rc int32) error {
	e := &Error{Code: Code(rc), Offset: -1}
	if Code(sqlite3.Xsqlite3_extended_errcode(c.tls, c.db)).Primary() == e.Code.Primary() {
		e.Message = cString(sqlite3.Xsqlite3_errmsg(c.tls, c.db))
		e.Offset = int(sqlite3.Xsqlite3_error_offset(c.tls, c.db))
	} else {
		e.Message = cString(sqlite3.Xsqlite3_errstr(c.tls, rc))
	}
	// SQLite gives a denied function the generic code CodeError: change it to CodeAuth.
	if c.denied != nil && (e.Primary() == CodeAuth || e.Code == CodeError) {
		e.Code = CodeAuth
		e.Message = "not authorized: " + c.denied.String()
	}
	c.denied = nil
	if err := c.finalFailure; err != nil && e.Code == CodeError && e.Message == err.Error() {
		c.setFailure(err)
	}
	c.finalFailure = nil
	if err := c.takeFailure(); err != nil {
		if limit, ok := err.(spaceError); ok {
			return limit.error // SQLite reports a full disk, but the disk is fine
		}
		e.Err = err
		e.Message = err.Error()
	}
	return e.marked()
}

// takeFailure returns the error of a callback and clears it.
func (c *Conn) takeFailure() error {
	err := c.failure
	c.failure = nil
	return err
}

// setFailure stores the error of a callback, unless there is one already.
func (c *Conn) setFailure(err error) {
	if c.failure == nil {
		c.failure = err
	}
}

// caught recovers the panic of a callback, which must defer it. The panic becomes the error of
// the running statement, and *rc the result code.
func (c *Conn) caught(callback string, rc *int32, code int32) {
	if v := recover(); v != nil {
		c.setFailure(bug(&PanicError{callback, v}))
		if rc != nil {
			*rc = code
		}
	}
}

// Judges reports whether the code depends only on the statement and the rows, so that every
// machine gets the same code. All other codes are about this machine.
func (c Code) Judges() bool {
	switch c.Primary() {
	case CodeError, CodeConstraint, CodeMismatch, CodeTooBig, CodeRange, CodeAuth:
		return true
	case CodeNoMem: // SQLite also gives it to a program that grows over LimitVDBEOp
		return !lostMemory.Load()
	}
	return false
}

// marked marks an error as an error of this machine, unless Judges is true for its code.
func (e *Error) marked() error {
	if e.Code.Judges() {
		return e
	}
	if e.Code == CodeDamagedPage {
		e.Message = "a page of a cached table does not match its checksum"
		return fault.Mark(e, fault.LocalFailure, "Try again: the cache is then rebuilt from the ledger. If this happens often, check the disk and the memory of this machine.")
	}
	switch e.Primary() {
	case CodeFull, CodeIOErr, CodeCantOpen, CodeReadOnly:
		return fault.Mark(e, fault.DiskUnwritable, "Make room on the disk of the ledger and in "+tempFolder()+", the folder for temporary files, and try again. To use another folder, set SQLITE_TMPDIR.")
	case CodeMisuse:
		return bug(e)
	}
	return fault.MarkOS(e)
}

func bug(err error) error { return fault.Mark(err, fault.Bug, "Please report the text of this error.") }

// tempFolder gives the folder where SQLite puts its temporary files.
func tempFolder() string {
	for _, dir := range []string{os.Getenv("SQLITE_TMPDIR"), os.Getenv("TMPDIR"), "/var/tmp", "/usr/tmp"} {
		if info, err := os.Stat(dir); err == nil && info.IsDir() {
			return dir
		}
	}
	return os.TempDir()
}

// failing is the function that Fail has set.
var failing atomic.Pointer[func() Code]

// Fail lets tests inject errors. fn is called before each step of each statement in this process;
// if it returns a code other than CodeOK, the step fails with that code. nil removes fn.
func Fail(fn func() Code) {
	lostMemory.Store(false)
	if fn == nil {
		failing.Store(nil)
		return
	}
	failing.Store(&fn)
}

// step runs a statement to its next row, unless Fail injects an error.
func (s *Stmt) step() int32 {
	if fn := failing.Load(); fn != nil {
		if code := (*fn)(); code != CodeOK {
			lostMemory.Store(code.Primary() == CodeNoMem)
			return int32(code)
		}
	}
	return sqlite3.Xsqlite3_step(s.c.tls, s.h)
}
