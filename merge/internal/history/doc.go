// Package history reads what the blocks of a ledger have done. It decides nothing.
//
// A [Past] tells whether a transaction is in effect at the head of a target, and whether it was reverted or restated there. [Blocks] gives the
// changes and the contracts of any block, and [NewEntries] the transactions that one head has and another lacks.
//
// Verifiers use a Past too, so its answers about executions and reverts are part of the format.
package history
