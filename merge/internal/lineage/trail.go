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

// Main renames the key jam to plum jam, while the branch changes the price of jam. The edit must follow its row. This file finds where the
// target has taken a row, starting at TrailOf. It follows the moves of read_moves.go, and checks under each key that the row was not
// deleted there.

// A Trail says where a side has taken a row. It is zero if that side has neither moved the row, nor moved another one into its place.
type Trail struct {
	Key      []byte // the last key of the row
	Deletion *Write // the write that has deleted the row under that key, or has moved another row onto it; otherwise nil
	IsGuess  bool   // see Move
}

// IsMoved tells whether the row exists, and has had another key.
func (t Trail) IsMoved() bool { return t.Key != nil && t.Deletion == nil }

// TrailOf returns the target's trail of the row that the transaction tx of a source block means by a key. The source may have moved that
// row too. So it first goes back along the source's moves to the key that both sides knew, and then forwards along those of the target.
func (s *Side) TrailOf(tx, block objectstore.Hash, key []byte) (Trail, error) {
	source := s.otherSide()
	if err := source.readMoves(); err != nil {
		return Trail{}, err
	}
	order := source.moves.orders[tx]
	unshared := source.unseenBy(s.Past.Target)
	firstKey := source.moves.FirstKey(key, order, unshared.has)
	if unshared.err != nil {
		return Trail{}, unshared.err
	}

	trail, err := s.TrailSince(block, firstKey)
	if err != nil || trail.Key == nil {
		return Trail{}, err
	}

	isSharedRow, err := source.keepsRow(s.Past.Target, firstKey, key, order)
	if err != nil || !isSharedRow {
		return Trail{}, err
	}
	return trail, nil
}

// DeletionOf returns the write with which the target has deleted the row that TrailOf follows, or nil. Other rows may have had its key since.
func (s *Side) DeletionOf(tx, block objectstore.Hash, key []byte) (*Write, error) {
	trail, err := s.TrailOf(tx, block, key)
	if err != nil || trail.Key != nil {
		return trail.Deletion, err
	}
	last, err := s.LastWrite(s.Past.Target, key, func(Write) bool { return true })
	if last == nil {
		return nil, err
	}

	writes, err := s.UnseenWrites(block, key)
	if err != nil {
		return nil, err
	}
	slices.Reverse(writes)
	first, err := s.deletionAmong(writes)
	if first != nil || len(last.New) > 0 {
		return first, err
	}
	return last, err
}

// FirstKey returns the key under which the source knows the row that a transaction of the target finds under a key.
func (s *Side) FirstKey(tx objectstore.Hash, key []byte) ([]byte, error) {
	if err := s.readMoves(); err != nil {
		return nil, err
	}
	unseen := s.unseenBy(s.Source)
	first := s.moves.FirstKey(key, s.moves.orders[tx], unseen.has)
	return first, unseen.err
}

// IsReplaced tells whether the target has deleted the row that TrailOf follows, and has another row under its key.
func (s *Side) IsReplaced(tx, block objectstore.Hash, key []byte) (bool, error) {
	trail, err := s.TrailOf(tx, block, key)
	if err != nil || trail.IsMoved() {
		return false, err
	}
	if exists, err := s.HasRowAtHead(key); err != nil || !exists {
		return false, err
	}
	if trail.Deletion != nil {
		return true, nil
	}
	return s.IsReused(block, key)
}

// keepsRow tells whether the row that the other side's head knows under firstKey is the one that this side has under key, before an order.
// It is another row if this side has inserted its own, perhaps after deleting the shared one.
func (s *Side) keepsRow(otherHead objectstore.Hash, firstKey, key []byte, order int) (bool, error) {
	trail, err := s.followRow(otherHead, firstKey, order)
	if err != nil {
		return false, err
	}
	return bytes.Equal(trail.Key, key) && trail.Deletion == nil, nil
}

// TrailSince returns the trail of the row that had a key when the author of a block last saw this side.
func (s *Side) TrailSince(block objectstore.Hash, key []byte) (Trail, error) {
	mayHaveMoved, err := s.mayHaveMoved(block, key)
	if err != nil || !mayHaveMoved {
		return Trail{}, err
	}
	if err := s.readMoves(); err != nil {
		return Trail{}, err
	}
	if !s.moves.Concerns(key) {
		return Trail{}, nil
	}

	trail, err := s.followRow(block, key, math.MaxInt)
	isReplacedByMove := trail.Deletion != nil && len(trail.Deletion.New) > 0
	if bytes.Equal(trail.Key, key) && !isReplacedByMove {
		return Trail{}, err
	}
	return trail, err
}

// followRow follows the row that the author of a block knew under a key, through the unseen moves before the order end. The result is zero
// if this side never had that row, which shows in that its first write under the key is an insertion.
func (s *Side) followRow(block objectstore.Hash, key []byte, end int) (Trail, error) {
	unseen := s.unseenBy(block)
	path := s.moves.Path(key, func(move Move) bool { return move.Order < end && unseen.has(move) })
	if unseen.err != nil {
		return Trail{}, unseen.err
	}

	isGuess := slices.ContainsFunc(path, func(move Move) bool { return move.IsGuess })

	// Under each of its keys, the row stays from the order arrival until its next move. Under the last one, it stays until the end.
	departures := append(path, Move{Order: end})
	arrival := 0
	for _, departure := range departures {
		writes, err := s.writesBetween(block, key, arrival, departure.Order)
		if err != nil {
			return Trail{}, err
		}
		if arrival == 0 && len(writes) > 0 && writes[0].Inserts() {
			return Trail{}, nil
		}

		deletion, err := s.deletionAmong(writes)
		if err != nil {
			return Trail{}, err
		}
		if deletion != nil {
			return Trail{Key: key, Deletion: deletion, IsGuess: isGuess}, nil
		}
		if departure.To != nil {
			key, arrival = departure.To, departure.Order
		}
	}
	return Trail{Key: key, IsGuess: isGuess}, nil
}

// writesBetween returns the writes under a key that lie between two orders, and that the author of a block has not seen, oldest first.
func (s *Side) writesBetween(block objectstore.Hash, key []byte, after, before int) ([]Write, error) {
	writes, err := s.UnseenWrites(block, key)
	slices.Reverse(writes)
	return slices.DeleteFunc(writes, func(write Write) bool {
		order := s.moves.orders[write.Id]
		return order <= after || order >= before
	}), err
}

// deletionAmong returns the write that deletes the row with which some writes under one key begin, or puts a moved row in its place.
// It returns nil if there is none, or if a later write brings the row back with its values, as a revert does.
func (s *Side) deletionAmong(writes []Write) (deletion *Write, err error) {
	for _, write := range writes {
		if deletion == nil {
			if len(write.New) == 0 || s.moves.arrives(write.Id, write.Key) {
				deletion = &write
			}
			continue
		}

		isBack, err := s.Past.HasValuesOf(write.Block, write.Key, write.New, deletion.Old)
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

func (s *Side) unseenBy(block objectstore.Hash) *unseenMoves {
	return &unseenMoves{side: s, block: block}
}

// has tells whether a move is unseen. It serves as a predicate, so it keeps a failure in u.err, which the caller must check.
func (u *unseenMoves) has(move Move) bool {
	s := u.side
	name := [2]objectstore.Hash{move.By, u.block}
	if isSeen, isKnown := s.seenMoves[name]; isKnown {
		return !isSeen
	}

	there := s.Past.SeenFrom(u.block)
	isSeen, err := there.HasRun(move.By)
	if original, restates := s.moves.originals[move.By]; restates && err == nil && !isSeen {
		isSeen, err = there.HasRun(original)
	}
	u.err = errors.Join(u.err, history.Lacking(err))
	s.seenMoves[name] = isSeen
	return !isSeen
}

// maxIndexSearches is the number of rows up to which searching the index for each is cheaper than reading all moves of the target.
const maxIndexSearches = 100

// mayHaveMoved is a cheap test that can save reading the moves. It is false only if the author of a block has seen the last change of a row
// on the target.
func (s *Side) mayHaveMoved(block objectstore.Hash, key []byte) (bool, error) {
	if s.moves != nil || s.indexSearches == maxIndexSearches {
		return true, nil
	}

	s.indexSearches++
	isSeen := true
	err := s.Past.History.Changed(s.Blocks.Scan, s.Past.Target, key, false, func(last branch.Block) (more bool, err error) {
		isSeen, err = s.Past.History.IsAncestor(last.ID, block)
		return false, err
	})
	return !isSeen, history.Lacking(err)
}

// HasMoved tells whether statements have given another key to the row that the source has under a key. That new key may be unknown.
func (s *Side) HasMoved(key []byte) (bool, error) {
	if err := s.readMoves(); err != nil {
		return false, err
	}
	if s.moves.untraced[string(key)] {
		trail, err := s.followRow(s.Source, key, math.MaxInt)
		return trail.Key != nil, err
	}
	trail, err := s.TrailSince(s.Source, key)
	return trail.IsMoved(), err
}

// IsMovedOnSource tells whether the source has a row of the target under another key.
func (s *Side) IsMovedOnSource(key []byte) (bool, error) {
	return s.otherSide().HasMoved(key)
}
