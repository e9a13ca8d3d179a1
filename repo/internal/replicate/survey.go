package replicate

import (
	"context"
	"errors"
	"io"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// survey compares another replica with this one by the headers of its blocks, and stores nothing. The result has the heads that
// a fetch would leave, and the newest directory block that both replicas have. It is not verified, so it is good only for reports.
func (r *Replica) survey(ctx context.Context, from Source) (has Fetched, err error) {
	q, err := r.fetchRequest(FetchOptions{Unshallow: true}) // asks for no states, so it prepares none
	if err != nil {
		return has, err
	}
	q.Directory, q.Shallow = nil, &sync.Shallow{Headers: true}
	answer, err := from.Fetch(ctx, q)
	if err != nil {
		return has, err
	}
	defer answer.Close()
	list, next, err := readChains(answer.Reader)
	var offered []sync.Head
	parents := map[objectstore.Hash][]objectstore.Hash{}
	for ; err == nil; next, err = answer.Next() {
		switch m := next.(type) {
		case sync.Head:
			offered = append(offered, m)
		case sync.Block:
			parents[m.Is.ID] = m.Is.Parents
		}
		if _, err := answer.SkipLists(); err != nil {
			return has, BlamePeer(ctx, err)
		}
	}
	if err != io.EOF {
		return has, BlamePeer(ctx, err)
	}
	if len(list) == 0 || list[0].ledger != r.ledger.ID() {
		return has, BlamePeer(ctx, errors.New("the source does not contain this ledger"))
	}
	theirs := map[objectstore.Hash]bool{}
	for _, b := range list[0].blocks {
		theirs[objectstore.Sum(objectstore.KindDirectoryBlock, b.Data)] = true
	}
	for b, err := range r.ledger.DD().Log() {
		if err != nil {
			return has, err
		}
		if theirs[b.ID] {
			has.commonDirectory = b.ID
			break
		}
	}
	records, err := branch.Branches(r.ledger.Store())
	if err != nil {
		return has, err
	}
	names := map[branch.ID]string{}
	for _, rec := range records {
		names[rec.ID] = string(rec.Name)
	}
	for _, h := range offered {
		b := FetchedBranch{Head: h.Block, id: objectstore.Sum(objectstore.KindBranch, h.Descriptor), remoteHead: h.Block, remoteName: printable(h.Name), descriptor: string(h.Descriptor)}
		b.Name = names[b.id]
		shared, err := r.sharedBelow(h.Block, parents)
		if err == nil && b.Name != "" {
			err = r.compareHead(&b, shared)
		}
		if err != nil {
			return has, err
		}
		has.Branches = append(has.Branches, b)
		for _, id := range shared {
			if id != h.Block {
				has.Branches = append(has.Branches, FetchedBranch{Head: id, remoteHead: id})
			}
		}
	}
	return has, nil
}

// sharedBelow returns the newest blocks of this replica that are a head of another replica or its ancestors. parents describes the
// blocks that only the other replica has.
func (r *Replica) sharedBelow(head objectstore.Hash, parents map[objectstore.Hash][]objectstore.Hash) (shared []objectstore.Hash, err error) {
	seen := map[objectstore.Hash]bool{}
	for queue := []objectstore.Hash{head}; len(queue) > 0; queue = queue[1:] {
		id := queue[0]
		if seen[id] {
			continue
		}
		seen[id] = true
		if here, err := r.ledger.History().Whole(id); err != nil {
			return nil, err
		} else if here {
			shared = append(shared, id)
		} else {
			queue = append(queue, parents[id]...)
		}
	}
	return shared, nil
}

// compareHead sets the head that a fetch would leave on a branch of this replica. shared is the result of sharedBelow.
func (r *Replica) compareHead(b *FetchedBranch, shared []objectstore.Hash) error {
	ours, err := branch.Head(r.ledger.Store(), b.id)
	if err != nil {
		return err
	}
	behind := false
	for _, id := range shared {
		if ahead, err := r.ledger.History().IsAncestor(ours, id); err != nil || ahead {
			return err
		}
		if id == b.remoteHead {
			if behind, err = r.ledger.History().IsAncestor(id, ours); err != nil {
				return err
			}
		}
	}
	if b.Head = ours; !behind {
		b.Refused = fault.New(fault.Diverged, "To see what can be done: aergo fetch", "branch %s has diverged: each replica has blocks that the other lacks", b.Name)
	}
	return nil
}
