package replicate

import (
	"context"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/naming"
	"github.com/aergo-git/aergo-git/sync"
)

// This file offers namings to other replicas, and takes theirs.

func bytesOfNamings(list []naming.Entry) [][]byte {
	return slicesx.Map(list, func(e naming.Entry) []byte { return e.Bytes })
}

// namingsDigest returns the digest of all namings of this replica.
func (r *Replica) namingsDigest() (objectstore.Hash, error) {
	table, err := naming.Read(r.ledger)
	return sync.DigestOf(bytesOfNamings(table.All())), err
}

// addNamings adds the namings that an account may read to an offer, and gives its heads the names under which they travel.
func (s Server) addNamings(state dd.State, account objectstore.Account, what *sync.Readable) error {
	table, err := naming.Read(s.ledger)
	if err != nil || table.Len() == 0 {
		return err
	}
	for _, e := range table.All() {
		reads, err := ledger.Reads(state, account, e.Branch)
		if err != nil {
			return err
		}
		if reads {
			what.Namings = append(what.Namings, e.Bytes)
		}
	}

	isOffered := slicesx.Set(slicesx.Map(what.Heads, func(h sync.Head) string { return h.Name }))
	var heads []sync.Head
	for _, h := range what.Heads {
		e, has := table.Get(objectstore.Sum(objectstore.KindBranch, h.Descriptor))
		isDeleted, err := s.isDeletedBy(e)
		if err != nil {
			return err
		}
		if isDeleted && s.isForPeers {
			continue
		}
		// A clone follows the names that the server's user has chosen, and a peer only signed ones. Nobody gets a local alias.
		isLocal := s.isForPeers || branch.Name(h.Name).IsAliasOf(e.Branch.ID) && !isOffered[string(e.Name)]
		if has && isLocal && !e.IsDeletion() && !table.IsContested(e.Name) {
			h.Name = string(e.Name)
		}
		heads = append(heads, h)
	}
	what.Heads = heads
	return nil
}

// takeNamings stores the namings of a source that are later than those of this replica. It skips an invalid one, because its signer
// may have had the right when the source got it.
func (r *Replica) takeNamings(list [][]byte) error {
	if len(list) == 0 {
		return nil
	}
	r.naming.Lock()
	defer r.naming.Unlock()
	table, err := naming.Read(r.ledger)
	if err != nil {
		return err
	}
	state, err := r.ledger.DD().Head()
	if err != nil {
		return err
	}
	local, err := r.recordsByID()
	if err != nil {
		return err
	}

	taken := map[branch.ID]naming.Entry{}
	for _, data := range list {
		signed, err := naming.Decode(r.ledger.ID(), data)
		if err != nil {
			continue
		}
		id := signed.Branch.ID
		old, hasOld := table.Get(id)
		if earlier, isTaken := taken[id]; isTaken && !signed.Replaces(earlier.Signed) {
			continue
		}
		_, isHere := local[id]
		if hasOld && !signed.Replaces(old.Signed) || !hasOld && !isHere && table.Len()+len(taken) >= maxNamingsWithoutBranch {
			continue
		}
		isInDirectory, err := naming.IsInDirectory(state, id)
		if err != nil {
			return err
		}
		refusal := signed.Verify(state, r.ledger.Now())
		if err := ownFailure(refusal); err != nil {
			return err
		}
		if refusal != nil || isInDirectory {
			continue
		}

		e := naming.Entry{Signed: signed, IsKept: old.IsKept && signed.IsDeletion()}
		e.IsAwaited = !isHere && !signed.IsDeletion() && (old.IsDeletion() || old.IsAwaited)
		taken[id] = e
	}
	return r.storeEntries(slices.Collect(maps.Values(taken))...)
}

// settleNames ends a fetch, after which branches may have other namings or other names.
func (r *Replica) settleNames(did *Fetched, o FetchOptions) error {
	if err := r.followNames(did, o); err != nil {
		return err
	}
	if o.isPeer || r.naming.hasPeers.Load() {
		return r.followNamings(did)
	}
	r.naming.Lock()
	defer r.naming.Unlock()
	table, err := naming.Read(r.ledger)
	if err != nil {
		return err
	}
	return r.clearAwaited(table)
}

func (r *Replica) recordsByID() (map[branch.ID]branch.Record, error) {
	records, err := branch.Branches(r.ledger.Store())
	byID := map[branch.ID]branch.Record{}
	for _, rec := range records {
		byID[rec.ID] = rec
	}
	return byID, err
}

// storeEntries writes entries of different branches. The caller holds naming.
func (r *Replica) storeEntries(list ...naming.Entry) error {
	if len(list) == 0 { // an update would wake the links
		return nil
	}
	return r.pipeline.Update(func(b objectstore.Batch) error {
		for _, e := range list {
			if err := naming.Write(b, r.ledger.Store(), e); err != nil {
				return err
			}
		}
		return nil
	})
}

// sendNamings gives namings to a replica, with the blocks of the directory after one that it has.
func (r *Replica) sendNamings(ctx context.Context, to Target, list []naming.Entry, directory objectstore.Hash) error {
	if len(list) == 0 {
		return nil
	}
	what := readable(r.ledger)
	what.Namings = bytesOfNamings(list)
	if _, err := give(ctx, to, what, sync.Request{Directory: []objectstore.Hash{directory}}); err != nil {
		return BlamePeer(ctx, err)
	}
	return nil
}
