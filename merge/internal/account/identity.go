package account

import (
	"bytes"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The engine reports the change of a key. It does not report that an insertion gets another key than on the source, or what an application
// has done to its file. This file finds the rows to which that may have happened.

// stateKey returns the state key of a row in the same contract, or without values the prefix of a table's keys.
func (r *row) stateKey(t *sqlcontract.Table, values ...any) ([]byte, error) {
	return wire.AppendKey(nil, append([]any{r.table.Program.Contract.Name, strings.ToLower(t.StoredAs())}, values...)...)
}

// inTable returns the part of a change list that is in the row's table.
func (r *row) inTable(list []sqlcontract.RowChange) ([]sqlcontract.RowChange, error) {
	prefix, err := r.stateKey(r.table.Table)
	if err != nil {
		return nil, err
	}
	first, _ := slices.BinarySearchFunc(list, prefix, compareKey)
	end, _ := slices.BinarySearchFunc(list, wire.KeyPrefixEnd(prefix), compareKey)
	return list[first:end], nil
}

func compareKey(c sqlcontract.RowChange, key []byte) int { return bytes.Compare(c.Key, key) }

// listInTable returns the changes that a transaction has made in the row's table on its branch.
func (r *row) listInTable(t *Transaction) ([]sqlcontract.RowChange, error) {
	list, err := t.List()
	if err != nil {
		return nil, err
	}
	return r.inTable(list)
}

// mayHaveOtherKey tells whether the row is new or foreign to a transaction that writes other keys here, as with max(id) + 1 or an upsert.
func (d *departure) mayHaveOtherKey() (bool, error) {
	var authors []*Transaction
	for _, w := range d.source {
		if w.From == nil || w.Moves() && d.cells[Result] == nil {
			authors = append(authors, w.By)
		}
	}
	for _, w := range d.session {
		isOwn := slices.ContainsFunc(d.source, func(edit write) bool { return edit.By == w.By })
		if w.By != nil && !isOwn && d.bearsOn(w) {
			authors = append(authors, w.By)
		}
	}

	for _, t := range authors {
		if isShifted, err := d.writesOtherKeys(t); err != nil || isShifted {
			return isShifted, err
		}
	}
	return false, nil
}

type writtenTable struct {
	by    *Transaction
	table *Table
}

// writesOtherKeys tells whether the session writes a row of the table for a transaction, in place of one that it has written on the source.
func (r *row) writesOtherKeys(t *Transaction) (bool, error) {
	if isShifted, isKnown := r.shifted[writtenTable{t, r.table}]; isKnown {
		return isShifted, nil
	}
	there, err := r.listInTable(t)
	if err != nil {
		return false, err
	}

	hasOther, found := false, map[int]bool{}
	for _, ran := range r.runsFor[t] {
		here, err := r.inTable(ran.Changes)
		if err != nil {
			return false, err
		}
		for _, change := range here {
			if i := indexOf(there, change.Key); i >= 0 {
				found[i] = true
			} else {
				hasOther = true
			}
		}
	}
	isShifted := hasOther && len(found) < len(there)
	r.shifted[writtenTable{t, r.table}] = isShifted
	return isShifted, nil
}

func (r *row) isInFile() bool { return r.table.Program.Contract.Plain() != nil }

// mayHaveMovedInFile tells whether a commit or an earlier merge may have moved or replaced the row. Only a commit that updates a single cell of
// its table cannot.
func (r *row) mayHaveMovedInFile() (bool, error) {
	isGoneFromTarget := r.cells[Base] != nil && r.cells[Target] == nil
	if r.life == nil || isGoneFromTarget {
		return true, nil
	}
	for _, s := range slices.Concat(r.life.Steps, r.target) {
		list, err := r.listInTable(s.By)
		if err != nil {
			return false, err
		}
		w, err := r.writeOf(s)
		if err != nil {
			return false, err
		}
		changed := 0
		for cell := range w.new {
			if w.changes(cell) {
				changed++
			}
		}
		if len(list) > 1 || changed > 1 || w.changes(wholeRow) {
			return true, nil
		}
	}
	return len(changing(r.session, wholeRow)) > 0, nil
}

// isShiftedInFile tells whether a commit is known to have given the key of the row to another one, and none inserts or deletes the row.
// A merge of files takes such a move for an update.
func (r *row) isShiftedInFile() (bool, error) {
	if !r.isInFile() || r.life == nil || r.isUnknown {
		return false, nil
	}
	isShifted := false
	for _, s := range slices.Concat(r.life.Steps, r.target) {
		if s.From == nil || s.To == nil {
			return false, nil
		}
		if !s.Moves() {
			continue
		}
		change, err := s.By.Change()
		if err != nil {
			return false, err
		}
		isShifted = isShifted || change.After(s.From) != nil
	}
	return isShifted, nil
}
