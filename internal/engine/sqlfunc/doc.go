// Package sqlfunc lists the SQL functions that a contract may call, with their gas weights.
// Their results are equal on every machine. The package knows SQLite but no contracts or
// ledgers.
//
// # Use
//
//	sqlfunc.Replace(conn)                  // once per connection
//	if !sqlfunc.Allowed("avg") {           // asked by the authorizer
//		why, next := sqlfunc.Refusal("avg") // for the author
//	}
//	w, err := sqlfunc.WeightOf(program)    // of a statement's EXPLAIN
//
// To add a function, put it with its weight in allowlist.go, which also has the refusals; if SQLite lacks it, implement it
// in functions_added.go. Give its types in sqltype/functions.go. weights.go has the figures behind the weights. SQLite's own LIKE, GLOB, instr, replace, and trim
// and unhex with two arguments can take quadratic time, so no price fits them: Replace registers functions that give the
// same results in linear time.
//
// # Invariants
//
//   - A function on the list is deterministic, depends only on its arguments, and exists in
//     the engine (TestFunctionsExist).
//   - The functions of Replace give SQLite's results, but refuse a REAL
//     (TestLinearFunctions, TestLikeAndGlob).
//   - The list, the weights and the limits belong to engine 1. TestGasFit
//     of package sqlcontract measures the weights and tries every function.
//
// All functions are safe for concurrent use. The functions that Replace registers serve the
// goroutine of their connection.
package sqlfunc
