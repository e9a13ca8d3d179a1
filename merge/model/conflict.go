package model

// Kind says why a cell or a row is in conflict.
type Kind string

// The kinds of conflicts.
const (
	KindCell       Kind = "cell"          // both sides changed the cell, and no rule settles it
	KindRow        Kind = "row"           // one side deleted the row, the other changed or deleted it
	KindKey        Kind = "key"           // each side inserted a row of its own under the same key of an identity column
	KindOverflow   Kind = "overflow"      // the result of DELTA does not fit the column
	KindTwice      Kind = "twice"         // the same transaction wrote the cell on both sides
	KindCrissCross Kind = "criss-cross"   // the merge bases have different values, or the value was erased
	KindDenied     Kind = "not permitted" // the signer on the source has no right to write on the target
)

// WholeRow is the column number of a conflict about the whole row.
const WholeRow = -1

// A Conflict is a cell or a row that neither a rule nor a choice settles.
type Conflict struct {
	Kind   Kind
	Column int // index into the row's cells, or WholeRow
}
