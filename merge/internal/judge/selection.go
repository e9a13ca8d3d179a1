package judge

import (
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/model"
)

// A cherry-pick can name a part of a unit, and a merge by cell replays only the deploy of one. This file finds the other parts beside a
// step in the source's history.

// judgeSelection finds units of which a cherry-pick lacks a part.
func (j *Judge) judgeSelection() error {
	for _, u := range j.Source.Units {
		for _, e := range u.Steps {
			other, err := j.Source.MissingPartBeside(e)
			if err != nil {
				return err
			}
			if other != nil && j.progressOfUnit(u).changed != nil && (e.AsWritten().Class == incoming.Imported) == (other.AsWritten().Class == incoming.Imported) {
				j.Add(e, finding.Finding{Kind: model.Split, Text: "is picked without transaction " + other.ID.Short() + " of block " + other.Block.Short() + ", which belongs to the same " + u.Noun() + "; a range of blocks such as BRANCH~2..BRANCH picks them together"})
				break
			}
		}
	}
	return nil
}
