package keyrange

import (
	"errors"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// These limits count starts, which are one step apart.
const (
	// gap is the least distance between a fresh range and the keys and cursors that are known when it is chosen.
	gap = 50
	// window is the least number of starts above main's keys among which another writer chooses, if that many are left.
	window = 2000
)

// MovePast makes a writer's later keys higher than a key in the range of another writer. That one may go on counting, so the
// cursor moves to a fresh range, unless it is above the key already. ok is false, and nothing changes, if the key is in the first
// writer's part, or if no row of an identity column has it or one just below it.
func (c *Cursors) MovePast(w Writer, s sqlcontract.Sequence, key int64) (next int64, ok bool, err error) {
	first, _, step := parts(s)
	if key <= first || key >= s.Max {
		return 0, false, nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if hasTable(s) {
		return c.moveTablePast(w, s, key)
	}

	_, found, err := c.ledger.Engine().HighestKey(w.State, s, key-step+1, key+1)
	if err != nil || !found {
		return 0, false, err
	}
	at, err := c.load(w, s)
	if err != nil {
		return 0, false, err
	}

	own := at.Other
	if at.isMoved(w, s) || at.Created && w.Produces {
		own = at.First
	}
	if own > key {
		return own, true, nil
	}
	next, err = c.startAfter(w, s, key)
	if err != nil {
		return 0, false, err
	}
	if w.Produces {
		at.First, at.exact = next, false
	} else {
		at.Other = next
	}
	at.last.next = nil
	return next, true, nil
}

// isMoved reports whether setval has taken a producer's cursor beyond the first writer's part.
func (p position) isMoved(w Writer, s sqlcontract.Sequence) bool {
	first, _, _ := parts(s)
	return w.Produces && p.First > first
}

// placeMoved is place for a cursor that isMoved. Its keys only rise, so it jumps over those of other writers. It reports whether it
// has found free keys at First.
func (c *Cursors) placeMoved(at *cursor, w Writer, need sqlcontract.KeyNeed) (bool, error) {
	s := need.Sequence
	_, _, step := parts(s)
	at.First = max(at.First, need.From)
	for range tries {
		if at.First+need.Count-1 > s.Max {
			return false, nil
		}
		end := at.First + max(need.Count, step)
		free, err := c.isFree(w, s, at.First, end)
		if err != nil || free {
			return free, err
		}
		start, err := c.startAfter(w, s, end)
		if err != nil {
			return false, err
		}
		at.First = start
	}
	return false, nil
}

// startAfter returns a start shortly above a key, so that many more such moves have room. If no start is left, it returns an
// unreserved key, because no writer counts there, or the middle of what remains of a table's sequence.
func (c *Cursors) startAfter(w Writer, s sqlcontract.Sequence, key int64) (int64, error) {
	_, unreserved, step := parts(s)
	others, err := c.otherCursors(w, s)
	if err != nil {
		return 0, err
	}
	n, err := c.draw(w)
	if err != nil {
		return 0, err
	}

	start := key + (gap+int64(n%gap))*step
	for _, other := range others {
		if isNear(start, other, step) {
			start = other + gap*step
		}
	}
	start += step - start%step + 1
	switch {
	case start < unreserved:
		return start, nil
	case hasTable(s):
		return key + (s.Max-key)/2 + 1, nil
	}
	return max(unreserved, key) + 1, nil
}

func isNear(a, b, step int64) bool { return max(a-b, b-a) < gap*step }

// startAbove returns a random start that is near no other cursor of this replica. If floor is beyond the first writer's part, the
// start is in the lowest eighth of the keys above it. It returns 0 if no start is left.
func (c *Cursors) startAbove(w Writer, s sqlcontract.Sequence, floor int64) (start int64, err error) {
	low, unreserved, step := parts(s)
	count := (unreserved - low) / step
	if floor > low {
		low = floor - floor%step + gap*step
		left := (unreserved - low) / step
		count = min(left, max(left/8, window))
	}
	if count < 1 {
		return 0, nil
	}

	others, err := c.otherCursors(w, s)
	if err != nil {
		return 0, err
	}
	for range tries {
		n, err := c.draw(w)
		if err != nil {
			return 0, err
		}
		start = low + int64(n%uint64(count))*step + 1
		if !slices.ContainsFunc(others, func(other int64) bool { return isNear(start, other, step) }) {
			break
		}
	}
	return start, nil
}

// otherCursors returns the positions of the other branches of this replica in a sequence, in ascending order.
func (c *Cursors) otherCursors(w Writer, s sqlcontract.Sequence) ([]int64, error) {
	own := indexKey(w.Branch, s.Name)
	name := own[len(indexPrefix)+len(w.Branch):]
	isOther := func(key string) bool {
		return key != own && len(key) == len(own) && strings.HasSuffix(key, name)
	}

	var list []int64
	for key, at := range c.cursors {
		if isOther(key) {
			list = append(list, at.First, at.Other)
		}
	}
	err := c.ledger.Store().ScanIndex([]byte(indexPrefix), func(key, value []byte) error {
		if !isOther(string(key)) {
			return nil
		}
		var stored position
		if err := wire.Unmarshal(value, &stored); err != nil {
			return err
		}
		list = append(list, stored.First, stored.Other)
		return nil
	})
	slices.Sort(list)
	return list, err
}

// movedMain returns the next key of main if setval has moved it to a fresh range on this replica, and otherwise 0. Whoever has asked
// for rising keys there also wants them from the branches. It also returns 0 if too few starts are left above that key.
func (c *Cursors) movedMain(w Writer, s sqlcontract.Sequence) (int64, error) {
	if w.Branch == w.Main {
		return 0, nil
	}
	main, err := c.positionAt(indexKey(w.Main, s.Name))
	if err != nil {
		return 0, err
	}
	first, unreserved, step := parts(s)
	if main.First <= first || main.First > unreserved-window*step {
		return 0, nil
	}
	return main.First, nil
}

// positionAt returns the position of a cursor without creating one. It is zero if there is none.
func (c *Cursors) positionAt(key string) (stored position, err error) {
	if at := c.cursors[key]; at != nil {
		return at.position, nil
	}
	data, err := c.ledger.Store().Index([]byte(key))
	if _, deleted := c.unsaved[key]; deleted || errors.Is(err, objectstore.ErrNotFound) {
		return stored, nil
	}
	if err != nil {
		return stored, err
	}
	err = wire.Unmarshal(data, &stored)
	return stored, err
}
