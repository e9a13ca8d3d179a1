package repo

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Merge asks the producer of a branch to merge Source, a revision.
//
// If a merge by cell has conflicts, Ask opens the merge and fails with AG0710. Settle then adds the
// choices. After that, a Merge without Source asks for the open merge with these choices. AbortMerge
// closes it.
//
// With Choices, even an empty list, Ask opens no merge: the choices must settle all conflicts.
//
// A producer can only replay the source, merge it by cell, or refuse. If edits must be restated, Ask does that with its key on a new
// branch, whose name is that of the target followed by ".restated-" and a number. The request is then for the head of that branch, which is
// deleted after the merge. Without a key, and if the target needs approvals, Ask fails with AG0752 instead.
type Merge struct {
	Source string
	MergeOptions
	Choices []request.Choice

	key   crypto.Signer // that signs the request; it may be nil
	shown *MergeResult  // receives the plan if this package delivers the request itself; otherwise nil
	// endsWithLastChoice makes Settle send the request as soon as the conflicts are resolved, as it completes a local merge.
	endsWithLastChoice bool
}

func (m Merge) ask(ctx context.Context, r *Repository, s dd.State, as objectstore.Account) (request.Request, error) {
	if err := r.admit(ctx, &m.Into); err != nil {
		return request.Request{}, err
	}
	if err := checkUnrestricted(r.ledger, as, "merge"); err != nil {
		return request.Request{}, err
	}
	if m.Source == "" {
		var err error
		if r, err = r.continuing(m.Into); err != nil {
			return request.Request{}, err
		}
	}
	by, err := r.requestSigner(s, as, m.Into)
	if err != nil {
		return request.Request{}, err
	}
	if m.Update || m.shown == nil && (m.FFOnly || m.AllOrNothing) { // a file does not carry the terms to every producer
		return request.Request{}, fault.New(fault.InvalidChoice, "Preview the merge, and ask for it without the option. A branch that needs approvals takes only the reviewed effect.",
			"a request for a merge cannot demand a fast-forward, an update, or all or nothing")
	}
	terms := request.Terms{FastForward: m.FFOnly}
	if m.FFOnly {
		if err := checkContains(r.ledger, m.Source, by.record); err != nil {
			return request.Request{}, err
		}
		m.FFOnly = false
	}
	res, o, err := m.preview(ctx, r, by)
	if err == nil {
		res, o, err = m.restateForReviewers(ctx, r, by, res, o)
	}
	if err == nil && res.Kind == upToDate {
		err = nothingToMerge(r.ledger, by.record.Name, res)
	}
	if err == nil {
		err = r.checkMerge(ctx, res.Source, by)
	}
	if err != nil {
		return request.Request{}, err
	}
	if _, err := r.discloses(res, by, o); err != nil {
		return request.Request{}, err
	}
	if res.restates {
		if err := m.checkRestates(ctx, r, by, res, o); err != nil {
			return request.Request{}, err
		}
	}
	if len(res.Conflicts) > 0 {
		return request.Request{}, m.openForRequest(ctx, r, by, res, o)
	}
	if mayUseSideBranch := m.shown != nil && !terms.FastForward; mayUseSideBranch {
		if res.isAllowed, err = r.needsAllowance(ctx, by, res, o); err != nil {
			return request.Request{}, err
		}
	}
	if res.isAllowed {
		if err := r.checkNeedsNoApprovals(by); err != nil {
			return request.Request{}, err
		}
		res.reasons = []string{"the producer would not run the calls as you have allowed"}
	}
	if err := m.closeUntouchedPlan(r, by, res.Source); err != nil {
		return request.Request{}, err
	}

	if m.shown != nil {
		*m.shown = res
		terms.AllOrNothing = o.AllOrNothing
	}
	if res.needsSideBranch() {
		if res, o, err = r.restateForRequest(ctx, m.key, by, res, o); err != nil {
			return request.Request{}, err
		}
	}
	q, err := r.askPreviewed(ctx, s, by, res, o)
	return q.With(terms), err
}

// checkContains fails unless a source has the head of a branch, so that its merge gives the rows of the source.
func checkContains(l *ledger.Ledger, source string, rec branch.Record) error {
	from, err := l.Resolve(source)
	if err != nil {
		return err
	}
	head, err := branch.Head(l.Store(), rec.ID)
	if err != nil {
		return err
	}
	isMerged, err := l.History().IsAncestor(from, head)
	if err != nil || isMerged {
		return err
	}
	contains, err := l.History().IsAncestor(head, from)
	if err != nil || contains {
		return err
	}
	return lacksHeadError(rec.Name, from)
}

// checkRestates fails if the request cannot restate the edits of its source.
func (m Merge) checkRestates(ctx context.Context, r *Repository, by signer, res MergeResult, o runningMerge) error {
	if m.key != nil {
		return r.checkMayRestate(ctx, by, res, o)
	}
	next := fmt.Sprintf("Merge in the pages, or in a clone: aergo request merge %s --into %s\n%s Then ask again.",
		res.Source.Short(), by.record.Name, "Or the author can "+rebaseAdvice(by.record.Name))
	return fault.New(fault.ReplayDiffers, next, "a replay would lose edits, and one prepared request cannot restate them, because that takes several signatures:\n  %s", firstLines(res.reasons))
}

// closeUntouchedPlan closes the conflicts that an earlier request has opened, if nobody has begun to resolve them. It fails if a new request
// for the same source would ignore choices.
func (m Merge) closeUntouchedPlan(r *Repository, by signer, source objectstore.Hash) error {
	if m.Source == "" || m.Choices != nil {
		return nil
	}
	_, isPlan, err := openPlanOf(r.ledger, by.record.ID)
	if err != nil || !isPlan {
		return err
	}
	open, choices, _, err := r.ledger.Opened(by.record.ID)
	if err != nil {
		return err
	}

	untouched, err := isUntouchedPlan(r.ledger, by.record.ID, choices)
	switch {
	case err != nil:
		return err
	case untouched:
		return r.closePlan(by.record.ID)
	case open.Source == source:
		return fault.New(fault.OpenConflicts, "To merge with your choices: aergo request merge --continue. To discard them: aergo merge --abort",
			"you have resolved conflicts of the merge of %s into %s, and a new merge would ignore that", source.Short(), by.record.Name)
	}
	return nil
}

// discloses tells whether a merge shows anything to accounts that cannot read it now. It fails if the options do not allow that.
func (r *Repository) discloses(res MergeResult, by signer, o runningMerge) (bool, error) {
	shown, err := checkNewReaders(r.ledger, res.Source, by.record, o.Disclose)
	if err != nil {
		return false, err
	}
	uncovered, err := checkMergedRules(r.ledger, res.Source, res.Target, by.record, o.Disclose)
	return len(shown)+len(uncovered) > 0, err
}

// askPreviewed returns the request for a merge that has no conflicts and needs no restating.
func (r *Repository) askPreviewed(ctx context.Context, s dd.State, by signer, res MergeResult, o runningMerge) (request.Request, error) {
	discloses, err := r.discloses(res, by, o)
	if err != nil {
		return request.Request{}, err
	}

	as := by.choosers[0]
	what := request.Merging{
		Version: 1, Ledger: r.ledger.ID(), Branch: by.record.ID, Source: res.Source, Account: as, Created: r.ledger.Now().UnixMilli(),
		ByCell: o.Consistent || res.ByCellBecause != "", Strict: o.Strict, NoFF: o.NoFF, Disclose: discloses, Message: r.message,
	}
	if len(res.choices) > 0 {
		what.Target, what.Choices = res.Target, res.choices
	}
	if what.ByCell {
		q, err := what.Patch()
		if err != nil {
			return request.Request{}, err
		}
		return r.askTransaction(ctx, s, as, string(by.record.Name), q)
	}
	data, err := wire.Marshal(what)
	return request.New(request.Merge, data), err
}

// preview computes the merge that the request will ask for, and returns it with its options.
func (m Merge) preview(ctx context.Context, r *Repository, by signer) (res MergeResult, o runningMerge, err error) {
	o = startMerge(m.MergeOptions)
	o.DryRun, o.Keep = true, true
	plan, isPlan, source := resumedPlan{}, false, m.Source
	if source == "" {
		plan, err = r.resumedMerge(by, true)
		isPlan = !plan.isByCell()
	}
	switch {
	case m.Source != "":
		o, _, err = applyMergePolicy(r.ledger, o, source, by.record)
	case err != nil:
	case isPlan && plan.Operation != opMerge:
		err = fault.New(fault.InvalidChoice, "aergo merge --continue", "only a merge can be requested, and the open conflicts are those of a rebase or a cherry-pick")
	case isPlan:
		o, source = plan.options(by, true), plan.open.Source.String()
	default:
		o.Consistent, o.Disclose = true, true // the merge could only open if the user allowed this
		res, _, err = r.mergeOpenCells(ctx, by, plan, false)
	}
	if err == nil && source != "" {
		res, err = r.merge(ctx, by, source, o)
	}
	if err != nil || len(m.Choices) == 0 {
		return res, o, err
	}

	if !res.planned && !slices.ContainsFunc(m.Choices, takesBoth) {
		res, err = r.withChoices(ctx, by, res, m.Choices)
		return res, o, err
	}
	// A choice can cause another conflict, as when a later edit needs one that is left out. So each round takes the choices that apply by then.
	for choices := m.Choices; len(choices) > 0; {
		var now []request.Choice
		now, choices = res.splitChoices(choices)
		if err := r.checkReferencesAnswered(res, now); err != nil {
			return res, o, err
		}
		if o.resolved, err = res.resolve(o.resolved, now); err != nil {
			return res, o, err
		}
		becomesPlan := !res.planned && o.resolved.needRestating()
		if becomesPlan {
			o.Automatic, o.Consistent = true, false
		}
		if res.planned || becomesPlan {
			res, err = r.merge(ctx, by, res.Source.String(), o)
		} else {
			res, err = r.mergeWithChoices(ctx, by, res.Source, res.Target, o.resolved.cells, false)
		}
		if err != nil {
			return res, o, err
		}
	}
	return res, o, nil
}

// splitChoices separates the choices that apply to the conflicts of a result from the others. If none applies, all count as applying.
func (m MergeResult) splitChoices(choices []request.Choice) (applying, others []request.Choice) {
	for _, choice := range choices {
		applies := slices.ContainsFunc(m.Conflicts, func(c Conflict) bool {
			_, isForUnit := c.unitChoice(choice)
			return isForUnit || len(c.rowsJoinedBy(choice)) > 0 || len(c.Unit) == 0 && c.Matches(choice)
		})
		if applies {
			applying = append(applying, choice)
		} else {
			others = append(others, choice)
		}
	}
	if len(applying) == 0 {
		return others, nil
	}
	return applying, others
}

// unresolvedError is the error of a request for a merge that has conflicts. The pages read them from it.
type unresolvedError struct {
	error
	conflicts []Conflict
}

func (e unresolvedError) Unwrap() error         { return e.error }
func (e unresolvedError) Conflicts() []Conflict { return e.conflicts }

// openForRequest opens a merge with conflicts, unless the request has its choices or continues one. It always returns an error.
func (m Merge) openForRequest(ctx context.Context, r *Repository, by signer, res MergeResult, o runningMerge) error {
	next := "Resolve the conflicts with aergo resolve. Then: aergo request merge --continue"
	if res.planned {
		next = "To see the rows and the ways out: aergo conflicts. When they are resolved: aergo request merge --continue"
	}
	if by.record.Name != r.ledger.CurrentName() {
		next = "Go to the branch that has the conflicts: aergo switch " + string(by.record.Name) + "\n" + next
	}
	if m.Choices != nil {
		next = "Choose a value for each conflict. Where values break a rule of the contract together, choose other ones."
	} else if m.Source != "" {
		var plan *openPlan
		if res.planned {
			plan = &openPlan{Operation: opMerge, Disclose: o.Disclose, AllOrNothing: o.AllOrNothing, Adopt: o.Adopt}
		}
		if err := checkNoOpenMerge(r.ledger, by.record); err != nil {
			return err
		}
		var asked askedMerge
		if m.endsWithLastChoice {
			asked.Source = res.Source
		}
		if err := r.noteAskedMerge(by.record.ID, asked); err != nil {
			return err
		}
		if err := r.saveMerge(by.record.ID, ledger.OpenMerge{Source: res.Source, Account: by.choosers[0]}, nil, plan); err != nil {
			return err
		}
		if err := r.cacheOpened(ctx, by, res); err != nil {
			return err
		}
	}
	err := fault.New(fault.OpenConflicts, next, "the merge of %s into %s has %s", res.Source.Short(), by.record.Name, openConflicts(res.Conflicts))
	return unresolvedError{err, res.Conflicts}
}

// withChoices computes a merge by cell again, with choices for its conflicts.
func (r *Repository) withChoices(ctx context.Context, by signer, res MergeResult, more []request.Choice) (MergeResult, error) {
	choices, lost, err := res.matchChoices(more)
	if err == nil {
		err = refuseGivenUp(lost, res.Source)
	}
	if err != nil {
		return res, err
	}
	seen, because := res.Target, res.ByCellBecause
	res, err = r.mergeWithChoices(ctx, by, res.Source, seen, choices, false)
	res.Target, res.ByCellBecause = seen, because // the request names the head for which the choices were made
	return res, err
}

// requestSigner returns the signer of a merge that an account asks for. The account needs the right to write
// on the branch. The signer makes no block.
func (r *Repository) requestSigner(s dd.State, as objectstore.Account, into string) (signer, error) {
	by, err := r.previewSigner(into)
	if err != nil {
		return by, err
	}
	by.choosers = []objectstore.Account{as}
	return by, r.ledger.MayWrite(s, as, by.record)
}

// runMerge makes a requested merge with exactly the choices of the request.
func (r *Repository) runMerge(ctx context.Context, producer crypto.Signer, st request.Status, a *Answer) error {
	r = r.WithMessage(st.Message)
	by, err := r.signer(producer, st.Branch)
	if err != nil {
		return err
	}
	if by.mergeRequest, err = r.requestToRecord(by, st); err != nil {
		return err
	}
	if by.mergeRequest == nil {
		by.choosers = append(by.choosers, st.Account)
	} else {
		by.choosers = []objectstore.Account{st.Account}
	}
	ctx, resume, err := by.pauseWriters(ctx, false)
	if err != nil {
		return err
	}
	defer resume()

	by.onRequest = true
	m := st.Merging()
	o := optionsOf(m)
	o.running = &st
	res, err := r.mergeBlock(ctx, by, m.Source, "", o)
	if err == nil {
		err = checkChoicesCurrent(res, st)
	}
	if fault.Is(err, fault.ReplayDiffers) { // the next request restates anew
		err = errors.Join(err, r.dropSideBranchOf(st))
	}
	if err != nil {
		return err
	}
	a.Merge, a.Block, a.Branch = &res, res.Block, st.Branch
	return r.Drop(st.ID)
}

// optionsOf returns the options of a requested merge.
func optionsOf(m request.Merging) runningMerge {
	o := startMerge(MergeOptions{
		Consistent: m.ByCell, Automatic: !m.ByCell, Strict: m.Strict, NoFF: m.NoFF, Disclose: m.Disclose,
		AllOrNothing: m.Terms.AllOrNothing, FFOnly: m.Terms.FastForward,
	})
	o.requested = true
	o.choices, o.choicesAt = m.Choices, m.Target
	return o
}

// checkChoicesCurrent returns AG0734 if the choices of a request are not exactly those that its merge needs now.
func checkChoicesCurrent(res MergeResult, st request.Status) (err error) {
	again := fmt.Sprintf("Nothing was merged. Ask for the merge again: aergo request merge %s --into %s --consistent", st.Merging().Source.Short(), st.Branch)
	if len(res.unused) > 0 {
		gone := make([]Conflict, len(res.unused))
		for i, c := range res.unused {
			gone[i].Column = c.Column
			if gone[i].Contract, gone[i].Table, gone[i].Key, err = sqlcontract.RowKey(c.Key); err != nil {
				return err
			}
		}
		return fault.New(fault.MergeRequestOutdated, again, "branch %s has changed since the request was made: %s", st.Branch, conflictPaths(gone))
	}
	if len(res.Conflicts) > 0 {
		return fault.New(fault.MergeRequestOutdated, again, "branch %s has changed since the request was made: the merge has %s", st.Branch, openConflicts(res.Conflicts))
	}
	return nil
}

// dropMerged deletes the stored requests for merges whose branch has the source by now, and the side branches of such merges.
func (r *Repository) dropMerged() error {
	if err := r.dropLandedSideBranches(); err != nil {
		return err
	}

	var gone []objectstore.Hash
	if err := request.Each(r.ledger, func(id objectstore.Hash, data []byte) error {
		q, err := request.Parse(data)
		if err != nil || q.Kind != request.Merge {
			return err
		}
		st, err := request.Look(r.ledger, q)
		if st.Ran() {
			gone = append(gone, id)
		}
		return err
	}); err != nil || len(gone) == 0 {
		return err
	}
	return r.pipeline.Update(func(b objectstore.Batch) error { return request.Drop(r.ledger, b, gone...) })
}

// mayMergeUnattended reports whether a server may make a requested merge without review by a person. The requesting account must have the
// right to merge, and other accounts must have approved.
func (r *Repository) mayMergeUnattended(by signer, st request.Status) (bool, error) {
	state, err := r.ledger.DD().Head()
	if err != nil {
		return false, err
	}
	err = dd.Decide(state, ledger.Question(dd.RightMerge, st.Account, by.record))
	if err == nil {
		err = checkNoOpenMerge(r.ledger, by.record)
	}
	if fault.Of(err) != nil && !fault.IsLocalFailure(err) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	_, missing, err := request.Approved(r.ledger, st.Branch, st.Merging().Source, st.Account)
	return missing == 0, err
}

// requestToRecord returns the request for the merge record, if a machine makes the merge and the account
// that asks has the right to merge. Otherwise the account that runs the request decides about the
// merge.
func (r *Repository) requestToRecord(by signer, st request.Status) (*request.Status, error) {
	state, err := r.ledger.DD().Head()
	if err != nil {
		return nil, err
	}
	if machine, err := state.IsMachine(by.sealer.account); !machine || err != nil {
		return nil, err
	}
	if err := dd.Decide(state, ledger.Question(dd.RightMerge, st.Account, by.record)); err != nil {
		if ledger.IsDenial(err) {
			err = nil
		}
		return nil, err
	}
	return &st, nil
}

// openConflicts returns the number of conflicts and the paths of the first ones, as text.
func openConflicts(list []Conflict) string {
	if len(list) == 1 {
		return "1 open conflict, " + conflictPaths(list)
	}
	return fmt.Sprintf("%d open conflicts, %s", len(list), conflictPaths(list))
}

func conflictPaths(list []Conflict) string {
	const most = 5
	var names []string
	for _, c := range list[:min(most, len(list))] {
		name := choiceAt(c).Short()
		if !c.Open() {
			name += " (" + c.Kind + ")"
		}
		names = append(names, name)
	}
	if more := len(list) - len(names); more > 0 {
		names = append(names, fmt.Sprintf("%d more", more))
	}
	return strings.Join(names, ", ")
}

type mergeCheck = func(ctx context.Context, source objectstore.Hash, into string) error

// OnMerge sets a function that can refuse a merge before this replica asks for it or makes it. It applies until the repository is closed.
func (s Node) OnMerge(check func(ctx context.Context, source objectstore.Hash, into string) error) {
	opaque.Store(&s.onMerge, &check)
}

func (r *Repository) checkMerge(ctx context.Context, source objectstore.Hash, by signer) error {
	if check := opaque.Load(&r.onMerge); check != nil && *check != nil {
		return (*check)(ctx, source, string(by.record.Name))
	}
	return nil
}

// checkStillWanted fails if a requested merge can never run, because its merge request has been closed or updated.
func (r *Repository) checkStillWanted(ctx context.Context, by signer, st request.Status) error {
	err := r.checkMerge(ctx, st.Merging().Source, by)
	if fault.Is(err, fault.MergeRequestClosed) || fault.Is(err, fault.MergeRequestOutdated) || fault.IsLocalFailure(err) {
		return err
	}
	return nil // the merge checks the rest when it runs
}

// nothingToMerge returns the error for the request of a merge that would make no block.
func nothingToMerge(l *ledger.Ledger, into branch.Name, res MergeResult) error {
	hasSource, err := l.History().IsAncestor(res.Source, res.Target)
	if err != nil {
		return err
	}
	source := res.Source.Short()
	if hasSource {
		return fault.New(fault.RequestDone, "aergo log "+string(into),
			"branch %s already has block %s with all its ancestors, so there is nothing to merge", into, source)
	}
	return fault.New(fault.RequestDone, "Its author can update or withdraw the request. To see its transactions: aergo log "+source,
		"there is nothing to merge, because the transactions up to block %s have failed, or branch %s has their changes", source, into)
}
