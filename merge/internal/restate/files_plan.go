package restate

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/merge/internal/filemerge"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Before the first step, this file decides how the commits of each plain database arrive. If only the branch has committed to it, they find the
// rows that their authors had, and run as they are. If main has committed too, files.go restates them. It merges them together, as one unit, unless
// each commit needs a result of its own (isPicked), as in a cherry-pick.

// A restatedFile is a plain database whose commits are restated.
type restatedFile struct {
	*filemerge.File
	isPicked     bool // its commits are merged one by one, as in a cherry-pick
	awaitsChoice bool // an earlier commit of a cherry-pick has a conflict
	isRefused    bool // the target does not take one of the commits

	asked      map[string]askedRow       // by state key, the last conflict to which the choice for that key has applied
	laterNeeds map[sqlcontract.Once]bool // the transactions that later waiting work needs; nil until it is read
}

// An askedRow is a conflict about a whole row, in one step of a cherry-pick.
type askedRow struct {
	plainmerge.Conflict
	at *incoming.Step
}

// chooseFiles sets r.files, and decides for each file whether its commits are merged one by one.
func (r *Restater) chooseFiles() error {
	changed, err := r.Files.ChangedFiles()
	if err != nil {
		return err
	}
	for _, file := range changed {
		f := &restatedFile{File: file, asked: map[string]askedRow{}}
		if f.Followed, err = r.followedTables(f.Name); err != nil {
			return err
		}
		runsAsSigned, err := r.continuesTarget(f)
		if err != nil && !errors.Is(err, wire.ErrErased) {
			return err
		}
		if isErased := err != nil; runsAsSigned || isErased {
			continue
		}

		markJoinedByPush(f.Steps)
		f.AsksAboutOrphans = r.hasJoinedCommits(f)
		if f.isPicked, err = r.needsSingleCommits(f); err != nil {
			return err
		}
		if !f.isPicked {
			if err := r.joinCommits(f); err != nil {
				return err
			}
		}
		if len(f.Steps) > 0 {
			r.files = append(r.files, f)
		}
	}
	return nil
}

// followedTables returns the tables of a file for which a choice has accepted the suspected references.
func (r *Restater) followedTables(file string) (tables []string, err error) {
	for _, choice := range r.input.Choices {
		if !choice.FollowsReferences() {
			continue
		}
		name, table, _, err := sqlcontract.RowKey(choice.Key)
		if err != nil {
			return nil, err
		}
		if name == file && !slices.Contains(tables, table) {
			tables = append(tables, table)
		}
	}
	return tables, nil
}

// fileNamed returns a restated file, or nil.
func (r *Restater) fileNamed(name string) *restatedFile {
	return slicesx.Find(r.files, func(f *restatedFile) bool { return f.Name == name })
}

// continuesTarget tells whether the commits of a file lead from the target's version to the merged one, one after the other.
func (r *Restater) continuesTarget(f *restatedFile) (bool, error) {
	if f.Ours.Source == "" {
		return true, nil
	}
	present := f.Ours
	for _, step := range f.Steps {
		if isSkipped, err := r.Past.HasRun(step.ID); err != nil || isSkipped {
			return false, err
		}
		in, err := r.Files.PickInput(f.File, step)
		if err != nil {
			return false, err
		}
		if follows, err := present.Equal(in.Base); err != nil || !follows {
			return false, err
		}
		present = in.Theirs.Version
	}
	if r.Terms.Source.IsZero() {
		return true, nil
	}

	merged, _, err := r.Files.Merge(f.File, r.Terms.Source, nil)
	if err != nil || len(merged.Conflicts)+len(merged.Obstacles) > 0 {
		return false, err
	}
	return present.Equal(merged.Version)
}

// markJoinedByPush marks the commits in which a push has joined several waiting ones. It has put an empty commit before them for each of
// the others, and has given one time to all parts of the result.
func markJoinedByPush(steps []*incoming.Step) {
	for i := 1; i < len(steps); i++ {
		before, step := steps[i-1], steps[i]
		rows, hasRows := before.Args[sqlcontract.RowsArg].([]byte)
		followsEmpty := before.Header.HasRowChanges() && hasRows && len(rows) == 0
		isNextPart := before.Unit.IsJoined && before.Header.Created == step.Header.Created
		step.Unit.IsJoined = step.Unit.IsJoined || followsEmpty || isNextPart
	}
}

// hasJoinedCommits tells whether leaving out a commit of a file may give up others too. This merge joins them unless they are waiting or
// picked, and an earlier one may have done so. An orphan must then be a conflict of its row, and not of the commits.
func (r *Restater) hasJoinedCommits(f *restatedFile) bool {
	mayStandForSeveral := func(step *incoming.Step) bool {
		_, restates := step.Header.Restates()
		return restates || step.Unit.IsJoined
	}
	joinsNow := len(f.Steps) > 1 && !r.Terms.IsWaiting && !r.Terms.Source.IsZero()
	return joinsNow || slices.ContainsFunc(f.Steps, mayStandForSeveral)
}

// needsSingleCommits tells whether the commits of a file are merged one by one. If waiting commits would break the file together, that shows
// which of them is the cause, and the others can arrive without it. A choice about a commit comes from such a plan, and must keep its meaning.
func (r *Restater) needsSingleCommits(f *restatedFile) (bool, error) {
	if r.Terms.Source.IsZero() || f.HasLeftOut {
		return true, nil
	}
	if !r.Terms.IsWaiting || len(f.Steps) == 1 {
		return false, nil
	}
	isAboutFile := func(c model.UnitChoice) bool { return slices.Contains(f.Steps, r.Source.Steps[c.Transaction]) }
	if slices.ContainsFunc(r.input.Units, isAboutFile) {
		return true, nil
	}

	merged, in, err := r.Files.Merge(f.File, r.Terms.Source, r.fileChoice)
	if err != nil || len(merged.Obstacles) > 0 {
		return true, err
	}
	problems, err := problemsOf(f, merged, in)
	return len(problems) > 0, err
}

// joinCommits makes one unit of the commits of a file, because a later commit may need any earlier one. A commit that the target has
// reverted does not arrive in any case, and keeps a conflict of its own.
func (r *Restater) joinCommits(f *restatedFile) error {
	var joined []*incoming.Step
	for _, step := range f.Steps {
		revert, err := r.RevertOnTarget(step)
		if err != nil {
			return err
		}
		if revert.IsZero() {
			joined = append(joined, step)
		}
	}
	r.Source.Join(joined)
	f.Steps = joined
	return nil
}
