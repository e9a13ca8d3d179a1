package validator

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
	syncing "github.com/aergo-git/aergo-git/sync"
)

// A seat is this machine's membership in the council of a branch. One goroutine owns it.
type seat struct {
	all     *Seats
	repo    Repository
	ledger  *ledger.Ledger
	key     crypto.Signer
	rec     branch.Record
	account objectstore.Account
	send    func(to objectstore.Account, message []byte)
	log     func(error)

	bell    chan struct{}    // has an element while messages wait
	brought chan broughtCall // calls from local callers
	ended   chan struct{}    // closed when the seat stops reading brought
	done    chan worked
	begun   time.Time // start of the seat, by the ledger's clock
	since   time.Time // the same moment by the machine's monotonic clock

	// Of the present epoch:
	council   validatorset.Council
	core      *simplex.Core // nil: the account is no member, or cannot vote
	first     bool          // the head was made by a single producer
	outside   bool          // the account is no member
	head      objectstore.Hash
	directory objectstore.Hash // newest directory block when the seat last read the head
	wake      time.Time
	lost      uint64                        // see consensus.State
	mute      error                         // why the last vote could not be signed
	listening atomic.Bool                   // the seat does not vote, because lost is set
	want      *simplex.Certificate          // of a final block that has not come yet
	asked     time.Time                     // when the seat last asked for that block, or got its certificate
	ahead     map[objectstore.Account]claim // heads announced by members in a later epoch
	oldest    map[objectstore.Account]claim // see keepOldest
	waits     []sqlcontract.Transaction     // transactions for the branch that are stored here
	calls     heardCalls                    // stored at other producers
	merges    heardMerges                   // stored at other producers
	merging   int                           // number of merges that are ready
	sources   sync.Map                      // sourceState by id, for the merge sources that the seat has asked for
	sound     sync.Map                      // ids of merge sources whose blocks are all final
	sought    time.Time                     // when the seat last asked for merge sources
	judged    time.Time                     // when judge ran last
	told      map[objectstore.Hash]bool     // requests that were sent to the other producers
	works     sync.WaitGroup
	slow      atomic.Int64           // number of consecutive merges that took too long
	preparing atomic.Bool            // sources of merges are being executed
	taking    [Missed + 1]sync.Mutex // by Purpose; see take
	came      notify.Signal          // sent after blocks or merges have come
	early     uint64                 // last round whose block was stored before the core asked for it

	// Guarded by Seats.mu:
	heard   []heard // messages that wait; see maxLoad
	members map[objectstore.Account]*member
	spoke   time.Time      // when this seat last sent a ballot or asked for some
	woke    time.Time      // when it began to do so after a pause
	asks    map[asked]bool // unanswered requests of this seat for blocks
}

// member is what a seat knows of another producer.
type member struct {
	last   time.Time   // when the member was last heard from
	mute   bool        // its last message said that it does not vote
	absent bool        // see consensus.Core.Absent
	load   int         // size of its waiting messages; see maxLoad
	stores int         // running calls of store for its blocks
	wants  wanted      // the block that it last asked for and still lacks
	giving atomic.Bool // blocks are being sent to it
}

// member returns what the seat knows of a producer. The caller holds Seats.mu.
func (s *seat) member(account objectstore.Account) *member {
	if s.members[account] == nil {
		s.members[account] = &member{}
	}
	return s.members[account]
}

// worked is the result of a Build or a Check in an epoch.
type worked struct {
	epoch uint64
	simplex.Input
}

const (
	// maxStores is how many calls of store may run or wait in the background for each member.
	maxStores = 2
	// maxLoad limits the bytes of waiting messages from one member; each message counts messageLoad extra. Further
	// messages are dropped, which the protocol tolerates. So no member can fill the memory or crowd out the others.
	maxLoad     = syncing.MaxSpoken + messageLoad
	messageLoad = 1 << 20
	// lookTime is the shortest interval between two calls of look, so that calls are batched. The interval grows under load.
	lookTime = 2 * time.Millisecond
	// maxNever is how many refusals are remembered.
	maxNever = 10_000
	// maxTold is how many requests go in one message.
	maxTold = 1000
	// silentRounds is after how many times RoundTime a member that does not answer counts as silent.
	silentRounds = 5
)

// RoundTime is how long a round takes at most when all is well. Only tests change it.
var RoundTime = time.Second

// run is the seat's event loop, until ctx ends. It only waits while the account is not in the present council.
func (s *seat) run(ctx context.Context) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	s.begun, s.since = s.ledger.Now(), time.Now()
	ctx, end := context.WithCancel(ctx)
	defer s.works.Wait()
	defer close(s.ended)
	defer end()
	for ctx.Err() == nil {
		looked := time.Now()
		moved, came := s.repo.Changed(), s.came.Next()
		s.wake = time.Time{}
		if err := errors.Join(s.follow(), s.finish(), s.look(ctx)); err != nil {
			s.log(err)
			s.again()
		}
		pause := min(max(lookTime, 4*time.Since(looked)), RoundTime/20)
		s.step(ctx, simplex.Input{})
		s.set(timer)
		for again := false; !again; {
			select {
			case <-ctx.Done():
				return
			case <-moved:
				time.Sleep(min(pause, time.Until(looked.Add(pause))))
				again = true
			case <-came:
				again = true
			case <-timer.C:
				again = true
			case did := <-s.done:
				if did.epoch == s.council.Epoch {
					s.step(ctx, did.Input)
				}
			case b := <-s.brought:
				s.keep(b)
			case <-s.bell:
				h := s.message()
				if err := s.hear(ctx, h); err != nil {
					s.log(fmt.Errorf("a message of %s: %w", h.from, err))
				}
			}
			if !again {
				s.set(timer)
			}
		}
	}
}

// again schedules another look after RoundTime, because something failed or has not arrived.
func (s *seat) again() {
	if at := time.Now().Add(RoundTime); s.wake.IsZero() || at.Before(s.wake) {
		s.wake = at
	}
}

// set sets the timer to the seat's next wake time. On an idle branch it stops the timer.
func (s *seat) set(timer *time.Timer) {
	if s.wake.IsZero() && (s.want != nil || len(s.ahead) > 0) {
		s.again()
	}
	if s.wake.IsZero() {
		timer.Stop()
	} else {
		timer.Reset(max(time.Until(s.wake), time.Millisecond))
	}
}

// ring tells the seat that a message waits.
func (s *seat) ring() {
	select {
	case s.bell <- struct{}{}:
	default:
	}
}

// message returns the oldest message that waits.
func (s *seat) message() heard {
	s.all.mu.Lock()
	defer s.all.mu.Unlock()
	h := s.heard[0]
	s.member(h.from).load -= h.load
	if s.heard = s.heard[1:]; len(s.heard) > 0 {
		s.ring()
	} else {
		s.heard = nil
	}
	return h
}

// broughtCall is a call that a local caller hands to a seat.
type broughtCall struct {
	request.Request
	kept chan error // gets nil when it is stored
}

// keep stores a call with all others that come at the same time.
func (s *seat) keep(first broughtCall) {
	all, list := []broughtCall{first}, []request.Request{first.Request}
	for more := true; more && len(all) < maxTold; {
		select {
		case b := <-s.brought:
			all, list = append(all, b), append(list, b.Request)
		default:
			more = false
		}
	}
	err := s.repo.Update(func(b objectstore.Batch) error { return request.KeepNew(s.ledger, b, list) })
	for _, b := range all {
		b.kept <- err
	}
}

// look starts a new epoch if the head of the branch requires one, and forwards the stored requests to the other producers.
func (s *seat) look(ctx context.Context) error {
	l := s.ledger
	id, err := branch.Head(l.Store(), s.rec.ID)
	if err != nil {
		return err
	}
	state, err := l.DD().Head()
	if err != nil {
		return err
	}
	open := s.core == nil || s.first // the council can change without a new block
	if id != s.head || s.core == nil && !s.outside || open && state.Block().ID != s.directory || s.council.Until > 0 && l.Now().UnixMilli() >= s.council.Until {
		head, err := l.History().Read(id)
		if err != nil {
			return err
		}
		if err := s.begin(ctx, head); err != nil {
			return err
		}
		s.head, s.directory = id, state.Block().ID
	}
	if s.council.Until > 0 { // this epoch ends at a fixed time, without a message
		s.again()
	}
	if s.core == nil && !s.outside {
		s.again()
		return nil
	}
	if s.want != nil && time.Since(s.asked) > RoundTime/2 {
		s.asked = time.Now()
		s.ask(s.council.Members, objectstore.Hash(s.want.Block))
	}
	if s.waits, err = request.Waiting(l, s.rec.ID); err != nil {
		return err
	}
	var list [][]byte
	waits := map[objectstore.Hash]bool{}
	for _, t := range s.waits {
		waits[t.ID()] = true
		if s.told[t.ID()] || len(list) == maxTold {
			continue
		}
		q, err := request.Of(t)
		if err != nil {
			return err
		}
		data, err := q.Bytes()
		if err != nil {
			return err
		}
		s.told[t.ID()], list = true, append(list, data)
	}
	merges, err := s.lookAtMerges(ctx)
	if err != nil {
		return err
	}
	for _, q := range merges {
		id := q.ID()
		if waits[id] = true; s.told[id] || len(list) == maxTold {
			continue
		}
		data, err := q.Bytes()
		if err != nil {
			return err
		}
		s.told[id], list = true, append(list, data)
	}
	for id := range s.told {
		if !waits[id] {
			delete(s.told, id)
		}
	}
	if len(list) > 0 {
		s.tell(-1, spoken{Requests: list})
	}
	if s.outside && len(s.waits) > 0 { // no member asks an outsider to repeat lost requests, so send them again
		clear(s.told)
	}
	if (s.outside || s.lost > 0) && len(s.waits) > 0 {
		s.again()
		if time.Since(s.judged) > RoundTime {
			s.judged = time.Now()
			return s.judge(ctx)
		}
	}
	return nil
}

// begin starts the epoch that follows a head, or tells the core about a head that a fetch has brought.
func (s *seat) begin(ctx context.Context, head branch.Block) error {
	l := s.ledger
	next, ok, err := validatorset.Next(l, s.rec.ID, head)
	if err != nil {
		return err
	}
	place := next.Place(s.account)
	if s.outside = !ok || place < 0; s.outside {
		s.core, s.council = nil, next // keep the council, to learn from its members how the epoch ends
		return s.listens(head)
	}
	s.first = !head.Together(s.rec.ID)
	begins := s.first || head.Epoch != next.Epoch
	final := simplex.Certificate{Ballot: simplex.Ballot{Kind: simplex.Final, Epoch: next.Epoch, Block: simplex.ID(head.ID)}}
	if !begins {
		data, err := validatorset.Certificate(l, s.rec.ID)
		if err != nil {
			return err
		}
		if final, err = validatorset.Decode(data); err != nil {
			return err
		}
	}
	if s.core != nil && s.council.Epoch == next.Epoch {
		s.council.Until = next.Until
		s.step(ctx, simplex.Input{Message: &simplex.Message{From: place, Epoch: next.Epoch, Certs: []simplex.Certificate{final}}})
		return nil
	}
	was, err := s.remembers(head)
	if err != nil {
		return err
	}
	state := was
	if was.Epoch != next.Epoch {
		state = simplex.State{Epoch: next.Epoch, Final: final, Lost: was.Lost}
		began := head.Time
		if !begins { // the seat has missed the block that began the epoch, which was made in the same hour
			began = time.UnixMilli(began).Truncate(time.Hour).UnixMilli()
		}
		if uint64(began) > was.Lost {
			state.Lost = 0
		}
		if was.Epoch > next.Epoch { // the clock or the head has gone back, and the ballots of this epoch are forgotten
			state.Lost = s.lostNow()
		}
	}
	s.council, s.want, s.lost, s.early = next, nil, state.Lost, 0
	s.listening.Store(s.lost > 0)
	if s.lost > 0 {
		s.log(s.oldCopy())
		s.tell(-1, spoken{})
	}
	s.core = simplex.New(next.Set, place, 1+rand.Uint64N(math.MaxUint64), uint64(RoundTime.Milliseconds()), state, func(b simplex.Ballot) []byte {
		seal, err := next.Sign(b, s.account, s.key)
		if err != nil {
			var by validatorset.Council
			if by, err = next.Later(l, b); err == nil {
				seal, err = by.Sign(b, s.account, s.key)
			}
		}
		if err != nil {
			s.mute = err
		}
		return seal
	}, func(place int, b simplex.Ballot, seal []byte) bool {
		if next.Signed(place, b, seal) {
			return true
		}
		by, err := next.Later(l, b)
		return err == nil && by.Signed(place, b, seal)
	})
	if x := state.Final; x.Round > 0 && objectstore.Hash(x.Block) != head.ID { // a crash came before the head moved
		s.want = &x
	} else if x := final; !begins && x.Round > state.Final.Round { // the other members are ahead
		s.step(ctx, simplex.Input{Message: &simplex.Message{From: place, Epoch: next.Epoch, Certs: []simplex.Certificate{x}}})
	}
	return s.finish()
}

func (s *seat) oldCopy() error {
	return fmt.Errorf("this may be an old copy, which lacks what this producer has signed on %s, so he does not vote before the next hour. If the folder was only moved, stop the server, and run: aergo branch restore %[1]s", s.rec.Name)
}

// lostNow returns State.Lost for a seat that has lost its state now: it may vote only in epochs that begin after this time.
func (s *seat) lostNow() uint64 { return uint64(s.ledger.Now().Add(audit.HeadAhead).UnixMilli()) }

// step passes an input to the core, and carries out the core's output in order.
func (s *seat) step(ctx context.Context, in simplex.Input) {
	if s.core == nil {
		return
	}
	in.Now, in.Work = uint64(s.begun.Add(time.Since(s.since)).UnixMilli()), len(s.waits)+s.calls.len()+s.merging > 0 && !s.council.Late(s.ledger.Now().UnixMilli())
	out := s.core.Step(in)
	if s.mute != nil { // the core has counted votes that could not be signed
		s.log(fmt.Errorf("this producer cannot vote: %w", s.mute))
		s.core, s.mute = nil, nil
		return
	}
	if out.Save != nil {
		if out.Save.Lost > 0 && s.lost == 0 { // use a later time, because another member's clock may be ahead
			s.lost = s.lostNow()
			s.listening.Store(true)
			s.log(s.oldCopy())
		}
		out.Save.Lost = max(out.Save.Lost, s.lost)
		if err := s.save(*out.Save); err != nil { // never send a ballot that is not saved
			s.log(fmt.Errorf("saving what this producer signs: %w", err))
			s.core = nil
			return
		}
	}
	s.note(len(out.Send) > 0)
	for _, m := range out.Send {
		s.tell(m.To, spoken{Message: &m})
	}
	if out.Final != nil {
		if s.want != nil {
			s.keepOldest(s.account, *s.want)
		} else {
			s.asked = time.Now()
		}
		s.want = out.Final
		if err := s.finish(); err != nil {
			s.log(err)
		}
	}
	by := s.council
	if p := out.Build; p != nil {
		s.answer(ctx, by.Epoch, func() (in simplex.Input, err error) {
			built := *p
			id, body, err := s.propose(ctx, by, *p)
			built.Block, built.Body, in.Built = simplex.ID(id), body, &built
			return in, err
		})
	}
	if p := out.Check; p != nil {
		s.answer(ctx, by.Epoch, func() (in simplex.Input, err error) {
			if err = s.check(ctx, by, *p); err == nil {
				in.Checked = p
			} else if !fault.Trouble(err) && ctx.Err() == nil {
				s.log(fmt.Errorf("the block of %s in round %d: %w", by.Members[by.Leader(p.Round)], p.Round, err))
				in.Refused, err = p, nil
			}
			return in, err
		})
	}
	for _, lie := range out.Lies {
		if err := s.accuse(by, validatorset.Lie{By: by.Members[lie[0].By], Ballots: [2]simplex.Ballot{lie[0].Ballot, lie[1].Ballot}, Seals: [2][]byte{lie[0].Sig, lie[1].Sig}}); err != nil {
			s.log(err)
		}
	}
	if out.Wake > 0 {
		if at := time.Now().Add(time.Duration(out.Wake-min(in.Now, out.Wake)) * time.Millisecond); at.Before(s.wake) || !s.wake.After(time.Now()) {
			s.wake = at
		}
	}
}

// note records for Seats.Presence which members are absent, and whether the seat speaks now.
func (s *seat) note(speaks bool) {
	s.all.mu.Lock()
	defer s.all.mu.Unlock()
	for place, account := range s.council.Members {
		s.member(account).absent = s.core.Absent(place)
	}
	if speaks {
		if time.Since(s.spoke) > silentRounds*RoundTime {
			s.woke = time.Now()
		}
		s.spoke = time.Now()
	}
}

// unanswered tells whether the seat has spoken for long without a word from a member. The caller holds Seats.mu.
func (s *seat) unanswered(account objectstore.Account) bool {
	return min(s.spoke.Sub(s.member(account).last), s.spoke.Sub(s.woke)) > silentRounds*RoundTime
}

// answer runs a Build or a Check in the background, and passes the result to the core.
func (s *seat) answer(ctx context.Context, epoch uint64, do func() (simplex.Input, error)) {
	s.works.Go(func() {
		in, err := do()
		if err != nil {
			if ctx.Err() == nil {
				s.log(err)
			}
			return
		}
		select {
		case s.done <- worked{epoch, in}:
		case <-ctx.Done():
		}
	})
}
