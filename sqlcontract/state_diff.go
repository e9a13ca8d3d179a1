package sqlcontract

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

// historyStore is a store that knows the blocks of its states, see states.Store. Only queries use it.
type historyStore interface {
	HasState(root objectstore.Hash) (bool, error)
	ChangesTo(roots [2]objectstore.Hash, prefixes [][]byte, maxBytes int, fn func(side int, c RowChange) error) (bool, error)
}

// hasState reports whether the map of a state can be read without computing it again.
func (e *Engine) hasState(root objectstore.Hash) (bool, error) {
	if store, knows := e.indexes.(historyStore); knows {
		return store.HasState(root)
	}
	return true, nil
}

// Limits of the search for the rows in which two states differ.
const (
	// fewDifferences is how many are looked for in the state maps first. Each may cost two leaves, where a change list has just the row.
	fewDifferences = 64
	// listBytesPerRow is how many bytes of change lists take as long to read as one row of two state maps.
	listBytesPerRow = 1200
	// replayBytes is how many bytes of change lists are worth reading if a state map would have to be computed.
	replayBytes = 64 << 20
	// maxDiffBytes limits the memory of the result.
	maxDiffBytes = 64 << 20
	// spareBytes is the memory of the result up to which it also takes the changes that only later queries may need.
	spareBytes = maxUnwrittenBytes / 2
	// changeBytes is the memory of a change without its key and values.
	changeBytes = 96
)

var errFar = errors.New("the states differ in too many rows")

// A stateDiff finds the rows with some prefixes in which two states differ.
type stateDiff struct {
	ctx      context.Context
	engine   *Engine
	from, to objectstore.Hash
	prefixes [][]byte
	rows     int // about how many rows have the prefixes
	maxRows  int // of the result
	// omits reports whether the result can do without a change. It is asked once the result has spareBytes, and may be nil.
	omits func(RowChange) bool

	found   []RowChange
	bytes   int // of found
	omitted int // these changes count as rows of the result
}

// find returns the rows in the order of their keys, or fails with errFar. It reads the state maps or the change lists of the blocks
// between the states, whichever is cheaper.
func (d *stateDiff) find() ([]RowChange, error) {
	hasFrom, err := d.engine.hasState(d.from)
	if err != nil {
		return nil, err
	}
	hasTo, err := d.engine.hasState(d.to)
	if err != nil {
		return nil, err
	}

	listBytes := d.rows * listBytesPerRow
	if hasFrom && hasTo {
		if err := d.compareMaps(fewDifferences); !errors.Is(err, errFar) {
			return d.found, err
		}
	} else {
		listBytes += replayBytes
	}

	isComplete, err := d.readChangeLists(listBytes)
	if err == nil && !isComplete {
		err = d.compareMaps(d.maxRows)
	}
	return d.found, err
}

// add adds a copy of a change, so that the result keeps no node or list in memory.
func (d *stateDiff) add(c RowChange, maxRows int) error {
	if len(d.found)+d.omitted >= maxRows {
		return errFar
	}
	if d.bytes > spareBytes && d.omits != nil && d.omits(c) {
		d.omitted++
		return d.ctx.Err()
	}

	d.bytes += changeBytes + len(c.Key) + len(c.Old) + len(c.New)
	if d.bytes > maxDiffBytes {
		return errFar
	}
	d.found = append(d.found, RowChange{Key: bytes.Clone(c.Key), Old: bytes.Clone(c.Old), New: bytes.Clone(c.New)})
	return d.ctx.Err()
}

func (d *stateDiff) compareMaps(maxRows int) error {
	d.found, d.bytes, d.omitted = nil, 0, 0
	from, to := prolly.Load(d.engine.nodes, d.from), prolly.Load(d.engine.nodes, d.to)
	for _, prefix := range d.prefixes {
		err := prolly.Diff(from, to, prefix, wire.KeyPrefixEnd(prefix), func(key, old, new []byte) error {
			return d.add(RowChange{Key: key, Old: old, New: new}, maxRows)
		})
		if err != nil {
			return err
		}
	}
	slices.SortFunc(d.found, inKeyOrder)
	return nil
}

// readChangeLists follows each changed row from the last common block to both states. It reports false if it cannot.
func (d *stateDiff) readChangeLists(maxBytes int) (bool, error) {
	store, knows := d.engine.indexes.(historyStore)
	if !knows {
		return false, nil
	}

	d.found, d.bytes, d.omitted = nil, 0, 0
	places := map[string]int{}
	isComplete, err := store.ChangesTo([2]objectstore.Hash{d.from, d.to}, d.prefixes, maxBytes, func(side int, c RowChange) error {
		i, isKnown := places[string(c.Key)]
		if !isKnown {
			if side == 0 {
				c.Old, c.New = c.New, c.Old
			}
			place := len(d.found)
			err := d.add(c, d.maxRows)
			if len(d.found) > place {
				places[string(c.Key)] = place
			}
			return err
		}

		value := &d.found[i].New
		if side == 0 {
			value = &d.found[i].Old
		}
		d.bytes += len(c.New) - len(*value)
		*value = bytes.Clone(c.New)
		return d.ctx.Err()
	})
	if !isComplete || err != nil {
		return false, err
	}

	d.found = slices.DeleteFunc(d.found, RowChange.idle)
	slices.SortFunc(d.found, inKeyOrder)
	return true, nil
}
