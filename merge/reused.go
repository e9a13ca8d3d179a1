package merge

import (
	"fmt"
	"hash/crc32"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A key can name another row on the target than it did for the sender of a call, because the target has inserted a row with
// this key which the sender has not seen. This file finds such rows.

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
	o, err := g.origin(b.id)
	if err != nil {
		return c, err
	}
	if c.existed = !o.missing[key]; len(o.inserted[key]) > 0 {
		c.inserted = &o.inserted[key][0]
	}
	return c, nil
}

// reusedKey names a row that a call has found by a number among its arguments, although the row that had this number for the
// sender is deleted and the number was generated again. It returns "" if there is none. The calls of basis are the sender's own.
func (g *Guard) reusedKey(c *checkedCall, refers map[string]bool) (string, error) {
	for _, key := range slices.Sorted(maps.Keys(refers)) {
		table, cells, err := tablerow.SplitKey([]byte(key))
		if err != nil {
			return "", err
		}
		if !refers[key] || !slices.ContainsFunc(cells, func(cell any) bool { return tablerow.IsNumber(cell) && hasValue(c.Arguments(), cell) }) {
			continue
		}
		if g.restater.HasBroughtRow(key) { // it is the sender's own row, which a choice has kept
			continue
		}
		u, err := g.unseen(c.from, key)
		if err != nil {
			return "", err
		}
		if u.inserted == nil || slices.ContainsFunc(c.basis.Rows, func(r sqlcontract.NewRow) bool { return r.By == u.inserted.row.By }) {
			continue
		}
		if !u.existed && !g.senderInserted(c, table, key) {
			continue
		}
		generated, err := g.generatesAgain(c, *u.inserted)
		if err == nil && !generated && g.isReused != nil {
			c.reusesChosenKey, err = g.isReused(c.Header(), c.from.block, []byte(key))
		}
		if err != nil {
			return "", err
		}
		if generated || c.reusesChosenKey {
			return fmt.Sprintf("it refers to the row of %s with the key %s, but here that row was deleted, and call %s has given the key to a new row",
				table, tablerow.KeyText(cells), u.inserted.row.By.Short()), nil
		}
	}
	return "", nil
}

// generatesAgain is generatedNumber, but false for row changes that only bring back the row which the sender of a call knew. An editor's revert
// or restore is signed in that way.
func (g *Guard) generatesAgain(c *checkedCall, in insertion) (bool, error) {
	generated, err := generatedNumber(c.versions, in, c.Arguments())
	if err != nil || !generated {
		return false, err
	}
	h, err := sqlcontract.DecodeHeader(in.call.Data)
	if err != nil || !h.HasRowChanges() {
		return true, err
	}

	changes, err := g.targetChanges(c.from, string(in.row.Key))
	insertsAnother := func(b blockChange) bool { return b.inserted != nil && b.inserted.row.By != in.row.By }
	if err != nil || slices.ContainsFunc(changes, insertsAnother) {
		return true, history.Lacking(err)
	}
	deletion, err := g.rowHistory().LastWrite(g.past.Target, in.row.Key, func(w lineage.Write) bool { return len(w.New) == 0 })
	if deletion == nil || err != nil {
		return true, err
	}
	if crc32.ChecksumIEEE(deletion.Old) == in.row.Value {
		return false, nil
	}
	deleted, err := g.past.reader().RewrittenAt(g.past.Target, in.row.Key, deletion.Old)
	return crc32.ChecksumIEEE(deleted) != in.row.Value, err
}

// senderInserted tells whether an earlier call of a basis has inserted a row on the target with the key that the sender knows.
// Guard.moved has read the effects of these calls.
func (g *Guard) senderInserted(c *checkedCall, table, key string) bool {
	return slices.ContainsFunc(c.basis.Rows, func(r sqlcontract.NewRow) bool {
		inserted := g.effects[r.By][table].inserted
		return string(r.Key) == key && len(inserted) == r.Count && string(inserted[r.Index]) == key
	})
}
