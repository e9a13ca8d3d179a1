package sqlite

import (
	"errors"
	"fmt"
	"runtime"
	"strings"

	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"
)

// Options say how to open a database. The zero value opens it for reading and writing,
// creates a missing file, and uses SQLite's rollback journal.
type Options struct {
	// Temporary allows an empty path. Such a database is in memory until it outgrows its cache, and then in a file without a name.
	Temporary bool

	ReadOnly    bool // refuse every write; the file must exist
	WAL         bool // write-ahead log, synchronous=NORMAL: readers keep their snapshot while one writer commits
	ForeignKeys bool // enforce foreign keys from the start; see also SetForeignKeys
	CacheKiB    int  // page cache in KiB per attached database; 0: SQLite's 2 MiB
	NoPreupdate bool // do not install the preupdate hook: cheaper for readers and bulk loads; SetPreupdate then fails

	// Exclusive keeps other processes out of a file that is open for writing. The connections of this process then lock it without
	// system calls. It has no effect on Windows.
	Exclusive bool

	// BoundTemporary keeps temporary data in files, whose size is limited: see space.go. Whether a statement fits depends on
	// the machine and on other connections, so it is only for queries, never for statements that decide a receipt.
	BoundTemporary bool
}

// Conn is one connection to a database. Only one goroutine may use it at a time.
type Conn struct {
	memory
	db     uintptr
	pinner runtime.Pinner

	closed bool
	stmts  *Stmt     // linked list of open statements
	owned  []uintptr // names, and method tables of virtual tables; freed after the database is closed
	names  interned
	texts  *recentTexts // nil until a callback gets a text
	json   keptJSON
	vfs    uintptr // a countingVFS, or 0
	space  space
	origin *origin // nil before CheckpointAfter
	fork   *fork   // nil unless the main database is one
	pages  *Stmt   // see readPage

	charge              *charge // nil unless it works for a client, see Charge
	preparing, stepping bool    // SQLite is compiling or running a statement
	inExec              bool    // that statement may be a ROLLBACK, which no charge must stop
	longQuery           bool    // see PrepareQuery

	// failure is the error or panic of a callback.
	// Invariant: nil between calls; the method that called SQLite takes it.
	failure error
	denied  *denial // the last action that the authorizer denied

	// finalFailure is the error of the last aggregate that ended. SQLite also ends aggregates whose result it does not need, so
	// this error counts only if SQLite reports it.
	finalFailure error

	authorizer func(action Action, arg1, arg2, db, trigger string) Verdict
	progress   func() (stop bool)
	compiling  bool // progress is for steps of the compiler
	preupdate  func(*Change)
	frame      func(registers int) (stop bool)
	frames     map[uintptr]bool // frames of the running statement, by address
	change     Change           // passed to every preupdate call
	hooked     bool             // the preupdate hook is installed
	args       []any            // stack of arguments for functions and cursors

	// keepString and keepBytes hold Go memory that C reads during a call. A field of a heap
	// object keeps the memory off the Go stack, which may move.
	keepString string
	keepBytes  []byte
}

// Open opens the database at path; ":memory:" gives a private database in memory. path is a
// plain file name, never a URI. If another process has locked the database, Open fails at
// once with an Error of class CodeBusy.
func Open(path string, o Options) (*Conn, error) {
	if path == "" && !o.Temporary {
		return nil, misuse("open: empty path; use \":memory:\" for a database in memory")
	}
	return connect(path, o)
}

// connect is Open. An empty path gives a database in a file that no other process can find.
func connect(path string, o Options) (*Conn, error) {
	m, err := newMemory()
	if err != nil {
		return nil, err
	}
	c := &Conn{memory: m}
	if err := c.open(path, o); err != nil {
		return nil, errors.Join(fmt.Errorf("open %s: %w", path, err), c.Close())
	}
	return c, nil
}

func (c *Conn) open(path string, o Options) error {
	name, err := c.newString(path)
	if err != nil {
		return err
	}
	defer c.free(name)
	flags := int32(sqlite3.SQLITE_OPEN_READWRITE | sqlite3.SQLITE_OPEN_CREATE)
	if o.ReadOnly {
		flags = sqlite3.SQLITE_OPEN_READONLY
	}
	c.fork = findFork(path)
	vfs, err := c.vfsName(o)
	if err != nil {
		return err
	}
	journaling, err := c.journalVFSOver(vfs)
	if err != nil {
		return err
	}
	// NOMUTEX: a connection belongs to one goroutine at a time.
	rc := sqlite3.Xsqlite3_open_v2(c.tls, name, c.out, flags|sqlite3.SQLITE_OPEN_NOMUTEX, journaling)
	c.db = *deref[uintptr](c.out)
	if rc != sqlite3.SQLITE_OK {
		if c.db == 0 {
			return errNoMemory
		}
		return c.fail(rc)
	}
	pin(&c.pinner, c)
	sqlite3.Xsqlite3_extended_result_codes(c.tls, c.db, 1)
	if err := c.wrapJSONEach(); err != nil {
		return err
	}
	for _, s := range []struct{ op, value int32 }{
		{sqlite3.SQLITE_DBCONFIG_DQS_DDL, 0},
		{sqlite3.SQLITE_DBCONFIG_DQS_DML, 0},
		{sqlite3.SQLITE_DBCONFIG_DEFENSIVE, 1},
		{sqlite3.SQLITE_DBCONFIG_TRUSTED_SCHEMA, 0},
		{sqlite3.SQLITE_DBCONFIG_ENABLE_QPSG, 1},
		{sqlite3.SQLITE_DBCONFIG_ENABLE_LOAD_EXTENSION, 0},
		{sqlite3.SQLITE_DBCONFIG_ENABLE_FKEY, 0},
	} {
		if err := c.config(s.op, s.value); err != nil {
			return err
		}
	}
	// Plans must not depend on sampled content.
	sqlite3.Xsqlite3_test_control(c.tls, sqlite3.SQLITE_TESTCTRL_OPTIMIZATIONS,
		libc.VaList(c.out, c.db, int32(optimizerStat4)))
	if !o.NoPreupdate {
		c.hooked = true
		c.change.c = c
		sqlite3.Xsqlite3_preupdate_hook(c.tls, c.db, cFunc(preupdateCallback), address(c))
	}
	sqlite3.Xsqlite3_commit_hook(c.tls, c.db, cFunc(commitCallback), address(c))
	pragmas := []string{"PRAGMA temp_store=MEMORY", "PRAGMA mmap_size=0"}
	if o.CacheKiB > 0 {
		pragmas = append(pragmas, fmt.Sprintf("PRAGMA cache_size=-%d", o.CacheKiB))
	}
	if o.WAL && !o.ReadOnly {
		pragmas = append(pragmas, "PRAGMA journal_mode=WAL")
	}
	if o.WAL {
		// A reader that meets a commit takes the write lock for a moment, to read the header of the log again.
		pragmas = append(pragmas, "PRAGMA synchronous=NORMAL", "PRAGMA busy_timeout=2000")
	}
	if o.ForeignKeys {
		pragmas = append(pragmas, "PRAGMA foreign_keys=ON")
	}
	if err := c.Exec(strings.Join(pragmas, ";")); err != nil || !o.BoundTemporary {
		return err
	}
	return c.boundTemporary()
}

// optimizerStat4 is the bit of SQLITE_TESTCTRL_OPTIMIZATIONS for plans by sampled content
// (SQLITE_Stat4 in sqliteInt.h).
const optimizerStat4 = 0x00000800

// config sets one boolean SQLITE_DBCONFIG and checks the result.
func (c *Conn) config(op, value int32) error {
	va := libc.VaList(c.out, value, c.out+32)
	if rc := sqlite3.Xsqlite3_db_config(c.tls, c.db, op, va); rc != sqlite3.SQLITE_OK {
		return c.fail(rc)
	}
	if got := *deref[int32](c.out + 32); got != value {
		return fmt.Errorf("connection setting %d is %d, not %d", op, got, value)
	}
	return nil
}

// Close finalizes every open statement, rolls back an open transaction and closes the
// database. A second Close does nothing. Do not call Close inside a callback.
func (c *Conn) Close() error {
	if c.closed {
		return nil
	}
	c.closed = true
	c.Discharge()
	for c.stmts != nil {
		c.stmts.finalize()
	}
	if c.origin != nil {
		c.origin.close()
	}
	var err error
	if c.db != 0 {
		if c.fork != nil { // nobody will read its pages again
			err = c.config(sqlite3.SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1)
		}
		if rc := sqlite3.Xsqlite3_close_v2(c.tls, c.db); rc != sqlite3.SQLITE_OK {
			err = c.fail(rc)
		}
		c.db = 0
	}
	for _, p := range c.owned {
		c.free(p)
	}
	c.owned = nil
	c.free(c.vfs)
	c.memory.close()
	c.pinner.Unpin()
	return err
}

// Exec runs all statements of sql and ignores their rows. It stops at the first error, whose
// Offset counts from the start of sql.
func (c *Conn) Exec(sql string) error {
	outer := c.inExec
	c.inExec = true
	defer func() { c.inExec = outer }()

	for rest := sql; rest != ""; {
		s, tail, err := c.prepare(rest, 0)
		if err == nil && s != nil {
			for row := true; row && err == nil; {
				row, err = s.Step()
			}
			s.finalize()
		}
		if err != nil {
			if e, ok := errors.AsType[*Error](err); ok && e.Offset >= 0 {
				e.Offset += len(sql) - len(rest)
			}
			return err
		}
		rest = tail
	}
	return nil
}

// InTransaction reports whether a BEGIN or SAVEPOINT is open. Check it after an error: some
// errors (full disk, out of memory) roll the transaction back.
func (c *Conn) InTransaction() bool {
	return !c.closed && sqlite3.Xsqlite3_get_autocommit(c.tls, c.db) == 0
}

// Rollback ends the open transaction, if there is one.
func (c *Conn) Rollback() error {
	if !c.InTransaction() {
		return nil
	}
	return c.Exec("ROLLBACK")
}

// DeferredFKs reports whether the open transaction has an unresolved violation of a deferred
// foreign key, so that COMMIT, or RELEASE of the outermost savepoint, would fail. SQLite keeps
// one count for each connection: ROLLBACK TO restores it, RELEASE of an inner savepoint does
// not check it, and violations from before the transaction are not in it.
func (c *Conn) DeferredFKs() bool {
	if c.closed {
		return false
	}
	rc := sqlite3.Xsqlite3_db_status(c.tls, c.db, sqlite3.SQLITE_DBSTATUS_DEFERRED_FKS, c.out, c.out+8, 0)
	return rc != sqlite3.SQLITE_OK || *deref[int32](c.out) != 0
}

// SetForeignKeys switches the enforcement of foreign keys on or off. It fails while a
// transaction is open, where SQLite would silently ignore the change.
func (c *Conn) SetForeignKeys(on bool) error {
	if c.InTransaction() {
		return misuse("foreign keys cannot be switched while a transaction is open")
	}
	return c.ForceForeignKeys(on)
}

// ForceForeignKeys is SetForeignKeys for an open transaction. SQLite never checks the rows that
// change while enforcement is off, so the caller must know that they are valid.
func (c *Conn) ForceForeignKeys(on bool) error {
	if c.closed {
		return errClosed()
	}
	var value int32
	if on {
		value = 1
	}
	return c.config(sqlite3.SQLITE_DBCONFIG_ENABLE_FKEY, value)
}

// Limit sets a limit and returns the previous value. A negative value only reads the limit. A
// value above SQLite's compiled maximum is reduced to the maximum.
func (c *Conn) Limit(id Limit, value int) int {
	if c.closed {
		return 0
	}
	return int(sqlite3.Xsqlite3_limit(c.tls, c.db, int32(id), int32(min(value, maxText))))
}

// SetProgress calls fn about every everyVMSteps VM steps of any statement. If fn returns true,
// the statement fails with CodeInterrupt. A nil fn removes the handler.
func (c *Conn) SetProgress(everyVMSteps int, fn func() (stop bool)) {
	c.setProgress(everyVMSteps, fn, false)
}

// SetCompileProgress is SetProgress for the steps in which SQLite compiles statements. They are few: a SELECT has one, and the
// search for a plan one for each way to read a table. A connection can have only one of the two handlers.
func (c *Conn) SetCompileProgress(everySteps int, fn func() (stop bool)) {
	c.setProgress(everySteps, fn, true)
}

func (c *Conn) setProgress(everyVMSteps int, fn func() (stop bool), compiling bool) {
	if c.closed {
		return
	}
	c.progress, c.compiling = fn, compiling
	if fn == nil {
		sqlite3.Xsqlite3_progress_handler(c.tls, c.db, 0, 0, 0)
		return
	}
	sqlite3.Xsqlite3_progress_handler(c.tls, c.db, int32(everyVMSteps), cFunc(progressCallback), address(c))
}

func progressCallback(_ *libc.TLS, user uintptr) (stop int32) {
	c := deref[Conn](user)
	defer c.caught("progress handler", &stop, 1)
	if compiling := deref[sqlite3.Tsqlite3](c.db).FpParse != 0; compiling != c.compiling {
		return 0
	}
	if c.charge != nil && !c.inExec && c.charge.progress() {
		return 1
	}
	if c.progress != nil && c.progress() {
		return 1
	}
	return 0
}

func errClosed() error { return misuse("the connection is closed") }

// AttachCopy attaches a read-only copy of another connection's main database, in memory, as
// the given schema.
func (c *Conn) AttachCopy(schema string, from *Conn) error {
	if c.closed || from.closed {
		return errClosed()
	}
	if err := c.Exec(`ATTACH ':memory:' AS "` + strings.ReplaceAll(schema, `"`, `""`) + `"`); err != nil {
		return err
	}
	name, err := c.newString(schema)
	if err != nil {
		return err
	}
	defer c.free(name)
	image := sqlite3.Xsqlite3_serialize(from.tls, from.db, 0, from.out, 0)
	if image == 0 {
		return errNoMemory
	}
	size := *deref[int64](from.out)
	// SQLite frees the image even if this call fails.
	rc := sqlite3.Xsqlite3_deserialize(c.tls, c.db, name, image, size, size, sqlite3.SQLITE_DESERIALIZE_FREEONCLOSE|sqlite3.SQLITE_DESERIALIZE_READONLY)
	if rc != sqlite3.SQLITE_OK {
		return c.fail(rc)
	}
	return nil
}

// CopyTo copies the main database to a new file. Other connections may write meanwhile: the copy
// has what this connection reads.
func (c *Conn) CopyTo(path string) (err error) {
	if c.closed {
		return errClosed()
	}
	to, err := Open(path, Options{NoPreupdate: true})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, to.Close()) }()
	return c.copyInto(to)
}

// OpenTemporary opens an empty database in a file that SQLite deletes when it is closed.
func OpenTemporary() (*Conn, error) { return connect("", Options{NoPreupdate: true}) }

// TemporaryCopy is CopyTo for a file that disappears with its connection, also if the process is killed.
func (c *Conn) TemporaryCopy() (*Conn, error) {
	to, err := OpenTemporary()
	if err != nil {
		return nil, err
	} else if err := c.copyInto(to); err != nil {
		return nil, errors.Join(err, to.Close())
	}
	return to, nil
}

func (c *Conn) copyInto(to *Conn) error {
	if err := to.Exec("PRAGMA synchronous=OFF"); err != nil {
		return err
	}
	name, err := c.newString("main")
	if err != nil {
		return err
	}
	defer c.free(name)
	copying := sqlite3.Xsqlite3_backup_init(to.tls, to.db, name, c.db, name)
	if copying == 0 {
		return to.fail(sqlite3.Xsqlite3_errcode(to.tls, to.db))
	}
	sqlite3.Xsqlite3_backup_step(to.tls, copying, -1)
	if rc := sqlite3.Xsqlite3_backup_finish(to.tls, copying); rc != sqlite3.SQLITE_OK {
		return to.fail(rc)
	}
	return nil
}
