package merge

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A source that has left out commits of the target has them in the merge base, and not in its file. A merge of the three versions would take
// that for their removal. So the source's commits are merged one by one instead.

// lacksCommitsOfTarget tells whether a merge on the source has left out a commit of a file that the target has.
func (j *judge) lacksCommitsOfTarget(name string) (lacks bool, err error) {
	if j.terms.Source.IsZero() {
		return false, nil
	}
	err = j.eachMerge(j.terms.Source, j.Target, func(b branch.Block, record branch.MergeRecord) error {
		leftOut, err := j.exclusionsIn(b, record, isLeftOut)
		if err != nil || len(leftOut) == 0 {
			return err
		}
		entries, err := readBlock(j.History, b)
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
			counts, err := j.Counts(id)
			if err != nil {
				return err
			}
			lacks = lacks || counts && h.Contract == name
		}
		return nil
	})
	return lacks, lacking(err)
}
