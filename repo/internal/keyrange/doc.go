// Package keyrange chooses the keys that a replica reserves for the transactions that it signs, see [sqlcontract.Reservation].
//
// Each branch of each replica is a writer with a cursor in each sequence. Writers cannot agree on their keys while they are offline,
// so the keys of a sequence are divided into three parts:
//
//	Start                  first              Unreserved                  Max
//	| the first writer     | other writers    | transactions without spans |
//
// The first writer is the replica that makes the blocks of the branch on which the sequence was created. It counts up from Start,
// and past the keys that rows have already. Every other writer counts up from a random round number in the middle part, and chooses
// a new one when it sees a key of somebody else ahead.
//
// For a sequence of PostgreSQL, [Cursors.Set] lets the first writer count without regard to the rows.
//
// Cursors are local: no hash depends on them. If one is lost, the first writer continues after the highest stored key, and any other
// chooses a new start. So they are kept in memory, and [Cursors.Save] adds them to a batch that is written anyway.
package keyrange
