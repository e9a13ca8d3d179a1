package lineage

import (
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// recordedChoices returns the target's edits whose choices the merges on the source have recorded, and the chosen rows.
func (w *Side) recordedChoices() (found SettledRows, edits map[objectstore.Hash]bool, err error) {
	found, edits = SettledRows{}, map[objectstore.Hash]bool{}
	err = w.Past.EachMerge(w.Source, w.Past.Target, func(b branch.Block, record branch.MergeRecord) error {
		choices := claims.ChoicesOf(record.Extensions)
		if len(choices) == 0 || record.Kind != branch.Picked {
			return nil
		}
		restated, err := w.Past.ExclusionsIn(b, record, verdict.IsRestatedWithChoices)
		if err != nil {
			return err
		}

		for i, v := range record.Verdicts {
			hasArrived := v.Code == branch.Included || restated[v.Transaction] != ""
			rows, hasChoices := choices[uint64(i)]
			if !hasArrived || !hasChoices {
				continue
			}
			keys, err := w.chosenKeys(b.ID, v, rows)
			if err != nil && !history.IsUnavailable(err) {
				return err
			}
			for _, key := range keys {
				found[string(key)] = SettledBy{v.Transaction}
				edits[v.Transaction] = true
			}
		}
		return nil
	})
	return found, edits, err
}

// chosenKeys returns the state keys that the record of a picked block claims for a verdict, see claims.Choices. It returns none if that is an edit of another branch than
// the target, or has no such changes.
func (w *Side) chosenKeys(picked objectstore.Hash, v branch.Verdict, rows []uint32) (keys [][]byte, err error) {
	onTarget, _, err := w.Past.Execution(v.Transaction)
	if err != nil || onTarget.IsZero() {
		return nil, err
	}
	if len(rows) == 0 {
		return w.keysChangedIn(picked, v.Transaction)
	}

	ran, err := w.Past.Find(v.Block, v.Transaction)
	if err != nil {
		return nil, err
	}
	changes, err := w.Blocks.Changes(v.Block, ran.Position)
	if err != nil || slices.Max(rows) >= uint32(len(changes)) {
		return nil, err
	}

	for _, i := range rows {
		if !tablerow.IsData(changes[i].Key) {
			return nil, nil
		}
		keys = append(keys, changes[i].Key)
	}
	return keys, nil
}

// keysChangedIn returns the state keys of the rows that a transaction has edited in a block.
func (w *Side) keysChangedIn(block, tx objectstore.Hash) ([][]byte, error) {
	ran, err := w.Past.Find(block, tx)
	if err != nil {
		return nil, err
	}
	changes, err := w.editedRows(block, ran.Position)
	return slicesx.Map(changes, func(c sqlcontract.RowChange) []byte { return c.Key }), err
}
