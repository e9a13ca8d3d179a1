// Package sqlvalue has the types of dialect 2 and their values. PostgreSQL 15 defines their meaning; docs/reference/types.md lists
// the differences.
//
// A value has two forms. A SQL value is what SQLite holds: nil, int64, float64, string or []byte. A cell is what rows, keys,
// arguments and results hold; it differs only in that a BOOLEAN is a bool and a DECIMAL is a decimal.Decimal. Dates, times,
// intervals, UUIDs and JSON are strings in both, in PostgreSQL's output form for UTC. Every function here takes either form.
//
// # Use
//
//	t := sqlvalue.Of("DECIMAL(12,2)")
//	cell, err := sqlvalue.Assign("12.5", sqlvalue.Any, t) // an argument becomes 12.50, or an *Error
//	cell, ok := t.Cell("12.50")                           // a value that SQLite has written is checked
//	err = sqlvalue.Register(conn)                         // once per connection
//
// The binder asks [Converts] and [Overloads], and writes calls of the functions that [Register] defines. To add an operator or a
// function, add a line to functions.go: TestSameAsPostgreSQL then tries it.
//
// # Invariants
//
//   - Results and errors decide hashes, so they are the same on every machine, unless an overload is Local. Convert a product of
//     floats with float64() before you add to it, or the compiler fuses the two on some processors.
//   - The result of an aggregate does not depend on the order of the rows.
//   - The texts of a DATE, TIME, TIMESTAMP, TIMESTAMPTZ or UUID sort as their values. The other ordered kinds have a collation.
//   - The time of a function is linear in its input, apart from sorting the keys of a JSONB object. A DECIMAL has at most
//     decimal.MaxDigits digits.
//
// All functions are safe for concurrent use.
package sqlvalue
