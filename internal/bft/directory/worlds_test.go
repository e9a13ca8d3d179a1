package directory

import (
	"errors"
	"fmt"
	"math/bits"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// TestWorlds plays AERGO_WORLDS worlds from the seed AERGO_WORLD on. In each, the owner replaces the validators, changes the key
// of one, and grants a role, while fewer than a third of each set lie or are dead, the others crash, and the network loses,
// repeats and delays messages, or splits. Two drafts must never be final for one block. When the network has healed, these
// changes and a revocation must reach every honest validator.
func TestWorlds(t *testing.T) {
	setting := func(name string, usual int) int {
		if text := os.Getenv(name); text != "" {
			return must(strconv.Atoi(text))
		}
		return usual
	}
	scenarios := []*scenario{newScenario("abcd", "abce"), newScenario("abcd", "efgh"), newScenario("abcd", "abcde"), newScenario("abcdefg", "abch")}
	first, count := setting("AERGO_WORLD", int(seed.New(t))), setting("AERGO_WORLDS", tier.Rounds(4, 200))
	var total counts
	for seed := first; seed < first+count; seed++ {
		w := newWorld(uint64(seed), scenarios[seed%len(scenarios)], &total)
		if w.play(); w.failure != nil {
			t.Fatalf("AERGO_WORLD=%d, after %d ms: %v", seed, w.now-genesisTime, w.failure)
		}
	}
	t.Logf("counted: %d worlds without a fork or a halt: %+v", count, total)
}

type counts struct{ blocks, blocksBeforeHealing, liars, dead, crashes, faultsNoticed int }

const interval = 100 // ms

// world is one history in virtual time.
type world struct {
	*rand.Rand
	*scenario
	total   *counts
	servers []*server
	now     int64
	events  map[int64][]func() // by time
	failure error

	healed             bool
	delay, loss, crash int // at most so many ms; percent of the messages; percent of the writes

	chain   map[uint64]object.Hash    // by number, the block that somebody has accepted
	final   map[uint64]simplex.ID     // by number, the draft that the liars could prove final
	signers map[simplex.Ballot]uint32 // a bit for each honest validator that has sent the ballot
}

func newWorld(seed uint64, sc *scenario, total *counts) *world {
	w := &world{Rand: rand.New(rand.NewPCG(seed, 0)), scenario: sc, total: total, now: genesisTime, events: map[int64][]func(){},
		chain: map[uint64]object.Hash{}, final: map[uint64]simplex.ID{}, signers: map[simplex.Ballot]uint32{}}
	w.delay, w.loss, w.crash = 2+w.IntN(70), 8*w.IntN(4), 2*w.IntN(3)
	for i, name := range sc.names {
		w.servers = append(w.servers, &server{world: w, name: name, account: sc.accounts[i], states: []*state{sc.start}, seconded: map[simplex.Ballot]bool{}})
	}
	for _, i := range w.Perm(len(w.servers)) {
		switch s := w.servers[i]; {
		case !w.tolerates(s) || w.chance(60):
		case w.chance(75):
			s.liar = true
			total.liars++
		default:
			s.dead = true
			total.dead++
		}
	}
	return w
}

// tolerates reports whether less than a third of each set is faulty if one more server is.
func (w *world) tolerates(more *server) bool {
	for _, set := range w.sets {
		faulty := 0
		for _, s := range w.servers {
			if (s == more || s.faulty()) && strings.Contains(set, s.name) {
				faulty++
			}
		}
		if 3*faulty >= len(set) {
			return false
		}
	}
	return true
}

func (w *world) chance(percent int) bool           { return w.IntN(100) < percent }
func (w *world) serverOf(a object.Account) *server { return w.servers[slices.Index(w.accounts, a)] }

func (w *world) fail(format string, args ...any) {
	if w.failure == nil {
		w.failure = fmt.Errorf(format, args...)
	}
}

func (w *world) in(ms int, event func()) {
	at := w.now + int64(max(1, ms))
	w.events[at] = append(w.events[at], event)
}

func (w *world) run(ms int) {
	for end := w.now + int64(ms); w.now < end && w.failure == nil; {
		w.now++
		for _, event := range w.events[w.now] {
			event()
		}
		delete(w.events, w.now)
	}
}

func (w *world) play() {
	for _, s := range w.servers {
		if !s.dead {
			s.start()
		}
	}
	last := len(w.changes) - 1
	for _, op := range w.changes[:last] {
		w.in(w.IntN(300), func() { w.submit(op) })
	}
	for range 2 + w.IntN(4) {
		split, blackout := w.chance(35), w.chance(4*w.crash)
		for _, s := range w.servers {
			s.apart = split && w.chance(50)
			if blackout {
				s.powerOff()
			}
		}
		w.run(100 + w.IntN(600))
	}
	w.total.blocksBeforeHealing += len(w.chain)

	w.healed, w.delay, w.loss, w.crash = true, 10, 0, 0
	w.submit(w.changes[last])
	behind := func(s *server) bool {
		return !s.faulty() && strings.Contains(w.sets[1], s.name) && len(s.blocks) < len(w.changes)
	}
	for limit := w.now + 1000*interval; w.failure == nil && slices.ContainsFunc(w.servers, behind); w.run(interval / 2) {
		if w.now > limit {
			w.fail("HALT after %d blocks", len(w.chain))
		}
	}
	w.total.blocks += len(w.chain)
	if !slices.ContainsFunc(w.servers, (*server).faulty) {
		if w.run(20 * interval); len(w.events) > 0 {
			w.fail("the validators do not fall silent")
		}
	}
}

// submit gives a change to one honest server. It tries another only if that one crashes or is not a validator.
func (w *world) submit(op dd.SignedOperation) {
	again := func(reason error) {
		if !fault.Is(reason, fault.RequestDone) {
			w.in(10, func() { w.submit(op) })
		}
	}
	s := w.servers[w.IntN(len(w.servers))]
	if s.faulty() || s.machine == nil || s.machine.pending != nil {
		again(nil)
		return
	}
	s.machine.pending = &submission{[]dd.SignedOperation{op}, again}
	s.step("", nil)
}

// audit sees each ballot that an honest validator sends. It adds the signatures of all liars, and so finds forks that nobody has
// used yet.
func (w *world) audit(by *server, v simplex.Signed) {
	if w.signers[v.Ballot]&(1<<v.By) != 0 {
		return
	}
	w.signers[v.Ballot] |= 1 << v.By
	if slices.ContainsFunc(by.sent, func(b simplex.Ballot) bool { return simplex.Contradict(b, v.Ballot) }) {
		w.fail("honest validator %s contradicts itself in round %d", by.name, v.Round)
	}
	by.sent = append(by.sent, v.Ballot)
	if v.Kind != simplex.Final || v.Block == simplex.ID(by.machine.head.ID) {
		return
	}
	signatures, n := bits.OnesCount32(w.signers[v.Ballot]), len(by.machine.validators)
	for _, a := range by.machine.validators {
		if w.serverOf(a).liar {
			signatures++
		}
	}
	if 3*signatures > 2*n {
		if other, ok := w.final[v.Epoch]; ok && other != v.Block {
			w.fail("FORK: two drafts of block %d are final", v.Epoch)
		}
		w.final[v.Epoch] = v.Block
	}
}

// server is the host of a machine.
type server struct {
	world             *world
	name              string
	account           object.Account
	liar, dead, apart bool
	machine           *machine // nil while it is off
	wake              int64
	sent              []simplex.Ballot
	seconded          map[simplex.Ballot]bool // see lie

	// Its disk:
	votes  votes
	blocks []dd.SealedBlock
	states []*state // before each block, and after the last
}

var errPower = errors.New("the power has failed")

func (s *server) faulty() bool { return s.liar || s.dead }
func (s *server) tip() *state  { return s.states[len(s.blocks)] }

func (s *server) start() {
	w := s.world
	s.machine = &machine{host: s, account: s.account, interval: interval, saved: s.votes, nonce: func() uint64 { return w.Uint64() | 1 }}
	s.machine.warn = func(err error) {
		w.total.faultsNoticed++
		if !slices.ContainsFunc(w.servers, func(s *server) bool { return s.liar }) {
			w.fail("%s accuses an honest validator: %w", s.name, err)
		}
	}
	s.step("", nil)
}

func (s *server) powerOff() {
	if s.machine == nil {
		return
	}
	if p := s.machine.pending; p != nil {
		p.done(errPower)
	}
	s.machine = nil
	s.world.total.crashes++
	s.world.in(s.world.IntN([]int{30, 500}[s.world.IntN(2)]), s.start)
}

func (s *server) step(from object.Account, in *message) {
	w := s.world
	if s.machine == nil {
		return
	}
	switch wake, err := s.machine.step(w.now, from, in); {
	case errors.Is(err, errPower):
		s.powerOff()
	case err != nil:
		w.fail("%s: %w", s.name, err)
	case wake > 0 && wake != s.wake:
		s.wake = wake
		w.in(int(wake-w.now), func() { s.step("", nil) })
	}
}

func (s *server) head() (rules, error)                    { return s.tip(), nil }
func (s *server) sign(ballot object.Hash) ([]byte, error) { return s.tip().sign(s.name, ballot) }

// after returns at most two blocks, so that catching up can take several messages.
func (s *server) after(block object.Hash) ([]dd.SealedBlock, error) {
	i := slices.IndexFunc(s.states, func(at *state) bool { return at.Block().ID == block })
	if i < 0 {
		return nil, nil
	}
	return s.blocks[i:min(i+2, len(s.blocks))], nil
}

func (s *server) accept(chain []dd.SealedBlock) error {
	w := s.world
	for _, sealed := range chain {
		next, err := s.tip().next(sealed)
		if err != nil {
			return err
		}
		b := next.Block()
		if other, ok := w.chain[b.Number]; ok && other != b.ID {
			w.fail("FORK: two blocks have the number %d", b.Number)
		}
		if _, ok := w.final[b.Number]; !ok {
			w.fail("%s accepts block %d, which no quorum has finalized", s.name, b.Number)
		}
		w.chain[b.Number] = b.ID
		s.blocks, s.states = append(s.blocks, sealed), append(s.states, next)
	}
	return nil
}

// save can lose the power before or after the write.
func (s *server) save(v votes) error {
	w := s.world
	if v.State.Lost > 0 && !s.liar {
		w.fail("%s has forgotten a ballot", s.name)
	}
	fails := w.chance(w.crash)
	if !fails || w.chance(50) {
		s.votes = v
		if self := s.machine.self; v.State.Final.By(self) && !s.liar { // this ballot may leave only within the certificate
			w.audit(s, simplex.Signed{Ballot: v.State.Final.Ballot, By: self})
		}
	}
	if fails {
		return errPower
	}
	return nil
}

func (s *server) send(to object.Account, m message) {
	w, receiver := s.world, s.world.serverOf(to)
	if c := m.Consensus; c != nil && !s.liar {
		for _, v := range c.Votes {
			if v.By == s.machine.self {
				w.audit(s, v)
			}
		}
	}
	if w.chance(w.loss) || !w.healed && s.apart != receiver.apart || s.liar && w.chance(20) {
		return
	}
	deliver := func() {
		receiver.step(s.account, &m)
		if receiver.liar && !s.liar && receiver.machine != nil {
			receiver.lie(m)
		}
	}
	w.in(w.IntN(w.delay), deliver)
	if !w.healed && w.chance(5) {
		w.in(w.IntN(8*w.delay), deliver)
	}
}
