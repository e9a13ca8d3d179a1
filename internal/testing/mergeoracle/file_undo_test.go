package mergeoracle

import (
	"fmt"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/repo"
)

func TestUndoneDeletionsOfFilesLoseNoWork(t *testing.T) {
	tier.Needs(t, "sqlite3")
	judgeAll(t, newFileStoryWithUndos, historyCount(t, 6, 1))
}

func TestRareHistoriesWithUndos(t *testing.T) {
	tier.Needs(t, "sqlite3")
	playAll(t, newFileStoryWithUndos, map[string]uint64{
		"a source has merged by cell what a third branch has left out":    23,
		"the same after the rename of a table":                            66791130773652,
		"a restored row in commits that are merged one by one":            109507551867850,
		"a restored row after a dropped column was left out":              47626398280989,
		"an edit of a row that the source has deleted and restored":       52274119592688,
		"a deletion against an edit, of a row that the base has restored": 52274119592760,
		"a choice about a foreign key after a choice between two rows":    47626398281159,
		"a picked deletion and its restore, with AUTOINCREMENT":           76372838671864,
	})
}

// newFileStoryWithUndos has only merges, because a rebase may stop at a deletion before it comes to the revert.
func newFileStoryWithUndos(seed uint64) story {
	s := newFileStory(seed)
	s.undoes = true
	for i := range s.steps {
		if s.steps[i].command != "" {
			s.steps[i].command = mergeCommand
		}
	}
	return s
}

// deleteAndUndo may commit the deletion of all rows of a table, and then brings them back. The model learns nothing of that.
func (h *fileHistory) deleteAndUndo(s step) error {
	random := h.randomFor(step{number: -s.number})
	before := h.state[s.branch]
	table := oneOf(random, h.app.tables...)
	if random.IntN(2) == 0 || len(before.file.rows(table)) == 0 {
		return nil
	}

	sql := fmt.Sprintf("DELETE FROM %s;", before.file.nameOf(table))
	if table == customerTable {
		sql = fmt.Sprintf("DELETE FROM %s; %s", before.file.nameOf(billTable), sql)
	}
	h.note("sqlite3 %s %q && aergo commit", fileName, sql)
	if _, err := h.app.run(h.ctx, sql); err != nil {
		return err
	}
	if err := h.commitFile(); err != nil {
		return err
	}

	var err error
	if random.IntN(2) == 0 {
		h.note("aergo revert HEAD --yes")
		_, err = h.repo.Revert(h.ctx, h.key, s.branch, repo.RevertOptions{Into: s.branch})
	} else {
		h.note("aergo restore HEAD~1 --yes")
		_, err = h.repo.RestoreRows(h.ctx, h.key, before.head.String(), repo.RestoreOptions{Into: s.branch})
	}
	if err != nil {
		return err
	}
	return h.checkOut(s.branch)
}
