package plainmerge

import (
	"bytes"
	"errors"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/infer"
)

// This file follows rows of the base through the commits of a side, from key to key. If the side has got the base by a merge, its earlier
// commits may have used the same keys for rows of its own.

// keyTrails has the keys that some rows of the base have reached so far.
type keyTrails struct {
	origins    map[string]string // the keys in the base, by the present ones
	last       map[string]string // by the key in the base, for each row that a commit has removed
	isRecorded map[string]bool   // by the key in the base: no step was a guess
	hadOwnRow  map[string]bool   // the side has inserted a row of its own under the key, and no merge has replaced it yet
}

// followKeys follows some keys of the base through the commits of a side. It returns the last key of each row that one of them has removed.
func (m *merger) followKeys(t *table, side int, keys []string) (last map[string]string, isRecorded map[string]bool, err error) {
	commits, err := m.histories[side].Commits()
	if err != nil {
		return nil, nil, err
	}
	trails := keyTrails{origins: map[string]string{}, last: map[string]string{}, isRecorded: map[string]bool{}, hadOwnRow: map[string]bool{}}
	for _, key := range keys {
		trails.origins[key] = key
	}

	for i := range commits {
		c := &commits[i]
		old, new, err := t.rowsChangedBy(side, c)
		if errors.Is(err, wire.ErrErased) { // nobody can compare an erased row
			continue
		}
		if err != nil {
			return nil, nil, err
		}

		removed := t.keysRemovedBy(side, c, old, new)
		trails.follow(c, removed)
		for end, r := range new {
			key := t.keyID(r)
			if _, isVacated := removed[key]; isVacated || old[end] == nil {
				trails.noteInsertion(c, key)
			}
		}
	}
	return trails.last, trails.isRecorded, nil
}

// follow moves the rows whose keys a commit has removed.
func (k keyTrails) follow(c *Commit, removed map[string]string) {
	arrived := map[string]string{} // a row may take the key that another one leaves
	for from, to := range removed {
		origin, isFollowed := k.origins[from]
		if !isFollowed {
			continue
		}
		_, hasMovedBefore := k.last[origin]
		k.isRecorded[origin] = c.Moves != nil && to != from && (!hasMovedBefore || k.isRecorded[origin])
		delete(k.origins, from)
		arrived[to], k.last[origin] = origin, to
	}
	maps.Copy(k.origins, arrived)
}

// noteInsertion starts the trail of a key again if a merge brings the row of the base only now.
func (k keyTrails) noteInsertion(c *Commit, key string) {
	last, hasLeft := k.last[key]
	isByMerge := c.IsCopy || c.IsInBase
	switch {
	case !isByMerge && !hasLeft && k.origins[key] == key:
		k.hadOwnRow[key] = true
	case isByMerge && k.hadOwnRow[key]:
		if hasLeft && k.origins[last] == key {
			delete(k.origins, last)
		}
		delete(k.last, key)
		delete(k.isRecorded, key)
		delete(k.hadOwnRow, key)
		k.origins[key] = key
	}
}

// keysRemovedBy returns the new key for each one that a commit has removed. A deleted row keeps its key, under which it may come back.
func (t *table) keysRemovedBy(side int, c *Commit, old, new map[string]row) map[string]string {
	onlyIn := func(rows, others map[string]row) (list []infer.Row) {
		for _, end := range slices.Sorted(maps.Keys(rows)) {
			if others[end] == nil {
				list = append(list, t.evidence(rows[end]))
			}
		}
		return list
	}

	removed, keys := onlyIn(old, new), map[string]string{}
	for _, r := range removed {
		keys[r.Key] = r.Key
	}
	if c.Moves != nil && len(new) > 0 {
		prefix := t.formIn(side, c.After).Prefix
		for end, r := range old {
			newEnd, hasMoved := bytes.CutPrefix(c.Moves[string(prefix)+end], prefix)
			if moved := new[string(newEnd)]; hasMoved && moved != nil {
				keys[t.keyID(r)] = t.keyID(moved)
			}
		}
		return keys
	}

	for _, change := range infer.KeyChanges(removed, onlyIn(new, old)) {
		if change.Evidence != infer.Unknown {
			keys[change.From[0]] = change.To[0]
		}
	}
	return keys
}
