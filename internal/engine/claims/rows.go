package claims

import "github.com/aergo-git/aergo-git/internal/engine/rowset"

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
