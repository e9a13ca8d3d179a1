package model

import (
	"fmt"

	"github.com/aergo-git/aergo-git/objectstore"
)

// Side says which value a Choice takes.
type Side uint64

// The sides. The numbers are part of the format.
const (
	Ours   Side = 1
	Theirs Side = 2
	Value  Side = 3 // the Value of the Choice

	// Engine 2 has choices that need no conflict. They settle violated constraints, and the side effects of discarded calls.
	ForceOurs   Side = 4 // for a whole row
	ForceTheirs Side = 5 // for a whole row
	ForceValue  Side = 6 // for a cell
)

// Both loses neither of two new rows. If they have one UNIQUE value, they become one row under the target's key. If they have only one number,
// the source's row gets another one. It is no part of the format, because only restating can follow it.
const Both Side = 7

// FollowReferences is the Value of a choice of Both that also accepts the columns which look like undeclared references to the row's table.
// They then follow the row to its new key.
const FollowReferences = "follow references"

// Forced returns the side that takes the same value as s without a conflict.
func (s Side) Forced() Side { return s.Unforced() + ForceOurs - Ours }

// Unforced is the inverse of Forced.
func (s Side) Unforced() Side {
	if ForceOurs <= s && s <= ForceValue {
		return s - ForceOurs + Ours
	}
	return s
}

// String gives the word that the command uses.
func (s Side) String() string {
	switch s.Unforced() {
	case Ours:
		return "ours"
	case Theirs:
		return "theirs"
	case Value:
		return "set"
	case Both:
		return "both"
	}
	return fmt.Sprintf("unknown side %d", uint64(s))
}

// A Choice settles one conflict, of a cell or of a whole row.
type Choice struct {
	_      struct{} `cbor:",toarray"`
	Key    []byte   // of the row in the state map
	Column string   // "" for a conflict of the whole row, which has no Value
	Take   Side
	Value  any // a cell
}

// FollowsReferences tells whether the choice is Both with FollowReferences.
func (c Choice) FollowsReferences() bool { return c.Take == Both && c.Value == any(FollowReferences) }

// A UnitChoice settles the findings about the unit of a transaction.
type UnitChoice struct {
	_           struct{} `cbor:",toarray"`
	Transaction objectstore.Hash
	Accept      bool // bring the unit in spite of its findings; otherwise leave it out
}
