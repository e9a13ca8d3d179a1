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

// When somebody resolves a conflict, the record of the picked block claims the rows that the choice was about, see claims.Choices. An edit
// may have changed a thousand rows, of which only one had a conflict. This file reads these claims for SettledOnSource, which otherwise has
// to take all rows of the edit for chosen.

// recordedChoices returns the target's edits whose choices the merges on the source have recorded, and the chosen rows.
func (s *Side) recordedChoices() (found SettledRows, edits map[objectstore.Hash]bool, err error) {
	found, edits = SettledRows{}, map[objectstore.Hash]bool{}
	err = s.Past.EachMerge(s.Source, s.Past.Target, func(b branch.Block, record branch.MergeRecord) error {
		choices := claims.ChoicesOf(record.Extensions)
		if len(choices) == 0 || record.Kind != branch.Picked {
			return nil
		}
		restated, err := s.Past.ExclusionsIn(b, record, verdict.IsRestatedWithChoices)
		if err != nil {
			return err
		}

		for i, v := range record.Verdicts {
			hasArrived := v.Code == branch.Included || restated[v.Transaction] != ""
			rows, hasChoices := choices[uint64(i)]
			if !hasArrived || !hasChoices {
				continue
			}
			keys, err := s.chosenKeys(b.ID, v, rows)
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

// chosenKeys turns the row indexes that a picked block claims for a verdict into state keys. An empty list stands for all rows that the
// transaction has edited in that block. It returns none if the transaction is not in effect on the target, or if the indexes do not fit its
// changes.
func (s *Side) chosenKeys(picked objectstore.Hash, v branch.Verdict, rows []uint32) (keys [][]byte, err error) {
	onTarget, _, err := s.Past.Execution(v.Transaction)
	if err != nil || onTarget.IsZero() {
		return nil, err
	}
	if len(rows) == 0 {
		return s.keysChangedIn(picked, v.Transaction)
	}

	ran, err := s.Past.Find(v.Block, v.Transaction)
	if err != nil {
		return nil, err
	}
	changes, err := s.Blocks.Changes(v.Block, ran.Position)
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
func (s *Side) keysChangedIn(block, tx objectstore.Hash) ([][]byte, error) {
	ran, err := s.Past.Find(block, tx)
	if err != nil {
		return nil, err
	}
	changes, err := s.editedRows(block, ran.Position)
	return slicesx.Map(changes, func(c sqlcontract.RowChange) []byte { return c.Key }), err
}
