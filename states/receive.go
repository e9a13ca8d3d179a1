package states

import (
	"cmp"
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// refReceived, with the id of a shallow block, says that the state of the block came from elsewhere, or was kept
// when the block was archived. It cannot be made again here. The value is the contract whose rows came, or allRows.
const refReceived = "received/"

const allRows = "*"

// Received notes in a batch that the state of a shallow block is stored; bytes is the size of its nodes.
// If contract is not empty, the state has only the rows of that contract and of the system contracts.
func (s *Store) Received(b objectstore.Batch, block branch.Block, contract string, bytes int64) error {
	contract = cmp.Or(contract, allRows)
	err := objectstore.ReplaceRef(b, s.db, refReceived+block.ID.String(), []byte(contract))
	return errors.Join(err, stored{root: block.State, bytes: bytes, Block: block}.put(b))
}

// HasReceived tells whether the state of a shallow block was received, and of which contract; empty: the
// whole state.
func (s *Store) HasReceived(block objectstore.Hash) (contract string, ok bool, err error) {
	of, err := s.db.Ref(refReceived + block.String())
	if errors.Is(err, objectstore.ErrNotFound) {
		return "", false, nil
	}
	if contract = string(of); contract == allRows {
		contract = ""
	}
	return contract, err == nil, err
}

// Complete fails with AG0205 if this copy has only the header of a block, or only the rows of one contract.
func (s *Store) Complete(b branch.Block) error {
	shallow, err := s.history.Shallow(b.ID)
	if err != nil || !shallow {
		return err
	}
	contract, received, err := s.HasReceived(b.ID)
	if err == nil && !received { // even if another block has the same state at present
		err = s.history.NotHere(b)
	} else if err == nil && contract != "" {
		err = fault.New(branch.ShallowCode, "To get all rows: aergo fetch --state-only", "this replica has only the rows of contract %s, and the command needs the rows of all contracts", contract)
	}
	return err
}

// Superseded notes in a batch that the received state of a block may be deleted.
func (s *Store) Superseded(b objectstore.Batch, block objectstore.Hash) error {
	was, err := s.db.Ref(refReceived + block.String())
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	return b.SetRef(refReceived+block.String(), was, nil)
}

// Lasting calls fn for each block whose state is never thinned: the heads of branches, and blocks with a
// received state. contract is set if the state has only the rows of that contract.
func (s *Store) Lasting(fn func(b branch.Block, contract string) error) error {
	return errors.Join(s.received(fn), s.heads(func(b branch.Block) error {
		contract, _, err := s.HasReceived(b.ID)
		return errors.Join(err, fn(b, contract))
	}))
}

// received calls fn for each block whose state was received.
func (s *Store) received(fn func(b branch.Block, contract string) error) error {
	return s.db.Refs(refReceived, func(name string, contract []byte) error {
		id, err := objectstore.ParseHash(name[len(refReceived):])
		if err != nil {
			return err
		}
		b, err := s.history.Read(id)
		if err != nil {
			return err
		}
		if string(contract) == allRows {
			contract = nil
		}
		return fn(b, string(contract))
	})
}
