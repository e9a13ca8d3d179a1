package simplex

import (
	"container/heap"
	"encoding/binary"
	"fmt"
	"math/rand"
	"os"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// number reads a setting of a test from the environment.
func number(name string, usual int64) int64 {
	if n, err := strconv.ParseInt(os.Getenv(name), 10, 64); err == nil {
		return n
	}
	return usual
}

// plant is a fault of the caller, for TestPlanted: forget (no persistence), late (sends before it saves), or backup (an old
// copy is put back and votes).
var plant = os.Getenv("AERGO_PLANT")

// ---- a world in virtual time: one seed, one history

type event struct {
	at  uint64
	n   int
	run func()
}
type queue []event

func (q queue) Len() int           { return len(q) }
func (q queue) Less(i, j int) bool { return q[i].at < q[j].at || q[i].at == q[j].at && q[i].n < q[j].n }
func (q queue) Swap(i, j int)      { q[i], q[j] = q[j], q[i] }
func (q *queue) Push(x any)        { *q = append(*q, x.(event)) }
func (q *queue) Pop() any          { o := *q; x := o[len(o)-1]; *q = o[:len(o)-1]; return x }

type blk struct {
	id, parent           ID
	number, epoch, round uint64
}

type world struct {
	*rand.Rand
	kind    string
	story   *tale
	early   int // final blocks before the weather cleared
	now     uint64
	q       queue
	n       int
	nodes   []*node
	blocks  map[ID]*blk
	line    map[uint64]ID // the final blocks, whoever could prove them
	honest  map[Ballot]map[int]bool
	signed  map[int]map[Ballot]bool
	weight  []uint64
	epoch   uint64 // blocks
	wait    uint64
	delay   int
	loss    float64
	twice   float64
	crash   float64
	cut     [][]bool
	quiet   bool
	busy    *node // it alone has work; nil: all have
	bad     string
	born    map[ID]uint64
	final   []uint64 // propose -> final at the first node
	lies    int
	broken  int // ballots that an honest node must not sign together
	forgot  int // those of old copies that nobody has noticed
	copied  int // such copies
	ballots map[slot]ID
	crashes int
	turns   int
	fin     map[ID]bool
}

func (w *world) fail(format string, a ...any) {
	if w.bad == "" {
		w.bad = fmt.Sprintf("%d ms: ", w.now) + fmt.Sprintf(format, a...)
	}
}
func (w *world) after(d uint64, f func()) { w.n++; heap.Push(&w.q, event{w.now + d, w.n, f}) }

// set of an epoch: all but one node, another one each time; with eight, every second.
func (w *world) set(epoch uint64) (Set, []int) {
	s := Set{Crash: w.kind == "crash"}
	var who []int
	for i := range w.nodes {
		if n := len(w.nodes); w.epoch > 0 && n > 4 && n < 8 && i == int(epoch)%n {
			continue
		}
		if w.epoch > 0 && len(w.nodes) == 8 && i%2 != int(epoch)%2 {
			continue // two sets of four that share nobody
		}
		who, s.Weight = append(who, i), append(s.Weight, w.weight[i])
	}
	return s, who
}

// spare says whether every set can do without the liars, the mute and this one.
func (w *world) spare(one *node) bool {
	for epoch := range uint64(len(w.nodes)) {
		set, who := w.set(epoch)
		var all, out uint64
		for p, g := range who {
			all += set.Weight[p]
			if n := w.nodes[g]; n.evil || n == one || n.disk.state.Lost > 0 || n.forgets() {
				out += set.Weight[p]
			}
		}
		if all-out < set.trueQuorum() || !set.Crash && 3*out >= all {
			return false
		}
	}
	return true
}

// effort is the time to execute a block.
func (w *world) effort() uint64 {
	if w.kind == "calm" || w.kind == "story" {
		return 0
	}
	return 1 + uint64(w.Intn(w.delay)/4)
}

func (w *world) seals(b *blk) bool { return w.epoch > 0 && b.number > 0 && b.number%w.epoch == 0 }

// claim notes a block as final, with all below it. Two of one number: the promise is broken.
func (w *world) claim(id ID) {
	for b := w.blocks[id]; b != nil; b = w.blocks[b.parent] {
		was, ok := w.line[b.number]
		if ok && was != b.id {
			w.fail("FORK: blocks %x and %x of number %d are both final", was[:3], b.id[:3], b.number)
			return
		}
		if ok {
			return
		}
		w.line[b.number] = b.id
	}
}

// audit looks at each honest ballot the moment it is signed, and gives the liars
// every signature that they could add: it finds forks that nobody has noticed yet.
func (w *world) audit(i int, b Ballot) {
	if w.honest[b] == nil {
		w.honest[b] = map[int]bool{}
	}
	w.honest[b][i] = true
	// The rules "one" and "either", seen from outside.
	k := slot{b.Kind, b.Epoch<<32 | b.Round, i}
	was, ok := w.ballots[k]
	_, both := w.ballots[slot{Skip + Final - b.Kind, k.round, i}]
	if ok && was != b.Block || both && b.Kind != Vote {
		if w.nodes[i].forgets() {
			w.forgot++
		} else {
			w.broken++
		}
	}
	w.ballots[k] = b.Block
	if b.Kind != Final {
		return
	}
	set, who := w.set(b.Epoch)
	var sum uint64
	for p, g := range who {
		if w.honest[b][g] || w.nodes[g].evil {
			sum += set.Weight[p]
		}
	}
	if sum >= (Set{Weight: set.Weight, Crash: set.Crash}).trueQuorum() {
		w.claim(b.Block)
	}
}

// trueQuorum is written a second time, so that a wrong Quorum is seen.
func (s Set) trueQuorum() uint64 {
	var all uint64
	for _, w := range s.Weight {
		all += w
	}
	if s.Crash {
		return all/2 + 1
	}
	return (all+(all-1)/3)/2 + 1
}

// ---- a node: what `repo` and the network will be

type disk struct {
	state   State
	blocks  map[ID]bool
	head    ID
	closing map[uint64]Certificate // of the sealing blocks
}

type node struct {
	w        *world
	i        int
	evil     bool
	up       bool
	life     int
	disk     disk
	copy     *disk  // an old backup
	restored bool   // it was put back
	unseen   uint64 // nobody has noticed it; before this epoch it may have signed more than it knows
	core     *Core
	who      []int
	want     *Certificate
	wake     uint64
	old      []Message // an evil node's memory
	asked    map[ID]uint64
}

func (n *node) place() int {
	for p, g := range n.who {
		if g == n.i {
			return p
		}
	}
	return -1
}

func (n *node) start() {
	n.up = true
	n.life++
	n.want, n.wake, n.asked = nil, 0, map[ID]uint64{}
	n.open()
	if x := n.disk.state.Final; x.Round > 0 {
		n.want = &x // a crash may have come between saving this and moving the head
		n.follow()
	}
	n.step(Input{})
}

func (n *node) open() {
	var set Set
	s := n.disk.state
	set, n.who = n.w.set(s.Epoch)
	if n.evil {
		s.Lost = 1 << 62 // a liar signs by its own hand
	}
	n.core = New(set, n.place(), uint64(1+n.life), n.w.wait, s,
		func(b Ballot) []byte { return []byte{1} }, // it counts when it is sent
		func(p int, b Ballot, _ []byte) bool { return n.w.signed[n.who[p]][b] })
}

// from gives the node that sent a message.
func (n *node) from(m *Message) int {
	if m.From >= 1000 {
		return m.From - 1000
	}
	return n.who[m.From]
}

func (n *node) sign(b Ballot) {
	if n.w.signed[n.i] == nil {
		n.w.signed[n.i] = map[Ballot]bool{}
	}
	n.w.signed[n.i][b] = true
}

func (n *node) step(in Input) {
	if !n.up || n.w.bad != "" {
		return
	}
	in.Now, in.Work = n.w.now, n.work()
	out := n.core.Step(in)
	n.w.lies += len(out.Equivocations)
	for _, lie := range out.Equivocations {
		if by := n.w.nodes[n.who[lie[0].By]]; !by.evil && plant == "" && by.unseen == 0 {
			n.w.fail("node %d accuses honest node %d: %+v", n.i, by.i, lie)
		}
	}
	if m := in.Message; m != nil && out.Forged && !n.w.nodes[n.from(m)].evil {
		n.w.fail("node %d takes an honest message for forged", n.i)
	}
	die := -1 // a crash between any two of: save, send, the rest
	if !n.evil && n.w.Float64() < n.w.crash {
		die = n.w.Intn(3)
	}
	if die == 0 && plant != "late" {
		n.crash()
		return
	}
	if out.Save != nil && out.Save.Lost > 0 && !n.evil && !n.restored {
		n.w.fail("node %d thinks its memory is an old copy", n.i)
	}
	if out.Save != nil && die != 0 {
		n.disk.state = *out.Save
		if n.w.Intn(10) == 0 {
			c := n.disk
			n.copy = &c
		}
	}
	for _, m := range out.Send {
		if !n.evil {
			for _, v := range m.Votes {
				if v.By == n.place() {
					n.sign(v.Ballot)
					n.w.audit(n.i, v.Ballot)
				}
			}
		}
		if m.To == -1 {
			for g := range n.w.nodes {
				if die != 1 || n.w.Intn(2) == 0 {
					n.send(g, m)
				}
			}
		} else if m.To >= 1000 {
			n.send(m.To-1000, m)
		} else {
			n.send(n.who[m.To], m)
		}
	}
	if die >= 0 {
		n.crash()
		return
	}
	life := n.life
	alive := func(f func()) func() {
		return func() {
			if n.life == life && n.up {
				f()
			}
		}
	}
	if p := out.Build; p != nil {
		epoch := n.disk.state.Epoch
		n.w.after(n.w.effort(), alive(func() { n.build(*p, epoch) }))
	}
	if p := out.Check; p != nil {
		n.w.after(n.w.effort(), alive(func() { n.check(p) }))
	}
	if out.Wake > 0 && out.Wake != n.wake {
		n.wake = out.Wake
		n.w.after(max(out.Wake, n.w.now+1)-n.w.now, alive(func() { n.step(Input{}) }))
	}
	if out.Final != nil {
		n.want = out.Final
		n.follow()
	}
}

func (n *node) crash() {
	n.up = false
	n.life++
	n.w.crashes++
	down := uint64(n.w.Intn(2000))
	if n.w.Intn(2) == 0 {
		down = uint64(n.w.Intn(40)) // back in the same round
	}
	n.w.after(down, func() {
		if n.up {
			return
		}
		if plant == "forget" {
			n.disk.state = State{Epoch: n.disk.state.Epoch, Final: n.disk.state.Final}
		}
		if n.copy != nil && n.w.Intn(2) == 0 && n.w.busy != n && (plant == "backup" || n.w.spare(n)) {
			// Somebody puts an old backup back. It may listen, not vote, until an epoch begins of which it has forgotten nothing. If
			// nobody notices it, as with the snapshot of a whole machine, the others must tell it.
			next := n.disk.state.Epoch + 1
			n.disk, n.restored = *n.copy, true
			if plant == "backup" || n.w.kind == "bft" && n.w.Intn(2) == 0 { // with Crash, an old copy that signs again is a lie
				n.unseen = next
				n.w.copied++
			} else {
				n.disk.state.Lost = n.w.now
			}
		}
		n.start()
	})
}

// forgets tells whether a node may have signed ballots that it has forgotten, and does not know that.
func (n *node) forgets() bool { return n.disk.state.Epoch < n.unseen }

func (n *node) send(to int, m Message) {
	w := n.w
	if to == n.i {
		return
	}
	times := 1
	if w.Float64() < w.twice {
		times = 2
	}
	for range times {
		if w.cut[n.i][to] || w.Float64() < w.loss {
			continue
		}
		d := 1 + w.Intn(w.delay)
		if w.kind == "calm" {
			d = w.delay
		} else if w.story == nil && w.Intn(20) == 0 {
			d += w.Intn(8 * w.delay) // late, after others
		}
		w.after(uint64(d), func() { w.nodes[to].get(n.i, m) })
	}
}

func (n *node) get(from int, m Message) {
	if !n.up {
		return
	}
	if m.Epoch < n.disk.state.Epoch && !n.evil {
		// An old epoch: show how it ended.
		if c, ok := n.disk.closing[m.Epoch]; ok && (m.Ask || n.w.Intn(4) == 0) {
			n.send(from, Message{Epoch: m.Epoch, Certs: []Certificate{c}})
		}
		return
	}
	m.From = 1000 + from
	for p, g := range n.who {
		if g == from {
			m.From = p
		}
	}
	if n.evil && !n.w.nodes[from].evil && !n.w.quiet { // in a quiet world it only nags
		n.lie(m)
	}
	n.step(Input{Message: &m})
}

// have says whether a block is here; if not, it asks somebody for it.
func (n *node) have(id ID) bool {
	if n.disk.blocks[id] {
		return true
	}
	if n.asked[id] > n.w.now {
		return false
	}
	n.asked[id] = n.w.now + 50
	life := n.life
	for range 2 {
		o := n.w.nodes[n.w.Intn(len(n.w.nodes))]
		if n.w.cut[n.i][o.i] || !o.up || o.evil || !o.disk.blocks[id] {
			continue
		}
		n.w.after(2*uint64(1+n.w.Intn(n.w.delay)), func() {
			if n.life != life {
				return
			}
			for b := n.w.blocks[id]; b != nil && !n.disk.blocks[b.id]; b = n.w.blocks[b.parent] {
				n.disk.blocks[b.id] = true
			}
			n.follow()
		})
	}
	return false
}

// keepsProposing tells whether a node will use its turns. An old copy stops as soon as the others show it a ballot that it has forgotten.
func (n *node) keepsProposing() bool { return !n.evil && n.disk.state.Lost == 0 && !n.forgets() }

// work says whether transactions wait here.
func (n *node) work() bool { return !n.w.quiet && (n.w.busy == nil || n.w.busy == n) }

func (n *node) retry(f func()) {
	life := n.life
	n.w.after(20, func() {
		if n.life == life && n.up {
			f()
		}
	})
}

func (n *node) build(p Proposal, epoch uint64) {
	if n.disk.state.Epoch != epoch || n.core.Round() != p.Round {
		return
	}
	if !n.have(p.Parent) {
		n.retry(func() { n.build(p, epoch) })
		return
	}
	up := n.w.blocks[p.Parent]
	p.Block = p.Parent
	if n.work() && !(n.w.seals(up) && up.epoch == epoch) {
		p.Block = n.w.block(up, epoch, p.Round).id
		n.disk.blocks[p.Block] = true
	}
	n.step(Input{Built: &p})
}

func (w *world) block(up *blk, epoch, round uint64) *blk {
	b := &blk{parent: up.id, number: up.number + 1, epoch: epoch, round: round}
	binary.BigEndian.PutUint64(b.id[:], w.Uint64())
	w.blocks[b.id], w.born[b.id] = b, w.now
	return b
}

func (n *node) check(p *Proposal) {
	if n.core.Round() != p.Round {
		return
	}
	b := n.w.blocks[p.Block]
	if !n.have(p.Parent) {
		n.retry(func() { n.check(p) })
		return
	}
	if p.Block != p.Parent {
		up := n.w.blocks[p.Parent]
		if b == nil || b.parent != p.Parent || b.epoch != n.disk.state.Epoch || b.round != p.Round || n.w.seals(up) && up.epoch == b.epoch {
			n.step(Input{Refused: p})
			return
		}
		n.disk.blocks[b.id] = true
	}
	n.step(Input{Checked: p})
}

// follow moves the head to the newest final block, once all between is here.
func (n *node) follow() {
	if n.want == nil || !n.up {
		return
	}
	head := n.w.blocks[n.disk.head]
	b := n.w.blocks[n.want.Block]
	if b.number < head.number { // an old backup knows less than the branch
		n.w.claim(b.id)
		n.want = nil
		return
	}
	for b.number > head.number {
		if !n.have(b.id) {
			n.retry(n.follow)
			return
		}
		b = n.w.blocks[b.parent]
	}
	if b != head {
		n.w.fail("node %d: its final block %d is replaced", n.i, head.number)
		return
	}
	n.disk.head = n.want.Block
	if !n.w.fin[n.want.Block] {
		n.w.fin[n.want.Block] = true
		n.w.final = append(n.w.final, n.w.now-n.w.born[n.want.Block])
	}
	n.w.claim(n.disk.head)
	head, x := n.w.blocks[n.disk.head], *n.want
	n.want = nil
	if n.w.seals(head) && head.epoch == n.disk.state.Epoch {
		n.disk.closing[head.epoch] = x
		n.disk.state = n.disk.state.Next(head.id, n.w.born[head.id])
		n.w.turns++
		n.life++
		n.start()
	}
}

// ---- a liar: signs everything, shows each one something else, repeats old messages

func (n *node) lie(m Message) {
	w := n.w
	me := n.place()
	if len(n.old) < 200 {
		n.old = append(n.old, m)
	} else {
		n.old[w.Intn(200)] = m
	}
	if w.Intn(10) == 0 {
		n.send(w.Intn(len(w.nodes)), n.old[w.Intn(len(n.old))])
	}
	if me < 0 || m.Epoch != n.disk.state.Epoch {
		return
	}
	if m.Life > 0 && w.Intn(2) == 0 { // as if it had never heard of him
		n.send(n.from(&m), Message{Epoch: m.Epoch, Echo: m.Life})
	}
	for _, v := range m.Votes {
		for _, k := range []Kind{v.Kind, Vote, Skip, Final} {
			b := Ballot{k, v.Epoch, v.Round, v.Block}
			if k == Skip {
				b.Block = ID{}
			} else if b.Block == (ID{}) || w.Intn(2) == 0 {
				continue
			}
			if w.signed[n.i][b] && w.Intn(10) > 0 {
				continue
			}
			n.sign(b)
			for g := range w.nodes {
				if w.Intn(3) > 0 {
					n.send(g, Message{Epoch: m.Epoch, Votes: []Signed{{b, me, []byte{1}}}})
				}
			}
		}
	}
	set, _ := w.set(m.Epoch)
	round := n.core.Round()
	if w.Intn(8) == 0 { // forged: nobody else signed it
		if set, _ := w.set(m.Epoch); len(m.Votes) > 0 {
			x := Certificate{Ballot: m.Votes[0].Ballot}
			x.Kind = []Kind{Vote, Final}[w.Intn(2)]
			if x.Block == (ID{}) {
				x.Block = n.disk.head
			}
			for p := range set.Weight {
				x.Who[0] |= 1 << p
				x.Sigs = append(x.Sigs, []byte{1})
			}
			n.send(w.Intn(len(w.nodes)), Message{Epoch: m.Epoch, Certs: []Certificate{x}})
		}
	}
	if w.Intn(4) == 0 { // one node learns a certificate before the others
		n.send(w.Intn(len(w.nodes)), Message{Epoch: m.Epoch, Certs: n.core.certsSince(0)})
	}
	if set.Leader(round) != me || w.Intn(3) > 0 {
		return
	}
	// Its turn: different blocks, on any parent that ever stood.
	parents := []Certificate{n.core.state.Final, n.core.state.Final}
	for _, x := range n.core.state.Certs {
		if x.Kind == Vote {
			parents = append(parents, x, x)
		}
	}
	for range 2 + w.Intn(2) {
		up := parents[w.Intn(len(parents))]
		if below := w.blocks[up.Block]; below != nil && w.Intn(3) == 0 {
			up.Block = below.parent // another block than the one that stands in the round it names
		}
		if w.blocks[up.Block] == nil {
			continue
		}
		b := w.block(w.blocks[up.Block], m.Epoch, round)
		p := &Proposal{Round: round, Block: b.id, Parent: up.Block, ParentRound: up.Round}
		if w.Intn(8) == 0 {
			p.Block = p.Parent
		}
		x := Ballot{Vote, m.Epoch, round, p.Block}
		n.sign(x)
		say := Message{Epoch: m.Epoch, Certs: n.core.certsSince(0), Votes: []Signed{{x, me, []byte{1}}}, Proposal: p}
		for g := range w.nodes {
			if w.Intn(2) == 0 {
				n.send(g, say)
			}
			if w.Intn(2) == 0 { // and again, to who may have forgotten
				w.after(uint64(w.Intn(100)), func() { n.send(g, say) })
			}
		}
	}
}

// nag skips every round as soon as it begins, so that nobody falls silent.
func (n *node) nag(until uint64) {
	if p := n.place(); p >= 0 {
		b := Ballot{Skip, n.disk.state.Epoch, n.core.Round(), ID{}}
		n.sign(b)
		n.send(n.w.Intn(len(n.w.nodes)), Message{Epoch: b.Epoch, Votes: []Signed{{b, p, []byte{1}}}})
	}
	if n.w.now < until {
		n.w.after(n.w.wait/2, func() { n.nag(until) })
	}
}

// ---- one history

// live plays the history of a seed, in a world of the given kind: bft, crash, solo, calm, story, or "" for any.
func live(seed int64, kind string) *world {
	w := &world{Rand: rand.New(rand.NewSource(seed)), blocks: map[ID]*blk{}, line: map[uint64]ID{}, honest: map[Ballot]map[int]bool{}, signed: map[int]map[Ballot]bool{}, born: map[ID]uint64{}, ballots: map[slot]ID{}, fin: map[ID]bool{}}
	w.kind = []string{"bft", "bft", "bft", "bft", "bft", "bft", "crash", "solo"}[w.Intn(8)]
	if kind != "" {
		w.kind = kind
	}
	count := 4 + w.Intn(5)
	switch w.kind {
	case "solo":
		count = 1
	case "crash":
		count = 2 + w.Intn(5)
	}
	w.wait = 100
	w.delay = 2 + w.Intn(60) // three of them and the work are near the timeout
	w.loss, w.twice, w.crash = float64(w.Intn(4))*0.08, float64(w.Intn(3))*0.05, float64(w.Intn(3))*0.002
	w.epoch = []uint64{0, 3, 10}[w.Intn(3)]
	if w.kind == "calm" {
		w.wait, w.delay, w.loss, w.twice, w.crash, w.epoch, count = 10_000, 1000, 0, 0, 0, 0, 4
	}
	if w.kind == "story" {
		w.story = &tales[seed%int64(len(tales))]
		count, w.wait, w.delay, w.loss, w.twice, w.crash, w.epoch = 4, 100, w.story.delay, w.story.loss, 0, 0, 0
	}
	stop := uint64(3000 + w.Intn(5000))
	if w.kind == "bft" && w.Intn(16) == 0 { // far slower than the timeout, for long
		w.delay, stop = 500+w.Intn(2000), 30_000
	}
	genesis := w.block(&blk{}, 0, 0)
	genesis.number = 0
	for i := range count {
		w.nodes = append(w.nodes, &node{w: w, i: i})
		w.weight = append(w.weight, 1)
		if seed%3 == 0 && w.story == nil {
			w.weight[i] = uint64(1 + w.Intn(5))
		}
		w.cut = append(w.cut, make([]bool, count))
	}
	if w.kind == "bft" {
		for _, i := range w.Perm(count) {
			// Less than a third of every set, whoever is left out.
			w.nodes[i].evil = w.Intn(4) > 0 && w.spare(w.nodes[i])
		}
	}
	for _, n := range w.nodes {
		n.disk = disk{blocks: map[ID]bool{genesis.id: true}, head: genesis.id, closing: map[uint64]Certificate{},
			state: State{Final: Certificate{Ballot: Ballot{Kind: Final, Block: genesis.id}}}}
		n.start()
	}
	if t := w.story; t != nil {
		stop = 8000
		w.nodes[3].evil = t.liar
		if t.liar {
			w.nodes[3].start()
		}
		w.nodes[3].up = !t.down
		w.after(stop, func() {
			if t.down {
				w.nodes[3].start()
			}
		})
	}
	if w.kind != "calm" && (w.story == nil || w.story.cuts) {
		var weather func()
		weather = func() {
			if w.now >= stop {
				return
			}
			side := make([]int, count)
			if w.Intn(2) == 0 {
				for i := range side {
					side[i] = w.Intn(2)
				}
			}
			for i := range side {
				for j := range side {
					w.cut[i][j] = side[i] != side[j]
				}
			}
			if w.crash > 0 && w.Intn(6) == 0 { // the power fails everywhere
				for _, n := range w.nodes {
					if n.up && !n.evil {
						n.crash()
					}
				}
			}
			w.after(uint64(200+w.Intn(1500)), weather)
		}
		w.after(500, weather)
	}
	if w.kind == "calm" {
		w.run(200_000)
		return w
	}
	w.run(stop)
	// The weather clears: from now on there must be progress, everywhere.
	w.loss, w.twice, w.crash = 0, 0, 0
	if w.delay < 500 || w.Intn(2) == 0 {
		w.delay = 10
	}
	for i := range w.cut {
		clear(w.cut[i])
	}
	var top uint64
	w.early = len(w.line)
	for _, n := range w.nodes {
		top = max(top, w.blocks[n.disk.head].number)
	}
	if n := w.nodes[w.Intn(count)]; w.Intn(4) == 0 && w.epoch == 0 && w.delay == 10 && n.keepsProposing() {
		w.busy = n // the others must let it come to its turn
	}
	limit := w.now + 100_000 // ms; the timeout is 100
	for _, n := range w.nodes {
		if n.evil { // its turn can take the longest timeout, see roundTimeout
			limit += w.wait << 8
		}
	}
	for w.bad == "" {
		low := uint64(1 << 62)
		for _, n := range w.nodes {
			if !n.evil {
				low = min(low, w.blocks[n.disk.head].number)
			}
		}
		if low >= top+5 {
			break
		}
		if w.now > limit {
			for _, n := range w.nodes {
				s := n.disk.state
				w.bad += fmt.Sprintf("\n  node %d evil=%v up=%v lost=%v epoch %d round %d final round %d head %d", n.i, n.evil, n.up, s.Lost, s.Epoch, n.core.Round(), s.Final.Round, w.blocks[n.disk.head].number)
			}
			w.bad = fmt.Sprintf("STUCK: head was %d", top) + w.bad
			break
		}
		w.run(w.now + 50)
	}
	// Nothing to do. A liar can keep the others awake, but must not make them heap up rounds without a final block.
	w.quiet, w.delay = true, 10
	liars := false
	for _, n := range w.nodes {
		liars = liars || n.evil
	}
	if liars {
		if w.Intn(4) > 0 {
			return w
		}
		for _, n := range w.nodes {
			if n.evil {
				n.nag(w.now + 20_000)
			}
		}
		w.run(w.now + 20_000)
		for _, n := range w.nodes {
			if s := n.disk.state; w.bad == "" && !n.evil && n.core.Round() > s.Final.Round+8 {
				w.fail("node %d: %d rounds without a final block, %d certificates", n.i, n.core.Round()-s.Final.Round, len(s.Certs))
			}
		}
		return w
	}
	// Without liars all fall silent at the same block.
	w.run(w.now + 120_000)
	for _, n := range w.nodes {
		if w.bad == "" && (n.disk.head != w.nodes[0].disk.head || len(w.q) > 0) {
			w.fail("NOT SILENT: node %d head %d, node 0 head %d, %d events wait", n.i, w.blocks[n.disk.head].number, w.blocks[w.nodes[0].disk.head].number, len(w.q))
		}
	}
	return w
}

func (w *world) run(until uint64) {
	for w.bad == "" && len(w.q) > 0 && w.q[0].at <= until {
		e := heap.Pop(&w.q).(event)
		w.now = e.at
		e.run()
		if w.n > 3_000_000 {
			w.fail("STORM: %d events", w.n)
		}
	}
	w.now = until
}

func TestRareWorldsMakeProgress(t *testing.T) {
	tier.Slow(t)
	for name, seed := range map[string]int64{
		"an old copy is noticed after the network has recovered": 20270101080288,
		"three liars lead in a row at the longest timeout":       20270101085883,
	} {
		if w := live(seed, ""); w.bad != "" {
			t.Errorf("%s: %s", name, w.bad)
		}
	}
}

// TestCalm measures in message delays: four nodes, each message takes one.
func TestCalm(t *testing.T) {
	w := live(1, "calm")
	if w.bad != "" {
		t.Fatal(w.bad)
	}
	slow := uint64(0)
	for _, d := range w.final {
		slow = max(slow, d)
	}
	t.Logf("%d blocks in 200 delays; proposal to final at most %d.%03d delays; %d events a block", len(w.final), slow/1000, slow%1000, w.n/len(w.final))
	if slow > 3000 || len(w.final) < 95 {
		t.Error("slower than 3 delays to final, 2 a block")
	}
}

type tale struct {
	name             string
	delay            int
	loss             float64
	down, liar, cuts bool
}

var tales = []tale{
	{"calm: delay 1-10 ms, timeout 100", 10, 0, false, false, false},
	{"delay near the timeout (1-60 ms), all honest", 60, 0, false, false, false},
	{"5 % of messages lost, all honest", 10, 0.05, false, false, false},
	{"one node down, 2 % lost", 10, 0.02, true, false, false},
	{"a liar: two blocks, any parent, signs everything", 20, 0, false, true, false},
	{"partitions", 30, 0, false, false, true},
	{"all honest: slow (1-90 ms), 3 % lost, cuts", 90, 0.03, false, false, true},
}

func TestStories(t *testing.T) {
	tier.Slow(t)
	worlds := 10
	if os.Getenv("AERGO_SOAK") != "" {
		worlds = 30
	}
	for i, x := range tales {
		bad, blocks := 0, 0
		for k := range worlds {
			w := live(int64(k*len(tales)+i), "story")
			blocks += w.early
			if w.bad != "" {
				bad++
				t.Error(w.bad)
			}
		}
		t.Logf("%-50s forks or halts in %d of %d worlds, %d blocks in 8 s", x.name, bad, worlds, blocks/worlds)
	}
}

// TestWorlds plays 300 worlds (1,000 with AERGO_SOAK), or AERGO_WORLDS, from the seed AERGO_WORLD on, up to the fifth bad one.
func TestWorlds(t *testing.T) {
	usual := tier.Rounds(30, 150)
	if os.Getenv("AERGO_SOAK") != "" {
		usual = 1000
	}
	from, seeds := number("AERGO_WORLD", int64(seed.New(t))), number("AERGO_WORLDS", int64(usual))
	var next, bad, broken, forgot, copied, blocks, crashes, lies, turns atomic.Int64
	next.Store(from)
	var mu sync.Mutex
	kinds := map[string]int{}
	begun := time.Now()
	var wg sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		wg.Go(func() {
			for {
				seed := next.Add(1) - 1
				if seed >= from+seeds || bad.Load() >= 5 {
					return
				}
				w := live(seed, "")
				blocks.Add(int64(len(w.line)))
				crashes.Add(int64(w.crashes))
				lies.Add(int64(w.lies))
				turns.Add(int64(w.turns))
				copied.Add(int64(w.copied))
				forgot.Add(int64(w.forgot))
				if w.broken > 0 {
					broken.Add(1)
					t.Fail()
				}
				mu.Lock()
				kinds[w.kind]++
				mu.Unlock()
				if w.bad != "" {
					bad.Add(1)
					t.Errorf("seed %d (%s, %d nodes, epoch %d, delay %d): %s", seed, w.kind, len(w.nodes), w.epoch, w.delay, w.bad)
				}
			}
		})
	}
	wg.Wait()
	if forgot.Load() > copied.Load()/10 { // a few signed something that nobody has heard who answered, because messages get lost
		t.Error("old copies sign again")
	}
	t.Logf("%d worlds %v, %d bad, %d with forbidden ballots; %d final blocks, %d crashes, %d epoch turns, %d lies proven, %d forbidden ballots of %d old copies that nobody has noticed; %s", seeds, kinds, bad.Load(), broken.Load(), blocks.Load(), crashes.Load(), turns.Load(), lies.Load(), forgot.Load(), copied.Load(), time.Since(begun).Round(time.Millisecond))
}
