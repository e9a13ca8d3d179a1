// Package statetable presents the entries of the state map as the rows of SQL tables.
//
// The key of a row is the tuple (contract, table, primary key…), and its value has the other stored columns. A [Layout] converts
// the rows of one table between this form and a SQLite table; the working tree uses it to load and update its databases. A [Reader]
// needs no such copy: it lets a connection query any state through virtual tables. Call [Reader.Prepare] once for a connection,
// and then [Reader.Attach] for each contract.
//
// # Invariants
//
//   - The rows of a table are adjacent in the state map, under [TablePrefix], and are sorted by their primary key.
//   - The package never changes a state.
package statetable
