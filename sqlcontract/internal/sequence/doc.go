// Package sequence generates the keys of identity columns, and UUIDs. They are a function of the signed transaction: no state holds a
// counter. A [Reservation] is the signed input, a [Sequence] describes an identity column, and [Draws] hands out the keys of one run.
// docs/formats/transaction.md specifies the function, and package repo/internal/keyrange chooses what a signer reserves.
package sequence
