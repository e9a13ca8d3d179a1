package merge

import (
	"errors"

	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A merge can keep a transaction out of one side, while the other side keeps it. Their rows then differ even if one side contains the
// other. This file finds such transactions.

// disputedWrite returns a change of a row by a transaction that one side has, and that an earlier merge has kept out of the other side. It
// returns nil if there is none.
func (j *judge) disputedWrite(onSource *Past, key []byte) (*rowWrite, error) {
	write, err := j.writeMissingIn(j.Past, j.terms.Source, key)
	if write != nil || err != nil {
		return write, err
	}
	return j.writeMissingIn(onSource, j.Target, key)
}

// writeMissingIn returns the last change of a row up to the block head whose transaction the other side lacks and does not get now, or nil.
func (j *judge) writeMissingIn(other *Past, head objectstore.Hash, key []byte) (*rowWrite, error) {
	var failure error
	write, err := j.target.lastWrite(head, key, func(write rowWrite) bool {
		e := j.steps[write.id]
		if arrives := e != nil && !e.isKnown; arrives || write.header.Kind != sqlcontract.KindCall || failure != nil {
			return false
		}
		var has bool
		has, failure = other.hasRun(write.id)
		return !has
	})
	return write, errors.Join(failure, err)
}

// differsByLeftOut tells whether one of the rows differs because somebody has chosen to keep an edit of the source out of the target.
func (j *judge) differsByLeftOut(rows []Difference) (bool, error) {
	checked := map[objectstore.Hash]bool{}
	for _, row := range rows {
		write, err := j.writeMissingIn(j.Past, j.terms.Source, row.Key)
		if err != nil {
			return false, err
		}
		if write == nil || checked[write.id] {
			continue
		}
		checked[write.id] = true
		if leftOut, err := j.hasPickExcluded(write.id, isLeftOut); err != nil || leftOut {
			return leftOut, err
		}
	}
	return false, nil
}
