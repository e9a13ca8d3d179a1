// Package mergeoracle tests that merges lose nobody's work. It has only tests. Run many histories with make merges.
//
// In a random history, people edit one table on two or three branches, pay each other, and merge, pull, rebase and cherry-pick. Each
// row and column has an identity that survives renames and reused keys, and each written value is a token that occurs only once.
//
// The model records what people meant: which facts a unit of work wrote, and which facts its author saw and removed. A branch must
// show every fact of its units that none of them has removed. The model never runs a statement again and knows no order of units,
// because a model of replay would share the faults of replay.
//
// # What is checked
//
//   - A stop, a preview and an aborted merge change nothing.
//   - Each token is on its own row and column, unless somebody who saw it has removed it, or a choice has given it up.
//     A removed token stays removed.
//   - A unit takes effect once or not at all. Additions sum, a migration converts a value once, and payments create no money.
//   - Every choice that a conflict offers finishes the merge, and gives the chosen values.
//   - Few merges stop although no intentions collide.
//   - The ledger passes full verification.
//
// A third of the histories merge without the option Careful. There a SQL statement may overwrite a value or match no row, and a whole
// SQL transaction may be excluded, if the result lists it. An import may do none of these.
//
// The calls of actions keep their verdicts in every merge. A cell is not checked for the rest of its history once SQL was allowed to
// overwrite it, or a choice has changed it that holds on one branch only: one in a cherry-pick, or one about a whole unit.
//
// # Settings
//
//	AERGO_HISTORIES=5000     plays so many histories
//	AERGO_SEED=7             plays only this history, and logs its commands
//	AERGO_NEEDLESS=1         fails at each needless stop, to show its history
//	AERGO_LATER_RELEASES=DIR lets DIR/bin/aergo verify every tenth ledger; make merges builds that program
package mergeoracle
