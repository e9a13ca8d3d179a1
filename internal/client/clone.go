package client

import (
	"context"
	"crypto"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// A Clone is a replica with its connection to a remote.
type Clone struct {
	Repository *repo.Repository
	Key        crypto.Signer // nil if the user only reads
	Remote     repo.Target
}

// Options say how a Clone exchanges its work.
type Options struct {
	repo.PushOptions
	// Branch is the one on which the user works.
	Branch string
	// SignsAgain lets a push call [SignAgain] for that branch.
	SignsAgain bool
	// CompleteJoin finishes the merge of that branch with its other head, which may have conflicts. Only Sync needs it.
	CompleteJoin func(context.Context, repo.MergeResult) error
}

// A Report says what an exchange has done. It is also valid beside an error.
type Report struct {
	// Pushed has the Answers and Plans of all pushes, and the number of all received Blocks. Its other fields are those of the last push.
	repo.Pushed
	// SignedAgain is the result of [SignAgain].
	SignedAgain repo.MergeResult

	// Only Sync sets the following fields.
	SentTransactions int     // in the blocks of the user's own branches
	Problems         []error // which have not kept the rest from happening
}

// Push sends the new blocks and the waiting work, and fetches the results.
func (c Clone) Push(ctx context.Context, o Options) (report Report, err error) {
	if o.SignsAgain {
		report.SignedAgain, err = SignAgain(ctx, c.Repository, c.Key, o.Branch, string(branch.Main))
		if err != nil {
			return report, err
		}
	}

	pushed, plans, err := c.Repository.PushWork(ctx, c.Key, c.Remote, o.PushOptions)
	report.Pushed = pushed
	report.Plans = plans
	return report, err
}

// Follow returns a link that exchanges with a remote whenever one of the two has changed. key signs, and may differ from the one with which the
// remote is connected. tell gets the report of each transfer. recipient is that of [repo.FollowOptions].
func Follow(r *repo.Repository, key crypto.Signer, remote *sync.Client, recipient func() (objectstore.Account, bool), tell func(Report)) *sync.Link {
	report := func(did repo.Pushed) { tell(Report{Pushed: did}) }
	return r.Node(key).FollowWith(remote, repo.FollowOptions{Recipient: recipient}, report)
}

// IsDraftOf reports whether an account has created a branch for itself, so that it makes the blocks of that branch in any replica.
func IsDraftOf(b ledger.Branch, account objectstore.Account) bool {
	return !b.Registered && b.Creator == account
}

// isOwnBranch is IsDraftOf for the clone's key.
func (c Clone) isOwnBranch(name string) (bool, error) {
	if c.Key == nil {
		return false, nil
	}
	account, err := c.Repository.Ledger().AccountFor(c.Key)
	if err != nil {
		return false, err
	}
	b, err := c.Repository.Ledger().Branch(name)
	if err != nil {
		return false, err
	}
	return IsDraftOf(b, account), nil
}
