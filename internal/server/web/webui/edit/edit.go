// Package edit has the changes that pages make through package signing: branches, calls on them, merges, settings, and text files.
//
// A branch that a browser creates is an unregistered branch of its account, as after aergo switch -c and aergo push. So a writer needs no
// admin for it, and can make proposals there. The browser's key signs its blocks and publishes its head.
package edit

import (
	"context"
	"crypto"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/rowedit"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/signing"
	"github.com/aergo-git/aergo-git/repo"
)

// Changes returns all changes, by the names that pages use. read is for the cells of the grid.
func Changes(read rowedit.Reader) map[string]signing.Planner {
	return map[string]signing.Planner{
		"create-branch":         signing.Typed(createBranch),
		"delete-branch":         signing.Typed(deleteBranch),
		"enable-merge-requests": signing.Typed(enableMergeRequests),
		"require-review":        signing.Typed(requireReview),
		"change-key":            signing.Typed(changeKey),
		"rename-column":         signing.Typed(renameColumn),
		"add-column":            signing.Typed(addColumn),
		"drop-column":           signing.Typed(dropColumn),
		"drop-table":            signing.Typed(dropTable),
		"update-team":           signing.Typed(updateTeam),
		"save-rows":             rowSaver(read),
		"merge":                 signing.Typed(askForMerge),
		"revert":                signing.Typed(revertChange),
		"approve":               signing.Typed(approveMerge),
		"open-request":          signing.Typed(openRequest),
		"comment-request":       signing.Typed(commentOnRequest),
		"approve-request":       signing.Typed(approveRequest),
		"changes-request":       signing.Typed(requestChanges),
		"unapprove-request":     signing.Typed(withdrawReview),
		"finish-request":        signing.Typed(finishRequest),
		"refuse-request":        closeRequest("Refuse", mergerequest.Refused),
		"withdraw-request":      closeRequest("Withdraw", mergerequest.Withdrawn),
		"call":                  signing.Typed(callAction),
		"save-file":             signing.Typed(saveFile),
		"upload-files":          signing.Typed(uploadFiles),
		"delete-file":           signing.Typed(deleteFile),
	}
}

// checkWritable fails unless the session's account can write on a branch.
func checkWritable(s *gateway.Session, name string) error {
	if name == "" {
		return fault.New(fault.InvalidArgument, "Choose a branch, without a day.", "a change needs a branch")
	}
	l := s.View.Ledger()
	b, err := l.Branch(name)
	if err != nil {
		return err
	}
	if !b.Registered && b.Creator != s.Account {
		return fault.New(fault.NotProducer, "Create a branch of your own from it.", "branch %s belongs to %s", name, l.Called(b.Creator))
	}
	if b.RequiresReview {
		return fault.New(fault.ReviewRequired, "Create a branch on the page Branches, make the change there, and ask for its review.", "%s requires review", name)
	}
	rec, err := l.Record(name)
	if err != nil {
		return err
	}
	return checkRight(s, rec)
}

func checkRight(s *gateway.Session, rec branch.Record) error {
	l := s.View.Ledger()
	state, err := l.DD().Head()
	if err != nil {
		return err
	}
	return l.MayWrite(state, s.Account, rec)
}

// commit signs and runs a call.
func commit(ctx context.Context, s *gateway.Session, key crypto.Signer, call repo.Call) (signing.Result, error) {
	res, err := s.Commit(ctx, call)
	if err != nil && res.Block.IsZero() {
		return signing.Result{}, err
	}
	// A refused call has a block too.
	return signing.Result{Text: resultText(res), Transaction: res.Transaction.String(), Warning: publish(s, key, call.Branch)}, err
}

// publish lets clones fetch the head of an own branch. The change is stored already, so a failure is only a warning.
func publish(s *gateway.Session, key crypto.Signer, name string) (warning string) {
	b, err := s.Repository.Ledger().Branch(name)
	if err == nil && !b.Registered && !b.Scratch && b.Creator == s.Account {
		err = s.Node(key).PublishHead(name)
	}
	if err == nil {
		return ""
	}
	warning = "The change is saved, but clones get it only after your next change on this branch"
	if f := fault.Public(err); f != nil && !fault.IsLocalFailure(err) {
		warning += ": " + f.What
	}
	return warning + "."
}
