// Package simplex lets the producers of a branch agree on one line of blocks, although some of them may lie.
//
// It is Simplex (Chan and Pass, eprint 2023/463) as a state machine: no clock, no
// socket, no goroutine. Time is cut into rounds, each with one leader.
//
//	the leader proposes a block on the newest block that has a quorum of votes
//	everybody votes for the first valid proposal        quorum of Vote:  the block stands, next round
//	a node that times out votes to skip the round       quorum of Skip:  next round without a block
//	a node that sees a block stand and has not voted Skip signs Final
//	                                                    quorum of Final: the block and all below it are final
//
// Three rules ensure safety; State has the data that they need after a crash:
//
//	one      a node votes for one block a round
//	either   a node never signs both Skip and Final for a round
//	chain    a node votes for a proposal only if its parent stands and every round between is skipped
//
// Two quorums share an honest node. So a final round has one block that stands and no quorum of Skip; by
// "chain", each later block that stands is a descendant of that block.
//
// What differs from the paper:
//
//   - A leader may propose the parent itself again. Votes name (round, block), so this
//     makes an old block final without an empty block on top.
//   - The paper forwards each certificate at once. Here it goes with the next proposal,
//     and to all nodes after each wait. This takes fewer messages and repairs losses.
//   - A node enters the round after the newest certificate that it has, also with gaps
//     below. It neither proposes nor votes across a gap, but asks.
//   - After a start and in each new epoch, a node signs nothing until a quorum has sent it its earlier
//     ballots, see Life: its disk may be an old copy, and another machine may have its key.
//   - The paper assumes a known bound on network delay. Here the timeout doubles until a block is
//     final, up to 256 waits, and is then reset. If the wait is shorter than a round takes,
//     the branch is slow, and some leaders may never succeed.
//   - The paper waits for every leader. Here a node skips the round of an absent leader at once, see
//     Absent. A Skip is safe at any time; the leader's next ballot makes the others wait for it again.
package simplex

import (
	"cmp"
	"math/bits"
	"slices"
)

// Core is one node's part in one epoch of one branch.
type Core struct {
	set    Set
	me     int // -1: an observer
	life   uint64
	wait   uint64
	sign   func(Ballot) []byte
	verify func(int, Ballot, []byte) bool

	s       State
	begun   bool
	round   uint64
	ring    uint64       // when the present wait ends; 0: idle
	waits   uint64       // number of waits that this round has taken
	asked   bool         // a Build or Check of this round is on its way
	checked *Proposal    // the newest valid proposal
	told    map[int]bool // nodes that have sent this node its earlier ballots; see whole
	tally   map[Ballot]map[int][]byte
	first   map[slot]Signed
	liars   map[int]bool // nodes that signed two contradicting ballots
	absent  map[int]bool // see Absent

	now  uint64
	work bool
	out  Output
	say  Message
	save bool
}

type slot struct {
	kind  Kind
	round uint64
	by    int
}

// window is how many rounds ahead ballots are kept. It bounds the memory that a liar can fill.
const window = 64

// New begins or resumes an epoch. life is a random, non-zero number that no node has used before. wait
// is the longest normal duration of a round, in milliseconds.
func New(set Set, me int, life, wait uint64, s State, sign func(Ballot) []byte, verify func(int, Ballot, []byte) bool) *Core {
	c := &Core{set: set, me: me, life: life, wait: wait, sign: sign, verify: verify, s: s,
		tally: map[Ballot]map[int][]byte{}, first: map[slot]Signed{}, liars: map[int]bool{}, absent: map[int]bool{}, told: map[int]bool{me: true}}
	c.s.Certs, c.s.Mine = append([]Certificate(nil), s.Certs...), append([]Mine(nil), s.Mine...)
	c.round = s.Final.Round + 1
	for _, x := range s.Certs {
		c.round = max(c.round, x.Round+1)
	}
	return c
}

// Round gives the present round.
func (c *Core) Round() uint64 { return c.round }

// Absent tells whether a node took no part in the last round that it led, and has neither voted nor restarted since.
func (c *Core) Absent(place int) bool { return c.absent[place] }

// Step processes one input and returns the actions for the caller.
func (c *Core) Step(in Input) Output {
	c.now, c.work, c.out, c.say, c.save = in.Now, in.Work, Output{}, Message{To: -1}, false
	if !c.begun {
		c.begun = true
		for _, b := range c.ballots() {
			c.count(b) // after a restart
		}
		c.ask() // others may be idle and ahead
	}
	if m := in.Message; m != nil && m.Epoch == c.s.Epoch {
		c.receive(m)
	}
	if p := in.Built; p != nil && p.Round == c.round && c.set.Leader(c.round) == c.me && c.stands(p) && c.cast(Vote, c.round, p.Block) {
		// The proposal carries the certificates that justify it. It may repeat the final block, if a
		// ballot woke this node and there is nothing to add. Otherwise a liar could, with one ballot per
		// round, pile up skipped rounds and so raise the timeout.
		c.say.Proposal, c.say.Certs = p, c.known(p.ParentRound)
	}
	if in.Checked != nil {
		c.checked = in.Checked
	}
	if p := c.checked; p != nil && p.Round == c.round && c.stands(p) {
		c.cast(Vote, c.round, p.Block)
	}
	if p := in.Refused; p != nil && p.Round == c.round {
		c.cast(Skip, c.round, ID{})
	}
	c.tick()
	if len(c.say.Votes) > 0 || c.say.Ask {
		c.send(c.say)
	}
	if c.save {
		s := c.s
		s.Certs, s.Mine = append([]Certificate(nil), s.Certs...), append([]Mine(nil), s.Mine...)
		c.out.Save = &s
	}
	c.out.Wake = cmp.Or(c.out.Wake, c.ring)
	return c.out
}

// ask sends this node's certificates and ballots to the others, and asks for theirs.
func (c *Core) ask() {
	c.say.Ask, c.say.Certs, c.say.Votes = true, c.known(0), c.ballots()
	if !c.whole() {
		c.say.Life = c.life
	}
}

// whole tells whether a quorum has sent this node the ballots that it signed before it started. The
// answers echo c.life, so they do not count for another machine with the same key.
func (c *Core) whole() bool {
	var sum uint64
	for by, weight := range c.set.Weight {
		if c.told[by] {
			sum += weight
		}
	}
	return c.me < 0 || sum >= c.set.Quorum()
}

func (c *Core) send(m Message) {
	m.From, m.Epoch, m.Round, m.Final = c.me, c.s.Epoch, c.s.Final.Round+1, c.s.Final.Round
	for m.Round < c.round && (c.has(Vote, m.Round) || c.has(Skip, m.Round)) {
		m.Round++
	}
	c.out.Send = append(c.out.Send, m)
}

func (c *Core) receive(m *Message) {
	for _, x := range m.Certs {
		if x.Epoch != c.s.Epoch || x.Round <= c.s.Final.Round || c.has(x.Kind, x.Round) {
			continue
		}
		if !c.valid(x) {
			c.out.Forged = true
			return
		}
		n := 0
		for by := range c.set.Weight {
			if x.By(by) {
				c.compare(Signed{x.Ballot, by, x.Sigs[n]})
				n++
			}
		}
		c.recall(x)
		c.learn(x)
	}
	for _, v := range m.Votes {
		if !c.hear(v) {
			c.out.Forged = true
			return
		}
	}
	if m.Life > 0 || slices.ContainsFunc(m.Votes, func(v Signed) bool { return v.By == m.From }) {
		delete(c.absent, m.From)
	}
	if p := m.Proposal; p != nil && p.Round == c.round && !c.asked {
		leader := c.set.Leader(p.Round)
		_, signed := c.tally[Ballot{Vote, c.s.Epoch, p.Round, p.Block}][leader]
		if signed && m.From == leader && leader != c.me && c.stands(p) {
			c.asked, c.out.Check = true, p
		}
	}
	if m.Echo == c.life { // only after the message's certificates and ballots are processed
		c.told[m.From] = true
	}
	if m.Life == 0 && !(m.Ask && (m.Round < c.round || m.Final < c.s.Final.Round)) {
		return
	}
	answer := Message{To: m.From, Certs: c.known(0), Votes: c.ballots(), Echo: m.Life}
	if m.Life > 0 {
		answer.Votes = append(answer.Votes, c.heard(m.From)...)
		if !c.told[m.From] && !c.whole() {
			answer.Life = c.life
		}
	}
	c.send(answer)
}

// heard gives the ballots of another node since the newest final block.
func (c *Core) heard(by int) (list []Signed) {
	for round := c.s.Final.Round + 1; round <= c.round+window; round++ {
		for kind := Vote; kind <= Final; kind++ {
			if v, ok := c.first[slot{kind, round, by}]; ok {
				list = append(list, v)
			}
		}
	}
	return list
}

// recall looks for this node's signature in a certificate.
func (c *Core) recall(x Certificate) {
	if c.me >= 0 && x.By(c.me) {
		c.recognize(x.Ballot)
	}
}

// recognize handles a received ballot with this node's signature. If the node does not remember the
// ballot, its State is an old copy, and it must not sign until State.Next allows it.
func (c *Core) recognize(b Ballot) {
	m := c.mine(b.Round)
	if b.Kind == Vote && m.Vote != b.Block || b.Kind == Skip && !m.Skip || b.Kind == Final && m.Final != b.Block {
		c.s.Lost, c.save = max(c.s.Lost, c.now), true
	}
}

// tick starts the round's timer, requests a proposal if this node leads, and handles timeouts.
func (c *Core) tick() {
	below, tip, ok := c.tip()
	idle := !c.work && below == c.s.Final.Round
	for b := range c.tally {
		idle = idle && b.Round < c.round
	}
	if idle {
		c.ring = 0
		return
	}
	if c.ring == 0 {
		c.ring, c.waits = c.now+c.wait, 0
		if !c.whole() {
			c.ask()
		}
	}
	if c.absent[c.set.Leader(c.round)] && c.cast(Skip, c.round, ID{}) && c.ring == 0 {
		c.tick() // the Skip ended the round
		return
	}
	if ok && !c.asked && c.me >= 0 && c.s.Lost == 0 && c.whole() && c.set.Leader(c.round) == c.me && c.mine(c.round).Vote == (ID{}) {
		// With nothing to add, the ballots that make the tip final may still come.
		if half := c.ring - c.wait/2; c.work || c.waits > 0 || c.now >= half {
			c.asked, c.out.Build = true, &Proposal{Round: c.round, Parent: tip, ParentRound: below}
		} else {
			c.out.Wake = half
		}
	}
	if c.now >= c.ring {
		c.ring, c.waits = c.now+c.wait, c.waits+1
		if c.waits >= c.patience() {
			c.cast(Skip, c.round, ID{})
		}
		// Ask after each wait, long before the timeout: if only this node knows that the round has
		// begun, the leader must learn it in time.
		c.ask()
		if c.ring == 0 {
			c.tick() // the Skip ended the round; start the next round's timer, because no message may come
		}
	}
}

// patience is how many waits a round may take. It doubles with each round that made nothing final.
func (c *Core) patience() uint64 {
	return 1 << min(max(c.round, c.s.Final.Round+2)-c.s.Final.Round-2, 8)
}

func (c *Core) enter(round uint64) {
	if round <= c.round {
		return
	}
	c.round, c.asked, c.ring = round, false, 0
}

// tip finds the newest block that stands and can be built on in this round.
func (c *Core) tip() (uint64, ID, bool) {
	for q := c.round - 1; q > c.s.Final.Round; q-- {
		if x := c.cert(Vote, q); x != nil {
			return q, x.Block, true
		}
		if !c.has(Skip, q) {
			return q, ID{}, false
		}
	}
	return c.s.Final.Round, c.s.Final.Block, true
}

// stands is the rule "chain".
func (c *Core) stands(p *Proposal) bool {
	if p.ParentRound >= p.Round || p.ParentRound < c.s.Final.Round || p.Block == (ID{}) {
		return false
	}
	for q := p.Round - 1; q > p.ParentRound; q-- {
		if !c.has(Skip, q) {
			return false
		}
	}
	if p.ParentRound == c.s.Final.Round {
		return p.Parent == c.s.Final.Block
	}
	x := c.cert(Vote, p.ParentRound)
	return x != nil && x.Block == p.Parent
}

// cast signs a ballot, unless a rule or an earlier ballot forbids it.
func (c *Core) cast(k Kind, round uint64, b ID) bool {
	if c.me < 0 || c.s.Lost > 0 || !c.whole() || round <= c.s.Final.Round {
		return false
	}
	m := c.mine(round)
	switch {
	case k == Vote && m.Vote == (ID{}):
		m.Vote = b
	case k == Skip && !m.Skip && m.Final == (ID{}):
		m.Skip = true
	case k == Final && !m.Skip && m.Final == (ID{}):
		m.Final = b
	default:
		return false
	}
	c.save = true
	found := false
	for i := range c.s.Mine {
		if c.s.Mine[i].Round == round {
			c.s.Mine[i], found = m, true
		}
	}
	if !found {
		c.s.Mine = append(c.s.Mine, m)
	}
	v := c.signed(k, round, b)
	c.say.Votes = append(c.say.Votes, v)
	c.count(v)
	return true
}

func (c *Core) signed(k Kind, round uint64, b ID) Signed {
	x := Ballot{k, c.s.Epoch, round, b}
	return Signed{x, c.me, c.sign(x)}
}

func (c *Core) mine(round uint64) Mine {
	for _, m := range c.s.Mine {
		if m.Round == round {
			return m
		}
	}
	return Mine{Round: round}
}

// ballots signs and returns this node's ballots since the newest final block.
func (c *Core) ballots() (list []Signed) {
	for _, m := range c.s.Mine {
		if m.Vote != (ID{}) {
			list = append(list, c.signed(Vote, m.Round, m.Vote))
		}
		if m.Skip {
			list = append(list, c.signed(Skip, m.Round, ID{}))
		}
		if m.Final != (ID{}) {
			list = append(list, c.signed(Final, m.Round, m.Final))
		}
	}
	return list
}

// hear counts a received ballot if it is new and relevant. It returns false if the signature is invalid.
func (c *Core) hear(v Signed) bool {
	if v.Epoch != c.s.Epoch || v.Round <= c.s.Final.Round || v.Round > c.round+window ||
		v.By < 0 || v.By >= len(c.set.Weight) || v.Kind < Vote || v.Kind > Final || (v.Kind == Skip) != (v.Block == ID{}) {
		return true
	}
	was, again := c.first[slot{v.Kind, v.Round, v.By}]
	if v.By == c.me {
		if again && was.Block == v.Block {
			return true
		}
		ours := c.verify(v.By, v.Ballot, v.Sig)
		if ours {
			c.recognize(v.Ballot)
		}
		return ours
	}
	if again && (was.Block == v.Block || c.liars[v.By]) {
		return true
	}
	if !c.verify(v.By, v.Ballot, v.Sig) {
		return false
	}
	c.compare(v)
	if again {
		return true
	}
	c.count(v)
	// The voter has seen the leader vote for another block. Send it the leader's vote from here, so that it can prove the lie.
	if named, ok := c.first[slot{Vote, v.Round, c.set.Leader(v.Round)}]; ok && v.Kind == Vote && named.Block != v.Block {
		c.send(Message{To: v.By, Votes: []Signed{named}})
	}
	return true
}

func (c *Core) count(v Signed) {
	if v.Round <= c.s.Final.Round {
		return
	}
	c.first[slot{v.Kind, v.Round, v.By}] = v
	if c.tally[v.Ballot] == nil {
		c.tally[v.Ballot] = map[int][]byte{}
	}
	who := c.tally[v.Ballot]
	who[v.By] = v.Sig
	var sum uint64
	for by := range who {
		sum += c.set.Weight[by]
	}
	if sum < c.set.Quorum() || c.has(v.Kind, v.Round) {
		return
	}
	x := Certificate{Ballot: v.Ballot}
	for by := range c.set.Weight {
		if sig, ok := who[by]; ok {
			x.Who[by/64] |= 1 << (by % 64)
			x.Sigs = append(x.Sigs, sig)
		}
	}
	c.learn(x)
}

func (c *Core) valid(x Certificate) bool { return x.Verify(c.set, c.verify) }

// Verify checks a certificate against the set of its epoch; no other data is needed. The caller must
// check Kind: only a certificate of kind Final makes its block final.
func (x Certificate) Verify(set Set, verify func(int, Ballot, []byte) bool) bool {
	if bits.OnesCount64(x.Who[0])+bits.OnesCount64(x.Who[1]) != len(x.Sigs) || x.Kind < Vote || x.Kind > Final || (x.Kind == Skip) != (x.Block == ID{}) {
		return false
	}
	var sum uint64
	n := 0
	for by := range 128 {
		if !x.By(by) {
			continue
		}
		if by >= len(set.Weight) || !verify(by, x.Ballot, x.Sigs[n]) {
			return false
		}
		sum += set.Weight[by]
		n++
	}
	return sum >= set.Quorum()
}

// learn takes in a valid certificate that is new.
func (c *Core) learn(x Certificate) {
	if x.Kind != Final {
		c.s.Certs = append(c.s.Certs, x)
		c.enter(x.Round + 1)
		if x.Kind == Vote {
			c.cast(Final, x.Round, x.Block)
		} else if leader := c.set.Leader(x.Round); leader != c.me && !x.By(leader) {
			c.absent[leader] = true
		}
		return
	}
	c.s.Final, c.out.Final, c.save = x, &x, true
	certs, mine := c.s.Certs, c.s.Mine
	c.s.Certs, c.s.Mine = nil, nil
	for _, y := range certs {
		if y.Round > x.Round {
			c.s.Certs = append(c.s.Certs, y)
		}
	}
	for _, m := range mine {
		if m.Round > x.Round {
			c.s.Mine = append(c.s.Mine, m)
		}
	}
	for b := range c.tally {
		if b.Round <= x.Round {
			delete(c.tally, b)
		}
	}
	for s := range c.first {
		if s.round <= x.Round {
			delete(c.first, s)
		}
	}
	c.enter(x.Round + 1)
}

func (c *Core) cert(k Kind, round uint64) *Certificate {
	for i := range c.s.Certs {
		if x := &c.s.Certs[i]; x.Kind == k && x.Round == round {
			return x
		}
	}
	return nil
}

func (c *Core) has(k Kind, round uint64) bool { return c.cert(k, round) != nil }

// known returns the newest final certificate, and the later certificates of the rounds from round from on.
func (c *Core) known(from uint64) (list []Certificate) {
	if c.s.Final.Round > 0 {
		list = append(list, c.s.Final)
	}
	for _, x := range c.s.Certs {
		if x.Round >= from {
			list = append(list, x)
		}
	}
	return list
}
