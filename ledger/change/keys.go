package change

import (
	"context"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// NewKeys returns the change that gives the account of an identity new keys. With add, the new key
// is added and any one of the keys can sign. Without add, it replaces all keys.
func NewKeys(r *ledger.Ledger, i dd.Identity, line string, add bool) (dd.Change, error) {
	pub, _, err := sign.ParsePublicKey(line)
	if err != nil {
		return nil, fault.New(fault.InvalidValue, "Give an ed25519 key, as printed by: aergo key show NAME --public", "this is not a public key: %w", err)
	}
	next, err := sign.KeyDescriptor(pub)
	if err != nil {
		return nil, err
	}
	s, err := r.DD().Head()
	if err != nil {
		return nil, err
	}
	if add {
		d, _, err := dd.PresentKeys(s, i)
		if err != nil {
			return nil, err
		}
		if d.Has(pub) {
			return nil, fault.New(fault.StateConflict, "", "account %s has this key already", i.Name)
		}
		if next, err = sign.MofNDescriptor(d.Threshold(), append(d.Keys(), pub)...); err != nil {
			return nil, fault.New(fault.InvalidValue, "", "%s cannot have this key: %w", i.Name, err)
		}
	}
	if _, revoked, err := s.Revoked(i.Account, sign.Point(pub)); err != nil {
		return nil, err
	} else if revoked {
		return nil, fault.New(fault.KeyRevoked, "Make a new key.", "this key of %s was revoked and cannot be used again", i.Name)
	}
	if had, err := s.Had(i.Account, next.Bytes()); err != nil {
		return nil, err
	} else if had {
		return nil, fault.New(fault.StateConflict, "Make a new key.", "these are the present or earlier keys of %s, and an account cannot return to earlier keys", i.Name)
	}
	return dd.SetKeys{Account: i.Account, Descriptor: next.Bytes()}, nil
}

// SignedBeside tells whether a head reaches a transaction of an account that the head of a branch
// does not reach. With blocks it also looks for blocks that the account signed.
func SignedBeside(r *ledger.Ledger, id branch.ID, head objectstore.Hash, account objectstore.Account, blocks bool) (bool, error) {
	from, err := branch.Head(r.Store(), id)
	if err != nil || head.IsZero() {
		return false, err
	}
	return hasBlockBeside(r, from, head, func(b branch.Block) (bool, error) {
		if blocks && b.Producer == account {
			return true, nil
		}
		signed, err := signedIn(r, b, account)
		return len(signed) > 0, err
	})
}

// hasBlockBeside tells whether a function selects one of the blocks that a source has and a target lacks.
func hasBlockBeside(r *ledger.Ledger, target, source objectstore.Hash, selects func(branch.Block) (bool, error)) (bool, error) {
	only, err := r.History().Only(source, target)
	if err != nil {
		return false, err
	}
	for _, id := range only {
		b, err := r.History().Read(id)
		if err != nil {
			return false, err
		}
		if isSelected, err := selects(b); err != nil || isSelected {
			return isSelected, err
		}
	}
	return false, nil
}

// signedIn returns the transactions of an account in a block.
func signedIn(r *ledger.Ledger, b branch.Block, account objectstore.Account) ([]ledger.Body, error) {
	txs, _, err := r.Bodies(b)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(slices.Clone(txs), func(t ledger.Body) bool { return t.Header.Account != account }), nil
}

// keyEver finds a key with which an account signs or has signed.
func keyEver(r *ledger.Ledger, i dd.Identity, key string) ([]byte, error) {
	if pub, _, err := sign.ParsePublicKey(key); err == nil {
		return sign.Point(pub), nil
	}
	descriptors := [][]byte{i.Descriptor}
	err := r.DirectoryLog(context.Background(), 0, func(o dd.Entry) error {
		switch c := o.Change.(type) {
		case dd.Import:
			for _, k := range c.Descriptors() {
				if k.Account == i.Account {
					descriptors = append(descriptors, k.Descriptor)
				}
			}
		case dd.SetKeys:
			if c.Account == i.Account {
				descriptors = append(descriptors, c.Descriptor)
			}
		case dd.RevokeKey:
			if c.Account == i.Account && len(c.Keys) > 0 {
				descriptors = append(descriptors, c.Keys)
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	for _, data := range descriptors {
		d, err := sign.ParseDescriptor(data)
		if err != nil {
			return nil, err
		}
		for _, k := range d.Keys() {
			if len(key) >= 8 && strings.HasPrefix(hex.EncodeToString(k), key) {
				return sign.Point(k), nil
			}
		}
	}
	return nil, fault.New(fault.NoSuchKey, "aergo identity show "+i.Name+" shows the present keys, aergo dd log the earlier ones.", "account %s never had the key %s", i.Name, key)
}

// Unmerged returns the sorted names of the branches with transactions of an account that main does not have. If the
// keys of the account change, a later merge excludes these transactions (AG0506).
func Unmerged(r *ledger.Ledger, account objectstore.Account) (names []string, err error) {
	main, err := branch.Lookup(r.Store(), branch.Main)
	if err != nil {
		return nil, err
	}
	head, err := branch.Head(r.Store(), main.ID)
	if err != nil {
		return nil, err
	}
	branches, err := r.Branches()
	if err != nil {
		return nil, err
	}
	for _, b := range branches {
		if b.ID == main.ID || b.Head.IsZero() {
			continue
		}
		isUnmerged, err := hasUnmerged(r, head, b.Head, account)
		if err != nil {
			return nil, err
		}
		if isUnmerged {
			names = append(names, b.Name)
		}
	}
	slices.Sort(names)
	return names, nil
}

// hasUnmerged tells whether a source has a transaction of an account that no block of a target has. After a pull, the source has blocks that
// only repeat transactions of the target.
func hasUnmerged(r *ledger.Ledger, target, source objectstore.Hash, account objectstore.Account) (bool, error) {
	return hasBlockBeside(r, target, source, func(b branch.Block) (bool, error) {
		signed, err := signedIn(r, b, account)
		if err != nil {
			return false, err
		}
		for _, t := range signed {
			if isMerged, err := hasTransaction(r, target, t.Id); err != nil || !isMerged {
				return true, err
			}
		}
		return false, nil
	})
}

// hasTransaction tells whether a head or one of its ancestors has a transaction, with any verdict.
func hasTransaction(r *ledger.Ledger, head, transaction objectstore.Hash) (bool, error) {
	blocks, err := r.BlocksOf(transaction)
	if err != nil {
		return false, err
	}
	for _, block := range blocks {
		if has, err := ledger.Before(r.History(), block, head); err != nil || has {
			return has, err
		}
	}
	return false, nil
}
