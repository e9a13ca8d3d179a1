// Package lineage tells what one side of a merge has done to a row, under all of the keys that the row has had.
//
// A [Side] reads the history of the target that the source has not seen. [Side.TrailOf] finds the row that a transaction of the source
// means by a key. [Moves] and [Rows] follow rows through a series of transactions, and read no ledger.
//
// The package decides nothing about a merge.
package lineage
