package reviewcmd

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/mergeview"
	"github.com/aergo-git/aergo-git/internal/server/mergerequest"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// reviewed returns a request with its review. It fails if its author has pushed since this replica last fetched it: the user has seen other rows.
func (e Env) reviewed(number int64, kind mergerequest.Kind) (q current, v mergerequest.Review, err error) {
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
		v, err = q.book.Review(e.Ctx, q.Request)
	}
	return q, v, cmp.Or(err, v.Problem)
}

// confirm shows what a request changes, and asks whether to go on.
func (e Env) confirm(q current, v mergerequest.Review, verb string) error {
	e.Changes(v.Preview, fmt.Sprintf("aergo request show %d --json", q.Number))
	return e.Confirm(fmt.Sprintf("%s merge request %d (%s)?", verb, q.Number, mergeview.WouldBe(v.Preview)))
}

func approvalOf(preview repo.MergeResult, into string) repo.ApprovePreview {
	return repo.ApprovePreview{
		Approve: repo.Approve{Source: preview.Source.String(), Into: into},
		Review:  branch.Review{Target: preview.Target, Request: preview.Request, Effect: preview.Effect},
	}
}

// Approve approves the rows that a merge request changes.
func (e Env) Approve(number int64) error {
	q, v, err := e.reviewed(number, mergerequest.Approved)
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
func (e Env) Find(source, into string) (int64, error) {
	book, err1 := mergerequest.Open(e.Repo)
	block, err2 := e.Ledger.Resolve(source)
	if err1 != nil || err2 != nil {
		return 0, nil //nolint:nilerr // then there is no such request
	}
	return book.Find(e.Ctx, block.String(), cmp.Or(into, e.Ledger.Current()))
}

// Accept merges a merge request, and returns the merge and its target. The options give the kind of merge.
func (e Env) Accept(number int64, o repo.MergeOptions) (m repo.MergeResult, into string, err error) {
	q, v, err1 := e.reviewed(number, mergerequest.Merged)
	me, err2 := e.me()
	if err = cmp.Or(err1, err2); err == nil {
		err = q.book.MayMerge(q.Request, v, me)
	}
	if err == nil {
		err = e.confirm(q, v, "Accept")
	}
	if err != nil {
		return m, "", err
	}
	o.Into, o.NoFF = q.Into, true
	e.Repo = e.Repo.WithMessage(cmp.Or(e.Message, v.Message))
	m, err = e.Merge(repo.Merge{Source: q.Source, MergeOptions: o})
	return m, q.Into, err
}

// Merge lets the producer make a merge that the user decides, and returns the result. As in a merge of their own, the user accepts its proposals.
func (e Env) Merge(what repo.Merge) (m repo.MergeResult, err error) {
	st, err := e.sign(e.Repo, what)
	if err == nil {
		st, err = e.Repo.Keep(st.Request) // the preview needs its kind and choices
	}
	if err == nil && what.Source == "" { // the request closes the open merge, as a merge block does
		err = e.Repo.AbortMerge(what.Into)
	}
	if err != nil {
		return m, err
	}
	list := []request.Status{st}
	m, err = e.Repo.Merge(e.Ctx, nil, st.Merging().Source.String(), repo.MergeOptions{Into: st.Branch, DryRun: true, AsRequested: true})
	if err == nil && len(m.Proposals) > 0 {
		var approval request.Status
		approval, err = e.sign(e.Repo, approvalOf(m, st.Branch))
		list = []request.Status{approval, st}
	}
	if err != nil {
		return m, errors.Join(err, e.Repo.Drop(st.ID))
	}
	if _, err := e.Deliver(nil, list...); err != nil {
		return m, err
	}
	return e.landed(m, st)
}

// landed replaces a preview by what the producer has done.
func (e Env) landed(preview repo.MergeResult, st request.Status) (m repo.MergeResult, err error) {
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
