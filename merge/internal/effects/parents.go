package effects

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The branch inserts an order, and then its lines with (SELECT max(id) FROM orders). Each branch generates keys in a range of its own, so
// on the target the highest id can belong to somebody else's order. CompareStatement finds such replays by comparing the parents of the new
// rows on both sides.

// givesOtherParent tells whether a row that the author has inserted loses its new children in the replay, and another row gets some instead.
func (c *statementComparer) givesOtherParent(s *sqlcontract.Session) (bool, error) {
	if !c.sql.HasSource || c.step.Unit.Migrates() {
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

	gainsParent := map[*sqlcontract.Table]bool{} // the tables whose new rows have a parent only in the replay
	for l := range here {
		gainsParent[l.child] = gainsParent[l.child] || !there[l]
	}
	for l := range there {
		if here[l] || !gainsParent[l.child] {
			continue
		}
		if isOwn, err := c.isInsertedBySource(s, []byte(l.parent)); err != nil || isOwn {
			return isOwn, err
		}
	}
	return false, nil
}

// isInsertedBySource tells whether this step or an earlier one inserts a row that the target lacks.
func (c *statementComparer) isInsertedBySource(s *sqlcontract.Session, key []byte) (bool, error) {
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

// A link is a foreign key of a new row.
type link struct {
	child  *sqlcontract.Table
	parent string // its state key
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
