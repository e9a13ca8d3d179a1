package filemerge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Main deletes task 7, and a clone keeps its edit of that task. The copy of the clone's commits then inserts the row. No other replica gets
// the blocks of these commits, so only a claim can tell later merges that this is still task 7.

// ClaimOfReturns names the rows that a copy inserts although the target has had them before. The copy brings the commits of a file up to a
// step, and base is the version from which they were merged.
func (m *Merger) ClaimOfReturns(f *File, step *incoming.Step, base plaindb.Version, copied plaindb.Step) ([]claims.Return, error) {
	if changesSchema := copied.Source != ""; changesSchema {
		return nil, nil
	}
	hasUndos := slices.ContainsFunc(f.Steps, mayUndoDeletion)

	return claims.ReturnsIn(copied.Rows, func(key []byte) (objectstore.Hash, error) {
		_, isInBase, err := base.Rows.Get(key)
		isNew := !isInBase && !hasUndos // so its history need not be read
		if err != nil || isNew {
			return objectstore.Hash{}, err
		}
		return m.sharedInsertion(step.Block, key)
	})
}

func mayUndoDeletion(step *incoming.Step) bool {
	return step.RestatedClaims().Undoes() || len(step.Claims.Returns) > 0
}

// sharedInsertion returns the block that has inserted the source's row under a key, or zero if the target lacks that block.
func (m *Merger) sharedInsertion(source objectstore.Hash, key []byte) (objectstore.Hash, error) {
	block, err := m.HistoryOf(source, m.Past.Target).Line.InsertedIn(source, key)
	if history.IsUnavailable(err) { // a merge needs no claim
		return objectstore.Hash{}, nil
	}
	if err != nil || block.IsZero() {
		return objectstore.Hash{}, err
	}
	isShared, err := m.Past.History.IsAncestor(block, m.Past.Target)
	if err != nil || !isShared {
		return objectstore.Hash{}, history.Lacking(err)
	}
	return block, nil
}
