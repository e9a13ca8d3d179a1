package change

import (
	"bytes"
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

// Kept names a block of a branch. Signatures with a revoked key are valid up to this block.
type Kept struct {
	Branch string
	Block  objectstore.Hash
	Number uint64
	// Lost is the number of later blocks of the account on the branch's local line.
	Lost int
}

// Revoking has the options of Revocation.
type Revoking struct {
	// Key is the public line of a key, or the first 8 or more digits that aergo shows for the key.
	// Empty means the whole account.
	Key string
	// Instead is the public line of the key that replaces Key, if the account signs with Key now.
	// If it is empty, the account keeps its other keys only.
	Instead string
	// Last maps a branch to a revision, the last block with valid signatures of the key. For other
	// local branches this is the head. On branches that do not exist locally, no signature of the
	// key is valid.
	Last   map[string]string
	Reason string
}

// Revocation returns the change that revokes a key or a whole account, and the last valid block of
// each branch. If the account signs with this key now, the same change removes the key from the
// account.
func Revocation(r *ledger.Ledger, i dd.Identity, w Revoking) (dd.RevokeKey, []Kept, error) {
	c := dd.RevokeKey{Account: i.Account, Reason: w.Reason}
	fail := func(err error) (dd.RevokeKey, []Kept, error) { return c, nil, err }
	s, err := r.DD().Head()
	if err != nil {
		return fail(err)
	}
	if w.Key != "" {
		if c.Key, err = keyEver(r, i, w.Key); err != nil {
			return fail(err)
		}
		if c.Keys, err = dd.KeysWithout(s, i, c.Key, w.Instead); err != nil {
			return fail(err)
		}
	}
	last := w.Last
	branches, err := r.DirectoryBranches(s)
	if err != nil {
		return fail(err)
	}
	if branches, err = withLocal(r, branches); err != nil {
		return fail(err)
	}
	var kept []Kept
	seen := 0
	main, err := branch.Lookup(r.Store(), branch.Main)
	if err != nil {
		return fail(err)
	}
	for _, b := range branches {
		rev, given := last[b.Name]
		if given {
			seen++
		}
		if !given && b.ID != main.ID && len(branches) > dd.MaxLast {
			if signed, err := SignedBeside(r, main.ID, b.Head, i.Account, true); err != nil {
				return fail(err)
			} else if !signed {
				continue // main has these transactions, too
			}
		}
		if b.Local == "" {
			if given {
				return fail(fault.New(fault.NoSuchBranch, "", "branch %s is not in this replica", b.Name))
			}
			continue
		}
		block := b.Head
		if given {
			if block, err = r.Resolve(rev); err != nil {
				return fail(err)
			}
			c.Intended = append(c.Intended, b.ID)
		}
		k, err := keptOf(r, b, block, i.Account)
		if err != nil {
			return fail(err)
		}
		kept = append(kept, k)
		c.Last = append(c.Last, dd.Last{Branch: b.ID, Block: block})
	}
	if seen < len(last) {
		return fail(fault.New(fault.NoSuchBranch, "To list the branches: aergo branch", "--last names a branch that is neither registered nor in this replica"))
	}
	if len(c.Last) > dd.MaxLast {
		return fail(fault.New(fault.InvalidValue, "Merge these branches into main first. Then delete them: aergo branch -D NAME",
			"the revocation would have to list %d branches on which the account has signed, but it can list only %d", len(c.Last), dd.MaxLast))
	}
	slices.SortFunc(c.Last, func(a, b dd.Last) int { return bytes.Compare(a.Branch[:], b.Branch[:]) })
	return c, kept, nil
}

// SignedBeside tells whether a head reaches a transaction of an account that the head of a branch
// does not reach. With blocks it also looks for blocks that the account signed.
func SignedBeside(r *ledger.Ledger, id branch.ID, head objectstore.Hash, account objectstore.Account, blocks bool) (bool, error) {
	from, err := branch.Head(r.Store(), id)
	if err != nil || head.IsZero() {
		return false, err
	}
	only, err := r.History().Only(head, from)
	if err != nil {
		return false, err
	}
	for _, id := range only {
		b, err := r.History().Read(id)
		if err != nil || blocks && b.Producer == account {
			return true, err
		}
		txs, _, err := r.Bodies(b)
		if err != nil {
			return false, err
		}
		if slices.ContainsFunc(txs, func(t ledger.Body) bool { return t.Header.Account == account }) {
			return true, nil
		}
	}
	return false, nil
}

// withLocal adds the unregistered local branches to the registered ones, because they can have
// signatures of an account as well.
func withLocal(r *ledger.Ledger, list []ledger.DirectoryBranch) ([]ledger.DirectoryBranch, error) {
	local, err := r.Branches()
	if err != nil {
		return nil, err
	}
	named := map[string]bool{}
	for _, b := range list {
		named[b.Name] = true
	}
	for _, b := range local {
		if !b.Registered && !named[b.Name] {
			list = append(list, ledger.DirectoryBranch{Branch: dd.Branch{ID: b.ID, Name: b.Name}, Local: b.Name, Head: b.Head, Number: b.Number})
		}
	}
	return list, nil
}

// keptOf counts the local blocks of a branch that a revocation makes invalid.
func keptOf(r *ledger.Ledger, b ledger.DirectoryBranch, last objectstore.Hash, account objectstore.Account) (Kept, error) {
	k := Kept{Branch: b.Name, Block: last}
	head, err := r.History().Read(last)
	if err != nil {
		return k, err
	}
	k.Number = uint64(head.Number)
	for id := b.Head; id != last; {
		x, err := r.History().Read(id)
		if err != nil {
			return k, err
		}
		if uint64(x.Number) <= k.Number || len(x.Parents) == 0 {
			return k, fault.New(fault.NoSuchObject, "To list the blocks of the branch: aergo log "+b.Name, "block %s is not in the first-parent history of branch %s", last.Short(), b.Name)
		}
		if x.Producer == account {
			k.Lost++
		}
		id = x.Parents[0]
	}
	return k, nil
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
	branches, err := r.Branches()
	if err != nil {
		return nil, err
	}
	for _, b := range branches {
		if b.ID == main.ID {
			continue
		}
		if signed, err := SignedBeside(r, main.ID, b.Head, account, false); err != nil {
			return nil, err
		} else if signed {
			names = append(names, b.Name)
		}
	}
	slices.Sort(names)
	return names, nil
}
