package judge

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/merge/internal/filemerge"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The engine applies the commits of a plain database key by key. If main has renumbered a row, a commit of the branch may then reach the
// wrong one. Package plainmerge follows the rows instead, but its result must be restated, which needs the right to write the file and
// replaces the authors' own commits. So a replay or a merge by cell stays the first choice. After the replay, this file sets RestatesFile
// where these would give a wrong or a broken file.

// Files judges the replay of the commits of each plain database.
func (j *Judge) Files(s *sqlcontract.Session, outcomes []model.Outcome) error {
	files, err := j.files.ChangedFiles()
	if err != nil {
		return err
	}
	for _, f := range files {
		if err := j.judgeFile(s, f, outcomes); err != nil && !errors.Is(err, wire.ErrErased) { // nobody can compare an erased row
			return err
		}
	}
	return nil
}

// judgeFile compares the replay of one file with the result of plainmerge. It skips a file that is new to the target, and one with a
// commit that the target has refused.
func (j *Judge) judgeFile(s *sqlcontract.Session, f *filemerge.File, outcomes []model.Outcome) error {
	outcomes = slices.DeleteFunc(slices.Clone(outcomes), func(o model.Outcome) bool { return !f.IsChangedBy(o) })
	isRefused := func(o model.Outcome) bool { return o.IsExcluded() && !doesNotFit(o) }
	if len(outcomes) == 0 || f.Ours.Source == "" || slices.ContainsFunc(outcomes, isRefused) {
		return nil
	}
	merged, origins, err := j.files.MergeAllSteps(f, j.IsKnown)
	if err != nil {
		return err
	}
	last := f.Steps[len(f.Steps)-1]

	// If a commit does not fit, the replay is of no use. The only question is whether a merge by cell would do.
	if slices.ContainsFunc(outcomes, doesNotFit) {
		restates, err := needsRestating(merged, origins)
		traits := j.Traits()
		skipsCalls := traits.NeedsReplay // a merge by cell would not run the source's other steps on the target's rows
		spoilsEdits := traits.ReusesKey || traits.recomputes
		j.traits.RestatesFile = j.traits.RestatesFile || restates || skipsCalls || spoilsEdits || f.HasLeftOut
		return err
	}

	// All commits have run, so their result must be sound, and the same as that of plainmerge.
	replayed, err := replayedVersion(s, f, outcomes)
	if err != nil {
		return err
	}
	isSame, err := replayed.HasSameWork(merged.Version)
	if err != nil {
		return err
	}
	problems := slices.Concat(merged.Problems, merged.Orphans)
	if changesSchema(origins) && len(problems) == 0 {
		if problems, err = filemerge.FlawsOf(plainmerge.Result{Version: replayed}, origins...); err != nil {
			return err
		}
	}

	changesOtherRows := !isSame
	if isOpen := len(merged.Conflicts)+len(merged.Obstacles) > 0; isOpen { // the replay may have combined what the merge would ask about
		skipsCommit := slices.ContainsFunc(f.Steps, j.IsKnown)
		changesOtherRows = merged.FollowsRows || j.Source.HasRestated || skipsCommit && !isSame
	}
	switch {
	case len(problems) > 0:
		j.Add(last, filemerge.Broken(f, problems))
	case changesOtherRows:
		j.Add(last, finding.Finding{Kind: model.Misplaced, Text: "would change other rows of " + f.Name + " than its author has changed"})
	default:
		return nil
	}
	j.traits.RestatesFile = true
	return nil
}

// doesNotFit tells whether a commit or a revert is excluded because the target has other rows, and not for lack of a right.
func doesNotFit(o model.Outcome) bool {
	return o.Conflicting() || o.IsExcluded() && o.Receipt.Code == verdict.StaleCode
}

// needsRestating tells whether a merge by cell is no good for commits that do not fit. Rows that break a constraint together are left to it,
// because a choice can settle them there, unless a trigger may have counted them.
func needsRestating(merged plainmerge.Result, origins []plaindb.Version) (bool, error) {
	if merged.FollowsRows || merged.MissesIndex || merged.MayNeedRuledParent || len(merged.Problems) > 0 {
		return true, nil
	}
	if merged.Counts && len(merged.Obstacles) == 0 {
		flaws, err := filemerge.FlawsOf(merged, origins...)
		if err != nil || len(flaws)+len(merged.Orphans) > 0 {
			return true, err
		}
	}
	if len(merged.Obstacles)+len(merged.Orphans) > 0 || !merged.Combines && !changesSchema(origins) {
		return false, nil
	}

	flaws, err := merged.NewFlaws(origins...)
	avoidsStop := merged.Combines && (len(flaws) == 0 || len(merged.Conflicts) > 0) // plainmerge combines what would stop a merge by cell
	return slices.ContainsFunc(flaws, isInSchema) || avoidsStop, err
}

func isInSchema(flaw plaindb.Flaw) bool { return flaw.InSchema }

func changesSchema(versions []plaindb.Version) bool {
	return slices.ContainsFunc(versions, func(v plaindb.Version) bool { return v.Source != versions[0].Source })
}

// replayedVersion returns a file as the session has it after some outcomes.
func replayedVersion(s *sqlcontract.Session, f *filemerge.File, outcomes []model.Outcome) (plaindb.Version, error) {
	c, _, _, err := s.Contract(f.Name)
	if err != nil {
		return plaindb.Version{}, err
	}
	return filemerge.WithChanges(plaindb.Version{Schema: c.Plain(), Rows: f.Ours.Rows}, tablerow.NetOf(outcomes))
}
