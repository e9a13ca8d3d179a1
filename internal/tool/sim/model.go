package sim

import (
	"math"
	"math/rand/v2"

	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
)

const (
	// pushTime is how many seconds a push takes with a store like Amazon's S3. It is an assumption. An owner sends one push of a
	// ledger at a time, and the calls that come meanwhile share the next block. A relay is five requests in a row.
	pushTime  = 0.06
	relayTime = 5 * pushTime

	// These are surelyLast and entriesForBase of package objectstore.
	pauseTime     = 10
	pushesForBase = 1000
)

// world is a load, ready to be played at any rate.
type world struct {
	Load
	costs   [len(Operations)]Cost
	calls   []Call
	placed  []int32
	weights []float64
}

func newWorld(l Load, m Measured, calls int) *world {
	w := &world{Load: l, calls: l.Draw(calls), placed: l.Place(), weights: l.weights()}
	for i, op := range Operations {
		w.costs[i] = m.Costs[op.Name]
	}
	return w
}

// counts says how often each operation happened.
type counts [len(Operations)]float64

// ledger is the state of a simulated ledger. Times are seconds.
type ledger struct {
	wrote        float64 // its last push
	push, relay  float64 // when its newest push and its newest relay begin. Until then, calls can join them
	making       float64 // microseconds of its owner's CPU
	blocks, more float32 // what the other owner has not fetched yet: blocks, and their further calls
	pushes       int16   // since its last base
	slot         int16   // where its host had it open
	seen         bool
}

// machine is the state of a simulated host.
type machine struct {
	counts
	open []slot
}

type slot struct {
	ledger int32
	used   float64
}

// result is what happened in a run.
type result struct {
	seconds float64
	counts  counts
	total   Cost
	branch  float64 // most microseconds of CPU that the owner of one ledger used
	busiest Cost    // of each quantity, the most that one host had
	rounds  []int   // transfers in each relay of the busiest ledger
}

// play is one run of a world.
type play struct {
	*world
	rate    float64
	steady  bool
	making  counts // the column Making
	random  *rand.Rand
	ledgers []ledger
	hosts   []machine
	rounds  []int
}

// run plays the calls at so many a second. With steady, the hosts have run for days, and the first quarter of the calls only
// opens ledgers. Otherwise the hosts begin with empty disks and no calls share a block, as in the real run.
func (w *world) run(rate float64, steady bool) result {
	p := &play{world: w, rate: rate, steady: steady, random: rand.New(rand.NewPCG(w.Seed, 1)), ledgers: make([]ledger, w.Ledgers), hosts: make([]machine, w.Hosts)}
	for op, cost := range w.costs {
		p.making[op] = cost[Making]
	}
	calls := w.calls
	if steady {
		for _, c := range calls[:len(calls)/4] {
			p.call(c)
		}
		calls = calls[len(calls)/4:]
		for i := range p.hosts {
			p.hosts[i].counts = counts{}
		}
		for i := range p.ledgers {
			p.ledgers[i].making = 0
		}
	}
	for _, c := range calls {
		p.call(c)
	}

	r := result{seconds: float64(len(calls)) / rate, busiest: Cost{}, rounds: p.rounds}
	for _, h := range p.hosts {
		h.counts[opSecond] = r.seconds
		var sum Cost
		for op, n := range h.counts {
			r.counts[op] += n
			sum = sum.Plus(n, w.costs[op])
		}
		r.total = r.total.Plus(1, sum)
		for name, n := range sum {
			r.busiest[name] = max(r.busiest[name], n)
		}
	}
	for i := range p.ledgers {
		r.branch = max(r.branch, p.ledgers[i].making)
	}
	return r
}

// add counts an operation of a ledger.
func (p *play) add(id int32, op int, n float64) {
	p.hosts[p.placed[id]].counts[op] += n
	p.ledgers[id].making += n * p.making[op]
}

// joins reports whether a call joins the request that begins at next. If not, the call gets a new request after that one.
func (p *play) joins(now float64, next *float64, takes float64) bool {
	if !p.steady {
		return false
	}
	if now < *next {
		return true
	}
	*next = max(now, *next+takes)
	return false
}

func (p *play) call(c Call) {
	now, l := 1+c.At/p.rate, &p.ledgers[c.Ledger] // at the time 1, a request that began at 0 is over
	switch {
	case !c.Transfer && p.joins(now, &l.push, pushTime):
		p.add(c.Ledger, opMoreCall, 1)
		l.more++
	case !c.Transfer:
		p.pushed(c.Ledger, now, 1)
		p.add(c.Ledger, opCall, 1)
		l.blocks++
	case p.joins(now, &l.relay, relayTime):
		p.add(c.Ledger, opMoreTransfer, 0.5)
		p.add(c.Ledger^1, opMoreTransfer, 0.5)
		if c.Ledger == 0 {
			p.rounds[len(p.rounds)-1]++
		}
	default:
		for i, id := range [2]int32{c.Ledger, c.Ledger ^ 1} {
			p.pushed(id, now, int16(2-i))
			l := &p.ledgers[id]
			p.add(id, opTransfer, 0.5)
			p.add(id, opRead, float64(l.blocks))
			p.add(id, opMoreRead, float64(l.more))
			l.blocks, l.more = 0, 0
		}
		if c.Ledger == 0 {
			p.rounds = append(p.rounds, 1)
		}
	}
}

// pushed does what package tenant does for n pushes: it opens the ledger, and closes the least recently used one.
func (p *play) pushed(id int32, now float64, n int16) {
	l, h := &p.ledgers[id], &p.hosts[p.placed[id]]
	has := int(l.slot) < len(h.open) && h.open[l.slot].ledger == id
	switch since := now - l.wrote; {
	case !l.seen && !p.before(id), l.seen && since > tenant.Cached.Seconds():
		p.add(id, opCopy, 1)
	case !has, since > (tenant.Idle + tenant.Scanning/2).Seconds():
		p.add(id, opWake, 1)
	case since > pauseTime:
		p.add(id, opPause, 1)
	}
	if !has && len(h.open) < tenant.MostOpen {
		l.slot, h.open = int16(len(h.open)), append(h.open, slot{})
	} else if !has {
		l.slot = 0
		for i, s := range h.open {
			if s.used < h.open[l.slot].used {
				l.slot = int16(i)
			}
		}
	}
	h.open[l.slot], l.wrote, l.seen = slot{id, now}, now, true
	if l.pushes += n; l.pushes >= pushesForBase {
		l.pushes -= pushesForBase
		p.add(id, opBase, 1)
	}
}

// before draws the past of a ledger at its first call, and reports whether its host still has its folder.
func (p *play) before(id int32) bool {
	if !p.steady {
		return false
	}
	l, share := &p.ledgers[id], p.weights[id/2]
	if id >= 2 {
		share -= p.weights[id/2-1]
	}
	l.pushes = int16(p.random.IntN(pushesForBase))
	if p.Transfers > 0 {
		l.blocks = float32((1 - p.Transfers) / p.Transfers / 2)
	}
	used := p.rate * share * (1 + p.Transfers) / 2 // times a second: a transfer uses both ledgers
	return p.random.Float64() > math.Exp(-used*tenant.Cached.Seconds())
}
