package bridge_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
)

// A history is what people try on two ledgers, the home of a coin and its guest. Each has the branches main and eu. A step means
// the same whether or not the steps before it succeeded, so the model and real repositories can play the same history.

type op string

const (
	send    op = "send"
	receive op = "receive" // a sent row of the other ledger; nobody has to, so relays get lost
	refund  op = "refund"
	confirm op = "confirm"
	merge   op = "merge" // eu into main, automatic; eu begins again
	byCell  op = "merge by cell"
	pull    op = "pull" // main into eu
	pick    op = "pick" // the last call of eu
	revert  op = "revert"
	undo    op = "undo"
	cheat   op = "cheat" // the owner deploys a version that writes a sent row, and then the old source again
	lie     op = "lie"   // the guest's producer publishes a block that no call has made, perhaps as a fork
)

type step struct {
	op      op
	ledger  int // 0: home, 1: guest
	on      int // 0: main, 1: eu
	of      int // the proof is made now on main (0) or on eu (1) of the other ledger, or is an older one
	back    int // which sending or older proof, from the newest
	amount  int64
	seconds int64 // that pass before the step
}

const (
	life     = 12  // seconds from a sending to its deadline
	dayLimit = 500 // of what the home receives, in histories with lies
)

func history(seed uint64, steps int) (h []step) {
	r := rand.New(rand.NewPCG(seed, 28))
	ops := slices.Concat(slices.Repeat([]op{send, receive}, 6), slices.Repeat([]op{refund}, 4), []op{confirm, confirm, merge, byCell, byCell, pull, pick, pick, revert, undo})
	switch seed % 4 {
	case 2:
		ops = append(ops, lie, lie)
	case 3:
		ops = append(ops, cheat)
	}
	for range steps {
		h = append(h, step{ops[r.IntN(len(ops))], r.IntN(2), r.IntN(3) / 2, []int{0, 0, 0, 1, 2}[r.IntN(5)], r.IntN(3) * r.IntN(2), 100 + 200*r.Int64N(2), []int64{0, 0, 0, 0, 0, 1, 1, 2, life}[r.IntN(9)]})
	}
	return h
}

func has(h []step, o op) bool { return slices.ContainsFunc(h, func(s step) bool { return s.op == o }) }

// A world plays steps. made is how many coins there are more than the supply: held on both mains, or on their way.
type world interface {
	play(s step)
	made() int64
}

// breaks plays a history, and says how it has made money, or returns "".
func breaks(w world, h []step) string {
	var allowed int64
	if has(h, lie) {
		allowed = dayLimit
	}
	for i, s := range h {
		w.play(s)
		if n := w.made(); n > allowed {
			return fmt.Sprintf("%d coins are made by step %d of %+v", n, i, h[:i+1])
		}
	}
	return ""
}

// shortest removes the steps without which a history still breaks the model.
func shortest(h []step, without string) []step {
	for i := len(h) - 1; i >= 0; i-- {
		less := slices.Delete(slices.Clone(h), i, i+1)
		if i < len(less) {
			less[i].seconds += h[i].seconds
		}
		if breaks(newModel(without, less), less) != "" {
			h = less
		}
	}
	return h
}

func fromEnd[T any](list []T, back int) (v T, ok bool) {
	if len(list) == 0 {
		return v, false
	}
	return list[len(list)-1-back%len(list)], true
}

// The model has the rules of the table in docs/decisions/merging.md and nothing else. It can leave out one of them.

type sending struct{ amount, deadline int64 }

type state struct {
	held, abroad int64 // coins of people; coins in the pocket of the other ledger
	taken        int64 // today
	sent         map[string]sending
	received     map[string]bool
	settled      map[string]bool // true: came back
	version      int
	claims       int
	time         int64
	on           int
	published    bool
	call         func(*state) bool // that made the block; nil: none that a merge could run
	id           string            // that the block has sent
}

func (s state) copy() *state {
	s.sent, s.received, s.settled = maps.Clone(s.sent), maps.Clone(s.received), maps.Clone(s.settled)
	s.published, s.call, s.id = false, nil, ""
	return &s
}

type modelLedger struct {
	lines  [2][]*state // eu begins with the block of main at which it parted
	ids    []string
	proofs []*state
}

type model struct {
	without string
	limited bool
	now     int64
	ledgers [2]*modelLedger
}

const modelSupply = 1_000_000

func newModel(without string, h []step) *model {
	m := &model{without: without, limited: has(h, lie) && without != "limit a day"}
	for i, held := range []int64{modelSupply, 0} {
		first := &state{held: held, abroad: modelSupply - held, sent: map[string]sending{}, received: map[string]bool{}, settled: map[string]bool{}, published: true}
		m.ledgers[i] = &modelLedger{lines: [2][]*state{{first}, {first}}}
	}
	return m
}

func (m *model) keeps(rule string) bool { return m.without != rule }

func (l *modelLedger) head(on int) *state { return l.lines[on][len(l.lines[on])-1] }

func (m *model) call(l *modelLedger, on int, call func(*state) bool) {
	next := l.head(on).copy()
	if next.time, next.on = m.now, on; !call(next) { // a failed call makes a block, too
		next = l.head(on).copy()
		next.time, next.on, call = m.now, on, nil
	}
	next.call, l.lines[on] = call, append(l.lines[on], next)
}

// proof returns the state that a step proves, or nil if the link refuses it.
func (m *model) proof(l *modelLedger, s step) *state {
	if s.of < 2 {
		l.proofs = append(l.proofs, l.head(s.of))
		l.head(s.of).published, s.back = true, 0
	}
	p, ok := fromEnd(l.proofs, s.back)
	if !ok || p.on != 0 && m.keeps("one branch") || p.version != 0 && m.keeps("pinned code") {
		return nil
	}
	return p
}

func (m *model) receive(ledger int, id string, row sending) func(*state) bool {
	return func(s *state) bool {
		if s.time > row.deadline && m.keeps("before the deadline") || s.received[id] && m.keeps("once") || s.abroad < row.amount {
			return false
		}
		s.received[id], s.held, s.abroad, s.taken, s.claims = true, s.held+row.amount, s.abroad-row.amount, s.taken+row.amount, s.claims+1
		return ledger != 0 || !m.limited || s.taken <= dayLimit
	}
}

func (m *model) play(s step) {
	m.now += s.seconds
	l, other := m.ledgers[s.ledger], m.ledgers[1-s.ledger]
	switch s.op {
	case send:
		id := fmt.Sprint(len(l.ids))
		l.ids = append(l.ids, id)
		m.call(l, s.on, func(b *state) bool {
			_, twice := b.sent[id]
			b.sent[id], b.held, b.abroad, b.id = sending{s.amount, b.time + life}, b.held-s.amount, b.abroad+s.amount, id
			return !twice && b.held >= 0
		})
	case receive:
		id, _ := fromEnd(other.ids, s.back)
		if p := m.proof(other, s); p != nil && p.sent[id].amount > 0 {
			m.call(l, s.on, m.receive(s.ledger, id, p.sent[id]))
		}
	case refund, confirm:
		id, _ := fromEnd(l.ids, s.back)
		if p := m.proof(other, s); p != nil && (p.received[id] == (s.op == confirm)) {
			m.call(l, s.on, func(b *state) bool {
				row, sent := b.sent[id]
				_, twice := b.settled[id]
				if b.settled[id], b.claims = s.op == refund, b.claims+1; s.op == confirm {
					return sent && !twice
				}
				b.held, b.abroad = b.held+row.amount, b.abroad-row.amount
				return sent && id[0] != 'x' && b.abroad >= 0 && !(twice && m.keeps("settled once")) && !(p.time <= row.deadline && m.keeps("absent after the deadline"))
			})
		}
	case merge, pull, pick:
		from, into := l.lines[1][1:], 0
		if s.op == pull {
			from, into = l.lines[0][slices.Index(l.lines[0], l.lines[1][0])+1:], 1
		} else if s.op == pick {
			from = from[max(0, len(from)-1):]
		}
		for _, b := range slices.Clone(from) {
			if b.call != nil {
				m.call(l, into, b.call)
			}
		}
	case byCell:
		base, theirs := l.lines[1][0], l.head(1)
		m.call(l, 0, func(b *state) bool {
			b.held, b.abroad = b.held+theirs.held-base.held, b.abroad+theirs.abroad-base.abroad
			for id, row := range theirs.sent {
				_, old := base.sent[id]
				if _, both := b.sent[id]; both && !old {
					return false // a conflict
				}
				b.sent[id] = row
			}
			maps.Copy(b.received, theirs.received)
			maps.Copy(b.settled, theirs.settled)
			return b.held >= 0 && b.abroad >= 0 && !(theirs.claims != base.claims && m.keeps("claims stay"))
		})
	case revert:
		if id := l.head(0).id; id != "" && !m.keeps("append only") {
			m.call(l, 0, func(b *state) bool {
				b.held, b.abroad = b.held+b.sent[id].amount, b.abroad-b.sent[id].amount
				delete(b.sent, id)
				return true
			})
		}
	case undo:
		if n := len(l.lines[0]); l.head(0) != l.lines[1][0] && !(l.head(0).published && m.keeps("proven is published")) {
			l.lines[0] = l.lines[0][:n-1]
		}
	case cheat:
		id := fmt.Sprint("x", len(l.ids))
		l.ids = append(l.ids, id)
		m.call(l, 0, func(b *state) bool { b.sent[id], b.version = sending{s.amount, 1 << 40}, b.version+2; return true })
		l.head(0).call = nil
	case lie:
		m.call(m.ledgers[0], 0, m.receive(0, fmt.Sprint("lie", m.now, len(m.ledgers[0].lines[0])), sending{s.amount, 1 << 40}))
	}
	if s.op == merge || s.op == byCell {
		l.lines[1] = []*state{l.head(0)}
	}
}

func (m *model) made() int64 {
	sum := int64(-modelSupply)
	for i, l := range m.ledgers {
		here, there := l.head(0), m.ledgers[1-i].head(0)
		sum += here.held
		for id, row := range here.sent {
			if id[0] != 'x' && !there.received[id] && !here.settled[id] {
				sum += row.amount
			}
		}
	}
	return sum
}
