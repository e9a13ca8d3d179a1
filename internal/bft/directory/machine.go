package directory

import (
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// rules is what a machine needs of a dd.State. The simulator caches the answers.
type rules interface {
	Block() dd.Block
	Validators() []object.Account
	Draft(now int64, ops []dd.SignedOperation) (dd.Draft, error)
	CheckDraft(dd.SealedBlock) (dd.Draft, error)
	CheckVote(by object.Account, seal []byte, ballot object.Hash) error
}

// host is the replica, key, disk and network of a machine.
type host interface {
	head() (rules, error)
	after(block object.Hash) ([]dd.SealedBlock, error) // see dd.Directory.After
	accept(chain []dd.SealedBlock) error               // verifies the blocks, and moves the head
	sign(ballot object.Hash) ([]byte, error)
	save(votes) error
	send(to object.Account, m message)
}

// submission is the operations of one block.
type submission struct {
	ops []dd.SignedOperation
	// done is called with the reason why they can get no further block here. After they have taken effect, that is AG0705.
	done func(error)
}

// machine is one validator. While its account is not in the validator set, it only exchanges certified blocks.
type machine struct {
	host     host
	account  object.Account
	interval int64 // the longest normal duration of a round, in ms
	nonce    func() uint64
	warn     func(error) // reports the faults of other validators

	pending *submission // the caller may set it when it is nil
	saved   votes
	now     int64
	*epoch  // nil before the first step, and after an error
}

// epoch is the agreement on the block after one head.
type epoch struct {
	rules      rules
	head       dd.Block
	validators []object.Account
	self       int           // index in validators, or -1
	core       *simplex.Core // nil if self is -1
	signErr    error

	offers   []*dd.Draft // by index, the draft for which each validator wants a block
	proposed []proposed
	informed []bool // by index, the validators that are known to have this head

	timeout, reminder int64 // when the core and remind must run next; 0: never
}

// step handles a message, if there is one, and whatever else is due. It must run again at the returned time, unless that is 0, and
// whenever the head or m.pending has changed.
func (m *machine) step(now int64, from object.Account, in *message) (wake int64, err error) {
	m.now = now
	if err := m.advance(from, in); err != nil {
		m.epoch = nil // the core may have counted ballots that are not saved
		return now + m.interval, err
	}
	if m.timeout == 0 || m.reminder == 0 {
		return max(m.timeout, m.reminder), nil
	}
	return min(m.timeout, m.reminder), nil
}

func (m *machine) advance(from object.Account, in *message) error {
	if err := m.followHead(); err != nil {
		return err
	}
	if in != nil {
		if err := m.receive(from, in); err != nil {
			return err
		}
	}
	for last := (*epoch)(nil); last != m.epoch; {
		last = m.epoch
		m.refreshOffers()
		if err := m.drive(simplex.Input{}, nil); err != nil {
			return err
		}
		if err := m.commit(); err != nil {
			return err
		}
	}
	m.remind()
	return nil
}

// followHead begins an epoch if the head has moved.
func (m *machine) followHead() error {
	state, err := m.host.head()
	if err != nil || m.epoch != nil && m.head.ID == state.Block().ID {
		return err
	}
	previous, validators := m.epoch, state.Validators()
	m.epoch = &epoch{
		rules: state, head: state.Block(), validators: validators, self: slices.Index(validators, m.account),
		offers: make([]*dd.Draft, len(validators)), informed: make([]bool, len(validators)),
	}
	if previous != nil && previous.self >= 0 {
		if err := m.announce(previous.validators); err != nil {
			return err
		}
	}
	if m.self < 0 {
		return nil
	}
	if m.saved.Head != m.head.ID {
		if err := m.save(m.saved.next(m.head)); err != nil {
			return err
		}
	}
	m.proposed, m.informed[m.self] = slices.Clone(m.saved.Proposed), true
	set := simplex.Equal(len(validators))
	set.First = m.head.Number
	m.core = simplex.New(set, m.self, m.nonce(), uint64(m.interval), m.saved.State, m.signBallot, m.verifyBallot)
	return nil
}

func (m *machine) save(v votes) error {
	if err := m.host.save(v); err != nil {
		return fmt.Errorf("saving the votes of this validator: %w", err)
	}
	m.saved = v
	return nil
}

func ballotID(head object.Hash, b simplex.Ballot) object.Hash {
	return dd.DraftBallotID(head, byte(b.Kind), b.Epoch, b.Round, object.Hash(b.Block))
}

func (m *machine) signBallot(b simplex.Ballot) []byte {
	seal, err := m.host.sign(ballotID(m.head.ID, b))
	if err != nil {
		m.signErr = err
	}
	return seal
}

func (m *machine) verifyBallot(index int, b simplex.Ballot, seal []byte) bool {
	return m.rules.CheckVote(m.validators[index], seal, ballotID(m.head.ID, b)) == nil
}

// refreshOffers forgets the offers that have grown old, and drafts the pending submission, or ends it.
func (m *machine) refreshOffers() {
	for i, d := range m.offers {
		if d != nil && (!m.timely(*d) || i == m.self && d.Time < m.now-redraftAge) {
			m.offers[i] = nil
		}
	}
	if m.pending == nil || m.self >= 0 && m.offers[m.self] != nil {
		return
	}
	d, err := m.rules.Draft(m.now, m.pending.ops)
	if err == nil && m.self < 0 {
		err = errNotValidator()
	}
	if err != nil {
		m.pending.done(err)
		m.pending = nil
		return
	}
	m.offers[m.self] = &d
	m.broadcast(message{Offer: &d.Block})
}

func errNotValidator() error {
	return fault.New(fault.NotDirectoryProducer, "To see who makes its blocks: aergo dd show", "no validator of the directory runs here")
}

func (m *machine) timely(d dd.Draft) bool {
	return m.now-maxDraftAge <= d.Time && d.Time <= max(m.head.Time, m.now+maxDraftAhead)
}

// nextOffer returns the draft to propose, or nil. The own one comes first, and the first leader changes with each block, so
// no validator can crowd out the changes of another.
func (m *machine) nextOffer() *dd.Draft {
	for i := range m.offers {
		if d := m.offers[(m.self+i)%len(m.offers)]; d != nil {
			return d
		}
	}
	return nil
}

// drive passes an input to the core, and carries out its output. body is the draft of the input's proposal.
func (m *machine) drive(in simplex.Input, body *dd.SealedBlock) error {
	if m.core == nil {
		return nil
	}
	in.Now, in.Work = uint64(m.now), !m.decided() && m.nextOffer() != nil
	out := m.core.Step(in)
	if m.signErr != nil {
		return fmt.Errorf("this validator cannot vote: %w", m.signErr)
	}
	if out.Save != nil {
		final := out.Save.Final
		m.proposed = slices.DeleteFunc(m.proposed, func(p proposed) bool { return p.Round <= final.Round && p.ID != object.Hash(final.Block) })
		if err := m.save(votes{Head: m.head.ID, State: *out.Save, Proposed: slices.Clone(m.proposed)}); err != nil {
			return err
		}
	}
	for _, consensus := range out.Send {
		m.sendConsensus(consensus)
	}
	for _, pair := range out.Equivocations {
		m.warn(fmt.Errorf("validator %s has signed conflicting votes for directory block %d", m.validators[pair[0].By], pair[0].Epoch))
	}
	m.timeout = int64(out.Wake)
	var results simplex.Input
	if out.Build != nil {
		results.Built = m.propose(*out.Build)
	}
	if p := out.Check; p != nil {
		if err := m.check(*p, body); err != nil {
			m.warn(fmt.Errorf("the proposal for directory block %d in round %d: %w", m.head.Number+1, p.Round, err))
			results.Refused = p
		} else {
			results.Checked = p
		}
	}
	if results == (simplex.Input{}) {
		return nil
	}
	return m.drive(results, nil)
}

// propose completes a proposal. It repeats the parent if that is a notarized draft, or if nothing is offered.
func (m *machine) propose(p simplex.Proposal) *simplex.Proposal {
	p.Block = p.Parent
	if d := m.nextOffer(); d != nil && p.Parent == simplex.ID(m.head.ID) {
		p.Block = simplex.ID(d.ID)
		m.keep(*d, p.Round)
	}
	return &p
}

// check verifies a proposal, and keeps its draft.
func (m *machine) check(p simplex.Proposal, body *dd.SealedBlock) error {
	if p.Block == p.Parent { // the head, or a draft that an honest validator has checked and saved
		return nil
	}
	if p.Parent != simplex.ID(m.head.ID) {
		return errors.New("it would replace a notarized draft")
	}
	d, err := m.verifyDraft(p.Block, body)
	if err != nil {
		return err
	}
	if !m.timely(d) {
		return fmt.Errorf("its time differs from this machine's clock by %d seconds", (d.Time-m.now)/1000)
	}
	m.keep(d, p.Round)
	return nil
}

func (m *machine) verifyDraft(id simplex.ID, body *dd.SealedBlock) (dd.Draft, error) {
	if body == nil {
		return dd.Draft{}, errors.New("its draft is missing")
	}
	d, err := m.rules.CheckDraft(*body)
	if err == nil && d.ID != object.Hash(id) {
		err = errors.New("it came with another draft")
	}
	return d, err
}

func (m *machine) keep(d dd.Draft, round uint64) {
	m.proposed = slices.DeleteFunc(m.proposed, func(p proposed) bool { return p.ID == d.ID })
	m.proposed = append(m.proposed, proposed{ID: d.ID, Round: round, Block: d.Block})
}

// kept returns a draft that was proposed, or nil.
func (m *machine) kept(id simplex.ID) *dd.SealedBlock {
	i := slices.IndexFunc(m.proposed, func(p proposed) bool { return p.ID == object.Hash(id) })
	if i < 0 {
		return nil
	}
	return new(m.proposed[i].Block)
}

// decided reports whether a draft is final. It may not have arrived yet.
func (m *machine) decided() bool {
	return m.core != nil && m.saved.State.Final.Block != simplex.ID(m.head.ID)
}

// commit adds the final draft to the directory, if it is here.
func (m *machine) commit() error {
	final := m.saved.State.Final
	body := m.kept(final.Block)
	if body == nil {
		return nil
	}
	certificate, err := wire.Marshal(final)
	if err != nil {
		return err
	}
	block, err := body.Certified(certificate)
	if err != nil {
		return err
	}
	if err := m.host.accept([]dd.SealedBlock{block}); err != nil {
		return err
	}
	return m.followHead()
}
