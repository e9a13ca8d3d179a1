// Package ir is the intermediate representation of a contract: what the compiler produces and the executor runs. It does not
// depend on either of them, so the front end of another dialect can produce the same types.
//
// A [Contract] has the schema as SQL ([Object]), the layout of each [Table] in the state map, and its actions. The body of an
// [Action] is a tree of [Statement] values whose leaves are pieces of SQL ([Query]) for SQLite to prepare. The package also has the
// rules that both sides must agree on: which values a type has (value.go), how arguments match parameters (call.go, arguments.go),
// how a row is encoded (table.go), and which names are reserved (names.go).
//
// # Public API
//
// Package sqlcontract releases most types of this package through aliases. So their names, exported fields and exported methods
// are public API and cannot change. Anything that embedders should not see is a function here, not a method; see attributes.go.
//
// # Invariants
//
//   - A Contract is immutable once the compiler has returned it, and is then safe for concurrent use. The functions in
//     attributes.go return pointers so that the compiler can fill them; nobody else may write through them to a compiled contract.
//   - Every Offset is a byte offset in Contract.Source, and every Line counts from 1.
//   - A cell is nil, int64, string or []byte, and in dialect 2 also bool, float64 or decimal.Decimal.
package ir
