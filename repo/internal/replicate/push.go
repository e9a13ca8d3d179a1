package replicate

import (
	"cmp"
	"context"
	"crypto"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

// Target is a replica of the ledger to which requests and blocks can be pushed: a *sync.Client.
type Target interface {
	Source
	// Push sends requests in their stored form, and calls fn with the verdict for each.
	Push(ctx context.Context, requests [][]byte, fn func(sync.Verdict) error) error
	// Give sends branches, and returns the verdict for each.
	Give(ctx context.Context, what sync.Readable, known sync.Request) ([]sync.Verdict, error)
}

// SentBranch is a branch whose blocks were sent, or had to be.
type SentBranch struct {
	Name string
	Head objectstore.Hash
	Err  error // why the other replica does not have the head, or nil

	Blocks   int    // number of blocks that the other replica lacked
	StoredAs string // name of the branch in the other replica, which differs if Name was taken there; empty if it is unknown

	Deleted bool // the branch was to be deleted there, and Head is the head that it had

	id branch.ID
}

// PushResult is the result of PushBlocks.
type PushResult struct {
	Fetched    Fetched
	Sent       []SentBranch
	Unsent     []string // branches that have newer blocks here, but another producer
	SentFiles  int
	Rejections int
	Directory  bool             // newer directory blocks were sent
	Ready      []request.Status // the stored requests that the caller should send next, in order
}

// Sendable leaves out the transactions for a branch of which the other replica lacks blocks, as a restored server may. They would run on
// older rows than their authors have seen. The errors of the fetch and of the sent branches say why they stay.
func (p PushResult) Sendable(ready []request.Status) []request.Status {
	lacksBlocks := map[string]bool{}
	for _, b := range p.Fetched.Branches {
		lacksBlocks[b.Name] = hasTwoHistories(b.Refused)
	}
	for _, b := range p.Sent {
		lacksBlocks[b.Name] = lacksBlocks[b.Name] || b.Err != nil && !b.Deleted
	}
	return slices.DeleteFunc(slices.Clone(ready), func(st request.Status) bool { return st.Request.HasTransactions() && lacksBlocks[st.Branch] })
}

// PushBlocks is the first half of a push. It fetches, and then sends the directory, the named branches, the new blocks of the
// branches that key produces, and the sources of the merges that are ready. After an error it returns the results so far.
func (r *Replica) PushBlocks(ctx context.Context, key crypto.Signer, to Target, branches []string, o FetchOptions) (PushResult, error) {
	return r.pushBlocks(ctx, key, to, pushScope{named: branches}, o)
}

// PushBlocksFor is PushBlocks for some requests only. Besides the directory and the named branches, it sends only the blocks that they need.
func (r *Replica) PushBlocksFor(ctx context.Context, key crypto.Signer, to Target, branches []string, list []request.Status, o FetchOptions) (PushResult, error) {
	return r.pushBlocks(ctx, key, to, pushScope{named: branches, ready: list, isLimited: true}, o)
}

func (r *Replica) pushBlocks(ctx context.Context, key crypto.Signer, to Target, scope pushScope, o FetchOptions) (did PushResult, err error) {
	o.probeDirectory = true
	if did.Fetched, err = r.Fetch(ctx, to, o); fault.Is(err, fault.PermissionDenied) {
		return r.pushToEmptyHost(ctx, key, to, scope.named, o.Remote, err)
	} else if err != nil {
		return did, err
	}
	if did.Fetched.contradictsHost() {
		return did, fault.Advised(fault.Diverged, rejoinAdvice, "nothing was sent, because the host has another history than it had before")
	}
	if err := r.checkOperator(did.Fetched.signers); err != nil {
		return did, err
	}
	ready, err := r.ReadyToPush(key) // includes the calls of blocks that the fetch has just dropped
	if err != nil {
		return did, err
	}
	if scope.isLimited {
		ready, err = r.withContainedMerges(scope.ready, ready)
		if err != nil {
			return did, err
		}
	}
	scope.ready = ready
	out, err := r.planBlocks(key, key, scope, did.Fetched, o.Remote)
	if err != nil {
		return did, err
	}
	if err := r.undoDeletions(ctx, key, to, out.branches, did.Fetched); err != nil {
		return did, err
	}
	did.Sent, did.SentFiles, err = r.sendPlan(ctx, to, out)
	if err == nil && !sync.IsPeer(ctx) {
		err = r.learnNames(ctx, to, did.Sent, o.Remote)
	}
	if err == nil {
		err = r.signPushed(ctx, key, to, did)
	}
	err = errors.Join(err, r.trackSent(to, o.Remote, did.Sent))
	if did.Sent, did.Unsent = append(did.Sent, out.rejected...), out.unsent; err != nil {
		return did, err
	}
	state, err := r.ledger.DD().Head()
	if err != nil {
		return did, err
	}
	did.Directory, did.Ready = did.Fetched.commonDirectory != state.Block().ID, did.Sendable(scope.ready)
	did.Rejections, err = r.sendRejections(ctx, to, did.Fetched)
	return did, err
}

// learnNames asks the other replica under which names it has stored the branches that are new or renamed there, and remembers them.
func (r *Replica) learnNames(ctx context.Context, to Target, sent []SentBranch, remote string) error {
	if !slices.ContainsFunc(sent, func(b SentBranch) bool { return b.Err == nil && (b.StoredAs != b.Name || b.Deleted) }) {
		return nil
	}
	has, err := r.survey(ctx, to)
	names := map[branch.ID]string{}
	for _, b := range has.Branches {
		names[b.id] = b.remoteName
	}
	for i, b := range sent {
		if sent[i].StoredAs = cmp.Or(names[b.id], b.StoredAs); err == nil && b.Err == nil {
			err = r.noteName(remote, b.id, names[b.id])
		}
	}
	return err
}

// ReadyToPush is forwardable for all stored requests.
func (r *Replica) ReadyToPush(key crypto.Signer) ([]request.Status, error) {
	kept, err := request.Kept(r.ledger)
	if err != nil {
		return nil, err
	}
	return r.forwardable(key, kept)
}

// forwardable returns the stored requests that have all signatures and that another producer must run.
func (r *Replica) forwardable(key crypto.Signer, kept []request.Status) (ready []request.Status, err error) {
	own, err := r.locallyRunnable(key)
	if err != nil {
		return nil, err
	}
	for _, st := range kept {
		isCopy, err := request.Received(r.ledger, st.ID)
		if err != nil {
			return nil, err
		}
		staysHere := own[st.ID] || isCopy && st.Request.Kind != request.Merge
		if !staysHere && (st.Ready || st.Ran()) { // a request that has run is pushed to get its answer
			ready = append(ready, st)
		}
	}
	return ready, nil
}

// withContainedMerges puts before a list the stored merges whose sources are ancestors of the list's sources. Their blocks leave anyway,
// and reviewers need their side branches to follow a merge that was restated twice.
func (r *Replica) withContainedMerges(list, stored []request.Status) ([]request.Status, error) {
	var contained []request.Status
	for _, later := range list {
		for _, earlier := range stored {
			if later.Request.Kind != request.Merge || earlier.Request.Kind != request.Merge || earlier.ID == later.ID {
				continue
			}
			isContained, err := r.ledger.History().IsAncestor(earlier.Merging().Source, later.Merging().Source)
			if err != nil {
				return nil, err
			}
			if isContained {
				contained = append(contained, earlier)
			}
		}
	}
	return append(contained, list...), nil
}

// pushToEmptyHost sends the owner's ledger to a host that denied the fetch. The host accepts it if the
// owner has an empty place there.
func (r *Replica) pushToEmptyHost(ctx context.Context, key crypto.Signer, to Target, named []string, remote string, denied error) (did PushResult, err error) {
	names, err := r.firstPushBranches(key, named, denied)
	if err != nil {
		return did, err
	}
	out, err := r.planBlocks(key, key, pushScope{named: names}, Fetched{}, "")
	if err != nil {
		return did, err
	}
	if did.Sent, did.SentFiles, err = r.sendPlan(ctx, to, out); fault.Is(err, fault.PermissionDenied) && len(did.Sent) == 0 {
		return did, denied
	}
	return did, errors.Join(err, r.trackSent(to, remote, did.Sent))
}

// locallyRunnable returns the requests that the key can run here, so that nobody else has to.
func (r *Replica) locallyRunnable(key crypto.Signer) (map[objectstore.Hash]bool, error) {
	account, err := r.ledger.AccountFor(key)
	if err != nil {
		return nil, err
	}
	list, err := request.For(r.ledger, account)
	own := map[objectstore.Hash]bool{}
	for _, st := range list {
		of := r.ledger.ID()
		if st.Request.Kind != request.Change {
			rec, err := r.ledger.Record(st.Branch)
			if err != nil {
				return nil, err
			}
			of = rec.ID
		}
		if old, err := marks.MayBeStale(r.ledger.Store(), of); err != nil {
			return nil, err
		} else if !old {
			own[st.ID] = true
		}
	}
	return own, err
}

// sendBranches sends the blocks that the other replica does not have. It must follow a fetch from this replica.
func (r *Replica) sendBranches(ctx context.Context, key crypto.Signer, to Target, named []string, ready []request.Status, has Fetched) ([]SentBranch, error) {
	out, err := r.planBlocks(key, key, pushScope{named: named, ready: ready}, has, "")
	if err != nil {
		return nil, err
	}
	sent, _, err := r.sendPlan(ctx, to, out)
	return sent, errors.Join(err, r.trackSent(to, "", sent))
}

// sendPlan sends the directory and the chosen branches, and then the files that the other replica lacks, also those of an
// interrupted push. It returns the branches that got a verdict.
func (r *Replica) sendPlan(ctx context.Context, to Target, out blockPlan) (sent []SentBranch, files int, err error) {
	state, err := r.ledger.DD().Head()
	if err != nil {
		return nil, 0, err
	}
	if len(out.heads) > 0 || !slices.Contains(out.known.Directory, state.Block().ID) {
		what := readable(r.ledger, out.heads...)
		verdicts, err := give(ctx, to, what, out.known)
		if slices.ContainsFunc(verdicts, func(v sync.Verdict) bool { return fault.Is(v.Err, fault.FileIncomplete) }) {
			if err = r.sendBranchFiles(ctx, to, out.heads, out.known.Blocks); err == nil {
				verdicts, err = give(ctx, to, what, out.known)
			}
		}
		sent = out.branches[:min(len(verdicts), len(out.branches))]
		for i := range sent {
			sent[i].Err = verdicts[i].Err
		}
		if err != nil {
			return sent, 0, BlamePeer(ctx, err)
		}
	}
	files, err = r.sendWantedFiles(ctx, to, append(headBlocks(out.heads), out.known.Blocks...))
	if err != nil {
		return sent, files, err
	}

	var arrived []objectstore.Hash
	for i, b := range sent {
		if b.Err == nil {
			arrived = append(arrived, out.heads[i].Block)
		}
	}
	return sent, files, r.checkFilesArrived(ctx, to, arrived, out.known.Blocks)
}

// give is Target.Give. It sends the blocks again if the target has got them at the same time in another way, as it may from its peers.
func give(ctx context.Context, to Target, what sync.Readable, known sync.Request) (verdicts []sync.Verdict, err error) {
	for range maxFetchAttempts {
		verdicts, err = to.Give(ctx, what, known)
		if _, isRefusal := errors.AsType[*sync.Refused](err); !isRefusal || !fault.Is(err, fault.Unreachable) {
			break
		}
	}
	return verdicts, err
}

// hasBranch reports whether a replica that announces head for a branch really has the branch, so that it may
// get newer blocks. Every reader of the directory knows the ids and beginnings of all branches. So head
// must have been made on the branch, unless the branch is public or unregistered.
func (r *Replica) hasBranch(state dd.State, rec branch.Record, head objectstore.Hash) (bool, error) {
	if rec.Scratch { // an earlier release may have sent it
		return false, nil
	}
	if b, err := r.ledger.History().Read(head); err == nil && b.Branch == rec.ID {
		return true, nil
	} else if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		return false, err
	}
	if _, registered, err := state.Branch(rec.ID); err != nil || !registered {
		return err == nil, err
	}
	return ledger.Reads(state, "", rec)
}

func headBlocks(list []sync.Head) []objectstore.Hash {
	return slicesx.Map(list, func(h sync.Head) objectstore.Hash { return h.Block })
}

// sourceOf returns the branch on which the source of a merge was made, with this block as its head. It returns
// zero if one of the known blocks has the source among its ancestors.
func (r *Replica) sourceOf(source objectstore.Hash, known []objectstore.Hash) (h sync.Head, err error) {
	for _, id := range known {
		if has, err := r.ledger.History().IsAncestor(source, id); has || err != nil {
			return h, err
		}
	}
	b, err := r.ledger.History().Read(source)
	if err != nil || b.Ledger != r.ledger.ID() {
		return h, err
	}
	rec, err := r.ledger.BranchByID(b.Branch)
	if err != nil {
		return h, err
	}
	if err := checkSendable(rec); err != nil {
		return h, err
	}
	h = sync.Head{Name: string(rec.Name), Scratch: rec.Scratch, Policy: rec.Policy, Block: source, Begin: rec.From}
	_, h.Descriptor, err = r.ledger.Store().Get(rec.ID)
	return h, err
}
