package cli

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/mergeview"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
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
	if err == nil {
		q.book.Careful = careful
		v, err = q.book.Review(e.Ctx, q.Request)
	}
	return q, v, cmp.Or(err, v.Problem)
}

// confirm shows what a request changes, and asks whether to go on.
func (e reviewer) confirm(q currentRequest, v mergerequest.Review, verb string) error {
	e.Changes(v.Preview, fmt.Sprintf("aergo request show %d --json", q.Number))
	return e.app.confirmOnTerminal(fmt.Sprintf("%s merge request %d (%s)?", verb, q.Number, mergeview.WouldBe(v.Preview)))
}

func approvalOf(preview repo.MergeResult, into string) repo.ApprovePreview {
	return repo.ApprovePreview{
		Approve: repo.Approve{Source: preview.Source.String(), Into: into},
		Review:  branch.Review{Target: preview.Target, Request: preview.Request, Effect: preview.Effect},
	}
}

// Approve approves the rows that a merge request changes.
func (e reviewer) Approve(number int64) error {
	q, v, err := e.reviewed(number, mergerequest.Approved, false)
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
	return e.step(number, q.Approval(v.Preview), "has your approval")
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
	q, v, err1 := e.reviewed(number, mergerequest.Merged, o.Careful)
	me, err2 := e.me()
	if err = cmp.Or(err1, err2); err == nil {
		err = q.book.MayMerge(q.Request, v, me)
	}
	if err == nil && len(v.Preview.Conflicts) == 0 { // conflicts have their own questions
		err = e.confirm(q, v, "Accept")
	}
	if err != nil {
		return m, "", err
	}
	o.Into, o.NoFF = q.Into, true
	e.Repo = e.Repo.WithMessage(cmp.Or(e.app.message, v.Message))
	m, err = e.Merge(repo.Merge{Source: q.Source, MergeOptions: o})
	return m, q.Into, err
}

// Merge lets the producer make a merge that the user decides, and returns the result. As in a merge of their own, the user accepts its proposals.
//
// The producer refuses a request that would lose an edit, if the branch has moved meanwhile or if it makes only careful merges. Then Merge plans
// once more, carefully, so that the user gets the merge or its conflicts.
func (e reviewer) Merge(what repo.Merge) (repo.MergeResult, error) {
	m, err := e.mergeOnce(what)
	if refused, ok := errors.AsType[refusedMerge](err); ok {
		e.Note("The producer of %s has refused the merge as it was planned. It is planned again, as with --careful.", what.Into)
		if err := e.app.refresh(); err != nil {
			return m, errors.Join(refused, err)
		}
		what.Careful = true
		return e.mergeOnce(what)
	}
	return m, err
}

// refusedMerge is the error of a producer whose own plan has found a loss or a conflict.
type refusedMerge struct{ error }

func (r refusedMerge) Unwrap() error { return r.error }

// mergeOnce plans a merge, and gives its request to the producer.
func (e reviewer) mergeOnce(what repo.Merge) (m repo.MergeResult, err error) {
	st, err := e.sign(e.Repo, what)
	if err != nil {
		return m, err
	}
	if st, err = e.Repo.Keep(st.Request); err != nil { // the preview needs its kind and choices
		return m, err
	}
	preview, err := e.Repo.Merge(e.Ctx, nil, st.Merging().Source.String(), repo.MergeOptions{Into: st.Branch, DryRun: true, AsRequested: true})
	if err != nil {
		return m, errors.Join(err, e.Repo.Drop(st.ID))
	}
	plan, isRestated, err := e.restatingPlan(what, st)
	if err != nil {
		return m, errors.Join(err, e.Repo.Drop(st.ID))
	}

	err = e.deliverMerge(st, preview)
	if fault.Is(err, fault.ReplayDiffers) || fault.Is(err, fault.MergeRequestOutdated) {
		return m, refusedMerge{err}
	}
	if err == nil && what.Source == "" { // the request closes the open merge, as a merge block does
		err = e.Repo.AbortMerge(what.Into)
	}
	if err != nil {
		return m, err
	}

	m, err = e.landed(preview, st)
	if err != nil || !isRestated {
		return m, err
	}
	plan.Block, plan.Approved, plan.Missing, plan.Proposals = m.Block, m.Approved, 0, nil
	return plan, nil
}

// restatingPlan returns the verdicts about the source of a merge, if its request is for restated edits. The merge block will have only those
// about the branch with these edits.
func (e reviewer) restatingPlan(what repo.Merge, st request.Status) (plan repo.MergeResult, isRestated bool, err error) {
	if what.Source != "" {
		source, err := e.Ledger.Resolve(what.Source)
		if err != nil || source == st.Merging().Source {
			return plan, false, err
		}
		o := what.MergeOptions
		o.DryRun = true
		plan, err = e.Repo.Merge(e.Ctx, nil, what.Source, o)
		return plan, true, err
	}

	key, err := e.app.key()
	if err != nil {
		return plan, false, err
	}
	plan, err = e.Repo.Conflicts(e.Ctx, key, what.Into)
	return plan, plan.Source != st.Merging().Source, err
}

// deliverMerge gives a stored request to the producer, together with the user's approval of its proposals.
func (e reviewer) deliverMerge(st request.Status, preview repo.MergeResult) error {
	list := []request.Status{st}
	if len(preview.Proposals) > 0 {
		approval, err := e.sign(e.Repo, approvalOf(preview, st.Branch))
		if err != nil {
			return errors.Join(err, e.Repo.Drop(st.ID))
		}
		list = []request.Status{approval, st}
	}
	_, err := e.app.deliver(nil, list...)
	return err
}

// landed replaces a preview by what the producer has done.
func (e reviewer) landed(preview repo.MergeResult, st request.Status) (m repo.MergeResult, err error) {
	head, err := e.Ledger.Branch(st.Branch)
	if err != nil {
		return m, err
	}
	for id := head.Head; id != preview.Target; {
		if id == preview.Source {
			m.Kind, m.Block, m.Source, m.Target = "fast-forward", id, id, preview.Target
			return m, nil
		}
		block, err := e.Ledger.Block(id.String())
		if err != nil {
			return m, err
		}
		if block.Merge != nil && block.Merge.Source == preview.Source {
			if m.Merged = *block.Merge; m.Target == preview.Target {
				m.Overwritten, m.Rows, m.Changes, m.Counts = preview.Overwritten, preview.Rows, preview.Changes, preview.Counts
			}
			return m, nil
		}
		if len(block.Parents) == 0 {
			break
		}
		id = block.Parents[0]
	}
	return m, fault.New(fault.ApprovalsMissing, "To see what it needs: aergo merge "+preview.Source.Short()+" --into "+st.Branch+" --preview. To cancel it: aergo request reject "+st.ID.Short(),
		"the merge is not made yet: it waits on the server for approvals, or for the producer of %s", st.Branch)
}
