// Package facts says what a transaction has done: which row each write concerns, whether the write is direct, and whether it sets or computes.
//
// A block stores only the net change under each key. A [Program] tells from the bound statements and triggers whether that list is the
// whole truth. If it is, [FromList] gives the [Change]. Otherwise the caller runs the transaction again, and passes the engine's log to
// [FromLog]. If no second run is possible, [Infer] gives a change that is marked as such.
//
// The package reads no ledger, and decides nothing about a merge.
package facts
