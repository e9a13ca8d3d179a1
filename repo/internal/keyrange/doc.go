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
// [Cursors.MovePast] takes a writer to a fresh range above a merged key. Once main has moved so, the other branches of its replica
// choose their starts above it.
//
// A sequence of PostgreSQL can also be a table, whose row has the first writer's position. Its first writer is main, or the branch that
// created it for as long as main lacks it. Its middle part reaches to Max.
//
// Cursors are local: no hash depends on them. If one is lost, the first writer continues after the highest stored key, and any other
// chooses a new start. So they are kept in memory, and [Cursors.Save] adds them to a batch that is written anyway.
package keyrange
