// Package sqlsession runs the SQL statements of one client. The shell, the Go driver and the PostgreSQL port all use it, so a
// statement means the same in each of them.
//
// [Split] cuts a script into statements, [Parse] classifies a statement, and [Session.Run] runs it against a
// [Target]. The session holds the open transaction with its savepoints. The target says where statements read, and how a write is
// signed and committed.
//
// Outside a transaction, each write is one signed call. It waits for open transactions, and cannot conflict with other clients. A client that sends several
// statements as a batch sets [Target.More] for all but the last one, and then calls [Session.EndBatch]: the writes of the batch
// form an implicit transaction.
//
// # Invariants
//
//   - Every word of a statement and every argument takes effect, or the statement fails.
//   - The repository may be closed between two statements.
package sqlsession
