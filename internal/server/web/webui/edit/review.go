package edit

import (
	"context"
	"crypto"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/signing"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

type reviewInput struct {
	Branch   string
	Required bool `json:",string"`
}

// CheckProtects says why an account cannot change the protection of a branch.
func CheckProtects(l *ledger.Ledger, account objectstore.Account, b ledger.Branch) error {
	if !b.Registered {
		return fault.New(fault.InvalidArgument, "Choose a shared branch.", "branch %s belongs to one person, so it cannot require review", b.Name)
	}
	state, err := l.DD().Head()
	if err != nil {
		return err
	}
	return dd.Decide(state, dd.Question{Account: account, Right: dd.RightAdmin, Name: b.Name})
}

// requireReview does what aergo branch protect does with only the flag --require-review.
func requireReview(_ context.Context, s *gateway.Session, in reviewInput) (signing.Change, error) {
	l := s.View.Ledger()
	b, err := l.Branch(in.Branch)
	if err != nil {
		return signing.Change{}, err
	}
	if err := CheckProtects(l, s.Account, b); err != nil {
		return signing.Change{}, err
	}
	if b.RequiresReview == in.Required {
		return signing.Change{}, fault.New(fault.NoChange, "Load the page again.", "%s has this setting already", b.Name)
	}

	var rules ledger.Protection
	if b.Protection != nil {
		rules = *b.Protection
	}
	if err := mergerequest.CheckMayLiftReview(b.Name, rules.Approvals); err != nil { // with approvals, that is the only possible change
		return signing.Change{}, err
	}
	rules.Producer, rules.Policy = "", "" // they stay as they are
	protect, err := change.Protection(l, b.Name, rules)
	if err != nil {
		return signing.Change{}, err
	}
	changes, err := mergerequest.RequireReview(l, b, in.Required, protect, false)
	if err != nil {
		return signing.Change{}, err
	}

	run := func(ctx context.Context, key crypto.Signer) (signing.Result, error) {
		return changeDirectory(ctx, s, key, changes)
	}
	return signing.Change{Summary: describeReview(b.Name, in.Required), Run: run}, nil
}

func describeReview(branch string, isRequired bool) signing.Summary {
	if isRequired {
		return signing.Summary{Title: "Require review", Fields: []signing.Field{{"Branch", branch}},
			Warning: "Nobody can change " + branch + " directly any more, not even you. Somebody else than its author must approve or merge each change."}
	}
	return signing.Summary{Title: "Stop requiring review", Fields: []signing.Field{{"Branch", branch}},
		Warning: "Those who may write " + branch + " can change it directly again. Its other rules for merges stay."}
}

// changeDirectory signs and submits changes of the directory, one after another.
func changeDirectory(ctx context.Context, s *gateway.Session, key crypto.Signer, changes []dd.Change) (signing.Result, error) {
	result := signing.Result{Text: "The setting is changed."}
	for _, c := range changes {
		signed, err := s.View.Ask(ctx, key, repo.Change{Change: c}, s.Account)
		if err != nil {
			return signing.Result{}, err
		}
		answer, err := s.SubmitOne(ctx, signed.Request)
		if err != nil {
			return signing.Result{}, err
		}
		if answer.Waiting {
			result = signing.Result{Text: "Signed.", Warning: "Signed, but not in effect yet. The page Requests says for whom it waits."}
		}
	}
	return result, nil
}
