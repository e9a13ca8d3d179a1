package replicate

import (
	"bytes"
	"cmp"
	"context"
	"crypto"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/waiting"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

// Server is a replica that serves others. If its key is the producer of a branch, it publishes the branch's head on demand.
type Server struct {
	*Replica
	key         crypto.Signer // may be nil
	unpublished bool
	audience    Audience // of the heads that it signs
	isForPeers  bool     // see ForPeers
}

// Server returns the replica as a server with a key. With unpublished, it also sends heads that have no head statement.
func (r *Replica) Server(key crypto.Signer, unpublished bool) Server {
	return Server{Replica: r, key: key, unpublished: unpublished, audience: ForReaders}
}

// ForPeers returns the server as its peers see it. Nobody but their creator gets the unpushed blocks of its unregistered branches.
func (s Server) ForPeers() Server {
	s.isForPeers = true
	return s
}

// Readable returns what the client with a public key may read. key is nil for an anonymous client.
func (s Server) Readable(key []byte) (sync.Readable, error) {
	l := s.ledger
	state, err := l.DD().Head()
	if err != nil {
		return sync.Readable{}, err
	}
	var account objectstore.Account
	if key != nil {
		if account, _, err = state.Signer(nil, keys.Public(key)); err != nil {
			return sync.Readable{}, err
		}
	}
	if err := ledger.MayRead(state, account, nil); err != nil {
		return sync.Readable{}, err
	}
	if err := l.For(account).CheckUnrestricted("clone or fetch it"); err != nil {
		return sync.Readable{}, err
	}
	what, err := s.offer()
	if err != nil {
		return what, err
	}
	if what.Producers, err = s.producers(state); err != nil {
		return sync.Readable{}, err
	}
	if what.Heads, err = s.sharedHeads(state, account); err != nil {
		return what, err
	}
	if err := s.addNamings(state, account, &what); err != nil {
		return what, err
	}
	// A deploy may have brought rules, and rows that they hide, before the heads were read.
	if err := l.For(account).CheckUnrestricted("clone or fetch it"); err != nil {
		return sync.Readable{}, err
	}
	return what, cmp.Or(s.addRequests(state, account, &what), s.addRejections(state, account, &what))
}

// producers returns the accounts for which the server signs blocks.
func (s Server) producers(state dd.State) (accounts []string, err error) {
	for _, key := range []crypto.Signer{s.key, s.sealer} {
		if key == nil {
			continue
		}
		by, _, err := state.Signer(nil, key)
		if err != nil && fault.Of(err) == nil {
			return nil, err
		}
		accounts = append(accounts, string(by))
	}
	return accounts, nil
}

// offer returns what every reader gets, without heads.
func (r *Replica) offer() (what sync.Readable, err error) {
	if err := r.ledger.CheckUnrestricted("copy it"); err != nil {
		return what, err
	}
	what = readable(r.ledger)
	what.State = func(b branch.Block) (sync.SendState, error) { return stateSender(r.ledger, b) }
	what.Archives, err = r.ledger.History().Archives()
	return what, err
}

// sharedHeads returns the heads that an account gets.
func (s Server) sharedHeads(state dd.State, account objectstore.Account) ([]sync.Head, error) {
	return s.heads(state, func(rec branch.Record) (sync.Head, error) {
		if rec.Scratch {
			return sync.Head{}, nil
		}
		if reads, err := ledger.Reads(state, account, rec); err != nil || !reads {
			return sync.Head{}, err
		}
		h, err := s.headFor(state, account, rec)
		if err != nil || s.audience == ForBackup {
			return h, err
		}

		revoked, err := s.isRevokedDraft(state, rec, h.Block)
		if err != nil || revoked {
			return sync.Head{}, err
		}
		return h, nil
	})
}

// heads returns the results of head that are not zero. A branch that the directory has deleted is left out, because no other
// replica would accept it.
func (s Server) heads(state dd.State, head func(branch.Record) (sync.Head, error)) (list []sync.Head, err error) {
	records, err := branch.Branches(s.ledger.Store())
	if err != nil {
		return nil, err
	}
	for _, rec := range records {
		if _, deleted, err := state.Deleted(rec.ID); err != nil {
			return nil, err
		} else if deleted || rec.LocalOnly {
			continue
		}
		h, err := head(rec)
		if branch.WasDeleted(s.ledger.Store(), rec, err) {
			continue
		}
		if err != nil {
			return nil, err
		}
		if !h.Block.IsZero() {
			list = append(list, h)
		}
	}
	return list, nil
}

// readable offers the directories of a ledger and of its origins, and the given heads.
func readable(l *ledger.Ledger, heads ...sync.Head) sync.Readable {
	directories := slicesx.Map(l.Parts(), func(p *ledger.Part) *dd.Directory { return p.Directory })
	handovers := func(id branch.ID, from uint64) ([][]byte, error) {
		return validatorset.Handovers(l, id, from, sync.MaxHandovers)
	}
	return sync.Readable{Store: l.Store(), History: l.History(), Directories: directories, Heads: heads, Handovers: handovers}
}

// addRequests adds the stored requests for branches that the client produces, and the ids of refused requests.
func (s Server) addRequests(state dd.State, account objectstore.Account, what *sync.Readable) (err error) {
	if account == "" {
		return nil
	}
	if err := s.refuseStrandedOf(state, account); err != nil {
		return err
	}
	reads := map[branch.ID]bool{}
	for _, h := range what.Heads {
		reads[objectstore.Sum(objectstore.KindBranch, h.Descriptor)] = true
	}
	if what.Refused, err = request.Refused(s.ledger, account, reads); err != nil || slices.Contains(what.Producers, string(account)) {
		return err // this server runs the client's requests itself
	}
	list, err := s.waitingFor(state, account)
	if err != nil {
		return err
	}
	for _, st := range list {
		if isKept, err := s.awaitsPlanHere(st.Request); err != nil {
			return err
		} else if isKept {
			continue
		}
		data, err := st.Request.Bytes()
		if err != nil {
			return err
		}
		what.Requests, what.Waiting = append(what.Requests, data), append(what.Waiting, st.ID)
		if st.Request.Kind != request.Merge {
			continue
		}
		source, err := s.sourceOf(st.Merging().Source, headBlocks(what.Heads)) // perhaps of a branch that the client cannot read
		if err != nil {
			return err
		}
		if !source.Block.IsZero() {
			what.Heads = append(what.Heads, source)
		}
	}
	return nil
}

// awaitsPlanHere reports whether a peer must not fetch a request, because it is an edit that the links of this replica plan and send.
func (s Server) awaitsPlanHere(q request.Request) (bool, error) {
	if !s.isForPeers || !waiting.IsEditRequest(q) {
		return false, nil
	}
	isSent, err := request.Sent(s.ledger, q.ID())
	if err != nil || isSent {
		return false, err
	}
	isRelayed, err := request.Relayed(s.ledger, q.ID())
	return !isRelayed, err
}

// waitingFor returns the result of runnableOrOverseen. A host decides nothing, so it adds the requests that the account can reject,
// and the choices that it can approve.
func (s Server) waitingFor(state dd.State, account objectstore.Account) ([]request.Status, error) {
	list, err := s.runnableOrOverseen(account)
	if err != nil {
		return nil, err
	}
	if hosted, err := state.Hosted(); err != nil || !hosted {
		return list, err
	}

	deciding, err := request.Deciding(s.ledger, state, account)
	if err != nil {
		return nil, err
	}
	var more []request.Status
	for _, st := range deciding {
		_, isContribution, err := request.DraftOf(s.ledger, state, st.Request)
		if err != nil {
			return nil, err
		}
		if !isContribution { // list has those that can still run
			more = append(more, st)
		}
	}
	list = appendNew(list, more)

	choices, err := s.choicesToApprove(state, account)
	if err != nil {
		return nil, err
	}
	return appendNew(list, choices), nil
}

// runnableOrOverseen returns the stored requests that an account can run, and the contributions that it oversees.
func (r *Replica) runnableOrOverseen(account objectstore.Account) ([]request.Status, error) {
	list, err := request.For(r.ledger, account)
	if err != nil {
		return nil, err
	}
	state, err := r.ledger.DD().Head()
	if err != nil {
		return nil, err
	}
	overseen, err := r.contributionsFor(state, account)
	if err != nil {
		return nil, err
	}
	return appendNew(list, overseen), nil
}

// appendNew appends the requests that a list does not have yet.
func appendNew(list, more []request.Status) []request.Status {
	has := slicesx.Set(slicesx.Map(list, func(st request.Status) objectstore.Hash { return st.ID }))
	return append(list, slices.DeleteFunc(more, func(st request.Status) bool { return has[st.ID] })...)
}

// headFor returns the head that a reader of a branch gets. Of another account's unregistered branch that is only what was pushed or
// published before, which may be nothing.
func (s Server) headFor(state dd.State, account objectstore.Account, rec branch.Record) (sync.Head, error) {
	getsNewest, err := PublishesFor(state, account, rec)
	if err != nil {
		return sync.Head{}, err
	}
	if getsNewest && s.isForPeers && account != rec.Creator { // the owner's server has not asked for anybody's drafts
		if _, getsNewest, err = state.Branch(rec.ID); err != nil {
			return sync.Head{}, err
		}
	}
	if getsNewest {
		s.audience = ForBackup // their own look at a draft must not show it to the other readers; a registered branch has no audience
		return s.head(state, rec)
	}

	shared, err := s.sharedHead(state, rec)
	if err != nil {
		return shared, err
	}
	isOverseen, err := s.overseesToken(state, account, rec, shared.Block)
	if err != nil || !isOverseen {
		return shared, err
	}
	return s.head(state, rec)
}

// overseesToken reports whether an account is an admin of a branch that a token has written here since the block shared. A token
// cannot push, so its admins would otherwise never see that work.
func (s Server) overseesToken(state dd.State, account objectstore.Account, rec branch.Record, shared objectstore.Hash) (bool, error) {
	head, err := branch.Head(s.ledger.Store(), rec.ID)
	if err != nil || head == shared || rec.Scratch || account == "" {
		return false, err
	}
	err = dd.Decide(state, dd.Question{Account: account, Right: dd.RightAdmin, Name: string(rec.Name)})
	if ledger.IsDenial(err) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	tokens, err := dd.TokenAccounts(s.ledger.DD().Log())
	return slices.Contains(tokens, rec.Creator), err
}

// PublishesFor reports whether a server publishes the newest block of a branch when an account asks for it. A published block cannot be undone.
// So for an unregistered branch, which is a draft, only its creator and the owner of the ledger can cause that.
func PublishesFor(state dd.State, account objectstore.Account, rec branch.Record) (bool, error) {
	_, registered, err := state.Branch(rec.ID)
	if err != nil || !registered && (account == "" || account != rec.Creator && account != state.Owner()) {
		return false, err
	}
	return ledger.Reads(state, account, rec)
}

// head returns the published head of a branch, or the present head if none was published. It
// returns zero if this replica must not show a head, because the producer has published two heads with
// one number.
func (s Server) head(state dd.State, rec branch.Record) (h sync.Head, err error) {
	l := s.ledger
	if _, h.Descriptor, err = l.Store().Get(rec.ID); err != nil {
		return h, err
	}
	h.Name, h.Scratch, h.Policy = string(rec.Name), rec.Scratch, rec.Policy
	if rec.Name != branch.Main {
		h.Begin = rec.From
	}
	var now branch.Block
	now, h.Certificate, err = checkedHead(l, state, rec)
	if fault.Is(err, fault.BranchBehind) { // show the head, so that a replica with the missing blocks sends them
		h.Block = now.ID
		return h, nil
	}
	if fault.Of(err) != nil {
		return h, nil
	}
	if err != nil {
		return h, err
	}
	st, seal, err := l.DD().LatestStatement(rec.ID)
	known := err == nil
	if known { // an anchor may have superseded the statement
		known, err = state.Binds(st)
	}
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		return h, err
	}
	in, _, err := state.Branch(rec.ID)
	if err != nil {
		return h, err
	}
	mark, err := s.backupMark(st)
	if err != nil {
		return h, err
	}
	outdated := !known || st.Block != now.ID || st.Epoch != in.Epoch || st.Due(l.Now().UnixMilli())
	withheld := mark != nil && s.audience == ForReaders
	if s.key != nil && (outdated || withheld) {
		done := s.pipeline.Exclusive()
		newer, its, err := s.hooks.PublishHead(s.key, rec, s.audience)
		done()
		needsNoStatement := s.unpublished && isDiskUnwritable(err)
		if err == nil {
			st, seal, known = newer, its, true
		} else if fault.Of(err) == nil && !needsNoStatement { // a denial only means that another account is the producer
			return h, err
		}
	}
	isPublished := known
	if known && s.unpublished { // a fetch stores the statement before it moves the head
		if isPublished, err = ledger.Before(l.History(), now.ID, st.Block); err != nil {
			return h, err
		}
	}
	if !isPublished {
		h.Block = now.ID
		return h, nil
	}
	if h.Statement, err = st.Encode(); err != nil {
		return h, err
	}
	h.Block, h.Begin, h.Seal = st.Block, st.Begin, seal
	h.GitTag, err = gitTag(l, rec.ID)
	return h, err
}

func isDiskUnwritable(err error) bool {
	f := fault.Shown(err)
	return f != nil && f.ID == fault.DiskUnwritable
}

// checkedHead is certifiedHead with the error of Ledger.MayContinue. A fetch can store a later head with its statement between the two
// reads, so a branch is behind only if its head has not moved.
func checkedHead(l *ledger.Ledger, state dd.State, rec branch.Record) (branch.Block, []byte, error) {
	var behind objectstore.Hash
	for {
		head, certificate, err := certifiedHead(l, state, rec)
		if err != nil {
			return head, certificate, err
		}
		err = l.MayContinue(state, rec, head)
		if !fault.Is(err, fault.BranchBehind) || head.ID == behind {
			return head, certificate, err
		}
		behind = head.ID
	}
}

// certifiedHead returns the head of a branch with the certificate for that head, although the producers may move both meanwhile.
func certifiedHead(l *ledger.Ledger, state dd.State, rec branch.Record) (head branch.Block, certificate []byte, err error) {
	for read := false; ; read = true {
		newest, err := validatorset.Certificate(l, rec.ID)
		if err != nil || read && bytes.Equal(newest, certificate) {
			return head, newest, err
		}
		if head, err = l.Remains(state, rec); err != nil {
			return head, newest, err
		}
		certificate = newest
	}
}

// Take returns the function that receives a push from the client with a public key. A client can push blocks of the branches that
// it produces, published blocks of other producers, and the sources of requested merges.
func (s Server) Take(key []byte) (sync.Take, error) {
	account, err := s.Member(key)
	if err != nil {
		return nil, err
	}
	if err := s.ledger.For(account).CheckUnrestricted("push blocks"); err != nil {
		return nil, err
	}
	state, err := s.ledger.DD().Head()
	if err != nil {
		return nil, err
	}
	producers, err := s.producers(state)
	if err != nil {
		return nil, err
	}

	execute := defaultExecuted
	if s.key == nil { // it makes no blocks that would build on false results
		execute = ExecuteNone
	}
	return func(ctx context.Context, from *sync.Reader) ([]sync.Verdict, error) {
		o := FetchOptions{Execute: execute, admitBranch: func(h sync.Head) error { return s.mayPush(account, h) }, pusher: account, pushedTo: producers}
		o.mayNameFile = func(b branch.Block, file objectstore.Hash) error { return s.mayNameFile(account, b, file) }
		did, err := s.Fetch(ctx, Stream(from), o)
		moved := slices.ContainsFunc(did.Branches, func(b FetchedBranch) bool { return b.Head != b.Before })
		if err == nil && moved { // the blocks have the requests that waited here for their producer
			err = s.pipeline.Update(func(b objectstore.Batch) error { return request.Settle(s.ledger, b) })
		}
		if wasOvertaken(err) {
			err = fault.New(fault.Unreachable, "Push again.", "somebody else pushed the same branch at the same time")
		}
		return Verdicts(did), err
	}, nil
}

// Verdicts returns the response to a push that was received as f.
func Verdicts(f Fetched) (list []sync.Verdict) {
	for _, b := range f.Branches {
		v := sync.Verdict{Word: sync.Included, Block: b.Head}
		if b.Refused != nil {
			v = sync.Verdict{Word: sync.NotAdmitted, Err: b.Refused}
		}
		list = append(list, v)
	}
	return list
}

func (s Server) mayPush(account objectstore.Account, h sync.Head) error {
	d, err := branch.DecodeDescriptor(h.Descriptor)
	if err != nil {
		return fault.New(fault.ProtocolViolation, "Try again.", "the branch is not valid: %w", err)
	}
	state, err := s.ledger.DD().Head()
	if err != nil {
		return err
	}
	id := objectstore.Sum(objectstore.KindBranch, h.Descriptor)
	if h.Delete || h.Rename {
		if err := change.MayDeleteForOthers(s.ledger, state, account, h.Descriptor, printable(h.Name)); err != nil || h.Delete {
			return err
		}
	}
	b, registered, err := state.Branch(id)
	if err != nil {
		return err
	}
	if registered && (b.Producer == account || len(h.Statement) > 0) { // anybody may forward published blocks
		return nil
	}
	own := d.Creator == account
	if !registered && !own {
		if own, err = request.WantsSource(s.ledger, h.Block); err != nil {
			return err
		}
	}
	if !registered && !own {
		if own, err = s.takesBackDraft(state, d.Creator, h); err != nil {
			return err
		}
	}
	if !registered && own {
		return s.checkDraftLimit(state, d.Creator, id)
	}
	return fault.New(fault.NotProducer, "Push your calls instead: the producer will make the blocks.", "you are not the producer of branch %s, so you cannot push blocks to it", printable(h.Name))
}

// checkDraftLimit fails if a new unregistered branch would exceed the account's limit, maxDrafts. The limit exists
// because a reader fetches the drafts of all accounts, and a fetch takes at most sync.MaxHeads branches.
func (s Server) checkDraftLimit(state dd.State, account objectstore.Account, id branch.ID) error {
	records, err := branch.Branches(s.ledger.Store())
	if err != nil || slices.ContainsFunc(records, func(rec branch.Record) bool { return rec.ID == id }) {
		return err
	}
	n := 0
	for _, rec := range records {
		if rec.Creator != account {
			continue
		}
		if _, registered, err := state.Branch(rec.ID); err != nil {
			return err
		} else if !registered {
			n++
		}
	}
	if n < maxDrafts {
		return nil
	}
	return fault.New(fault.InvalidChoice, "Unregistered branches are those that no admin has recorded in the ledger. Ask an admin to register the branches that others need, and the person who runs the server to delete the rest.", "you have %d unregistered branches here, which is the limit", n)
}

// Stream returns the Source of the blocks that a client pushes.
func Stream(from *sync.Reader) Source { return pushStream{from} }

// pushStream is the stream of blocks that a client sends.
type pushStream struct{ from *sync.Reader }

func (p pushStream) Fetch(context.Context, sync.Request) (sync.Answer, error) {
	return sync.Answer{Reader: p.from, Close: func() {}}, nil
}

func (p pushStream) Close() {}

// Member returns the account for which a key signs. It fails if the account has no role.
func (r *Replica) Member(key []byte) (account objectstore.Account, err error) {
	state, err := r.ledger.DD().Head()
	if err == nil && key != nil {
		account, _, err = state.Signer(nil, keys.Public(key))
	}
	if err != nil {
		return account, err
	}
	return account, r.CheckMember(account)
}

// CheckMember fails if an account has no role.
func (r *Replica) CheckMember(account objectstore.Account) error {
	state, err := r.ledger.DD().Head()
	if err != nil {
		return err
	}
	member, err := state.IsMember(account)
	if err == nil && !member {
		err = fault.New(fault.PermissionDenied, "Ask the owner for the role writer.", "you may not write here: your account lacks the right to push to this ledger")
	}
	return err
}
