package keyrange

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A sequence of PostgreSQL that generates the keys of no identity column is a table, whose one row has the position of the first
// writer. The other writers count in their cursors, and never write that row. So it cannot conflict in a merge.

// ahead is the number of keys that such a cursor takes at once. It has to be saved only once for all of them.
const ahead = 32

// hasTable reports whether a sequence is a table.
func hasTable(s sqlcontract.Sequence) bool { return s.Column == "" }

// IsFirst reports whether a writer takes its keys from the first writer's part. In a table's sequence, all writers do if it is too
// short to have other parts.
func (c *Cursors) IsFirst(w Writer, s sqlcontract.Sequence) (bool, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.isFirst(w, s)
}

func (c *Cursors) isFirst(w Writer, s sqlcontract.Sequence) (bool, error) {
	first, _, _ := parts(s)
	makesBlocks := w.Produces || w.Validates
	if hasTable(s) && (first > s.Max || makesBlocks && w.Branch == w.Main) {
		return true, nil
	}
	if !makesBlocks {
		return false, nil
	}

	at, err := c.find(w, s)
	if err != nil {
		return false, err
	}
	if !hasTable(s) || !at.Created {
		return at.Created && w.Produces, nil
	}
	merged, err := c.isOnMain(w, s)
	return !merged, err
}

// isOnMain reports whether main has a sequence. From then on main continues its row, and the branch that created it does not.
func (c *Cursors) isOnMain(w Writer, s sqlcontract.Sequence) (bool, error) {
	if w.Main.IsZero() {
		return false, nil
	}
	state, err := c.ledger.HeadState(w.Main)
	if err != nil {
		return false, err
	}
	contract, err := c.ledger.Engine().ContractAt(state, s.Contract)
	if fault.Is(err, fault.NotDeployed) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return contract != nil && s.In(contract), nil
}

// nextInTable returns the next key of a cursor in a table's sequence, or 0 if it has no range there.
func (at *cursor) nextInTable(s sqlcontract.Sequence) int64 {
	first, _, _ := parts(s)
	next := at.Other - at.spare
	if next <= first || next > s.Max {
		return 0
	}
	return next
}

// takeFromTable is Reserve for one key of a table's sequence. It returns 0 if it finds no free key.
func (c *Cursors) takeFromTable(w Writer, s sqlcontract.Sequence) (int64, error) {
	at, err := c.find(w, s)
	if err != nil {
		return 0, err
	}
	if first, _, _ := parts(s); first > s.Max {
		return 0, nil
	}

	if at.nextInTable(s) == 0 {
		start, err := c.startAbove(w, s, 0)
		if err != nil || start == 0 {
			return 0, err
		}
		at.Other, at.spare = start, 0
	}
	key := at.nextInTable(s)
	if at.spare == 0 {
		at.Other, at.spare = at.Other+ahead, ahead
		c.unsaved[indexKey(w.Branch, s.Name)] = at
	}
	at.spare--
	return key, nil
}

// moveTablePast is MovePast for a table's sequence. It only proposes a key to the first writer, whose position is in the row.
func (c *Cursors) moveTablePast(w Writer, s sqlcontract.Sequence, key int64) (next int64, ok bool, err error) {
	isFirst, err := c.isFirst(w, s)
	if err != nil {
		return 0, false, err
	}
	if isFirst {
		next, err = c.startAfter(w, s, key)
		return next, err == nil, err
	}

	at, err := c.find(w, s)
	if err != nil {
		return 0, false, err
	}
	if own := at.nextInTable(s); own > key {
		return own, true, nil
	}
	next, err = c.startAbove(w, s, key)
	if err != nil {
		return 0, false, err
	}
	next = max(next, key+1) // the sequence may be nearly used up
	at.Other, at.spare = next, 0
	c.unsaved[indexKey(w.Branch, s.Name)] = at
	return next, true, nil
}

// positionInTable is Position for a table's sequence. It is Called only if the writer has a range of its own.
func (c *Cursors) positionInTable(w Writer, s sqlcontract.Sequence) (Setting, error) {
	key := indexKey(w.Branch, s.Name)
	at := c.cursors[key]
	if at == nil {
		stored, err := c.positionAt(key)
		if err != nil {
			return Setting{}, err
		}
		at = &cursor{position: stored}
	}
	next := at.nextInTable(s)
	return Setting{Next: max(next, s.Start), Called: next != 0}, nil
}
