package merge

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
)

// This file tells the guard whether the target has inserted a row that the sender of a call has not seen, and whether the key had a row
// before. If so, customer 7 may be somebody else here than for the sender. Guard.unseen looks at the session, and then at the backlog or
// the stored blocks.

// A viewpoint says which blocks of the target the sender of a call had seen.
type viewpoint struct {
	block  objectstore.Hash // the block of a replayed call: its ancestors were seen
	number branch.Number    // for a waiting call: the target's blocks up to this number were seen; 0 if that is unknown
}

// unseenChanges is what the target has done to a row without the knowledge of a call's sender.
type unseenChanges struct {
	existed  bool       // the row existed before these changes
	inserted *insertion // its last insertion, if any
}

// unseen reads the changes of a numbered row on the target, in the session and before it, that a viewpoint does not include.
// The session must have been indexed. If the row was not inserted, the result may be zero.
func (g *Guard) unseen(from viewpoint, key string) (u unseenChanges, err error) {
	if from == (viewpoint{}) {
		return u, nil
	}
	if _, here := g.inserted[key]; !here && !from.block.IsZero() {
		if may, err := g.targetMayHave(from.block, key); !may || err != nil {
			return u, err
		}
	}
	stored, err := g.unseenInBlocks(from, key)
	if err != nil {
		return u, err
	}
	if stored != nil {
		u = *stored
	} else {
		u.existed = !g.missing[key]
	}
	if in, ok := g.inserted[key]; ok {
		u.inserted = &in
	}
	return u, nil
}

// unseenInBlocks is unseen for the blocks before the session. It returns nil if none of them has changed the row.
func (g *Guard) unseenInBlocks(from viewpoint, key string) (*unseenChanges, error) {
	if g.backlog != nil && from == (viewpoint{number: branch.Number(g.backlog.seen)}) {
		return g.backlog.changesOf(key), nil
	}
	if from.block.IsZero() {
		if top, err := g.past.History.Number(g.past.Target); err != nil || branch.Number(top) <= from.number {
			return nil, err
		}
	}
	changes, err := g.targetChanges(from, key)
	if err != nil {
		return nil, err
	}
	var u *unseenChanges
	for _, c := range changes {
		if seen, err := g.hasSeen(from, c.block); seen || err != nil {
			return u, err
		}
		if u == nil {
			u = &unseenChanges{}
		}
		if u.existed = c.existed; u.inserted == nil {
			u.inserted = c.inserted
		}
	}
	return u, nil
}

func (g *Guard) hasSeen(from viewpoint, b blockAt) (bool, error) {
	if from.block.IsZero() {
		return b.number <= from.number, nil
	}
	return g.past.History.IsAncestor(b.id, from.block)
}

type blockAt struct {
	id     objectstore.Hash
	number branch.Number
}

// blockChange is what one block of the target has done to a row.
type blockChange struct {
	block blockAt
	unseenChanges
}

// targetHistory caches the changes of a row that one viewpoint has not seen.
type targetHistory struct {
	from    viewpoint
	changes []blockChange
}

// targetChanges lists the blocks of the target that changed a row, newest first, at least as far back as from has not seen them.
// Of a run of blocks that only update the row, it keeps the oldest.
func (g *Guard) targetChanges(from viewpoint, key string) ([]blockChange, error) {
	if known, ok := g.histories[key]; ok {
		if covered, err := g.includes(from, known.from); covered || err != nil {
			return known.changes, err
		}
	}
	if g.blocks.Stored != nil {
		if err := g.blocks.Stored(); err != nil {
			return nil, err
		}
	}
	var changes []blockChange
	err := g.past.History.ChangedAfter(g.blocks.Scan, g.past.Target, []byte(key), from.number, func(b branch.Block) (bool, error) {
		at := blockAt{b.ID, b.Number}
		if seen, err := g.hasSeen(from, at); seen || err != nil {
			return false, err
		}
		c, err := g.changeIn(at, key)
		if n := len(changes); n > 0 && changes[n-1].inserted == nil && c.inserted == nil {
			changes = changes[:n-1]
		}
		changes = append(changes, c)
		return true, err
	})
	if err != nil {
		return nil, err
	}
	g.histories[key] = targetHistory{from, changes}
	return changes, nil
}

// includes tells whether a viewpoint has seen all that an earlier one has.
func (g *Guard) includes(later, earlier viewpoint) (bool, error) {
	if later.block.IsZero() || earlier.block.IsZero() {
		return later.block == earlier.block && later.number >= earlier.number, nil
	}
	return g.past.History.IsAncestor(earlier.block, later.block)
}

func (g *Guard) changeIn(b blockAt, key string) (blockChange, error) {
	c := blockChange{block: b}
	o, err := g.blockInsertions(b.id)
	if err != nil {
		return c, err
	}
	if c.existed = !o.missing[key]; len(o.inserted[key]) > 0 {
		c.inserted = &o.inserted[key][0]
	}
	return c, nil
}
