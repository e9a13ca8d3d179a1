// Package analysis finds out, without running a call, what the call depends on. A producer needs this when a call was signed for
// another state than the one on which it will run.
//
// [DependenciesOf] collects the actions, triggers, views and columns that decide a call's effect, and [Dependencies.Difference]
// names the first one that differs between two versions of the contracts. A [History] has what the schema does not show: the values
// that MIGRATION blocks have rewritten. [TextIn] does the same for a part of a source that is merged. A [KeyFinder] finds the rows to which a call refers, and
// [GeneratedNumbers] the keys that a call has computed.
//
// # Invariants
//
//   - The analysis matches names in the SQL as it was written, and takes the columns of an action of dialect 2 from the binder. It may
//     find more dependencies than one execution has, and it guesses references from the names of columns where a schema declares no foreign key.
//   - On engine 2, a difference and its words are the verdict of a replayed transaction, so they must not change.
//   - The results of a KeyFinder only select the calls that enter a new block. They decide no receipt, so a later release may refine them.
package analysis
