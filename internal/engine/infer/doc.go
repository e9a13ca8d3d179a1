// Package infer guesses what has happened to rows when nobody has recorded it, and the transaction cannot run again. It compares two
// adjacent versions, and may answer that it does not know. No verifier uses it.
package infer
