package repo

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/consensus"
	"github.com/aergo-git/aergo-git/internal/council"
	"github.com/aergo-git/aergo-git/internal/fault"
	"github.com/aergo-git/aergo-git/internal/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
	syncing "github.com/aergo-git/aergo-git/sync"
)

// ask asks other producers for a block, except those whose answer store would drop.
func (s *seat) ask(others []objectstore.Account, id objectstore.Hash) {
	head, err := branch.Head(s.r.ledger.Store(), s.rec.ID)
	if err != nil {
		s.log(err)
		return
	}
	s.r.seats.Lock()
	if len(s.asks) > maxTold {
		clear(s.asks)
	}
	others = slices.DeleteFunc(slices.Clone(others), func(account objectstore.Account) bool { return s.stores[account] == maxStores })
	for _, account := range others {
		s.asks[asked{id, account}] = true
	}
	s.r.seats.Unlock()
	s.say(others, -1, spoken{Want: id, Has: head})
}

// asked is a block that a member was asked for.
type asked struct {
	id objectstore.Hash
	of objectstore.Account
}

// answers tells whether a member was asked for a block, and accepts one answer only. Otherwise a member
// could make this seat check and store arbitrary blocks, or answer in place of the others.
func (s *seat) answers(id objectstore.Hash, of objectstore.Account) bool {
	s.r.seats.Lock()
	defer s.r.seats.Unlock()
	did := s.asks[asked{id, of}]
	delete(s.asks, asked{id, of})
	return did
}

// await waits for a block that the producers have accepted. It asks for the block only after a while,
// because this seat may be checking it already.
func (s *seat) await(ctx context.Context, now council.Council, id objectstore.Hash) error {
	ctx, cancel := context.WithTimeout(ctx, roundTime)
	defer cancel()
	for {
		came := s.came.next()
		if here, err := s.r.ledger.History().Whole(id); err != nil || here {
			return err
		}
		select {
		case <-came:
		case <-time.After(roundTime / 10):
			s.ask(now.Members, id)
		case <-ctx.Done():
			return fault.Mark(fmt.Errorf("block %s, which the producers have accepted, has not come", id.Short()), "AG0801", "")
		}
	}
}

// give sends a member the blocks after has, up to id. It runs in the background, one transfer at a time for each member.
func (s *seat) give(ctx context.Context, to objectstore.Account, id, has objectstore.Hash) {
	if !s.gives(to, true) {
		return
	}
	s.works.Go(func() {
		defer s.gives(to, false)
		here, err := s.r.ledger.History().Whole(id)
		if err != nil || !here {
			return
		}
		b, err := s.r.ledger.History().Read(id)
		if err == nil {
			here, err = s.mayGive(b)
		}
		if err == nil && !here {
			return
		}
		var data []byte
		if err == nil {
			data, err = s.stream(ctx, id, has)
		}
		if err == nil {
			data, err = wire.Marshal(spoken{Branch: s.rec.ID, Has: id, Blocks: data})
		}
		if err == nil {
			s.send(to, data)
		} else if ctx.Err() == nil && !errors.Is(err, errLong) {
			s.log(err)
		}
	})
}

// gives sets whether blocks are being sent to a member. It returns false if the flag had that value already.
func (s *seat) gives(to objectstore.Account, now bool) bool {
	s.r.seats.Lock()
	defer s.r.seats.Unlock()
	was := s.giving[to]
	s.giving[to] = now
	return was != now
}

// short is a buffer that is limited to the size of a message.
type short struct{ bytes.Buffer }

// errLong means that a member lacks too many blocks for one message. The member gets them by an ordinary fetch.
var errLong = errors.New("the blocks do not fit into a message")

func (b *short) Write(data []byte) (int, error) {
	if b.Len()+len(data) > syncing.MaxSpoken-messageLoad {
		return 0, errLong
	}
	return b.Buffer.Write(data)
}

// stream encodes block id and its ancestors in the format of a fetch, without the blocks in has and their ancestors.
func (s *seat) stream(ctx context.Context, id objectstore.Hash, has ...objectstore.Hash) ([]byte, error) {
	l := s.r.ledger
	what := syncing.Readable{Store: l.Store(), History: l.History()}
	for _, p := range l.Parts() {
		what.Directories = append(what.Directories, p.Directory)
	}
	_, descriptor, err := l.Store().Get(s.rec.ID)
	if err != nil {
		return nil, err
	}
	state, err := l.DD().Head()
	if err != nil {
		return nil, err
	}
	what.Heads = []syncing.Head{{Name: string(s.rec.Name), Descriptor: descriptor, Block: id}}
	known := syncing.Request{Directory: []objectstore.Hash{state.Block().ID}, Blocks: slices.DeleteFunc(slices.Clone(has), objectstore.Hash.IsZero)}
	if len(known.Blocks) > 0 { // the receiver has the directory up to that block, but perhaps no newer part
		if b, err := l.History().Read(known.Blocks[0]); err == nil {
			known.Directory = []objectstore.Hash{b.Directory}
		} else if !errors.Is(err, objectstore.ErrNotFound) {
			return nil, err
		}
	}
	var body short
	err = syncing.Send(ctx, &body, what, known)
	return body.Bytes(), err
}

// propose makes a block of the waiting transactions on any stored parent, and moves no head. If there is
// nothing to add, it returns the parent itself. body is the encoded block for the other members.
func (s *seat) propose(ctx context.Context, now council.Council, p consensus.Proposal) (id objectstore.Hash, body []byte, err error) {
	r, onto := s.r, objectstore.Hash(p.Parent)
	if err := s.await(ctx, now, onto); err != nil {
		return id, nil, err
	}
	parent, err := r.ledger.History().Read(onto)
	if err != nil {
		return id, nil, err
	}
	next, ok, err := council.Next(r.ledger, s.rec.ID, parent)
	if err != nil || !ok || next.Epoch != now.Epoch || now.Late(r.ledger.Now().UnixMilli()) { // the epoch is over
		return onto, nil, err
	}
	waiting, err := request.Waiting(r.ledger, s.rec.ID)
	if err != nil {
		return id, nil, err
	}
	merges, _, err := s.mayMerge()
	if err != nil {
		return id, nil, err
	}
	merges = slices.DeleteFunc(merges, func(st request.Status) bool { return !s.spread(now, st.Merging().Source) })
	own := map[objectstore.Hash]bool{}
	for _, t := range waiting {
		own[t.ID()] = true
	}
	if waiting = s.calls.and(waiting); len(waiting)+len(merges) == 0 {
		return onto, nil, nil
	}
	state, err := r.ledger.DD().Head()
	if err != nil {
		return id, nil, err
	}
	by, err := partyOf(state, s.key)
	if err != nil {
		return id, nil, err
	}
	skipped := min(missed(p), 8) // perhaps the blocks were too large for a round
	conduct, err := next.Conduct(parent.Header, p.Round, missed(p), s.proven(next))
	if err != nil {
		return id, nil, err
	}
	maker := signer{r: r, party: by, sealer: by, record: s.rec, turn: &turn{epoch: now.Epoch, round: p.Round, onto: onto, conduct: conduct}}
	maker.turn.seats = &audit.Seats{Leader: by.account, Named: next.Named(), Liars: next.Liars}
	if len(waiting) == 0 || skipped == 0 && parent.MergeRecord.IsZero() { // merges and calls take turns
		if id, err = s.proposeMerge(ctx, maker, merges, skipped); err != nil {
			return id, nil, err
		} else if !id.IsZero() {
			body, err = s.streamMerge(ctx, id)
			return id, body, err
		}
	}
	if len(waiting) == 0 {
		return onto, nil, nil
	}
	waiting = waiting[:min(len(waiting), DefaultBlockSize>>skipped)]
	answers, verified := r.verified(waiting)
	d, err := r.begin(maker, r.ledger.Now(), ordinary)
	if err != nil {
		return id, nil, err
	}
	defer d.abandon()
	for i, t := range waiting {
		if answers[i].Err != nil && !own[t.ID()] { // the forwarder may have damaged the call; accept another copy
			s.calls.remove(t.ID())
		}
	}
	never, err := d.admit(waiting, own, answers, verified)
	if err != nil {
		return id, nil, err
	}
	if d.head == onto && len(never) > 0 { // otherwise they may have run in the parent, which is not final yet
		if err := s.refuse(never); err != nil {
			return id, nil, err
		}
	}
	if d.session.Len() == 0 {
		return onto, nil, nil
	}
	block, err := d.finish(ctx, nil)
	if err != nil {
		return id, nil, err
	}
	body, err = s.stream(ctx, block.ID, onto)
	return block.ID, body, err
}

// admit runs transactions for up to a quarter of a round, and returns those that can never run. It only
// skips a forwarded transaction with an invalid signature, because the forwarder may have damaged it.
func (d *draft) admit(waiting []sqlcontract.Transaction, own map[objectstore.Hash]bool, answers []Answer, verified []sqlcontract.VerifiedTransaction) (map[objectstore.Hash]error, error) {
	never := map[objectstore.Hash]error{}
	until := time.Now().Add(roundTime / 4)
	_, err := d.runAll(0, len(verified), func(d *draft, i int) error {
		if time.Now().After(until) {
			return nil // leave the transaction for the next block
		}
		err := answers[i].Err
		if err != nil && !own[waiting[i].ID()] {
			return nil
		}
		if err == nil {
			if _, err = d.session.Run(verified[i]); !sqlcontract.NotAdmitted(err) {
				return err
			}
		}
		never[waiting[i].ID()] = err
		return nil
	})
	return never, err
}

// turn is the round in which a member of a council makes a block, after a block that need not be final yet.
type turn struct {
	epoch, round uint64
	onto         objectstore.Hash
	conduct      *branch.Conduct
	seats        *audit.Seats // nil in a preview
	most         int          // transactions that a merge should bring at once; 0: as many as fit
}

// check verifies a proposed block, executes it and stores it.
func (s *seat) check(ctx context.Context, now council.Council, p consensus.Proposal) error {
	id, parent := objectstore.Hash(p.Block), objectstore.Hash(p.Parent)
	if now.Late(s.r.ledger.Now().UnixMilli()) { // even a repeated proposal could conflict with the next council
		return errors.New("it comes too late: others were appointed to make the first block")
	}
	if err := s.await(ctx, now, parent); err != nil || id == parent { // a voter needs a repeated block, too
		return err
	}
	err := s.take(ctx, id, p.Body, true)
	if lacks := (*lacking)(nil); errors.As(err, &lacks) {
		if err = s.await(ctx, now, lacks.source); err == nil {
			err = s.take(ctx, id, p.Body, true)
		}
	}
	if err != nil {
		return err
	}
	b, err := s.r.ledger.History().Read(id)
	if err == nil && (b.Parents[0] != parent || b.Branch != s.rec.ID || b.Epoch != now.Epoch || b.Round != p.Round) {
		err = fmt.Errorf("the proposal has another block, %s", id.Short())
	}
	if err == nil && missed(p) != said(b) {
		err = fmt.Errorf("it says that %d turns were missed before it, not %d", said(b), missed(p))
	}
	if err == nil {
		err = s.mayBring(ctx, b)
	}
	return err
}

// missed returns how many rounds were skipped just before a proposal.
func missed(p consensus.Proposal) uint64 { return p.Round - p.ParentRound - 1 }

func said(b branch.Block) uint64 {
	if b.Conduct == nil {
		return 0
	}
	return b.Conduct.Missed
}

// take verifies and stores the blocks in body, up to last. It moves no head. It executes a proposed block and the source of a merge.
//
// A member can sign any number of costly blocks, so it must not make the next proposal wait for them. Therefore a proposal has one
// block, and other blocks have locks of their own. These need no execution here: they count only if a quorum has executed them.
func (s *seat) take(ctx context.Context, last objectstore.Hash, body []byte, proposed bool) error {
	one, execute := &s.catching, proposed
	if proposed {
		one = &s.taking
	} else if _, source := s.sources.Load(last); source {
		one, execute = &s.bringing, true
		if s.sources.CompareAndSwap(last, lacked, checking) {
			defer s.came.send()
			defer s.sources.CompareAndSwap(last, checking, lacked) // the next look decides whether the source is usable
		}
	}
	one.Lock()
	defer one.Unlock()
	for {
		blocks, err := s.takeOnce(ctx, last, body, proposed)
		if err == nil && execute {
			if blocks, err = s.execute(ctx, blocks); proposed && len(blocks) > 0 { // its leader may have put false rows beside an erased call
				err = errors.New("it cannot be executed in full, because something that it needs was erased or is not in this copy")
			}
		}
		if err == nil {
			s.came.send()
		}
		var other *objectstore.ConflictError // a fetch stored blocks at the same time
		if !errors.As(err, &other) || ctx.Err() != nil {
			return err
		}
	}
}

func (s *seat) takeOnce(ctx context.Context, last objectstore.Hash, body []byte, single bool) ([]objectstore.Hash, error) {
	r := s.r
	if here, err := r.ledger.History().Whole(last); err != nil {
		return nil, err
	} else if here {
		return []objectstore.Hash{last}, nil
	}
	if err := r.ledger.States().Save(); err != nil { // or the states before the blocks would have to be computed again
		return nil, err
	}
	from := syncing.NewReader(bytes.NewReader(body))
	list, next, err := chains(from)
	if _, ok := next.(syncing.Head); err == nil && (!ok || len(list) == 0 || list[0].ledger != r.ledger.ID()) {
		err = errors.New("it has no branch of this ledger")
	}
	if err == nil {
		err = s.takeDirectory(list[0])
	}
	if err != nil {
		return nil, err
	}
	in, err := r.arriving(ctx, 0, (*ledger.Ledger).Load)
	if err != nil {
		return nil, err
	}
	defer in.close()
	in.toward = s.rec.ID
	var blocks []objectstore.Hash
	for n := 0; err == nil; n++ {
		if next, err = from.Next(); err == io.EOF && n > 0 {
			break
		} else if err != nil {
			return nil, err
		}
		b, ok := next.(syncing.Block)
		if !ok {
			return nil, errors.New("it has a second branch")
		}
		if single && b.Part.InHistory() && b.Is.ID != last {
			return nil, fmt.Errorf("it has a second block, %s", b.Is.ID.Short())
		}
		if len(b.Is.Parents) == 2 && b.Part.InHistory() {
			if err := s.hasSource(in, b); err != nil {
				return nil, err
			}
			if b.Is.Branch == s.rec.ID {
				if err := few(in.ledger.History(), b.Is.Parents[1], b.Is.Parents[0]); err != nil {
					return nil, err
				}
			}
		}
		if err = in.block(b, from); b.Part.InHistory() {
			blocks = append(blocks, b.Is.ID)
		}
	}
	if err != io.EOF {
		return nil, err
	}
	if here, err := in.whole(last); err != nil || !here {
		return nil, errors.Join(err, fmt.Errorf("it lacks block %s", last.Short()))
	}
	if err := in.ledger.States().Save(); err != nil {
		return nil, err
	}
	defer r.alone()()
	return blocks, in.db.Save()
}

// takeDirectory takes the directory blocks that came with a block, if they are new.
func (s *seat) takeDirectory(c chain) error {
	if len(c.blocks) == 0 {
		return nil
	}
	last := objectstore.Sum(objectstore.KindDirectoryBlock, c.blocks[len(c.blocks)-1].Data)
	if here, err := s.r.ledger.Store().Has(last); here || err != nil {
		return err
	}
	defer s.r.changed.send()
	defer s.r.alone()()
	_, err := s.r.takeChains(&Taken{}, c.blocks, c.other, s.r.ledger.Now().UnixMilli())
	return err
}

// execute runs the transactions of the blocks that never ran here. Blocks of other branches use a
// separate working tree, so that they do not delay the blocks of this branch.
// It returns the blocks that it could not execute in full.
func (s *seat) execute(ctx context.Context, blocks []objectstore.Hash) ([]objectstore.Hash, error) {
	var own, others []objectstore.Hash
	for _, id := range blocks {
		if b, err := s.r.ledger.History().Read(id); err != nil {
			return nil, err
		} else if b.Branch == s.rec.ID {
			own = append(own, id)
		} else {
			others = append(others, id)
		}
	}
	others, err := s.executeIn(ctx, s.r.branch(sources), others)
	if err != nil {
		return nil, err
	}
	own, err = s.executeIn(ctx, s.r.branch(s.rec.ID), own)
	return append(others, own...), err
}

func (s *seat) executeIn(ctx context.Context, on *openBranch, blocks []objectstore.Hash) (skipped []objectstore.Hash, err error) {
	if len(blocks) == 0 {
		return nil, nil
	}
	r := s.r
	defer r.take(on)()
	blocks = slices.DeleteFunc(blocks, func(id objectstore.Hash) bool {
		_, err := r.ledger.Store().Index(unexecutedIndex(id))
		return errors.Is(err, objectstore.ErrNotFound)
	})
	if len(blocks) == 0 {
		return nil, nil
	}
	head, err := branch.Head(r.ledger.Store(), s.rec.ID)
	if err != nil {
		return nil, err
	}
	tree, err := r.lend(on, head)
	if err != nil {
		return nil, err
	}
	skipped, err = audit.Execute(ctx, r.ledger, tree, blocks)
	r.giveBack(on, err != nil)
	if err != nil {
		return nil, err
	}
	return skipped, r.executed(blocks, skipped)
}

// finish moves the head of the branch to the newest final block, if it has come.
func (s *seat) finish() error {
	if s.want == nil {
		return nil
	}
	r, id := s.r, objectstore.Hash(s.want.Block)
	if here, err := r.ledger.History().Whole(id); err != nil || !here {
		return err // look asks for the missing block
	}
	data, err := wire.Marshal(*s.want)
	if err != nil {
		return err
	}
	defer r.changed.send()
	defer r.alone()()
	head, err := branch.Head(r.ledger.Store(), s.rec.ID)
	if err != nil {
		return err
	}
	if below, err := r.ledger.History().OnLine(id, head); err != nil || below {
		s.want = nil // it was final already
		return err
	}
	if above, err := r.ledger.History().OnLine(head, id); err != nil || !above {
		return errors.Join(err, fmt.Errorf("final block %s is not above the head of %s, %s", id.Short(), s.rec.Name, head.Short()))
	}
	b := r.ledger.Store().NewBatch()
	defer b.Close()
	if err := council.SetCertificate(r.ledger, b, s.rec.ID, data); err != nil {
		return err
	}
	if err := branch.Advance(b, s.rec.ID, head, id); err != nil {
		return err
	}
	if err := b.Commit(); err != nil {
		return err
	}
	s.want = nil
	return s.settle(head, id)
}

// settle deletes the stored requests that ran in the blocks of the range (after, last].
func (s *seat) settle(after, last objectstore.Hash) error {
	l := s.r.ledger
	b := l.Store().NewBatch()
	defer b.Close()
	for id := last; id != after; {
		block, err := l.History().Read(id)
		if err != nil {
			return err
		}
		txs, _, err := l.Bodies(block)
		if err != nil {
			return err
		}
		for _, t := range txs {
			if err := request.Drop(l, b, t.Id); err != nil {
				return err
			}
			s.calls.remove(t.Id)
		}
		if err := s.settleMerge(b, block); err != nil {
			return err
		}
		id = block.Parents[0]
	}
	if err := b.Commit(); err != nil {
		return err
	}
	s.r.seats.agreed.send()
	return nil
}
