package claims

import (
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/rowset"
)

// Rows says what SQL has done to each row of signed row changes, in the order of its writes.
type Rows []Row

// A Row has the positions of the changes with a row's old and new value. They count from 1, and 0 means that the row does not exist then.
type Row struct {
	_          struct{} `cbor:",toarray"`
	From, To   uint32
	IsIndirect bool // only triggers and foreign-key actions have written it
}

// Explain tells whether the rows account for each old and each new value of some changes exactly once.
func (rows Rows) Explain(changes []rowset.Change) bool {
	olds := make([]int, len(changes)+1)
	news := make([]int, len(changes)+1)
	for _, row := range rows {
		last := max(row.From, row.To)
		if last == 0 || last > uint32(len(changes)) {
			return false
		}
		olds[row.From]++
		news[row.To]++
	}

	for i, c := range changes {
		if olds[i+1] != rowsIn(c.Old) || news[i+1] != rowsIn(c.New) {
			return false
		}
	}
	return true
}

// rowsIn returns 1 for the value of a row, and 0 for a missing one.
func rowsIn(value []byte) int { return min(len(value), 1) }

// RowsOf returns the claim for direct changes in which some rows leave their keys. newKeys has the new key of each such row by its old
// one, and nil for a deleted row. The result is nil if no claim fits the changes, as when a row takes the key of an equal one.
func RowsOf(changes []rowset.Change, newKeys map[string][]byte) (rows Rows) {
	if len(changes) > MaxWrites {
		return nil
	}
	positions := map[string]uint32{}
	for i, c := range changes {
		positions[string(c.Key)] = uint32(i + 1)
	}

	isLeft, isTaken := map[uint32]bool{}, map[uint32]bool{}
	for _, key := range slices.Sorted(maps.Keys(newKeys)) {
		row := Row{From: positions[key], To: positions[string(newKeys[key])]}
		isDeleted := newKeys[key] == nil
		if row.From == 0 || row.To == 0 && !isDeleted {
			return nil
		}
		rows = append(rows, row)
		isLeft[row.From], isTaken[row.To] = true, true
	}

	for i, c := range changes {
		position := uint32(i + 1)
		var row Row
		if len(c.Old) > 0 && !isLeft[position] {
			row.From = position
		}
		if len(c.New) > 0 && !isTaken[position] {
			row.To = position
		}
		if row != (Row{}) {
			rows = append(rows, row)
		}
	}
	if !rows.Explain(changes) {
		return nil
	}
	return rows
}
