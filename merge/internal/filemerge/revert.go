package filemerge

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
)

// A user reverts an old commit of a plain database, and later commits must stay. That is a three-way merge: its base is the version after
// the reverted commits, theirs is the version before them, and ours is the present one. This file sets that merge up.

// Revert fills r with the revert of what the blocks after since, up to last, have changed in a plain database. If position is not -1, it
// reverts only that transaction of last. It returns a row for each conflict.
func (m *Merger) Revert(name string, since, last branch.Block, position int, r *plainmerge.Revert) (conflicts []tablerow.Row, err error) {
	if r.Present, err = m.versionAt(m.Past.Target, name); err != nil {
		return nil, err
	}
	if r.Before, r.After, err = m.versionsAround(name, since, last, position); err != nil {
		return nil, err
	}

	later := laterHistory{merger: m, head: m.Past.Target, base: last.ID}
	earlier := plainmerge.History(laterHistory{merger: m, head: last.ID, base: since.ID}) // a key that was reused has another row in both directions
	if position >= 0 {
		later.base, earlier = since.ID, plainmerge.NoHistory{}
		if later.seen, err = history.ReadBlock(m.Past.History, last); err != nil {
			return nil, err
		}
		later.seen = later.seen[:position+1]
	}

	rules, err := m.rulesOf(name)
	if err != nil {
		return nil, err
	}
	r.Result, err = plainmerge.Merge(plainmerge.Input{
		Rules:   rules,
		Base:    r.After,
		Ours:    plainmerge.Side{Version: r.Present, History: later},
		Theirs:  plainmerge.Side{Version: r.Before, History: withoutCopies{earlier}},
		Compile: m.Past.Engine.CompilePlain,
	})
	if err != nil || len(r.Conflicts) == 0 {
		return nil, err
	}

	contract, err := m.Past.Engine.Compile(name, r.Source)
	if err != nil {
		return nil, err
	}
	for _, c := range r.Conflicts {
		row, conflict := ConflictOf(contract, c)
		row.Conflicts = []model.Conflict{conflict}
		conflicts = append(conflicts, row)
	}
	return conflicts, nil
}

// versionsAround returns a plain database before and after what Revert reverts.
func (m *Merger) versionsAround(name string, since, last branch.Block, position int) (before, after plaindb.Version, err error) {
	if position < 0 {
		if before, err = m.Past.Engine.Plain(since.State, name); err != nil {
			return before, after, err
		}
		after, err = m.Past.Engine.Plain(last.State, name)
		return before, after, err
	}

	f := &File{Name: name}
	if before, err = m.versionIn(f, last.ID, position); err != nil {
		return before, after, err
	}
	after, err = m.versionIn(f, last.ID, position+1)
	return before, after, err
}

// withoutCopies is the History of a side that lies before the base, so that no merge has renumbered its rows.
type withoutCopies struct{ plainmerge.History }

func (withoutCopies) Restated([]byte) ([][]byte, error) { return nil, nil }
