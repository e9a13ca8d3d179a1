package restate

import (
	"errors"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/merge/internal/filemerge"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file restates the commits of a plain database: it excludes them, and signs the steps that lead to the version which plainmerge gives.
// A merge gets one such step for the commits of each author, and a cherry-pick one for each commit. So does a push whose commits cannot
// all arrive.

// chooseFiles decides which files are restated. The commits of any other one find the rows that their authors had, and run as they are.
func (r *Restater) chooseFiles() error {
	for _, f := range r.Files.InOrder() {
		isOwn, err := r.continuesTarget(f)
		if err != nil && !errors.Is(err, wire.ErrErased) {
			return err
		}
		if isOwn || err != nil {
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

// joinCommits makes one unit of the commits of a file, because a later commit may need any earlier one. A commit that the target has
// reverted does not arrive in any case, and keeps a conflict of its own.
func (r *Restater) joinCommits(f *filemerge.File) error {
	var joined []*incoming.Step
	for _, e := range f.Steps {
		revert, err := r.RevertOnTarget(e)
		if err != nil {
			return err
		}
		if revert.IsZero() {
			joined = append(joined, e)
		}
	}
	r.Source.Join(joined)
	f.Steps = joined
	if len(f.Steps) == 0 {
		delete(r.Files.Files, f.Name)
	}
	return nil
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
	if slices.ContainsFunc(r.in.Units, isAboutFile) {
		return true, nil
	}

	merged, in, err := r.Files.Merge(f, r.Terms.Source, r.fileChoice)
	if err != nil || len(merged.Obstacles) > 0 {
		return true, err
	}
	problems, err := problemsOf(f, merged, in)
	return len(problems) > 0, err
}

// continuesTarget tells whether the commits of a file lead from the target's version to the merged one, one after the other.
func (r *Restater) continuesTarget(f *filemerge.File) (bool, error) {
	if f.Ours.Source == "" {
		return true, nil
	}
	present := f.Ours
	for _, e := range f.Steps {
		if isSkipped, err := r.Past.HasRun(e.ID); err != nil || isSkipped {
			return false, err
		}
		in, err := r.Files.PickInput(f, e)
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

// restatedFileOf returns the restated file that a step changes, or nil. A revert may concern several contracts, so its rows tell.
func (r *Restater) restatedFileOf(e *incoming.Step) (*filemerge.File, error) {
	if len(r.Files.Files) == 0 || e.Class == incoming.Tracked || !e.Header.IsRevert() || r.Terms.Source.IsZero() {
		return r.Files.Files[e.Contract()], nil
	}
	changes, err := e.Changes()
	if err != nil {
		return nil, err
	}
	changes = tablerow.OnlyData(changes)
	for _, f := range r.Files.InOrder() {
		if f.IsPicked { // no merge of the whole file brings the revert, so it runs as in a cherry-pick
			continue
		}
		if len(changes) > 0 && !slices.ContainsFunc(changes, func(c sqlcontract.RowChange) bool { return !f.HasRow(c) }) {
			return f, nil
		}
	}
	return nil, nil
}

// bringCommit excludes a commit of a restated file. Its change follows with it, or with a later commit.
func (r *Restater) bringCommit(f *filemerge.File, e *incoming.Step) error {
	if e.Class != incoming.Tracked && !f.IsPicked { // the merge of the whole file brings it
		r.addRestated(e, verdict.RestatedText, nil, nil)
		return nil
	}
	if repeats, err := r.Past.HasChangeOf(e.Pick); err != nil || repeats {
		r.addNeedless(e)
		return err
	}
	refusal, err := r.refusalOfCommit(e)
	if err != nil {
		return err
	}
	if refusal != "" {
		r.Judge.Add(e, finding.Finding{Kind: model.Omitted, Text: "cannot arrive: " + refusal})
		f.IsRefused = true
		r.exclude(e)
		return nil
	}

	changes, err := e.Changes()
	if err != nil {
		return err
	}
	r.addRestated(e, verdict.RestatedText, nil, nil)
	r.Script.Outcomes[len(r.Script.Outcomes)-1].InPart = r.concerns(changes)
	if f.IsPicked {
		return r.pickCommit(f, e)
	}
	return r.bringCommitsUpTo(f, e)
}

// refusalOfCommit says why the target does not take a commit from its author, or returns "". Restating must not get round that.
func (r *Restater) refusalOfCommit(e *incoming.Step) (string, error) {
	if e.Header.Stays {
		return "it was made on a scratch branch", nil
	}
	if author, _ := e.Origin(); author != e.Header.Account || r.adoptions[e.ID] != nil {
		return "", nil
	}
	_, owner, _, err := r.s.Contract(e.Contract())
	if err != nil {
		return "", err
	}
	isProposal := e.Header.ProposedTo() == owner // the restated deploy needs the owner's signature or approval
	if e.Header.Kind == sqlcontract.KindDeploy && owner != e.Header.Account && !isProposal {
		return "only the owner of " + e.Contract() + " may change its schema", nil
	}
	if mayWrite, err := r.authorMayWrite(e); err != nil || mayWrite {
		return "", err
	}
	return "its author may not write " + e.Contract() + " on " + r.Terms.Target, nil
}

func (r *Restater) pickCommit(f *filemerge.File, e *incoming.Step) error {
	in, err := r.Files.PickInput(f, e)
	if err != nil {
		return err
	}
	in.Choose = func(c plainmerge.Conflict) plainmerge.Choice { return r.pickChoice(f, e, c) }
	merged, err := plainmerge.Merge(in)
	if err != nil {
		return err
	}
	f.Learned.Add(merged.Learned)
	return r.concludeFile(f, e, merged, in)
}

// pickChoice is fileChoice for one step of a cherry-pick. A choice names only a key. If a later step has a conflict about another row there,
// nobody has seen that row, so it stays in any case.
func (r *Restater) pickChoice(f *filemerge.File, e *incoming.Step, c plainmerge.Conflict) plainmerge.Choice {
	if c.Column != plainmerge.WholeRow {
		return r.fileChoice(c)
	}
	earlier, wasAsked := f.Asked[string(c.Key)]
	isOtherRow := wasAsked && earlier.At != e && !c.Continues(earlier.Conflict)
	if lossless := c.Lossless(); isOtherRow && lossless.Take != 0 {
		return lossless
	}

	f.Asked[string(c.Key)] = filemerge.AskedRow{Conflict: c, At: e}
	return r.fileChoice(c)
}

// bringCommitsUpTo brings the commits up to a step, if the next one has another author, so that each value keeps its author. It also does so if
// later work was made on that version, which its own plan will need. If the version has a finding, its changes come with the next ones.
func (r *Restater) bringCommitsUpTo(f *filemerge.File, e *incoming.Step) error {
	i := slices.Index(f.Steps, e)
	if f.IsRefused || i == len(f.Steps)-1 {
		return nil
	}
	author, _ := e.Origin()
	next, _ := f.Steps[i+1].Origin()
	isNeeded, err := r.laterNeeds(f)
	if err != nil {
		return err
	}
	endsVersion := next != author || isNeeded[e.Header.Once()]
	if !endsVersion || f.Steps[i+1].Block == e.Block {
		return nil
	}

	merged, _, err := r.Files.Merge(f, e.Block, r.fileChoice)
	if err != nil || len(merged.Conflicts)+len(merged.Obstacles)+len(merged.Renumbered) > 0 {
		return err
	}
	_, err = r.advanceFile(f, e, merged)
	return err
}

// laterNeeds returns the transactions that Terms.LaterWork needs.
func (r *Restater) laterNeeds(f *filemerge.File) (map[sqlcontract.Once]bool, error) {
	if f.LaterNeeds != nil {
		return f.LaterNeeds, nil
	}
	needs, err := incoming.NeedsOf(r.Terms.LaterWork)
	if err != nil {
		return nil, err
	}
	f.LaterNeeds = slicesx.Set(needs)
	return f.LaterNeeds, nil
}

// finishFiles brings each file of a merge to its merged version, after the last step.
func (r *Restater) finishFiles() error {
	for _, f := range r.Files.InOrder() {
		last := f.Steps[len(f.Steps)-1]
		accepted, isChosen := r.accepts[last.Unit]
		if f.IsPicked || f.IsRefused || isChosen && !accepted || len(r.Script.Steps) == 0 {
			continue
		}

		merged, in, err := r.Files.Merge(f, r.Terms.Source, r.fileChoice)
		if err != nil {
			return err
		}
		if err := r.concludeFile(f, last, merged, in); err != nil {
			return err
		}
	}
	return nil
}

// concludeFile adds the findings about a merged version to the script, and the steps that lead to it. What makes every resolution useless
// comes before the conflicts.
func (r *Restater) concludeFile(f *filemerge.File, e *incoming.Step, merged plainmerge.Result, in plainmerge.Input) error {
	if len(merged.Obstacles) > 0 {
		r.addUnacceptable(e, finding.Finding{Kind: model.Omitted, Text: "cannot be merged into " + f.Name + ": " + strings.Join(merged.Obstacles, "; ")})
		return nil
	}
	if f.AwaitsChoice { // a later commit may only lack the row of an open conflict
		return nil
	}
	f.AwaitsChoice = len(merged.Conflicts) > 0

	problems, err := problemsOf(f, merged, in)
	if err != nil {
		return err
	}
	if len(problems) > 0 && !r.accepts[e.Unit] {
		r.Judge.Add(e, filemerge.Broken(f, problems))
		return nil
	}

	if err := r.addFileConflicts(f, e, merged); err != nil {
		return err
	}
	for _, table := range merged.Renumbered {
		r.Script.Renumbered = append(r.Script.Renumbered, f.Name+"."+table)
	}
	failure, err := r.advanceFile(f, e, merged)
	if failure.Code != "" && len(merged.Conflicts) == 0 {
		r.addUnacceptable(e, finding.Finding{Kind: model.Invalid, Text: "cannot be merged with the rows of " + r.Terms.Target, Receipt: failure})
	}
	return err
}

// problemsOf returns what is wrong with a merged version, as far as its open conflicts allow a judgement.
func problemsOf(f *filemerge.File, merged plainmerge.Result, in plainmerge.Input) ([]string, error) {
	problems := slices.Concat(merged.Problems, merged.Orphans)
	awaitsChoices := len(merged.Conflicts) > 0 && f.Ours.Source == in.Theirs.Source
	if len(problems) > 0 || awaitsChoices {
		return problems, nil
	}
	return filemerge.FlawsOf(merged, in.Ours.Version, in.Theirs.Version)
}

// addUnacceptable adds a finding that stays even if somebody accepts the loss, because nothing would arrive.
func (r *Restater) addUnacceptable(e *incoming.Step, f finding.Finding) {
	delete(r.accepts, e.Unit)
	r.Judge.Add(e, f)
}

func (r *Restater) addFileConflicts(f *filemerge.File, e *incoming.Step, merged plainmerge.Result) error {
	if len(merged.Conflicts) == 0 {
		return nil
	}
	contract, err := r.Past.Engine.Compile(f.Name, merged.Source)
	if err != nil {
		return err
	}
	for _, c := range merged.Conflicts {
		row, conflict := filemerge.ConflictOf(contract, c)
		r.addCollision(e, row, conflict)
	}
	return nil
}

// fileChoice is plainmerge.Input.Choose.
func (r *Restater) fileChoice(c plainmerge.Conflict) plainmerge.Choice {
	choice, isChosen := r.choiceFor(c.Key, c.ColumnName)
	if !isChosen {
		return plainmerge.Choice{}
	}
	r.Departs = true
	takes := map[model.Side]plainmerge.Take{model.Ours: plainmerge.TakeOurs, model.Theirs: plainmerge.TakeTheirs, model.Value: plainmerge.TakeValue, model.Both: plainmerge.TakeBoth}
	return plainmerge.Choice{Take: takes[choice.Take.Unforced()], Value: choice.Value}
}

// advanceFile brings a file to a merged version. A row that gives its key to another one is deleted first, so that later merges do not take
// the two for one row.
func (r *Restater) advanceFile(f *filemerge.File, e *incoming.Step, merged plainmerge.Result) (failure sqlcontract.Receipt, err error) {
	cleared, err := merged.WithoutReplaced(f.Present)
	if err != nil {
		return failure, err
	}
	// The engine refuses this step if rows still refer to the key. The next one then makes the whole change, and reports any other failure.
	if _, err := r.signVersion(f, e, cleared); err != nil {
		return failure, err
	}
	return r.signVersion(f, e, merged.Version)
}

// signVersion makes the transactions that bring a file to a version, and adds them to the last step of the script. They restate the step e.
func (r *Restater) signVersion(f *filemerge.File, e *incoming.Step, to plaindb.Version) (failure sqlcontract.Receipt, err error) {
	steps, err := plaindb.StepsBetween(f.Present, to)
	if err != nil {
		return failure, err
	}
	last, outcome := len(r.Script.Steps)-1, r.outcomeFor(f)
	for _, step := range steps {
		q, err := r.commitRequest(e, step)
		if err != nil {
			return failure, err
		}
		made, failure, err := r.runAll([]sqlcontract.Request{q})
		if err != nil || failure.Code != "" {
			return failure, err
		}

		r.Script.Steps[last].Requests = append(r.Script.Steps[last].Requests, q)
		outcome.Changes = slices.Concat(outcome.Changes, made)
		for _, c := range made {
			if len(c.New) > 0 {
				f.Written[string(c.Key)] = append(f.Written[string(c.Key)], c.New)
			} else {
				delete(f.Written, string(c.Key))
			}
		}
		next, err := f.Present.After(step, r.Past.Engine.CompilePlain)
		if err != nil {
			return failure, err
		}
		f.AdvanceTo(next)
	}
	return failure, nil
}

// outcomeFor returns the outcome that gets the next changes of a file. If possible, that is a restated one. The changes of a replayed
// transaction are compared with those on the source, so it would seem to overwrite the file's rows.
func (r *Restater) outcomeFor(f *filemerge.File) *model.Outcome {
	outcomes := r.Script.Outcomes
	for i, o := range slices.Backward(outcomes) {
		if o.Restated && !o.Adopted || slices.ContainsFunc(o.Changes, f.HasRow) {
			return &outcomes[i]
		}
	}
	return &outcomes[len(outcomes)-1]
}

func (r *Restater) commitRequest(e *incoming.Step, step plaindb.Step) (sqlcontract.Request, error) {
	args := map[string]any{sqlcontract.RowsArg: append([]byte{}, step.Rows...)}
	if step.Source == "" {
		return r.request(e, sqlcontract.KindCall, sqlcontract.RowChanges, args)
	}
	args["source"], args[sqlcontract.BaseArg] = step.Source, step.Base
	return r.request(e, sqlcontract.KindDeploy, "", args)
}
