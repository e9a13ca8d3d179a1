// Package waiting analyses the work that a replica has signed, and that no block of its branch has yet. It only reads the ledger.
// Package repo uses the answers to plan a push, and signs and stores the result.
//
//   - [BasesOf] finds the block on which each step was made, also after the host has lost blocks.
//   - [NeedLookup] tells what has become of the earlier transactions that an edit depends on.
//   - [InOrderOfCreation] and [NeededSteps] put waiting steps together with those that have already arrived.
//   - [HasArrivedReplaced] finds work that another copy of the replica has delivered.
//   - [OverwritesUnseen] and [StepsWithOtherRows] compare what an edit did for its author with what it will do.
//   - [RefitRows] makes the changes of a commit again on newer rows.
package waiting
