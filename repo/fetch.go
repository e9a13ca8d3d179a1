package repo

import (
	"context"
	"crypto"
	"io"

	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/replicate"
)

// Source is an untrusted source from which a ledger is fetched: a *sync.Client, or the result of OpenFolder or OpenBundle. It has
// the methods Fetch and Close of a *sync.Client.
type Source = replicate.Source

// FetchOptions say what to fetch. The zero value fetches all branches with their whole history. The fields are:
//
//	Branches           names, or patterns such as eu/*; empty means all branches
//	Execute            the largest number of transactions that are executed again: 50,000 for 0, none for ExecuteNone; for the rest,
//	                   signatures, rights and states are verified
//	Depth              the number of newest blocks that come with their transactions; 0 means all, StateOnly none
//	Contract           with StateOnly: only the rows of this contract
//	Headers            only headers, and no state
//	Unshallow          also the transactions that an earlier Fetch left out
//	NoFiles, AllFiles  leave out the bytes of files, also in later fetches; or end that and fetch the missing bytes
//	Remote             identifies the source; the replica remembers the names of branches for each, and follows their changes
//	Prune              delete the branches that this source had and has no longer, unless they have unpublished work
//	Unpublished        accept the unpublished heads of a bundle that was written without a key
//	GiveBack           the source is the origin; if it is a host that lacks blocks which it has signed, it gets them back
//	FollowHost         accept the history of a host that has lost blocks and continues without them; their calls are stored as requests
//	Progress           is called with the received and the total blocks of a branch
//	DataProgress       is called, also within a block, with the received bytes and the bytes of changed rows that were checked
//	FileProgress       is called with the size of each received part of a file
type FetchOptions = replicate.FetchOptions

// ExecuteNone is the FetchOptions.Execute of a fetch that executes no transaction again.
const ExecuteNone = replicate.ExecuteNone

// StateOnly is the FetchOptions.Depth of a replica that gets the state of each head and no transactions.
const StateOnly = replicate.StateOnly

// Fetched is the result of a fetch: the change of the Directory, a FetchedBranch for each branch (Branches), the embedded
// audit.Report, and the numbers of received Requests and Files. Its method Err returns the errors of refused branches.
type Fetched = replicate.Fetched

// FetchedBranch is a branch of the source: its Name, its heads Before and after the fetch (Head, Number), the number of received
// Blocks, why the head did not move (Refused), and its DroppedBlocks (Left).
type FetchedBranch = replicate.FetchedBranch

// DroppedBlocks describes the blocks From to To that a branch has dropped, because the directory let another Producer continue from
// an earlier block. Their successful Calls are stored as requests, and Push sends them to the new producer; Lost counts those that
// cannot run again. The blocks stay in the store until Collect removes them.
type DroppedBlocks = replicate.Left

// Taken is the result of receiving a directory: its newest block Before and afterwards (Block, Number), whether the
// old one was dropped (Left), the Renamed and Deleted branches, and new evidence of equivocation (Fork, Contested).
type Taken = replicate.Taken

// replica returns the replication of this view of the repository.
func (r *Repository) replica() *replicate.Replica {
	return replicate.New(replicate.Config{
		Ledger: r.ledger, Files: r.files, Pipeline: r.pipeline, Locks: &r.locks,
		Changed: r.changed, Clock: r.clock, Sealer: r.sealer, Fetching: r.fetching, Naming: &r.naming,
		Hooks: replicate.Hooks{PublishHead: r.publishHead, StoreRequests: r.storeForeignRequests, EraseAfter: r.collector.EraseAfter},
	})
}

// Fetch takes the new parts of another replica of this ledger: directory, blocks and heads. It
// verifies everything before it stores it. A branch only moves forward. After an error, verified
// blocks stay stored, and the next Fetch continues there. A branch that is refused does not stop the others, and
// Fetched.Err returns its error.
func (r *Repository) Fetch(ctx context.Context, from Source, o FetchOptions) (_ Fetched, err error) {
	if err := r.admitWrite(ctx); err != nil {
		return Fetched{}, err
	}
	ctx, finish := r.interruptible(ctx)
	defer finish(&err)

	return r.replica().Fetch(ctx, from, o)
}

// FetchFile gets the bytes of a file that this replica lacks.
func (r *Repository) FetchFile(ctx context.Context, from Source, name objectstore.Hash) (err error) {
	if err := r.admitWrite(ctx); err != nil {
		return err
	}
	ctx, finish := r.interruptible(ctx)
	defer finish(&err)

	return r.replica().FetchFile(ctx, from, name)
}

// TakeDirectory imports the directory of an export or a proof of this ledger if its chain is better than ours
// (dd.State.Better), and the head statement of a proof. It verifies everything. A statement that contradicts a known
// one is kept as evidence, and its branch is contested: no block is made there until an admin decides (AG0606). Two
// directory chains by one producer are also kept as evidence, and the better chain is followed as usual.
func (r *Repository) TakeDirectory(ctx context.Context, data []byte) (Taken, error) {
	if err := r.admitWrite(ctx); err != nil {
		return Taken{}, err
	}

	return r.replica().TakeDirectory(ctx, data)
}

// BundleOptions narrow a bundle. With the zero value, it has all that the replica shows.
type BundleOptions struct {
	Since     string   // a revision that the reader has already, with all its ancestors
	Branches  []string // names, or patterns such as eu/*; empty means all branches
	NoFiles   bool     // leave out the contents of files
	NoWaiting bool     // leave out the changes that wait for a block
	NoLocal   bool     // leave out scratch, local-only and deleted branches, which no bundle has
	Shallow   bool     // leave out the transactions of old blocks, if this replica lacks them
}

// WriteBundle writes the ledger in the format of OpenBundle. If the bundle would lack something that the options do not leave out, it
// fails with AG0766 and writes nothing. That includes branches which key may not read.
//
// WriteBundle signs the heads of the branches that key produces, so their blocks cannot be undone. That does not offer an unregistered
// branch to other accounts. With a nil key it writes all branches as they are, and signs nothing.
func (r *Repository) WriteBundle(ctx context.Context, to io.Writer, key crypto.Signer, o BundleOptions) error {
	if err := r.admit(ctx); err != nil {
		return err
	}

	return r.replica().WriteBundle(ctx, to, key, replicate.BundleOptions(o))
}

// OpenBundle returns the ledger in a file. The file need not be trusted.
func OpenBundle(path string) (Source, error) { return replicate.OpenBundle(path) }

// ReadBundle is OpenBundle for a bundle that is open already. The Source seeks only to its start, and closes it.
func ReadBundle(file io.ReadSeekCloser) Source { return replicate.ReadBundle(file) }
