package infer

import (
	"reflect"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// In a SQLite file, an UPDATE of a primary key looks like a deletion and an insertion. But the row keeps its other values, and also its rowid
// if that is not its key.

// A Row is one version of a row of a SQLite file.
type Row struct {
	Key      string // any text that identifies its primary key
	Rowid    any    // nil unless the table has a rowid apart from its key
	Values   []any
	Counters []any // the cells to which triggers add; Values lacks them
}

// Evidence says why rows under different keys may be one row.
type Evidence int

const (
	Unknown Evidence = iota // several rows fit, or too few values agree
	Similar                 // the row has kept its rowid and most of its values
	Equal                   // the row has kept its rowid and all of its values
)

// A KeyChange has the old and the new key of a row. If its evidence is Unknown, it has all keys that are in question.
type KeyChange struct {
	From, To []string
	Evidence Evidence
}

// KeyChanges compares the rows whose keys only the earlier of two versions has with those whose keys only the later one has. The rows
// that it does not name were deleted or inserted.
func KeyChanges(removed, added []Row) (changes []KeyChange) {
	isSettled := map[*Row]bool{}
	old, new := pointersTo(removed), pointersTo(added)
	for _, identify := range []func(*Row) string{(*Row).allCells, (*Row).ownCells, (*Row).rowid} {
		for _, g := range groupsOf(old, new, identify) {
			evidence, areRelated := evidenceFor(g)
			if !areRelated {
				continue
			}
			changes = append(changes, KeyChange{From: keysOf(g.old), To: keysOf(g.new), Evidence: evidence})
			for _, r := range slices.Concat(g.old, g.new) {
				isSettled[r] = true
			}
		}
		old = slices.DeleteFunc(old, func(r *Row) bool { return isSettled[r] })
		new = slices.DeleteFunc(new, func(r *Row) bool { return isSettled[r] })
	}
	return changes
}

func pointersTo(rows []Row) (pointers []*Row) {
	for i := range rows {
		pointers = append(pointers, &rows[i])
	}
	return pointers
}

func keysOf(rows []*Row) (keys []string) {
	for _, r := range rows {
		keys = append(keys, r.Key)
	}
	return keys
}

func (r *Row) allCells() string { return r.identifiedBy(slices.Concat(r.Values, r.Counters)) }
func (r *Row) ownCells() string { return r.identifiedBy(r.Values) }

// rowid is also equal for all rows of a table without one. That pairs the only removed row with the only added one.
func (r *Row) rowid() string { return "rowid " + fingerprint([]any{r.Rowid}) }

// identifiedBy returns the fingerprint of the rowid and some cells. It is empty if these are too usual to identify a row.
func (r *Row) identifiedBy(cells []any) string {
	if !slices.ContainsFunc(cells, func(cell any) bool { return !IsUsual(cell) }) {
		return ""
	}
	return fingerprint(append([]any{r.Rowid}, cells...))
}

// IsCopyOf tells whether two rows have the same rowid and cells, and these are unusual enough to identify a row.
func (r Row) IsCopyOf(other Row) bool { return r.allCells() != "" && r.allCells() == other.allCells() }

func evidenceFor(g group[*Row]) (evidence Evidence, areRelated bool) {
	old, new := g.old[0], g.new[0]
	equal, different := 0, 0
	for i, cell := range old.Values {
		switch {
		case !reflect.DeepEqual(cell, new.Values[i]):
			different++
		case !IsUsual(cell):
			equal++
		}
	}

	areEqual := different == 0 && equal > 0 || old.IsCopyOf(*new)
	switch {
	case !g.isPair():
		return Unknown, areEqual
	case areEqual:
		return Equal, true
	case old.Rowid == nil:
		return Unknown, equal > different
	case equal > different:
		return Similar, true
	}
	return Unknown, equal > 0 || different == 0 // SQLite gives the rowid of the last row to the next one
}

// Gone returns the positions of the rows that a commit has deleted or overwritten, given the rows that it has changed before and after it.
// A cascade can only have deleted these. The other ones have just got another key.
func Gone(before, after []Row) (positions []int) {
	isWritten := map[string]bool{}
	for _, r := range after {
		isWritten[r.allCells()] = true
	}
	delete(isWritten, "")

	for i, r := range before {
		if r.Rowid == nil || !isWritten[r.allCells()] {
			positions = append(positions, i)
		}
	}
	return positions
}

func fingerprint(cells []any) string {
	data, _ := wire.AppendRow(nil, cells) // they were decoded from a row
	return string(data)
}

// IsUsual tells whether a value says little about the column that has it.
func IsUsual(cell any) bool {
	switch cell := cell.(type) {
	case nil:
		return true
	case int64:
		return cell == 0 || cell == 1
	case float64:
		return cell == 0
	case string:
		return cell == ""
	}
	return false
}
