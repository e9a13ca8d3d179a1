package merge

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A three-way merge needs one common ancestor, but two branches that have each merged the other can have several merge bases. This file
// joins them into one, as Git's recursive merge does. A cell that two of the bases have both changed is unknown in the result, and so is an
// erased value. Such a cell needs a rule or a choice. Read joiner.join first.

// A base is the common ancestor of a three-way merge: the state of the first merge base,
// and the rows in which the join of all merge bases differs from it.
type base struct {
	*prolly.Map
	over   map[string]baseRow                      // the rows that replace those of the Map, by state key
	erased func(id objectstore.Hash) (bool, error) // see Past.Erased
}

// isErased tells whether the directory erases the value of a row.
func (b base) isErased(key, value []byte) (bool, error) {
	if b.erased == nil || len(value) == 0 {
		return false, nil
	}
	return b.erased(sqlcontract.ValueID(key, value))
}

// has tells whether the join differs from the first merge base in a row.
func (b base) has(key []byte) bool { _, ok := b.over[string(key)]; return ok }

// row returns the known part of a row in the base. stored is the row in the first merge base.
func (b base) row(key, stored []byte, l *layout) (baseRow, error) {
	if r, ok := b.over[string(key)]; ok {
		return r, nil
	}
	if erased, err := b.isErased(key, stored); err != nil {
		return baseRow{}, err
	} else if erased {
		return baseRow{cells: make([]any, len(l.Values)), unknown: slices.Repeat([]bool{true}, len(l.Values))}, nil
	}
	cells, err := l.RowIn(b.Map, stored)
	return baseRow{cells: cells}, err
}

func (b base) get(key []byte, l *layout) (baseRow, error) {
	if r, ok := b.over[string(key)]; ok {
		return r, nil
	}
	stored, err := b.stored(key)
	if err != nil {
		return baseRow{}, err
	}
	return b.row(key, stored, l)
}

// stored returns the value of a row in the first merge base, or the mark of an erased one.
func (b base) stored(key []byte) ([]byte, error) {
	value, _, err := b.Get(key)
	if errors.Is(err, wire.ErrErased) {
		hash, _, err := b.Hash(key)
		return wire.Erased(hash), err
	}
	return value, err
}

// maxJoins bounds the work on histories with many criss-cross merges.
const maxJoins = 256

// joiner joins several merge bases into one, as Git's recursive merge does.
type joiner struct {
	erased func(id objectstore.Hash) (bool, error)
	state  func(block objectstore.Hash) (*prolly.Map, error)
	bases  func(a, b objectstore.Hash) ([]objectstore.Hash, error)
	table  func(key []byte) (*layout, error) // nil: the table is not merged by cell
	done   map[string]base
}

// join gives the base for merge bases in order of block id. Without merge bases it is the
// empty state.
func (j *joiner) join(ids []objectstore.Hash) (base, error) {
	name := fmt.Sprint(ids)
	if b, ok := j.done[name]; ok {
		return b, nil
	}
	if len(j.done) >= maxJoins {
		return base{}, errors.New("the two branches were merged into each other too often for a consistent merge")
	}
	if len(ids) == 0 {
		return base{}, errors.New("the two branches have no common block")
	}
	first, err := j.state(ids[0])
	if err != nil {
		return base{}, err
	}
	joined := base{Map: first, erased: j.erased}
	for i, id := range ids[1:] {
		if joined, err = j.add(joined, ids[:i+1], id); err != nil {
			return base{}, err
		}
	}
	if j.done == nil {
		j.done = map[string]base{}
	}
	j.done[name] = joined
	return joined, nil
}

// add joins one more merge base to the join of members.
func (j *joiner) add(joined base, members []objectstore.Hash, id objectstore.Hash) (base, error) {
	ids, err := history.CommonBases(j.bases, members, id)
	if err != nil {
		return base{}, err
	}
	olderBase, err := j.join(ids)
	if err != nil {
		return base{}, err
	}
	next, err := j.state(id)
	if err != nil {
		return base{}, err
	}
	keys := map[string]bool{}
	note := func(key, _, _ []byte) error { keys[string(key)] = true; return nil }
	if err := errors.Join(prolly.Diff(olderBase.Map, joined.Map, nil, nil, note), prolly.Diff(olderBase.Map, next, nil, nil, note)); err != nil {
		return base{}, err
	}
	for key := range olderBase.over {
		keys[key] = true
	}

	over := maps.Clone(joined.over)
	if over == nil {
		over = map[string]baseRow{}
	}
	for key := range keys {
		l, err := j.table([]byte(key))
		if err != nil {
			return base{}, err
		}
		if l == nil {
			continue
		}
		olderRow, err := olderBase.get([]byte(key), l)
		if err != nil {
			return base{}, err
		}
		joinedRow, err := joined.get([]byte(key), l)
		if err != nil {
			return base{}, err
		}
		nextRow, err := base{Map: next, erased: j.erased}.get([]byte(key), l)
		if err != nil {
			return base{}, err
		}
		over[key] = joinBases(olderRow, joinedRow, nextRow)
	}
	return base{joined.Map, over, j.erased}, nil
}

// A baseRow is a row of the merge base. With several merge bases (criss-cross) a part of it
// may be unknown.
type baseRow struct {
	cells   []any  // nil: the row does not exist
	unknown []bool // by cell; nil: all are known
	lost    bool   // not even known whether the row existed
}

func (b baseRow) known(i int) bool { return !b.lost && (b.unknown == nil || !b.unknown[i]) }

// sure tells whether the whole row is known.
func (b baseRow) sure() bool { return !b.lost && !slices.Contains(b.unknown, true) }

// joinBases merges a row of two merge bases over their own base. It takes a change of one of them.
// A cell that both changed is unknown.
func joinBases(base, a, b baseRow) baseRow {
	switch {
	case base.sure() && a.sure() && tablerow.Same(base.cells, a.cells):
		return b
	case base.sure() && b.sure() && tablerow.Same(base.cells, b.cells):
		return a
	case base.lost || a.lost || b.lost, (a.cells == nil) != (b.cells == nil), a.cells == nil:
		return baseRow{lost: true}
	}
	j := baseRow{cells: make([]any, len(a.cells)), unknown: make([]bool, len(a.cells))}
	for i := range a.cells {
		switch {
		case base.cells == nil || !base.known(i) || !a.known(i) || !b.known(i):
			j.unknown[i] = true
		case sqlcontract.SameCell(base.cells[i], a.cells[i]):
			j.cells[i] = b.cells[i]
		case sqlcontract.SameCell(base.cells[i], b.cells[i]):
			j.cells[i] = a.cells[i]
		default:
			j.unknown[i] = true
		}
	}
	return j
}
