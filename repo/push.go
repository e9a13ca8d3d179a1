package repo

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
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// Target is a copy of the ledger to which requests and blocks can be pushed: a *sync.Client.
type Target interface {
	Source
	// Push sends requests in their stored form, and calls fn with the verdict for each.
	Push(ctx context.Context, requests [][]byte, fn func(sync.Verdict) error) error
	// Give sends branches, and returns the verdict for each.
	Give(ctx context.Context, what sync.Readable, known sync.Request) ([]sync.Verdict, error)
}

// Pushed is the result of a push.
type Pushed struct {
	Sent    []SentBranch
	Answers []Answer // to the requests
	Rights  bool     // newer directory blocks were sent: names, roles, tags
	Fetched          // new blocks of the other copy

	SentFiles int // files of which bytes were sent, not counting those of requests
	// Unsent has the branches that have newer blocks here, but another producer. Push sends them if they are named.
	Unsent []string
}

// SentBranch is a branch whose blocks were sent, or had to be.
type SentBranch struct {
	Name string
	Head objectstore.Hash
	Err  error // why the other copy does not have the head, or nil

	Blocks   int    // number of blocks that the other copy lacked
	StoredAs string // name of the branch in the other copy, which differs if Name was taken there; empty if it is unknown

	id branch.ID
}

// Push sends the missing parts to another copy: new blocks of the branches that key produces,
// the named branches, and then the stored requests that have all signatures, in order. A
// request for a merge also sends the source of the merge. Push fetches before and after.
//
// Push deletes a request here when a block with the request has arrived, or when the other copy did
// not admit it. Other requests stay and can be pushed again, because no request runs twice. If the
// connection breaks, Push returns the error and the results so far. Pushed.Err returns the errors of single branches and requests.
func (r *Repository) Push(ctx context.Context, key crypto.Signer, to Target, branches []string, o FetchOptions) (did Pushed, err error) {
	o.compare = true
	if did.Fetched, err = r.Fetch(ctx, to, o); fault.Is(err, fault.PermissionDenied) {
		return r.settle(ctx, key, to, branches, err)
	} else if err != nil {
		return did, err
	}
	ready, err := r.readyToPush(key) // includes the calls of blocks that the fetch has just dropped
	if err != nil {
		return did, err
	}
	out, err := r.outgoing(key, key, branches, ready, did.Fetched)
	if err != nil {
		return did, err
	}
	did.Sent, did.SentFiles, err = r.give(ctx, to, out)
	if err == nil {
		err = r.learnNames(ctx, to, did.Sent)
	}
	if did.Sent, did.Unsent = append(did.Sent, out.rejected...), out.unsent; err != nil {
		return did, err
	}
	state, err := r.ledger.DD().Head()
	if err != nil {
		return did, err
	}
	did.Rights = did.directory != state.Block().ID
	o.compare = false
	return did, r.deliver(ctx, to, ready, o, &did, func(b objectstore.Batch, a Answer) error {
		if MeaningChanged(a.Err) { // it stays until its sender has decided what to do with it
			return nil
		}
		return request.Drop(r.ledger, b, a.Summary.Transaction)
	})
}

// learnNames asks the other copy under which names it has stored the branches that are new there.
func (r *Repository) learnNames(ctx context.Context, to Target, sent []SentBranch) error {
	if !slices.ContainsFunc(sent, func(b SentBranch) bool { return b.Err == nil && b.StoredAs == "" }) {
		return nil
	}
	has, err := r.survey(ctx, to)
	names := map[branch.ID]string{}
	for _, b := range has.Branches {
		names[b.id] = b.offered
	}
	for i, b := range sent {
		sent[i].StoredAs = cmp.Or(names[b.id], b.StoredAs)
	}
	return err
}

// readyToPush is toPush for all stored requests.
func (r *Repository) readyToPush(key crypto.Signer) ([]request.Status, error) {
	kept, err := request.Kept(r.ledger)
	if err != nil {
		return nil, err
	}
	return r.toPush(key, kept)
}

// toPush returns the stored requests that have all signatures and that another producer must run.
func (r *Repository) toPush(key crypto.Signer, kept []request.Status) (ready []request.Status, err error) {
	own, err := r.runsHere(key)
	for _, st := range kept {
		if !own[st.ID] && (st.Ready || st.Ran()) { // a request that has run is pushed to get its answer
			ready = append(ready, st)
		}
	}
	return ready, err
}

// deliver sends requests, fetches the results, and adds the answers to did. It calls refused for each request that was
// not admitted.
func (r *Repository) deliver(ctx context.Context, to Target, ready []request.Status, o FetchOptions, did *Pushed, refused func(objectstore.Batch, Answer) error) error {
	if len(ready) == 0 {
		return nil
	}
	list := make([][]byte, len(ready))
	for i, st := range ready {
		var err error
		if list[i], err = st.Request.Bytes(); err != nil {
			return err
		}
	}
	if err := r.giveFiles(ctx, to, ready); err != nil {
		return err
	}
	var verdicts []sync.Verdict
	cut := to.Push(ctx, list, func(v sync.Verdict) error {
		verdicts = append(verdicts, v)
		return nil
	})
	if len(verdicts) == 0 {
		return blame(ctx, cut)
	}
	more, err := r.Fetch(ctx, to, o)
	if did.and(more); err != nil {
		return errors.Join(cut, err)
	}
	var judged []Answer
	effects := effects{l: r.ledger}
	defer effects.close()
	for i, v := range verdicts {
		a, done, err := r.believe(ready[i], v, &effects)
		if err != nil {
			return err
		}
		a.refusal = v.Refusal
		if did.Answers = append(did.Answers, a); done {
			judged = append(judged, a)
		}
	}
	err = r.pipeline.Update(func(b objectstore.Batch) error {
		for i, v := range verdicts {
			if v.Word != sync.Waiting {
				continue
			}
			if err := request.NoteSent(r.ledger, b, ready[i].ID); err != nil {
				return err
			}
		}
		for _, a := range judged {
			var err error
			if a.Err != nil && a.Block.IsZero() {
				err = refused(b, a)
			} else {
				err = request.Drop(r.ledger, b, a.Summary.Transaction)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
	if err == nil && cut != nil {
		err = blame(ctx, cut)
	}
	return err
}

// settle sends the owner's whole ledger to a host that denied the fetch. The host accepts it if the
// owner has an empty place there.
func (r *Repository) settle(ctx context.Context, key crypto.Signer, to Target, named []string, denied error) (did Pushed, err error) {
	names, err := r.wholeLedger(key, named, denied)
	if err != nil {
		return did, err
	}
	out, err := r.outgoing(key, key, names, nil, Fetched{})
	if err != nil {
		return did, err
	}
	if did.Sent, did.SentFiles, err = r.give(ctx, to, out); fault.Is(err, fault.PermissionDenied) && len(did.Sent) == 0 {
		return did, denied
	}
	return did, err
}

// runsHere returns the requests that the key can run here, so that nobody else has to.
func (r *Repository) runsHere(key crypto.Signer) (map[objectstore.Hash]bool, error) {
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
		if old, err := isCopied(r.ledger.Store(), of); err != nil {
			return nil, err
		} else if !old {
			own[st.ID] = true
		}
	}
	return own, err
}

// send sends the blocks that the other copy does not have. It must follow a fetch from this copy.
func (r *Repository) send(ctx context.Context, key crypto.Signer, to Target, named []string, ready []request.Status, has Fetched) ([]SentBranch, error) {
	out, err := r.outgoing(key, key, named, ready, has)
	if err != nil {
		return nil, err
	}
	sent, _, err := r.give(ctx, to, out)
	return sent, err
}

// give sends the directory and the chosen branches, and then the files that the other copy lacks, also those of an
// interrupted push. It returns the branches that got a verdict.
func (r *Repository) give(ctx context.Context, to Target, out outgoing) (sent []SentBranch, files int, err error) {
	state, err := r.ledger.DD().Head()
	if err != nil {
		return nil, 0, err
	}
	if len(out.heads) > 0 || !slices.Contains(out.known.Directory, state.Block().ID) {
		what := readable(r.ledger, out.heads...)
		verdicts, err := to.Give(ctx, what, out.known)
		if slices.ContainsFunc(verdicts, func(v sync.Verdict) bool { return fault.Is(v.Err, fault.FileIncomplete) }) {
			if err = r.giveNamed(ctx, to, out.heads, out.known.Blocks); err == nil {
				verdicts, err = to.Give(ctx, what, out.known)
			}
		}
		sent = out.branches[:min(len(verdicts), len(out.branches))]
		for i := range sent {
			sent[i].Err = verdicts[i].Err
		}
		if err != nil {
			return sent, 0, blame(ctx, err)
		}
	}
	files, err = r.giveWanted(ctx, to, append(heads(out.heads), out.known.Blocks...))
	return sent, files, err
}

// hasBranch tells whether a copy that announces head for a branch really has the branch, so that it may
// get newer blocks. Every reader of the directory knows the ids and beginnings of all branches. So head
// must have been made on the branch, unless the branch is public or unregistered.
func (r *Repository) hasBranch(state dd.State, rec branch.Record, head objectstore.Hash) (bool, error) {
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

func heads(list []sync.Head) []objectstore.Hash {
	return slicesx.Map(list, func(h sync.Head) objectstore.Hash { return h.Block })
}

// sourceOf returns the branch on which the source of a merge was made, with this block as its head. It returns
// zero if one of the known blocks has the source among its ancestors.
func (r *Repository) sourceOf(source objectstore.Hash, known []objectstore.Hash) (h sync.Head, err error) {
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
	h = sync.Head{Name: string(rec.Name), Scratch: rec.Scratch, Policy: rec.Policy, Block: source, Begin: rec.From}
	_, h.Descriptor, err = r.ledger.Store().Get(rec.ID)
	return h, err
}

// and adds the result of a later fetch.
func (f *Fetched) and(more Fetched) {
	if before := f.Directory.Before; !more.Directory.Block.IsZero() {
		f.Directory = more.Directory
		f.Directory.Before = before
	}
	for _, b := range more.Branches {
		i := slices.IndexFunc(f.Branches, func(was FetchedBranch) bool { return was.Name == b.Name })
		if i < 0 {
			f.Branches = append(f.Branches, b)
			continue
		}
		b.Before, b.New, b.Blocks = f.Branches[i].Before, f.Branches[i].New, f.Branches[i].Blocks+b.Blocks
		b.Left = cmp.Or(b.Left, f.Branches[i].Left)
		f.Branches[i] = b
	}
	f.Blocks += more.Blocks
	f.Transactions += more.Transactions
	f.Executed += more.Executed
	f.WithoutEVM += more.WithoutEVM
	f.WithoutGas += more.WithoutGas
	f.Unexecuted += more.Unexecuted
}

// believe returns the answer to a pushed request. If the server says that the request ran, this copy must have
// the block with the request, or its header if the copy is shallow. done is false if the request stays stored.
func (r *Repository) believe(st request.Status, v sync.Verdict, e *effects) (a Answer, done bool, err error) {
	if a, done, err = answered(r.ledger, st.Request, e.of); done || err != nil {
		return a, done, err
	}
	onlyHeader, err := r.ledger.History().Shallow(v.Block)
	if err != nil {
		return a, false, err
	}
	a = Answer{Summary: ledger.CallSummary{Transaction: st.ID, Account: st.Account, Text: st.Text(r.ledger.Called)}, Operation: st.Change}
	switch {
	case v.Word == sync.Waiting:
		a.Waiting = true
	case v.Word == sync.NotAdmitted:
		a.Err, done = v.Err, true
	case st.Request.Kind == request.Transaction && onlyHeader: // a shallow copy has to trust the server's verdict
		a.Result = Result{Transaction: st.ID, Block: v.Block, Branch: st.Branch, Receipt: sqlcontract.Receipt{Status: sqlcontract.StatusOK}}
		a.Err, done = v.Err, true
	case st.Request.Kind == request.Transaction || st.Request.Kind == request.Change:
		a.Err = fault.New(fault.BlockWithheld, "Fetch again: aergo fetch. The request is stored until the block arrives.", "the server says that block %s has the request, but this copy did not get that block", v.Block.Short())
	default: // a merge or an approval, whose verdict names no block
		done = true
		if a.Receipt.Status = sqlcontract.StatusOK; st.Request.Kind == request.Approval {
			state, err := r.ledger.DD().Head()
			if err != nil {
				return a, false, err
			}
			given, err := request.DescribeApproval(state, st.Approval())
			if err != nil {
				return a, false, err
			}
			a.Approval = &given
		}
	}
	return a, done, nil
}

// effects reads the changes of transactions. Transactions of the same block share the work.
type effects struct {
	l       *ledger.Ledger
	block   objectstore.Hash
	tree    *sqlcontract.Tree
	groups  map[int][]sqlcontract.RowChange
	layouts ledger.Layouts
}

func (e *effects) of(f ledger.Found) (rows []ledger.RowDiff, err error) {
	if f.Block.ID != e.block {
		e.close()
		if e.groups, err = e.l.RecentChanges(f.Block); err != nil {
			return nil, err
		}
		if e.tree, err = e.l.TreeOf(f.Block.State); err != nil {
			return nil, err
		}
		if e.layouts, err = ledger.LayoutsOf(e.tree, e.groups); err != nil {
			return nil, err
		}
		e.block = f.Block.ID
	}
	return e.layouts.RowDiffs(f.At.Position, e.groups[f.At.Position])
}

func (e *effects) close() {
	if e.tree != nil {
		_ = e.tree.Close() // it was only read
		e.tree = nil
	}
}
