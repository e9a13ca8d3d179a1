package edit

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/signing"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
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
		return sendOpening(ctx, s, key, call, number)
	}
	return signing.Change{Summary: summary, Run: run}, nil
}

// openRequestFor opens or updates the request for a branch that the same change has just written.
func openRequestFor(ctx context.Context, s *gateway.Session, key crypto.Signer, from, into, title string) (signing.Result, error) {
	book, err := mergerequest.Open(s.Repository) // the session's view does not have the new blocks
	if err != nil {
		return signing.Result{}, err
	}
	call, number, err := book.Ask(ctx, s.Account, from, into, title, "")
	if err != nil {
		return signing.Result{}, err
	}
	return sendOpening(ctx, s, key, call, number)
}

// sendOpening sends a call of Book.Ask, and leads to the page of its request.
func sendOpening(ctx context.Context, s *gateway.Session, key crypto.Signer, call repo.Call, number int64) (signing.Result, error) {
	res, rows, err := send(ctx, s, key, call)
	if number != 0 {
		res.Page = fmt.Sprint("merge-requests/", number)
	} else if len(rows) > 0 {
		res.Page = fmt.Sprint("merge-requests/", rows[0][0])
	}
	return res, err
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

type changesInput struct {
	decision
	Body string
}

func requestChanges(ctx context.Context, s *gateway.Session, in changesInput) (signing.Change, error) {
	q, err := in.current(ctx, s, mergerequest.ChangesRequested)
	if err != nil {
		return signing.Change{}, err
	}
	call, err := q.RequestChanges(in.Body)
	summary := signing.Summary{Title: fmt.Sprint("Ask for changes of request ", q.Number), Fields: []signing.Field{{"What should change", in.Body}}}
	return sending(s, call, summary), err
}

func withdrawReview(ctx context.Context, s *gateway.Session, in decision) (signing.Change, error) {
	_, q, err := in.find(ctx, s, mergerequest.ReviewWithdrawn)
	if err != nil {
		return signing.Change{}, err
	}
	call, err := q.WithdrawReview(s.Account)
	return sending(s, call, signing.Summary{Title: fmt.Sprint("Withdraw your review of request ", q.Number)}), err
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
	Choices  []choiceInput
}

// current is find for a request that must still be as the page has shown it.
func (d decision) current(ctx context.Context, s *gateway.Session, kind mergerequest.Kind) (mergerequest.Request, error) {
	book, q, err := d.find(ctx, s, kind)
	if err != nil {
		return q, err
	}
	subject, _, err := book.Subject(ctx, q)
	if err == nil && (subject != d.Source.String() || q.Into != d.Into) {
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
		if err := approve(ctx, s, key, in.approval()); err != nil {
			return signing.Result{}, err
		}
		res, _, err := send(ctx, s, key, q.Approval(repo.MergeResult{Effect: in.Effect}))
		return res, err
	}
	return signing.Change{Summary: in.describe(fmt.Sprint("Approve request ", q.Number), false), Run: run}, nil
}

// finishRequest merges a request. If the preview has an effect to approve, the person approves that first.
func finishRequest(ctx context.Context, s *gateway.Session, in decision) (signing.Change, error) {
	q, err := in.current(ctx, s, mergerequest.Merged)
	if err != nil {
		return signing.Change{}, err
	}
	verb := "Merge"
	if !in.Effect.IsZero() {
		verb = "Approve and merge"
	}
	summary := in.describe(fmt.Sprint(verb, " request ", q.Number), in.Disclose)
	summary.Fields = append(summary.Fields, filledIn(signing.Field{"Message", in.Message})...)
	choices, err := readChoices(s, in.Into, in.Target, in.Choices, &summary)
	if err != nil {
		return signing.Change{}, err
	}
	what := in.merge(repo.MergeOptions{NoFF: true, Disclose: in.Disclose}, choices)
	if err := adoptRequest(s, in.Request, &what, &summary); err != nil {
		return signing.Change{}, err
	}

	run := func(ctx context.Context, key crypto.Signer) (signing.Result, error) {
		waits, err := in.mergeNow(ctx, s, key, what)
		if waits {
			return signing.Result{Text: "Signed.", Warning: "Your merge is signed. It waits for an approval, or for the producer of " + in.Into + "."}, nil
		}
		if err != nil && !fault.Is(err, fault.RequestDone) { // an approval may have released the merge already
			return signing.Result{}, err
		}
		res, _, err := send(ctx, s, key, q.Finish())
		return res, err
	}
	return signing.Change{Summary: summary, Run: run}, nil
}

// mergeNow has the producer make the merge of a request, unless it waits for an approval or for the producer.
func (d decision) mergeNow(ctx context.Context, s *gateway.Session, key crypto.Signer, what repo.Merge) (waits bool, err error) {
	signed, err := d.sign(ctx, s, key, what, d.Message)
	if err != nil {
		return false, err
	}
	if err := d.dropEarlierRequests(s, signed.Merging().Branch); err != nil {
		return false, err
	}
	if err := d.approveProposals(ctx, s, key, signed); err != nil {
		return false, errors.Join(err, s.Repository.Drop(signed.ID))
	}

	waits, err = submitSigned(ctx, s, signed)
	if err != nil {
		return false, errors.Join(err, s.Repository.Drop(signed.ID))
	}
	return waits, nil
}

// dropEarlierRequests deletes the person's waiting requests for the same merge. Their approval would release these first, without the message.
func (d decision) dropEarlierRequests(s *gateway.Session, target branch.ID) error {
	waiting, err := request.Merges(s.Repository.Ledger(), target)
	if err != nil {
		return err
	}
	for _, st := range waiting {
		if st.Account != s.Account || st.Merging().Source != d.Source {
			continue
		}
		if err := s.Repository.Drop(st.ID); err != nil {
			return err
		}
	}
	return nil
}

// approveProposals approves the proposals of a signed merge, if it has any. If the person has chosen or restated something, the effect is
// not the one that the page has computed. Then they approve what follows from their choices on the head that they saw.
func (d decision) approveProposals(ctx context.Context, s *gateway.Session, key crypto.Signer, signed request.Status) error {
	source := signed.Merging().Source
	if source == d.Source && len(d.Choices) == 0 {
		if d.Effect.IsZero() {
			return nil
		}
		return approve(ctx, s, key, d.approval())
	}

	if _, err := s.Repository.Keep(signed.Request); err != nil { // the preview needs its kind and choices
		return err
	}
	m, err := s.View.Merge(ctx, nil, source.String(), repo.MergeOptions{Into: d.Into, DryRun: true, AsRequested: true, Careful: true})
	if err != nil || len(m.Proposals) == 0 {
		return err
	}
	if m.Target != d.Target {
		return errOutdated
	}
	chosen := reviewed{comparison{d.From, d.Into, source}, branch.Review{Target: m.Target, Request: m.Request, Effect: m.Effect}}
	return approve(ctx, s, key, chosen.approval())
}

// filledIn returns the fields that have a value.
func filledIn(fields ...signing.Field) []signing.Field {
	return slices.DeleteFunc(fields, func(f signing.Field) bool { return f[1] == "" })
}
