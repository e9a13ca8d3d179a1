// Package pgsql translates the queries, writes and expressions of PostgreSQL to dialect 2. It resolves every name and type by PostgreSQL's rules
// (https://www.postgresql.org/docs/15/typeconv.html), so that SQLite has nothing left to decide.
//
//	text -> Parse -> syntax tree -> Translate -> SQL of dialect 2, with the types of its parameters and columns
//
// A [Template] skips both steps for a statement that differs from an earlier one only in its values.
// A statement with writes inside WITH becomes a [Plan] of several statements.
//
// # Invariants
//
//   - A translation gives PostgreSQL's result. What has none fails with SQLSTATE 0A000, and what PostgreSQL refuses fails with its SQLSTATE.
//   - The SQL of an expression is an atom or in parentheses, so SQLite's precedence never matters.
//   - Each table of a statement has a name of its own, and the columns of a subquery are pg_1, pg_2 and so on.
//   - Nothing here decides a hash: a ledger signs and stores only the translation.
package pgsql
