package repo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

// Source is an untrusted source from which a ledger is fetched: a *sync.Client, or the result of
// OpenFolder or OpenBundle.
type Source interface {
	Fetch(ctx context.Context, q sync.Request) (sync.Answer, error)
	Close()
}

// FetchOptions say what to fetch.
type FetchOptions struct {
	Branches []string // names, or patterns such as eu/*; empty means all branches of the source
	// Execute is the largest number of transactions that are executed again; heavy transactions count as several.
	// For the rest, Fetch verifies signatures and rights, and that the changes lead to the state of the block. So it does
	// for a block whose EVM module is not installed (Fetched.WithoutEVM). With math.MaxInt, it fails at such a block (AG0930).
	Execute  int
	Progress func(branch string, done, total int) // blocks of a branch

	// Depth is the number of newest blocks of each branch that are fetched with their transactions. For
	// older blocks, Fetch gets the headers and one state. 0 means all blocks, StateOnly none.
	Depth     int
	Contract  string // with StateOnly: only the rows of this contract
	Headers   bool   // only headers, and no state
	Unshallow bool   // also the transactions that an earlier Fetch left out

	// NoFiles leaves out the bytes of files, also in later fetches. AllFiles ends that and fetches the missing bytes.
	NoFiles, AllFiles bool
	FileProgress      func(bytes int) // called with the size of each received part

	batch   int                                        // number of bytes that are saved together; 0 means arrivedBatch
	may     func(h sync.Head) error                    // decides whether a branch is fetched; nil means all branches
	by      objectstore.Account                        // the pushing account; its own new branches may be empty
	names   func(branch.Block, objectstore.Hash) error // decides whether a block may name a file; nil means yes
	compare bool                                       // find out whether the source has the newest directory block, see Fetched.directory
	partial bool                                       // accept blocks without their lists
	folder  bool                                       // the source is a local folder, see arriving.folder
}

// Fetched is the result of a fetch.
type Fetched struct {
	Directory Taken
	Branches  []FetchedBranch
	audit.Report

	// Requests is the number of requests that waited in the other copy for this producer. They are stored
	// here now, and Run runs them.
	Requests int

	Files, NoFiles int // files whose bytes came, and files whose bytes are not here

	// Stale is nil, or says that the source is a folder that may lack blocks of its store. What was fetched is valid.
	Stale error

	directory objectstore.Hash // a directory block of this copy that the source has; set only with FetchOptions.compare
}

// FetchedBranch is a branch of the source.
type FetchedBranch struct {
	Name   string
	New    bool
	Before objectstore.Hash // head, zero if the branch is new
	Head   objectstore.Hash // head now
	Number uint64           // of Head
	Blocks int              // number of received blocks
	// Refused says why the head did not move, or is nil. Other branches are not affected.
	Refused error

	// Left describes the blocks that the branch dropped because another producer took over, or is nil.
	Left *Left

	id      branch.ID
	shown   objectstore.Hash // head in the other copy
	barred  bool             // FetchOptions.may has refused the branch
	offered string           // name in the other copy
}

// Fetch takes the new parts of another copy of this ledger: directory, blocks and heads. It
// verifies everything before it stores it. A branch only moves forward. After an error, verified
// blocks stay stored, and the next Fetch continues there. A branch that is refused does not stop the others, and
// Fetched.Err returns its error.
func (r *Repository) Fetch(ctx context.Context, from Source, o FetchOptions) (did Fetched, err error) {
	defer r.eraseAfter(&err)
	o.folder = isFolder(from)
	q, err := r.asking(o)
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
	err = r.receive(ctx, answer.Reader, &did, o, r.ledger.ID(), func(list []chain) error {
		if len(list[0].blocks)+len(list[0].other) == 0 {
			return nil
		}
		defer r.pipeline.Exclusive()()
		_, err := r.takeChains(&did.Directory, list[0].blocks, list[0].other, r.ledger.Now().UnixMilli())
		return err
	})
	return did, r.fetchFiles(ctx, from, o, &did, errors.Join(err, r.leaveFetched(ctx, &did, o)))
}

// receive reads an answer. take receives the directories. The first one must belong to the given
// ledger, or to any ledger if it is zero.
func (r *Repository) receive(ctx context.Context, from *sync.Reader, did *Fetched, o FetchOptions, ledger objectstore.Hash, take func([]chain) error) error {
	list, next, err := chains(from)
	if err != nil && err != io.EOF {
		return blame(ctx, err)
	}
	if len(list) == 0 {
		return blame(ctx, errors.New("there is no ledger in it"))
	}
	if got := list[0].ledger; !ledger.IsZero() && got != ledger {
		return fault.New(fault.VerificationFailed, "Compare the ledger id with one that you got in another way.", "this copy is of ledger %s, not %s", got, ledger)
	}
	if err := take(list); err != nil {
		return blame(ctx, err)
	}
	var e error
	did.directory, e = r.brings(list[0])
	from.Kept = 0
	if e == nil && err != io.EOF {
		e = r.heads(ctx, did, next, from, o)
	}
	if e == nil && o.may == nil { // in a push, requests are sent separately from blocks
		e = r.keepFor(from, did)
	}
	if e != nil {
		return e
	}
	if err := r.compare(from, did); err != nil {
		return err
	}
	return checkNamed(o.Branches, slicesx.Map(did.Branches, func(b FetchedBranch) string { return b.offered }))
}

// keepFor stores the requests that waited in the other copy for this producer.
func (r *Repository) keepFor(from *sync.Reader, did *Fetched) error {
	var list []request.Request
	for _, data := range from.Requests {
		if q, err := request.Parse(data); err == nil { // an invalid request is no reason to refuse the blocks
			list = append(list, q)
		}
	}
	refused, err := r.keepOthers(list)
	for _, why := range refused {
		if why == nil {
			did.Requests++
		}
	}
	return err
}

// asking returns the request for everything that this copy does not have.
func (r *Repository) asking(o FetchOptions) (q sync.Request, err error) {
	q = sync.Request{Ledger: r.ledger.ID(), Branches: o.Branches}
	if q.Shallow, err = r.shallow(o); err != nil {
		return q, err
	}
	mayBeOld, err := isCopied(r.ledger.Store(), r.ledger.ID())
	if err != nil {
		return q, err
	}
	mayBeOld = mayBeOld || o.compare
	n := 0
	for b, err := range r.ledger.DD().Log() {
		if err != nil {
			return q, err
		}
		if n == 0 && mayBeOld { // leave the newest block out, so that the answer shows whether the other copy has it
			n++
			continue
		}
		if n&(n-1) == 0 { // the newest, then 1, 2, 4… back
			q.Directory = append(q.Directory, b.ID)
		}
		if n++; n > 64 {
			break
		}
	}
	if err := r.ledger.Store().Refs(refArrived, func(_ string, ids []byte) error {
		for ; len(ids) >= objectstore.HashSize && len(q.Blocks) < sync.MaxKnown/2; ids = ids[objectstore.HashSize:] {
			id := objectstore.Hash(ids[:objectstore.HashSize])
			if shallow, err := r.ledger.History().Shallow(id); err != nil {
				return err
			} else if !shallow || q.Shallow != nil { // otherwise this copy wants the lists of the block
				q.Blocks = append(q.Blocks, id)
			}
		}
		return nil
	}); err != nil {
		return q, err
	}
	records, err := branch.Branches(r.ledger.Store())
	if err != nil {
		return q, err
	}
	slices.SortStableFunc(records, func(a, b branch.Record) int {
		return ledger.Rank(b.Name == branch.Main) - ledger.Rank(a.Name == branch.Main) // main first: the others share its blocks
	})
	heads := make([]branch.Block, len(records))
	for i, rec := range records {
		if heads[i], err = r.ledger.History().ReadHead(r.ledger.Store(), rec.ID); err != nil {
			return q, err
		}
		q.Blocks = append(q.Blocks, heads[i].ID)
	}
	older := 0 // count of ancestors named, in case the source's heads are older than ours
	for _, head := range heads {
		for back := branch.Number(1); back <= head.Number && older < maxOlder; back += (back + 1) / 2 {
			id, err := r.ledger.History().AtNumber(head.ID, head.Number-back)
			if err != nil {
				return q, err
			}
			if slices.Contains(q.Blocks, id) {
				break // its ancestors are in the list, too
			}
			q.Blocks, older = append(q.Blocks, id), older+1
		}
	}
	q.Blocks = q.Blocks[:min(len(q.Blocks), sync.MaxKnown)]
	if o.Unshallow {
		q.Blocks, err = r.complete(q.Blocks)
	}
	return q, err
}

// blame returns AG0805 if the source sent invalid data. It does not change errors that are not the
// fault of the source.
func blame(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return fault.New(fault.Unreachable, "Try again. Verified blocks are stored already.", "the answer was cut off")
	}
	var refused *sync.Refused
	f := fault.Of(err)
	if fault.IsLocalFailure(err) || fault.Local(err) || errors.As(err, &refused) || f.Class() == fault.ClassNetwork {
		return err
	}
	return fault.New(fault.ProtocolViolation, "Fetch from another copy. Only verified blocks were stored.", "the received data is not valid: %w", err)
}

// heads takes the branches of an answer with their blocks.
func (r *Repository) heads(ctx context.Context, did *Fetched, next any, from *sync.Reader, o FetchOptions) error {
	in, err := r.arriving(ctx, o.Execute, (*ledger.Ledger).Load)
	if err != nil {
		return err
	}
	if o.batch > 0 {
		in.batch = o.batch
	}
	in.contract, in.headers, in.folder = o.Contract, o.Headers, o.folder
	in.audit.NeedsEVM = o.by != ""                        // else one Solidity call in a push would hide a forged receipt
	if in.partial, err = r.ledger.Partial(); err != nil { // a whole copy stays whole
		in.close()
		return err
	}
	in.partial, in.by, in.names = in.partial || o.partial, o.by, o.names
	defer func() {
		did.Report = in.audit.Report()
		in.close()
	}()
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
		is, next, err = r.takeBranch(in, h, from, o)
		if !o.wants(h) || o.may == nil && fault.Is(is.Refused, fault.BranchDeleted) { // a bundle has all branches, and an older server offers deleted ones
			continue
		}
		did.Branches, all = append(did.Branches, is), append(all, h)
	}
	if err == io.EOF {
		return r.again(in, did.Branches, all)
	}
	if !fault.IsLocalFailure(err) || ctx.Err() != nil { // save the blocks that are verified already
		if e := errors.Join(in.note(), in.db.Save()); e != nil {
			return e
		}
	}
	return blame(ctx, err)
}

// again tries to move the remaining branches again. A branch may have to wait for others, because a
// revocation can name last valid blocks on other branches.
func (r *Repository) again(in *arriving, branches []FetchedBranch, heads []sync.Head) error {
	for i := range branches {
		is := &branches[i]
		if is.Refused == nil || is.barred {
			continue
		}
		if here, err := in.whole(heads[i].Block); err != nil {
			return err
		} else if !here {
			continue
		}
		in.toward, in.tips = objectstore.Sum(objectstore.KindBranch, heads[i].Descriptor), []objectstore.Hash{heads[i].Block}
		if err := errors.Join(r.moveOr(in, heads[i], is), r.saveBranch(in, is)); err != nil {
			return err
		}
	}
	return nil
}

// takeBranch takes the blocks after a head, and moves the branch. next is the message after them.
func (r *Repository) takeBranch(in *arriving, h sync.Head, from *sync.Reader, o FetchOptions) (is FetchedBranch, next any, err error) {
	is.Name, is.offered, is.shown = printable(h.Name), printable(h.Name), h.Block
	is.id = objectstore.Sum(objectstore.KindBranch, h.Descriptor)
	in.toward, in.tips = is.id, nil
	var bad error // error of a block; later blocks cannot be taken then
	old := false  // the other copy does not know the present producer yet
	if o.may != nil {
		if bad = o.may(h); bad != nil && fault.Of(bad) == nil {
			return is, nil, bad
		}
	}
	is.barred = bad != nil
	for {
		if next, err = from.Next(); err != nil && err != io.EOF {
			return is, nil, err
		}
		b, ok := next.(sync.Block)
		if !ok {
			break
		}
		if bad == nil && !old {
			if old, err = in.outdated(b); err != nil {
				return is, nil, err
			}
		}
		if bad != nil || old {
			if err := in.pass(b, from); err != nil {
				return is, nil, err
			}
			continue
		}
		if e := in.block(b, from); e != nil {
			var lie *sync.Lie
			if fault.IsLocalFailure(e) || fault.Local(e) || errors.As(e, &lie) || fault.Is(e, fault.Unreachable) || fault.Is(e, fault.TooManyRequests) {
				return is, nil, e
			}
			bad = e
			if where := "block " + b.Is.ID.Short(); !strings.HasPrefix(e.Error(), where) {
				bad = fmt.Errorf("%s: %w", where, e)
			}
			if err := in.pass(b, from); err != nil {
				return is, nil, err
			}
			continue
		}
		if b.Part == sync.Whole {
			is.Blocks++
		}
		if o.Progress != nil {
			o.Progress(is.Name, is.Blocks, int(h.Blocks))
		}
	}
	if is.Refused = bad; is.barred { // nothing was taken
		return is, next, err
	}
	if old {
		if e := in.stays(&is); e != nil {
			return is, nil, e
		}
	} else if bad == nil && o.wants(h) { // the blocks of other branches are kept, because later heads may descend from them
		if e := r.moveOr(in, h, &is); e != nil {
			return is, nil, e
		}
	}
	if e := r.saveBranch(in, &is); e != nil {
		return is, nil, e
	}
	return is, next, err // perhaps io.EOF
}

// moveOr moves a branch, or sets is.Refused to the reason why it cannot move. It returns only errors of this machine.
func (r *Repository) moveOr(in *arriving, h sync.Head, is *FetchedBranch) error {
	is.Refused = nil
	back := in.db.Mark()
	e := r.move(in, h, is)
	if e == nil && is.Refused == nil {
		return in.takeGitTag(h)
	}
	if e == nil || fault.IsLocalFailure(e) {
		return e
	}
	is.Refused = e
	return back()
}

// saveBranch saves the received blocks and the head of a branch.
func (r *Repository) saveBranch(in *arriving, is *FetchedBranch) error {
	if is.Refused != nil && fault.Of(is.Refused) == nil {
		is.Refused = fault.New(fault.VerificationFailed, "Fetch from another copy. If every copy gives this error, ask the branch's producer.", "%w", is.Refused)
	}
	if is.Refused == nil {
		in.tips = nil
	}
	if err := in.note(); err != nil {
		return err
	}
	if err := in.ledger.States().Close(); err != nil { // store the state of the new head if the last stored state is far away
		return err
	}
	defer r.changed.Send()         // also for requests of blocks that a branch has left
	defer r.pipeline.Exclusive()() // no block is made while heads move
	return in.db.Save()
}

// move moves a branch to a head whose blocks have all arrived. It writes to the unsaved store.
func (r *Repository) move(in *arriving, h sync.Head, is *FetchedBranch) error {
	l := in.ledger
	if here, err := in.whole(h.Block); err != nil || !here {
		return errors.Join(err, fmt.Errorf("it did not send the head %s of the branch", h.Block.Short()))
	}
	rec, err := r.recordOf(in, h)
	if err != nil {
		return err
	}
	is.Name, is.New = string(rec.Name), rec.From.IsZero()
	if is.Before, err = branch.Head(in.db, rec.ID); err != nil {
		return err
	}
	is.Head = is.Before
	given, news, err := in.compared(rec, is.Before, h)
	if err != nil || !news {
		return err
	}
	if err := in.standsFor(rec, h); err != nil {
		return err
	}
	if err := in.keepsRows(rec, is.Before, h.Block); err != nil {
		return err
	}
	begin := h.Begin
	if len(h.Statement) > 0 {
		st, contested, err := r.takeWord(in, rec, h)
		if err != nil || contested != nil {
			is.Refused = contested // the evidence is kept
			return err
		}
		begin = st.Begin
	}
	if rec.From, err = r.beginsAt(l, rec, begin, h.Block); err != nil {
		return err
	}
	since := is.Before
	if len(given) > 0 {
		since = given[len(given)-1].Parents[0]
	}
	if err := in.db.Update(func(batch objectstore.Batch) error {
		return validatorset.SetCertificate(l, batch, rec.ID, h.Certificate)
	}); err != nil {
		return err
	}
	if err := in.audit.Head(rec, since, h.Block); err != nil {
		return err
	}
	b, err := l.History().Read(h.Block)
	if err != nil {
		return err
	}
	was := is.Before
	if err := in.db.Update(func(batch objectstore.Batch) error {
		if !is.New {
			return branch.SetFrom(batch, in.db, rec.Name, rec.From)
		}
		rec.Created, was = b.Time, rec.From
		return errors.Join(copied(batch, in.db, rec.ID), branch.Create(batch, in.db, rec))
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
		if is.Left, err = in.keepLeft(rec.ID, given); err != nil {
			return err
		}
	}
	return in.release(was)
}

// takeWord takes the head statement of a branch. contested is an error if the producer published
// another block with the same number before. Then both statements are stored as evidence.
func (r *Repository) takeWord(in *arriving, rec branch.Record, h sync.Head) (st dd.Statement, contested, err error) {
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

// beginsAt returns the block at which the line of a branch begins. The block that the source names
// must be on the line.
func (r *Repository) beginsAt(l *ledger.Ledger, rec branch.Record, begin, head objectstore.Hash) (objectstore.Hash, error) {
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
		err = fmt.Errorf("it says that the branch begins at block %s, which is not on the line of the branch", begin.Short())
	}
	return begin, err
}
