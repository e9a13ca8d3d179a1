package plainmerge

import (
	"bytes"
	"errors"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A merge can move our tag 1 to the number 2, and put their tag under 1. As a change of rows, that looks like an edit of tag 1. A third
// branch that has used tag 1 must learn where it has gone. This file collects the rows of ours that leave their keys, so that the signer
// can record them.

// departures has the rows of ours that the result does not have under their keys.
type departures struct {
	gone    []prolly.Edit     // the deleted and the renumbered rows
	movedTo map[string][]byte // the state keys of all rows that stay under other ones, by their old keys

	reusesKey  bool // another row has the number of one that is gone
	renumbers  bool // a row has got another number
	hasGuesses bool // the change of a key was inferred from values
}

// mayMoveOurs tells whether an earlier merge on a side may have given a row of ours another key. The merge must then look for that row even
// if ours has not used it.
func (m *merger) mayMoveOurs(t *table, side int) bool {
	return side == theirs && m.HasCopies && !t.hasNoKey()
}

// noteDepartures notes the rows of ours that are deleted, or get another key.
func (m *merger) noteDepartures(t *table) error {
	isNumbered := t.numberSlot() == 0
	for _, e := range t.entries {
		earlier := t.numbers[ours][e.number]
		if isNumbered && e.stays && earlier != nil && earlier != e {
			m.reusesKey = true
		}
		if e.rows[ours] == nil {
			continue
		}

		key, err := t.stateKey(e.rows[ours])
		if err != nil {
			return err
		}
		if err := m.noteNewKey(t, e, key); err != nil {
			return err
		}
		isRenumbered := isNumbered && numberOf(e.rows[ours]) != e.number
		if e.stays && !isRenumbered {
			continue
		}

		value, isThere, err := m.Ours.Rows.Get(key)
		if err != nil {
			return err
		}
		if isThere {
			m.gone = append(m.gone, prolly.Edit{Key: key, Value: value})
			m.renumbers = m.renumbers || e.stays
		}
	}
	return nil
}

// noteNewKey notes the state key of a merged row, if ours has it under another one.
func (m *merger) noteNewKey(t *table, e *entry, key []byte) error {
	if e.merged == nil {
		return nil
	}
	newKey, err := t.stateKey(e.merged)
	if err != nil {
		return err
	}
	if !bytes.Equal(key, newKey) {
		m.movedTo[string(key)] = newKey
		m.hasGuesses = m.hasGuesses || e.keyFrom != base && !e.isMoveRecorded
	}
	return nil
}

// takeTheirs returns their version as the result, because ours is unchanged. An earlier merge on their side may have renumbered our rows,
// and only merging finds these.
func (m *merger) takeTheirs() (Result, error) {
	taken := Result{Version: m.Theirs.Version}
	if !m.HasCopies {
		return taken, nil
	}
	merged, err := m.merge()
	lacksHistory := errors.Is(err, wire.ErrErased) || errors.Is(err, objectstore.ErrNotFound) // the result is right without it
	if err != nil && !lacksHistory {
		return Result{}, err
	}
	if !merged.renumbers {
		return taken, nil
	}

	isSame, err := merged.Equal(taken.Version)
	if err != nil {
		return Result{}, err
	}
	if isSame {
		taken.departures, taken.FollowsRows = merged.departures, true
	}
	return taken, nil
}

// RenumbersOurs tells whether the result has a row of ours under another number.
func (r Result) RenumbersOurs() bool { return r.renumbers }

// ClaimOfMoves returns the claim for the one transaction that leads from a version with our keys to the result. It is nil unless the result
// renumbers rows of ours, and a claim can say so.
func (r Result) ClaimOfMoves(from plaindb.Version, step plaindb.Step) (claims.Rows, error) {
	changesSchema := step.Source != ""
	if !r.renumbers || r.hasGuesses || changesSchema {
		return nil, nil
	}
	gone, err := r.goneFrom(from)
	if err != nil {
		return nil, err
	}
	newKeys := maps.Clone(r.movedTo)
	for _, key := range gone {
		newKeys[string(key)] = r.movedTo[string(key)] // nil for a deleted row
	}

	changes, err := rowset.Changes(step.Rows)
	if err != nil {
		return nil, err
	}
	return claims.RowsOf(changes, newKeys), nil
}

// WithoutReplaced returns a version without those rows of ours whose keys the result gives to other rows. If there is one, it also leaves
// out the deleted rows, which may refer to it.
func (r Result) WithoutReplaced(v plaindb.Version) (plaindb.Version, error) {
	if !r.reusesKey {
		return v, nil
	}
	gone, err := r.goneFrom(v)
	if err != nil {
		return v, err
	}

	deletions := make([]prolly.Edit, len(gone))
	for i, key := range gone {
		deletions[i].Key = key
	}
	v.Rows, err = v.Rows.Apply(deletions)
	return v, err
}

// goneFrom returns the keys of the deleted and renumbered rows that a version still has as ours does, in their order.
func (r Result) goneFrom(v plaindb.Version) (keys [][]byte, err error) {
	for _, old := range r.gone {
		value, _, err := v.Rows.Get(old.Key)
		if err != nil {
			return nil, err
		}
		if bytes.Equal(value, old.Value) {
			keys = append(keys, old.Key)
		}
	}
	slices.SortFunc(keys, bytes.Compare)
	return keys, nil
}
