package repo

import (
	"context"
	"crypto"
	"fmt"
	"io"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Enroll makes one directory block with all changes of a registrar, or with none: names for people, and granted or revoked
// roles. The block is signed by the folder's machine key if that key produces the directory, otherwise by the node's key.
func (s Node) Enroll(registrar crypto.Signer, list ...dd.Change) error {
	if err := s.admitWrite(context.Background()); err != nil {
		return err
	}

	if len(list) == 0 {
		return nil
	}
	return s.commitOperations(func(state dd.State) (ops []dd.SignedOperation, err error) {
		now := s.ledger.Now().UnixMilli()
		for _, change := range list {
			var salt objectstore.Hash
			if _, err := io.ReadFull(s.random, salt[:]); err != nil {
				return nil, fmt.Errorf("reading randomness: %w", err)
			}
			op, err := dd.Propose(state, change, now, salt, nil, registrar)
			if err == nil {
				state, err = state.With(op, now)
			}
			if err != nil {
				return nil, err
			}
			ops = append(ops, op)
		}
		return ops, nil
	})
}
