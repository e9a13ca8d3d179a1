package ledger

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

// refReflog + branch id in hex + "/" + a number of 12 digits => Move
const refReflog = "reflog/"

// maxMoves is how many moves the reflog keeps of one branch.
const maxMoves = 100

// A Move is an entry of the reflog: the head of a branch has moved otherwise than by a block of calls. The reflog is local to a replica.
type Move struct {
	Branch branch.ID        `cbor:"1,keyasint"`
	Name   branch.Name      `cbor:"2,keyasint"` // of the branch at that time
	Kind   MoveKind         `cbor:"3,keyasint"`
	Time   int64            `cbor:"4,keyasint"`          // ms since 1970
	Was    objectstore.Hash `cbor:"5,keyasint"`          // the head before the move
	Begin  objectstore.Hash `cbor:"6,keyasint,omitzero"` // branch.Record.From before the move
	Other  objectstore.Hash `cbor:"7,keyasint,omitzero"` // the source of a merge, the upstream of a rebase, or the new head
}

// MoveKind names the operation that has moved a head.
type MoveKind string

// The kinds of moves.
const (
	MoveMerge       MoveKind = "merge"
	MoveFastForward MoveKind = "fast-forward"
	MovePick        MoveKind = "cherry-pick"
	MoveRebase      MoveKind = "rebase"
	MoveUndo        MoveKind = "undo"
	MovePull        MoveKind = "pull"
	MoveDelete      MoveKind = "delete"
)

// LogMove adds to a batch that a branch leaves the head was. rec is its record before the move.
func (r *Ledger) LogMove(b objectstore.Batch, rec branch.Record, kind MoveKind, was, other objectstore.Hash, ms int64) error {
	prefix := refReflog + rec.ID.String() + "/"
	var names []string
	err := r.db.Refs(prefix, func(name string, _ []byte) error {
		names = append(names, name)
		return nil
	})
	last := 0
	if err == nil && len(names) > 0 {
		last, err = strconv.Atoi(strings.TrimPrefix(names[len(names)-1], prefix))
	}
	if err == nil && len(names) >= maxMoves {
		err = objectstore.ReplaceRef(b, r.db, names[0], nil)
	}
	if err != nil {
		return fmt.Errorf("the reflog of %s: %w", rec.Name, err)
	}
	data, err := wire.Marshal(Move{rec.ID, rec.Name, kind, ms, was, rec.From, other})
	if err != nil {
		return err
	}
	return b.SetRef(fmt.Sprintf("%s%012d", prefix, last+1), nil, data)
}

// Reflog returns the moves of all branches, also of deleted ones, newest first.
func (r *Ledger) Reflog() ([]Move, error) {
	list, err := r.moves(refReflog)
	slices.SortStableFunc(list, func(a, b Move) int { return cmp.Compare(b.Time, a.Time) })
	return list, err
}

// MovesOf returns the moves of one branch, newest first.
func (r *Ledger) MovesOf(id branch.ID) ([]Move, error) { return r.moves(refReflog + id.String() + "/") }

func (r *Ledger) moves(prefix string) (list []Move, err error) {
	if r.asks != nil { // the reflog is not shared
		return nil, nil
	}
	err = r.eachMove(prefix, func(_ string, m Move) error {
		list = append(list, m)
		return nil
	})
	slices.Reverse(list)
	return list, err
}

func (r *Ledger) eachMove(prefix string, fn func(ref string, m Move) error) error {
	return r.db.Refs(prefix, func(ref string, data []byte) error {
		var m Move
		if err := wire.Unmarshal(data, &m); err != nil {
			return fmt.Errorf("reading the reflog: %w", err)
		}
		return fn(ref, m)
	})
}

// ForgetMoves adds to a batch the removal of the moves that lead back to one of the blocks, which are being deleted.
func (r *Ledger) ForgetMoves(b objectstore.Batch, blocks map[objectstore.Hash]bool) error {
	return r.eachMove(refReflog, func(ref string, m Move) error {
		if !blocks[m.Was] {
			return nil
		}
		return objectstore.ReplaceRef(b, r.db, ref, nil)
	})
}
