package replicate

import (
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A producer that was restored from a backup, and changes rights before it has its lost blocks again, signs a second chain of the directory.

const twoDirectoriesAdvice = `If the server was restored from an older backup, an admin there repeats the lost changes of rights, and keeps its history:
aergo dd producer WHO --after BLOCK, with the present producer and the newest block in aergo dd log.
Then run in each clone: aergo pull, and then: aergo push`

// checkKeepsDirectory refuses a pushed chain that would replace blocks of the directory without a decision of the admins. The server would
// give up the revocations in these blocks.
func (r *Replica) checkKeepsDirectory(c chain) error {
	head, err := r.ledger.DD().Head()
	if err != nil {
		return err
	}
	for _, blocks := range [][]dd.SealedBlock{c.blocks, c.other} {
		rival, err := r.rivalOf(head, blocks)
		if err != nil {
			return err
		}
		if rival != nil && rival.Better(head) {
			return fault.New(fault.DirectoryFork, twoDirectoriesAdvice, "the record of rights has two histories, and this push would undo the server's own changes of rights")
		}
	}
	return nil
}

// rivalOf returns the state after a valid chain that parts from the chain of head, if the present producer has made both and no admin has
// decided between them. Otherwise it returns nil.
func (r *Replica) rivalOf(head dd.State, chain []dd.SealedBlock) (*dd.State, error) {
	common, rest, err := partOf(head, chain)
	if err != nil || common.IsZero() || common == head.Block().ID {
		return nil, err
	}

	parted, rival, err := r.verifyAfter(common, rest)
	if err != nil {
		return nil, err
	}
	for b, err := range r.ledger.DD().Log() {
		if err != nil {
			return nil, err
		}
		if b.ID == common {
			break
		}
		parted = append(parted, b)
	}

	isUndecided, err := areOfOneTerm(parted, head.Producer())
	if err != nil || !isUndecided {
		return nil, err
	}
	return &rival, nil
}

// partOf returns the blocks of a chain that a state does not include, and the block of that state which they follow. That is zero if there
// are no such blocks, or if they follow another one. It verifies nothing.
func partOf(state dd.State, blocks []dd.SealedBlock) (common objectstore.Hash, rest []dd.SealedBlock, err error) {
	for i, sealed := range blocks {
		isIncluded, err := state.Includes(objectstore.Sum(objectstore.KindDirectoryBlock, sealed.Data))
		if err != nil {
			return common, nil, err
		}
		if isIncluded {
			continue
		}

		first, err := dd.DecodeBlock(sealed.Data)
		if err != nil {
			return common, nil, err
		}
		follows, err := state.Includes(first.Parent)
		if err != nil || !follows {
			return common, blocks[i:], err
		}
		return first.Parent, blocks[i:], nil
	}
	return common, nil, nil
}

// verifyAfter verifies directory blocks that follow a stored one, and returns them with the state after the last.
func (r *Replica) verifyAfter(stored objectstore.Hash, chain []dd.SealedBlock) ([]dd.Block, dd.State, error) {
	state, err := r.ledger.DD().At(stored)
	if err != nil {
		return nil, state, err
	}
	var blocks []dd.Block
	for _, sealed := range chain {
		if state, err = state.Next(sealed); err != nil {
			return nil, state, err
		}
		blocks = append(blocks, state.Block())
	}
	return blocks, state, nil
}

// areOfOneTerm reports whether one producer has made all blocks, and none of them appoints a producer or changes its keys.
func areOfOneTerm(blocks []dd.Block, producer objectstore.Account) (bool, error) {
	for _, b := range blocks {
		entries, err := dd.OperationsOf(b)
		if err != nil || b.Producer != producer {
			return false, err
		}
		if slices.ContainsFunc(entries, func(e dd.Entry) bool { return beginsTerm(e.Change, producer) }) {
			return false, nil
		}
	}
	return true, nil
}

func beginsTerm(change dd.Change, producer objectstore.Account) bool {
	switch c := change.(type) {
	case dd.SetProducer, dd.SetValidators, dd.TakeDirectory:
		return true
	case dd.SetKeys:
		return c.Account == producer
	case dd.RevokeKey:
		return c.Account == producer
	}
	return false
}

// adviseOnTwoDirectories explains why a fetched branch is invalid while the directory has two chains: its blocks may depend on the other one.
func (in *receiver) adviseOnTwoDirectories(is *FetchedBranch) error {
	if !fault.Is(is.Refused, fault.VerificationFailed) || in.pusher != "" {
		return nil
	}
	state, err := in.ledger.DD().Head()
	if err != nil {
		return err
	}
	fork, err := in.ledger.DD().StandingFork(state)
	if err != nil || fork == nil {
		return err
	}
	is.Refused = fault.New(fault.VerificationFailed, "The record of rights has two histories (AG0607).\n"+twoDirectoriesAdvice, "%w", is.Refused)
	return nil
}
