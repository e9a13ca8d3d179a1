package dd

import (
	"bytes"
	"crypto/ed25519"
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// RevokeKey revokes a key that was stolen or whose holder has left. Signatures of the key
// count up to the last accepted block of each listed branch, whatever directory block the
// signed object names. On other branches no signature of the key counts. For an account
// of m of n keys, signatures stop counting when m keys are revoked. RevokeKey is a root
// matter. A second revocation of the same key can only add branches. If the account is the
// directory's producer or a stand-by, a new Term begins.
type RevokeKey struct {
	Account object.Account `cbor:"1,keyasint"`
	// Key is the public key, or the first 32 bytes of a hardware key. An empty Key
	// revokes the whole account, which then cannot sign or receive anything. If the
	// account still has the key, Keys must remove it.
	Key    []byte `cbor:"2,keyasint,omitempty"`
	Last   []Last `cbor:"3,keyasint,omitempty"` // sorted by branch, each once
	Reason string `cbor:"4,keyasint,omitempty"`
	// Keys is the new canonical descriptor of the account, without Key, by the rules of
	// SetKeys. If it is empty, the account's keys do not change.
	Keys []byte `cbor:"5,keyasint,omitempty"`
	// Intended has the branches whose last block the author has chosen, although later
	// blocks may become invalid. It is signed beside the change, see Operation.Intended.
	Intended []object.Hash `cbor:"-"`
}

// Last is the last block of a branch up to which a revoked key counts.
type Last struct {
	_      struct{} `cbor:",toarray"`
	Branch object.Hash
	Block  object.Hash
}

// OpenLast returns an entry that accepts a block with its ancestors, and lists no branch. A later revocation of the same key can
// still accept more blocks of their branch. The entry does not cover head statements and certificates, see CheckRevoked.
func OpenLast(block object.Hash) Last { return Last{Branch: block, Block: block} }

// IsOpen reports whether the entry is a result of OpenLast. Verifiers treat it like the entry of an unknown branch.
func (l Last) IsOpen() bool { return l.Branch == l.Block }

// RevokedSignatureError is the cause of AG0509 from CheckRevoked and CheckRevokedBlock.
type RevokedSignatureError struct {
	Revocation Revocation
	Listed     bool // the revocation lists the branch of the signature, so no later one can accept it
	text       string
}

func (e RevokedSignatureError) Error() string { return e.text }

// Revocation is the directory's record of a revoked key or account.
type Revocation struct {
	Account object.Account `cbor:"1,keyasint"`
	Key     []byte         `cbor:"2,keyasint,omitempty"`
	Since   uint64         `cbor:"3,keyasint"` // number of the directory block
	Reason  string         `cbor:"4,keyasint,omitempty"`
}

func keyRevoked(a object.Account, key []byte) []any { return []any{"revoked", string(a), key} }
func keyLast(a object.Account, key []byte, branch object.Hash) []any {
	return []any{"last", string(a), key, branch[:]}
}

// Revocations returns all revoked keys and accounts.
func (s State) Revocations() ([]Revocation, error) { return all[Revocation](s, "revoked") }

// CheckRevokedAs fails with AG0509 if own is the account that was made from a revoked
// key. Without this check the user of a revoked key would only read that his account
// lacks a role. The cost grows with the number of revocations.
func (s State) CheckRevokedAs(own object.Account) error {
	if s.ledger.Revoked == 0 {
		return nil
	}
	return scan(s, []any{"revoked"}, func(r Revocation) error {
		if len(r.Key) == 0 || r.Account == own {
			return nil
		}
		d, err := sign.KeyDescriptor(r.Key)
		if err != nil || object.Account(sign.AccountOf(d)) != own {
			return nil //nolint:nilerr // a hardware key: its 32 bytes do not give the account
		}
		return fault.New(fault.KeyRevoked, "Sign with the present keys of "+s.who(r.Account),
			"this key of %s was revoked in directory block %d and can no longer sign", s.who(r.Account), r.Since)
	})
}

// Revoked returns the revocation of an account's key, or of the whole account if key is
// empty.
func (s State) Revoked(a object.Account, key []byte) (Revocation, bool, error) {
	if s.ledger.Revoked == 0 {
		return Revocation{}, false, nil
	}
	return get[Revocation](s, keyRevoked(a, append([]byte{}, key...)))
}

// LastOf returns the last block of a branch up to which signatures of a revoked key count.
func (s State) LastOf(a object.Account, key []byte, branch object.Hash) (object.Hash, bool, error) {
	return get[object.Hash](s, keyLast(a, append([]byte{}, key...), branch))
}

// LastBlocks returns the last accepted blocks of a revocation, for all branches.
func (s State) LastBlocks(r Revocation) (blocks []object.Hash, err error) {
	err = scan(s, []any{"last", string(r.Account), append([]byte{}, r.Key...)}, func(last object.Hash) error {
		blocks = append(blocks, last)
		return nil
	})
	return blocks, err
}

// AssumeRevoked returns a state that judges signatures as if a revocation had taken effect. It checks no right and changes no
// keys, so it serves only to examine a plan.
func (s State) AssumeRevoked(c RevokeKey) (State, error) {
	list, err := c.revocationRecords(s, s.ledger)
	if err != nil {
		return State{}, err
	}
	return s.put(list)
}

// AnyRevoked reports whether any key was ever revoked. If not, CheckRevoked need not be
// called.
func (s State) AnyRevoked() bool { return s.ledger.Revoked > 0 }

// CheckRevoked fails with AG0509 if a revocation has made a signature invalid. s must be
// the newest known state, not the one that the signed block names. seal is the signature
// on a block of the branch, on a transaction in that block, or on a head statement for
// it. within reports whether that block is the block last or an ancestor of it.
//
// If an account has m of n keys, the signature is invalid as soon as m of the n keys are
// revoked for that block, because those m keys could have signed alone. It does not
// matter which keys have signed: no hash covers that. The seal, verified earlier, only
// lists the n keys.
func (s State) CheckRevoked(a object.Account, seal []byte, branch object.Hash, within func(last object.Hash) (bool, error)) error {
	return s.checkRevoked(a, seal, branch, within, false)
}

// CheckRevokedBlock is CheckRevoked for the signatures of a block and of its
// transactions. If the revocation does not list the branch, the block also counts when it
// is an ancestor of the last accepted block of any other branch: whoever accepts a block
// accepts its ancestors.
func (s State) CheckRevokedBlock(a object.Account, seal []byte, branch object.Hash, within func(last object.Hash) (bool, error)) error {
	return s.checkRevoked(a, seal, branch, within, true)
}

func (s State) checkRevoked(a object.Account, seal []byte, branch object.Hash, within func(last object.Hash) (bool, error), merged bool) error {
	r, err := s.revoking(a, seal, branch, within, merged)
	if err != nil || r == nil {
		return err
	}

	_, listed, err := s.LastOf(a, r.Key, branch)
	if err != nil {
		return err
	}
	text := fmt.Sprintf("%s was revoked in directory block %d, and this signature comes after the last block that stays valid on branch %s, so the signature is not accepted",
		s.what(a, r.Key), r.Since, branch.Short())
	return fault.New(fault.KeyRevoked, "Use the branch only up to the last block that stays valid.", "%w", RevokedSignatureError{*r, listed, text})
}

func (s State) revoking(a object.Account, seal []byte, branch object.Hash, within func(last object.Hash) (bool, error), merged bool) (*Revocation, error) {
	if !s.AnyRevoked() {
		return nil, nil
	}
	sl, err := sign.ParseSeal(seal)
	if err != nil {
		return nil, err
	}
	d, err := sl.Describe()
	if err != nil {
		return nil, err
	}
	if r, err := s.beyond(a, nil, branch, within, merged); err != nil || r != nil {
		return r, err
	}
	// Check all keys, not only those in this seal: another store may have another valid
	// seal.
	gone := 0
	for _, key := range d.Keys() {
		r, err := s.beyond(a, sign.Point(key), branch, within, merged) // a revocation covers every form of a key
		if err != nil {
			return nil, err
		}
		if r != nil {
			gone++
		}
		if r != nil && gone >= d.Threshold() {
			return r, nil
		}
	}
	return nil, nil
}

// beyond returns the revocation of a key (nil: of the whole account) if it makes
// signatures on the block invalid; otherwise nil.
func (s State) beyond(a object.Account, key []byte, branch object.Hash, within func(last object.Hash) (bool, error), merged bool) (*Revocation, error) {
	r, ok, err := s.Revoked(a, key)
	if err != nil || !ok {
		return nil, err
	}
	last, listed, err := s.LastOf(a, key, branch)
	if err != nil {
		return nil, err
	}
	if listed {
		if listed, err = within(last); err != nil {
			return nil, err
		}
	} else if merged {
		err := scan(s, []any{"last", string(a), append([]byte{}, key...)}, func(last object.Hash) error {
			if listed {
				return nil
			}
			listed, err = within(last)
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	if listed {
		return nil, nil
	}
	return &r, nil
}

func (s State) what(a object.Account, key []byte) string {
	if len(key) == 0 {
		return "account " + s.who(a)
	}
	return fmt.Sprintf("key %x of %s", key[:min(4, len(key))], s.who(a))
}

func (RevokeKey) kind() OperationKind { return KindRevokeKey }

func (c RevokeKey) records(s State, op Operation) ([]record, error) {
	if err := checkAccount("account", c.Account); err != nil {
		return nil, err
	}
	if len(c.Key) != 0 && len(c.Key) != ed25519.PublicKeySize || len(c.Reason) > MaxMessage || !utf8.ValidString(c.Reason) || len(c.Last) > MaxLast {
		return nil, fault.New(fault.InvalidValue, "", "a revocation may have a key of 32 bytes, at most %d branches, and a reason of at most %d bytes", MaxLast, MaxMessage)
	}
	if len(c.Key) == 0 && c.Account == s.Owner() {
		return nil, fault.New(fault.PermissionDenied, "Change the owner's keys and revoke the old ones.", "the account of the owner cannot be revoked")
	}
	l := s.ledger
	if err := s.rekeyed(c.Account, &l); err != nil {
		return nil, err
	}
	list, err := c.takeOut(s, op, &l)
	if err != nil {
		return nil, err
	}
	revocation, err := c.revocationRecords(s, l)
	if err != nil {
		return nil, err
	}
	return append(list, revocation...), nil
}

// revocationRecords returns the records of the revocation and of its last blocks, and the ledger record l, which counts it.
func (c RevokeKey) revocationRecords(s State, l ledgerRecord) (list []record, err error) {
	key := append([]byte{}, c.Key...)
	_, known, err := s.Revoked(c.Account, key)
	if err != nil {
		return nil, err
	}
	if !known {
		l.Revoked++
		list = append(list, record{keyRevoked(c.Account, key), Revocation{Account: c.Account, Key: c.Key, Since: s.block.Number + 1, Reason: c.Reason}})
	} else if len(c.Last) == 0 {
		return nil, fault.New(fault.NoChange, "", "%s is revoked already", s.what(c.Account, key))
	}
	list = append(list, record{keyLedger(), l})
	for i, last := range c.Last {
		if last.Branch.IsZero() || last.Block.IsZero() || i > 0 && bytes.Compare(c.Last[i-1].Branch[:], last.Branch[:]) >= 0 {
			return nil, fault.New(fault.InvalidValue, "", "the last accepted blocks must be sorted by branch, each branch once")
		}
		if _, listed, err := s.LastOf(c.Account, key, last.Branch); err != nil {
			return nil, err
		} else if listed {
			return nil, fault.New(fault.StateConflict, "", "an earlier revocation has set the last accepted block of %s on branch %s, and a later revocation cannot change that block", s.what(c.Account, key), last.Branch.Short())
		}
		list = append(list, record{keyLast(c.Account, key, last.Branch), last.Block})
	}
	return list, nil
}

// takeOut returns the records that remove the key from the account, and checks that the
// account no longer has it. A whole account stops being a stand-by; takeOut checks that
// enough admins remain.
func (c RevokeKey) takeOut(s State, op Operation, l *ledgerRecord) ([]record, error) {
	if len(c.Key) == 0 {
		if len(c.Keys) > 0 {
			return nil, fault.New(fault.InvalidValue, "To give the account new keys, revoke only one key and replace it.", "an account that is revoked as a whole cannot get new keys")
		}
		if err := s.spares(c.Account); err != nil {
			return nil, err
		}
		standbys, err := s.Standbys()
		if i := slices.Index(standbys, c.Account); i >= 0 {
			return []record{standbyRecord(slices.Delete(slices.Clone(standbys), i, i+1))}, err
		}
		return nil, err
	}
	data, err := s.Present(c.Account)
	if err != nil {
		return nil, err
	}
	var list []record
	if len(c.Keys) > 0 {
		if list, err = (SetKeys{Account: c.Account, Descriptor: c.Keys}).change(s, op, l); err != nil {
			return nil, err
		}
		data = c.Keys
	}
	next := "Give the account another key in the same step: aergo identity revoke NAME KEY --replace NEWKEY"
	if data == nil {
		return nil, fault.New(fault.LastKey, next, "%s still has this key: its keys were never changed, and a key can be revoked only when the account no longer uses it", s.who(c.Account))
	}
	d, err := sign.ParseDescriptor(data)
	if err == nil && d.HasPoint(c.Key) {
		err = fault.New(fault.LastKey, next, "%s would still have this key after the revocation, but a revoked key must be removed from its account", s.who(c.Account))
	}
	return list, err
}

// notGone returns AG0525 if the whole account was revoked.
func (s State) notGone(a object.Account) error {
	r, gone, err := s.Revoked(a, nil)
	if err == nil && gone {
		err = fault.New(fault.AccountRevoked, "Make a new key, which gives a new account.", "%s was revoked in directory block %d and cannot get keys, names or roles", s.who(a), r.Since)
	}
	return err
}

// checkNotRevoked refuses a descriptor with a revoked key of the account.
func (s State) checkNotRevoked(a object.Account, d sign.Descriptor) error {
	for _, key := range d.Keys() {
		key = sign.Point(key)
		if r, ok, err := s.Revoked(a, key); err != nil {
			return err
		} else if ok {
			return fault.New(fault.KeyRevoked, "Make a new key.", "%s was revoked in directory block %d", s.what(a, key), r.Since)
		}
	}
	return nil
}
