package mergeoracle

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/objectstore"
)

// A row is the identity of a row. A later row can have the same key.
type row struct {
	key   int
	tag   string // never changes, and tells the checks which row they see
	price int    // when it was inserted
	cents bool   // it was inserted after the migration to cents
}

// A columnKind says what people do with a column.
type columnKind int

const (
	tokenColumn   columnKind = iota // people set its cells
	tagColumn                       // has row.tag
	counterColumn                   // people add to its cells
	priceColumn                     // the migration to cents multiplies it
	markerColumn                    // that migration adds it, and it stays empty
	copyColumn                      // a backfill computes it from another column
)

// A column is the identity of a column. Its name is its stem, or the stem with an underscore and a number.
type column struct {
	stem   string
	kind   columnKind
	shared bool // several branches may add it, and nobody renames or drops it
}

// An aspect is what a fact says about a row or column.
type aspect int

const (
	exists aspect = iota
	isNamed
	isRequired
	holds   // the cell has a token
	isAdded // the value was added to the cell
)

// A slot is what a fact is about: a row, a column, or the cell where both meet.
type slot struct {
	row    *row
	column *column
	aspect aspect
}

func (s slot) String() string {
	switch {
	case s.column == nil:
		return fmt.Sprintf("row %d (%s)", s.row.key, s.row.tag)
	case s.row != nil:
		return fmt.Sprintf("column %s of row %d (%s)", s.column.stem, s.row.key, s.row.tag)
	case s.aspect == isNamed:
		return "the name of column " + s.column.stem
	case s.aspect == isRequired:
		return "the NOT NULL of column " + s.column.stem
	}
	return "column " + s.column.stem
}

// contains reports whether other is the same slot, or belongs to the row or column whose existence s is about.
func (s slot) contains(other slot) bool {
	switch {
	case s.aspect != exists:
		return s == other
	case s.row != nil:
		return s.row == other.row
	}
	return s.column == other.column
}

// A claim is a value in a slot.
type claim struct {
	slot
	value string
}

// A fact is a claim that a unit has written.
type fact struct {
	claim
	writer *unit
}

// A form is the way in which a person has expressed a unit.
type form int

const (
	asStatement form = iota
	asTransaction
	asSteps // several statements that depend on each other, without BEGIN
	asImport
	asCall
	asChoice // the values that somebody chose in a conflict
)

// A unit is the work of one step of a history.
type unit struct {
	step   int
	form   form
	branch string

	headBefore, headAfter objectstore.Hash // of that branch

	writes  []*fact
	removes []*fact // all that its author knew in the slots that it overwrites, deletes or drops
	saw     map[*unit]bool

	hasLostPart bool // somebody has accepted that it arrives without one of its transactions

	reach
	payment *payment
}

// reach has what the facts of a unit do not tell about it.
type reach struct {
	clears       []slot          // the rows that it deletes, and the columns that it drops
	assigns      map[slot]string // the cells that its SQL assigns, even if they keep their values
	reads        []slot
	deletesAbove int // it deletes all rows with a higher key; zero if it does not

	deploys  bool
	rebuilds bool
	moves    *column

	fills     *column // the column that its backfill or migration computes
	fillsFrom *column
	filled    []*row // the rows that got a value from it on its own branch
}

func (u *unit) isSQL() bool {
	return u.form == asStatement || u.form == asTransaction || u.form == asSteps
}

// deletes reports whether the unit deletes the row, or would if it met it.
func (u *unit) deletes(r *row) bool {
	inRange := u.deletesAbove > 0 && r.key > u.deletesAbove
	return inRange || slices.Contains(u.clears, slot{row: r})
}

// An act is the writing or the removal of a fact by a unit.
type act struct {
	unit    *unit
	fact    *fact
	removal bool
}

// A ruling says that a merge has undone an act, or has restored it.
type ruling struct {
	undone bool
	step   int
}

// knowledge is the model of a branch.
type knowledge struct {
	units   map[*unit]bool // false for a unit that was left out
	rulings map[act]ruling
}

func newKnowledge() knowledge {
	return knowledge{units: map[*unit]bool{}, rulings: map[act]ruling{}}
}

func (k knowledge) clone() knowledge {
	return knowledge{units: maps.Clone(k.units), rulings: maps.Clone(k.rulings)}
}

func (k knowledge) knows(u *unit) bool {
	_, known := k.units[u]
	return known
}

// with returns what both know. Of two rulings about one act, the later one holds.
func (k knowledge) with(other knowledge) knowledge {
	both := k.clone()
	for u, inEffect := range other.units {
		if !k.knows(u) {
			both.units[u] = inEffect
		}
	}
	for a, r := range other.rulings {
		if r.step > both.rulings[a].step {
			both.rulings[a] = r
		}
	}
	return both
}

// list returns all known units, oldest first.
func (k knowledge) list() []*unit {
	return slices.SortedFunc(maps.Keys(k.units), func(a, b *unit) int { return cmp.Compare(a.step, b.step) })
}

// inEffect returns the units that were not left out, oldest first.
func (k knowledge) inEffect() []*unit {
	return slices.DeleteFunc(k.list(), func(u *unit) bool { return !k.units[u] })
}

// facts returns all that the known units have written.
func (k knowledge) facts() []*fact {
	var all []*fact
	for _, u := range k.list() {
		all = append(all, u.writes...)
	}
	return all
}

// live returns the facts that the branch must show.
func (k knowledge) live() []*fact {
	removed := map[*fact]bool{}
	for _, u := range k.inEffect() {
		for _, f := range u.removes {
			if !k.rulings[act{unit: u, fact: f, removal: true}].undone {
				removed[f] = true
			}
		}
	}

	return slices.DeleteFunc(k.facts(), func(f *fact) bool {
		written := k.units[f.writer] && !k.rulings[act{unit: f.writer, fact: f}].undone
		return !written || removed[f]
	})
}

// giveUp records that a merge has lost a fact with good reason.
func (k knowledge) giveUp(f *fact, step int) {
	k.rulings[act{unit: f.writer, fact: f}] = ruling{undone: true, step: step}
}

// keep records that a merge has kept a fact with good reason, although it was removed or given up.
func (k knowledge) keep(f *fact, step int) {
	k.rulings[act{unit: f.writer, fact: f}] = ruling{step: step}
	for u := range k.units {
		if slices.Contains(u.removes, f) {
			k.rulings[act{unit: u, fact: f, removal: true}] = ruling{undone: true, step: step}
		}
	}
}

// hasRulingOn reports whether a merge has undone or restored a part of the unit.
func (k knowledge) hasRulingOn(u *unit) bool {
	for a := range k.rulings {
		if a.unit == u {
			return true
		}
	}
	return false
}
