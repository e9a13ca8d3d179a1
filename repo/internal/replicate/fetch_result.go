package replicate

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

// Err returns the reasons of all branches that were refused, or nil. A fetch or clone is complete only if both its error and Err
// are nil.
func (f Fetched) Err() error {
	var all []error
	for _, b := range f.Branches {
		if b.Refused != nil {
			all = append(all, fmt.Errorf("branch %s did not move: %w", b.Name, b.Refused))
		}
	}
	return errors.Join(all...)
}

// checkNamed fails if a name among the wanted branches is not one of the offered names. A pattern may match nothing.
func checkNamed(wanted, offered []string) error {
	for _, name := range wanted {
		if name == "*" || strings.HasSuffix(name, "/*") || slices.Contains(offered, name) {
			continue
		}
		return fault.New(fault.NoSuchBranch, "Check the name, or leave out --branch to get all branches that you can read.", "the source has no branch %q that you can read", name)
	}
	return nil
}

// wants reports whether a branch of the source is among FetchOptions.Branches.
func (o FetchOptions) wants(h sync.Head) bool {
	return len(sync.Wanted([]sync.Head{h}, sync.Request{Branches: o.Branches})) > 0
}

// Fetched is the result of a fetch.
type Fetched struct {
	Directory Taken
	Branches  []FetchedBranch
	audit.Report

	// Requests is the number of requests that waited in the other replica for this producer. They are stored
	// here now, and Run runs them.
	Requests int
	// Contributions has the ids of those Requests that are changes to an unregistered branch of another account than their signer's.
	Contributions []objectstore.Hash
	// Awaited has the branches for which contributions wait in the other replica, but which were deleted here. Each has its name there.
	Awaited []branch.Record

	Files, NoFiles int // files whose bytes came, and files whose bytes are not here

	// Stale is nil, or says that the source lacks blocks: it is a folder that may be behind its store, or a Git repository that has gone
	// back. What was fetched is valid.
	Stale error

	Renamed []Rename // local names that have followed those of the source
	// Pruned has the branches that FetchOptions.Prune has deleted. Kept has those that it has left, because they are current or have
	// unpublished work.
	Pruned, Kept []string
	// Rejected has the requests that waited here, and whose rejection has arrived.
	Rejected []request.Status

	// HostWentBack says that the ledger's host contradicts what it has signed before, as it may after a restore. See FetchOptions.FollowHost.
	HostWentBack bool
	// GivenBack is nil unless the host lacked its own blocks. See FetchOptions.GiveBack.
	GivenBack *GivenBack

	hostLacks          []branch.ID // the host's own branches on which it is behind
	hostLacksDirectory bool        // valid only with FetchOptions.probeDirectory

	signers         []string           // the accounts for which the source signs blocks
	rejectedThere   []objectstore.Hash // the stored requests whose rejection the source has
	commonDirectory objectstore.Hash   // a directory block of this replica that the source has; set only with FetchOptions.probeDirectory
}

// FetchedBranch is a branch of the source.
type FetchedBranch struct {
	Name   string
	New    bool
	Before objectstore.Hash // head, zero if the branch is new
	Head   objectstore.Hash // head now
	Number uint64           // of Head
	Blocks int              // number of received blocks
	Known  int              // how many of them this replica had already
	// Refused says why the head did not move, or is nil. Other branches are not affected.
	Refused error

	// Left describes the blocks that the branch dropped because another producer took over, or is nil.
	Left *Left

	id          branch.ID
	remoteHead  objectstore.Hash // head in the other replica
	descriptor  string
	notAdmitted bool   // FetchOptions.admitBranch has refused the branch
	remoteName  string // name in the other replica

	contradictsHost bool // the host makes the blocks, and has another history than this replica
}

// SourceHead returns the head that the branch has at the source.
func (b FetchedBranch) SourceHead() objectstore.Hash { return b.remoteHead }

// forgetOutdatedRefusals removes the branches that were refused as diverged, and whose own blocks the fetch has dropped afterwards.
// It reports whether there were any.
func (f *Fetched) forgetOutdatedRefusals() bool {
	hasDropped := map[branch.ID]bool{}
	for _, b := range f.Branches {
		if b.Left != nil && b.Refused == nil {
			hasDropped[b.id] = true
		}
	}
	before := len(f.Branches)
	f.Branches = slices.DeleteFunc(f.Branches, func(b FetchedBranch) bool { return hasDropped[b.id] && fault.Is(b.Refused, fault.Diverged) })
	return len(f.Branches) < before
}

// Accumulate adds the result of a later fetch to f.
func Accumulate(f *Fetched, more Fetched) {
	if first := f.Directory; !more.Directory.Block.IsZero() {
		f.Directory = more.Directory
		f.Directory.Before = first.Before
		f.Directory.Fork = cmp.Or(more.Directory.Fork, first.Fork)
	}
	for _, b := range more.Branches {
		i := slices.IndexFunc(f.Branches, func(was FetchedBranch) bool { return was.id == b.id })
		if i < 0 {
			f.Branches = append(f.Branches, b)
			continue
		}
		b.Before, b.New, b.Blocks = f.Branches[i].Before, f.Branches[i].New, f.Branches[i].Blocks+b.Blocks
		b.Known += f.Branches[i].Known
		b.Left = cmp.Or(b.Left, f.Branches[i].Left)
		f.Branches[i] = b
	}
	f.Renamed = append(f.Renamed, more.Renamed...)
	f.Blocks += more.Blocks
	f.Transactions += more.Transactions
	f.Executed += more.Executed
	f.WithoutEVM += more.WithoutEVM
	f.WithoutGas += more.WithoutGas
	f.Unexecuted += more.Unexecuted
}
