package replicate

import (
	"cmp"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// trackFetched records the heads that a source has offered, and forgets the wanted branches that it no longer has.
func (r *Replica) trackFetched(from Source, o FetchOptions, offered []FetchedBranch) error {
	return r.changeHeads(from, o.Remote, func(heads tracking.Heads) {
		before := maps.Clone(heads)
		maps.DeleteFunc(heads, func(_ objectstore.Hash, h tracking.Head) bool { return o.wants(sync.Head{Name: h.Name}) })
		for _, b := range offered {
			isValid := b.Refused == nil || fault.Is(b.Refused, fault.Diverged)
			if isValid {
				heads[b.id] = tracking.Head{Name: b.remoteName, Block: b.remoteHead}
			} else if last, known := before[b.id]; known {
				heads[b.id] = last
			}
		}
	})
}

// trackSent records the heads that a target has accepted.
func (r *Replica) trackSent(to Target, remote string, sent []SentBranch) error {
	if len(sent) == 0 {
		return nil
	}
	return r.changeHeads(to, remote, func(heads tracking.Heads) {
		for _, b := range sent {
			switch {
			case b.Err != nil:
			case b.Deleted:
				delete(heads, b.id)
			default:
				heads[b.id] = tracking.Head{Name: cmp.Or(b.StoredAs, heads[b.id].Name, b.Name), Block: b.Head}
			}
		}
	})
}

// changeHeads edits the recorded heads of another replica. remote is FetchOptions.Remote.
func (r *Replica) changeHeads(other Source, remote string, edit func(tracking.Heads)) error {
	source, err := r.trackedSource(other, remote)
	if err != nil || source == "" {
		return err
	}

	return r.pipeline.Update(func(b objectstore.Batch) error {
		stored, err := tracking.ReadHeads(r.ledger.Store(), source)
		if err != nil {
			return err
		}
		heads := maps.Clone(stored)
		edit(heads)
		return tracking.WriteHeads(b, source, stored, heads)
	})
}

// trackedSource returns the source under which the heads of another replica are recorded, or "" if they are not. If the caller has not
// identified the replica, only the server of a remote is tracked, so the links between validators and peers write nothing.
func (r *Replica) trackedSource(other Source, remote string) (string, error) {
	server, isServer := other.(*sync.Client)
	if remote != "" || !isServer {
		return remote, nil
	}

	remotes, err := tracking.ReadRemotes(r.ledger.Store())
	if err != nil {
		return "", err
	}
	if !slices.Contains(slices.Collect(maps.Values(remotes)), server.Address.URL) {
		return "", nil
	}
	return server.Address.URL, nil
}
