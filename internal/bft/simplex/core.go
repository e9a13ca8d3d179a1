// Package simplex is the BFT consensus protocol: the validators of a branch agree on one chain of blocks, although some of
// them may be Byzantine.
//
// It is Simplex (Chan and Pass, eprint 2023/463) as a state machine: no clock, no
// socket, no goroutine. Time is cut into rounds, each with one leader.
//
//	the leader proposes a block on the newest block that has a quorum of votes
//	everybody votes for the first valid proposal        quorum of Vote:  the block is notarized, next round
//	a node that times out votes to skip the round       quorum of Skip:  next round without a block
//	a node that sees a block notarized and has not voted Skip signs Final
//	                                                    quorum of Final: the block and all below it are final
//
// Three rules ensure safety; State has the data that they need after a crash:
//
//	one      a node votes for one block a round
//	either   a node never signs both Skip and Final for a round
//	chain    a node votes for a proposal only if its parent is notarized and every round between is skipped
//
// Two quorums share an honest node. So a final round has one notarized block and no quorum of Skip; by
// "chain", each later notarized block is a descendant of that block.
//
// What differs from the paper:
//
//   - A leader may propose the parent itself again. Votes name (round, block), so this
//     makes an old block final without an empty block on top.
//   - The paper forwards each certificate at once. Here it goes with the next proposal,
//     and to all nodes after each interval. This takes fewer messages and repairs losses.
//   - A node enters the round after the newest certificate that it has, also with gaps
//     below. It neither proposes nor votes across a gap, but asks.
//   - After a start and in each new epoch, a node signs nothing until a quorum has sent it its earlier
//     ballots, see Life: its disk may be restored from a backup, and another machine may have its key.
//   - The paper assumes a known bound on network delay. Here the timeout doubles until a block is
//     final, up to 256 intervals, and is then reset. If the interval is shorter than a round takes,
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
	set      Set
	self     int // -1: an observer
	nonce    uint64
	interval uint64
	sign     func(Ballot) []byte
	verify   func(int, Ballot, []byte) bool

	state        State
	started      bool
	round        uint64
	deadline     uint64       // when the current interval ends; 0: idle
	elapsed      uint64       // number of intervals that this round has taken
	pending      bool         // a Build or Check of this round is in progress
	checked      *Proposal    // the newest valid proposal
	echoed       map[int]bool // nodes that have sent this node its earlier ballots; see recovered
	tally        map[Ballot]map[int][]byte
	firstSeen    map[slot]Signed
	equivocators map[int]bool // nodes that signed two contradicting ballots
	absent       map[int]bool // see Absent

	now       uint64
	hasWork   bool
	out       Output
	broadcast Message
	dirty     bool
}

type slot struct {
	kind  Kind
	round uint64
	by    int
}

// window is how many rounds ahead ballots are kept. It bounds the memory that a Byzantine node can fill.
const window = 64

// New begins or resumes an epoch. nonce is a random, non-zero number that no node has used before. interval
// is the longest normal duration of a round, in milliseconds.
func New(set Set, self int, nonce, interval uint64, s State, sign func(Ballot) []byte, verify func(int, Ballot, []byte) bool) *Core {
	c := &Core{set: set, self: self, nonce: nonce, interval: interval, sign: sign, verify: verify, state: s,
		tally: map[Ballot]map[int][]byte{}, firstSeen: map[slot]Signed{}, equivocators: map[int]bool{}, absent: map[int]bool{}, echoed: map[int]bool{self: true}}
	c.state.Certs, c.state.Mine = append([]Certificate(nil), s.Certs...), append([]OwnBallots(nil), s.Mine...)
	c.round = s.Final.Round + 1
	for _, x := range s.Certs {
		c.round = max(c.round, x.Round+1)
	}
	return c
}

// Round gives the current round.
func (c *Core) Round() uint64 { return c.round }

// Unfinished gives the number of rounds between the newest final one and the current one.
func (c *Core) Unfinished() uint64 { return c.round - min(c.round, c.state.Final.Round+1) }

// Absent tells whether a node took no part in the last round that it led, and has neither voted nor restarted since.
func (c *Core) Absent(place int) bool { return c.absent[place] }

// Step processes one input and returns the actions for the caller.
func (c *Core) Step(in Input) Output {
	c.now, c.hasWork, c.out, c.broadcast, c.dirty = in.Now, in.Work, Output{}, Message{To: -1}, false
	if !c.started {
		c.started = true
		for _, b := range c.signOwnBallots() {
			c.tallyBallot(b) // after a restart
		}
		c.requestSync() // others may be idle and ahead
	}
	if m := in.Message; m != nil && m.Epoch == c.state.Epoch {
		c.handleMessage(m)
	}
	if p := in.Built; p != nil && p.Round == c.round && c.set.Leader(c.round) == c.self && c.extendsNotarized(p) && c.maybeCast(Vote, c.round, p.Block) {
		// The proposal carries the certificates that justify it. It may repeat the final block, if a
		// ballot woke this node and there is nothing to add. Otherwise a Byzantine node could, with one ballot per
		// round, pile up skipped rounds and so raise the timeout.
		c.broadcast.Proposal, c.broadcast.Certs = p, c.certsSince(p.ParentRound)
	}
	if in.Checked != nil {
		c.checked = in.Checked
	}
	if p := c.checked; p != nil && p.Round == c.round && c.extendsNotarized(p) {
		c.maybeCast(Vote, c.round, p.Block)
	}
	if p := in.Refused; p != nil && p.Round == c.round {
		c.maybeCast(Skip, c.round, ID{})
	}
	c.tick()
	if len(c.broadcast.Votes) > 0 || c.broadcast.Ask {
		c.send(c.broadcast)
	}
	if c.dirty {
		s := c.state
		s.Certs, s.Mine = append([]Certificate(nil), s.Certs...), append([]OwnBallots(nil), s.Mine...)
		c.out.Save = &s
	}
	c.out.Wake = cmp.Or(c.out.Wake, c.deadline)
	return c.out
}

// requestSync sends this node's certificates and ballots to the others, and asks for theirs.
func (c *Core) requestSync() {
	c.broadcast.Ask, c.broadcast.Certs, c.broadcast.Votes = true, c.certsSince(0), c.signOwnBallots()
	if !c.recovered() {
		c.broadcast.Life = c.nonce
	}
}

// recovered tells whether a quorum has sent this node the ballots that it signed before it started. The
// responses echo c.nonce, so they do not count for another machine with the same key.
func (c *Core) recovered() bool {
	var sum uint64
	for by, weight := range c.set.Weight {
		if c.echoed[by] {
			sum += weight
		}
	}
	return c.self < 0 || sum >= c.set.Quorum()
}

func (c *Core) send(m Message) {
	m.From, m.Epoch, m.Round, m.Final = c.self, c.state.Epoch, c.state.Final.Round+1, c.state.Final.Round
	for m.Round < c.round && (c.hasCert(Vote, m.Round) || c.hasCert(Skip, m.Round)) {
		m.Round++
	}
	c.out.Send = append(c.out.Send, m)
}

func (c *Core) handleMessage(m *Message) {
	for _, x := range m.Certs {
		if x.Epoch != c.state.Epoch || x.Round <= c.state.Final.Round || c.hasCert(x.Kind, x.Round) {
			continue
		}
		if !c.verifyCertificate(x) {
			c.out.Forged = true
			return
		}
		n := 0
		for by := range c.set.Weight {
			if x.By(by) {
				c.detectEquivocation(Signed{x.Ballot, by, x.Sigs[n]})
				n++
			}
		}
		c.checkOwnSignature(x)
		c.applyCertificate(x)
	}
	for _, v := range m.Votes {
		if !c.handleBallot(v) {
			c.out.Forged = true
			return
		}
	}
	if m.Life > 0 || slices.ContainsFunc(m.Votes, func(v Signed) bool { return v.By == m.From }) {
		delete(c.absent, m.From)
	}
	if p := m.Proposal; p != nil && p.Round == c.round && !c.pending {
		leader := c.set.Leader(p.Round)
		_, signed := c.tally[Ballot{Vote, c.state.Epoch, p.Round, p.Block}][leader]
		if signed && m.From == leader && leader != c.self && c.extendsNotarized(p) {
			c.pending, c.out.Check = true, p
		}
	}
	if m.Echo == c.nonce { // only after the message's certificates and ballots are processed
		c.echoed[m.From] = true
	}
	if m.Life == 0 && !(m.Ask && (m.Round < c.round || m.Final < c.state.Final.Round)) {
		return
	}
	response := Message{To: m.From, Certs: c.certsSince(0), Votes: c.signOwnBallots(), Echo: m.Life}
	if m.Life > 0 {
		response.Votes = append(response.Votes, c.ballotsOf(m.From)...)
		if !c.echoed[m.From] && !c.recovered() {
			response.Life = c.nonce
		}
	}
	c.send(response)
}

// ballotsOf gives the ballots of another node since the newest final block.
func (c *Core) ballotsOf(by int) (list []Signed) {
	for round := c.state.Final.Round + 1; round <= c.round+window; round++ {
		for kind := Vote; kind <= Final; kind++ {
			if v, ok := c.firstSeen[slot{kind, round, by}]; ok {
				list = append(list, v)
			}
		}
	}
	return list
}

// checkOwnSignature calls detectStateLoss if a certificate has this node's signature.
func (c *Core) checkOwnSignature(x Certificate) {
	if c.self >= 0 && x.By(c.self) {
		c.detectStateLoss(x.Ballot)
	}
}

// detectStateLoss handles a received ballot with this node's signature. If the node does not remember the
// ballot, its State is stale, and it must not sign until State.Next allows it.
func (c *Core) detectStateLoss(b Ballot) {
	m := c.ownBallots(b.Round)
	if b.Kind == Vote && m.Vote != b.Block || b.Kind == Skip && !m.Skip || b.Kind == Final && m.Final != b.Block {
		c.state.Lost, c.dirty = max(c.state.Lost, c.now), true
	}
}

// tick starts the round's timer, requests a proposal if this node leads, and handles timeouts.
func (c *Core) tick() {
	below, tip, ok := c.notarizedTip()
	idle := !c.hasWork && below == c.state.Final.Round
	for b := range c.tally {
		idle = idle && b.Round < c.round
	}
	if idle {
		c.deadline = 0
		return
	}
	if c.deadline == 0 {
		c.deadline, c.elapsed = c.now+c.interval, 0
		if !c.recovered() {
			c.requestSync()
		}
	}
	if c.absent[c.set.Leader(c.round)] && c.maybeCast(Skip, c.round, ID{}) && c.deadline == 0 {
		c.tick() // the Skip ended the round
		return
	}
	if ok && !c.pending && c.self >= 0 && c.state.Lost == 0 && c.recovered() && c.set.Leader(c.round) == c.self && c.ownBallots(c.round).Vote == (ID{}) {
		// With nothing to add, the ballots that make the tip final may still come.
		if half := c.deadline - c.interval/2; c.hasWork || c.elapsed > 0 || c.now >= half {
			c.pending, c.out.Build = true, &Proposal{Round: c.round, Parent: tip, ParentRound: below}
		} else {
			c.out.Wake = half
		}
	}
	if c.now >= c.deadline {
		c.deadline, c.elapsed = c.now+c.interval, c.elapsed+1
		if c.elapsed >= c.roundTimeout() {
			c.maybeCast(Skip, c.round, ID{})
		}
		// Ask after each interval, long before the timeout: if only this node knows that the round has
		// begun, the leader must learn it in time.
		c.requestSync()
		if c.deadline == 0 {
			c.tick() // the Skip ended the round; start the next round's timer, because no message may come
		}
	}
}

// roundTimeout is how many intervals a round may take. It doubles with each round that made nothing final.
func (c *Core) roundTimeout() uint64 {
	return 1 << min(max(c.round, c.state.Final.Round+2)-c.state.Final.Round-2, 8)
}

func (c *Core) enterRound(round uint64) {
	if round <= c.round {
		return
	}
	c.round, c.pending, c.deadline = round, false, 0
}

// notarizedTip finds the newest notarized block that can be built on in this round.
func (c *Core) notarizedTip() (uint64, ID, bool) {
	for q := c.round - 1; q > c.state.Final.Round; q-- {
		if x := c.cert(Vote, q); x != nil {
			return q, x.Block, true
		}
		if !c.hasCert(Skip, q) {
			return q, ID{}, false
		}
	}
	return c.state.Final.Round, c.state.Final.Block, true
}

// extendsNotarized checks the rule "chain": the proposal's parent is notarized or final, and every round between them is
// skipped.
func (c *Core) extendsNotarized(p *Proposal) bool {
	if p.ParentRound >= p.Round || p.ParentRound < c.state.Final.Round || p.Block == (ID{}) {
		return false
	}
	for q := p.Round - 1; q > p.ParentRound; q-- {
		if !c.hasCert(Skip, q) {
			return false
		}
	}
	if p.ParentRound == c.state.Final.Round {
		return p.Parent == c.state.Final.Block
	}
	x := c.cert(Vote, p.ParentRound)
	return x != nil && x.Block == p.Parent
}

// maybeCast signs a ballot, unless a rule or an earlier ballot forbids it.
func (c *Core) maybeCast(k Kind, round uint64, b ID) bool {
	if c.self < 0 || c.state.Lost > 0 || !c.recovered() || round <= c.state.Final.Round {
		return false
	}
	m := c.ownBallots(round)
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
	c.dirty = true
	found := false
	for i := range c.state.Mine {
		if c.state.Mine[i].Round == round {
			c.state.Mine[i], found = m, true
		}
	}
	if !found {
		c.state.Mine = append(c.state.Mine, m)
	}
	v := c.signBallot(k, round, b)
	c.broadcast.Votes = append(c.broadcast.Votes, v)
	c.tallyBallot(v)
	return true
}

func (c *Core) signBallot(k Kind, round uint64, b ID) Signed {
	x := Ballot{k, c.state.Epoch, round, b}
	return Signed{x, c.self, c.sign(x)}
}

func (c *Core) ownBallots(round uint64) OwnBallots {
	for _, m := range c.state.Mine {
		if m.Round == round {
			return m
		}
	}
	return OwnBallots{Round: round}
}

// signOwnBallots signs and returns this node's ballots since the newest final block.
func (c *Core) signOwnBallots() (list []Signed) {
	for _, m := range c.state.Mine {
		if m.Vote != (ID{}) {
			list = append(list, c.signBallot(Vote, m.Round, m.Vote))
		}
		if m.Skip {
			list = append(list, c.signBallot(Skip, m.Round, ID{}))
		}
		if m.Final != (ID{}) {
			list = append(list, c.signBallot(Final, m.Round, m.Final))
		}
	}
	return list
}

// handleBallot counts a received ballot if it is new and relevant. It returns false if the signature is invalid.
func (c *Core) handleBallot(v Signed) bool {
	if v.Epoch != c.state.Epoch || v.Round <= c.state.Final.Round || v.Round > c.round+window ||
		v.By < 0 || v.By >= len(c.set.Weight) || v.Kind < Vote || v.Kind > Final || (v.Kind == Skip) != (v.Block == ID{}) {
		return true
	}
	was, again := c.firstSeen[slot{v.Kind, v.Round, v.By}]
	if v.By == c.self {
		if again && was.Block == v.Block {
			return true
		}
		ours := c.verify(v.By, v.Ballot, v.Sig)
		if ours {
			c.detectStateLoss(v.Ballot)
		}
		return ours
	}
	if again && (was.Block == v.Block || c.equivocators[v.By]) {
		return true
	}
	if !c.verify(v.By, v.Ballot, v.Sig) {
		return false
	}
	c.detectEquivocation(v)
	if again {
		return true
	}
	c.tallyBallot(v)
	// The voter has seen the leader vote for another block. Send it the leader's vote from here, so that it can prove the equivocation.
	if named, ok := c.firstSeen[slot{Vote, v.Round, c.set.Leader(v.Round)}]; ok && v.Kind == Vote && named.Block != v.Block {
		c.send(Message{To: v.By, Votes: []Signed{named}})
	}
	return true
}

func (c *Core) tallyBallot(v Signed) {
	if v.Round <= c.state.Final.Round {
		return
	}
	c.firstSeen[slot{v.Kind, v.Round, v.By}] = v
	if c.tally[v.Ballot] == nil {
		c.tally[v.Ballot] = map[int][]byte{}
	}
	who := c.tally[v.Ballot]
	who[v.By] = v.Sig
	var sum uint64
	for by := range who {
		sum += c.set.Weight[by]
	}
	if sum < c.set.Quorum() || c.hasCert(v.Kind, v.Round) {
		return
	}
	x := Certificate{Ballot: v.Ballot}
	for by := range c.set.Weight {
		if sig, ok := who[by]; ok {
			x.Who[by/64] |= 1 << (by % 64)
			x.Sigs = append(x.Sigs, sig)
		}
	}
	c.applyCertificate(x)
}

func (c *Core) verifyCertificate(x Certificate) bool { return x.Verify(c.set, c.verify) }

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

// applyCertificate applies a valid certificate that is new.
func (c *Core) applyCertificate(x Certificate) {
	if x.Kind != Final {
		c.state.Certs = append(c.state.Certs, x)
		c.enterRound(x.Round + 1)
		if x.Kind == Vote {
			c.maybeCast(Final, x.Round, x.Block)
		} else if leader := c.set.Leader(x.Round); leader != c.self && !x.By(leader) {
			c.absent[leader] = true
		}
		return
	}
	c.state.Final, c.out.Final, c.dirty = x, &x, true
	certs, own := c.state.Certs, c.state.Mine
	c.state.Certs, c.state.Mine = nil, nil
	for _, y := range certs {
		if y.Round > x.Round {
			c.state.Certs = append(c.state.Certs, y)
		}
	}
	for _, m := range own {
		if m.Round > x.Round {
			c.state.Mine = append(c.state.Mine, m)
		}
	}
	for b := range c.tally {
		if b.Round <= x.Round {
			delete(c.tally, b)
		}
	}
	for s := range c.firstSeen {
		if s.round <= x.Round {
			delete(c.firstSeen, s)
		}
	}
	c.enterRound(x.Round + 1)
}

func (c *Core) cert(k Kind, round uint64) *Certificate {
	for i := range c.state.Certs {
		if x := &c.state.Certs[i]; x.Kind == k && x.Round == round {
			return x
		}
	}
	return nil
}

func (c *Core) hasCert(k Kind, round uint64) bool { return c.cert(k, round) != nil }

// certsSince returns the newest final certificate, and the later certificates of the rounds from round from on.
func (c *Core) certsSince(from uint64) (list []Certificate) {
	if c.state.Final.Round > 0 {
		list = append(list, c.state.Final)
	}
	for _, x := range c.state.Certs {
		if x.Round >= from {
			list = append(list, x)
		}
	}
	return list
}
