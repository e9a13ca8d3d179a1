package replicate

import (
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

// A server keeps each request.Contribution until a block has it. Those who oversee its draft get a copy with each fetch. They never send
// the copy back, and delete it when the server no longer offers it. The author's replica keeps the original, also if it is stranded.

// contributionsFor returns the contributions that an account oversees and that can still run.
func (r *Replica) contributionsFor(state dd.State, account objectstore.Account) (list []request.Status, err error) {
	all, err := request.Contributions(r.ledger, state)
	if err != nil {
		return nil, err
	}
	for _, c := range all {
		oversees, err := request.Oversees(state, c.Draft, account)
		if err != nil {
			return nil, err
		}
		reads, err := ledger.Reads(state, account, c.Draft)
		if err != nil {
			return nil, err
		}
		if !oversees || !reads || c.Account == account {
			continue
		}

		why, err := request.Stranded(r.ledger, state, c.Draft)
		if err != nil {
			return nil, err
		}
		if why == nil {
			list = append(list, c.Status)
		}
	}
	return list, nil
}

// updater runs a change of a store in its own batch.
type updater func(change func(objectstore.Batch) error) error

// refuseContributions refuses each stored contribution for which reason returns a refusal.
func refuseContributions(l *ledger.Ledger, update updater, state dd.State, reason func(request.Contribution) (*request.Refusal, error)) error {
	all, err := request.Contributions(l, state)
	if err != nil {
		return err
	}
	refusals := map[objectstore.Hash]*request.Refusal{}
	for _, c := range all {
		why, err := reason(c)
		if err != nil {
			return err
		}
		if why != nil {
			refusals[c.ID] = why
		}
	}
	if len(refusals) == 0 {
		return nil
	}

	return update(func(b objectstore.Batch) error {
		for id, why := range refusals {
			if err := request.Refuse(l, b, id, why); err != nil {
				return err
			}
		}
		return nil
	})
}

// refuseStrandedOf refuses the stranded contributions of an account that fetches. The account is about to learn that they will not run,
// which must stay true if the creator continues the draft later.
func (s Server) refuseStrandedOf(state dd.State, author objectstore.Account) error {
	if s.unpublished { // a folder is only read
		return nil
	}
	err := refuseContributions(s.ledger, s.pipeline.Update, state, func(c request.Contribution) (*request.Refusal, error) {
		if c.Account != author {
			return nil, nil
		}
		return request.Stranded(s.ledger, state, c.Draft)
	})
	if fault.Of(err) != nil && !fault.IsLocalFailure(err) { // a server that may not write still serves its blocks
		return nil
	}
	return err
}

// refuseForDeleted refuses the contributions to a draft that is about to be deleted for everybody.
func refuseForDeleted(l *ledger.Ledger, update updater, id branch.ID) error {
	state, err := l.DD().Head()
	if err != nil {
		return err
	}
	return refuseContributions(l, update, state, func(c request.Contribution) (*request.Refusal, error) {
		if c.Draft.ID != id {
			return nil, nil
		}
		return request.DraftDeleted(c.Draft), nil
	})
}

// refuseStranded refuses the contributions that were made or relayed here, if a fetch from a server has shown that they cannot run. It must
// precede followNames, which can delete their drafts.
func (r *Replica) refuseStranded(from *sync.Reader, did *Fetched, o FetchOptions) error {
	if !from.Live {
		return nil
	}
	state, err := r.ledger.DD().Head()
	if err != nil {
		return err
	}
	known, err := r.remoteNames(o.Remote)
	if err != nil {
		return err
	}

	return refuseContributions(r.ledger, r.pipeline.Update, state, func(c request.Contribution) (*request.Refusal, error) {
		if isCopy, err := request.Received(r.ledger, c.ID); err != nil || isCopy {
			return nil, err
		}
		offered := slices.ContainsFunc(did.Branches, func(b FetchedBranch) bool { return b.id == c.Draft.ID })
		name, wasOffered := known[c.Draft.ID]
		isDeleted := !offered && wasOffered && o.Remote != "" && o.wants(sync.Head{Name: name})
		serverRuns := slices.Contains(from.Producers, string(c.Draft.Creator))
		switch {
		case isDeleted:
			return request.DraftDeleted(c.Draft), nil
		case offered && !serverRuns:
			return request.Stranded(r.ledger, state, c.Draft)
		}
		return nil, nil
	})
}

// storeOffered stores the requests that a source has offered. It notes as copies the contributions, the merges that wait on a host, and the
// transactions from a passive source, which their producer plans again like contributions.
func (r *Replica) storeOffered(list []request.Request, did *Fetched, o FetchOptions) error {
	isNew := make([]bool, len(list))
	for i, q := range list {
		kept, _, err := request.Has(r.ledger, q.ID())
		if err != nil {
			return err
		}
		isNew[i] = !kept
	}
	refused, err := r.hooks.StoreRequests(list)
	if err != nil {
		return err
	}
	state, err := r.ledger.DD().Head()
	if err != nil {
		return err
	}

	var copies []objectstore.Hash
	for i, q := range list {
		draft, isContribution, err := request.DraftOf(r.ledger, state, q)
		if err != nil {
			return err
		}
		if refused[i] == nil {
			did.Requests++
		}
		switch {
		case !isContribution && isNew[i] && refused[i] == nil:
			isOnHost, err := r.isMergeOnHost(state, q)
			if err != nil {
				return err
			}
			if isOnHost || o.passive != nil && q.HasTransactions() {
				copies = append(copies, q.ID())
			}
		case !isContribution:
		case refused[i] == nil:
			did.Contributions = append(did.Contributions, q.ID())
			if isNew[i] {
				copies = append(copies, q.ID())
			}
		case fault.Is(refused[i], fault.NoSuchBranch):
			if err := r.noteAwaited(did, draft, o.Remote); err != nil {
				return err
			}
		}
	}
	return r.noteReceived(copies)
}

// isMergeOnHost reports whether a request is a merge that only the ledger's host can make. Others get it to reject or approve it.
func (r *Replica) isMergeOnHost(state dd.State, q request.Request) (bool, error) {
	if q.Kind != request.Merge {
		return false, nil
	}
	ids, err := hostBranches(state)
	if err != nil || len(ids) == 0 {
		return false, err
	}
	st, err := request.Look(r.ledger, q)
	if err != nil {
		return false, err
	}
	return slices.Contains(ids, st.Merging().Branch), nil
}

// noteAwaited adds a draft to Fetched.Awaited, under the name that it has at the source.
func (r *Replica) noteAwaited(did *Fetched, draft branch.Record, remote string) error {
	known, err := r.remoteNames(remote)
	if err != nil {
		return err
	}
	draft.Name = branch.Name(known[draft.ID])
	isListed := slices.ContainsFunc(did.Awaited, func(rec branch.Record) bool { return rec.ID == draft.ID })
	if draft.Name != "" && !isListed {
		did.Awaited = append(did.Awaited, draft)
	}
	return nil
}

func (r *Replica) noteReceived(ids []objectstore.Hash) error {
	if len(ids) == 0 {
		return nil
	}
	return r.pipeline.Update(func(b objectstore.Batch) error {
		for _, id := range ids {
			if err := request.NoteReceived(r.ledger, b, id); err != nil {
				return err
			}
		}
		return nil
	})
}

// dropOutdatedCopies deletes the received copies that a server no longer offers, because they ran, were withdrawn or are stranded.
// A merge stays while it can run, so that a push gives it back to a restored host.
func (r *Replica) dropOutdatedCopies(offered []objectstore.Hash) error {
	var outdated []objectstore.Hash
	err := request.Each(r.ledger, func(id objectstore.Hash, data []byte) error {
		isCopy, err := request.Received(r.ledger, id)
		if err != nil || !isCopy || slices.Contains(offered, id) {
			return err
		}
		mayRun, err := r.isReadyMerge(data)
		if err != nil {
			return err
		}
		if !mayRun {
			outdated = append(outdated, id)
		}
		return nil
	})
	if err != nil || len(outdated) == 0 {
		return err
	}
	return r.pipeline.Update(func(b objectstore.Batch) error { return request.Drop(r.ledger, b, outdated...) })
}

func (r *Replica) isReadyMerge(stored []byte) (bool, error) {
	q, err := request.Parse(stored)
	if err != nil || q.Kind != request.Merge {
		return false, err
	}
	st, err := request.Look(r.ledger, q)
	return st.Ready || st.LacksSource(), err
}
