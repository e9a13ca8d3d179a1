// Package infer guesses what has happened to rows when nobody has recorded it, and the transaction cannot run again. It compares two
// adjacent versions, and may answer that it does not know. No verifier uses it.
//
//	moves.go     pairs the rows whose keys a statement is known to have updated
//	keys.go      tells a changed key in a SQLite file from a deletion and an insertion
//	groups.go    groups the rows that look the same, for both
//	triggers.go  lists the triggers of a file, as package sqltype describes them
//	counters.go  finds out what triggers have added to a counter
package infer
