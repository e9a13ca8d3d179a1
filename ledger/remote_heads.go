package ledger

import (
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A RemoteHead is a branch as a remote had it at the last fetch or push.
type RemoteHead struct {
	Name   string // REMOTE/BRANCH
	Head   objectstore.Hash
	Number uint64
	Time   time.Time
}

// RemoteHeads lists the heads of all remotes by name. It leaves out those that this replica lacks, or that the reader may not read.
func (r *Ledger) RemoteHeads() ([]RemoteHead, error) {
	remotes, err := tracking.ReadRemotes(r.db)
	if err != nil {
		return nil, err
	}

	var list []RemoteHead
	for remote, source := range remotes {
		heads, err := tracking.ReadHeads(r.db, source)
		if err != nil {
			return nil, err
		}
		for id, head := range heads {
			usable, err := r.mayResolveTo(id, head.Block)
			if err != nil {
				return nil, err
			}
			if !usable {
				continue
			}
			b, err := r.history.Read(head.Block)
			if err != nil {
				return nil, err
			}
			list = append(list, RemoteHead{Name: remote + "/" + head.Name, Head: b.ID, Number: uint64(b.Number), Time: time.UnixMilli(b.Time).UTC()})
		}
	}
	slices.SortFunc(list, func(a, b RemoteHead) int { return strings.Compare(a.Name, b.Name) })
	return list, nil
}

// remoteHead resolves REMOTE/BRANCH. isRemote is false if the name does not begin with that of a remote. For a reader who may not read
// the branch, it is also false.
func (r *Ledger) remoteHead(name string) (block objectstore.Hash, isRemote bool, err error) {
	remote, branchName, hasSlash := strings.Cut(name, "/")
	if !hasSlash {
		return block, false, nil
	}
	remotes, err := tracking.ReadRemotes(r.db)
	if err != nil || remotes[remote] == "" {
		return block, false, err
	}
	heads, err := tracking.ReadHeads(r.db, remotes[remote])
	if err != nil {
		return block, false, err
	}

	for id, head := range heads {
		if head.Name != branchName {
			continue
		}
		usable, err := r.mayResolveTo(id, head.Block)
		if err != nil {
			return block, false, err
		}
		if usable {
			return head.Block, true, nil
		}
	}
	if r.asks != nil {
		return block, false, nil
	}
	return block, true, fault.New(fault.NoSuchObject, "To get its branches: aergo fetch "+remote,
		"there is no branch or tag %q, and this replica has no head of %s from the remote %s", name, branchName, remote)
}

// mayResolveTo reports whether a block of a branch is in this replica, and the reader may read both.
func (r *Ledger) mayResolveTo(id branch.ID, block objectstore.Hash) (bool, error) {
	here, err := r.history.Whole(block)
	if err != nil || !here {
		return false, err
	}

	err = r.checkReads(id)
	if fault.Is(err, fault.NoSuchBranch) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return r.sees(block)
}

// SharedHead returns the head of a branch that colleagues can see: the one that the origin had at the last fetch or push. A replica
// without an origin is where they look, so there it is its own. The result is zero if there is none, or if the reader cannot read it.
func (r *Ledger) SharedHead(id branch.ID) (objectstore.Hash, error) {
	head, err := r.headAtOrigin(id)
	if err != nil || head.IsZero() {
		return objectstore.Hash{}, err
	}
	isUsable, err := r.mayResolveTo(id, head)
	if err != nil || !isUsable {
		return objectstore.Hash{}, err
	}
	return head, nil
}

func (r *Ledger) headAtOrigin(id branch.ID) (objectstore.Hash, error) {
	remotes, err := tracking.ReadRemotes(r.db)
	if err != nil {
		return objectstore.Hash{}, err
	}
	source := remotes[tracking.Origin]
	if source == "" {
		return branch.Head(r.db, id)
	}
	heads, err := tracking.ReadHeads(r.db, source)
	return heads[id].Block, err
}
