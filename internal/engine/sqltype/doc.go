// Package sqltype is the parser and binder of SQL. It finds the type of every expression and parameter of one statement, before any
// value is seen, and rewrites the statement where SQLite alone would give it another meaning.
//
//	text -> tokens (aergosql) -> syntax tree (parse*.go) -> names and types (bind*.go) -> edits (edit.go) -> SQL for SQLite
//
// The grammar is SQLite's, with PostgreSQL's ::, typed literals, EXTRACT, AT TIME ZONE and DEFAULT. The rules of inference are
// PostgreSQL's (https://www.postgresql.org/docs/15/typeconv.html): a quoted literal, and a parameter whose value is a text, take the type
// that their context requires.
//
// # Use
//
//   - [Bind] is for contracts, ad-hoc writes and queries. It turns the operators and conversions of the extended types, such as DECIMAL
//     and DATE, into calls of package sqlvalue (extended.go, overload.go). For SQL that decides a hash it also supplies the order of rows
//     (order.go). It knows the functions pg_* of package pgvalue (postgres.go).
//   - [Describe] is for clients of PostgreSQL, whose statement then goes to Bind. It gives the basic types PostgreSQL's meaning, too
//     (coerce.go): SQLite would treat '5' as a text, and it sorts every number before every text.
//   - [OutlineOf] finds the tables, literals and stars of statements that are about to be signed.
//   - [UsageOf], [Migrations] and [TriggerOf] tell a merge what statements read and write, and [ConstraintsOn] and [IndexTies] what a
//     schema demands of a column. [Renamed] puts the target's names into statements. No verifier uses them.
//   - A [Planner] rewrites the result of Bind for a query that is not signed, where SQLite would miss an index or read a table again
//     for each row of another one (plan*.go).
//
// # Invariants
//
//   - A type is derived from the statement and the Schema alone. Where they do not determine it, it is Unknown.
//   - Bind does not change a query in which no expression has an extended type.
//   - An extended type is exact: such an expression gives NULL or a value of that type. A basic type is only a forecast, because SQLite
//     converts and overflows without an error.
//   - An unknown name gives Unknown, not an error. SQLite reports it.
//   - What Bind writes for replayed SQL belongs to engine 2.
//   - Depth and work are bounded for every input.
package sqltype
