package plainmerge

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// An earlier merge may have given a row another number on one side. This file finds such rows by the values that the merge has copied.

// pairRenumbered finds the rows of the base to which an earlier merge has given another number on a side. A row that takes the number of a
// later one displaces that too, so it updates isKept.
func (m *merger) pairRenumbered(t *table, side int, p *pairing, isKept map[int64]bool) error {
	isDisplaced, err := m.displacedRows(t, side, p, isKept)
	if err != nil {
		return err
	}
	isGone := func(old row) bool { // while cells refer to a number, a merge gives it to another row in what looks like an edit
		return !isKept[numberOf(old)] || isDisplaced[numberOf(old)] || t.areUnrelated(old, t.storedUnder(numberOf(old))[side])
	}
	if !slices.ContainsFunc(p.removed, isGone) {
		return nil
	}
	copies, err := m.copiesOfRemoved(t, side, p)
	if err != nil {
		return err
	}

	for _, old := range p.removed {
		if !isGone(old) {
			continue
		}
		i := slices.IndexFunc(copies[numberOf(old)], func(new row) bool {
			isVacant := !isKept[numberOf(new)] || isGone(t.storedUnder(numberOf(new))[base]) || len(copies[numberOf(new)]) > 0
			return isVacant && numberOf(new) != numberOf(old) && !p.hasPartner(old, new)
		})
		if i >= 0 {
			new := copies[numberOf(old)][i]
			p.pair(old, new)
			isKept[numberOf(old)], isKept[numberOf(new)] = false, false
			m.FollowsRows = true
		}
	}
	return nil
}

// displacedRows returns the numbers under which a side seems to have edited its row, although a merge has put
// another one there. Two rows can look alike, as when most of their cells are NULL.
func (m *merger) displacedRows(t *table, side int, p *pairing, isKept map[int64]bool) (map[int64]bool, error) {
	hasNewRow := slices.ContainsFunc(p.added, func(new row) bool { return !isKept[numberOf(new)] })
	if !m.HasCopies || !hasNewRow || t.hasNoKey() {
		return nil, nil
	}
	isDisplaced := map[int64]bool{}
	for _, old := range p.removed {
		number := numberOf(old)
		if !isKept[number] {
			continue
		}
		hasReceived, err := m.histories[side].HasReceived(t.keyInBase(old))
		if err != nil {
			return nil, err
		}
		isDisplaced[number] = hasReceived
	}
	return isDisplaced, nil
}

// copiesOfRemoved returns, by the numbers of the removed rows, the added ones to which a merge has given one of their values.
func (m *merger) copiesOfRemoved(t *table, side int, p *pairing) (map[int64][]row, error) {
	restated := map[string][]row{}
	for _, new := range p.added {
		values := m.histories[side].Restated
		if t.forbidsTwin(side, new) { // a merge copies nothing if it joins two equal rows, see joinEqualInserts
			values = m.withAllValues(side)
		}
		ids, err := t.pastContents(side, new, values)
		if err != nil {
			return nil, err
		}
		for _, id := range ids {
			restated[id] = append(restated[id], new)
		}
	}
	if len(restated) == 0 {
		return nil, nil
	}

	copies := map[int64][]row{}
	for _, old := range p.removed {
		ids, err := t.pastContents(base, old, m.histories[side].ValuesInBase)
		if err != nil {
			return nil, err
		}
		ids = slices.Insert(ids, 0, t.contentID(base, old))
		isElsewhere := func(new row) bool { return numberOf(new) != numberOf(old) }
		if i := slices.IndexFunc(ids, func(id string) bool { return slices.ContainsFunc(restated[id], isElsewhere) }); i >= 0 {
			copies[numberOf(old)] = restated[ids[i]]
		}
	}
	return copies, nil
}

// withAllValues returns a function that adds the History.Values of a side to its restated ones.
func (m *merger) withAllValues(side int) func(key []byte) ([][]byte, error) {
	return func(key []byte) ([][]byte, error) {
		restated, err := m.histories[side].Restated(key)
		if err != nil {
			return nil, err
		}
		own, err := m.histories[side].Values(key)
		return slices.Concat(restated, own), err
	}
}

// pastContents returns the contentID of each of the pastRows.
func (t *table) pastContents(version int, r row, values func(key []byte) ([][]byte, error)) ([]string, error) {
	rows, err := t.pastRows(version, r, values)
	return slicesx.Map(rows, func(past row) string { return t.contentID(version, past) }), err
}

// pastRows returns each value that a history has for a row of a version. A value does not say for which name and layout of the table it was
// written, so it tries those of the version and of the base, in each combination.
func (t *table) pastRows(version int, r row, values func(key []byte) ([][]byte, error)) (rows []row, err error) {
	own, was := t.in[version], t.in[base]
	prefixes, layouts := [][]byte{own.Prefix}, []form{own}
	if !bytes.Equal(own.Prefix, was.Prefix) {
		prefixes = append(prefixes, was.Prefix)
	}
	if len(prefixes) > 1 || !slices.Equal(own.slots, was.slots) {
		layouts = append(layouts, was)
	}

	end, err := wire.AppendKey(nil, r[:len(t.Key)]...)
	if err != nil {
		return nil, err
	}
	var written [][]byte
	for _, prefix := range prefixes {
		list, err := values(slices.Concat(prefix, end))
		if err != nil {
			return nil, err
		}
		written = append(written, list...)
	}

	for _, value := range written {
		for _, f := range layouts {
			if past, err := t.decode(f, end, value); err == nil { // otherwise it was written for another layout
				rows = append(rows, past)
			}
		}
	}
	return rows, nil
}
