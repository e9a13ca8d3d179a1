package importer

import (
	"context"
	"encoding/binary"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/repo"
)

// This file numbers the new rows of a table whose key only counts them.

// numbersOfBranch is how many rows a branch can number. Each branch has its own range, or a merge would drop the rows of one of them.
const numbersOfBranch = 1_000_000_000

// beginNumbers gives the plan the range of numbers of a branch.
func (t *Table) beginNumbers(r *repo.Repository, name string) error {
	record, err := r.Ledger().Record(name)
	if err != nil {
		return err
	}

	p := t.Plan
	p.next, p.numbers = 1, map[int]any{}
	if record.Name != branch.Main && t.Exists {
		const ranges = 1<<53/numbersOfBranch - 1 // JavaScript counts exactly up to 2^53
		p.next += numbersOfBranch * int64(1+binary.BigEndian.Uint64(record.ID[:])%ranges)
	}
	p.end = p.next + numbersOfBranch
	return nil
}

// useNumber keeps new rows from getting the number of another row.
func (p *Plan) useNumber(number int64) {
	if number < p.end {
		p.next = max(p.next, number+1)
	}
}

// hasNumbersInFile tells whether the key counts the rows and the file has it, as an export does.
func (t *Table) hasNumbersInFile() bool {
	key := t.Columns[0]
	isCounter := strings.HasPrefix(key.Name, importactions.RowNumber) && key.Type == "INTEGER"
	return isCounter && key.field >= 0 && len(t.Key) == 1 && t.Key[0] == key.Name
}

// numberAddedLines gives numbers to the lines that somebody has added to an export without one. Only Replace may do so, because a second
// import of the file must not add these rows again.
func (f *File) numberAddedLines(ctx context.Context, t *Table) error {
	var added []int
	n := 0
	err := f.rows(ctx, t, func(_ int64, row []any) error {
		if number, isNumbered := row[0].(int64); isNumbered {
			t.Plan.useNumber(number)
		} else {
			added = append(added, n)
		}
		n++
		return nil
	})
	if err != nil {
		return err
	}

	for i, n := range added {
		t.Plan.numbers[n] = t.Plan.next + int64(i)
	}
	return nil
}
