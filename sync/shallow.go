package sync

import (
	"encoding/binary"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
)

// plan says which blocks come with more than their headers.
type plan struct {
	Shallow
	whole  map[objectstore.Hash]bool   // with their lists
	states map[objectstore.Hash][]byte // with their states, from these keys on
	ready  map[objectstore.Hash]bool   // blocks whose state the client can compute from the data sent
}

// plan finds, for each head, the newest blocks that the client wants whole, and the one before them. It reads
// only blocks that the heads reach.
func (s *sender) plan(heads []Head, q Shallow) error {
	p := &plan{q, map[objectstore.Hash]bool{}, map[objectstore.Hash][]byte{}, map[objectstore.Hash]bool{}}
	s.shallow = p
	if q.Headers {
		return nil
	}
	history := s.what.History
	for _, h := range heads {
		top, err := history.Read(h.Block)
		if err != nil {
			return err
		}
		first := uint64(top.Number) - min(uint64(top.Number), q.Blocks)
		var after []byte
		var known Known // the newest one on the line
		for _, k := range q.States {
			if k.Number > uint64(top.Number) || after == nil && k.Number < known.Number && len(k.After) == 0 {
				continue
			}
			if id, err := history.AtNumber(h.Block, branch.Number(k.Number)); err != nil {
				return err
			} else if id != k.Block {
				continue
			}
			if len(k.After) > 0 { // resume the partly received state
				first, after = k.Number, k.After
			} else {
				known = k
			}
		}
		if !known.Block.IsZero() {
			if s.has, err = history.Read(known.Block); err != nil {
				return err
			}
			if after == nil && known.Since <= first && first <= known.Number {
				first = known.Number
			}
		}
		from, err := history.AtNumber(h.Block, branch.Number(first))
		if err != nil {
			return err
		}
		newest, err := history.Only(h.Block, from)
		if err != nil {
			return err
		}
		for _, id := range newest {
			p.whole[id] = true
			delete(s.known, id) // the client may have its header only
		}
		if from == s.has.ID && after == nil {
			continue
		}
		if first == 0 {
			p.whole[from] = true
		} else {
			p.states[from] = after
		}
		delete(s.known, from)
	}
	return nil
}

// partOf returns the part of a block to send, limited to the parts that this copy has.
func (s *sender) partOf(b branch.Block) (Part, SendState, error) {
	shallow, err := s.what.History.Shallow(b.ID)
	if err != nil {
		return 0, nil, err
	}
	if p := s.shallow; p != nil {
		_, wanted := p.states[b.ID]
		before := len(b.Parents) == 0 || p.ready[b.Parents[0]]
		if !shallow && p.whole[b.ID] && (before || !wanted) {
			p.ready[b.ID] = before
			return Whole, nil, nil
		}
		if p.Headers || !wanted && !p.whole[b.ID] {
			return OnlyHeader, nil, nil
		}
		p.ready[b.ID] = true
	} else if !shallow {
		return Whole, nil, nil
	}
	if s.what.State == nil {
		return OnlyHeader, nil, nil
	}
	send, err := s.what.State(b)
	if err != nil || send == nil {
		return OnlyHeader, nil, err
	}
	return WithState, send, nil
}

// state sends the state of a block.
func (s *sender) state(b branch.Block, send SendState) error {
	var after []byte
	contract := ""
	if s.shallow != nil {
		after, contract = s.shallow.states[b.ID], s.shallow.Contract
	}
	buf := make([]byte, 0, MaxFrame)
	flush := func() error {
		err := s.ctx.Err()
		if err == nil && len(buf) > 0 {
			err = write(s.to, kindState, buf)
		}
		buf = buf[:0]
		return err
	}
	err := send(s.has, after, contract, func(data, follows []byte) error {
		if len(buf)+stateHead+len(data)+len(follows) > MaxFrame {
			if err := flush(); err != nil {
				return err
			}
		}
		buf = append(binary.BigEndian.AppendUint32(buf, uint32(len(data))), byte(len(follows)))
		buf = append(append(buf, data...), follows...)
		return nil
	})
	if err == nil {
		err = flush()
	}
	if err != nil {
		return err
	}
	s.has = b // send the next state as a difference to this one
	return write(s.to, kindState)
}
