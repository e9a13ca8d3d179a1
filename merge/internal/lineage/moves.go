package lineage

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A change list shows the change of a key as one deletion and one insertion. Moves keeps such changes as pairs, so that a row can be
// followed forwards and backwards through a series of transactions. If one renames jam to plum jam, and a later one renames that to plum,
// the path of jam ends at plum. read_moves.go fills it from the history of a side.

// A Move is the change of a row's state key.
type Move struct {
	From, To []byte
	By       objectstore.Hash // the transaction
	Order    int              // of the transaction in its series, from 1
	IsGuess  bool             // it is inferred from the values that a migration or an erased call has left
}

// Moves has the changes of keys in a series of transactions. It knows no deletions. The zero value is an empty series.
type Moves struct {
	length        int
	from, to      map[string][]Move // by state key, in their order
	byTransaction map[objectstore.Hash][]Move
}

// MovesIn returns the moves of a change, which may be nil.
func MovesIn(change *facts.Change) (moves []Move) {
	for _, row := range change.Moved() {
		moves = append(moves, Move{From: row.From, To: row.To, IsGuess: change.IsInferred})
	}
	return moves
}

// Add adds the next transaction, and sets By and Order in its moves. They happen at once, so rows may swap their keys.
func (m *Moves) Add(by objectstore.Hash, moves []Move) {
	m.length++
	if m.from == nil {
		m.from, m.to, m.byTransaction = map[string][]Move{}, map[string][]Move{}, map[objectstore.Hash][]Move{}
	}
	for _, move := range moves {
		move.By, move.Order = by, m.length
		m.from[string(move.From)] = append(m.from[string(move.From)], move)
		m.to[string(move.To)] = append(m.to[string(move.To)], move)
		m.byTransaction[by] = append(m.byTransaction[by], move)
	}
}

// Len returns the number of transactions.
func (m *Moves) Len() int { return m.length }

// Concerns tells whether a row has left or taken a key.
func (m *Moves) Concerns(key []byte) bool {
	return len(m.from[string(key)])+len(m.to[string(key)]) > 0
}

// Path returns the moves of the row that has a key at the beginning of the series. It skips the moves for which accepts is false.
func (m *Moves) Path(key []byte, accepts func(Move) bool) (path []Move) {
	reached := 0
	for {
		candidates := m.from[string(key)]
		i := slices.IndexFunc(candidates, func(move Move) bool { return move.Order > reached && accepts(move) })
		if i < 0 {
			return path
		}
		path = append(path, candidates[i])
		key, reached = candidates[i].To, candidates[i].Order
	}
}

// LastKey returns the key at which the Path of a row ends.
func (m *Moves) LastKey(key []byte) []byte {
	for _, move := range m.Path(key, func(Move) bool { return true }) {
		key = move.To
	}
	return key
}

// FirstKey returns the earliest key of the row that has a key just before the transaction with some order. It stops going back at a move
// for which accepts is false.
func (m *Moves) FirstKey(key []byte, order int, accepts func(Move) bool) []byte {
	for {
		var last Move
		for _, move := range m.to[string(key)] {
			if move.Order < order {
				last = move
			}
		}
		if last.From == nil || !accepts(last) {
			return key
		}
		key, order = last.From, last.Order
	}
}

// Neighbours returns the keys that a row has had directly before or after a key.
func (m *Moves) Neighbours(key []byte) (keys [][]byte) {
	for _, move := range m.from[string(key)] {
		keys = append(keys, move.To)
	}
	for _, move := range m.to[string(key)] {
		keys = append(keys, move.From)
	}
	return keys
}

// arrives tells whether a transaction has moved a row to a key.
func (m *Moves) arrives(by objectstore.Hash, key []byte) bool {
	return slices.ContainsFunc(m.to[string(key)], func(move Move) bool { return move.By == by })
}

// inverseOf returns the moves of a revert of some transactions: each row goes in one move from its last key to its first.
func (m *Moves) inverseOf(reverted []objectstore.Hash) (inverse []Move) {
	var undone []Move
	for _, id := range reverted {
		undone = append(undone, m.byTransaction[id]...)
	}

	isUndone := func(move Move) bool { return slices.Contains(reverted, move.By) }
	for _, move := range undone {
		first := m.FirstKey(move.To, move.Order+1, isUndone)
		movesAgain := slices.ContainsFunc(m.from[string(move.To)], func(next Move) bool { return next.Order > move.Order && isUndone(next) })
		if !movesAgain && !slices.Equal(first, move.To) {
			inverse = append(inverse, Move{From: move.To, To: first})
		}
	}
	return inverse
}
