package edit

import (
	"cmp"
	"context"
	"crypto"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/webui/signing"
	"github.com/aergo-git/aergo-git/repo"
)

var errOutdated = fault.New(fault.MergeRequestOutdated, "Load the page again, and review its rows.", "nothing was signed, because the branch has changed since this page showed it")

type openInput struct {
	comparison
	Title, Description string
}

// openRequest opens a merge request, or updates the author's open one.
func openRequest(ctx context.Context, s *gateway.Session, in openInput) (signing.Change, error) {
	book, err := mergerequest.Open(s.View)
	if err != nil {
		return signing.Change{}, err
	}
	call, number, err := book.Ask(ctx, s.Account, in.From, in.Into, in.Title, in.Description)
	if err != nil {
		return signing.Change{}, err
	}
	if call.Args["source"] != in.Source.String() {
		return signing.Change{}, errOutdated
	}
	summary := in.describe("Open a merge request", false)
	if number != 0 {
		summary.Title = fmt.Sprint("Update request ", number)
	}
	summary.Fields = append(summary.Fields, filledIn(signing.Field{"Title", in.Title}, signing.Field{"Description", in.Description})...)
	run := func(ctx context.Context, key crypto.Signer) (signing.Result, error) {
		res, rows, err := send(ctx, s, key, call)
		if number != 0 {
			res.Page = fmt.Sprint("merge-requests/", number)
		} else if len(rows) > 0 {
			res.Page = fmt.Sprint("merge-requests/", rows[0][0])
		}
		return res, err
	}
	return signing.Change{Summary: summary, Run: run}, nil
}

// numbered is the input of a change of an existing merge request.
type numbered struct {
	Number int64 `json:",string"`
}

// find returns the merge request, if the session may add an entry of a kind to it.
func (n numbered) find(ctx context.Context, s *gateway.Session, kind mergerequest.Kind) (*mergerequest.Book, mergerequest.Request, error) {
	book, err := mergerequest.Open(s.View)
	if err != nil {
		return nil, mergerequest.Request{}, err
	}
	q, err := book.Get(ctx, n.Number)
	if err != nil {
		return nil, q, err
	}
	return book, q, book.May(q, kind, s.Account)
}

type commentInput struct {
	numbered
	Body, Path string
}

func commentOnRequest(ctx context.Context, s *gateway.Session, in commentInput) (signing.Change, error) {
	book, q, err := in.find(ctx, s, mergerequest.Commented)
	if err != nil {
		return signing.Change{}, err
	}
	call, err := book.Comment(q, in.Body, in.Path)
	fields := filledIn(signing.Field{"Your comment", in.Body}, signing.Field{"About", in.Path})
	return sending(s, call, signing.Summary{Title: fmt.Sprint("Comment on request ", q.Number), Fields: fields}), err
}

type closeInput struct {
	numbered
	Body string
}

// closeRequest returns the planner that ends a request without a merge.
func closeRequest(verb string, how mergerequest.Kind) signing.Planner {
	return signing.Typed(func(ctx context.Context, s *gateway.Session, in closeInput) (signing.Change, error) {
		_, q, err := in.find(ctx, s, how)
		summary := signing.Summary{Title: fmt.Sprint(verb, " request ", q.Number), Fields: filledIn(signing.Field{"Reason", in.Body})}
		return sending(s, q.Close(how, in.Body), summary), err
	})
}

// decision is the input of an approval or a merge of a request.
type decision struct {
	numbered
	reviewed
	Message  string // of the merge
	Disclose bool
}

// current is find for a request that must still be as the page has shown it.
func (d decision) current(ctx context.Context, s *gateway.Session, kind mergerequest.Kind) (mergerequest.Request, error) {
	_, q, err := d.find(ctx, s, kind)
	if err == nil && (q.Source != d.Source.String() || q.Into != d.Into) {
		err = errOutdated
	}
	return q, err
}

func approveRequest(ctx context.Context, s *gateway.Session, in decision) (signing.Change, error) {
	q, err := in.current(ctx, s, mergerequest.Approved)
	if err != nil {
		return signing.Change{}, err
	}
	run := func(ctx context.Context, key crypto.Signer) (signing.Result, error) {
		if _, err := submit(ctx, s, key, in.approval(), ""); err != nil {
			return signing.Result{}, err
		}
		res, _, err := send(ctx, s, key, q.Approval(repo.MergeResult{Effect: in.Effect}))
		return res, err
	}
	return signing.Change{Summary: in.describe(fmt.Sprint("Approve request ", q.Number), false), Run: run}, nil
}

var errMergeWaits = fault.New(fault.ApprovalsMissing, "Load the page again, and review its rows.", "the merge is not made yet: it waits for an approval, or for the producer")

// finishRequest merges a request. If the preview has an effect to approve, the person approves that first.
func finishRequest(ctx context.Context, s *gateway.Session, in decision) (signing.Change, error) {
	q, err := in.current(ctx, s, mergerequest.Merged)
	if err != nil {
		return signing.Change{}, err
	}
	verb, approves := "Merge", !in.Effect.IsZero()
	if approves {
		verb = "Approve and merge"
	}
	summary := in.describe(fmt.Sprint(verb, " request ", q.Number), in.Disclose)
	summary.Fields = append(summary.Fields, filledIn(signing.Field{"Message", in.Message})...)
	run := func(ctx context.Context, key crypto.Signer) (signing.Result, error) {
		if approves {
			if _, err := submit(ctx, s, key, in.approval(), ""); err != nil {
				return signing.Result{}, err
			}
		}
		what := in.merge(repo.MergeOptions{NoFF: true, Disclose: in.Disclose})
		if waiting, err := submit(ctx, s, key, what, in.Message); waiting || err != nil {
			return signing.Result{}, cmp.Or[error](err, errMergeWaits)
		}
		res, _, err := send(ctx, s, key, q.Finish())
		return res, err
	}
	return signing.Change{Summary: summary, Run: run}, nil
}

// filledIn returns the fields that have a value.
func filledIn(fields ...signing.Field) []signing.Field {
	return slices.DeleteFunc(fields, func(f signing.Field) bool { return f[1] == "" })
}
