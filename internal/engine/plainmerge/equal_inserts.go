package plainmerge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
)

// Both sides may have inserted equal rows under one number. Usually they have run the same migration or seed, and mean one row. But two
// orders of one day are equal too, and only their items tell them apart. So the merge asks if the rows have come with different children.

// joinEqualInserts makes one entry of two equal rows that the sides have inserted with one key, or that a UNIQUE index would not allow twice.
// Equal rows without a key are two rows, like two sales.
func (m *merger) joinEqualInserts(t *table) error {
	pairs := t.equalInserts()
	if len(pairs) == 0 {
		return nil
	}
	mayBeTwo, err := m.doubtsAbout(t)
	if err != nil {
		return err
	}

	absorbed := map[*entry]bool{}
	for _, pair := range pairs {
		here, there := pair[ours], pair[theirs]
		if mayBeTwo(here.number) {
			isOne, err := m.isChosenAsOne(t, here, there)
			if err != nil {
				return err
			}
			if !isOne {
				continue
			}
		}
		here.rows[theirs], absorbed[there] = there.rows[theirs], true
		t.numbers[theirs][there.number], t.overlaps.rows = here, true
		m.FollowsRows = m.FollowsRows || here.number != there.number
		m.Combines = m.Combines || t.in[base].Table == nil
	}
	t.entries = slices.DeleteFunc(t.entries, func(e *entry) bool { return absorbed[e] })
	return nil
}

// equalInserts returns the pairs of entries that may be one row, each by its side.
func (t *table) equalInserts() (pairs [][3]*entry) {
	if t.hasNoKey() && !t.HasUniqueValue() {
		return nil
	}
	identity := func(e *entry, side int) string {
		cells := t.content(t.translated(side, e.rows[side]))
		if !t.HasUniqueValue() {
			cells = append(cells, e.number)
		}
		return fingerprint(cells)
	}

	inserted := map[string]*entry{}
	for _, e := range t.entries {
		if e.isInsertedBy(ours) {
			inserted[identity(e, ours)] = e
		}
	}
	for _, e := range t.entries {
		if !e.isInsertedBy(theirs) {
			continue
		}
		if id := identity(e, theirs); inserted[id] != nil {
			pairs = append(pairs, [3]*entry{ours: inserted[id], theirs: e})
			delete(inserted, id)
		}
	}
	return pairs
}

// isChosenAsOne tells whether somebody has chosen one of two equal rows, which then has the children of both. Otherwise resolveCollisions
// asks, or keeps both.
func (m *merger) isChosenAsOne(t *table, here, there *entry) (bool, error) {
	conflict, err := t.conflictAbout(here, there)
	if err != nil {
		return false, err
	}
	conflict.CanKeepBoth = true
	m.FollowsRows = true

	take := m.choiceFor(conflict).Take
	return take == TakeOurs || take == TakeTheirs, nil
}

// An arrival is the insertion of a row.
type arrival struct {
	children    []string // the tables and values of the rows that were inserted with it and refer to it, in order
	isMigration bool
}

// doubtsAbout returns a function that tells whether the equal rows under a number may be two rows.
func (m *merger) doubtsAbout(t *table) (func(number int64) bool, error) {
	children := filter(m.tables, func(child *table) bool {
		return len(child.foreignKeysTo(t)) > 0 && (child.changed[ours] || child.changed[theirs])
	})
	if t.HasUniqueValue() || len(children) == 0 {
		return func(int64) bool { return false }, nil
	}

	var inAll, inCommit [3]map[int64]arrival
	for _, side := range sides {
		whole := Commit{Before: m.Base, After: m.versions[side]}
		commits, err := m.histories[side].Commits()
		if err != nil {
			return nil, err
		}
		if len(commits) == 0 {
			commits = []Commit{whole}
		}
		if inAll[side], err = t.arrivalsIn(side, []Commit{whole}, children); err != nil {
			return nil, err
		}
		if inCommit[side], err = t.arrivalsIn(side, commits, children); err != nil {
			return nil, err
		}
	}

	return func(number int64) bool {
		here, there := inCommit[ours][number], inCommit[theirs][number]
		isOneMigration := here.isMigration && there.isMigration
		isOneSeed := slices.Equal(here.children, there.children) || slices.Equal(inAll[ours][number].children, inAll[theirs][number].children)
		return !isOneMigration && !isOneSeed
	}, nil
}

// arrivalsIn returns the last insertion under each number in some commits of a side. children has the tables that refer to the table.
func (t *table) arrivalsIn(side int, commits []Commit, children []*table) (map[int64]arrival, error) {
	arrivals := map[int64]arrival{}
	for i := range commits {
		c := &commits[i]
		inserted, err := t.rowsInsertedBy(side, c)
		if err != nil {
			return nil, err
		}
		if len(inserted) == 0 {
			continue
		}
		byParent, err := t.childrenInsertedBy(side, c, children)
		if err != nil {
			return nil, err
		}

		for _, r := range inserted {
			own := byParent[linkID(r, []int{0})]
			slices.Sort(own)
			arrivals[numberOf(r)] = arrival{children: own, isMigration: c.Before.Source != c.After.Source}
		}
	}
	return arrivals, nil
}

// childrenInsertedBy describes the rows that a commit has inserted into some tables, by the linkID of the numbers to which they refer.
func (t *table) childrenInsertedBy(side int, c *Commit, children []*table) (map[string][]string, error) {
	byParent := map[string][]string{}
	for _, child := range children {
		inserted, err := child.rowsInsertedBy(side, c)
		if err != nil {
			return nil, err
		}
		values := slicesx.Map(inserted, child.ownValues)
		for _, key := range child.foreignKeysTo(t) {
			for i, r := range inserted {
				parent := linkID(r, key.from)
				byParent[parent] = append(byParent[parent], child.Name+" "+values[i])
			}
		}
	}
	return byParent, nil
}

func (t *table) rowsInsertedBy(side int, c *Commit) (inserted []row, err error) {
	old, new, err := t.rowsChangedBy(side, c)
	if err != nil {
		return nil, err
	}
	for end, r := range new {
		if old[end] == nil {
			inserted = append(inserted, r)
		}
	}
	return inserted, nil
}
