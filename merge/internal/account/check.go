package account

import (
	"bytes"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A step is what a transaction of the source or the target has done to a row.
type step = lineage.Step[*Transaction]

// A run is a Run with what the check has found out about it.
type run struct {
	Run
	isSame []bool        // for each of Changes, whether the source has made it too
	log    *facts.Change // of Writes; nil until it is needed
}

// A checker checks one merge.
type checker struct {
	Merge
	runs    []*run
	runsFor map[*Transaction][]*run
	choices map[string][]Choice // by state key

	differing map[string]bool // the state keys of the rows to examine
	lives     lineage.Rows[*Transaction]
	writers   map[string][]*run     // by state key; see runsAt
	inferred  map[*Transaction]bool // the transactions whose writes are a guess
	traced    int                   // the number of rows that were followed through the target without a suspicion

	shifted map[writtenTable]bool // cache of writesOtherKeys
	kept    map[*Table][][]byte   // cache of keptNear
}

// Check returns the first violation of each transaction.
func Check(m Merge) ([]Violation, error) {
	c := newChecker(m)
	if err := c.findDiffering(); err != nil || len(c.differing) == 0 {
		return nil, err
	}
	if err := c.followSource(); err != nil {
		return nil, err
	}

	var violations []Violation
	isBlamed := map[*Transaction]bool{}
	for r := range c.rows {
		v, err := r.check()
		isUnreadable := errors.Is(err, wire.ErrErased) || errors.Is(err, sqlcontract.ErrColumns)
		if err != nil && !isUnreadable {
			return nil, err
		}
		if v != nil && !isBlamed[v.By] {
			isBlamed[v.By] = true
			violations = append(violations, *v)
		}
	}
	return violations, nil
}

func newChecker(m Merge) *checker {
	c := &checker{
		Merge: m, runsFor: map[*Transaction][]*run{}, choices: map[string][]Choice{}, differing: map[string]bool{},
		inferred: map[*Transaction]bool{}, shifted: map[writtenTable]bool{}, kept: map[*Table][][]byte{},
	}
	for _, ran := range m.Session {
		if len(ran.Changes) == 0 {
			continue
		}
		r := &run{Run: ran, isSame: make([]bool, len(ran.Changes))}
		c.runs = append(c.runs, r)
		c.runsFor[r.For] = append(c.runsFor[r.For], r)
	}
	for _, choice := range m.Choices {
		c.choices[string(choice.Key)] = append(c.choices[string(choice.Key)], choice)
	}
	return c
}

// isEdit tells whether a transaction is about certain rows, and not about whatever it finds.
func (t *Transaction) isEdit() bool { return t.Kind == Values || t.Kind == Statements }

// isOwed tells whether the result must have the changes that a transaction has made on its branch.
func (t *Transaction) isOwed() bool { return t.isEdit() && t.Fate == Arrives }

// findDiffering finds the rows in which the session does not repeat the source byte for byte.
func (c *checker) findDiffering() error {
	for _, t := range c.Source {
		if !t.isOwed() && len(c.runsFor[nil]) == 0 {
			continue
		}
		list, err := t.List()
		if err != nil {
			return err
		}
		own, patches := c.runsFor[t], c.runsFor[nil]
		for i, change := range list {
			if !markSame(own, change, i) && !markSame(patches, change, i) && t.isOwed() {
				c.addDiffering(change)
			}
		}
	}

	for _, r := range c.runs {
		if !r.IsNew || r.For != nil && !r.For.isOwed() {
			continue
		}
		for i, change := range r.Changes {
			if !r.isSame[i] && !isSystemRow(change.Key) {
				c.addDiffering(change)
			}
		}
	}
	return nil
}

func isSystemRow(key []byte) bool {
	contract, _, _, err := sqlcontract.RowKey(key)
	return err == nil && sqlcontract.IsSystem(contract)
}

func (c *checker) addDiffering(change sqlcontract.RowChange) {
	if !change.Derived() {
		c.differing[string(change.Key)] = true
	}
}

// markSame tells whether one of some runs makes a change, and marks it there. likely is its position in an equal list.
func markSame(runs []*run, change sqlcontract.RowChange, likely int) bool {
	for _, r := range runs {
		i := likely
		if i >= len(r.Changes) || !bytes.Equal(r.Changes[i].Key, change.Key) {
			i = indexOf(r.Changes, change.Key)
		}
		if i >= 0 && !r.isSame[i] && change.Same(r.Changes[i]) {
			r.isSame[i] = true
			return true
		}
	}
	return false
}

// indexOf returns the position of a key in a change list, or -1.
func indexOf(list []sqlcontract.RowChange, key []byte) int {
	i, found := slices.BinarySearchFunc(list, key, compareKey)
	if !found {
		return -1
	}
	return i
}

// followSource reads the lives of the differing rows.
func (c *checker) followSource() error {
	for _, t := range c.Source {
		rows, err := c.differingRowsOf(t)
		if err != nil {
			return err
		}
		for _, row := range rows {
			if row.Moves() {
				c.differing[string(row.From)], c.differing[string(row.To)] = true, true
			}
		}
		c.lives.Add(t, rows)
	}
	return nil
}

func (c *checker) differingRowsOf(t *Transaction) (rows []*facts.Row, err error) {
	list, err := t.List()
	if err != nil {
		return nil, err
	}
	for _, change := range list {
		if c.differing[string(change.Key)] {
			rows = append(rows, rowOf(change))
		}
	}
	if len(rows) == 0 || !t.isOwed() {
		return rows, nil
	}

	change, err := c.changeOf(t, list)
	if change == nil {
		return rows, err
	}
	c.inferred[t] = change.IsInferred
	isSame := func(row *facts.Row) bool { return !c.differing[string(row.From)] && !c.differing[string(row.To)] }
	return slices.DeleteFunc(slices.Clone(change.Rows), isSame), nil
}

// changeOf is Record.Change, but needs no second run of statements that have had the same result in the session.
func (c *checker) changeOf(t *Transaction, list []sqlcontract.RowChange) (*facts.Change, error) {
	runs := c.runsFor[t]
	isReplayed := t.Kind == Statements && len(runs) == 1 && !runs[0].IsNew
	if isReplayed && slices.EqualFunc(list, runs[0].Changes, sqlcontract.RowChange.Same) {
		return runs[0].change(), nil
	}
	return t.Change()
}

// rowOf returns the row of one direct write that changes no key.
func rowOf(change sqlcontract.RowChange) *facts.Row {
	row := &facts.Row{}
	if len(change.Old) > 0 {
		row.From, row.Old = change.Key, change.Old
	}
	if len(change.New) > 0 {
		row.To, row.New = change.Key, change.New
	}
	row.Writes = []sqlcontract.RowWrite{{OldKey: row.From, Old: row.Old, NewKey: row.To, New: row.New}}
	return row
}

// change returns the writes of a run, or nil if its list tells all.
func (r *run) change() *facts.Change {
	if r.log == nil && r.Writes != nil {
		r.log = facts.FromLog(r.Writes)
	}
	return r.log
}

// runsAt returns the runs that change the row under a key, in their order.
func (c *checker) runsAt(key []byte) []*run {
	if c.writers != nil {
		return c.writers[string(key)]
	}
	c.writers = make(map[string][]*run, len(c.differing))
	for _, r := range c.runs {
		for i, change := range r.Changes {
			if !r.isSame[i] || c.differing[string(change.Key)] {
				c.writers[string(change.Key)] = append(c.writers[string(change.Key)], r)
			}
		}
	}
	return c.writers[string(key)]
}

// rows yields the differing rows of the source, and then those that only the session writes.
func (c *checker) rows(yield func(*row) bool) {
	for _, life := range c.lives.Lives {
		if !yield(&row{checker: c, key: life.Steps[0].Key(), life: life}) {
			return
		}
	}
	for _, r := range c.runs {
		for _, change := range r.Changes {
			isUnexplained := c.differing[string(change.Key)] && c.lives.Holder(change.Key) == nil
			if isUnexplained && c.runsAt(change.Key)[0] == r && !yield(&row{checker: c, key: change.Key}) {
				return
			}
		}
	}
}
