package merge

import (
	"errors"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A replay and a merge by cell keep the authors' own commits, and need no right to write the file. So they stay the first choice. This file
// finds out where they would give another file than plainmerge does, or a broken one.

// judgeFiles judges the replay of the commits of each plain database.
func (j *judge) judgeFiles(s *sqlcontract.Session, outcomes []Outcome) error {
	for _, f := range j.filesInOrder() {
		if err := j.judgeFile(s, f, outcomes); err != nil && !errors.Is(err, wire.ErrErased) { // nobody can compare an erased row
			return err
		}
	}
	return nil
}

func (j *judge) judgeFile(s *sqlcontract.Session, f *file, outcomes []Outcome) error {
	outcomes = slices.DeleteFunc(slices.Clone(outcomes), func(o Outcome) bool { return !f.isChangedBy(o) })
	isRefused := func(o Outcome) bool { return o.excluded() && !doesNotFit(o) }
	if len(outcomes) == 0 || f.ours.Source == "" || slices.ContainsFunc(outcomes, isRefused) {
		return nil
	}
	merged, origins, err := j.mergeAllSteps(f)
	if err != nil {
		return err
	}
	last := f.steps[len(f.steps)-1]

	if slices.ContainsFunc(outcomes, doesNotFit) {
		restates, err := needsRestating(merged, origins)
		skipsCalls := j.terms.Careful && j.needsReplay // a merge by cell would not run the source's other steps on the target's rows
		spoilsEdits := j.reusesKey || j.recomputes
		j.restatesFile = j.restatesFile || restates || skipsCalls || spoilsEdits || f.hasLeftOut
		return err
	}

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
		if problems, err = flawsOf(plainmerge.Result{Version: replayed}, origins...); err != nil {
			return err
		}
	}

	departs := !isSame
	if isOpen := len(merged.Conflicts)+len(merged.Obstacles) > 0; isOpen { // the replay may have combined what the merge would ask about
		skipsCommit := slices.ContainsFunc(f.steps, func(e *step) bool { return e.isKnown })
		departs = merged.FollowsRows || j.hasRestated || skipsCommit && !isSame
	}
	switch {
	case len(problems) > 0:
		j.add(last, brokenFile(f, problems))
	case departs:
		j.add(last, Finding{Kind: Misplaced, Text: "would change other rows of " + f.name + " than its author has changed"})
	default:
		return nil
	}
	j.restatesFile = true
	return nil
}

// doesNotFit tells whether a commit or a revert is excluded because the target has other rows, and not for lack of a right.
func doesNotFit(o Outcome) bool {
	return o.Conflicting() || o.excluded() && o.Receipt.Code == StaleCode
}

// needsRestating tells whether a merge by cell is no good for commits that do not fit. Rows that break a constraint together are left to it,
// because a choice can settle them there, unless a trigger may have counted them.
func needsRestating(merged plainmerge.Result, origins []plaindb.Version) (bool, error) {
	if merged.FollowsRows || merged.MissesIndex || len(merged.Problems) > 0 {
		return true, nil
	}
	if merged.Counts && len(merged.Obstacles) == 0 {
		flaws, err := flawsOf(merged, origins...)
		if err != nil || len(flaws)+len(merged.Orphans) > 0 {
			return true, err
		}
	}
	if len(merged.Obstacles)+len(merged.Orphans) > 0 || !merged.Combines && !changesSchema(origins) {
		return false, nil
	}
	flaws, err := merged.NewFlaws(origins...)
	return slices.ContainsFunc(flaws, isInSchema) || merged.Combines && (len(flaws) == 0 || len(merged.Conflicts) > 0), err
}

func isInSchema(flaw plaindb.Flaw) bool { return flaw.InSchema }

// flawsOf returns what is wrong with a merged file and with none of its origins. While it has conflicts, only its schema can be judged.
func flawsOf(merged plainmerge.Result, origins ...plaindb.Version) (texts []string, err error) {
	flaws, err := merged.NewFlaws(origins...)
	for _, flaw := range flaws {
		if flaw.InSchema || len(merged.Conflicts) == 0 {
			texts = append(texts, flaw.Text)
		}
	}
	return texts, err
}

func brokenFile(f *file, problems []string) Finding {
	return Finding{Kind: Invalid, Text: "would leave " + f.name + " in a wrong state: " + strings.Join(problems, "; ")}
}

// isChangedBy tells whether an outcome is that of a commit of the file, or has changed its rows, as a revert does.
func (f *file) isChangedBy(o Outcome) bool {
	return o.Transaction.Header().Contract == f.name || slices.ContainsFunc(o.Changes, f.hasRow)
}

// areAllInFiles tells whether there are differences, and all of them are rows of the files that the source has changed.
func (j *judge) areAllInFiles(differences []Difference) bool {
	isElsewhere := func(d Difference) bool {
		contract, _, _, err := sqlcontract.RowKey(d.Key)
		return err != nil || j.files[contract] == nil
	}
	return len(differences) > 0 && !slices.ContainsFunc(differences, isElsewhere)
}

func (f *file) hasRow(c sqlcontract.RowChange) bool {
	contract, _, _, err := sqlcontract.RowKey(c.Key)
	return err == nil && contract == f.name
}

func changesSchema(versions []plaindb.Version) bool {
	return slices.ContainsFunc(versions, func(v plaindb.Version) bool { return v.Source != versions[0].Source })
}

// mergeAllSteps merges all commits of a file without choices. origins has the versions of both sides, or nothing if the result is one of them.
func (j *judge) mergeAllSteps(f *file) (merged plainmerge.Result, origins []plaindb.Version, err error) {
	if !j.terms.Source.IsZero() && !f.hasLeftOut {
		merged, in, err := j.mergeFile(f, j.terms.Source, nil)
		if err != nil || merged.Rows == in.Theirs.Rows {
			return merged, nil, err
		}
		return merged, []plaindb.Version{f.ours, in.Theirs.Version}, nil
	}

	origins = []plaindb.Version{f.ours}
	for _, e := range f.steps {
		if e.isKnown {
			continue
		}
		in, err := j.pickInput(f, e)
		if err != nil {
			return merged, nil, err
		}
		next, err := plainmerge.Merge(in)
		if err != nil {
			return merged, nil, err
		}
		merged.Add(next)
		f.learned.Add(next.Learned)
		f.advanceTo(next.Version)
		origins = append(origins[:1], in.Theirs.Version)
	}
	merged.Version = f.present
	return merged, origins, nil
}

// replayedVersion returns a file as the session has it after some outcomes.
func replayedVersion(s *sqlcontract.Session, f *file, outcomes []Outcome) (plaindb.Version, error) {
	c, _, _, err := s.Contract(f.name)
	if err != nil {
		return plaindb.Version{}, err
	}
	return withChanges(plaindb.Version{Schema: c.Plain(), Rows: f.ours.Rows}, Net(outcomes))
}
