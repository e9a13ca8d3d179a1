package filemerge

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The branch has merged main, and the user has left out one of main's commits. That commit is now in the merge base, but not in the
// branch's file. A three-way merge back into main would take this for its removal, and would undo it. FileNamed checks for this case, in
// which the source's commits are merged one by one instead.

// lacksCommitsOfTarget tells whether a merge on the source has left out a commit of a file that the target has.
func (m *Merger) lacksCommitsOfTarget(name string) (lacks bool, err error) {
	if m.Terms.Source.IsZero() {
		return false, nil
	}
	err = m.Past.EachMerge(m.Terms.Source, m.Past.Target, func(b branch.Block, record branch.MergeRecord) error {
		leftOut, err := m.Past.ExclusionsIn(b, record, verdict.IsLeftOut)
		if err != nil || len(leftOut) == 0 {
			return err
		}
		entries, err := history.ReadBlock(m.Past.History, b)
		if err != nil {
			return err
		}
		for _, entry := range entries {
			id := entry.Transaction.ID()
			if leftOut[id] == "" {
				continue
			}
			h, err := sqlcontract.DecodeHeader(entry.Transaction.Data)
			if err != nil {
				return err
			}
			counts, err := m.Past.Counts(id)
			if err != nil {
				return err
			}
			lacks = lacks || counts && h.Contract == name
		}
		return nil
	})
	return lacks, history.Lacking(err)
}
