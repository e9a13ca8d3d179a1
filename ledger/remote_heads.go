package ledger

import (
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/objectstore"
)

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
