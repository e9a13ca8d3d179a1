package replicate

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/base/txlock"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
	"github.com/aergo-git/aergo-git/sync"
)

// receiveBranches takes the branches of an answer with their blocks.
func (r *Replica) receiveBranches(ctx context.Context, did *Fetched, next any, from *sync.Reader, o FetchOptions) (err error) {
	in, err := r.newReceiver(ctx, cmp.Or(o.Execute, defaultExecuted), (*ledger.Ledger).Load)
	if err != nil {
		return err
	}
	if o.pusher != "" && membudget.From(ctx) != nil {
		in.memory = membudget.HoldFor(ctx)
		in.audit.Charged = true
		in.batchSize = chargedBatch
	}
	if o.batchSize > 0 {
		in.batchSize = o.batchSize
	}
	in.contract, in.headersOnly, in.folder, in.bundle = o.Contract, o.Headers, o.folder || o.Unpublished, o.bundle
	in.isPassive = o.passive != nil
	in.followsHost, in.pushedTo, in.isPeer = o.FollowHost, o.pushedTo, o.isPeer
	in.audit.NeedsEVM = o.pusher != ""                      // else one Solidity call in a push would hide a forged receipt
	if in.partial, err = r.ledger.Unindexed(); err != nil { // only a shallow clone takes new blocks without their lists
		in.close()
		return err
	}
	in.partial, in.pusher, in.mayNameFile = in.partial || o.partial, o.pusher, o.mayNameFile
	defer func() {
		did.Report = in.audit.Report()
		if closeErr := r.closeReceiver(in, err == nil); err == nil {
			err = closeErr
		}
	}()
	if err := r.chooseTree(in, o); err != nil {
		return err
	}
	in.reportData(from, o.DataProgress)
	var all []sync.Head
	for n := 0; err == nil; n++ {
		h, ok := next.(sync.Head)
		if !ok {
			err = errors.New("it sent a block without a branch")
			break
		}
		if n >= sync.MaxHeads {
			err = errors.New("it has too many branches")
			break
		}
		var is FetchedBranch
		is, next, err = r.receiveBranch(ctx, in, h, from, o)
		if !o.wants(h) || o.admitBranch == nil && fault.Is(is.Refused, fault.BranchDeleted) { // a bundle has all branches, and a server that is behind offers deleted ones
			continue
		}
		did.Branches, all = append(did.Branches, is), append(all, h)
	}
	if err == io.EOF {
		return r.retryRefused(in, did.Branches, all)
	}
	if !fault.IsLocalFailure(err) || ctx.Err() != nil { // save the blocks that are verified already
		if e := in.saveTips(); e != nil {
			return e
		}
		if e := in.db.Save(); e != nil {
			return e
		}
	}
	return BlamePeer(ctx, err)
}

// reportData calls progress, unless it is nil, while bytes arrive and while changed rows are checked.
func (a *receiver) reportData(from *sync.Reader, progress func(received, checked int64)) {
	if progress == nil {
		return
	}
	var received, checked int64
	from.Limit(func(bytes int) error {
		received += int64(bytes)
		progress(received, checked)
		return nil
	})
	a.audit.OnProgress(func(bytes int) {
		checked += int64(bytes)
		progress(received, checked)
	})
}

// retryRefused tries to move the remaining branches again. A branch may have to wait for others, because a
// revocation can name last valid blocks on other branches.
func (r *Replica) retryRefused(in *receiver, branches []FetchedBranch, heads []sync.Head) error {
	for i := range branches {
		is := &branches[i]
		if is.Refused == nil || is.notAdmitted {
			continue
		}
		if here, err := in.hasHistory(heads[i].Block); err != nil {
			return err
		} else if !here {
			continue
		}
		in.target, in.tips = objectstore.Sum(objectstore.KindBranch, heads[i].Descriptor), []objectstore.Hash{heads[i].Block}
		if err := r.tryMoveHead(in, heads[i], is); err != nil {
			return err
		}
		if err := r.saveBranch(in, is); err != nil {
			return err
		}
	}
	return nil
}

// receiveBranch takes the blocks after a head, and moves the branch. next is the message after them.
func (r *Replica) receiveBranch(ctx context.Context, in *receiver, h sync.Head, from *sync.Reader, o FetchOptions) (is FetchedBranch, next any, err error) {
	is.Name, is.remoteName, is.remoteHead = printable(h.Name), printable(h.Name), h.Block
	is.id, is.descriptor = objectstore.Sum(objectstore.KindBranch, h.Descriptor), string(h.Descriptor)
	deleted, err := in.deletedHere(is.id, h, o)
	if err != nil {
		return is, nil, err
	}
	in.target, in.tips = is.id, nil
	var bad error // error of a block; later blocks cannot be taken then
	old := false  // the other replica does not know the present producer yet
	if o.admitBranch != nil {
		if bad = o.admitBranch(h); bad != nil && fault.Of(bad) == nil {
			return is, nil, bad
		}
	}
	is.notAdmitted = bad != nil
	for {
		if next, err = from.Next(); err != nil && err != io.EOF {
			return is, nil, err
		}
		b, ok := next.(sync.Block)
		if !ok {
			break
		}
		if bad == nil && !old {
			if old, err = in.fromOldEpoch(b); err != nil {
				return is, nil, err
			}
		}
		if bad != nil || old {
			if err := in.skip(b, from); err != nil {
				return is, nil, err
			}
			continue
		}
		isKnown, e := r.ledger.History().Whole(b.Is.ID) // a bundle also has the blocks that its reader has
		if e != nil {
			return is, nil, e
		}
		if e := in.receiveBlock(b, from); e != nil {
			var lie *sync.Lie
			if fault.IsLocalFailure(e) || fault.Local(e) || errors.As(e, &lie) || fault.Is(e, fault.Unreachable) || fault.Is(e, fault.TooManyRequests) {
				return is, nil, e
			}
			bad = e
			if where := "block " + b.Is.ID.Short(); !strings.HasPrefix(e.Error(), where) {
				bad = fmt.Errorf("%s: %w", where, e)
			}
			if err := in.skip(b, from); err != nil {
				return is, nil, err
			}
			continue
		}
		if b.Part == sync.Whole {
			is.Blocks++
			if isKnown && !o.Unshallow && !o.cloning {
				is.Known++
			}
		}
		if o.Progress != nil {
			o.Progress(is.Name, is.Blocks, int(h.Blocks))
		}
	}
	if is.Refused = bad; is.notAdmitted { // nothing was taken
		return is, next, err
	}
	if o.isPeer && is.Blocks == 0 && bad == nil {
		isSame, e := in.noteSameHead(h, &is)
		if e != nil || isSame {
			return is, next, cmp.Or(e, err)
		}
	}
	if old {
		if e := in.reportUnmoved(&is); e != nil {
			return is, nil, e
		}
	} else if bad == nil && o.wants(h) && !deleted { // the blocks of other branches are kept, because later heads may descend from them
		endStep, e := r.pauseFor(ctx, is.id, h.Block)
		if e != nil {
			return is, nil, e
		}
		defer endStep()
		if e := r.tryMoveHead(in, h, &is); e != nil {
			return is, nil, e
		}
	}
	if e := r.saveBranch(in, &is); e != nil {
		return is, nil, e
	}
	return is, next, err // perhaps io.EOF
}

// noteSameHead completes the result for a branch whose head and head statement are stored already. Peers fetch after each change, and
// would otherwise verify all their branches each time.
func (in *receiver) noteSameHead(h sync.Head, is *FetchedBranch) (isSame bool, err error) {
	head, err := branch.Head(in.db, is.id)
	if err != nil || head != h.Block || len(h.Statement) == 0 || len(h.GitTag) > 0 {
		return false, err
	}
	stored, _, err := in.ledger.DD().LatestStatement(is.id)
	if errors.Is(err, objectstore.ErrNotFound) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	data, err := stored.Encode()
	if err != nil || !bytes.Equal(data, h.Statement) {
		return false, err
	}
	rec, err := in.ledger.BranchByID(is.id)
	is.Name, is.Before, is.Head, is.Number = string(rec.Name), head, head, stored.Number
	return true, err
}

// pauseFor pauses the writers of a branch, if a task has fetched a head that the branch lacks.
func (r *Replica) pauseFor(ctx context.Context, id branch.ID, fetched objectstore.Hash) (endStep func(), err error) {
	nothing := func() {}
	if txlock.TaskOf(ctx) == nil {
		return nothing, nil
	}
	head, err := branch.Head(r.ledger.Store(), id)
	if errors.Is(err, objectstore.ErrNotFound) || err == nil && head.IsZero() {
		return nothing, nil
	}
	if err != nil {
		return nil, err
	}
	isKnown, err := ledger.Before(r.ledger.History(), fetched, head)
	if err != nil || isKnown {
		return nothing, err
	}
	return r.locks.Pause(ctx, id)
}

// tryMoveHead moves a branch, or sets is.Refused to the reason why it cannot move. It returns only local errors.
func (r *Replica) tryMoveHead(in *receiver, h sync.Head, is *FetchedBranch) error {
	is.Refused = nil
	back := in.db.Mark()
	var e error
	if h.Delete && in.pusher != "" {
		e = in.deletePushed(is.id, h)
	} else if e = r.moveHead(in, h, is); e == nil && is.Refused == nil {
		return in.receiveGitTag(h)
	}
	if e == nil {
		return nil
	}

	// A canceled fetch saves its verified blocks. It must not save a head statement without the head, because the branch would count as outdated.
	if err := back(); err != nil {
		return errors.Join(e, err)
	}
	if fault.IsLocalFailure(e) {
		return e
	}
	is.Refused = e
	return in.adviseOnTwoHistories(is, h)
}

// saveBranch saves the received blocks and the head of a branch.
func (r *Replica) saveBranch(in *receiver, is *FetchedBranch) error {
	if is.Refused != nil && fault.Of(is.Refused) == nil {
		is.Refused = fault.New(fault.VerificationFailed, "Fetch from another replica. If every replica gives this error, ask the branch's producer.", "%w", is.Refused)
	}
	if err := in.adviseOnTwoDirectories(is); err != nil {
		return err
	}
	if err := in.adviseOnRevoked(is); err != nil {
		return err
	}
	if is.Refused == nil {
		in.tips = nil
	}
	if err := in.saveTips(); err != nil {
		return err
	}
	if err := in.ledger.States().Close(); err != nil { // store the state of the new head if the last stored state is far away
		return err
	}
	if in.pusher != "" {
		defer r.pipeline.ReleaseDeleted() // see deletePushed
	}
	defer r.changed.Send()         // also for requests of blocks that a branch has left
	defer r.pipeline.Exclusive()() // no block is made while heads move
	return in.db.Save()
}

// moveHead moves a branch to a head whose blocks have all arrived. It writes to the unsaved store.
func (r *Replica) moveHead(in *receiver, h sync.Head, is *FetchedBranch) error {
	l := in.ledger
	if here, err := in.hasHistory(h.Block); err != nil || !here {
		return errors.Join(err, fmt.Errorf("it did not send the head %s of the branch", h.Block.Short()))
	}
	rec, err := r.recordOf(in, h)
	if err == nil && h.Rename && in.pusher != "" {
		rec, err = in.renamePushed(rec, h)
	}
	if err != nil {
		return err
	}
	is.Name, is.New = string(rec.Name), rec.From.IsZero()
	if is.Before, err = branch.Head(in.db, rec.ID); err != nil {
		return err
	}
	is.Head = is.Before
	given, news, err := in.compareHeads(rec, is.Before, h)
	if err != nil || !news {
		return err
	}
	if err := in.checkHeadBelongs(rec, h); err != nil {
		return err
	}
	if err := in.checkRowsKept(rec, is.Before, h.Block); err != nil {
		return err
	}
	isOvertaken, err := in.isOvertakenStatement(rec, h)
	if err != nil {
		return err
	}
	begin := h.Begin
	if len(h.Statement) > 0 && !isOvertaken {
		st, contested, err := r.receiveStatement(in, rec, h)
		if err != nil || contested != nil {
			is.Refused = contested // the evidence is kept
			return err
		}
		begin = st.Begin
	}
	if rec.From, err = r.branchStart(l, rec, begin, h.Block); err != nil {
		return err
	}
	since := is.Before
	if len(given) > 0 {
		since = given[len(given)-1].Parents[0]
	}
	b, err := l.History().Read(h.Block)
	if err != nil {
		return err
	}
	if err := in.storeCertificate(rec.ID, is.Before, b, h.Certificate); err != nil {
		return err
	}
	if refusal := in.audit.Head(rec, since, h.Block); refusal != nil {
		return r.unlessOutdated(rec.ID, h.Block, refusal)
	}
	was := is.Before
	if err := in.db.Update(func(batch objectstore.Batch) error {
		if !is.New {
			return branch.SetFrom(batch, in.db, rec.Name, rec.From)
		}
		rec.Created, was = b.Time, rec.From
		return errors.Join(marks.SetMayBeStale(batch, in.db, rec.ID), branch.Create(batch, in.db, rec))
	}); err != nil {
		return err
	}
	is.Head, is.Number = b.ID, uint64(b.Number)
	if was == b.ID {
		return nil
	}
	if err := in.db.Update(func(batch objectstore.Batch) error { return branch.Advance(batch, rec.ID, was, b.ID) }); err != nil || is.New {
		return err
	}
	if len(given) > 0 {
		if is.Left, err = in.requeueDropped(rec.ID, given); err != nil {
			return err
		}
	}
	return in.releaseState(was)
}

// unlessOutdated returns the refusal of a fetched head, or nil if the link to a peer has meanwhile brought the statement of a later block.
// That link moves the branch.
func (r *Replica) unlessOutdated(id branch.ID, head objectstore.Hash, refusal error) error {
	if !fault.Is(refusal, fault.HeadMovedExternally) || !r.naming.hasPeers.Load() {
		return refusal
	}
	latest, _, err := r.ledger.DD().LatestStatement(id)
	if errors.Is(err, objectstore.ErrNotFound) || err == nil && latest.Block == head {
		return refusal
	}
	if err != nil {
		return err
	}
	isOutdated, err := ledger.Before(r.ledger.History(), head, latest.Block)
	if err != nil || isOutdated {
		return err
	}
	return refusal
}

// storeCertificate stores the certificate of a fetched head. If the head is the same as before, a valid certificate stays. A validator
// of this replica may have moved on since then, and the fetched one would not fit its new head.
func (in *receiver) storeCertificate(id branch.ID, before objectstore.Hash, head branch.Block, certificate []byte) error {
	if before == head.ID && head.Together(id) {
		_, problem := validatorset.HeadSigners(in.ledger, head)
		if problem == nil {
			return nil
		}
	}
	return in.db.Update(func(batch objectstore.Batch) error {
		return validatorset.SetCertificate(in.ledger, batch, id, certificate)
	})
}

// receiveStatement takes the head statement of a branch. contested is an error if the producer published
// another block with the same number before. Then both statements are stored as evidence.
func (r *Replica) receiveStatement(in *receiver, rec branch.Record, h sync.Head) (st dd.Statement, contested, err error) {
	l := in.ledger
	if st, err = dd.DecodeStatement(h.Statement); err != nil {
		return st, nil, err
	}
	if st.Branch != rec.ID || st.Block != h.Block {
		return st, nil, errors.New("the head statement belongs to another branch or block")
	}
	state, err := l.DD().Head()
	if err != nil {
		return st, nil, err
	}
	if err := state.CheckRevoked(st.Producer, h.Seal, rec.ID, l.Within(st.Block)); err != nil {
		return st, nil, err
	}
	var evidence *dd.Evidence
	err = in.db.Update(func(batch objectstore.Batch) (err error) {
		evidence, err = l.DD().TakeStatement(batch, st, h.Seal, l.Now().UnixMilli(), dd.Question{Name: string(rec.Name), Creator: rec.Creator, Salt: rec.Salt})
		return err
	})
	if err == nil && evidence != nil {
		contested = l.DD().CheckContested(state, rec.ID)
	}
	return st, contested, err
}

// branchStart returns the block at which the first-parent history of a branch begins. The block that the source names
// must be in the first-parent history.
func (r *Replica) branchStart(l *ledger.Ledger, rec branch.Record, begin, head objectstore.Hash) (objectstore.Hash, error) {
	if rec.Name == branch.Main && len(l.Parts()) > 1 {
		return l.Parts()[1].Newest, nil
	}
	if begin.IsZero() && !rec.From.IsZero() {
		return rec.From, nil
	}
	if rec.Name == branch.Main || begin.IsZero() {
		return l.History().AtNumber(head, 0)
	}
	on, err := ledger.OnLine(l.History(), begin, head)
	if err == nil && !on {
		err = fmt.Errorf("it says that the branch begins at block %s, which is not in the first-parent history of the branch", begin.Short())
	}
	return begin, err
}

// checkHeadBelongs checks that a block can be the head of a branch: the block was made on the branch, or is its published head,
// or is the beginning of a registered branch. Otherwise a source could offer any branch of the same producer in its place.
//
// A local folder cannot publish. Its heads get the checks that opening it applies, but they never move a branch whose blocks
// are made in this replica.
func (in *receiver) checkHeadBelongs(rec branch.Record, h sync.Head) error {
	b, err := in.ledger.History().Read(h.Block)
	if err != nil || b.Branch == rec.ID || len(h.Statement) > 0 {
		return err
	}
	if in.folder {
		if replica, err := marks.MayBeStale(in.db, rec.ID); err != nil || replica || rec.From.IsZero() {
			return err
		}
		if head, err := branch.Head(in.db, rec.ID); err != nil || head == h.Block {
			return err
		}
	}
	if _, registered, err := in.ledger.DD().Branch(rec.ID); err != nil || (registered || rec.Creator == in.pusher) && h.Begin == h.Block && rec.Name != branch.Main {
		return err
	}
	next := "Ask the branch's producer to push or serve the branch, which publishes its head."
	if in.bundle {
		next += "\nIf this is your own backup, made without a key, add --unpublished."
	}
	return fault.New(fault.HeadMovedExternally, next, "block %s was made on another branch, and nobody has published it as the head of %s, so this replica cannot accept it as the head", h.Block.Short(), rec.Name)
}

// recordOf returns the record of a branch. For a branch that is new in this replica, From is zero, and
// the name is free.
func (r *Replica) recordOf(in *receiver, h sync.Head) (branch.Record, error) {
	d, err := branch.DecodeDescriptor(h.Descriptor)
	if err == nil && d.Ledger != r.ledger.ID() {
		err = fmt.Errorf("the branch belongs to ledger %s", d.Ledger.Short())
	}
	if err != nil {
		return branch.Record{}, err
	}
	id := objectstore.Sum(objectstore.KindBranch, h.Descriptor)
	records, err := branch.Branches(in.db)
	if err != nil {
		return branch.Record{}, err
	}
	if i := slices.IndexFunc(records, func(rec branch.Record) bool { return rec.ID == id }); i >= 0 {
		return records[i], nil
	}
	known, registered, err := in.ledger.DD().Branch(id)
	if err != nil {
		return branch.Record{}, err
	}
	rec := branch.Record{ID: id, Name: branch.Name(h.Name), Creator: d.Creator, Salt: d.Salt, Scratch: h.Scratch, Policy: h.Policy}
	if registered {
		rec.Name = branch.Name(known.Name)
	}
	if _, err := branch.ParseName(string(rec.Name)); err != nil {
		return rec, err
	}
	if rec.Name, err = in.nameFor(rec, h, registered); err != nil {
		return rec, err
	}
	return rec, in.db.Update(func(batch objectstore.Batch) error {
		_, err := batch.Put(objectstore.KindBranch, h.Descriptor)
		return err
	})
}

// printable replaces control characters in a name from another program.
func printable(s string) string {
	if _, err := branch.ParseName(s); err != nil {
		return "?"
	}
	return s
}
