package merge

import (
	"errors"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file restates the commits of a plain database: it excludes them, and signs the steps that lead to the version which plainmerge gives.
// A merge gets one such step for the commits of each author, and a cherry-pick one for each commit. So does a push whose commits cannot
// all arrive.

// chooseFiles decides which files are restated. The commits of any other one find the rows that their authors had, and run as they are.
func (r *restater) chooseFiles() error {
	for _, f := range r.filesInOrder() {
		isOwn, err := r.continuesTarget(f)
		if err != nil && !errors.Is(err, wire.ErrErased) {
			return err
		}
		if isOwn || err != nil {
			delete(r.files, f.name)
			continue
		}
		if f.isPicked, err = r.needsSingleCommits(f); err != nil {
			return err
		}
		if f.isPicked {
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
func (r *restater) joinCommits(f *file) error {
	whole := &unit{}
	for _, e := range f.steps {
		revert, err := r.revertOnTarget(e)
		if err != nil {
			return err
		}
		if revert.IsZero() {
			e.unit = whole
			whole.steps = append(whole.steps, e)
		}
	}
	f.steps = whole.steps
	if len(f.steps) == 0 {
		delete(r.files, f.name)
	}
	return nil
}

// needsSingleCommits tells whether the commits of a file are merged one by one. If waiting commits would break the file together, that shows
// which of them is the cause, and the others can arrive without it. A choice about a commit comes from such a plan, and must keep its meaning.
func (r *restater) needsSingleCommits(f *file) (bool, error) {
	if r.terms.Source.IsZero() || f.hasLeftOut {
		return true, nil
	}
	if !r.terms.IsWaiting || len(f.steps) == 1 {
		return false, nil
	}
	isAboutFile := func(c UnitChoice) bool { return slices.Contains(f.steps, r.steps[c.Transaction]) }
	if slices.ContainsFunc(r.in.Units, isAboutFile) {
		return true, nil
	}

	merged, in, err := r.mergeFile(f, r.terms.Source, r.fileChoice)
	if err != nil || len(merged.Obstacles) > 0 {
		return true, err
	}
	problems, err := problemsOf(f, merged, in)
	return len(problems) > 0, err
}

// continuesTarget tells whether the commits of a file lead from the target's version to the merged one, one after the other.
func (r *restater) continuesTarget(f *file) (bool, error) {
	if f.ours.Source == "" {
		return true, nil
	}
	present := f.ours
	for _, e := range f.steps {
		if isSkipped, err := r.hasRun(e.id); err != nil || isSkipped {
			return false, err
		}
		in, err := r.pickInput(f, e)
		if err != nil {
			return false, err
		}
		if follows, err := present.Equal(in.Base); err != nil || !follows {
			return false, err
		}
		present = in.Theirs.Version
	}
	if r.terms.Source.IsZero() {
		return true, nil
	}

	merged, _, err := r.mergeFile(f, r.terms.Source, nil)
	if err != nil || len(merged.Conflicts)+len(merged.Obstacles) > 0 {
		return false, err
	}
	return present.Equal(merged.Version)
}

// restatedFileOf returns the restated file that a step changes, or nil. A revert may concern several contracts, so its rows tell.
func (r *restater) restatedFileOf(e *step) (*file, error) {
	if len(r.files) == 0 || e.class == tracked || !e.header.IsRevert() || r.terms.Source.IsZero() {
		return r.files[e.contract()], nil
	}
	changes, err := r.changesOnSource(e)
	if err != nil {
		return nil, err
	}
	changes = onlyData(changes)
	for _, f := range r.filesInOrder() {
		if f.isPicked { // no merge of the whole file brings the revert, so it runs as in a cherry-pick
			continue
		}
		if len(changes) > 0 && !slices.ContainsFunc(changes, func(c sqlcontract.RowChange) bool { return !f.hasRow(c) }) {
			return f, nil
		}
	}
	return nil, nil
}

// bringCommit excludes a commit of a restated file. Its change follows with it, or with a later commit.
func (r *restater) bringCommit(f *file, e *step) error {
	if e.class != tracked && !f.isPicked { // the merge of the whole file brings it
		r.addRestated(e, restatedText, nil, nil)
		return nil
	}
	if repeats, err := r.hasChangeOf(e.Pick); err != nil || repeats {
		r.addNeedless(e)
		return err
	}
	refusal, err := r.refusalOfCommit(e)
	if err != nil {
		return err
	}
	if refusal != "" {
		r.add(e, Finding{Kind: Omitted, Text: "cannot arrive: " + refusal})
		f.isRefused = true
		r.exclude(e)
		return nil
	}

	changes, err := r.changesOnSource(e)
	if err != nil {
		return err
	}
	r.addRestated(e, restatedText, nil, nil)
	r.script.Outcomes[len(r.script.Outcomes)-1].InPart = r.concerns(changes)
	if f.isPicked {
		return r.pickCommit(f, e)
	}
	return r.bringCommitsUpTo(f, e)
}

// refusalOfCommit says why the target does not take a commit from its author, or returns "". Restating must not get round that.
func (r *restater) refusalOfCommit(e *step) (string, error) {
	if e.header.Stays {
		return "it was made on a scratch branch", nil
	}
	if author, _ := e.origin(); author != e.header.Account || r.adoptions[e.id] != nil {
		return "", nil
	}
	_, owner, _, err := r.s.Contract(e.contract())
	if err != nil {
		return "", err
	}
	isProposal := e.header.ProposedTo() == owner // the restated deploy needs the owner's signature or approval
	if e.header.Kind == sqlcontract.KindDeploy && owner != e.header.Account && !isProposal {
		return "only the owner of " + e.contract() + " may change its schema", nil
	}
	if mayWrite, err := r.authorMayWrite(e); err != nil || mayWrite {
		return "", err
	}
	return "its author may not write " + e.contract() + " on " + r.terms.Target, nil
}

func (r *restater) pickCommit(f *file, e *step) error {
	in, err := r.pickInput(f, e)
	if err != nil {
		return err
	}
	in.Choose = func(c plainmerge.Conflict) plainmerge.Choice { return r.pickChoice(f, e, c) }
	merged, err := plainmerge.Merge(in)
	if err != nil {
		return err
	}
	f.learned.Add(merged.Learned)
	return r.concludeFile(f, e, merged, in)
}

// An askedRow is a conflict about a whole row, in one step of a cherry-pick.
type askedRow struct {
	plainmerge.Conflict
	at *step
}

// pickChoice is fileChoice for one step of a cherry-pick. A choice names only a key. If a later step has a conflict about another row there,
// nobody has seen that row, so it stays in any case.
func (r *restater) pickChoice(f *file, e *step, c plainmerge.Conflict) plainmerge.Choice {
	if c.Column != plainmerge.WholeRow {
		return r.fileChoice(c)
	}
	earlier, wasAsked := f.asked[string(c.Key)]
	isOtherRow := wasAsked && earlier.at != e && !c.Continues(earlier.Conflict)
	if lossless := c.Lossless(); isOtherRow && lossless.Take != 0 {
		return lossless
	}

	f.asked[string(c.Key)] = askedRow{c, e}
	return r.fileChoice(c)
}

// bringCommitsUpTo brings the commits up to a step, if the next one has another author, so that each value keeps its author. It also does so if
// later work was made on that version, which its own plan will need. If the version has a finding, its changes come with the next ones.
func (r *restater) bringCommitsUpTo(f *file, e *step) error {
	i := slices.Index(f.steps, e)
	if f.isRefused || i == len(f.steps)-1 {
		return nil
	}
	author, _ := e.origin()
	next, _ := f.steps[i+1].origin()
	isNeeded, err := r.laterNeeds(f)
	if err != nil {
		return err
	}
	endsVersion := next != author || isNeeded[e.header.Once()]
	if !endsVersion || f.steps[i+1].Block == e.Block {
		return nil
	}

	merged, _, err := r.mergeFile(f, e.Block, r.fileChoice)
	if err != nil || len(merged.Conflicts)+len(merged.Obstacles)+len(merged.Renumbered) > 0 {
		return err
	}
	_, err = r.advanceFile(f, e, merged)
	return err
}

// laterNeeds returns the transactions that Terms.LaterWork needs.
func (r *restater) laterNeeds(f *file) (map[sqlcontract.Once]bool, error) {
	if f.laterNeeds != nil {
		return f.laterNeeds, nil
	}
	needs, err := NeedsOf(r.terms.LaterWork)
	if err != nil {
		return nil, err
	}
	f.laterNeeds = slicesx.Set(needs)
	return f.laterNeeds, nil
}

// finishFiles brings each file of a merge to its merged version, after the last step.
func (r *restater) finishFiles() error {
	for _, f := range r.filesInOrder() {
		last := f.steps[len(f.steps)-1]
		accepted, isChosen := r.accepts[last.unit]
		if f.isPicked || f.isRefused || isChosen && !accepted || len(r.script.Steps) == 0 {
			continue
		}

		merged, in, err := r.mergeFile(f, r.terms.Source, r.fileChoice)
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
func (r *restater) concludeFile(f *file, e *step, merged plainmerge.Result, in plainmerge.Input) error {
	if len(merged.Obstacles) > 0 {
		r.addUnacceptable(e, Finding{Kind: Omitted, Text: "cannot be merged into " + f.name + ": " + strings.Join(merged.Obstacles, "; ")})
		return nil
	}
	if f.awaitsChoice { // a later commit may only lack the row of an open conflict
		return nil
	}
	f.awaitsChoice = len(merged.Conflicts) > 0

	problems, err := problemsOf(f, merged, in)
	if err != nil {
		return err
	}
	if len(problems) > 0 && !r.accepts[e.unit] {
		r.add(e, brokenFile(f, problems))
		return nil
	}

	if err := r.addFileConflicts(f, e, merged); err != nil {
		return err
	}
	for _, table := range merged.Renumbered {
		r.script.Renumbered = append(r.script.Renumbered, f.name+"."+table)
	}
	failure, err := r.advanceFile(f, e, merged)
	if failure.Code != "" && len(merged.Conflicts) == 0 {
		r.addUnacceptable(e, Finding{Kind: Invalid, Text: "cannot be merged with the rows of " + r.terms.Target, Receipt: failure})
	}
	return err
}

// problemsOf returns what is wrong with a merged version, as far as its open conflicts allow a judgement.
func problemsOf(f *file, merged plainmerge.Result, in plainmerge.Input) ([]string, error) {
	problems := slices.Concat(merged.Problems, merged.Orphans)
	awaitsChoices := len(merged.Conflicts) > 0 && f.ours.Source == in.Theirs.Source
	if len(problems) > 0 || awaitsChoices {
		return problems, nil
	}
	return flawsOf(merged, in.Ours.Version, in.Theirs.Version)
}

// addUnacceptable adds a finding that stays even if somebody accepts the loss, because nothing would arrive.
func (r *restater) addUnacceptable(e *step, f Finding) {
	delete(r.accepts, e.unit)
	r.add(e, f)
}

func (r *restater) addFileConflicts(f *file, e *step, merged plainmerge.Result) error {
	if len(merged.Conflicts) == 0 {
		return nil
	}
	contract, err := r.Engine.Compile(f.name, merged.Source)
	if err != nil {
		return err
	}
	for _, c := range merged.Conflicts {
		row, conflict := fileConflict(contract, c)
		r.addCollision(e, row, conflict)
	}
	return nil
}

// fileConflict returns a conflict of plainmerge in the terms of this package. contract is the merged database.
func fileConflict(contract *sqlcontract.Contract, c plainmerge.Conflict) (Row, Conflict) {
	row := Row{Key: c.Key, Contract: contract.Name, Table: contract.TableStoredAs(c.Table), Base: c.Base, Ours: c.Ours, Theirs: c.Theirs, isPlain: true}
	row.canKeepBoth = c.CanKeepBoth
	switch {
	case c.TwoRows:
		return row, Conflict{Kind: KindKey, Column: WholeRow}
	case c.Column == plainmerge.WholeRow:
		if c.Base == nil { // only one side has the row, and a choice may set its cells
			row.Merged = slices.Concat(c.Ours, c.Theirs)
		}
		return row, Conflict{Kind: KindRow, Column: WholeRow}
	}
	return row, Conflict{Kind: KindCell, Column: c.Column}
}

// fileChoice is plainmerge.Input.Choose.
func (r *restater) fileChoice(c plainmerge.Conflict) plainmerge.Choice {
	choice, isChosen := r.choiceFor(c.Key, c.ColumnName)
	if !isChosen {
		return plainmerge.Choice{}
	}
	r.departs = true
	takes := map[Side]plainmerge.Take{Ours: plainmerge.TakeOurs, Theirs: plainmerge.TakeTheirs, Value: plainmerge.TakeValue, Both: plainmerge.TakeBoth}
	return plainmerge.Choice{Take: takes[choice.Take.plain()], Value: choice.Value}
}

// advanceFile brings a file to a merged version. A row that gives its key to another one is deleted first, so that later merges do not take
// the two for one row.
func (r *restater) advanceFile(f *file, e *step, merged plainmerge.Result) (failure sqlcontract.Receipt, err error) {
	cleared, err := merged.WithoutReplaced(f.present)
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
func (r *restater) signVersion(f *file, e *step, to plaindb.Version) (failure sqlcontract.Receipt, err error) {
	steps, err := plaindb.StepsBetween(f.present, to)
	if err != nil {
		return failure, err
	}
	last, outcome := len(r.script.Steps)-1, r.outcomeFor(f)
	for _, step := range steps {
		q, err := r.commitRequest(e, step)
		if err != nil {
			return failure, err
		}
		made, failure, err := r.runAll([]sqlcontract.Request{q})
		if err != nil || failure.Code != "" {
			return failure, err
		}

		r.script.Steps[last].Requests = append(r.script.Steps[last].Requests, q)
		outcome.Changes = slices.Concat(outcome.Changes, made)
		for _, c := range made {
			if len(c.New) > 0 {
				f.written[string(c.Key)] = append(f.written[string(c.Key)], c.New)
			} else {
				delete(f.written, string(c.Key))
			}
		}
		next, err := f.present.After(step, r.Engine.CompilePlain)
		if err != nil {
			return failure, err
		}
		f.advanceTo(next)
	}
	return failure, nil
}

// outcomeFor returns the outcome that gets the next changes of a file. If possible, that is a restated one. The changes of a replayed
// transaction are compared with those on the source, so it would seem to overwrite the file's rows.
func (r *restater) outcomeFor(f *file) *Outcome {
	outcomes := r.script.Outcomes
	for i, o := range slices.Backward(outcomes) {
		if o.Restated && !o.Adopted || slices.ContainsFunc(o.Changes, f.hasRow) {
			return &outcomes[i]
		}
	}
	return &outcomes[len(outcomes)-1]
}

func (r *restater) commitRequest(e *step, step plaindb.Step) (sqlcontract.Request, error) {
	args := map[string]any{sqlcontract.RowsArg: append([]byte{}, step.Rows...)}
	if step.Source == "" {
		return r.request(e, sqlcontract.KindCall, sqlcontract.RowChanges, args)
	}
	args["source"], args[sqlcontract.BaseArg] = step.Source, step.Base
	return r.request(e, sqlcontract.KindDeploy, "", args)
}
