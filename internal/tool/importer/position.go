package importer

import (
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/repo"
)

// planByPosition sets t.Plan by the rule of release 1.0 for a table whose key counts the rows. If the table has the
// beginning of the file as consecutive rows, these are skipped. All other rows are new, even if equal ones are stored.
func (f *File) planByPosition(ctx context.Context, r *repo.Repository, o LoadOptions, t *Table) error {
	o.Other = Append
	if _, err := f.matchRows(ctx, r, o, t); err != nil {
		return err
	}

	stored, isStored := map[int64]uint64{}, map[uint64]bool{}
	err := f.eachStored(ctx, r, o.Branch, t, func(row []any) {
		number, _ := row[0].(int64)
		stored[number] = hash(row[1:])
		isStored[stored[number]] = true
	})
	if err != nil {
		return err
	}
	var file []uint64
	var places []int64
	err = f.rows(ctx, t, func(at int64, row []any) error {
		file, places = append(file, hash(row[1:])), append(places, at)
		return nil
	})
	if err != nil {
		return err
	}

	plan, first := t.Plan, likeliestStart(stored, file)
	known, next, again := storedPrefix(stored, file, first), plan.next, 0
	for i := range min(len(file), len(plan.fates)) { // the load refuses a file that has grown
		number := first + int64(i)
		_, present := stored[number]
		switch {
		case i >= known:
			number = next
			next++
			if isStored[file[i]] {
				again++
			}
		case present:
			plan.fates[i] = Repeated
			if len(plan.Repeated) < listedPlaces {
				plan.Repeated = append(plan.Repeated, places[i])
			}
		default:
			plan.numbers[i] = number
		}
		if i < len(plan.differ.added) {
			plan.differ.added[i].new[0] = number
		}
		if i < len(plan.Samples) {
			plan.Samples[i][0] = number
		}
	}
	plan.differ.added = slices.DeleteFunc(plan.differ.added, func(c rowChange) bool { return plan.fates[c.n] != Inserted })
	if again > 0 {
		f.Draft.note(t.Name, "gets %s again, because no key shows that equal rows are the same", aergosql.Plural(again, "row"))
	}
	return nil
}

// likeliestStart returns the number for the first row of a file with which most stored rows have their places in it.
// Both arguments have hashes of values, and stored has them by the numbers of the rows.
func likeliestStart(stored map[int64]uint64, file []uint64) (best int64) {
	firstPlace := map[uint64]int64{}
	for i, row := range slices.Backward(file) {
		firstPlace[row] = int64(i)
	}

	votes := map[int64]int{}
	for number, row := range stored {
		place, inFile := firstPlace[row]
		if !inFile {
			continue
		}
		start := number - place
		votes[start]++
		if votes[start] > votes[best] || votes[start] == votes[best] && start < best {
			best = start
		}
	}
	return best
}

// storedPrefix returns how many rows at the beginning of a file were stored from the number first on. Some of them may
// have been deleted since. A few equal rows count as a coincidence.
func storedPrefix(stored map[int64]uint64, file []uint64, first int64) (length int) {
	found, differs := 0, false
	for i, row := range file {
		values, present := stored[first+int64(i)]
		if differs = present && values != row; differs {
			break
		}
		if present {
			found, length = found+1, i+1
		}
	}

	mostOfFile := 2*found > len(file)
	continuesTable := !differs && (found == len(stored) || found >= surelyEqual)
	if !mostOfFile && !continuesTable {
		return 0
	}
	return length
}
