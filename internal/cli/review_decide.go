package cli

import (
	"cmp"
	"crypto"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/mergeview"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// reviewed returns a request with its review. It fails if its author has pushed since this replica last fetched it: the user has seen other rows.
func (e reviewer) reviewed(number int64, kind mergerequest.Kind, careful bool) (q currentRequest, v mergerequest.Review, err error) {
	book, err := mergerequest.Open(e.Repo)
	if err != nil {
		return q, v, err
	}
	seen, err := book.Get(e.Ctx, number)
	if err == nil || fault.Is(err, fault.NoSuchRequest) {
		q, err = e.get(number, false)
	}
	if err == nil {
		err = e.may(q, kind)
	}
	if err == nil && seen.Source != "" && seen.Source != q.Source {
		err = fault.New(fault.MergeRequestOutdated, fmt.Sprintf("Nothing was signed. Review it again: aergo request show %d", number), "merge request %d was updated since you fetched it", number)
	}
	if err != nil {
		return q, v, err
	}

	if kind == mergerequest.Merged {
		if err := e.noteUnshared(q); err != nil {
			return q, v, err
		}
		undelivered := e.app.deliverFirst(e.Repo, q.Into)
		if err := e.app.warnIfUndelivered(q.Into, undelivered); err != nil {
			return q, v, err
		}
	}
	q.book.Careful, err = e.reviewsCarefully(q.Into, careful)
	if err != nil {
		return q, v, err
	}
	v, err = q.book.Review(e.Ctx, q.Request)
	return q, v, cmp.Or(err, v.Problem)
}

// reviewsCarefully reports whether a review must show the careful merge, which its approval then names. If only the setting of this replica
// demands that, it tells the user, because their colleagues may see other rows.
func (e reviewer) reviewsCarefully(into string, isAsked bool) (bool, error) {
	hostIsCareful, err := e.app.hostMergesCarefully(into)
	if err != nil {
		return false, err
	}
	if isAsked || hostIsCareful {
		return true, nil
	}

	isCareful, err := e.Repo.MergesCarefully()
	if err != nil {
		return false, err
	}
	if isCareful && e.app.hosted() {
		e.Note("This is the careful merge, because this clone has the setting %s. Colleagues without it may see another result. "+
			"To set it for everybody, an admin runs: aergo config %s true", carefulSetting, hostCarefulSetting)
	}
	return isCareful, nil
}

// showChanges prints what a request changes.
func (e reviewer) showChanges(q currentRequest, v mergerequest.Review) {
	e.Adopted(v.Preview, true)
	e.Changes(v.Preview, q.showCommand())
	e.UndecidedRows(v.Preview)
}

// showCommand returns the command that lists all changes of a request.
func (q currentRequest) showCommand() string {
	return fmt.Sprintf("aergo request show %d --json", q.Number)
}

// confirmMerge is confirm for a merge. If that overwrites or omits anything, the question is about those losses.
func (e reviewer) confirmMerge(q currentRequest, v mergerequest.Review) error {
	if !e.app.asksAboutLosses() || !hasLosses(v.Preview) {
		return e.confirm(q, v, "Accept")
	}
	e.showChanges(q, v)
	return e.app.confirmLosses(v.Preview, q.Into, q.showCommand())
}

// confirm shows what a request changes, and asks whether to go on.
func (e reviewer) confirm(q currentRequest, v mergerequest.Review, verb string) error {
	e.showChanges(q, v)
	if objectors := q.Reviewers(mergerequest.ChangesRequested); len(objectors) > 0 {
		e.Note("Changes are requested by %s.", e.Approvers(objectors))
	}
	return e.app.confirmOnTerminal(fmt.Sprintf("%s merge request %d (%s)?", verb, q.Number, mergeview.WouldBe(v.Preview)))
}

func approvalOf(preview repo.MergeResult, into string) repo.ApprovePreview {
	return repo.ApprovePreview{
		Approve: repo.Approve{Source: preview.Source.String(), Into: into},
		Review:  branch.Review{Target: preview.Target, Request: preview.Request, Effect: preview.Effect},
	}
}

// Approve approves the rows that a merge request changes.
func (e reviewer) Approve(number int64, careful bool) error {
	q, v, err := e.reviewed(number, mergerequest.Approved, careful)
	if err == nil {
		e.ShortVerdicts(v.Preview)
		err = e.confirm(q, v, "Approve")
	}
	if err == nil {
		_, err = e.send(approvalOf(v.Preview, q.Into))
	}
	if err != nil {
		return err
	}
	if err := e.step(number, q.Approval(v.Preview), "has your approval"); err != nil {
		return fmt.Errorf("your approval is stored and valid, but the merge request does not list it yet: %w", err)
	}
	if v.IsAuthor(e.app.account()) {
		e.Say("  You have signed some of its changes, and your approval does not count for those.")
	}
	if v.Needed == 0 {
		return nil
	}
	return e.reportReleasedMerge(number)
}

// reportReleasedMerge tells the user if the merge of a request has only waited for their approval.
func (e reviewer) reportReleasedMerge(number int64) error {
	q, err := e.get(number, true)
	if err != nil || q.State != string(mergerequest.Merged) {
		return err
	}
	e.Say(releasedMerge, q.Into)
	return e.CatchUp()
}

// Find returns the number of the open request for the merge of a revision into a branch, or 0.
func (e reviewer) Find(source, into string) (int64, error) {
	book, err1 := mergerequest.Open(e.Repo)
	block, err2 := e.Ledger.Resolve(source)
	if err1 != nil || err2 != nil {
		return 0, nil //nolint:nilerr // then there is no such request
	}
	return book.Find(e.Ctx, block.String(), cmp.Or(into, e.Ledger.Current()))
}

// Accept merges a merge request, and returns the merge and its target. The options give the kind of merge.
func (e reviewer) Accept(number int64, o repo.MergeOptions) (m repo.MergeResult, into string, err error) {
	q, v, err := e.reviewed(number, mergerequest.Merged, o.Careful)
	if err == nil && !q.book.Careful && e.app.asksByConflicts(v.Preview) {
		q, v, err = e.reviewed(number, mergerequest.Merged, true)
	}
	if err != nil {
		return m, "", err
	}
	me, err := e.me()
	if err != nil {
		return m, "", err
	}
	if isRestated := v.Preview.Source.String() != q.Source; isRestated {
		block, err := e.resumeRestated(number, v, o.Careful)
		if err != nil {
			return m, "", err
		}
		if !block.IsZero() {
			v.Preview.Block, v.Preview.Missing = block, 0
			return v.Preview, q.Into, nil
		}
	}

	err = q.book.MayMerge(q.Request, v, me)
	if fault.Is(err, fault.ApprovalsMissing) && v.TakesChoices(true) && e.app.hosted() { // the host keeps the choices until they are approved
		err = nil
	}
	if err == nil && len(v.Preview.Conflicts) == 0 { // conflicts have their own questions
		err = e.confirmMerge(q, v)
	}
	if err != nil {
		return m, "", err
	}
	o.Into, o.NoFF, o.Careful = q.Into, true, q.book.Careful
	e.Repo = e.Repo.WithMessage(cmp.Or(e.app.message, v.Message))
	m, err = e.mergeSource(q.From, repo.Merge{Source: v.Preview.Source.String(), MergeOptions: o})
	if failure := noteMergingRequest(e.Ledger, q.Request, v.Preview.Source); failure != nil {
		return m, q.Into, errors.Join(err, failure)
	}
	if fault.Is(err, fault.ApprovalsMissing) && v.Needed > 0 && mergerequest.Restates(v.Preview) {
		next := fmt.Sprintf("You have signed the changes again, so earlier approvals do not cover them. Ask a colleague for: aergo request approve %d", number)
		err = fault.New(fault.ApprovalsMissing, next, "%w", err)
	} else if f := fault.Of(err); f != nil && strings.Contains(f.Next, " NUMBER") { // the producer does not know which merge request this is
		next := strings.ReplaceAll(f.Next, " NUMBER", fmt.Sprintf(" %d", number))
		err = fault.New(f.ID, next, "%w", err)
	}
	return m, q.Into, err
}

// resumeRestated takes up an earlier merge whose restated edits wait for approvals. These no longer show what they overwrite, so it fails
// if only the present merge is careful. It sends the user's own merge again, which a restored host may have lost.
// If the host has enough approvals and makes that merge, it returns the block.
func (e reviewer) resumeRestated(number int64, v mergerequest.Review, careful bool) (block objectstore.Hash, err error) {
	waiting, err := client.WaitingMerges(e.Ledger)
	if err != nil {
		return block, err
	}
	own := slicesx.Find(waiting, func(st request.Status) bool { return st.Merging().Source == v.Preview.Source })
	if careful && !own.Merging().Terms.Careful {
		next := fmt.Sprintf("Whoever has made that merge can cancel it: aergo request reject ID. "+
			"To complete it instead: aergo request merge %d", number)
		if own.Ready {
			next = "Cancel that merge first: aergo request reject " + own.ID.Short()
		}
		return block, fault.New(fault.InvalidChoice, next, "an earlier merge has signed the changes of merge request %d again, so --careful cannot check them", number)
	}

	if !own.Ready || !e.app.hosted() || len(v.Approved) >= v.Needed {
		return block, nil
	}
	answers, err := e.app.deliver(nil, own)
	if err != nil {
		return block, err
	}
	return answers[0].Block, nil
}

// mergeSource merges the source of a request. A fetch skips a branch that the user has deleted here, so the merge would try to push it, which
// only its creator may do. That branch is then fetched again.
func (e reviewer) mergeSource(name string, what repo.Merge) (repo.MergeResult, error) {
	m, denial := e.Merge(what)
	if fault.Is(denial, fault.NotProducer) && e.app.hosted() { // the merge has tried to push the source
		next := "The host lacks blocks of " + name + ", as after a restore from a backup. " +
			"When its author has run aergo rejoin and aergo push, run aergo request merge again."
		return m, fault.New(fault.NotProducer, next, "%w", denial)
	}
	if !fault.Is(denial, fault.PermissionDenied) {
		return m, denial
	}
	branches, err := e.Ledger.Branches()
	if err != nil {
		return m, err
	}
	if slices.ContainsFunc(branches, func(b ledger.Branch) bool { return b.Name == name }) {
		return m, denial
	}

	err = e.app.withOrigin(func(_ crypto.Signer, from repo.Target, o repo.FetchOptions) error {
		o.Branches = []string{name}
		_, err := e.Repo.Fetch(e.Ctx, from, o)
		return err
	})
	if err != nil {
		return m, errors.Join(denial, err)
	}
	return e.Merge(what)
}

// finish closes a request that the user has merged. If a restored host has got its last step back before its merge, no step is due.
func (e reviewer) finish(number int64) error {
	q, err := e.stored(number)
	if err != nil {
		return err
	}
	if q.IsFinished() {
		e.Done("Merge request %d is %s.", number, mergerequest.Merged)
	}
	return e.catchUp(func(n int64) bool { return n == number })
}

// Merge lets the producer make a merge that the user decides, and returns the result.
func (e reviewer) Merge(what repo.Merge) (repo.MergeResult, error) {
	key, err := e.app.key()
	if err != nil {
		return repo.MergeResult{}, err
	}
	return e.Repo.Via(e.app.watchedOrigin(e.app.origin())).RequestMerge(e.Ctx, key, what)
}
