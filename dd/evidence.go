package dd

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

const refEvidence = "evidence/" // + branch id in hex / epoch / sequence => an encoded Evidence

// Evidence proves that a producer published two histories: two head statements of one
// branch, epoch and sequence with different blocks, and their seals. The statement with
// the lower block id is A.
type Evidence struct {
	Version uint64    `cbor:"1,keyasint"` // 1
	A       Statement `cbor:"2,keyasint"`
	SealA   []byte    `cbor:"3,keyasint"`
	B       Statement `cbor:"4,keyasint"`
	SealB   []byte    `cbor:"5,keyasint"`
}

// NewEvidence combines two contradicting statements.
func NewEvidence(a Statement, sealA []byte, b Statement, sealB []byte) (Evidence, error) {
	if bytes.Compare(a.Block[:], b.Block[:]) > 0 {
		a, sealA, b, sealB = b, sealB, a, sealA
	}
	e := Evidence{Version: 1, A: a, SealA: sealA, B: b, SealB: sealB}
	return e, e.check()
}

func (e Evidence) check() error {
	if e.Version != 1 || !Equivocation(e.A, e.B) || bytes.Compare(e.A.Block[:], e.B.Block[:]) >= 0 {
		return errors.New("evidence: the two statements do not contradict each other")
	}
	for _, st := range []Statement{e.A, e.B} {
		data, err := st.Encode()
		if err != nil {
			return err
		}
		if _, err := DecodeStatement(data); err != nil {
			return fmt.Errorf("evidence: %w", err)
		}
	}
	return nil
}

// Encode returns the canonical bytes.
func (e Evidence) Encode() ([]byte, error) { return wire.Marshal(e) }

// DecodeEvidence reads evidence from foreign bytes. Directory.PutEvidence verifies the
// signatures.
func DecodeEvidence(data []byte) (Evidence, error) {
	var e Evidence
	if err := wire.UnmarshalVersion1(data, &e, MaxEvidence); err != nil {
		return Evidence{}, fmt.Errorf("evidence: %w", err)
	}
	return e, e.check()
}

// PutEvidence verifies both statements, each by the directory block that it names, and
// stores the evidence. For an unregistered branch, local has Name, Creator and Salt.
func (d *Directory) PutEvidence(b object.Batch, e Evidence, local Question) error {
	if err := e.check(); err != nil {
		return err
	}
	head, err := d.Head()
	if err != nil {
		return err
	}
	for _, one := range []struct {
		st   Statement
		seal []byte
	}{{e.A, e.SealA}, {e.B, e.SealB}} {
		if ok, err := head.Includes(one.st.Directory); err != nil || !ok {
			return errors.Join(err, fault.New(fault.BadSignature, "Fetch the directory first.", "the evidence names directory block %s, which is not part of this chain, so the evidence cannot be checked", one.st.Directory.Short()))
		}
		s, err := d.At(one.st.Directory)
		if err != nil {
			return err
		}
		if err := VerifyStatement(s, one.st, one.seal, local); err != nil {
			return err
		}
	}
	data, err := e.Encode()
	if err != nil {
		return err
	}
	name := fmt.Sprintf("%s%s/%d/%d", refEvidence, e.A.Branch, e.A.Epoch, e.A.Sequence)
	if _, err := d.refs.Ref(name); !errors.Is(err, object.ErrNotFound) {
		return err // one piece of evidence is enough
	}
	return b.SetRef(name, nil, data)
}

// Evidence returns all stored evidence, settled or not.
func (d *Directory) Evidence() (list []Evidence, err error) {
	err = d.refs.Refs(refEvidence, func(name string, data []byte) error {
		e, err := DecodeEvidence(data)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		list = append(list, e)
		return nil
	})
	return list, err
}

// Settled reports whether s settles the evidence: after one of the statements, the branch
// was anchored, began a new epoch, or was deleted.
func (s State) Settled(e Evidence) (bool, error) {
	if _, gone, err := s.Deleted(e.A.Branch); err != nil || gone {
		return gone, err
	}
	for _, st := range []Statement{e.A, e.B} {
		if binds, err := s.Binds(st); err != nil || !binds {
			return err == nil, err
		}
	}
	return false, nil
}

// CheckContested fails with AG0606 if there is unsettled evidence about a branch.
func (d *Directory) CheckContested(s State, branch object.Hash) error {
	list, err := d.Evidence()
	if err != nil {
		return err
	}
	for _, e := range list {
		if e.A.Branch != branch {
			continue
		}
		if done, err := s.Settled(e); err != nil {
			return err
		} else if !done {
			return fault.New(fault.BranchEquivocation, "An admin of the branch must choose the block to keep, or appoint another producer.",
				"producer %s published two heads of branch %s as number %d: %s and %s, so it has signed two conflicting histories", s.who(e.A.Producer), branch.Short(), e.A.Sequence, e.A.Block.Short(), e.B.Block.Short())
		}
	}
	return nil
}
