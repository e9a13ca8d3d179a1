package review

import (
	"context"
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// A Server signs with the key of a session's client, which is a token or a browser. The session needs that key only when a step runs.
type Server struct {
	Session *gateway.Session
	// Queues lets an entry wait for a producer that is away. Otherwise it is refused, as by [gateway.Session.Commit].
	Queues bool
}

// OnServer returns the client of a session.
func OnServer(s Server) Participant {
	return Participant{account: s.Session.Account, route: s, keepsMerges: true}
}

// ServedBook returns the merge requests in a view of a served ledger, with the reviews that the participants on that server get.
func ServedBook(served gateway.Ledger, view *repo.Repository) (*mergerequest.Book, error) {
	book, err := mergerequest.Open(view)
	if err != nil {
		return nil, err
	}
	if served.Producer != nil {
		book.Approvals = mergerequest.ApprovalsIfProducer(served.Repository.Ledger(), keys.Account(served.Producer))
	}
	return book, nil
}

// view is a new one each time, because that of the session lacks the branches and blocks that a change has made.
func (s Server) view() *repo.Repository { return s.Session.As(s.Session.Account) }

func (s Server) book() (*mergerequest.Book, error) { return ServedBook(s.Session.Ledger, s.view()) }

func (s Server) call(ctx context.Context, call repo.Call, branches []string) (answer repo.Answer, err error) {
	if err := s.Session.Client.May(call.Contract, call.Action); err != nil { // before anything is published
		return answer, err
	}
	for _, name := range branches {
		if err := s.Session.PublishOwn(name); err != nil {
			return answer, err
		}
	}
	if !s.Queues {
		answer.Result, err = s.Session.Commit(ctx, call)
		return answer, err
	}

	answer, err = s.Session.Call(ctx, call)
	switch {
	case err != nil || answer.Waiting:
		return answer, err
	case answer.Err != nil:
		return answer, answer.Err
	}
	return answer, answer.ReceiptError()
}

func (s Server) approve(ctx context.Context, what repo.ApprovePreview) error {
	approvals, err := signWithOwners(ctx, s.view(), s.Session.Client.Signer, what)
	if err != nil {
		return err
	}
	for _, approval := range approvals {
		if _, err := s.Session.SubmitOne(ctx, approval.Request); err != nil {
			return err
		}
	}
	return nil
}

// resume has nothing to send again, because a server's client keeps no requests. merge replaces the earlier ones instead.
func (Server) resume(context.Context, reviewedMerge) (none objectstore.Hash, err error) {
	return none, nil
}

// SignMerge signs the request for a merge. It may restate edits on a branch of the client, which the session's view could not create.
func (s Server) SignMerge(ctx context.Context, source objectstore.Hash, what repo.Merge, message string) (request.Status, error) {
	session := s.Session
	if _, err := session.View.Ledger().Record(what.Into); err != nil {
		return request.Status{}, err
	}
	if err := session.Repository.Ledger().CheckRead(session.Account, source); err != nil {
		return request.Status{}, err
	}

	what.Source = source.String()
	if what.Choices == nil { // a conflict must leave no open merge on the server
		what.Choices = []request.Choice{}
	}
	return session.Repository.WithMessage(message).Ask(ctx, session.Client.Signer, what, session.Account)
}

func (s Server) merge(ctx context.Context, m reviewedMerge) (none repo.MergeResult, waits bool, err error) {
	signed, err := s.SignMerge(ctx, m.review.Preview.Source, m.what, m.message)
	if err != nil {
		return none, false, err
	}
	if err := s.dropEarlierMerges(signed, m.review.Preview.Source); err != nil {
		return none, false, err
	}
	if err := s.approveProposals(ctx, m, signed); err != nil {
		return none, false, errors.Join(err, s.Session.Repository.Drop(signed.ID))
	}

	answer, err := s.Session.SubmitOne(ctx, signed.Request)
	if fault.Is(err, fault.RequestDone) { // the approval has released the merge already
		return none, false, s.Session.Repository.Drop(signed.ID)
	}
	if err != nil {
		return none, false, errors.Join(err, s.Session.Repository.Drop(signed.ID))
	}
	if answer.Merge == nil {
		return none, answer.Waiting, nil
	}
	return *answer.Merge, false, nil
}

// dropEarlierMerges deletes the client's waiting requests for the same merge. Their approval would release these first, without the message.
func (s Server) dropEarlierMerges(signed request.Status, source objectstore.Hash) error {
	r := s.Session.Repository
	waiting, err := request.Merges(r.Ledger(), signed.Merging().Branch)
	if err != nil {
		return err
	}
	for _, st := range waiting {
		if st.Account != s.Session.Account || st.Merging().Source != source {
			continue
		}
		if err := r.Drop(st.ID); err != nil {
			return err
		}
	}
	return nil
}

// approveProposals approves the proposals of a signed merge, if it has any. If the client has chosen or restated something, the effect is
// not the one of the preview. Then they approve what follows from their choices on the head that they saw.
func (s Server) approveProposals(ctx context.Context, m reviewedMerge, signed request.Status) error {
	source := signed.Merging().Source
	if source == m.review.Preview.Source && !m.hasOwnChoices {
		if m.approval.Effect.IsZero() {
			return nil
		}
		return s.approve(ctx, m.approval)
	}

	if _, err := s.Session.Repository.Keep(signed.Request); err != nil { // the preview needs its kind and choices
		return err
	}
	o := repo.MergeOptions{Into: m.what.Into, DryRun: true, AsRequested: true}
	chosen, err := s.view().Merge(ctx, nil, source.String(), o)
	if err != nil || len(chosen.Proposals) == 0 {
		return err
	}
	if chosen.Target != m.approval.Target {
		return errOutdated
	}
	return s.approve(ctx, Seen{}.approvalOf(chosen, m.what.Into))
}
