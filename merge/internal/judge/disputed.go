package judge

import (
	"errors"

	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// An earlier merge into main has excluded an edit of the branch, and the branch still has it. The row then differs on the two sides,
// although no new step changes it. Such a transaction is called disputed. The planner and package restate ask this file about it when they
// compare the result of a merge with the rows of the source. It adds no finding.

// DisputedWrite returns a change of a row by a transaction that one side has, and that an earlier merge has kept out of the other side. It
// returns nil if there is none.
func (j *Judge) DisputedWrite(onSource *history.Past, key []byte) (*lineage.Write, error) {
	write, err := j.writeMissingIn(j.Past, j.Terms.Source, key)
	if write != nil || err != nil {
		return write, err
	}
	return j.writeMissingIn(onSource, j.Past.Target, key)
}

// writeMissingIn returns the last change of a row up to the block head whose transaction the other side lacks and does not get now, or nil.
func (j *Judge) writeMissingIn(other *history.Past, head objectstore.Hash, key []byte) (*lineage.Write, error) {
	var failure error
	write, err := j.Target.LastWrite(head, key, func(write lineage.Write) bool {
		e := j.Source.Steps[write.Id]
		arrives := e != nil && !j.IsKnown(e)
		isDeployOrPatch := write.Header.Kind != sqlcontract.KindCall // SQL and row changes are calls too
		if arrives || isDeployOrPatch || failure != nil {
			return false
		}
		var has bool
		has, failure = other.HasRun(write.Id)
		return !has
	})
	return write, errors.Join(failure, err)
}

// DiffersByLeftOut tells whether one of the rows differs because somebody has chosen to keep an edit of the source out of the target.
func (j *Judge) DiffersByLeftOut(keys [][]byte) (bool, error) {
	checked := map[objectstore.Hash]bool{}
	for _, key := range keys {
		write, err := j.writeMissingIn(j.Past, j.Terms.Source, key)
		if err != nil {
			return false, err
		}
		if write == nil || checked[write.Id] {
			continue
		}
		checked[write.Id] = true
		if leftOut, err := j.Past.HasPickExcluded(write.Id, verdict.IsLeftOut); err != nil || leftOut {
			return leftOut, err
		}
	}
	return false, nil
}
