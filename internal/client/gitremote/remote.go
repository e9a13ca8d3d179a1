package gitremote

import (
	"context"
	"crypto"
	"errors"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/gitstore"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

// A Remote is the ledger in a Git repository, for one exchange. It is not safe for concurrent use.
type Remote struct {
	store *gitstore.Store
	key   crypto.Signer // of the user, or nil
	last  *contents

	// Refused has the user's requests that their producer has refused, after a fetch.
	Refused []objectstore.Hash
}

// New returns the remote in a store. A fetch brings the requests that wait for key, which may be nil.
func New(store *gitstore.Store, key crypto.Signer) *Remote { return &Remote{store: store, key: key} }

// String returns the address without a login.
func (r *Remote) String() string { return r.store.String() }

// Close implements repo.Source.
func (r *Remote) Close() { r.store.Close() }

// contents returns the ledger in the newest commit.
func (r *Remote) contents(ctx context.Context) (*contents, error) {
	snapshot, err := r.store.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	return r.contentsOf(snapshot)
}

func (r *Remote) contentsOf(snapshot *gitstore.Snapshot) (_ *contents, err error) {
	if r.last == nil || r.last.files != snapshot {
		r.last, err = readContents(snapshot)
	}
	return r.last, err
}

// Fetch implements repo.Source.
func (r *Remote) Fetch(ctx context.Context, q sync.Request) (sync.Answer, error) {
	c, err := r.contents(ctx)
	if err != nil {
		return sync.Answer{}, err
	}
	if c.ledger.IsZero() {
		next := "To send a ledger there, or to restore one that was removed: aergo push ADDRESS\n" +
			"If it has only the readable commits of a ledger, run git clone, and then: aergo git import CLONE"
		return sync.Answer{}, fault.New(fault.NoLedger, next, "the Git repository %s has no ledger under %s", r, gitstore.RefPrefix)
	}
	answer := c.stored().Answer(ctx, q)
	answer.Live = c.isOrigin
	return answer, nil
}

// HasBlock reports whether the repository has the file of a block.
func (r *Remote) HasBlock(ctx context.Context, id objectstore.Hash) (bool, error) {
	snapshot, err := r.store.Snapshot(ctx)
	if err != nil {
		return false, err
	}
	return snapshot.Has(nameOf(blocksFolder, id))
}

// Files calls fn for each listed part of a file that the repository has.
func (r *Remote) Files(ctx context.Context, list []sync.Parts, fn func(objectstore.Kind, []byte) error) error {
	c, err := r.contents(ctx)
	if err != nil {
		return err
	}
	for _, parts := range list {
		for _, id := range parts.Chunks {
			stored, err := c.readFile(nameOf(partsFolder, id), maxPart)
			if err != nil {
				return err
			}
			if len(stored) == 0 {
				continue
			}
			if err := fn(objectstore.Kind(stored[0]), stored[1:]); err != nil {
				return err
			}
		}
	}
	return ctx.Err()
}

// putPart stores a part of a file after its kind.
func putPart(change *gitstore.Change, kind objectstore.Kind, data []byte) error {
	id, err := files.ID(kind, data)
	if err != nil {
		return err
	}
	return change.Put(nameOf(partsFolder, id), append([]byte{byte(kind)}, data...))
}

// CompleteFetch does what a server does for its client. A fetch calls it when l has the directory and the blocks. It returns the
// requests that concern the user, and as wentBack what the repository has lost since l has last seen it.
func (r *Remote) CompleteFetch(l *ledger.Ledger) (requests [][]byte, wentBack, err error) {
	lost, err := r.remember(l, r.last)
	if err != nil {
		return nil, nil, err
	}
	requests, err = r.requestsFor(l, r.last)
	return requests, lost.err(r), err
}

func (r *Remote) requestsFor(l *ledger.Ledger, c *contents) (list [][]byte, err error) {
	if r.key == nil {
		return nil, nil
	}
	account, err := l.AccountFor(r.key)
	if err != nil {
		return nil, err
	}
	state, err := l.DD().Head()
	if err != nil {
		return nil, err
	}

	r.Refused = nil
	err = c.eachRequest(func(q request.Request, data []byte) error {
		if q.Refused != nil && !q.Refused.IsRejection() { // its author's next push gets the reason
			return r.noteRefused(l, state, q, account)
		}
		if q.Refused.AsksForPlan() { // a fetch reports only the rejections that are final
			if err := r.noteRefused(l, state, q, account); err != nil {
				return err
			}
		}
		isConcerned, err := concerns(l, state, q, account)
		if isConcerned {
			list = append(list, data)
		}
		return err
	})
	return list, err
}

func (r *Remote) noteRefused(l *ledger.Ledger, state dd.State, q request.Request, account objectstore.Account) error {
	if q.Account() != account || q.Refused.VerifyIn(l, state, q) != nil {
		return nil
	}
	isSent, err := request.Sent(l, q.ID())
	if isSent {
		r.Refused = append(r.Refused, q.ID())
	}
	return err
}

// concerns reports whether an account runs, oversees or decides a waiting request. A rejection concerns everybody who still has the request.
func concerns(l *ledger.Ledger, state dd.State, q request.Request, account objectstore.Account) (bool, error) {
	if q.Refused != nil {
		return true, nil
	}
	draft, isContribution, err := request.DraftOf(l, state, q)
	if err != nil {
		return false, err
	}
	if isContribution {
		oversees, err := request.Oversees(state, draft, account)
		return oversees && q.Account() != account, err
	}
	producer, unreadable := q.Producer(state)
	if fault.IsLocalFailure(unreadable) {
		return false, unreadable
	}
	if unreadable != nil || producer == account {
		return unreadable == nil, nil
	}
	return decidesMerge(state, q, account)
}

// decidesMerge reports whether a request is a colleague's merge that an account may reject, or make itself. Its producer may be a job
// that nobody watches.
func decidesMerge(state dd.State, q request.Request, account objectstore.Account) (bool, error) {
	if q.Kind != request.Merge || q.Account() == account {
		return false, nil
	}
	err := request.MayReject(state, q, account)
	if isRefusal(err) {
		return false, nil
	}
	return err == nil, err
}

// isRefusal reports whether an error has a code, and is not a failure of this machine.
func isRefusal(err error) bool {
	return fault.Of(err) != nil && !fault.IsLocalFailure(err) && !errors.Is(err, context.Canceled)
}
