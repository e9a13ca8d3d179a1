package lineage

import (
	"bytes"
	"errors"
	"math"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A Trail says where a side has taken a row. It is zero if that side has neither moved the row, nor moved another one into its place.
type Trail struct {
	Key      []byte // the last key of the row
	Deletion *Write // the write that has deleted the row under that key, or nil
	IsGuess  bool   // see Move
}

// IsMoved tells whether the row exists, and has had another key.
func (t Trail) IsMoved() bool { return t.Key != nil && t.Deletion == nil }

// TrailOf returns the target's trail of the row that the source has under a key before a transaction of a block. The source may have
// moved that row too.
func (w *Side) TrailOf(tx, block objectstore.Hash, key []byte) (Trail, error) {
	source := w.otherSide()
	if err := source.readMoves(); err != nil {
		return Trail{}, err
	}
	order := source.moves.orders[tx]
	unshared := source.unseenBy(w.Past.Target)
	firstKey := source.moves.FirstKey(key, order, unshared.has)
	if unshared.err != nil {
		return Trail{}, unshared.err
	}

	trail, err := w.TrailSince(block, firstKey)
	if trail.Key == nil {
		return Trail{}, err
	}

	onSource, err := source.walk(w.Past.Target, firstKey, order)
	isThatRow := bytes.Equal(onSource.Key, key) && onSource.Deletion == nil // otherwise the source has inserted its row
	if !isThatRow {
		return Trail{}, err
	}
	return trail, nil
}

// TrailSince returns the trail of the row that had a key when the author of a block last saw this side.
func (w *Side) TrailSince(block objectstore.Hash, key []byte) (Trail, error) {
	mayHaveMoved, err := w.mayHaveMoved(block, key)
	if err != nil || !mayHaveMoved {
		return Trail{}, err
	}
	if err := w.readMoves(); err != nil {
		return Trail{}, err
	}
	if !w.moves.Concerns(key) {
		return Trail{}, nil
	}

	trail, err := w.walk(block, key, math.MaxInt)
	isReplacedByMove := trail.Deletion != nil && len(trail.Deletion.New) > 0
	if bytes.Equal(trail.Key, key) && !isReplacedByMove {
		return Trail{}, err
	}
	return trail, err
}

// walk follows a row up to the transaction with some order. The result always has a key, unless the side has never had that row.
func (w *Side) walk(block objectstore.Hash, key []byte, end int) (Trail, error) {
	unseen := w.unseenBy(block)
	path := w.moves.Path(key, func(move Move) bool { return move.Order < end && unseen.has(move) })
	if unseen.err != nil {
		return Trail{}, unseen.err
	}

	isGuess := slices.ContainsFunc(path, func(move Move) bool { return move.IsGuess })
	path = append(path, Move{Order: end}) // the row stays under its last key until the end
	for arrival := 0; ; path = path[1:] {
		departure := path[0]
		writes, err := w.writesBetween(block, key, arrival, departure.Order)
		if err != nil {
			return Trail{}, err
		}
		if arrival == 0 && len(writes) > 0 && writes[0].Inserts() {
			return Trail{}, nil
		}

		deletion, err := w.deletionAmong(writes)
		if err != nil {
			return Trail{}, err
		}
		if deletion != nil || departure.To == nil {
			return Trail{Key: key, Deletion: deletion, IsGuess: isGuess}, nil
		}
		key, arrival = departure.To, departure.Order
	}
}

// writesBetween returns the writes under a key that lie between two orders, and that the author of a block has not seen, oldest first.
func (w *Side) writesBetween(block objectstore.Hash, key []byte, after, before int) ([]Write, error) {
	writes, err := w.UnseenWrites(block, key)
	slices.Reverse(writes)
	return slices.DeleteFunc(writes, func(write Write) bool {
		order := w.moves.orders[write.Id]
		return order <= after || order >= before
	}), err
}

// deletionAmong returns the write that deletes the row with which some writes under one key begin, or puts a moved row in its place.
// It returns nil if there is none, or if a later write brings the row back with its values, as a revert does.
func (w *Side) deletionAmong(writes []Write) (deletion *Write, err error) {
	for _, write := range writes {
		if deletion == nil {
			if len(write.New) == 0 || w.moves.arrives(write.Id, write.Key) {
				deletion = &write
			}
			continue
		}

		isBack, err := w.Past.HasValuesOf(write.Block, write.Key, write.New, deletion.Old)
		if err != nil {
			return nil, err
		}
		if isBack {
			deletion = nil
		}
	}
	return deletion, nil
}

// unseenMoves selects the moves of a side that the author of a block has not seen, in any of their copies.
type unseenMoves struct {
	side  *Side
	block objectstore.Hash
	err   error // the first failure of has
}

func (w *Side) unseenBy(block objectstore.Hash) *unseenMoves {
	return &unseenMoves{side: w, block: block}
}

func (u *unseenMoves) has(move Move) bool {
	w := u.side
	name := [2]objectstore.Hash{move.By, u.block}
	if isSeen, isKnown := w.seenMoves[name]; isKnown {
		return !isSeen
	}

	there := w.Past.SeenFrom(u.block)
	isSeen, err := there.HasRun(move.By)
	if original, restates := w.moves.originals[move.By]; restates && err == nil && !isSeen {
		isSeen, err = there.HasRun(original)
	}
	u.err = errors.Join(u.err, history.Lacking(err))
	w.seenMoves[name] = isSeen
	return !isSeen
}

// mostProbes is the number of rows up to which asking the index about each is cheaper than reading all statements of the target.
const mostProbes = 100

// mayHaveMoved is false only if the author of a block has seen the last change of a row on the target.
func (w *Side) mayHaveMoved(block objectstore.Hash, key []byte) (bool, error) {
	if w.moves != nil || w.probes == mostProbes {
		return true, nil
	}

	w.probes++
	isSeen := true
	err := w.Past.History.Changed(w.Blocks.Scan, w.Past.Target, key, false, func(last branch.Block) (more bool, err error) {
		isSeen, err = w.Past.History.IsAncestor(last.ID, block)
		return false, err
	})
	return !isSeen, history.Lacking(err)
}

// HasMoved tells whether statements have given another key to the row that the source has under a key. That new key may be unknown.
func (w *Side) HasMoved(key []byte) (bool, error) {
	if err := w.readMoves(); err != nil {
		return false, err
	}
	if w.moves.untraced[string(key)] {
		trail, err := w.walk(w.Source, key, math.MaxInt)
		return trail.Key != nil, err
	}
	trail, err := w.TrailSince(w.Source, key)
	return trail.IsMoved(), err
}

// IsMovedOnSource tells whether the source has a row of the target under another key.
func (w *Side) IsMovedOnSource(key []byte) (bool, error) {
	return w.otherSide().HasMoved(key)
}

// otherSide returns the reader of what the source has done that the target lacks.
func (w *Side) otherSide() *Side {
	if w.other == nil {
		w.other = w.Against(w.Source, w.Past.Target)
	}
	return w.other
}
