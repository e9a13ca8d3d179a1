package repo

import (
	"crypto"
	"fmt"
	"io"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Enroll makes one directory block with all changes of a registrar, or with none: names for people, and granted or revoked
// roles. The block is signed by the folder's machine key if that key produces the directory, otherwise by the node's key.
func (s Node) Enroll(registrar crypto.Signer, list ...dd.Change) error {
	if len(list) == 0 {
		return nil
	}
	defer s.pipeline.Exclusive()()
	head, err := s.ledger.DD().Head()
	if err != nil {
		return err
	}
	producer, _, err := s.directorySigner(head, s.key, list[0], "")
	if err != nil {
		return err
	}
	if err := s.mayExtendDirectory(head); err != nil {
		return err
	}
	var ops []dd.SignedOperation
	now := s.ledger.Now().UnixMilli()
	for state := head; len(ops) < len(list); {
		var salt objectstore.Hash
		if _, err := io.ReadFull(s.random, salt[:]); err != nil {
			return fmt.Errorf("reading randomness: %w", err)
		}
		op, err := dd.Propose(state, list[len(ops)], now, salt, nil, registrar)
		if err == nil {
			state, err = state.With(op, now)
		}
		if err != nil {
			return err
		}
		ops = append(ops, op)
	}
	return s.ledger.Store().Update(func(b objectstore.Batch) error {
		_, err := s.ledger.DD().Append(b, now, ops, nil, producer)
		return err
	})
}
