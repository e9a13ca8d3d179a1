// Package migrate converts a ledger of format 0 into a new ledger of engine 2. Call [Run].
//
// Nothing is executed again. Each old block becomes one imported block with the same parents, time, transactions, results and rows,
// signed with the owner's key. An imported transaction keeps its account, so a later merge replays it with that account's rights.
// docs/formats/directory.md has the rules that a verifier applies.
//
// The old store is foreign data. Every object is checked against its id, every signature against the keys that the old directory
// lists, and every block's changes against its state. The old rules for rights and for execution are not applied again.
//
// The work happens on a copy in a folder beside the destination, which gets its name only after the new ledger has passed a full
// verification. That rename is the commit point.
package migrate
