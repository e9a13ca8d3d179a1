// Package deployplan compares two versions of a contract, and classifies each difference by its effect on stored rows and callers.
//
// [Compare] needs only the two versions. A deploy runs it to decide whether it is allowed, whether a MIGRATION block runs, and
// which tables keep their rows ([ReplacesRows]). [BrokenCalls] checks the new version's USEs and CALLs against the deployed
// contracts. [Preview] does both for a person before the deploy, and adds what only the state can tell: how many rows would be
// lost, and which other contracts would break. [Differences] describes the changes between any two versions for a diff or a review.
//
// # Invariants
//
//   - Compare, BrokenCalls and [Plan.KeepInvariants] decide receipts. What they forbid, and the texts of [BrokenCall.ReceiptText]
//     and [ProtectionFailure], cannot change for a released engine. The other texts are for people and may change.
//   - A plan changes no state.
//   - Package sqlcontract releases [Plan], [PlanEntry] and [PlanClass] through aliases, so their names and
//     exported members are public API.
package deployplan
