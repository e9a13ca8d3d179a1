package effects

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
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
func (c *statementComparer) givesOtherParent(s *sqlcontract.Session) (bool, error) {
	if !c.text.HasSource || c.step.Unit.Migrates() {
		return false, nil
	}
	changes, err := c.step.Changes()
	if err != nil {
		return false, err
	}
	there, err := linksOf(s, changes)
	if err != nil {
		return false, err
	}
	here, err := linksOf(s, c.Here)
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
func (c *statementComparer) isBrought(s *sqlcontract.Session, key []byte) (bool, error) {
	_, head, err := c.Target.States(c.step.Block)
	if err != nil {
		return false, err
	}
	if _, isOfTarget, err := head.Get(key); err != nil || isOfTarget {
		return false, tablerow.IgnoreUnreadable(tablerow.AsUnreadable(err))
	}
	if slices.ContainsFunc(c.Here, func(change sqlcontract.RowChange) bool { return slices.Equal(change.Key, key) }) {
		return true, nil
	}
	value, err := s.Row(key)
	return len(value) > 0, tablerow.IgnoreUnreadable(tablerow.AsUnreadable(err))
}

// linksOf returns the foreign keys of the rows that some changes insert.
func linksOf(s *sqlcontract.Session, changes []sqlcontract.RowChange) (map[link]bool, error) {
	links := map[link]bool{}
	for _, change := range changes {
		if len(change.Old) > 0 {
			continue
		}
		table, parents, err := tablerow.NewParentsOf(s, change)
		if err != nil {
			return nil, err
		}
		for _, parent := range parents {
			links[link{table, parent}] = true
		}
	}
	return links, nil
}
