package audit

import (
	"bytes"
	"cmp"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/engine/definitions"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

var errUnconfirmed = errors.New("executing the block does not confirm it")

// A Proposal is a received block that has passed all checks but those of its results. A validator has to execute it anyway. If that gives
// the same roots and the same lists, byte for byte, then the validator would have made this block itself, and need not
// decode the change list or compute the state from it.
type Proposal struct {
	run *run
	*execution
}

// Proposal is Block for an ordinary block of calls that will be executed at once. It ends the Arrival. An error is no verdict on the block.
// lineage saves reading headers if the caller keeps it from block to block.
func (a *Arrival) Proposal(id objectstore.Hash, lineage *branch.Lineage) (*Proposal, error) {
	v := a.run
	v.full, v.proposal = true, &Proposal{run: v}
	v.lineage, *lineage = *lineage, branch.Lineage{}
	if err := cmp.Or(v.ctx.Err(), v.block(id, nil)); err != nil {
		return nil, err
	}
	if e := v.proposal.execution; e == nil || !v.isPlain(e) || slices.ContainsFunc(e.txs, isNoCall) || v.report.skipped() > 0 {
		return nil, errUnconfirmed
	}
	*lineage = v.lineage
	return v.proposal, nil
}

func isNoCall(t sqlcontract.VerifiedTransaction) bool { return t.Header().Kind != sqlcontract.KindCall }

// Confirm executes the block on an idle tree. Only if that confirms the block, it calls store and keeps the new state.
func (p *Proposal) Confirm(tree *sqlcontract.Tree, store func(*sqlcontract.Session) error) error {
	r := p.run.r
	block, err := p.run.blockOf(p.execution)
	if err != nil {
		return err
	}
	return p.confirm(tree, block, func(s *sqlcontract.Session, sealed *sqlcontract.Sealed) error {
		if sealed.Leaves != p.b.Changes.Count { // nobody has read this list
			return errUnconfirmed
		}
		if err := definitions.Check(r.Engine(), p.b.Header, p.parent, sealed); err != nil {
			return err
		}
		if err := sealed.WriteLists(sameLists{db: r.Store()}); err != nil {
			return err
		}
		if err := store(s); err != nil {
			return err
		}
		return r.States().Hold(branch.Block{ID: p.b.Parents[0], Header: p.parent}, p.b, sealed)
	})
}

// isPlain reports whether confirm can execute a block.
func (v *run) isPlain(e *execution) bool {
	return e.m == nil && e.b.Ledger == v.r.ID() && !otherSQLite(e.b) && !slices.ContainsFunc(e.txs, lacksArguments)
}

// confirm executes an ordinary block. It commits the tree if the roots are those of the block, and accept agrees.
func (e *execution) confirm(tree *sqlcontract.Tree, block sqlcontract.Block, accept func(*sqlcontract.Session, *sqlcontract.Sealed) error) error {
	s, err := tree.Begin(block)
	if err != nil {
		return err
	}
	defer func() { _ = s.Rollback() }() // keep the first error
	e.expectIn(s)
	if err := ranked(s, e.b); err != nil {
		return err
	}
	sealed, err := runOrdinary(s, e.txs, e.receipts)
	if err != nil || !hasRoots(e.b, sealed) {
		return cmp.Or(err, errUnconfirmed)
	}
	if err := accept(s, sealed); err != nil {
		return err
	}
	return s.Commit()
}

// sameLists compares the lists of an execution with the received ones, including the data that no root covers.
type sameLists struct {
	objectstore.Batch // nil: only PutHashed is called
	db                *objectstore.DB
}

// PutHashed implements objectstore.Batch.
func (s sameLists) PutHashed(id objectstore.Hash, _ objectstore.Kind, data []byte) error {
	_, received, err := s.db.Unchecked(id)
	if err == nil && !bytes.Equal(received, data) {
		err = errUnconfirmed
	}
	return err
}
