package jsonview

import (
	"time"

	"github.com/aergo-git/aergo-git/ledger"
)

// Move is an entry of the reflog.
type Move struct {
	Branch string `json:"branch"`
	Kind   string `json:"kind"`
	Time   string `json:"time"`
	Was    string `json:"was"`             // the head before the move
	Other  string `json:"other,omitempty"` // the source of a merge, the upstream of a rebase, or the new head
}

// MoveOf returns the record of a move.
func MoveOf(m ledger.Move) Move {
	return Move{string(m.Name), string(m.Kind), Time(time.UnixMilli(m.Time)), ID(m.Was), ID(m.Other)}
}
