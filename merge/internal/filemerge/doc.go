// Package filemerge merges the plain databases that the source has changed. A plain database, here called a file, is a tracked SQLite file.
// Its commits have rows and no statements, so a replay cannot tell whether a key still means the same row. Package plainmerge can, if it
// gets the versions of the file and their history. This package reads both from the ledger. It signs nothing.
//
// Read [Merger.MergeAllSteps] first. [Merger.ChangedFiles] has sorted the source's commits by [File] before. A merge then goes in one of two ways:
//
//   - [Merger.Merge] merges all commits at once, three-way from the merge base.
//   - A cherry-pick merges them one by one. [Merger.PickInput] gives the input for each, and [File.AdvanceTo] keeps its result.
//
// Package judge compares the result with the replay, and package restate signs it where the two differ. [Merger.Revert] uses the same merge
// to revert commits.
//
// # Terms
//
//   - A version is the schema and the rows of a file at one point. Ours is the target's version, Theirs is the source's, and Base is the
//     one from which both come.
//   - A step (e in the code) is one transaction of the source. A state key names a row by its file, table and primary key.
//   - A line is the first-parent history of a block. A block or a write is unseen if the base lacks it.
//   - A copy is a transaction that a merge has signed in place of other commits, its originals. It restates them, and
//     lineage.Write.Restores is true for its writes.
//   - A merge renumbers a new row of the source if the target has used its number for another row.
//   - Waiting work is what a clone has signed and its upstream has not accepted yet.
package filemerge
