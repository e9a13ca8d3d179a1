package replicate

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
	"github.com/aergo-git/aergo-git/sync"
)

// fetchRequest returns the request for everything that this replica does not have.
func (r *Replica) fetchRequest(o FetchOptions) (q sync.Request, err error) {
	q = sync.Request{Ledger: r.ledger.ID(), Branches: o.Branches}
	if q.Shallow, err = r.shallowRequest(o); err != nil {
		return q, err
	}
	if q.Namings, err = r.namingsDigest(); err != nil {
		return q, err
	}
	mayBeOld, err := marks.MayBeStale(r.ledger.Store(), r.ledger.ID())
	if err != nil {
		return q, err
	}
	mayBeOld = mayBeOld || o.probeDirectory
	n := 0
	for b, err := range r.ledger.DD().Log() {
		if err != nil {
			return q, err
		}
		if n == 0 && mayBeOld { // leave the newest block out, so that the answer shows whether the other replica has it
			n++
			continue
		}
		if n&(n-1) == 0 { // the newest, then 1, 2, 4… back
			q.Directory = append(q.Directory, b.ID)
		}
		if n++; n > 64 {
			break
		}
	}
	if o.FollowHost { // the answer must show where the host's chain ends
		q.Directory = nil
	}
	if err := r.ledger.Store().Refs(refArrived, func(_ string, ids []byte) error {
		for ; len(ids) >= objectstore.HashSize && len(q.Blocks) < sync.MaxKnown/2; ids = ids[objectstore.HashSize:] {
			id := objectstore.Hash(ids[:objectstore.HashSize])
			if shallow, err := r.ledger.History().Shallow(id); err != nil {
				return err
			} else if !shallow || q.Shallow != nil { // otherwise this replica wants the lists of the block
				q.Blocks = append(q.Blocks, id)
			}
		}
		return nil
	}); err != nil {
		return q, err
	}
	records, err := branch.Branches(r.ledger.Store())
	if err != nil {
		return q, err
	}
	slices.SortStableFunc(records, func(a, b branch.Record) int {
		return ledger.Rank(b.Name == branch.Main) - ledger.Rank(a.Name == branch.Main) // main first: the others share its blocks
	})
	var heads []branch.Block
	for _, rec := range records {
		head, err := r.ledger.History().ReadHead(r.ledger.Store(), rec.ID)
		if branch.WasDeleted(r.ledger.Store(), rec, err) {
			continue
		}
		if err != nil {
			return q, err
		}
		heads, q.Blocks = append(heads, head), append(q.Blocks, head.ID)
	}
	older := 0 // count of ancestors named, in case the source's heads are older than ours
	for _, head := range heads {
		for back := branch.Number(1); back <= head.Number && older < maxAncestorsNamed; back += (back + 1) / 2 {
			id, err := r.ledger.History().AtNumber(head.ID, head.Number-back)
			if err != nil {
				return q, err
			}
			if slices.Contains(q.Blocks, id) {
				break // its ancestors are in the list, too
			}
			q.Blocks, older = append(q.Blocks, id), older+1
		}
	}
	q.Blocks = q.Blocks[:min(len(q.Blocks), sync.MaxKnown)]
	if o.Unshallow {
		q.Blocks, err = r.onlyComplete(q.Blocks)
	}
	return q, err
}

// shallow returns the Shallow part of a request for these options, or nil for a full fetch.
func (o FetchOptions) shallow() *sync.Shallow {
	if o.Depth == 0 && !o.Headers && o.Contract == "" {
		return nil
	}
	return &sync.Shallow{Blocks: uint64(max(0, o.Depth)), Headers: o.Headers, Contract: o.Contract}
}

// defaultShallow returns the Shallow part for a Fetch without options. The first branch with rows decides, starting with
// the current one: all blocks (nil), or the newest rows of one contract. A replica without rows gets headers.
func (r *Replica) defaultShallow(records []branch.Record) (q *sync.Shallow, err error) {
	current := r.ledger.CurrentName()
	records = slices.Clone(records)
	slices.SortStableFunc(records, func(a, b branch.Record) int { return ledger.Rank(b.Name == current) - ledger.Rank(a.Name == current) })
	for _, rec := range records {
		head, err := branch.Head(r.ledger.Store(), rec.ID)
		if err != nil {
			return nil, err
		}
		shallow, err := r.ledger.History().Shallow(head)
		if err != nil {
			return nil, err
		}
		contract, received, err := r.ledger.States().HasReceived(head)
		switch {
		case err != nil || !shallow || received && contract == "":
			return nil, err
		case received:
			return &sync.Shallow{Contract: contract}, nil
		}
		q = &sync.Shallow{Headers: true}
	}
	return q, nil
}

// shallowRequest returns the Shallow part of a request with the states that this replica has, or nil for a full fetch.
func (r *Replica) shallowRequest(o FetchOptions) (*sync.Shallow, error) {
	records, err := branch.Branches(r.ledger.Store())
	if err != nil || o.Unshallow {
		return nil, err
	}
	q := o.shallow()
	if q == nil {
		if q, err = r.defaultShallow(records); q == nil || err != nil {
			return nil, err
		}
	}
	var known []sync.Known
	for _, rec := range records {
		top, err := r.ledger.History().ReadHead(r.ledger.Store(), rec.ID)
		if err != nil {
			return nil, err
		}
		contract, received, err := r.ledger.States().HasReceived(top.ID)
		if err != nil {
			return nil, err
		}
		shallow, err := r.ledger.History().Shallow(top.ID)
		if err != nil {
			return nil, err
		}
		if q.Headers || shallow && !received || contract != "" && contract != q.Contract {
			continue
		}
		since, _, err := r.ledger.Since(top)
		if err != nil {
			return nil, err
		}
		if contract == "" { // otherwise its nodes are stored
			if err := r.ledger.States().Need(top); err != nil {
				return nil, err
			}
		}
		known = append(known, sync.Known{Block: top.ID, Number: uint64(top.Number), Since: uint64(since.Number)})
	}
	if err := r.ledger.States().Save(); err != nil { // received states share nodes with these states
		return nil, err
	}
	err = r.ledger.Store().Refs(refReceiving, func(_ string, data []byte) error {
		var part stateProgress
		err := wire.Unmarshal(data, &part)
		if err == nil && part.Contract == q.Contract {
			known = append([]sync.Known{{Block: part.Block, Number: part.Number, After: part.After}}, known...)
		}
		return err
	})
	q.States = known[:min(len(known), sync.MaxKnown)]
	return q, err
}

// onlyComplete keeps only the ids of blocks that are here with their lists and those of all ancestors.
func (r *Replica) onlyComplete(ids []objectstore.Hash) ([]objectstore.Hash, error) {
	var failed error
	return slices.DeleteFunc(ids, func(id objectstore.Hash) bool {
		for b, err := range r.ledger.History().Walk(false, id) {
			shallow := false
			if err == nil {
				shallow, err = r.ledger.History().Shallow(b.ID)
			}
			if failed = errors.Join(failed, err); err != nil || shallow {
				return true
			}
		}
		return false
	}), failed
}
