package restate

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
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

// Main and the branch have both committed changes to the plain database shop.db. A commit has only rows, and no SQL that could run again. So the
// script excludes the branch's commits, package plainmerge merges the three versions of the file, and the signer signs the transactions that lead
// from the target's version to the merged one.
//
// bringCommit runs for each commit. In a merge, the changes are signed whenever the author changes (bringCommitsUpTo), and after the last step
// (finishFiles). If the commits are merged one by one, each is signed by itself (pickCommit).

// restatedFileOf returns the restated file that a step changes, or nil. A revert may concern several contracts, so its rows tell.
func (r *Restater) restatedFileOf(step *incoming.Step) (*restatedFile, error) {
	if len(r.files) == 0 || step.Class == incoming.Tracked || !step.Header.IsRevert() || r.Terms.Source.IsZero() {
		return r.fileNamed(step.Contract()), nil
	}
	changes, err := step.Changes()
	if err != nil {
		return nil, err
	}
	changes = tablerow.OnlyData(changes)
	for _, f := range r.files {
		if f.isPicked { // no merge of the whole file brings the revert, so it runs as in a cherry-pick
			continue
		}
		isElsewhere := func(c sqlcontract.RowChange) bool { return !f.HasRow(c) }
		if len(changes) > 0 && !slices.ContainsFunc(changes, isElsewhere) {
			return f, nil
		}
	}
	return nil, nil
}

// bringCommit excludes a commit of a restated file. Its change follows with it, or with a later commit.
func (r *Restater) bringCommit(f *restatedFile, step *incoming.Step) error {
	if step.Class != incoming.Tracked && !f.isPicked { // the merge of the whole file brings it
		r.addRestated(step, verdict.RestatedText, nil, nil)
		return nil
	}
	if repeats, err := r.Past.HasChangeOf(step.Pick); err != nil || repeats {
		r.addNeedless(step)
		return err
	}
	refusal, err := r.refusalOfCommit(step)
	if err != nil {
		return err
	}
	if refusal != "" {
		r.Judge.Add(step, finding.Finding{Kind: model.Omitted, Text: "cannot arrive: " + refusal})
		f.isRefused = true
		r.exclude(step)
		return nil
	}

	changes, err := step.Changes()
	if err != nil {
		return err
	}
	r.addRestated(step, verdict.RestatedText, nil, nil)
	r.Script.Outcomes[len(r.Script.Outcomes)-1].InPart = r.concerns(changes)
	if f.isPicked {
		return r.pickCommit(f, step)
	}
	return r.bringCommitsUpTo(f, step)
}

// refusalOfCommit says why the target does not take a commit from its author, or returns "". Restating must not get round that.
func (r *Restater) refusalOfCommit(step *incoming.Step) (string, error) {
	if step.Header.Stays {
		return "it was made on a scratch branch", nil
	}
	if author, _ := step.Origin(); author != step.Header.Account || r.adoptions[step.ID] != nil {
		return "", nil
	}
	_, owner, _, err := r.session.Contract(step.Contract())
	if err != nil {
		return "", err
	}
	rights, err := r.session.Rights(step.Contract(), step.Header.Account)
	if err != nil {
		return "", err
	}
	isProposal := step.Header.ProposedTo() == owner // the restated deploy needs the owner's signature or approval
	if step.Header.Kind == sqlcontract.KindDeploy && !rights.IsOwner && !isProposal {
		return "only the owner of " + step.Contract() + " may change its schema", nil
	}
	if mayWrite, err := r.authorMayWrite(step); err != nil || mayWrite {
		return "", err
	}
	return "its author may not write " + step.Contract() + " on " + r.Terms.Target, nil
}

// pickCommit merges a single commit into a file.
func (r *Restater) pickCommit(f *restatedFile, step *incoming.Step) error {
	in, err := r.Files.PickInput(f.File, step)
	if err != nil {
		return err
	}
	in.Choose = func(c plainmerge.Conflict) plainmerge.Choice { return r.pickChoice(f, step, c) }
	merged, err := plainmerge.Merge(in)
	if err != nil {
		return err
	}
	f.Learned.Add(merged.Learned)
	return r.concludeFile(f, step, merged, in)
}

// pickChoice is fileChoice for one step of a cherry-pick. A choice names only a key. If a later step has a conflict about another row there,
// nobody has seen that row, so it stays in any case.
func (r *Restater) pickChoice(f *restatedFile, step *incoming.Step, c plainmerge.Conflict) plainmerge.Choice {
	if c.Column != plainmerge.WholeRow {
		return r.fileChoice(c)
	}
	earlier, wasAsked := f.asked[string(c.Key)]
	isOtherRow := wasAsked && earlier.at != step && !c.Continues(earlier.Conflict)
	if lossless := c.Lossless(); isOtherRow && lossless.Take != 0 {
		return lossless
	}

	f.asked[string(c.Key)] = askedRow{Conflict: c, at: step}
	return r.fileChoice(c)
}

// bringCommitsUpTo brings the commits up to a step, if the next one has another author, so that each value keeps its author. It also does so if
// later work was made on that version, which its own plan will need, and after a revert or a restore, whose claim tells later merges which
// rows have come back. If the version has a finding, its changes come with the next ones.
func (r *Restater) bringCommitsUpTo(f *restatedFile, step *incoming.Step) error {
	i := slices.Index(f.Steps, step)
	if f.isRefused || i == len(f.Steps)-1 {
		return nil
	}
	author, _ := step.Origin()
	next, _ := f.Steps[i+1].Origin()
	isNeeded, err := r.laterNeeds(f)
	if err != nil {
		return err
	}
	endsVersion := next != author || isNeeded[step.Header.Once()] || step.Claims.Undoes()
	if !endsVersion || f.Steps[i+1].Block == step.Block {
		return nil
	}

	merged, in, err := r.Files.Merge(f.File, step.Block, r.fileChoice)
	if err != nil || len(merged.Conflicts)+len(merged.Obstacles)+len(merged.Renumbered) > 0 || merged.RenumbersOurs() {
		return err
	}
	_, err = r.advanceFile(f, step, in.Base, merged)
	return err
}

// laterNeeds returns the transactions that Terms.LaterWork needs.
func (r *Restater) laterNeeds(f *restatedFile) (map[sqlcontract.Once]bool, error) {
	if f.laterNeeds != nil {
		return f.laterNeeds, nil
	}
	needs, err := incoming.NeedsOf(r.Terms.LaterWork)
	if err != nil {
		return nil, err
	}
	f.laterNeeds = slicesx.Set(needs)
	return f.laterNeeds, nil
}

// finishFiles brings each file of a merge to its merged version, after the last step.
func (r *Restater) finishFiles() error {
	for _, f := range r.files {
		last := f.Steps[len(f.Steps)-1]
		if f.isPicked || f.isRefused || r.isLeftOut(last.Unit) || len(r.Script.Steps) == 0 {
			continue
		}

		merged, in, err := r.Files.Merge(f.File, r.Terms.Source, r.fileChoice)
		if err != nil {
			return err
		}
		if err := r.concludeFile(f, last, merged, in); err != nil {
			return err
		}
	}
	return nil
}

// concludeFile adds the findings about a merged version, and the requests that lead to it. A problem that no choice can solve is reported instead
// of the conflicts.
func (r *Restater) concludeFile(f *restatedFile, step *incoming.Step, merged plainmerge.Result, in plainmerge.Input) error {
	if len(merged.Obstacles) > 0 {
		r.addUnacceptable(step, finding.Finding{Kind: model.Omitted, Text: "cannot be merged into " + f.Name + ": " + strings.Join(merged.Obstacles, "; ")})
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
	if len(problems) > 0 && !r.accepts[step.Unit] {
		f.awaitsChoice = f.awaitsChoice || len(merged.Joinable) > 0
		return r.addFileProblems(f, step, merged, problems)
	}

	if err := r.addFileConflicts(f, step, merged); err != nil {
		return err
	}
	for _, cell := range merged.Ruled {
		r.ruled[string(cell.Key)] = append(r.ruled[string(cell.Key)], aergosql.Fold(cell.ColumnName))
	}
	for _, table := range merged.Renumbered {
		r.Script.Renumbered = append(r.Script.Renumbered, f.Name+"."+table)
	}
	failure, err := r.advanceFile(f, step, in.Base, merged)
	if failure.Code != "" && len(merged.Conflicts) == 0 {
		r.addUnacceptable(step, finding.Finding{Kind: model.Invalid, Text: "cannot be merged with the rows of " + r.Terms.Target, Receipt: failure})
	}
	return err
}

// problemsOf returns what is wrong with a merged version, as far as its open conflicts allow a judgement.
func problemsOf(f *restatedFile, merged plainmerge.Result, in plainmerge.Input) ([]string, error) {
	problems := slices.Concat(merged.Problems, merged.Orphans)
	awaitsChoices := len(merged.Conflicts) > 0 && f.Ours.Source == in.Theirs.Source
	if len(problems) > 0 || awaitsChoices {
		return problems, nil
	}
	return filemerge.FlawsOf(merged, in.Ours.Version, in.Theirs.Version)
}

// addFileProblems adds the finding about a broken version. Its rows are those that a choice can join with rows of the target.
func (r *Restater) addFileProblems(f *restatedFile, step *incoming.Step, merged plainmerge.Result, problems []string) error {
	broken := filemerge.Broken(f.File, problems)
	if len(merged.Joinable) > 0 {
		contract, err := r.Past.Engine.Compile(f.Name, merged.Source)
		if err != nil {
			return err
		}
		for _, c := range merged.Joinable {
			row, conflict := filemerge.ConflictOf(contract, c)
			row.Conflicts = []model.Conflict{conflict}
			broken.Rows = append(broken.Rows, row)
		}
	}
	r.Judge.Add(step, broken)
	return nil
}

func (r *Restater) addFileConflicts(f *restatedFile, step *incoming.Step, merged plainmerge.Result) error {
	if len(merged.Conflicts) == 0 {
		return nil
	}
	contract, err := r.Past.Engine.Compile(f.Name, merged.Source)
	if err != nil {
		return err
	}
	for _, c := range merged.Conflicts {
		row, conflict := filemerge.ConflictOf(contract, c)
		r.addCollision(step, row, conflict)
	}
	return nil
}

// fileChoice returns the choice for a conflict of a file in the form that package plainmerge takes. It is zero if there is none.
func (r *Restater) fileChoice(c plainmerge.Conflict) plainmerge.Choice {
	choice, isChosen := r.choiceFor(c.Key, c.ColumnName)
	if !isChosen {
		return plainmerge.Choice{}
	}
	r.Departs = true
	takes := map[model.Side]plainmerge.Take{
		model.Ours: plainmerge.TakeOurs, model.Theirs: plainmerge.TakeTheirs,
		model.Value: plainmerge.TakeValue, model.Both: plainmerge.TakeBoth,
	}
	return plainmerge.Choice{Take: takes[choice.Take.Unforced()], Value: choice.Value}
}

// advanceFile brings a file to a merged version, so that later merges can tell its rows apart. If rows of the target get other numbers, the
// transaction records that. Otherwise, a row that gives its key to another one is deleted first.
func (r *Restater) advanceFile(f *restatedFile, step *incoming.Step, base plaindb.Version, merged plainmerge.Result) (failure sqlcontract.Receipt, err error) {
	commit, moves, err := commitWithMoves(f, merged)
	if err != nil {
		return failure, err
	}
	if moves != nil {
		return r.signCommit(f, step, base, commit, moves)
	}

	cleared, err := merged.WithoutReplaced(f.Present)
	if err != nil {
		return failure, err
	}
	// The engine refuses this step if rows still refer to the key. The next one then makes the whole change, and reports any other failure.
	if _, err := r.signVersion(f, step, base, cleared); err != nil {
		return failure, err
	}
	return r.signVersion(f, step, base, merged.Version)
}

// commitWithMoves returns the transaction that leads to a merged version, and the claim of the rows that it renumbers. moves is nil if
// there are none, or if one transaction cannot record them.
func commitWithMoves(f *restatedFile, merged plainmerge.Result) (commit plaindb.Step, moves claims.Rows, err error) {
	if !merged.RenumbersOurs() {
		return commit, nil, nil
	}
	commit, fits, err := plaindb.Between(f.Present, merged.Version).Step()
	if err != nil || !fits {
		return commit, nil, err
	}
	moves, err = merged.ClaimOfMoves(f.Present, commit)
	return commit, moves, err
}

// signVersion signs the transactions that bring a file to a version.
func (r *Restater) signVersion(f *restatedFile, step *incoming.Step, base, to plaindb.Version) (failure sqlcontract.Receipt, err error) {
	commits, err := plaindb.StepsBetween(f.Present, to)
	if err != nil {
		return failure, err
	}
	for _, commit := range commits {
		if failure, err = r.signCommit(f, step, base, commit, nil); err != nil || failure.Code != "" {
			return failure, err
		}
	}
	return failure, nil
}

// signCommit makes the request for one transaction of a file, and adds it to the last step of the script. It names step as its original.
// base is the version from which the commits were merged.
func (r *Restater) signCommit(f *restatedFile, step *incoming.Step, base plaindb.Version, commit plaindb.Step, moves claims.Rows) (sqlcontract.Receipt, error) {
	request, err := r.commitRequest(step, commit)
	if err != nil {
		return sqlcontract.Receipt{}, err
	}
	claimed := step.RestatedClaims()
	claimed.Rows = moves
	claimed.Returns, err = r.Files.ClaimOfReturns(f.File, step, base, commit)
	if err != nil {
		return sqlcontract.Receipt{}, err
	}
	request.Claims = claimed
	made, failure, err := r.runAll([]sqlcontract.Request{request})
	if err != nil || failure.Code != "" {
		return failure, err
	}

	last, outcome := &r.Script.Steps[len(r.Script.Steps)-1], r.outcomeFor(f)
	last.Requests = append(last.Requests, request)
	outcome.Changes = slices.Concat(outcome.Changes, made)
	f.NoteWritten(made)
	next, err := f.Present.After(commit, r.Past.Engine.CompilePlain)
	if err != nil {
		return failure, err
	}
	f.AdvanceTo(next)
	return failure, nil
}

// outcomeFor returns the outcome that gets the next changes of a file. If possible, that is a restated one. The changes of a replayed
// transaction are compared with those on the source, so it would seem to overwrite the file's rows.
func (r *Restater) outcomeFor(f *restatedFile) *model.Outcome {
	outcomes := r.Script.Outcomes
	for i, o := range slices.Backward(outcomes) {
		if o.Restated && !o.Adopted || slices.ContainsFunc(o.Changes, f.HasRow) {
			return &outcomes[i]
		}
	}
	return &outcomes[len(outcomes)-1]
}

// commitRequest returns one transaction of a file: row changes, or a deploy if it changes the schema.
func (r *Restater) commitRequest(step *incoming.Step, commit plaindb.Step) (sqlcontract.Request, error) {
	args := map[string]any{sqlcontract.RowsArg: append([]byte{}, commit.Rows...)}
	if commit.Source == "" {
		return r.request(step, sqlcontract.KindCall, sqlcontract.RowChanges, args)
	}
	args["source"], args[sqlcontract.BaseArg] = commit.Source, commit.Base
	return r.request(step, sqlcontract.KindDeploy, "", args)
}
