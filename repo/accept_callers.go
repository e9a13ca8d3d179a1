package repo

import (
	"context"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A member may send any request, and gets answers from its view of the ledger. Callers and strangers may send only their own
// transactions, and their view may not even have the branch.

// A route says how the acceptor treats a request.
type route int

const (
	throughView route = iota // it runs as far as the client's view of the ledger allows
	withoutView              // it is the client's own call on a branch that it cannot read
	turnedAway
)

// errTurnedAway is about the sender and not about the request, so the producer signs no refusal for it.
var errTurnedAway = errors.New("you may send only your own calls, for a branch that accepts them")

// checkSender fails if an account can send no request at all.
func (s Node) checkSender(account objectstore.Account) error {
	denied := s.replica().CheckMember(account)
	if !ledger.IsDenial(denied) || account == "" {
		return denied
	}
	state, err := s.ledger.DD().Head()
	if err != nil {
		return err
	}
	if calls, err := state.TakesCallsOf(account); calls || err != nil {
		return err
	}
	return denied
}

// acceptRouted answers requests in order. It calls accept for each series of requests that have the same route.
func (ac *acceptor) acceptRouted(ctx context.Context, list []request.Request, accept func(*acceptor, context.Context, []request.Request) ([]Answer, error)) ([]Answer, error) {
	state, err := ac.ledger.DD().Head()
	if err != nil {
		return nil, err
	}
	routes := make([]route, len(list))
	for i, q := range list {
		if routes[i], err = ac.routeOf(state, q); err != nil {
			return nil, err
		}
	}
	var answers []Answer
	for len(list) > 0 && err == nil {
		n := 1
		for n < len(list) && routes[n] == routes[0] {
			n++
		}
		var more []Answer
		switch routes[0] {
		case throughView:
			more, err = accept(ac, ctx, list[:n])
		case withoutView:
			caller := ac.withoutView()
			more, err = accept(caller, ctx, list[:n])
			caller.hideChanges(more)
		case turnedAway:
			denied := fault.New(fault.PermissionDenied, "Ask the owner for the role writer.", "%w", errTurnedAway)
			more = slices.Repeat([]Answer{{Err: denied}}, n)
		}
		answers, list, routes = append(answers, more...), list[n:], routes[n:]
	}
	return answers, err
}

func (ac *acceptor) routeOf(state dd.State, q request.Request) (route, error) {
	other := turnedAway
	if member, err := state.IsMember(ac.account); err != nil {
		return other, err
	} else if member {
		other = throughView
	}
	if calls, err := state.TakesCallsOf(ac.account); !calls || err != nil || q.Kind != request.Transaction || q.Refused != nil {
		return other, err
	}
	h, malformed := sqlcontract.DecodeHeader(q.Data)
	if malformed != nil || h.Account != ac.account || len(h.Branch) != objectstore.HashSize {
		return other, nil //nolint:nilerr // a member learns what is wrong when the request is checked
	}
	rec := ac.ledger.SignedFor(h.Branch)
	if rec.Name == "" {
		return other, nil
	}
	if calls, err := sendsCalls(state, ac.account, rec); !calls || err != nil {
		return other, err
	}
	if reads, err := ledger.Reads(state, ac.account, rec); reads || err != nil {
		return throughView, err
	}
	return withoutView, nil
}

// sendsCalls reports whether a branch takes any calls of an account.
func sendsCalls(state dd.State, account objectstore.Account, rec branch.Record) (bool, error) {
	if stranger, err := state.IsStranger(account, rec.ID); stranger || err != nil {
		return stranger, err
	}
	err := dd.Decide(state, ledger.Question(dd.RightCall, account, rec))
	if fault.Of(err) != nil && !fault.IsLocalFailure(err) {
		return false, nil
	}
	return err == nil, err
}

// withoutView returns an acceptor for the route of that name. It answers only to a valid signature, and promises nothing, because a
// promise has the header of a block.
func (ac *acceptor) withoutView() *acceptor {
	own := *ac
	own.Node = ac.WithPromises(nil)
	own.visible, own.unauthenticated, own.callsOnly = ac.ledger, true, true
	return &own
}

// hideChanges removes the changed rows from the answers of an acceptor of withoutView.
func (ac *acceptor) hideChanges(answers []Answer) {
	if !ac.callsOnly {
		return
	}
	for i := range answers {
		answers[i].Changes = nil
	}
}

// dropUnreadable removes the changed rows from the answer to a request whose account cannot read the branch.
func dropUnreadable(l *ledger.Ledger, q request.Request, a *Answer) error {
	if len(a.Changes) == 0 {
		return nil
	}
	_, err := l.For(q.Account()).Record(a.Branch)
	if err != nil {
		a.Changes = nil
	}
	if fault.Is(err, fault.NoSuchBranch) || ledger.IsDenial(err) {
		return nil
	}
	return err
}
