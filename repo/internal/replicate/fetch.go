package replicate

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

// Source is an untrusted source from which a ledger is fetched: a *sync.Client, or the result of
// OpenFolder or OpenBundle.
type Source interface {
	Fetch(ctx context.Context, q sync.Request) (sync.Answer, error)
	Close()
}

// A passiveSource is a Source that runs no program, such as a Git repository. It knows nothing about the ledger, so it cannot choose the
// requests for its client, or say which files it lacks.
type passiveSource interface {
	// CompleteFetch is called when the directory and the blocks of an answer are in l. wentBack becomes Fetched.Stale.
	CompleteFetch(l *ledger.Ledger) (requests [][]byte, wentBack, err error)
}

// ExecuteNone is the FetchOptions.Execute of a fetch that executes no transaction again.
const ExecuteNone = -1

// FetchOptions say what to fetch.
type FetchOptions struct {
	Branches []string // names, or patterns such as eu/*; empty means all branches of the source
	// Execute is the largest number of transactions that are executed again; heavy transactions count as several.
	// For the rest, Fetch verifies signatures and rights, and that the changes lead to the state of the block. So it does
	// for a block whose EVM module is not installed (Fetched.WithoutEVM). With math.MaxInt, it fails at such a block (AG0930).
	// 0 stands for defaultExecuted. To execute nothing, use ExecuteNone.
	Execute  int
	Progress func(branch string, done, total int) // blocks of a branch
	// DataProgress is called often, also within a block, with the bytes that were received, and the bytes of changed rows that were checked.
	DataProgress func(received, checked int64)

	// Depth is the number of newest blocks of each branch that are fetched with their transactions. For
	// older blocks, Fetch gets the headers and one state. 0 means all blocks, StateOnly none.
	Depth     int
	Contract  string // with StateOnly: only the rows of this contract
	Headers   bool   // only headers, and no state
	Unshallow bool   // also the transactions that an earlier Fetch left out

	// NoFiles leaves out the bytes of files, also in later fetches. AllFiles ends that and fetches the missing bytes.
	NoFiles, AllFiles bool
	FileProgress      func(bytes int) // called with the size of each received part

	// Remote identifies the source, for example by its address. The replica remembers the names and heads of branches for each.
	Remote string
	Prune  bool // delete the branches that this source had and has no longer, unless they have unpublished work

	// Unpublished accepts a head that was made on another branch, although its producer has not published it. A bundle that was written
	// without a key can have such heads.
	Unpublished bool

	// GiveBack says that the source is the origin of this replica. If it is a host that lacks blocks which it has signed, it gets them back.
	GiveBack bool
	// FollowHost accepts the history of a host that has lost blocks and continues without them. The branches drop these blocks, and
	// their calls are stored as requests.
	FollowHost bool

	batchSize      int                                        // number of bytes that are saved together; 0 means receiveBatch
	admitBranch    func(h sync.Head) error                    // decides whether a branch is fetched; nil means all branches
	pusher         objectstore.Account                        // the pushing account; its own new branches may be empty
	pushedTo       []string                                   // the accounts for which the receiver of a push signs blocks
	mayNameFile    func(branch.Block, objectstore.Hash) error // decides whether a block may name a file; nil means yes
	probeDirectory bool                                       // find out whether the source has the newest directory block, see Fetched.commonDirectory
	cloning        bool                                       // the fetch is that of a clone, which has no working tree yet
	partial        bool                                       // accept blocks without their lists
	folder         bool                                       // the source is a local folder, see receiver.folder
	bundle         bool                                       // the source is a bundle
	passive        passiveSource                              // the source, if it is one
	isPeer         bool                                       // see sync.AsPeer
}

// Fetch receives and verifies what is new in a source, see repo.Repository.Fetch.
func (r *Replica) Fetch(ctx context.Context, from Source, o FetchOptions) (did Fetched, err error) {
	defer r.hooks.EraseAfter(&err)
	o.setSource(from)
	origin, isTarget := from.(Target)
	if !o.GiveBack || !isTarget {
		return r.fetchUntilStored(ctx, from, o)
	}

	o.probeDirectory = true
	had, err := tracking.ReadHeads(r.ledger.Store(), o.Remote)
	if err != nil {
		return did, err
	}
	did, err = r.fetchUntilStored(ctx, from, o)
	if err != nil || !did.findsHostBehind() {
		return did, err
	}
	err = r.giveBack(ctx, origin, had, &did, o)
	return did, err
}

// fetchUntilStored fetches again if another fetch has overtaken this one, or if it has dropped the blocks that were in its way.
func (r *Replica) fetchUntilStored(ctx context.Context, from Source, o FetchOptions) (did Fetched, err error) {
	did, err = r.fetchOnce(ctx, from, o)
	isPush := o.admitBranch != nil // its stream cannot be read again
	for attempts := 1; !isPush && attempts < maxFetchAttempts; attempts++ {
		isCleared := err == nil && !o.bundle && did.forgetOutdatedRefusals()
		if !isCleared && !wasOvertaken(err) {
			break
		}
		var more Fetched
		more, err = r.fetchOnce(ctx, from, o)
		Accumulate(&did, more)
		did.Requests += more.Requests
		did.Files += more.Files
	}
	return did, err
}

// wasOvertaken reports whether a fetch has failed because another one, such as that of a link, has stored the same branch first.
func wasOvertaken(err error) bool {
	_, isConflict := errors.AsType[*objectstore.ConflictError](err)
	return isConflict
}

// fetchOnce asks a source for what is new, and receives the answer.
func (r *Replica) fetchOnce(ctx context.Context, from Source, o FetchOptions) (did Fetched, err error) {
	q, err := r.fetchRequest(o)
	if err != nil {
		return did, err
	}
	if q.Shallow != nil {
		o.Contract, o.partial = q.Shallow.Contract, true
	}
	answer, err := from.Fetch(ctx, q)
	if err != nil {
		return did, err
	}
	defer answer.Close()
	did.Stale = staleness(ctx, from)
	err = r.receive(ctx, answer.Reader, &did, o, r.ledger.ID(), func(list []chain) error { return r.takeChain(list[0], &did, o) })
	if err == nil {
		err = r.trackFetched(from, o, did.Branches)
	}
	return did, r.fetchFiles(ctx, from, o, &did, errors.Join(err, r.dropAfterFetch(ctx, &did, o)))
}

// receive reads an answer. take receives the directories. The first one must belong to the given
// ledger, or to any ledger if it is zero.
func (r *Replica) receive(ctx context.Context, from *sync.Reader, did *Fetched, o FetchOptions, ledger objectstore.Hash, take func([]chain) error) error {
	o.isPeer = sync.IsPeer(ctx)
	list, next, err := readChains(from)
	if err != nil && err != io.EOF {
		return BlamePeer(ctx, err)
	}
	if len(list) == 0 {
		return BlamePeer(ctx, errors.New("the source contains no ledger"))
	}
	if got := list[0].ledger; !ledger.IsZero() && got != ledger {
		return fault.New(fault.VerificationFailed, "Compare the ledger id with one that you got from a source you trust.", "this replica is of ledger %s, not %s", got, ledger)
	}
	if err := take(list); fault.Is(err, fault.DirectoryFork) {
		return err
	} else if err != nil {
		return BlamePeer(ctx, err)
	}
	var e error
	did.commonDirectory, e = r.directoryHeadIn(list[0])
	from.Kept = 0
	if e == nil {
		e = r.takeNamings(from.Namings)
	}
	if e == nil && err != io.EOF {
		e = r.receiveBranches(ctx, did, next, from, o)
	}
	if e == nil && o.passive != nil {
		from.Requests, did.Stale, e = o.passive.CompleteFetch(r.ledger)
	}
	if e == nil && o.admitBranch == nil { // in a push, requests are sent separately from blocks
		if err := r.noteHostHistory(from, did); err != nil {
			return err
		}
		if o.GiveBack && did.findsHostBehind() { // the host has lost branches, and not deleted them
			o.Prune = false
		}
		if err := r.refuseStranded(from, did, o); err != nil {
			return err
		}
		e = errors.Join(r.settleNames(did, o), r.storeRequestsOf(from, did, o), r.ledger.History().HearOf(r.ledger.Store(), from.Archives))
	}
	if e != nil {
		return e
	}
	did.signers = from.Producers
	if err := r.markUpToDate(from, did, o); err != nil {
		return err
	}
	return checkNamed(o.Branches, slicesx.Map(did.Branches, func(b FetchedBranch) string { return b.remoteName }))
}

// storeRequestsOf stores the requests that waited in the other replica for this producer.
func (r *Replica) storeRequestsOf(from *sync.Reader, did *Fetched, o FetchOptions) error {
	var list []request.Request
	for _, data := range from.Requests {
		switch q, err := request.Parse(data); {
		case err != nil: // an invalid request is no reason to refuse the blocks
		case !q.Refused.IsRejection():
			list = append(list, q)
		default:
			if err := r.takeRejection(q, did); err != nil {
				return err
			}
		}
	}
	if err := r.storeOffered(list, did, o); err != nil || !from.Live {
		return err
	}
	if o.passive != nil {
		return r.dropOutdatedCopies(slicesx.Map(list, request.Request.ID))
	}
	return r.dropOutdatedCopies(did.Contributions)
}

// BlamePeer returns AG0805 if the source sent invalid data. It does not change errors that are not the
// fault of the source.
func BlamePeer(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return fault.New(fault.Unreachable, "Try again. Verified blocks are stored already.", "the response was cut off")
	}
	var refused *sync.Refused
	f := fault.Of(err)
	isLocal := fault.IsLocalFailure(err) || fault.Local(err) || fault.Is(err, fault.LockTimeout)
	if isLocal || errors.As(err, &refused) || f.Class() == fault.ClassNetwork {
		return err
	}
	return fault.New(fault.ProtocolViolation, "Fetch from another replica. Only verified blocks were stored.", "the received data is not valid: %w", err)
}

// markUpToDate notes which branches are up to date after a fetch: those with the same head on the server
// as here. It ignores branches whose blocks the server makes itself, because the server can make
// another block at any time. A peer says nothing about the directory and its branches: their producer may run elsewhere with the same key.
func (r *Replica) markUpToDate(from *sync.Reader, did *Fetched, o FetchOptions) error {
	if !from.Live {
		return nil
	}
	l := r.ledger
	state, err := l.DD().Head()
	if err != nil {
		return err
	}
	var current []objectstore.Hash
	if !o.isPeer && !did.commonDirectory.IsZero() && !slices.Contains(from.Producers, string(state.Producer())) {
		current = append(current, l.ID())
	}
	for _, is := range did.Branches {
		if is.Refused != nil || is.Head != is.remoteHead {
			continue
		}
		mayBeStale, err := marks.MayBeStale(l.Store(), is.id)
		if err != nil {
			return err
		}
		_, isRegistered, err := state.Branch(is.id)
		if err != nil {
			return err
		}
		if !mayBeStale || isRegistered && o.isPeer {
			continue
		}
		rec, err := l.BranchByID(is.id)
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(from.Producers, func(a string) bool { return l.MayProduce(state, objectstore.Account(a), rec) == nil }) {
			current = append(current, rec.ID)
		}
	}
	if len(current) == 0 { // an update would wake all who watch this replica
		return nil
	}
	return r.pipeline.Update(func(b objectstore.Batch) error {
		for _, id := range current {
			if err := marks.SetUpToDate(b, l.Store(), id); err != nil {
				return err
			}
		}
		return nil
	})
}

// directoryHeadIn returns the newest directory block of this replica if a chain has it, otherwise zero.
func (r *Replica) directoryHeadIn(c chain) (objectstore.Hash, error) {
	head, err := r.ledger.DD().Head()
	if err == nil && slices.ContainsFunc(c.blocks, func(b dd.SealedBlock) bool {
		return objectstore.Sum(objectstore.KindDirectoryBlock, b.Data) == head.Block().ID
	}) {
		return head.Block().ID, nil
	}
	return objectstore.Hash{}, err
}

func (o *FetchOptions) setSource(from Source) {
	_, o.folder = from.(interface{ IsFolder() })
	_, o.bundle = from.(bundle)
	o.passive, _ = from.(passiveSource)
}

// staleness returns an error if a source knows that it may lack blocks, as a folder does that is behind its bucket.
func staleness(ctx context.Context, from Source) error {
	if s, ok := from.(interface{ Staleness(context.Context) error }); ok {
		return s.Staleness(ctx)
	}
	return nil
}

// WithBatchSize returns options with which a fetch saves the received blocks in batches of so many bytes. It is for tests.
func WithBatchSize(o FetchOptions, bytes int) FetchOptions {
	o.batchSize = bytes
	return o
}
