package plainmerge

import (
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/infer"
)

// A commit does not say that ON DELETE CASCADE has deleted a row. But if a choice keeps a row that one side has deleted, nobody wants to lose
// the rows that went with it. This file keeps them too.

func (t *table) hasCascade() bool {
	return slices.ContainsFunc(t.foreignKeys, func(key foreignKey) bool { return key.cascades })
}

// keepChildren lets the rows of a table stay that a side has deleted together with a parent that stays.
func (m *merger) keepChildren(t *table) error {
	if !t.hasCascade() {
		return nil
	}
	for _, deleter := range sides {
		c := cascade{merger: m, table: t, deleter: deleter, removed: map[*Commit]map[string]bool{}, deletions: map[*entry]*Commit{}}
		if err := c.keepAll(); err != nil {
			return err
		}
	}
	return nil
}

// A cascade has the deletions of one side in one table.
type cascade struct {
	*merger
	table   *table
	deleter int

	parents   []map[string]*entry         // for each foreign key, the merged rows of its parent, by their linkID on the other side
	removed   map[*Commit]map[string]bool // cache of removedBy
	deletions map[*entry]*Commit          // cache of deletionOf
}

func (c *cascade) keepAll() error {
	keeper := opposite(c.deleter)
	deleted := filter(c.table.entries, func(e *entry) bool {
		return !e.stays && !e.isChosen && e.isDeletedBy(c.deleter) && e.rows[keeper] != nil
	})
	if len(deleted) == 0 {
		return nil
	}
	for _, key := range c.table.foreignKeys {
		c.parents = append(c.parents, key.parentsOn(keeper))
	}

	// In a table that refers to itself, a kept row may be the parent of an earlier one.
	for before := 0; before != len(deleted); {
		before = len(deleted)
		for _, e := range deleted {
			follows, err := c.followsKeptParent(e)
			if err != nil {
				return err
			}
			e.stays, e.followsParent = follows, follows
		}
		deleted = filter(deleted, func(e *entry) bool { return !e.stays })
	}
	return nil
}

// followsKeptParent tells whether a deleted row went with a parent that stays, and has all its other parents.
func (c *cascade) followsKeptParent(e *entry) (follows bool, err error) {
	for i, key := range c.table.foreignKeys {
		parent := c.parents[i][linkID(e.rows[opposite(c.deleter)], key.from)]
		if parent == nil || parent == e {
			continue
		}
		isDisputed := key.cascades && parent.isDeletedBy(c.deleter) && (parent.stays || parent.isChosen)
		c.Combines = c.Combines || isDisputed // a merge by cell keeps the children only for the owner of the database
		if !parent.stays {
			return false, nil
		}
		if isDisputed && !follows {
			if follows, err = c.wentWith(e, parent, key.parent); err != nil {
				return false, err
			}
		}
	}
	return follows, nil
}

// wentWith tells whether a row was deleted by the same commit as its parent, and not before.
func (c *cascade) wentWith(e, parent *entry, parents *table) (bool, error) {
	deletion, err := c.deletionOf(parent, parents)
	if err != nil {
		return false, err
	}
	if deletion == nil { // the commits are unknown, or the target of a cherry-pick has never had these rows
		return !c.IsPick || c.deleter == theirs, nil
	}

	removed, err := c.removedBy(deletion)
	if err != nil {
		return false, err
	}
	was := e.rows[base]
	return removed[c.table.ownValues(was)] || removed[c.table.keyID(was)], nil
}

// deletionOf returns the first commit that has deleted the key of a row of the base, or nil.
func (c *cascade) deletionOf(e *entry, t *table) (*Commit, error) {
	if deletion, isKnown := c.deletions[e]; isKnown {
		return deletion, nil
	}
	commits, err := c.histories[c.deleter].Commits()
	if err != nil {
		return nil, err
	}
	end, err := wire.AppendKey(nil, e.rows[base][:len(t.Key)]...)
	if err != nil {
		return nil, err
	}

	c.deletions[e] = nil
	for i, commit := range commits {
		before, err := t.getIn(t.formIn(c.deleter, commit.Before), string(end))
		if err != nil {
			return nil, err
		}
		after, err := t.getIn(t.formIn(c.deleter, commit.After), string(end))
		if err != nil {
			return nil, err
		}
		if before != nil && after == nil {
			c.deletions[e] = &commits[i]
			break
		}
	}
	return c.deletions[e], nil
}

// removedBy returns the keys and the ownValues of the rows that a commit has deleted or replaced. A row may have moved or been edited before.
func (c *cascade) removedBy(commit *Commit) (map[string]bool, error) {
	if removed, isKnown := c.removed[commit]; isKnown {
		return removed, nil
	}
	old, new, err := c.table.rowsChangedBy(c.deleter, commit)
	if err != nil {
		return nil, err
	}

	before, after := slices.Collect(maps.Values(old)), slices.Collect(maps.Values(new))
	removed := map[string]bool{}
	for _, i := range infer.Gone(slicesx.Map(before, c.table.evidence), slicesx.Map(after, c.table.evidence)) {
		r := before[i]
		removed[c.table.ownValues(r)] = true
		removed[c.table.keyID(r)] = true
	}
	c.removed[commit] = removed
	return removed, nil
}
