package merge

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A statement may find the row that its author has just inserted by max(id). But each branch generates keys in a range of its own, so on the
// target that can be somebody else's row. This file finds such replays.

// A link is a foreign key of a new row.
type link struct {
	child  *sqlcontract.Table
	parent string // its state key
}

// givesOtherParent tells whether a row that the author has inserted loses its new children in the replay, and another row gets some instead.
func (c *statementJudge) givesOtherParent(s *sqlcontract.Session) (bool, error) {
	if !c.text.HasSource() || c.step.unit.migrates() {
		return false, nil
	}
	changes, err := c.changesOnSource(c.step)
	if err != nil {
		return false, err
	}
	there, err := linksOf(s, changes)
	if err != nil {
		return false, err
	}
	here, err := linksOf(s, c.here)
	if err != nil {
		return false, err
	}

	gainsParent := map[*sqlcontract.Table]bool{}
	for l := range here {
		gainsParent[l.child] = gainsParent[l.child] || !there[l]
	}
	for l := range there {
		if here[l] || !gainsParent[l.child] {
			continue
		}
		if isOwn, err := c.isBrought(s, []byte(l.parent)); err != nil || isOwn {
			return isOwn, err
		}
	}
	return false, nil
}

// isBrought tells whether this step or an earlier one inserts a row that the target lacks.
func (c *statementJudge) isBrought(s *sqlcontract.Session, key []byte) (bool, error) {
	_, head, err := c.target.states(c.step.Block)
	if err != nil {
		return false, err
	}
	if _, isOfTarget, err := head.Get(key); err != nil || isOfTarget {
		return false, ignoreUnreadable(asUnreadable(err))
	}
	if slices.ContainsFunc(c.here, func(change sqlcontract.RowChange) bool { return slices.Equal(change.Key, key) }) {
		return true, nil
	}
	value, err := s.Row(key)
	return len(value) > 0, ignoreUnreadable(asUnreadable(err))
}

// linksOf returns the foreign keys of the rows that some changes insert.
func linksOf(s *sqlcontract.Session, changes []sqlcontract.RowChange) (map[link]bool, error) {
	links := map[link]bool{}
	for _, change := range changes {
		if len(change.Old) > 0 {
			continue
		}
		table, parents, err := newParentsOf(s, change)
		if err != nil {
			return nil, err
		}
		for _, parent := range parents {
			links[link{table, parent}] = true
		}
	}
	return links, nil
}

// newParentsOf returns the table of a changed row, and the state keys of the rows to which it refers now, and has not referred before.
func newParentsOf(s *sqlcontract.Session, change sqlcontract.RowChange) (table *sqlcontract.Table, keys []string, err error) {
	if len(change.New) == 0 || !isData(change.Key) {
		return nil, nil, nil
	}
	table, old, new, err := decodeChange(s, change)
	if table == nil || err != nil {
		return nil, nil, ignoreUnreadable(err)
	}
	contract, _, _, err := sqlcontract.RowKey(change.Key)
	if err != nil {
		return nil, nil, err
	}

	row := Row{Key: change.Key, Contract: contract, Table: table, Merged: old}
	var before [][]byte
	if old != nil {
		if before, err = parentKeysOf(s, row); err != nil {
			return nil, nil, err
		}
	}
	row.Merged = new
	after, err := parentKeysOf(s, row)
	if err != nil {
		return nil, nil, err
	}
	for _, key := range after {
		if !slices.ContainsFunc(before, func(known []byte) bool { return slices.Equal(known, key) }) {
			keys = append(keys, string(key))
		}
	}
	return table, keys, nil
}

// parentKeysOf returns the state keys of the rows to whose primary keys the cells in Merged refer.
func parentKeysOf(s *sqlcontract.Session, child Row) ([][]byte, error) {
	references, err := referencesOf(s, child)
	return slicesx.Map(references, func(r parentReference) []byte { return r.parent }), err
}

// missingParents returns those of parentKeysOf that the session lacks. The engine checks any other foreign key.
func missingParents(s *sqlcontract.Session, child Row) (missing [][]byte, err error) {
	keys, err := parentKeysOf(s, child)
	if err != nil {
		return nil, err
	}
	for _, key := range keys {
		exists, err := s.HasRow(key)
		if err != nil {
			return nil, err
		}
		if !exists {
			missing = append(missing, key)
		}
	}
	return missing, nil
}

// A parentReference has the columns of a row that refer to the primary key of another one, and the state key of that row.
type parentReference struct {
	columns []string
	parent  []byte
}

func referencesOf(s *sqlcontract.Session, child Row) (references []parentReference, err error) {
	c, _, _, err := s.Contract(child.Contract)
	if err != nil {
		return nil, err
	}
	for _, k := range sqlcontract.ForeignKeys(child.Table) {
		parent, cells := c.Table(k.Parent), child.cellsOf(child.Merged, k.From)
		if parent == nil || !slices.EqualFunc(k.To, parent.KeyNames(), strings.EqualFold) || slices.Contains(cells, nil) {
			continue
		}
		prefix, err := tablePrefix(child.Contract, parent)
		if err != nil {
			return nil, err
		}
		key, err := wire.AppendKey(prefix, cells...)
		if err != nil {
			return nil, err
		}
		references = append(references, parentReference{k.From, key})
	}
	return references, nil
}
