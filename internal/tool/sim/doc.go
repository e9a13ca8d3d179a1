// Package sim simulates many ledgers on hosts that share a store. docs/explanation/scale.md explains the model and its limits.
//
// A [Load] draws calls and places the ledgers. The model plays the calls in virtual time and counts the operations of each host.
// [Tables] say what each operation costs; the benchmark costs writes them. The benchmark scale runs real hosts, and adds
// its measurements to the tables as their [Check].
//
// # Invariants
//
//   - The same tables, load and seed give the same report.
//   - The model never reads the measurements of the check. It predicts them again before each report.
//   - [Report] refuses a load that is larger than the real run, unless every forecast is within [Tolerance].
package sim
