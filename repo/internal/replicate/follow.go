package replicate

import (
	"context"
	"crypto"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

// Peer is a replica of the ledger that announces its changes: a *sync.Client.
type Peer interface {
	Target
	// Watch calls tell with the replica's heads, at once and after each change, until the connection ends.
	Watch(ctx context.Context, tell func(sync.News)) error
}

// Requests is the part of a link that deals with the results of requests, which only the repository can interpret.
type Requests interface {
	// RunStored runs the stored requests whose producer is the link's key.
	RunStored(ctx context.Context) error
	// ReportCompleted reports the results of the stored requests that are in blocks now, and deletes these requests.
	ReportCompleted(ctx context.Context) error
	// Forward sends requests to the peer, fetches, and reports the results. retry has the requests that the peer has rejected
	// without the producer's signature, each with the reason.
	Forward(ctx context.Context, ready []request.Status) (_ Fetched, retry map[objectstore.Hash]error, err error)
	// IsHeld reports whether Forward keeps a request here for now. It then gets the request again each time.
	IsHeld(id objectstore.Hash) bool
}

// Pair returns what a sync.Link needs to keep this replica and a peer in sync, see repo.Node.Follow. It calls report after each
// transfer of blocks. With a nil key it only fetches. For recipient, see repo.FollowOptions.
func (r *Replica) Pair(key crypto.Signer, to Peer, recipient Recipient, requests Requests, report func(Fetched, []SentBranch)) sync.Pair {
	return &pair{Replica: r, key: key, peer: to, recipient: recipient, requests: requests, report: report}
}

// pair is this replica and another one. It implements sync.Pair.
type pair struct {
	*Replica
	key       crypto.Signer
	peer      Peer
	recipient Recipient
	requests  Requests
	report    func(Fetched, []SentBranch)

	signers        []string // see Fetched
	declined       declined
	forwarded      map[objectstore.Hash]int  // requests that were sent or need not be, with their sizes
	undelivered    map[objectstore.Hash]bool // those of them whose transfer has failed; they go with the next new request, or the next retry
	acceptedHeads  map[objectstore.Hash]int  // how often the other replica took a head
	ranAtDirectory objectstore.Hash          // directory block for which runAfterDirectoryChange ran the requests
	seenNamings    objectstore.Hash          // the last digest of the other replica's namings that needs no fetch
	sentNamings    map[branch.ID]int64       // the times of the key's namings that were sent, or need not be
}

// declined has the ids of blocks and requests that one replica offered and the other did not take, each with the reason.
type declined map[objectstore.Hash]error // nil: skipped without an error

func (u declined) refuse(id objectstore.Hash, why error) { u[id] = why }

func (u declined) refused(id objectstore.Hash) bool { return u[id] != nil }

func (u declined) skip(id objectstore.Hash) { u[id] = nil }

func (u declined) skipped(id objectstore.Hash) bool {
	why, known := u[id]
	return known && why == nil
}

// err returns the reasons of all refusals, each once.
func (u declined) err() error {
	said := map[error]bool{nil: true}
	var list []error
	for _, why := range u {
		if !said[why] {
			list = append(list, why)
		}
		said[why] = true
	}
	return errors.Join(list...)
}

// Watch implements sync.Pair.
func (p *pair) Watch(ctx context.Context, tell func(sync.News)) error { return p.peer.Watch(ctx, tell) }

// Moved implements sync.Pair.
func (p *pair) Moved() <-chan struct{} { return p.changed.Next() }

// Settle implements sync.Pair.
func (p *pair) Settle(ctx context.Context, there *sync.News, anew bool) error {
	if anew {
		p.declined, p.forwarded, p.acceptedHeads = declined{}, map[objectstore.Hash]int{}, map[objectstore.Hash]int{}
		p.undelivered, p.sentNamings = map[objectstore.Hash]bool{}, map[branch.ID]int64{}
		if _, err := p.DropSuperseded(ctx); err != nil { // the process may have been killed before DropSuperseded ran
			return err
		}
	}
	if err := p.fetchMissing(ctx, there, anew); err != nil {
		return err
	}
	if err := p.give(ctx, there); err != nil {
		return err
	}
	if sync.IsPeer(ctx) {
		if err := p.shareNames(ctx, there); err != nil {
			return err
		}
	}
	return p.declined.err()
}

// give runs the requests for the key, and sends what the other replica lacks.
func (p *pair) give(ctx context.Context, there *sync.News) error {
	if p.key == nil {
		return nil
	}
	if err := p.runAfterDirectoryChange(ctx); err != nil {
		return err
	}
	if err := p.returnRefused(ctx, there); err != nil {
		return err
	}
	if reads, err := p.recipientReads(nil); err != nil || !reads {
		return err
	}
	if err := p.checkOperator(p.signers); err != nil {
		return err
	}
	if err := p.sendBlocks(ctx, there); err != nil {
		return err
	}
	return p.forwardRequests(ctx, there)
}

// fetchMissing fetches the blocks and requests that are missing here.
func (p *pair) fetchMissing(ctx context.Context, there *sync.News, anew bool) error {
	lacks, err := p.missing(*there)
	if err != nil || len(lacks) == 0 && !anew {
		return err
	}
	defer p.awaitOtherFetch(ctx)()
	if lacks, err = p.missing(*there); err != nil || len(lacks) == 0 && !anew { // another link was faster
		return err
	}
	did, err := p.Fetch(ctx, p.peer, FetchOptions{})
	updateNews(there, did)
	if err == nil {
		p.seenNamings, p.signers = there.Namings, did.signers
	}
	if did.Blocks+did.Requests+len(did.Renamed)+len(did.Pruned) > 0 || did.Directory.Before != did.Directory.Block {
		p.report(did, nil)
	}
	for _, b := range did.Branches {
		if b.Refused != nil {
			p.declined.refuse(b.remoteHead, b.Refused)
		} else if b.Head != b.remoteHead {
			p.declined.skip(b.remoteHead) // an older head, or one that was dropped after a takeover
		}
	}
	if err == nil {
		lacks, err = p.missing(*there)
	}
	why := fault.New(fault.ProtocolViolation, "Follow another replica, too: aergo follow ADDRESS", "the other replica announced %d more blocks, but did not send them", len(lacks))
	for _, id := range lacks {
		if slices.ContainsFunc(there.Heads, func(h sync.NewHead) bool { return h.Block == id }) {
			p.declined.refuse(id, why)
		} else {
			p.declined.skip(id) // a chain of the directory that is no better than ours, or a request that cannot run
		}
	}
	if err == nil && did.Requests > 0 && p.key != nil {
		err = p.requests.RunStored(ctx)
	}
	if err != nil || !anew && did.Blocks == 0 && did.Directory.Before == did.Directory.Block {
		return err
	}
	return p.requests.ReportCompleted(ctx)
}

// updateNews updates there with the heads that the other replica showed in a fetch.
func updateNews(there *sync.News, did Fetched) {
	now := *there
	now.Heads, now.Refused = nil, nil
	for _, b := range did.Branches {
		if was, _ := there.Head(b.id); was.Block != b.remoteHead {
			now.Heads = append(now.Heads, sync.NewHead{Branch: b.id, Block: b.remoteHead, Number: b.Number})
		}
	}
	there.Add(now)
}

// awaitOtherFetch waits up to a second for another link that is fetching, because it probably fetches the same blocks.
func (p *pair) awaitOtherFetch(ctx context.Context) (done func()) {
	select {
	case p.fetching <- struct{}{}:
		return func() { <-p.fetching }
	case <-time.After(time.Second):
	case <-ctx.Done():
	}
	return func() {}
}

// missing returns the ids of the announced blocks and requests that are missing here, except those in p.declined.
func (p *pair) missing(there sync.News) (list []objectstore.Hash, err error) {
	l := p.ledger
	missing := func(id objectstore.Hash, has func() (bool, error)) {
		if _, known := p.declined[id]; known || err != nil {
			return
		}
		here, e := has()
		if errors.Is(e, objectstore.ErrNotFound) {
			here, e = false, nil
		}
		if err = e; err == nil && !here {
			list = append(list, id)
		}
	}
	missing(there.Directory, func() (bool, error) { _, err := l.DD().Block(there.Directory); return err == nil, err })
	missing(there.Namings, func() (bool, error) {
		lacks, err := p.lacksNamings(there)
		return !lacks, err
	})
	for _, h := range there.Heads {
		missing(h.Block, func() (bool, error) {
			here, err := branch.Head(l.Store(), h.Branch)
			if err != nil {
				return false, err
			}
			if old, err := ledger.Before(l.History(), h.Block, here); err != nil || !old {
				return false, err
			}
			st, err := p.latestStatement(h.Branch) // a new producer may continue from an earlier block
			return st.Epoch >= h.Epoch, err
		})
	}
	for _, id := range there.Requests {
		missing(id, func() (bool, error) {
			if ran, err := l.Ran(id, branch.ID{}); err != nil || ran { // the request may be only in a dropped block
				return ran, err
			}
			kept, _, err := request.Has(l, id)
			return kept, err
		})
	}
	return list, err
}

// runAfterDirectoryChange runs the stored requests once after each change of the directory: this replica may have become
// their producer, or a signer may have got a role back.
func (p *pair) runAfterDirectoryChange(ctx context.Context) error {
	state, err := p.ledger.DD().Head()
	if err != nil || state.Block().ID == p.ranAtDirectory {
		return err
	}
	p.ranAtDirectory = state.Block().ID
	clear(p.forwarded) // and forwardRequests sends those that could not run before
	return p.requests.RunStored(ctx)
}

// returnRefused sends back the requests that this producer has refused.
func (p *pair) returnRefused(ctx context.Context, there *sync.News) error {
	var list [][]byte
	var ids []objectstore.Hash
	for _, id := range there.Requests {
		_, refused, err := request.Has(p.ledger, id)
		if err == nil && !refused {
			continue
		}
		var q request.Request
		if err == nil {
			q, err = request.Stored(p.ledger, id)
		}
		if errors.Is(err, objectstore.ErrNotFound) { // another link has just dropped it
			continue
		}
		data, e := q.Bytes()
		if err = errors.Join(err, e); err != nil {
			return err
		}
		list, ids = append(list, data), append(ids, id)
	}
	if len(list) == 0 {
		return nil
	}
	if err := p.peer.Push(ctx, list, func(sync.Verdict) error { return nil }); err != nil {
		return BlamePeer(ctx, err)
	}
	there.Requests = slices.DeleteFunc(slices.Clone(there.Requests), func(id objectstore.Hash) bool { return slices.Contains(ids, id) })
	return p.pipeline.Update(func(b objectstore.Batch) error { return request.Drop(p.ledger, b, ids...) })
}

// sendBlocks sends the newer blocks of the branches and the directory on which the other replica is behind.
func (p *pair) sendBlocks(ctx context.Context, there *sync.News) error {
	l := p.ledger
	state, err := l.DD().Head()
	if err != nil {
		return err
	}
	has, err := p.peerState(*there)
	if err != nil {
		return err
	}
	now := *there
	now.Directory, now.Heads, now.Refused = state.Block().ID, nil, nil
	var names []string
	said := map[objectstore.Hash]bool{} // heads for which the other replica lacks only the present producer's statement
	for _, h := range there.Heads {
		here, err := branch.Head(l.Store(), h.Branch)
		if err == nil && here == h.Block {
			said[here], err = p.lacksTakeover(state, h)
		}
		if errors.Is(err, objectstore.ErrNotFound) || err == nil && (here == h.Block && !said[here] || p.declined.refused(here)) {
			continue
		}
		if err != nil {
			return err
		}
		if p.acceptedHeads[here] > 2 && !said[here] { // once or twice, the news was older than the blocks
			p.declined.refuse(here, fault.New(fault.ProtocolViolation, "Follow another replica, too: aergo follow ADDRESS", "the other replica accepted block %s, but now reports an older head", here.Short()))
			continue
		}
		old, err := ledger.Before(l.History(), h.Block, here)
		if err != nil {
			return err
		}
		if !old && !p.declined.skipped(h.Block) && !said[here] {
			continue
		}
		rec, err := l.BranchByID(h.Branch)
		if err != nil {
			return err
		}
		if takes, err := p.takesBlocks(ctx, state, rec, h.Block); err != nil {
			return err
		} else if !takes {
			continue
		}
		names = append(names, string(rec.Name))
		number, err := l.History().Number(here)
		if err != nil {
			return err
		}
		now.Heads = append(now.Heads, sync.NewHead{Branch: h.Branch, Block: here, Number: number})
	}
	if len(names) == 0 && has.commonDirectory == now.Directory {
		return nil
	}
	sent, err := p.sendBranches(ctx, p.key, p.peer, names, nil, has)
	for i, s := range sent {
		st, e := p.latestStatement(now.Heads[i].Branch)
		if e != nil {
			return e
		}
		if st.Block == s.Head {
			now.Heads[i].Epoch = st.Epoch
		}
		if now.Heads[i].Block = s.Head; s.Err != nil {
			p.declined.refuse(s.Head, s.Err)
		}
		if !said[s.Head] {
			p.acceptedHeads[s.Head]++
		}
	}
	if err == nil {
		there.Add(now)
		p.report(Fetched{}, sent)
	}
	return err
}

// takesBlocks reports whether the other replica gets newer blocks of a branch for which it announces a head. A peer fetches those of
// a colleague's unregistered branch itself, because it accepts a push only from the creator.
func (p *pair) takesBlocks(ctx context.Context, state dd.State, rec branch.Record, head objectstore.Hash) (bool, error) {
	_, isRegistered, err := state.Branch(rec.ID)
	if err != nil {
		return false, err
	}
	account, err := p.ledger.AccountFor(p.key)
	if err != nil || sync.IsPeer(ctx) && !isRegistered && rec.Creator != account {
		return false, err
	}
	if reads, err := p.recipientReads(&rec); err != nil || !reads {
		return false, err
	}
	return p.hasBranch(state, rec, head)
}

// lacksTakeover reports whether the other replica has the same head, but lacks the head statement of the present producer. A new
// producer signs that statement even before its first block, and it makes the earlier producer drop its later blocks.
func (p *pair) lacksTakeover(state dd.State, there sync.NewHead) (bool, error) {
	known, _, err := state.Branch(there.Branch)
	if err != nil || there.Epoch >= known.Epoch {
		return false, err
	}
	account, err := p.ledger.AccountFor(p.key)
	if err != nil || account == known.Producer {
		return err == nil, err
	}
	st, err := p.latestStatement(there.Branch)
	return st.Epoch == known.Epoch && st.Block == there.Block, err
}

// latestStatement returns the newest head statement of a branch, or an empty one if none is here.
func (p *pair) latestStatement(id branch.ID) (dd.Statement, error) {
	st, _, err := p.ledger.DD().LatestStatement(id)
	if errors.Is(err, objectstore.ErrNotFound) {
		return dd.Statement{}, nil
	}
	return st, err
}

// peerState converts the other replica's News to the Fetched that send needs.
func (p *pair) peerState(there sync.News) (has Fetched, err error) {
	for _, h := range there.Heads {
		has.Branches = append(has.Branches, FetchedBranch{Head: h.Block, remoteHead: h.Block})
	}
	state, err := p.ledger.DD().Head()
	if err != nil {
		return has, err
	}
	if older, err := state.Includes(there.Directory); err != nil || !older {
		return has, err // the other replica is on another directory chain, so it gets our whole chain
	}
	has.commonDirectory = there.Directory
	return has, nil
}

// forwardRequests sends the stored requests that are new since the last time, towards their producers.
func (p *pair) forwardRequests(ctx context.Context, there *sync.News) error {
	for _, id := range there.Refused {
		delete(p.forwarded, id) // send the request again to get the reason for its refusal
	}
	there.Refused = nil
	looked := map[objectstore.Hash]int{}
	var fresh []request.Status
	err := request.Each(p.ledger, func(id objectstore.Hash, data []byte) error {
		if looked[id] = len(data); p.forwarded[id] == len(data) {
			return nil
		}
		q, err := request.Parse(data)
		if err != nil {
			return err
		}
		st, err := request.Look(p.ledger, q)
		fresh = append(fresh, st)
		return err
	})
	if p.forwarded = looked; err != nil || len(fresh) == 0 {
		return err
	}
	ready, err := p.forwardable(p.key, fresh)
	if err != nil {
		return err
	}
	if ready, err = p.readableByRecipient(ready); err != nil || len(ready) == 0 {
		return err
	}
	isNew := func(st request.Status) bool { return !p.undelivered[st.ID] }
	if len(p.undelivered) > 0 && slices.ContainsFunc(ready, isNew) { // it must not overtake them
		maps.DeleteFunc(p.forwarded, func(id objectstore.Hash, _ int) bool { return p.undelivered[id] })
		for _, st := range ready {
			delete(p.forwarded, st.ID)
		}
		clear(p.undelivered)
		return p.forwardRequests(ctx, there)
	}

	request.Sort(ready)
	for _, st := range ready {
		delete(p.declined, st.ID) // an earlier refusal is no answer to this try
	}
	fetched, retry, err := p.requests.Forward(ctx, ready)
	if err != nil {
		for _, st := range ready {
			p.undelivered[st.ID] = true
		}
	}
	maps.Copy(p.declined, retry)
	maps.DeleteFunc(p.forwarded, func(id objectstore.Hash, _ int) bool { return p.requests.IsHeld(id) })
	updateNews(there, fetched)
	if err == nil && fetched.Blocks > 0 { // they may have requests that were forwarded earlier, and fetchMissing will not see them
		err = p.requests.ReportCompleted(ctx)
	}
	if err != nil || !slices.ContainsFunc(ready, func(st request.Status) bool { return st.Request.Kind == request.Merge }) {
		return err
	}
	has, err := p.peerState(*there)
	if err == nil {
		_, err = p.sendBranches(ctx, p.key, p.peer, nil, ready, has) // the sources of the merges
	}
	return err
}
