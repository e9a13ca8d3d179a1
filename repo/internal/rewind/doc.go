// Package rewind plans the transactions that give rows their earlier values: those of a revert, and of a restore. It signs and writes nothing.
//
// [Revert] and [Restore] read all affected rows once, and return a [Plan] with their counts and conflicts. [Plan.Steps] reads them again,
// and gives the transactions. No plan holds its rows, so memory does not grow with their number.
// [Find] resolves what a person asks to revert, and [Target] checks that it still has an effect on the branch.
// [Plan.FitTo] chooses row changes in place of a patch for a signer who may only write with SQL.
//
// A plain database needs more, and for that its changed rows are in memory. Its keys do not identify its rows, so a revert is compared with a
// three-way merge, and becomes an ordinary commit where a patch would be wrong (revert_files.go). SQLite checks the resulting file (flaws.go).
//
// # Invariants
//
//   - A plan has only ordinary transactions: patches, row changes and deploys. The executor and each verifier check their rights and
//     constraints, and know nothing of a restore.
//   - Each transaction names the values that it expects, so it cannot overwrite a row that has changed since the plan was made.
//   - Only the last patch names the transactions that the plan undoes. A merge would exclude a second patch with the same names.
package rewind
