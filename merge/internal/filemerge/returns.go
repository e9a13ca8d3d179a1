package filemerge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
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
	return claims.ReturnsIn(copied.Rows, sharedRows{
		source:   m.HistoryOf(step.Block, m.Past.Target).Line,
		target:   m.Past,
		base:     base,
		hasUndos: slices.ContainsFunc(f.Steps, mayUndoDeletion),
	})
}

func mayUndoDeletion(step *incoming.Step) bool {
	return step.RestatedClaims().Undoes() || len(step.Claims.Returns) > 0
}

// sharedRows is the claims.DeletedRows of a copy. It knows the rows of the source that come from a block which the target has too.
type sharedRows struct {
	source   *lineage.Side
	target   *history.Past
	base     plaindb.Version
	hasUndos bool // the source may have brought back rows that the base lacks
}

func (r sharedRows) BlockWith(key []byte) (objectstore.Hash, error) {
	_, isInBase, err := r.base.Rows.Get(key)
	isNew := !isInBase && !r.hasUndos // so its history need not be read
	if err != nil || isNew {
		return objectstore.Hash{}, err
	}

	block, err := r.source.InsertedIn(r.source.Past.Target, key)
	if history.IsUnavailable(err) { // a merge needs no claim
		return objectstore.Hash{}, nil
	}
	if err != nil || block.IsZero() {
		return objectstore.Hash{}, err
	}
	isShared, err := r.target.History.IsAncestor(block, r.target.Target)
	if err != nil || !isShared {
		return objectstore.Hash{}, history.Lacking(err)
	}
	return block, nil
}
