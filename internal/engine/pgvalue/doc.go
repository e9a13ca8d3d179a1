// Package pgvalue has the types, casts, operators and functions of PostgreSQL 15, on top of the kinds of package sqlvalue. Each gives PostgreSQL's
// result or error, or fails with SQLSTATE 0A000.
//
// A value is a cell of its type's Kind. An array is its text in PostgreSQL's output form for UTC, an enum its label, a real the float64 that equals it,
// and a character(n) its text without the blanks at its end.
//
// # Use
//
// A translator chooses among the overloads of [Functions], or asks for a [Cast], and fills in their SQL. The binder turns each [Routine] in that SQL into
// a call of the [Dispatcher], which [Register] defines.
//
// To implement an overload, add a definition to one of the lists that catalog.go names. Its signature comes from signatures.txt, and
// TestSameAsPostgreSQL then tries it. The flag -update of the tests writes the generated files again.
//
// # Invariants
//
//   - The result of a Routine decides hashes, so it depends neither on the machine nor on the version of Go or of its Unicode tables.
//   - A Routine takes any values. Its result and its work are bounded (limits.go), and its [Host] is told of the work.
//
// # Differences that are not refused
//
//   - A negative zero loses its sign in a text, an array and JSON; see [sqlvalue.Canonical].
//   - The transcendental functions of doubles round correctly, where PostgreSQL's C library rarely gives the neighbouring double.
//   - A character whose length is not known loses the blanks at its end.
//   - Of equal values such as 1 and 1.0, min and max may give another one.
//   - Input with two faults may get the SQLSTATE of the other one.
package pgvalue
