// Package sqltype infers the types of the parameters and result columns of one SQL statement, before any value is seen.
//
//	text -> tokens (aergosql) -> syntax tree (parse*.go) -> names and types (bind*.go, coerce.go) -> [Description]
//
// The statement is in SQLite's dialect, with parameters written as ?1, ?2, and so on. The rules of inference are
// PostgreSQL's (https://www.postgresql.org/docs/15/typeconv.html): a parameter without a declared type and a quoted
// literal both take the type that their context requires. SQLite would treat them as text, and it sorts every number
// before every text. So [Describe] also returns the statement with each quoted literal written in its inferred type.
//
// # Invariants
//
//   - A type is derived from the statement and the [Schema] alone. Where they do not determine it, it is [Unknown].
//   - The package does not validate statements; SQLite does. An unknown name or unknown syntax gives Unknown, not an error.
//   - Depth and work are bounded for every input.
package sqltype
