// Package pgwire lets the tools of PostgreSQL read and write a ledger: psql, drivers, spreadsheets, dashboards. It
// speaks PostgreSQL's protocol 3.0 (https://www.postgresql.org/docs/15/protocol.html).
//
// A database is a revision of the ledger: eu is a branch, and @2026-03-01 or v1 is a read-only past state. A schema is a
// contract. A client logs in with a token: its name is the user, its secret the password. Writes are signed with the token's
// key.
//
// This package has the messages. Package pgsession gives statements PostgreSQL's meaning, and package pgsqlite gives SQLite's to those on
// plain databases. Package pgclient has what the two share.
//
// # Invariants
//
//   - A write runs at Execute, and the statements up to a Sync are one transaction. Package sqlsession has the rules of transactions.
//   - The columns of a prepared statement are computed once. Every row is converted to them, or the statement fails.
//   - A client holds nothing open in the ledger between two messages, except the rows of a query that it is reading.
package pgwire
