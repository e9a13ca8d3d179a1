package filemerge

import (
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Main and the branch each insert a row into a tracked file, and SQLite gives both the number 8. The engine would take them for one row. Package
// plainmerge can keep both, and renumber the branch's row. This file chooses the three versions for it, in a merge and in a cherry-pick.

// MergeAllSteps merges all commits of a file without choices: at once if it can, and otherwise one by one, skipping those that isKnown
// selects. origins has the versions of both sides, or nothing if the result has just the source's rows.
func (m *Merger) MergeAllSteps(f *File, isKnown func(*incoming.Step) bool) (merged plainmerge.Result, origins []plaindb.Version, err error) {
	if !m.Terms.Source.IsZero() && !f.HasLeftOut {
		merged, in, err := m.Merge(f, m.Terms.Source, nil)
		if err != nil || merged.Rows == in.Theirs.Rows {
			return merged, nil, err
		}
		return merged, []plaindb.Version{f.Ours, in.Theirs.Version}, nil
	}

	origins = []plaindb.Version{f.Ours}
	for _, e := range f.Steps {
		if isKnown(e) {
			continue
		}
		in, err := m.PickInput(f, e)
		if err != nil {
			return merged, nil, err
		}
		next, err := plainmerge.Merge(in)
		if err != nil {
			return merged, nil, err
		}
		merged.Add(next)
		f.Learned.Add(next.Learned)
		f.AdvanceTo(next.Version)
		origins = append(origins[:1], in.Theirs.Version)
	}
	merged.Version = f.Present
	return merged, origins, nil
}

// CrosswiseObstacle is the obstacle that Merge reports if several merge bases give different results.
const CrosswiseObstacle = "the branches have merged each other crosswise, and their merge bases give different results; a rebase of one onto the other avoids that"

// Merge merges a file up to a block of the source, and returns the result and its last input. choose answers conflicts, and may be nil.
//
// If the branches have merged each other crosswise, there are several merge bases. The result is then the first one with conflicts. If
// none has any, all must be the same.
func (m *Merger) Merge(f *File, source objectstore.Hash, choose func(plainmerge.Conflict) plainmerge.Choice) (merged plainmerge.Result, in plainmerge.Input, err error) {
	bases, err := m.Past.History.MergeBases(source, m.Past.Target)
	if err != nil {
		return merged, in, history.Lacking(err)
	}
	if len(bases) == 0 {
		return plainmerge.Result{Version: f.Ours, Obstacles: []string{"the branches have no common block"}}, in, nil
	}

	for i, base := range bases {
		if m.mayHavePushed() {
			if base, err = m.afterArrivedCommits(f, base, source); err != nil {
				return merged, in, err
			}
		}
		if in, err = m.mergeInput(f, base, source); err != nil {
			return merged, in, err
		}
		in.Choose = choose
		result, err := plainmerge.Merge(in)
		if err != nil {
			return merged, in, err
		}

		result.FollowsRows = result.FollowsRows || merged.FollowsRows
		merged.FollowsRows = result.FollowsRows
		hasFirstConflicts := len(merged.Conflicts) == 0 && len(result.Conflicts) > 0
		if i == 0 || hasFirstConflicts {
			merged = result
			continue
		}

		isSame, err := result.HasSameContent(merged.Version)
		if err != nil {
			return merged, in, err
		}
		if !isSame && len(merged.Conflicts) == 0 {
			merged.Obstacles = append(merged.Obstacles, CrosswiseObstacle)
		}
	}
	return merged, in, nil
}

// mergeInput returns the versions for the merge of the source up to a block, from a merge base.
func (m *Merger) mergeInput(f *File, base, source objectstore.Hash) (in plainmerge.Input, err error) {
	if in.Base, err = m.versionAt(base, f.Name); err != nil {
		return in, err
	}
	if in.Theirs.Version, err = m.versionAt(source, f.Name); err != nil {
		return in, err
	}
	if in.LaterNumbers, err = m.laterNumbers(f); err != nil {
		return in, err
	}
	in.Ours.Version, in.Compile = f.Ours, m.Past.Engine.CompilePlain
	in.Rules, in.Followed, in.TheirKeysAreShared = f.rules, f.Followed, m.Terms.MergesMain
	in.AsksAboutOrphans = f.AsksAboutOrphans
	err = m.addHistories(&in, f, base, source)
	return in, err
}

// afterArrivedCommits returns the base for a source that has pushed its first commits already: the last block up to which the target has
// all commits of a file, because the later ones were made on that version. It returns the merge base if the target has none of them.
func (m *Merger) afterArrivedCommits(f *File, base, source objectstore.Hash) (objectstore.Hash, error) {
	line, err := m.LineSince(base, source)
	if err != nil {
		return base, err
	}
	last := base
	for _, b := range line {
		commits, err := m.commitsOn(f, []branch.Block{b}, base, m.Past.Target)
		if err != nil {
			return base, err
		}
		if slices.ContainsFunc(commits, func(c lineCommit) bool { return !c.isShared }) {
			break
		}
		isMovedWork := b.MergeRecord.IsZero() && !slices.ContainsFunc(commits, func(c lineCommit) bool { return !c.isCopy })
		if !m.Terms.IsWaiting && !isMovedWork {
			break
		}
		if len(commits) > 0 {
			last = b.ID
		}
	}
	return last, nil
}

// mayHavePushed tells whether the target may have got commits of the source by a push. The source is then the waiting work of a clone, or a
// branch to which such work has moved, and which therefore has copies of it.
func (m *Merger) mayHavePushed() bool { return m.Terms.IsWaiting || m.Source.HasRestated }

// PickInput returns the input for the cherry-pick of one commit. Base and Theirs are the versions before and after it, and Ours is f.Present.
func (m *Merger) PickInput(f *File, e *incoming.Step) (in plainmerge.Input, err error) {
	block, position, err := m.wholeExecution(e)
	if err != nil {
		return in, err
	}
	if in.Base, err = m.versionIn(f, block, position); err != nil {
		return in, err
	}
	if in.Theirs.Version, err = m.versionIn(f, block, position+1); err != nil {
		return in, err
	}
	if in.LaterNumbers, err = m.laterNumbers(f); err != nil {
		return in, err
	}
	if in.Later, err = m.versionAt(f.Steps[len(f.Steps)-1].Block, f.Name); err != nil {
		return in, err
	}
	in.Theirs.History, in.IsPick = plainmerge.NoHistory{}, true

	target := m.HistoryOf(m.Past.Target, block)
	target.commits = sync.OnceValues(func() ([]plainmerge.Commit, error) { return m.commitsOfTarget(f, block) })
	in.Ours.Version, in.Earlier = f.Present, f.Learned
	in.Ours.History = pickHistory{target, m.HistoryOf(block, m.Past.Target), f.written}
	in.Compile, in.Rules, in.Followed = m.Past.Engine.CompilePlain, f.rules, f.Followed
	in.AsksAboutOrphans = f.AsksAboutOrphans
	return in, nil
}

// wholeExecution returns the last place where a commit has made all its changes. A consistent merge runs a deploy without its rows, so the
// search goes back through such merges to the branch from which the commit came.
func (m *Merger) wholeExecution(e *incoming.Step) (block objectstore.Hash, position int, err error) {
	if err := e.Locate(); err != nil {
		return block, 0, err
	}
	for block, position = e.Block, e.Position; ; {
		b, err := m.Past.History.Read(block)
		if err != nil || len(b.Parents) < 2 {
			return block, position, err
		}
		record, err := branch.ReadMergeRecord(m.Past.Store, b.MergeRecord)
		if err != nil || record.Kind != branch.Consistent {
			return block, position, err
		}

		earlier, at, err := m.Past.ExecutionAt(e.ID, b.Parents[1])
		if err != nil || earlier.IsZero() {
			return block, position, err
		}
		block, position = earlier, at
	}
}
