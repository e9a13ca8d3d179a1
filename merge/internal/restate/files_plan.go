package restate

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge/internal/filemerge"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/model"
)

// Before the first step, this file decides how the commits of each plain database arrive. If only the branch has committed to it, they find the
// rows that their authors had, and run as they are. If main has committed too, files.go restates them. It merges them together, as one unit, unless
// each commit needs a result of its own (File.IsPicked), as in a cherry-pick.

// chooseFiles leaves only the files that must be restated in r.Files, and decides for each whether its commits are merged one by one.
func (r *Restater) chooseFiles() error {
	for _, f := range r.Files.InOrder() {
		runsAsSigned, err := r.continuesTarget(f)
		if err != nil && !errors.Is(err, wire.ErrErased) {
			return err
		}
		if isErased := err != nil; runsAsSigned || isErased {
			delete(r.Files.Files, f.Name)
			continue
		}
		if f.IsPicked, err = r.needsSingleCommits(f); err != nil {
			return err
		}
		if f.IsPicked {
			continue
		}

		if err := r.joinCommits(f); err != nil {
			return err
		}
	}
	return nil
}

// continuesTarget tells whether the commits of a file lead from the target's version to the merged one, one after the other.
func (r *Restater) continuesTarget(f *filemerge.File) (bool, error) {
	if f.Ours.Source == "" {
		return true, nil
	}
	present := f.Ours
	for _, step := range f.Steps {
		if isSkipped, err := r.Past.HasRun(step.ID); err != nil || isSkipped {
			return false, err
		}
		in, err := r.Files.PickInput(f, step)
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

	merged, _, err := r.Files.Merge(f, r.Terms.Source, nil)
	if err != nil || len(merged.Conflicts)+len(merged.Obstacles) > 0 {
		return false, err
	}
	return present.Equal(merged.Version)
}

// needsSingleCommits tells whether the commits of a file are merged one by one. If waiting commits would break the file together, that shows
// which of them is the cause, and the others can arrive without it. A choice about a commit comes from such a plan, and must keep its meaning.
func (r *Restater) needsSingleCommits(f *filemerge.File) (bool, error) {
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

	merged, in, err := r.Files.Merge(f, r.Terms.Source, r.fileChoice)
	if err != nil || len(merged.Obstacles) > 0 {
		return true, err
	}
	problems, err := problemsOf(f, merged, in)
	return len(problems) > 0, err
}

// joinCommits makes one unit of the commits of a file, because a later commit may need any earlier one. A commit that the target has
// reverted does not arrive in any case, and keeps a conflict of its own.
func (r *Restater) joinCommits(f *filemerge.File) error {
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
	if len(f.Steps) == 0 {
		delete(r.Files.Files, f.Name)
	}
	return nil
}
