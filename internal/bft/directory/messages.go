package directory

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// message goes from one validator to another. The fields from Consensus on count only if both have the same head.
type message struct {
	Head   object.Hash      `cbor:"1,keyasint"`           // of the sender
	Blocks []dd.SealedBlock `cbor:"2,keyasint,omitempty"` // certified blocks that the receiver may lack
	Ping   bool             `cbor:"3,keyasint,omitempty"` // the sender asks for the receiver's head

	Consensus *simplex.Message `cbor:"4,keyasint,omitempty"`
	Draft     *dd.SealedBlock  `cbor:"5,keyasint,omitempty"` // of the proposal, or the response to Want
	Offer     *dd.SealedBlock  `cbor:"6,keyasint,omitempty"` // the sender's own draft
	Want      simplex.ID       `cbor:"7,keyasint,omitzero"`  // a final draft that the sender lacks
}

func (m *machine) send(to object.Account, out message) {
	if to != m.account {
		out.Head = m.head.ID
		m.host.send(to, out)
	}
}

func (m *machine) broadcast(out message) {
	for _, to := range m.validators {
		m.send(to, out)
	}
}

func (m *machine) sendConsensus(c simplex.Message) {
	out := message{Consensus: &c}
	if p := c.Proposal; p != nil {
		out.Draft = m.kept(p.Block)
	}
	if own := m.offers[m.self]; own != nil && (c.Ask || c.Echo != 0) { // the receiver may have missed it, or restarted
		out.Offer = &own.Block
	}
	if c.To < 0 {
		m.broadcast(out)
	} else {
		m.send(m.validators[c.To], out)
	}
}

// announce sends the new head to its validators and the previous ones, so that they understand the messages that follow.
func (m *machine) announce(previous []object.Account) error {
	blocks, err := m.host.after(m.head.Parent)
	if err != nil {
		return err
	}
	m.broadcast(message{Blocks: blocks})
	for _, to := range previous {
		if !slices.Contains(m.validators, to) {
			m.send(to, message{Blocks: blocks})
		}
	}
	return nil
}

// remind repairs, once in each interval, the losses that an idle core would not notice: a validator that has missed the head,
// and a final draft that has not arrived. Validators that the head has replaced do so too, for their successors.
func (m *machine) remind() {
	responsible := m.self >= 0 || m.saved.Head == m.head.Parent
	switch {
	case !responsible || !m.decided() && !slices.Contains(m.informed, false):
		m.reminder = 0
	case m.reminder == 0:
		m.reminder = m.now + m.interval
	case m.now >= m.reminder:
		m.reminder = m.now + m.interval
		for i, to := range m.validators {
			if m.decided() {
				m.send(to, message{Ping: true, Want: m.saved.State.Final.Block})
			} else if !m.informed[i] {
				m.send(to, message{Ping: true})
			}
		}
	}
}

// receive handles a message. It returns only local errors.
func (m *machine) receive(from object.Account, in *message) error {
	before := m.epoch
	if len(in.Blocks) > 0 && in.Head != m.head.ID {
		if err := m.takeBlocks(from, in.Blocks); err != nil {
			return err
		}
	}
	if in.Head != m.head.ID {
		blocks, err := m.host.after(in.Head)
		// Blocks are answered only if they have helped. Otherwise two validators on different chains would never stop.
		if len(blocks) > 0 && len(in.Blocks) == 0 || in.Ping || in.Consensus != nil || m.epoch != before {
			m.send(from, message{Blocks: blocks})
		}
		return err
	}
	if wanted := m.kept(in.Want); in.Ping {
		m.send(from, message{Draft: wanted})
	}
	sender := slices.Index(m.validators, from)
	if sender < 0 {
		return nil
	}
	m.informed[sender] = true
	if m.core == nil {
		return nil
	}
	if err := m.takeDrafts(sender, in); err != nil {
		m.warn(fmt.Errorf("a draft from %s: %w", from, err))
	}
	if in.Consensus == nil {
		return nil
	}
	consensus := *in.Consensus
	consensus.From = sender
	return m.drive(simplex.Input{Message: &consensus}, in.Draft)
}

// takeBlocks adds blocks to the directory if they continue its head. Another chain comes by an ordinary fetch.
func (m *machine) takeBlocks(from object.Account, chain []dd.SealedBlock) error {
	first, err := dd.DecodeBlock(chain[0].Data)
	if err == nil && first.Parent == m.head.ID {
		err = m.host.accept(chain)
	}
	if err != nil {
		m.warn(fmt.Errorf("directory blocks from %s: %w", from, err))
	}
	return m.followHead()
}

// takeDrafts verifies and keeps the offer in a message, and the final draft if it was missing.
func (m *machine) takeDrafts(sender int, in *message) error {
	if known := m.offers[sender]; in.Offer != nil && (known == nil || !bytes.Equal(known.Block.Data, in.Offer.Data)) {
		d, err := m.rules.CheckDraft(*in.Offer)
		if err != nil {
			return err
		}
		if m.timely(d) {
			m.offers[sender] = &d
		}
	}
	if final := m.saved.State.Final; in.Draft != nil && in.Consensus == nil && m.decided() {
		d, err := m.verifyDraft(final.Block, in.Draft)
		if err != nil {
			return err
		}
		m.keep(d, final.Round)
	}
	return nil
}
