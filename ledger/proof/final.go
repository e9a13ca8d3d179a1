package proof

import (
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/bft/quorum"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// finality proves that the first block of a proof is final, on a branch with several producers. It replaces the head statement.
type finality struct {
	_           struct{}            `cbor:",toarray"`
	Since       uint64              // number of the directory block that appointed the producers
	Parents     [][]byte            // headers of the parent and, if a council made both, the grandparent; they give the seats
	Certificate simplex.Certificate // the votes of a quorum of the producers
}

// addFinal adds the certificate of a block of several producers.
func addFinal(r *ledger.Ledger, p *ProofFile, certificate []byte) (block objectstore.Hash, err error) {
	x, err := quorum.DecodeCertificate(certificate)
	if err != nil {
		return block, err
	}
	block = objectstore.Hash(x.Block)
	b, err := r.History().Read(block)
	if err != nil {
		return block, err
	}
	by, err := validatorset.ForBlock(r, b)
	if err != nil {
		return block, err
	}
	p.Final = &finality{Since: by.Since(), Certificate: x}
	for len(p.Final.Parents) < 2 && b.Together(b.Branch) {
		if b, err = r.History().Read(b.Parents[0]); err != nil {
			return block, err
		}
		header, err := b.Header.Encode()
		if err != nil {
			return block, err
		}
		p.Final.Parents = append(p.Final.Parents, header)
	}
	return block, nil
}

// final checks that a quorum of the producers of the branch has signed the first header.
func (in *Proven) final(d branch.Descriptor, states map[objectstore.Hash]dd.State, rep *Report) error {
	p, id := in.File, objectstore.Sum(objectstore.KindBranch, in.File.Branch)
	b, err := branch.DecodeBlock(p.Headers[0])
	if err != nil {
		return err
	}
	parents := map[objectstore.Hash]branch.Block{}
	for _, data := range p.Final.Parents {
		parent, err := branch.DecodeBlock(data)
		if err != nil {
			return err
		}
		parents[parent.ID] = parent
	}
	if len(parents) == 0 || len(parents) > 2 || len(b.Parents) == 0 {
		return fmt.Errorf("its certificate has the headers of %d blocks before", len(parents))
	}
	if p.Statement != nil || p.Seal != nil || d.Ledger != in.state.Ledger() || b.Branch != id {
		return fmt.Errorf("its certificate is about another branch, or comes with a head statement")
	}
	by, err := quorum.FromHeaders(b, func(block objectstore.Hash) (branch.Block, error) {
		parent, ok := parents[block]
		if !ok {
			return parent, fmt.Errorf("the header of block %s is missing", block.Short())
		}
		return parent, nil
	}, func(block objectstore.Hash) (dd.State, error) {
		s, ok := states[block]
		if !ok {
			return s, fmt.Errorf("directory block %s is not part of the directory", block.Short())
		}
		return s, nil
	})
	if err != nil {
		return err
	}
	if _, err := by.CheckRound(b.Header, parents[b.Parents[0]].Header); err != nil {
		return err
	}
	if p.Final.Since != by.Since() {
		return fmt.Errorf("directory block %d did not appoint the validators of block %s", p.Final.Since, b.ID.Short())
	}
	if err := by.VerifyCertificate(b.ID, p.Final.Certificate); err != nil {
		return err
	}
	known, _, err := states[b.Directory].Branch(id)
	if err != nil {
		return err
	}
	in.council = by
	// The certificate says what the head statement of a single producer says.
	in.Statement = dd.Statement{Ledger: d.Ledger, Branch: id, Epoch: known.Epoch, Block: b.ID, Number: uint64(b.Number), Directory: b.Directory}
	rep.BranchID, rep.Published, rep.Producers, rep.Quorum = id, b.ID, by.Members, by.Signers(p.Final.Certificate)
	return nil
}

// notRevoked checks that later key revocations have not invalidated the first header. With several producers, the header is
// invalid once so many signers are revoked that a thief could have made two conflicting blocks final.
func (p Proven) notRevoked(s dd.State, within func(objectstore.Hash) (bool, error)) error {
	if p.File.Final == nil {
		return s.CheckRevoked(p.Statement.Producer, p.File.Seal, p.Statement.Branch, within)
	}
	gone := 0
	for i, a := range p.council.Signers(p.File.Final.Certificate) {
		err := s.CheckRevoked(a, p.File.Final.Certificate.Sigs[i], p.Statement.Branch, within)
		if err == nil {
			continue
		}
		if gone++; gone >= p.council.QuorumOverlap() || !fault.Is(err, fault.KeyRevoked) {
			return err
		}
	}
	return nil
}

// agrees checks that the first header and the local final head are on one line. here reports whether the local line has the
// block.
func (p Proven) agrees(r *ledger.Ledger) (here bool, err error) {
	id, err := branch.Head(r.Store(), p.Statement.Branch)
	if err != nil || id.IsZero() {
		return false, err
	}
	head, err := r.History().Read(id)
	if err != nil || !head.Together(p.Statement.Branch) || uint64(head.Number) < p.Statement.Number {
		return false, err
	}
	at, err := r.History().AtNumber(id, branch.Number(p.Statement.Number))
	if err == nil && at != p.Statement.Block {
		err = fault.New(fault.BranchEquivocation, "Keep the proof, and ask an admin of the ledger.", "validators have signed two final blocks with the same number %d: this replica has %s, the proof has %s", p.Statement.Number, at.Short(), p.Statement.Block.Short())
	}
	return err == nil, err
}

// replaced adds a notice if the producers who signed have been replaced since, because they could still sign another history.
func (p Proven) replaced(s dd.State, r *ledger.Ledger, rep *Report) error {
	known, _, err := s.Branch(p.Statement.Branch)
	if err != nil || known.Epoch <= p.Statement.Epoch || p.Statement.Number <= known.Anchor.Number {
		return err
	}
	if r != nil {
		if here, err := p.agrees(r); err != nil || here {
			return err
		}
	}
	rep.notice("", "directory block %d has appointed other validators since, and the proof does not show whether they have its block: ask them for a new one", known.Anchor.Since)
	return nil
}
