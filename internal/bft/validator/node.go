package validator

import (
	"cmp"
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
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/internal/bft/quorum"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
	syncing "github.com/aergo-git/aergo-git/sync"
)

// A node is this server's validator on one branch. One goroutine owns it.
type node struct {
	registry *Registry
	repo     Repository
	ledger   *ledger.Ledger
	key      crypto.Signer
	rec      branch.Record
	account  objectstore.Account
	send     func(to objectstore.Account, message []byte)
	log      func(error)

	inboxReady  chan struct{}   // has an element while messages wait
	submissions chan submission // calls from local callers
	stopped     chan struct{}   // closed when the node stops reading submissions
	results     chan taskResult
	startedAt   time.Time // start of the node, by the ledger's clock
	startedMono time.Time // the same moment by the machine's monotonic clock

	backlog    request.Backlog
	callers    map[objectstore.Hash]chan<- *ledger.Found         // see submission.final; by id of the call
	blockCalls opaque.Memo[objectstore.Hash, []objectstore.Hash] // see callsIn
	inFlight   inFlight

	units       unitPool
	unitsSentAt map[objectstore.Hash]time.Time // when each stored unit was last forwarded
	trying      atomic.Bool                    // the trial of a unit is running
	unitWasLast atomic.Bool                    // this node's last proposal was for a unit
	unitRound   atomic.Uint64                  // see Registry.UnitRound

	// Of the current epoch:
	set                 quorum.Set
	core                *simplex.Core // nil: the account is not a member, or cannot vote
	afterSingleProducer bool          // the head was made by a single producer
	nonMember           bool          // the account is not a member
	head                objectstore.Hash
	directory           objectstore.Hash // newest directory block when the node last read the head
	wake                time.Time
	lost                uint64                        // see simplex.State
	signErr             error                         // why the last vote could not be signed
	observing           atomic.Bool                   // the node does not vote, because lost is set
	pendingFinal        *simplex.Certificate          // of a final block that has not arrived yet
	requestedAt         time.Time                     // when the node last asked for that block, or got its certificate
	ahead               map[objectstore.Account]claim // heads announced by members in a later epoch
	oldest              map[objectstore.Account]claim // see keepOldest
	localCalls          []sqlcontract.Transaction     // see ownRequests.calls
	calls               callPool                      // stored at other validators
	merges              mergePool                     // stored at other validators
	readyMerges         int                           // number of merges that are ready
	sources             opaque.Map                    // sourceState by id, for the merge sources that the node has asked for
	finalSources        opaque.Map                    // ids of merge sources whose blocks are all final
	sourcesRequestedAt  time.Time                     // when the node last asked for merge sources
	recheckedAt         time.Time                     // when recheckCalls ran last
	forwarded           map[objectstore.Hash]bool     // requests that were sent to the other validators
	workers             sync.WaitGroup
	slowMerges          atomic.Int64           // number of consecutive merges that took too long
	preparing           atomic.Bool            // sources of merges are being executed
	importMu            [Missed + 1]sync.Mutex // by Purpose; see importBlocks
	arrived             notify.Signal          // sent after blocks or merges have arrived
	prefetchedRound     uint64                 // last round whose block was stored before the core asked for it

	// Guarded by Registry.mu:
	inbox         []inbound // messages that wait; see maxLoad
	members       map[objectstore.Account]*member
	lastSent      time.Time             // when this node last sent a ballot or asked for some
	activeSince   time.Time             // when it began to do so after a pause
	blockRequests map[blockRequest]bool // unanswered requests of this node for blocks
}

// member is what a node knows of another validator.
type member struct {
	lastSeen  time.Time    // when the member was last seen
	observing bool         // its last message said that it does not vote
	absent    bool         // see simplex.Core.Absent
	load      int          // size of its waiting messages; see maxLoad
	imports   int          // running calls of importAsync for its blocks
	wants     missingBlock // the block that it last asked for and still lacks
	sending   atomic.Bool  // blocks are being sent to it
}

// member returns what the node knows of a validator. The caller holds Registry.mu.
func (n *node) member(account objectstore.Account) *member {
	if n.members[account] == nil {
		n.members[account] = &member{}
	}
	return n.members[account]
}

// taskResult is the result of a Build or a Check in an epoch.
type taskResult struct {
	epoch uint64
	calls []objectstore.Hash // of the block, if it is valid
	simplex.Input
}

const (
	// maxImports is how many calls of importAsync may run or wait in the background for each member.
	maxImports = 2
	// maxLoad limits the bytes of waiting messages from one member; each message counts messageLoad extra. Further
	// messages are dropped, which the protocol tolerates. So no member can fill the memory or crowd out the others.
	maxLoad     = syncing.MaxSpoken + messageLoad
	messageLoad = 1 << 20
	// maxRefusals is how many refusals are remembered.
	maxRefusals = 10_000
	// maxForwarded is how many requests go in one message.
	maxForwarded = 1000
	// gatherPerCaller is how long new calls gather, for each call that waits already, so that they share a sync and a message. It is a
	// fraction of the time that the waiting calls will take anyway.
	gatherPerCaller = 40 * time.Microsecond
	// recentBlocks is for how many blocks the ids of the calls are remembered.
	recentBlocks = 16
	// silentRounds is after how many times RoundTime a member that does not respond counts as silent.
	silentRounds = 5
)

// RoundTime is how long a round takes at most when all is well. Only tests change it.
var RoundTime = time.Second

// run is the node's event loop, until ctx ends. It only waits while the account is not in the current validator set.
func (n *node) run(ctx context.Context) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	n.startedAt, n.startedMono = n.ledger.Now(), time.Now()
	ctx, end := context.WithCancel(ctx)
	defer n.workers.Wait()
	defer close(n.stopped)
	defer end()
	submissions := n.submissions // nil until gathered fires
	var gathered <-chan time.Time
	for ctx.Err() == nil {
		refreshed := time.Now()
		moved, arrived := n.repo.Changed(), n.arrived.Next()
		n.wake = time.Time{}
		if err := errors.Join(n.catchUp(), n.maybeCommit(), n.refresh(ctx)); err != nil {
			n.log(err)
			n.retryLater()
		}
		pause := min(4*time.Since(refreshed), RoundTime/20) // so calls are batched under load
		n.step(ctx, simplex.Input{})
		n.resetTimer(timer)
		var paused <-chan time.Time
		for again := false; !again; {
			select {
			case <-ctx.Done():
				return
			case <-moved: // votes and calls are still taken during the pause
				moved, paused = nil, time.After(time.Until(refreshed.Add(pause)))
			case <-paused:
				again = true
			case <-arrived:
				again = true
			case <-timer.C:
				again = true
			case result := <-n.results:
				if result.epoch == n.set.Epoch {
					n.setInFlight(false, result.calls)
					n.step(ctx, result.Input)
				}
			case s := <-submissions:
				n.storeSubmissions(s)
				if again = true; len(n.callers) > 1 {
					submissions, gathered = nil, time.After(min(time.Duration(len(n.callers))*gatherPerCaller, RoundTime/100))
				}
			case <-gathered:
				submissions = n.submissions
			case <-n.inboxReady:
				h := n.nextMessage()
				if err := n.handleMessage(ctx, h); err != nil {
					n.log(fmt.Errorf("a message of %s: %w", h.from, err))
				}
			}
			if !again {
				n.resetTimer(timer)
			}
		}
	}
}

// retryLater schedules another refresh after RoundTime, because something failed or has not arrived.
func (n *node) retryLater() { n.wakeBy(time.Now().Add(RoundTime)) }

// wakeBy schedules a refresh, unless an earlier one is scheduled.
func (n *node) wakeBy(at time.Time) {
	if n.wake.IsZero() || at.Before(n.wake) {
		n.wake = at
	}
}

// resetTimer sets the timer to the node's next wake time. On an idle branch it stops the timer.
func (n *node) resetTimer(timer *time.Timer) {
	if n.wake.IsZero() && (n.pendingFinal != nil || len(n.ahead) > 0) {
		n.retryLater()
	}
	if n.wake.IsZero() {
		timer.Stop()
	} else {
		timer.Reset(max(time.Until(n.wake), time.Millisecond))
	}
}

// signalInbox tells the node that a message waits.
func (n *node) signalInbox() {
	select {
	case n.inboxReady <- struct{}{}:
	default:
	}
}

// nextMessage returns the oldest message that waits.
func (n *node) nextMessage() inbound {
	n.registry.mu.Lock()
	defer n.registry.mu.Unlock()
	h := n.inbox[0]
	n.member(h.from).load -= h.load
	if n.inbox = n.inbox[1:]; len(n.inbox) > 0 {
		n.signalInbox()
	} else {
		n.inbox = nil
	}
	return h
}

// refresh starts a new epoch if the head of the branch requires one, and forwards the stored requests to the other validators.
func (n *node) refresh(ctx context.Context) error {
	l := n.ledger
	id, err := branch.Head(l.Store(), n.rec.ID)
	if err != nil {
		return err
	}
	state, err := l.DD().Head()
	if err != nil {
		return err
	}
	open := n.core == nil || n.afterSingleProducer // the validator set can change without a new block
	if id != n.head || n.core == nil && !n.nonMember || open && state.Block().ID != n.directory || n.set.Until > 0 && l.Now().UnixMilli() >= n.set.Until {
		head, err := l.History().Read(id)
		if err != nil {
			return err
		}
		if err := n.enterEpoch(ctx, head); err != nil {
			return err
		}
		n.head, n.directory = id, state.Block().ID
	}
	if n.set.Until > 0 { // this epoch ends at a fixed time, without a message
		n.retryLater()
	}
	if n.core == nil && !n.nonMember {
		n.retryLater()
		return nil
	}
	if n.pendingFinal != nil && time.Since(n.requestedAt) > RoundTime/2 {
		n.requestedAt = time.Now()
		n.requestBlock(n.set.Members, objectstore.Hash(n.pendingFinal.Block))
	}
	own, err := n.ownRequests(id)
	if err != nil {
		return err
	}
	if err := n.refreshUnits(ctx, own.units); err != nil {
		return err
	}
	n.localCalls = own.calls
	var list [][]byte
	waits := own.waits
	for _, t := range n.localCalls {
		id := t.ID()
		if n.forwarded[id] || len(list) == maxForwarded {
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
		n.forwarded[id], list = true, append(list, data)
	}
	n.releaseCallers(waits)
	merges, err := n.refreshMerges(ctx)
	if err != nil {
		return err
	}
	for _, q := range merges {
		id := q.ID()
		if waits[id] = true; n.forwarded[id] || len(list) == maxForwarded {
			continue
		}
		data, err := q.Bytes()
		if err != nil {
			return err
		}
		n.forwarded[id], list = true, append(list, data)
	}
	for id := range n.forwarded {
		if !waits[id] {
			delete(n.forwarded, id)
		}
	}
	if len(list) > 0 {
		n.sendToSet(-1, envelope{Requests: list})
	}
	if n.nonMember && len(n.localCalls) > 0 { // no member asks an outsider to repeat lost requests, so send them again
		clear(n.forwarded)
	}
	if (n.nonMember || n.lost > 0) && len(n.localCalls) > 0 {
		n.retryLater()
		if time.Since(n.recheckedAt) > RoundTime {
			n.recheckedAt = time.Now()
			return n.recheckCalls(ctx)
		}
	}
	return nil
}

// enterEpoch starts the epoch that follows a head, or tells the core about a head that a fetch has brought.
func (n *node) enterEpoch(ctx context.Context, head branch.Block) error {
	l := n.ledger
	next, ok, err := validatorset.Next(l, n.rec.ID, head)
	if err != nil {
		return err
	}
	place := next.Index(n.account)
	if n.nonMember = !ok || place < 0; n.nonMember {
		n.core, n.set = nil, next // keep the validator set, to learn from its members how the epoch ends
		return n.initState(head)
	}
	n.afterSingleProducer = !head.Together(n.rec.ID)
	begins := n.afterSingleProducer || head.Epoch != next.Epoch
	final := simplex.Certificate{Ballot: simplex.Ballot{Kind: simplex.Final, Epoch: next.Epoch, Block: simplex.ID(head.ID)}}
	if !begins {
		data, err := validatorset.Certificate(l, n.rec.ID)
		if err != nil {
			return err
		}
		if final, err = quorum.DecodeCertificate(data); err != nil {
			return err
		}
	}
	if n.core != nil && n.set.Epoch == next.Epoch {
		n.set.Until = next.Until
		n.step(ctx, simplex.Input{Message: &simplex.Message{From: place, Epoch: next.Epoch, Certs: []simplex.Certificate{final}}})
		return nil
	}
	was, err := n.loadState(head)
	if err != nil {
		return err
	}
	state := was
	if was.Epoch != next.Epoch {
		state = simplex.State{Epoch: next.Epoch, Final: final, Lost: was.Lost}
		began := head.Time
		if !begins { // the node has missed the block that began the epoch, which was made in the same hour
			began = time.UnixMilli(began).Truncate(time.Hour).UnixMilli()
		}
		if uint64(began) > was.Lost {
			state.Lost = 0
		}
		if was.Epoch > next.Epoch { // the clock or the head has gone back, and the ballots of this epoch are forgotten
			state.Lost = n.lostNow()
		}
	}
	n.set, n.pendingFinal, n.lost, n.prefetchedRound = next, nil, state.Lost, 0
	n.observing.Store(n.lost > 0)
	if n.lost > 0 {
		n.log(n.staleStateError())
		n.sendToSet(-1, envelope{})
	}
	n.core = simplex.New(next.Set, place, 1+rand.Uint64N(math.MaxUint64), uint64(RoundTime.Milliseconds()), state, func(b simplex.Ballot) []byte {
		seal, err := next.Sign(b, n.account, n.key)
		if err != nil {
			var by quorum.Set
			if by, err = validatorset.WithNewerKeys(l, next, b); err == nil {
				seal, err = by.Sign(b, n.account, n.key)
			}
		}
		if err != nil {
			n.signErr = err
		}
		return seal
	}, func(place int, b simplex.Ballot, seal []byte) bool {
		if next.VerifyBallot(place, b, seal) {
			return true
		}
		by, err := validatorset.WithNewerKeys(l, next, b)
		return err == nil && by.VerifyBallot(place, b, seal)
	})
	if x := state.Final; x.Round > 0 && objectstore.Hash(x.Block) != head.ID { // a crash came before the head moved
		n.pendingFinal = &x
	} else if x := final; !begins && x.Round > state.Final.Round { // the other members are ahead
		n.step(ctx, simplex.Input{Message: &simplex.Message{From: place, Epoch: next.Epoch, Certs: []simplex.Certificate{x}}})
	}
	return n.maybeCommit()
}

func (n *node) staleStateError() error {
	return fmt.Errorf("this folder may be an old copy that lacks votes which this validator has signed on %s, so the validator does not vote before the next hour. If the folder was only moved, stop the server, and run: aergo branch restore %[1]s", n.rec.Name)
}

// lostNow returns State.Lost for a node that has lost its state now: it may vote only in epochs that begin after this time.
func (n *node) lostNow() uint64 { return uint64(n.ledger.Now().Add(audit.HeadAhead).UnixMilli()) }

// step passes an input to the core, and carries out the core's output in order.
func (n *node) step(ctx context.Context, in simplex.Input) {
	if n.core == nil {
		return
	}
	in.Now, in.Work = uint64(n.startedAt.Add(time.Since(n.startedMono)).UnixMilli()), n.hasWork()
	out := n.core.Step(in)
	if n.signErr != nil { // the core has counted votes that could not be signed
		n.log(fmt.Errorf("this validator cannot vote: %w", n.signErr))
		n.core, n.signErr = nil, nil
		return
	}
	if out.Save != nil {
		if out.Save.Lost > 0 && n.lost == 0 { // use a later time, because another member's clock may be ahead
			n.lost = n.lostNow()
			n.observing.Store(true)
			n.log(n.staleStateError())
		}
		out.Save.Lost = max(out.Save.Lost, n.lost)
		if err := n.saveState(*out.Save); err != nil { // never send a ballot that is not saved
			n.log(fmt.Errorf("saving the votes of this validator: %w", err))
			n.core = nil
			return
		}
	}
	n.noteUnitRound()
	n.recordPresence(len(out.Send) > 0)
	for _, m := range out.Send {
		n.sendToSet(m.To, envelope{Message: &m})
	}
	if out.Final != nil {
		if n.pendingFinal != nil {
			n.keepOldest(n.account, *n.pendingFinal)
		} else {
			n.requestedAt = time.Now()
		}
		n.pendingFinal = out.Final
		if err := n.maybeCommit(); err != nil {
			n.log(err)
		}
	}
	by := n.set
	if p := out.Build; p != nil {
		n.startTask(ctx, by.Epoch, func() (in simplex.Input, err error) {
			built := *p
			id, body, err := n.propose(ctx, by, *p)
			if errors.Is(err, ErrUnitLate) { // the round is skipped, which makes the next ones longer
				return in, nil
			}
			built.Block, built.Body, in.Built = simplex.ID(id), body, &built
			return in, err
		})
	}
	if p := out.Check; p != nil {
		n.setInFlight(true, nil)
		n.startTask(ctx, by.Epoch, func() (in simplex.Input, err error) {
			if err = n.checkProposal(ctx, by, *p); err == nil {
				in.Checked = p
			} else if !fault.IsLocalFailure(err) && ctx.Err() == nil {
				n.log(fmt.Errorf("the block of %s in round %d: %w", by.Members[by.Leader(p.Round)], p.Round, err))
				in.Refused, err = p, nil
			}
			return in, err
		})
	}
	for _, evidence := range out.Equivocations {
		if err := n.reportEquivocation(by, quorum.Equivocation{By: by.Members[evidence[0].By], Ballots: [2]simplex.Ballot{evidence[0].Ballot, evidence[1].Ballot}, Seals: [2][]byte{evidence[0].Sig, evidence[1].Sig}}); err != nil {
			n.log(err)
		}
	}
	if out.Wake > 0 {
		n.wakeBy(time.Now().Add(time.Duration(out.Wake-min(in.Now, out.Wake)) * time.Millisecond))
	}
}

// recordPresence records for Registry.Presence which members are absent, and whether the node sends now.
func (n *node) recordPresence(speaks bool) {
	n.registry.mu.Lock()
	defer n.registry.mu.Unlock()
	for place, account := range n.set.Members {
		n.member(account).absent = n.core.Absent(place)
	}
	if speaks {
		if time.Since(n.lastSent) > silentRounds*RoundTime {
			n.activeSince = time.Now()
		}
		n.lastSent = time.Now()
	}
}

// unresponsive tells whether the node has been sending for long without a message from a member. The caller holds Registry.mu.
func (n *node) unresponsive(account objectstore.Account) bool {
	return min(n.lastSent.Sub(n.member(account).lastSeen), n.lastSent.Sub(n.activeSince)) > silentRounds*RoundTime
}

// startTask runs a Build or a Check in the background, and passes the result to the core.
func (n *node) startTask(ctx context.Context, epoch uint64, do func() (simplex.Input, error)) {
	n.workers.Go(func() {
		in, err := do()
		if err != nil {
			if ctx.Err() == nil {
				n.log(err)
			}
			return
		}
		result := taskResult{epoch: epoch, Input: in}
		if p := cmp.Or(in.Built, in.Checked); p != nil {
			result.calls, _ = n.callsIn(objectstore.Hash(p.Block)) // without them, all calls count as work
		}
		select {
		case n.results <- result:
		case <-ctx.Done():
		}
	})
}
