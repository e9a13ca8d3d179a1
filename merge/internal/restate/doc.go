// Package restate makes the script of a merge whose replay would lose data.
//
// Say that main has changed the key 'jam' to 'plum jam', and a branch sets the price of 'jam'. Replayed on main, that statement finds no row. A
// merge block can neither change it nor exclude it, because a verifier computes the verdicts again. But a picked block, the block of a cherry-pick,
// may exclude any transaction. So the script excludes the edit there, and the merging account, the signer, signs a transaction that sets the price
// of 'plum jam'. Replacing an edit in this way is to restate it.
//
// # How it works
//
// A [Restater] tries everything in a session, a draft of the target's next block that is never stored. Read [Restater.BringAll] first, and then
// bring, which it calls for each step of the source.
//
//  1. bring (bring.go) sets the special cases aside, places the rows that a choice keeps beside the target's (both.go), and replays any other
//     step (replay.go). If the step does what it did on the source, it stays as it was signed.
//  2. Otherwise differing.go decides whether the step stays, is excluded, has its SQL signed again (sign_again.go), or is restated by the rows that
//     it changed (from_source.go).
//  3. restateRows (rows.go) applies people's choices (choices.go) and the contract's rules (rules.go) to these rows, and notes the
//     other conflicts (collisions.go). If a
//     choice keeps a deleted row, spare.go and the files return_*.go keep its parents and children too.
//  4. runChanges (writes.go) writes the merged rows to the session, and the transactions that do so join the [Script].
//  5. [Restater.Conclude] returns the conflicts. While there is one, the script must not run. After somebody has chosen, a new Restater starts from
//     the first step.
//
// # Terms
//
//   - A step is a transaction of the source. A unit has the steps that arrive together or not at all, such as the parts of an import. To bring a
//     step is to decide about it and add it to the script.
//   - "There" is the source, and "here" is the session: the target with the steps so far. A state key names a row by its contract, table and
//     primary key.
//   - An effect has the rows that a step changes. In each, Base and Theirs are the row before and after the step there, Ours is the row here, and
//     Merged is the result. A version is nil if the row does not exist.
//   - A finding reports a problem to the judge (package judge), which stops the merge or lists it. Judge.Arrive and Judge.Miss record whether a
//     step's change has arrived, because later steps may depend on it.
//   - A choice takes ours, theirs or a value for a cell, or for a whole row if its Column is "". A choice about a unit accepts it in spite of its
//     findings, or leaves it out. A settled row is one for which somebody has chosen in an earlier merge on the source.
//   - A request is a transaction that the signer has yet to sign. A failure is the receipt of one that fails, and has an empty Code after a
//     success. An error, in contrast, ends the whole plan.
//   - Waiting work (Terms.IsWaiting) is a clone's transactions that are in no block of the upstream yet. A file is a plain SQLite database, whose
//     steps are commits. Terms.Source is the head of the source, and is zero if the steps are picked, as in a cherry-pick.
package restate
