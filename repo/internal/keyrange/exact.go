package keyrange

import "github.com/aergo-git/aergo-git/sqlcontract"

// exactness makes the first writer's cursor count as a sequence of PostgreSQL does: it passes no stored key, and gets none back. It is kept only in memory
// and for one producer, because after a crash or a failover the cursor may be behind the rows.
type exactness struct {
	exact      bool
	epoch      uint64 // of the writer that has set the cursor
	undeployed bool   // an open transaction creates the sequence
	chosen     int64  // the Next of a Setting that is not Called
}

// Setting is a position of the first writer.
type Setting struct {
	Next   int64
	Called bool // the key before Next counts as given out
}

func (e exactness) isExact(w Writer) bool { return e.exact && e.epoch == w.Epoch }

// Set chooses the next key of the first writer. Any other writer keeps its own part of the keys, and ok is false. creates says that an open transaction of
// the writer creates the sequence.
func (c *Cursors) Set(w Writer, s sqlcontract.Sequence, to Setting, creates bool) (undo func(), ok bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	at, err := c.load(w, s)
	if err != nil || !w.Produces || !at.Created && !creates {
		return nil, false, err
	}
	key, before := indexKey(w.Branch, s.Name), cursor{position: at.position, exactness: at.exactness}
	*at = cursor{position: position{Created: true, First: to.Next}, exactness: exactness{exact: true, epoch: w.Epoch, undeployed: creates || at.undeployed}}
	if !to.Called {
		at.chosen = to.Next
	}
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.cursors[key], c.unsaved[key] = &before, &before
	}, true, nil
}

// Position returns the next key as the first writer, and whether that holds whatever keys the rows have.
func (c *Cursors) Position(w Writer, s sqlcontract.Sequence) (now Setting, exact bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if hasTable(s) {
		now, err = c.positionInTable(w, s)
		return now, true, err
	}
	at, err := c.load(w, s)
	if err != nil {
		return now, false, err
	}
	return Setting{at.First, at.First > s.Start && at.First != at.chosen}, at.isExact(w), nil
}
