// Package merge computes merges, cherry-picks and reverts. It never moves a head, and it signs nothing.
//
// It is for tools that study a merge without making it, and it defines the conflicts. To merge a branch, most programs use package
// aergo, at github.com/aergo-git/aergo-git.
//
// The source is the branch that is merged ("theirs"), and the target receives it ("ours"). The caller passes a session, which is the block
// that is being built on the target. A producer makes that block, and a verifier later computes it again. Read [Automatic] first, and
// then [Planner.Decide].
//
// # What a verifier repeats
//
// [Candidates] lists the transactions that the source has and the target lacks. [Automatic] runs them in that order on the target's head,
// under the target's code and rights, and includes or excludes each. [Picks] does the same for a cherry-pick. [Consistent] merges the
// rows three-way by cell instead, and [Plan.Write] writes them as one patch.
//
//   - The result depends only on the two heads, the options, the choices and the directory block.
//   - A transaction counts once: a merge skips what the target has included or excluded before.
//
// # What a producer decides
//
// A replay is right for the calls of actions, but it can lose edits: SQL, imports, commits and deploys. So a [Planner] watches each replay
// before anything is signed. [Planner.Decide] then keeps the replay, or names other ways: a merge by cell, or [Planner.Restate], which
// returns a script or the conflicts. To restate an edit is to sign its merged change in its place.
//
// The plan is a pipeline of packages below internal. Each stage has its own state, and calls only the stages before it. A step
// is one transaction of the source, a unit is the steps that arrive together or not at all, a finding is a reason not to keep the replay,
// and a choice resolves a conflict.
//
//	incoming   turns the transactions of the source into steps and units
//	tablepair  finds the columns of the source on the target, and converts values by the target's migrations
//	effects    compares a step's run on both sides, and gives the merged rows with their conflicts
//	filemerge  does the same for the commits of plain databases
//	lists      matches the lines of lists without a key, and follows renamed headers
//	judge      turns effects into findings; the table in package finding says whether the merge stops or lists them
//	restate    applies choices, and replaces each edit that cannot stay by its merged change, which package apply writes
//	account    checks the result against the laws of merging, and shares no decision with the stages above
//
// One function, cellmerge.Decide, says whether two changes of a cell collide. The stages read the ledger through these packages:
//
//	history    which transactions are in effect, reverted or restated, and what each has changed
//	facts      which row a write concerns, and whether a statement or a trigger has made it
//	lineage    what the target has done to a row, under all of its keys
//	tablerow   the cells, keys and references of a row
//	rules      what a MERGE RULE makes of a cell
//	verdict    what a header or a receipt says about an edit
//
// # The guard
//
// A call may succeed on the target and yet mean something else there, because its contract has changed or because a row to which
// it refers has another key. No verdict can say this. So the producer of a new block runs calls through a [Guard], and makes no
// block with a call that the guard stops. The guard also checks waiting calls, which a clone has signed and sends to the producer later.
//
// A verdict's reason is the number in an error code: 411 is AG0411, a broken CHECK.
package merge
