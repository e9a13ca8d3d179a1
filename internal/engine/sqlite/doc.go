// Package sqlite is a thin wrapper on SQLite translated to Go (modernc.org/sqlite/lib). It
// knows no ledgers. database/sql would take twice the CPU for each transaction and lacks what
// we need: the preupdate hook, the authorizer, the progress handler, step counts and read-only
// virtual tables written in Go.
//
// # Use
//
//	c, err := sqlite.Open("shop.db", sqlite.Options{WAL: true})
//	s, _, err := c.Prepare("UPDATE item SET stock = stock - ?1 WHERE sku = ?2")
//	err = s.Bind(1, int64(3))
//	err = s.Bind(2, "tea")
//	_, err = s.Step()  // true at a row; false at the end, ready for the next Bind
//	err = c.Close()    // finalizes open statements, too
//
// # Duties of the caller
//
//   - Only one goroutine at a time may use a [Conn] and everything made from it.
//   - Close every Conn. A Conn that is not closed keeps its memory for the life of the
//     process: the garbage collector does not see C memory, and C memory points to the Conn,
//     which is therefore pinned.
//   - A callback (authorizer, progress, preupdate, function, collation, virtual table) must use the
//     calling connection only through the callback's arguments. The arguments are valid until
//     the callback returns, unless its documentation says otherwise.
//   - After an error of Step the transaction is still open: ROLLBACK TO the savepoint before
//     you go on.
//
// # Invariants
//
//   - Open sets these for good, before any statement is prepared: double-quoted strings off,
//     DEFENSIVE on, TRUSTED_SCHEMA off, stable query plans (QPSG) on, STAT4 plans off, extended
//     result codes on, load_extension off, temp_store in memory, mmap off, busy timeout 0 (2 s with a WAL).
//   - If a caller moves temporary data to files, the first 4 MB of a statement journal still stay in memory.
//   - Open also installs the preupdate hook. A DELETE without WHERE that was prepared before
//     the hook would empty its table without reporting the rows. This package does not use
//     SQLite's session extension: a session and a preupdate hook on one connection crash the
//     process.
//   - A panic in a callback never unwinds through SQLite. It becomes the error of the running
//     statement. If that statement would have committed (no transaction open), SQLite rolls
//     back instead.
//   - Values are nil, int64, float64, string or []byte. Returned strings and byte slices are
//     copies, except those of [Stmt.ColumnView].
//
// # Surprising behaviour of SQLite
//
// The wrapper does not change this behaviour; traps_test.go has a test for each item.
//
//   - The preupdate hook also reports rows that a failed statement or ROLLBACK TO undoes, and
//     updates without an effect. It never reports DDL. So note the number of collected changes
//     at each savepoint and statement. An Update may change the key: then the old and the new
//     row have different keys.
//   - Integer overflow in an expression gives a REAL, and a STRICT INTEGER column stores 2.0 as
//     2: 9007199254740993*1.0 silently loses 1.
//   - A STRICT TEXT column accepts invalid UTF-8 and NUL.
//   - A violated deferred foreign key does not fail RELEASE of an inner savepoint, but fails
//     the COMMIT: check [Conn.DeferredFKs] before RELEASE.
//   - The order of two triggers on one event follows from the order of their creation. Query
//     plans may depend on the order in which indexes were created.
//   - All databases of a process share one page cache lock (because of MEMORY_MANAGEMENT; only
//     our own page cache would avoid it) and one allocator. So a second core helps little if
//     connections mostly look up pages.
//   - If the progress handler stops a writing statement, SQLite rolls back the whole transaction,
//     not only the statement.
//   - After a schema change SQLite prepares a statement again. The steps of the failed attempt
//     stay in its count: if the steps matter, Finalize the statement and Prepare it again.
//   - VM steps do not measure CPU time: hex(zeroblob(50e6)) takes about ten steps.
package sqlite
