// Package lineage tells what one side of a merge has done to a row, under all of the keys that the row has had. It decides nothing about a
// merge.
//
// Comparing two states is not enough for that. If row 7 has other values on the target, somebody may have updated it, or may have deleted
// it and given its number to a new row. Only the history tells. A [Side] reads the part of the target's history that the source has not
// seen, and only when a stage of the plan asks about a row.
//
// Read [Side.UnseenWrites] first, on which most answers rest. [Side.TrailOf] then follows a row to its new key, [Side.IsReused] tells
// whether a key means another row now, and [Side.SettledOnSource] finds the conflicts that were resolved before. [Moves] and [Rows] follow
// rows through any series of transactions, and read no ledger.
//
// # Terms
//
//   - The source is the branch that is merged, and the target is the branch that receives it.
//   - A state key is the key of a row in a state: its contract, table and primary key.
//   - A write is the change of one row by one transaction. A move is the change of a row's key.
//   - The order of a transaction is its position among those that only one side has, from 1.
//   - Many functions take the block of a source transaction. Its author has seen the target up to the merge base of that block and the
//     target's head. Later work of the target is unseen, unless a cherry-pick has brought it to the source.
//   - A rebuild copies all rows of a table into a new one, and drops the old table. The rows stay the same, but get new state keys.
//   - A choice is a person's resolution of a conflict.
//   - To restate an edit is to sign its merged change in its place. The edit is the original of the new transaction.
package lineage
