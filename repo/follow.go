package repo

import (
	"context"
	"crypto"
	"errors"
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

// Peer is a copy of the ledger that announces its changes: a *sync.Client.
type Peer interface {
	Target
	// Watch calls tell with the copy's heads, at once and after each change, until the connection ends.
	Watch(ctx context.Context, tell func(sync.News)) error
}

// Follow returns a link whose Run keeps this copy and another one in sync. The directory and the blocks of all
// producers go both ways. A branch that the other copy does not show is not sent until it has been pushed once, because
// perhaps nobody there may read it. Requests are forwarded towards the producers of their branches; if the node's key
// is the producer, the link runs them. A refused request comes back with the reason, and request.Kept lists it.
//
// The node's key authenticates the link to the other copy; with a nil key the link is anonymous and only
// fetches. The link calls tell with the result of each fetch and push; tell may be nil.
func (s Node) Follow(to Peer, tell func(Pushed)) *sync.Link {
	if tell == nil {
		tell = func(Pushed) {}
	}
	return &sync.Link{Pair: &pair{Repository: s.Repository, key: s.key, to: to, tell: tell}}
}

// Carried waits for the answers to stored requests that a link forwards to their producer, see Follow. It
// replaces each waiting entry of answers until none is left or ctx ends. answers[i] belongs to list[i].
func (s Node) Carried(ctx context.Context, list []request.Request, answers []Answer) error {
	effects := effects{l: s.ledger}
	defer effects.close()
	for {
		changed := s.changed.Next() // before looking, otherwise an answer could be missed
		waits := false
		for i := range answers {
			if !answers[i].Waiting {
				continue
			}
			a, ran, err := answered(s.ledger, list[i], effects.of)
			if err != nil {
				return err
			}
			q, err := request.Stored(s.ledger, list[i].ID())
			switch {
			case ran:
				answers[i] = a
			case err == nil && q.Refused != nil:
				answers[i].Waiting, answers[i].Err = false, q.Refused.Fault()
			default:
				waits = true
			}
		}
		if !waits {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil
		}
	}
}

// pair is this copy and another one. It implements sync.Pair.
type pair struct {
	*Repository
	key  crypto.Signer
	to   Peer
	tell func(Pushed)

	untaken untaken
	looked  map[objectstore.Hash]int // requests that were sent or need not be, with their sizes
	given   map[objectstore.Hash]int // how often the other copy took a head
	ran     objectstore.Hash         // directory block for which runNow ran the requests
}

// untaken has the ids of blocks and requests that one copy offered and the other did not take, each with the reason.
type untaken map[objectstore.Hash]error // nil: skipped without an error

func (u untaken) refuse(id objectstore.Hash, why error) { u[id] = why }

func (u untaken) refused(id objectstore.Hash) bool { return u[id] != nil }

func (u untaken) leave(id objectstore.Hash) { u[id] = nil }

func (u untaken) left(id objectstore.Hash) bool {
	why, known := u[id]
	return known && why == nil
}

// err returns the reasons of all refusals, each once.
func (u untaken) err() error {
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
func (p *pair) Watch(ctx context.Context, tell func(sync.News)) error { return p.to.Watch(ctx, tell) }

// Moved implements sync.Pair.
func (p *pair) Moved() <-chan struct{} { return p.changed.Next() }

// Settle implements sync.Pair.
func (p *pair) Settle(ctx context.Context, there *sync.News, anew bool) error {
	if anew {
		p.untaken, p.looked, p.given = untaken{}, map[objectstore.Hash]int{}, map[objectstore.Hash]int{}
		if _, err := p.leaveOld(ctx); err != nil { // the process may have been killed before leaveOld ran
			return err
		}
	}
	if err := p.take(ctx, there, anew); err != nil {
		return err
	}
	if p.key != nil {
		if err := p.runNow(ctx); err != nil {
			return err
		}
		for _, give := range []func(context.Context, *sync.News) error{p.giveBack, p.giveBlocks, p.giveRequests} {
			if err := give(ctx, there); err != nil {
				return err
			}
		}
	}
	return p.untaken.err()
}

// take fetches the blocks and requests that are missing here.
func (p *pair) take(ctx context.Context, there *sync.News, anew bool) error {
	lacks, err := p.lacks(*there)
	if err != nil || len(lacks) == 0 && !anew {
		return err
	}
	defer p.turn(ctx)()
	if lacks, err = p.lacks(*there); err != nil || len(lacks) == 0 && !anew { // another link was faster
		return err
	}
	did, err := p.Fetch(ctx, p.to, FetchOptions{})
	showed(there, did)
	if did.Blocks > 0 || did.Requests > 0 || did.Directory.Before != did.Directory.Block {
		p.tell(Pushed{Fetched: did})
	}
	for _, b := range did.Branches {
		if b.Refused != nil {
			p.untaken.refuse(b.shown, b.Refused)
		} else if b.Head != b.shown {
			p.untaken.leave(b.shown) // an older head, or one that was dropped after a takeover
		}
	}
	if err == nil {
		lacks, err = p.lacks(*there)
	}
	why := fault.New(fault.ProtocolViolation, "Follow another copy, too: aergo follow ADDRESS", "the other copy announced %d more blocks, but did not send them", len(lacks))
	for _, id := range lacks {
		if slices.ContainsFunc(there.Heads, func(h sync.NewHead) bool { return h.Block == id }) {
			p.untaken.refuse(id, why)
		} else {
			p.untaken.leave(id) // a chain of the directory that is no better than ours, or a request that cannot run
		}
	}
	if err == nil && did.Requests > 0 && p.key != nil {
		err = p.runKept(ctx, p.key)
	}
	if err != nil || !anew && did.Blocks == 0 && did.Directory.Before == did.Directory.Block {
		return err
	}
	return p.answered()
}

// answered deletes the stored requests that have run, and tells their results.
func (p *pair) answered() error {
	var did Pushed
	effects := effects{l: p.ledger}
	defer effects.close()
	var ran []objectstore.Hash
	if err := request.Each(p.ledger, func(id objectstore.Hash, data []byte) error {
		q, err := request.Parse(data)
		if err != nil {
			return err
		}
		if q.Kind == request.Transaction { // there may be thousands
			if on, err := p.ledger.Appearances(id); err != nil || len(on) == 0 {
				return err
			}
		}
		a, ok, err := answered(p.ledger, q, effects.of)
		if ok {
			did.Answers, ran = append(did.Answers, a), append(ran, id)
		}
		return err
	}); err != nil || len(ran) == 0 {
		return err
	}
	p.tell(did)
	return p.drop(ran)
}

func (p *pair) drop(ids []objectstore.Hash) error {
	return p.pipeline.Update(func(b objectstore.Batch) error { return request.Drop(p.ledger, b, ids...) })
}

// showed updates there with the heads that the other copy showed in a fetch.
func showed(there *sync.News, did Fetched) {
	now := *there
	now.Heads, now.Refused = nil, nil
	for _, b := range did.Branches {
		if was, _ := there.Head(b.id); was.Block != b.shown {
			now.Heads = append(now.Heads, sync.NewHead{Branch: b.id, Block: b.shown, Number: b.Number})
		}
	}
	there.Add(now)
}

// turn waits up to a second for another link that is fetching, because it probably fetches the same blocks.
func (p *pair) turn(ctx context.Context) (done func()) {
	select {
	case p.fetching <- struct{}{}:
		return func() { <-p.fetching }
	case <-time.After(time.Second):
	case <-ctx.Done():
	}
	return func() {}
}

// lacks returns the ids of the announced blocks and requests that are missing here, except those in p.untaken.
func (p *pair) lacks(there sync.News) (list []objectstore.Hash, err error) {
	l := p.ledger
	missing := func(id objectstore.Hash, has func() (bool, error)) {
		if _, known := p.untaken[id]; known || err != nil {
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
	for _, h := range there.Heads {
		missing(h.Block, func() (bool, error) {
			here, err := branch.Head(l.Store(), h.Branch)
			if err != nil {
				return false, err
			}
			if old, err := ledger.Before(l.History(), h.Block, here); err != nil || !old {
				return false, err
			}
			st, err := p.spoken(h.Branch) // a new producer may continue from an earlier block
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

// runNow runs the stored requests once after each change of the directory: this copy may have become
// their producer, or a signer may have got a role back.
func (p *pair) runNow(ctx context.Context) error {
	state, err := p.ledger.DD().Head()
	if err != nil || state.Block().ID == p.ran {
		return err
	}
	p.ran = state.Block().ID
	clear(p.looked) // and giveRequests sends those that could not run before
	return p.runKept(ctx, p.key)
}

// giveBack sends back the requests that this producer has refused.
func (p *pair) giveBack(ctx context.Context, there *sync.News) error {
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
	if err := p.to.Push(ctx, list, func(sync.Verdict) error { return nil }); err != nil {
		return blame(ctx, err)
	}
	there.Requests = slices.DeleteFunc(slices.Clone(there.Requests), func(id objectstore.Hash) bool { return slices.Contains(ids, id) })
	return p.drop(ids)
}

// giveBlocks sends the newer blocks of the branches and the directory on which the other copy is behind.
func (p *pair) giveBlocks(ctx context.Context, there *sync.News) error {
	l := p.ledger
	state, err := l.DD().Head()
	if err != nil {
		return err
	}
	has, err := p.has(*there)
	if err != nil {
		return err
	}
	now := *there
	now.Directory, now.Heads, now.Refused = state.Block().ID, nil, nil
	var names []string
	said := map[objectstore.Hash]bool{} // heads for which the other copy lacks only the present producer's statement
	for _, h := range there.Heads {
		here, err := branch.Head(l.Store(), h.Branch)
		if err == nil && here == h.Block {
			said[here], err = p.tookOver(state, h)
		}
		if errors.Is(err, objectstore.ErrNotFound) || err == nil && (here == h.Block && !said[here] || p.untaken.refused(here)) {
			continue
		}
		if err != nil {
			return err
		}
		if p.given[here] > 2 && !said[here] { // once or twice, the news was older than the blocks
			p.untaken.refuse(here, fault.New(fault.ProtocolViolation, "Follow another copy, too: aergo follow ADDRESS", "the other copy accepted block %s, but now reports an older head", here.Short()))
			continue
		}
		old, err := ledger.Before(l.History(), h.Block, here)
		if err != nil {
			return err
		}
		if !old && !p.untaken.left(h.Block) && !said[here] {
			continue
		}
		rec, err := l.BranchByID(h.Branch)
		if err != nil {
			return err
		}
		if has, err := p.hasBranch(state, rec, h.Block); err != nil {
			return err
		} else if !has {
			continue
		}
		names = append(names, string(rec.Name))
		number, err := l.History().Number(here)
		if err != nil {
			return err
		}
		now.Heads = append(now.Heads, sync.NewHead{Branch: h.Branch, Block: here, Number: number})
	}
	if len(names) == 0 && has.directory == now.Directory {
		return nil
	}
	sent, err := p.send(ctx, p.key, p.to, names, nil, has)
	for i, s := range sent {
		st, e := p.spoken(now.Heads[i].Branch)
		if e != nil {
			return e
		}
		if st.Block == s.Head {
			now.Heads[i].Epoch = st.Epoch
		}
		if now.Heads[i].Block = s.Head; s.Err != nil {
			p.untaken.refuse(s.Head, s.Err)
		}
		if !said[s.Head] {
			p.given[s.Head]++
		}
	}
	if err == nil {
		there.Add(now)
		p.tell(Pushed{Sent: sent})
	}
	return err
}

// tookOver tells whether the other copy has the same head, but lacks the head statement of the present producer. A new
// producer signs that statement even before its first block, and it makes the earlier producer drop its later blocks.
func (p *pair) tookOver(state dd.State, there sync.NewHead) (bool, error) {
	known, _, err := state.Branch(there.Branch)
	if err != nil || there.Epoch >= known.Epoch {
		return false, err
	}
	account, err := p.ledger.AccountFor(p.key)
	if err != nil || account == known.Producer {
		return err == nil, err
	}
	st, err := p.spoken(there.Branch)
	return st.Epoch == known.Epoch && st.Block == there.Block, err
}

// spoken returns the newest head statement of a branch, or an empty one if none is here.
func (p *pair) spoken(id branch.ID) (dd.Statement, error) {
	st, _, err := p.ledger.DD().LatestStatement(id)
	if errors.Is(err, objectstore.ErrNotFound) {
		return dd.Statement{}, nil
	}
	return st, err
}

// has converts the other copy's News to the Fetched that send needs.
func (p *pair) has(there sync.News) (has Fetched, err error) {
	for _, h := range there.Heads {
		has.Branches = append(has.Branches, FetchedBranch{Head: h.Block, shown: h.Block})
	}
	state, err := p.ledger.DD().Head()
	if err != nil {
		return has, err
	}
	if older, err := state.Includes(there.Directory); err != nil || !older {
		return has, err // the other copy is on another directory chain, so it gets our whole chain
	}
	has.directory = there.Directory
	return has, nil
}

// giveRequests sends the stored requests that are new since the last time, towards their producers.
func (p *pair) giveRequests(ctx context.Context, there *sync.News) error {
	for _, id := range there.Refused {
		delete(p.looked, id) // send the request again to get the reason for its refusal
	}
	there.Refused = nil
	looked := map[objectstore.Hash]int{}
	var fresh []request.Status
	err := request.Each(p.ledger, func(id objectstore.Hash, data []byte) error {
		if looked[id] = len(data); p.looked[id] == len(data) {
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
	if p.looked = looked; err != nil || len(fresh) == 0 {
		return err
	}
	ready, err := p.toPush(p.key, fresh)
	if err != nil || len(ready) == 0 {
		return err
	}
	request.Sort(ready)
	for _, st := range ready {
		delete(p.untaken, st.ID) // an earlier refusal is no answer to this try
	}
	var did Pushed
	err = p.deliver(ctx, p.to, ready, FetchOptions{}, &did, func(b objectstore.Batch, a Answer) error {
		id := a.Summary.Transaction
		q, err := request.Stored(p.ledger, id)
		if errors.Is(err, objectstore.ErrNotFound) { // another link was faster
			return nil
		}
		if err != nil {
			return err
		}
		state, err := p.ledger.DD().Head()
		if err != nil {
			return err
		}
		why, err := request.ParseRefusal(a.refusal)
		if err == nil {
			err = why.Verify(state, q)
		}
		if err != nil {
			p.untaken.refuse(id, a.Err) // the producer has not signed this refusal, so try again later
			return nil
		}
		return request.Refuse(p.ledger, b, id, why)
	})
	showed(there, did.Fetched)
	for i, a := range did.Answers {
		// With AG0806 the block comes later, or the other copy is about to drop it.
		if fault.Is(a.Err, fault.BlockWithheld) || p.untaken.refused(a.Summary.Transaction) {
			did.Answers[i].Waiting, did.Answers[i].Err = true, nil
		}
	}
	if len(did.Answers) > 0 {
		p.tell(did)
	}
	if err != nil || !slices.ContainsFunc(ready, func(st request.Status) bool { return st.Request.Kind == request.Merge }) {
		return err
	}
	has, err := p.has(*there)
	if err == nil {
		_, err = p.send(ctx, p.key, p.to, nil, ready, has) // the sources of the merges
	}
	return err
}
