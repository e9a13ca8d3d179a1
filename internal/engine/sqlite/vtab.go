package sqlite

import (
	"fmt"
	"runtime"
	"unsafe"

	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"
)

// Module makes read-only virtual tables. After [Conn.CreateModule] a query can read the module
// under its own name, and under other names after
//
//	CREATE VIRTUAL TABLE temp.name USING module(argument, ...)
type Module interface {
	// Connect gives the table called table. args are the texts between the parentheses, or none
	// if the module is read under its own name. declaredSQL is a CREATE TABLE statement with any
	// table name. A column type with the word HIDDEN makes a parameter of a table-valued
	// function. With WITHOUT ROWID and a primary key, Rowid is never called.
	Connect(table string, args []string) (declaredSQL string, t Table, err error)
}

// Table is one virtual table of one connection.
type Table interface {
	// BestIndex chooses the plan for a query. SQLite calls it while it prepares a statement,
	// perhaps several times, so it must have no side effects.
	BestIndex(info *IndexInfo) error
	// Open gives a new cursor. Several cursors may be open at a time.
	Open() (Cursor, error)
}

// Cursor reads the rows that Filter selects.
type Cursor interface {
	// Filter starts a scan with the plan of BestIndex. args are the values of the chosen
	// constraints, in order of ArgIndex, without conversion to the column's type. The cursor
	// must not keep args after Filter returns, but may keep its strings and slices.
	Filter(idxStr string, args []any) error
	// Next goes to the next row. SQLite calls it only while EOF is false.
	Next() error
	EOF() bool
	// Column sets r to column i of the current row.
	Column(r *Result, i int) error
	// Rowid is called only for tables that are not WITHOUT ROWID.
	Rowid() (int64, error)
	Close() error
}

// module, table and cursor are the Go counterparts of SQLite's objects. Each is pinned while
// SQLite holds its address.
type module struct {
	c      *Conn
	impl   Module
	pinner runtime.Pinner
}

type table struct {
	c      *Conn
	impl   Table
	names  interned // index strings, cached so that Filter need not allocate
	idle   uintptr  // a closed cCursor for the next vtabOpen, or 0
	pinner runtime.Pinner
}

type cursor struct {
	t      *table
	impl   Cursor
	result Result
	pinner runtime.Pinner
}

// cTable and cCursor are the C structs of SQLite, followed by the address of the Go object.
type cTable struct {
	_    sqlite3.Sqlite3_vtab
	goes uintptr // *table
}

type cCursor struct {
	_    sqlite3.Sqlite3_vtab_cursor
	goes uintptr // *cursor
}

const ptrSize = unsafe.Sizeof(uintptr(0))

// CreateModule registers m as name and replaces an earlier module of that name.
func (c *Conn) CreateModule(name string, m Module) error {
	if c.closed {
		return errClosed()
	}
	z, err := c.newString(name)
	if err != nil {
		return err
	}
	defer c.free(z)
	const size = int(unsafe.Sizeof(sqlite3.Sqlite3_module{}))
	p := c.malloc(size)
	if p == 0 {
		return errNoMemory
	}
	clear(cView(p, size))
	c.owned = append(c.owned, p)
	methods := deref[sqlite3.Sqlite3_module](p)
	methods.FiVersion = 1
	methods.FxCreate = cFunc(vtabConnect) // the same function as xConnect makes the module readable under its own name
	methods.FxConnect = cFunc(vtabConnect)
	methods.FxBestIndex = cFunc(vtabBestIndex)
	methods.FxDisconnect = cFunc(vtabDisconnect)
	methods.FxDestroy = cFunc(vtabDisconnect)
	methods.FxOpen = cFunc(vtabOpen)
	methods.FxClose = cFunc(vtabClose)
	methods.FxFilter = cFunc(vtabFilter)
	methods.FxNext = cFunc(vtabNext)
	methods.FxEof = cFunc(vtabEOF)
	methods.FxColumn = cFunc(vtabColumn)
	methods.FxRowid = cFunc(vtabRowid)
	mod := &module{c: c, impl: m}
	// SQLite calls the destructor even if this call fails.
	rc := sqlite3.Xsqlite3_create_module_v2(c.tls, c.db, z, p, pin(&mod.pinner, mod), cFunc(moduleDestroy))
	if rc != sqlite3.SQLITE_OK {
		return c.fail(rc)
	}
	return nil
}

func moduleDestroy(_ *libc.TLS, user uintptr) { deref[module](user).pinner.Unpin() }

func vtabConnect(tls *libc.TLS, db, user uintptr, argc int32, argv, out, msg uintptr) (rc int32) {
	m := deref[module](user)
	c := m.c
	fail := func(err error) int32 {
		c.setFailure(err)
		*deref[uintptr](msg) = newMessage(tls, err.Error())
		return sqlite3.SQLITE_ERROR
	}
	defer c.caught("virtual table", &rc, sqlite3.SQLITE_ERROR)
	arg := func(i uintptr) string { return cString(*deref[uintptr](argv + i*ptrSize)) }
	var args []string
	for i := uintptr(3); i < uintptr(argc); i++ {
		args = append(args, arg(i))
	}
	sql, impl, err := m.impl.Connect(arg(2), args)
	if err != nil {
		return fail(err)
	}
	z, err := c.newString(sql)
	if err != nil {
		return fail(err)
	}
	defer c.free(z)
	if rc := sqlite3.Xsqlite3_declare_vtab(tls, db, z); rc != sqlite3.SQLITE_OK {
		return fail(fmt.Errorf("declaring the virtual table %s: %w", arg(2), c.fail(rc)))
	}
	// A virtual table is read-only, so views and triggers may use it.
	if rc := sqlite3.Xsqlite3_vtab_config(tls, db, sqlite3.SQLITE_VTAB_INNOCUOUS, 0); rc != sqlite3.SQLITE_OK {
		return rc
	}
	const size = int(unsafe.Sizeof(cTable{}))
	p := c.malloc(size)
	if p == 0 {
		return sqlite3.SQLITE_NOMEM
	}
	clear(cView(p, size))
	t := &table{c: c, impl: impl}
	deref[cTable](p).goes = pin(&t.pinner, t)
	*deref[uintptr](out) = p
	return sqlite3.SQLITE_OK
}

func vtabDisconnect(_ *libc.TLS, p uintptr) int32 {
	t := tableAt(p)
	t.setIdle(0)
	t.pinner.Unpin()
	t.c.free(p)
	return sqlite3.SQLITE_OK
}

func tableAt(p uintptr) *table { return deref[table](deref[cTable](p).goes) }

func cursorAt(p uintptr) *cursor { return deref[cursor](deref[cCursor](p).goes) }

// fail stores err, which becomes the error of the statement.
func (t *table) fail(err error) int32 {
	t.c.setFailure(err)
	return sqlite3.SQLITE_ERROR
}

func vtabOpen(_ *libc.TLS, p, out uintptr) (rc int32) {
	t := tableAt(p)
	defer t.c.caught("opening a cursor", &rc, sqlite3.SQLITE_ERROR)
	impl, err := t.impl.Open()
	if err != nil {
		return t.fail(err)
	}
	if t.idle != 0 {
		cursorAt(t.idle).impl = impl
		*deref[uintptr](out), t.idle = t.idle, 0
		return sqlite3.SQLITE_OK
	}
	const size = int(unsafe.Sizeof(cCursor{}))
	q := t.c.malloc(size)
	if q == 0 {
		impl.Close()
		return sqlite3.SQLITE_NOMEM
	}
	clear(cView(q, size))
	cur := &cursor{t: t, impl: impl, result: Result{c: t.c}}
	deref[cCursor](q).goes = pin(&cur.pinner, cur)
	*deref[uintptr](out) = q
	return sqlite3.SQLITE_OK
}

func vtabClose(_ *libc.TLS, p uintptr) (rc int32) {
	cur := cursorAt(p)
	impl := cur.impl
	cur.impl = nil
	cur.t.setIdle(p)
	defer cur.t.c.caught("closing a cursor", &rc, sqlite3.SQLITE_OK)
	if err := impl.Close(); err != nil {
		cur.t.c.setFailure(err)
	}
	return sqlite3.SQLITE_OK
}

// setIdle replaces the idle cursor, and frees the old one.
func (t *table) setIdle(p uintptr) {
	if t.idle != 0 {
		cursorAt(t.idle).pinner.Unpin()
		t.c.free(t.idle)
	}
	t.idle = p
}

func vtabFilter(_ *libc.TLS, p uintptr, _ int32, idxStr uintptr, argc int32, argv uintptr) (rc int32) {
	cur := cursorAt(p)
	c := cur.t.c
	defer c.caught("filtering a virtual table", &rc, sqlite3.SQLITE_ERROR)
	base := len(c.args)
	args := c.pushArgs(argc, argv)
	defer c.popArgs(base)
	if err := cur.impl.Filter(cur.t.names.get(idxStr), args); err != nil {
		return cur.t.fail(err)
	}
	return sqlite3.SQLITE_OK
}

func vtabNext(_ *libc.TLS, p uintptr) (rc int32) {
	cur := cursorAt(p)
	defer cur.t.c.caught("reading a virtual table", &rc, sqlite3.SQLITE_ERROR)
	if err := cur.impl.Next(); err != nil {
		return cur.t.fail(err)
	}
	return sqlite3.SQLITE_OK
}

func vtabEOF(_ *libc.TLS, p uintptr) (end int32) {
	cur := cursorAt(p)
	defer cur.t.c.caught("reading a virtual table", &end, 1)
	if cur.impl.EOF() {
		return 1
	}
	return 0
}

func vtabColumn(_ *libc.TLS, p, ctx uintptr, i int32) (rc int32) {
	cur := cursorAt(p)
	defer cur.t.c.caught("reading a column", &rc, sqlite3.SQLITE_ERROR)
	cur.result.ctx = ctx
	if err := cur.impl.Column(&cur.result, int(i)); err != nil {
		return cur.t.fail(err)
	}
	return sqlite3.SQLITE_OK
}

func vtabRowid(_ *libc.TLS, p, out uintptr) (rc int32) {
	cur := cursorAt(p)
	defer cur.t.c.caught("reading a rowid", &rc, sqlite3.SQLITE_ERROR)
	id, err := cur.impl.Rowid()
	if err != nil {
		return cur.t.fail(err)
	}
	*deref[int64](out) = id
	return sqlite3.SQLITE_OK
}

// Operator compares a column with a value.
type Operator uint8

// Operators that a table can answer by seeking. Other operators have their SQLite numbers; leave
// them to SQLite.
const (
	EQ Operator = sqlite3.SQLITE_INDEX_CONSTRAINT_EQ
	GT Operator = sqlite3.SQLITE_INDEX_CONSTRAINT_GT
	LE Operator = sqlite3.SQLITE_INDEX_CONSTRAINT_LE
	LT Operator = sqlite3.SQLITE_INDEX_CONSTRAINT_LT
	GE Operator = sqlite3.SQLITE_INDEX_CONSTRAINT_GE
)

// The LIMIT and OFFSET of a query on one virtual table appear as constraints, whose Column means nothing.
const (
	RowLimit  Operator = sqlite3.SQLITE_INDEX_CONSTRAINT_LIMIT
	RowOffset Operator = sqlite3.SQLITE_INDEX_CONSTRAINT_OFFSET
)

// Constraint is a condition of a WHERE clause: Column Op value.
type Constraint struct {
	Column    int // from 0; -1 is the rowid
	Op        Operator
	Usable    bool   // false: this plan does not know the value
	Collation string // how texts are compared; seek only under "BINARY"
	IsList    bool   // Column IN (...). If Filter gets the value, SQLite calls it once for each value of the list.

	ArgIndex int  // set by BestIndex: Filter gets the value as args[ArgIndex-1]; 0: Filter does not get it
	Omit     bool // set by BestIndex: the cursor guarantees the condition, so SQLite need not check it
}

// Order is one term of an ORDER BY.
type Order struct {
	Column int // from 0; -1 is the rowid
	Desc   bool
}

// IndexInfo has the question to BestIndex and its answer.
type IndexInfo struct {
	Constraints []Constraint
	OrderBy     []Order

	// The answer.
	IdxStr          string  // passed to Filter
	OrderByConsumed bool    // the cursor gives the rows in the order of OrderBy
	EstimatedCost   float64 // 0: the cost of a full scan
	EstimatedRows   int64   // 0: SQLite's guess
	Unique          bool    // at most one row
}

func vtabBestIndex(tls *libc.TLS, p, pInfo uintptr) (rc int32) {
	t := tableAt(p)
	defer t.c.caught("planning a virtual table", &rc, sqlite3.SQLITE_ERROR)
	x := deref[sqlite3.Sqlite3_index_info](pInfo)
	in := unsafe.Slice(deref[sqlite3.Tsqlite3_index_constraint](x.FaConstraint), x.FnConstraint)
	info := IndexInfo{Constraints: make([]Constraint, len(in))}
	for i, k := range in {
		info.Constraints[i] = Constraint{Column: int(k.FiColumn), Op: Operator(k.Fop), Usable: k.Fusable != 0,
			Collation: t.names.get(sqlite3.Xsqlite3_vtab_collation(tls, pInfo, int32(i)))}
		info.Constraints[i].IsList = sqlite3.Xsqlite3_vtab_in(tls, pInfo, int32(i), -1) != 0
	}
	for _, o := range unsafe.Slice(deref[sqlite3.Tsqlite3_index_orderby](x.FaOrderBy), x.FnOrderBy) {
		info.OrderBy = append(info.OrderBy, Order{int(o.FiColumn), o.Fdesc != 0})
	}
	if err := t.impl.BestIndex(&info); err != nil {
		return t.fail(err)
	}
	if len(info.Constraints) != len(in) {
		return t.fail(misuse("BestIndex: %d constraints, not %d", len(info.Constraints), len(in)))
	}
	use := unsafe.Slice(deref[sqlite3.Tsqlite3_index_constraint_usage](x.FaConstraintUsage), x.FnConstraint)
	for i, k := range info.Constraints {
		use[i].FargvIndex = int32(k.ArgIndex)
		if k.Omit {
			use[i].Fomit = 1
		}
	}
	if info.IdxStr != "" {
		z, err := t.c.newString(info.IdxStr)
		if err != nil {
			return t.fail(err)
		}
		x.FidxStr = z
		x.FneedToFreeIdxStr = 1
	}
	if info.OrderByConsumed {
		x.ForderByConsumed = 1
	}
	if info.EstimatedCost > 0 {
		x.FestimatedCost = info.EstimatedCost
	}
	if info.EstimatedRows > 0 {
		x.FestimatedRows = info.EstimatedRows
	}
	if info.Unique {
		x.FidxFlags |= sqlite3.SQLITE_INDEX_SCAN_UNIQUE
	}
	return sqlite3.SQLITE_OK
}
