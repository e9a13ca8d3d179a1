// Package merge computes merges, cherry-picks and reverts. It never moves a head.
//
// It is for tools that study a merge without making it, and it defines the conflicts. To merge a branch, most programs use package
// aergo, at github.com/aergo-git/aergo-git.
//
// # Automatic merge
//
// An automatic merge replays transactions. [Candidates] lists the transactions that the
// source has and the target lacks. [Automatic] runs them in that order in a session on the
// target's head, under the target's code, rules and permissions, and gives each a verdict:
//
//	included  it succeeded on the target
//	excluded  it failed on the target; Reason says why
//
// compare.go compares the effect on the target with that on the source: to show users the values that a merge overwrites, and to
// let a strict merge exclude transactions whose effect differs.
//
// differences.go compares the result with the rows of the source.
//
// The state after the merge is the state after running the included
// transactions one after the other on the target's head, byte for byte.
//
// # The plan
//
// Replaying and excluding is right for the calls of actions, but can lose edits: SQL, imports and deploys. So a producer lets a [Planner]
// watch each replay before it signs anything.
//
//	plan.go       decides: replay, merge by cell, restate, or stop
//	unit.go       groups edits into SQL transactions and imports
//	judge*.go     finds what a replay would split, drop, undo or repeat
//	effect*.go    compares the rows of one edit on both sides
//	*file*.go     does the same for the commits of tracked SQLite files, with package plainmerge
//	converted.go  gives the rows of an edit the values that the target's migrations would have given them
//	identity.go   tells whether a key means one row on both sides
//	restate*.go   turns edits with findings into new transactions, or into conflicts
//	account*.go   has the result checked before it is signed
//
// It builds on these packages below internal:
//
//	facts    tells which row a write concerns, and whether a statement or a trigger has made it
//	lineage  follows rows through changes of their keys
//	apply    makes direct writes again, so that triggers and foreign-key actions run once
//	account  checks a result against the laws of merging
//
// # The guard
//
// A call may succeed on the target and yet mean something else there, because its contract has changed or because a row to which
// it refers has another key. No verdict can say this. So the producer of a new block runs calls through a [Guard], and makes no
// block with a call that the guard stops. guard.go has the rules, and basis.go finds what a call relied on.
//
// # Merge by cell
//
// A consistent merge compares rows. [Consistent] replays the source's transactions on
// system contracts. Then it merges every row that either side changed, three-way: base,
// ours, theirs. Where both sides changed a cell, the merge rule of the column decides.
// [Plan.Write] writes the merged rows into the session as one patch and checks all
// declarations of the contracts on them.
//
//	threeway.go   walks the rows of base, ours and theirs together
//	base.go       joins several merge bases; a cell in which they differ is unknown
//	rows.go       merges one row, rules.go one cell by its MERGE RULE
//	story.go      tells by which execution a transaction counts in the state of a block
//	marks.go      finds special cells in the history: written twice, not permitted
//	compact.go    keeps the rows of a large merge in little memory
//	choice.go     the choices of people for conflicts
//	involved.go   finds the rows that break a constraint together
//	side_effects.go  finds what else the calls of a conflict have written
//
// # Invariants
//
//   - The result depends only on the two heads, the options, the choices and the
//     directory block, so a verifier that repeats the merge gets the same block.
//   - A transaction counts once: a merge skips what the target has seen.
//   - A transaction that a merge excluded is not offered to that branch again.
//
// A verdict's reason is the number in an error code: 411 is AG0411, a broken CHECK.
package merge
