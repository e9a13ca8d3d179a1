// Package history reads what the blocks of a ledger have done. It decides nothing about a merge.
//
// It has three entry points. [NewEntries] lists the transactions that one head has and another lacks. [Blocks] gives the changed rows and
// the contracts of any block. A [Past] tells what has become of a transaction at the head of the target, the branch that receives a merge:
// whether it is in effect (executions.go), reverted (reverted.go) or restated (restated.go). Read [PastCall.At] first, because most answers
// of a Past rest on it.
//
// Verifiers use a Past too, so its answers about executions and reverts are part of the format.
//
// # Terms
//
//   - The line of a head is its first-parent history.
//   - A transaction can be listed in several blocks, because merges and cherry-picks run it again. These blocks are its places, and each
//     run is an execution.
//   - A transaction is in effect in a state, or counts there, if that state has the result of a successful execution. A revert does not end
//     that: it is a second transaction in effect.
//   - A picked block is the block of a cherry-pick, a rebase or a restating merge. It has a merge record, but only one parent.
//   - A merge by cell, or consistent merge, replays no calls. It writes the merged rows as one transaction, its patch.
//   - A choice is a person's resolution of a conflict.
//   - To restate an edit is to sign its merged change in its place. The new transaction is a restatement, and the edit is its original.
//   - A session is the block that is being built on the target.
package history
