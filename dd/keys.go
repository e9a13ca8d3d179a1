package dd

import (
	"bytes"
	"crypto"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Keys is the record of an account that has changed its keys. An account without such a
// record signs with its first descriptor, whose hash is the account.
type Keys struct {
	Account    object.Account `cbor:"1,keyasint"`
	Descriptor []byte         `cbor:"2,keyasint"` // canonical
	Since      uint64         `cbor:"3,keyasint"` // number of the directory block with the change
	Changes    uint64         `cbor:"4,keyasint"` // number of changes so far, at least 1
}

func keyKeys(a object.Account) []any { return []any{"keys", string(a)} }

// keyPast is the key of a record for each earlier descriptor of an account.
func keyPast(a object.Account, descriptor []byte) []any {
	h := sha256.Sum256(descriptor)
	return []any{"past", string(a), h[:]}
}

// Keys returns the record of an account that has changed its keys; otherwise ok is false.
func (s State) Keys(a object.Account) (keys Keys, ok bool, err error) {
	if s.ledger.Rotated == 0 {
		return Keys{}, false, nil
	}
	return get[Keys](s, keyKeys(a))
}

// Present returns the canonical descriptor with the account's present keys, or nil if the
// account still has its first descriptor.
func (s State) Present(a object.Account) ([]byte, error) {
	k, _, err := s.Keys(a)
	return k.Descriptor, err
}

// By returns the account whose first keys are the present ones of an account. It is empty if the account
// still has its first keys. A transaction names it (sqlcontract.Header.By).
func (s State) By(a object.Account) (object.Account, error) {
	data, err := s.Described(a)
	if err != nil || data == nil {
		return "", err
	}
	d, err := sign.ParseDescriptor(data)
	if by := object.Account(sign.AccountOf(d)); err == nil && by != a {
		return by, nil
	}
	return "", err
}

// Had reports whether a descriptor is or was one of the account. Use it for a signature
// while the directory block that decides about it is not known yet.
func (s State) Had(a object.Account, descriptor []byte) (bool, error) {
	if a == sign.Importer {
		return s.isImporter(descriptor)
	}
	if first, err := isFirst(a, descriptor); first || err != nil {
		return first, err
	}
	k, ok, err := s.Keys(a)
	if err != nil || !ok || bytes.Equal(k.Descriptor, descriptor) {
		return ok, err
	}
	return s.hasRecord(keyPast(a, descriptor))
}

// isFirst reports whether a descriptor is the account's first, whose hash is the account.
func isFirst(a object.Account, descriptor []byte) (bool, error) {
	return sign.IsAccountOf(string(a), descriptor)
}

// signsBy is the rule of RightSign: an account signs with its present descriptor, or with
// an earlier one that stillEnough accepts. So earlier signatures stay valid when a key is
// added, but not when a key is removed. An empty descriptor means the account's first.
func (s State) signsBy(a object.Account, descriptor []byte) error {
	if r, gone, err := s.Revoked(a, nil); err != nil {
		return err
	} else if gone {
		return fault.New(fault.KeyRevoked, "", "%s was revoked in directory block %d and can no longer sign", s.who(a), r.Since)
	}
	k, ok, err := s.Keys(a)
	if err != nil {
		return err
	}
	switch {
	case ok && bytes.Equal(k.Descriptor, descriptor):
		return nil
	case ok:
		if enough, err := s.stillEnough(a, descriptor, k.Descriptor); enough || err != nil {
			return err
		}
		return fault.New(fault.KeyRotated, fmt.Sprintf("Sign with the present keys of %s.", s.who(a)),
			"the keys of %s were changed in directory block %d, so the earlier keys can no longer sign", s.who(a), k.Since)
	case len(descriptor) == 0:
		return nil
	}
	first, err := isFirst(a, descriptor)
	if err == nil && !first {
		err = fault.New(fault.KeyRotated, "", "these are not the keys of %s, so they cannot sign for this account", s.who(a))
	}
	return err
}

// stillEnough reports whether an earlier descriptor is as strict as the present one: all
// its keys are still present, and it needs at least as many signatures. Empty means the
// first descriptor, which the directory knows only if the account has an identity.
func (s State) stillEnough(a object.Account, descriptor, present []byte) (bool, error) {
	known, err := s.firstDescriptor(a)
	if err != nil {
		return false, err
	}
	named := known != nil
	if len(descriptor) == 0 {
		if !named {
			return false, nil
		}
		descriptor = known
	} else if first, err := isFirst(a, descriptor); err != nil || first && !named {
		return false, err // same answer as for an empty descriptor
	} else if had, err := s.Had(a, descriptor); err != nil || !had {
		return false, err
	}
	before, err := sign.ParseDescriptor(descriptor)
	if err != nil {
		return false, err
	}
	now, err := sign.ParseDescriptor(present)
	if err != nil {
		return false, err
	}
	return before.Threshold() >= now.Threshold() && !slices.ContainsFunc(before.Keys(), func(key []byte) bool { return !now.Has(key) }), nil
}

// Signer returns the account for which signers sign, and its canonical descriptor.
// descriptor may be nil for one signer. The first match wins:
//
//   - the account whose first descriptor is this one, or has only the signer's key. It must have
//     an identity or a role, or make the directory, and its present keys must still include the key;
//   - the account whose present descriptor is this one, or lets the signer's key sign alone.
//     checkAlone ensures that there is only one;
//   - otherwise the account of this descriptor or key, which the directory does not know.
func (s State) Signer(descriptor []byte, signers ...crypto.Signer) (object.Account, []byte, error) {
	type party struct {
		account object.Account
		keys    []byte
	}
	find := func() (party, error) {
		a, d, err := s.signer(descriptor, signers)
		return party{a, slices.Clip(d.Bytes())}, err
	}
	if descriptor != nil || len(signers) != 1 {
		p, err := find()
		return p.account, p.keys, err
	}
	key, err := sign.KeyOf(signers[0])
	if err != nil {
		return "", nil, err
	}
	p, err := remember(s, "signer", string(key), find)
	return p.account, p.keys, err
}

func (s State) signer(descriptor []byte, signers []crypto.Signer) (object.Account, sign.Descriptor, error) {
	d, err := describe(descriptor, signers)
	if err != nil {
		return "", d, err
	}
	own := object.Account(sign.AccountOf(d))
	k, changed, err := s.Keys(own)
	if err != nil {
		return "", d, err
	}
	if !changed || bytes.Equal(k.Descriptor, d.Bytes()) {
		_, named, err := s.NameOf(own)
		if err != nil || named {
			return own, d, err
		}
	}
	if changed && descriptor == nil {
		if present, err := sign.ParseDescriptor(k.Descriptor); err != nil || present.Threshold() == 1 && present.Has(d.Keys()[0]) {
			return own, present, err
		}
	}
	found, by, err := s.signing(d, descriptor == nil)
	if err != nil || found == "" {
		return own, d, err
	}
	if part, err := s.takesPart(own); err != nil || part && !changed {
		return own, d, err
	}
	return found, by, nil
}

// takesPart reports whether an account has a role, or makes the directory or is a stand-by for that.
func (s State) takesPart(a object.Account) (bool, error) {
	if has, err := s.HasRole(a); has || err != nil {
		return has, err
	}
	return s.inOffice(a)
}

// signing returns the account whose present descriptor is d. With alone, it also accepts
// an account for which the one key of d can sign alone.
func (s State) signing(d sign.Descriptor, alone bool) (found object.Account, by sign.Descriptor, err error) {
	look := func(a object.Account, data []byte) error {
		if a == found {
			return nil
		}
		if !bytes.Equal(data, d.Bytes()) && (!alone || !bytes.Contains(data, d.Keys()[0])) {
			return nil
		}
		present, err := sign.ParseDescriptor(data)
		if err != nil {
			return err
		}
		if !bytes.Equal(data, d.Bytes()) && (present.Threshold() != 1 || !present.Has(d.Keys()[0])) {
			return nil
		}
		if found != "" {
			return fault.New(fault.AmbiguousKey, "Name the account with its descriptor (the list of its public keys).", "the key belongs to both %s and %s, so it is not clear which account is meant", s.who(found), s.who(a))
		}
		found, by = a, present
		return nil
	}
	err = scan(s, []any{"key", []byte(d.Keys()[0])}, func(a object.Account) error {
		data, err := s.Described(a)
		if err != nil {
			return err
		}
		return look(a, data)
	})
	if err != nil {
		return "", d, err
	}
	return found, by, nil
}

// keyKey is the key of a record for each present key of an account that has an identity
// or has changed its keys. The directory does not know the keys of other accounts.
func keyKey(key []byte, a object.Account) []any { return []any{"key", key, string(a)} }

// Described returns the present descriptor of an account, or nil if the directory does
// not know its keys. It knows them if the account has a name or has changed its keys.
func (s State) Described(a object.Account) ([]byte, error) {
	if data, err := s.Present(a); err != nil || data != nil {
		return data, err
	}
	return s.firstDescriptor(a)
}

// firstDescriptor returns the first descriptor of an account that has a name, or nil.
func (s State) firstDescriptor(a object.Account) ([]byte, error) {
	if s.readsIndex() {
		p, err := s.profile(a)
		return p.First, err
	}
	name, ok, err := s.NameOf(a)
	if err != nil || !ok {
		return nil, err
	}
	i, _, err := s.Identity(name)
	return i.Descriptor, err
}

// indexKeys returns the changes of the index from keys to accounts when an account gets
// descriptor d. old is the account's descriptor before, or nil.
func indexKeys(a object.Account, old []byte, d sign.Descriptor) (list []record, err error) {
	var was sign.Descriptor
	if old != nil {
		if was, err = sign.ParseDescriptor(old); err != nil {
			return nil, err
		}
	}
	for _, key := range was.Keys() {
		if !d.Has(key) {
			list = append(list, record{keyKey(key, a), nil})
		}
	}
	for _, key := range d.Keys() {
		if !was.Has(key) {
			list = append(list, record{keyKey(key, a), a})
		}
	}
	return list, nil
}

// checkAlone refuses a descriptor with a key that can already sign alone for another
// account. Otherwise the key alone would not say for whom it signs, and anybody could
// block a user by listing his key. A key always stays usable for the account that was
// made from it.
func (s State) checkAlone(a object.Account, d sign.Descriptor) error {
	if d.Threshold() != 1 {
		return nil
	}
	for _, key := range d.Keys() {
		first, err := sign.KeyDescriptor(key)
		if err != nil {
			return err
		}
		if own := object.Account(sign.AccountOf(first)); own == a {
			continue
		}
		if err := s.signsForNoOther(a, key); err != nil {
			return err
		}
	}
	return nil
}

// signsForNoOther refuses a key that can sign alone for another account than a.
func (s State) signsForNoOther(a object.Account, key []byte) error {
	return scan(s, []any{"key", key}, func(other object.Account) error {
		if other == a {
			return nil
		}
		data, err := s.Described(other)
		if err != nil {
			return err
		}
		present, err := sign.ParseDescriptor(data)
		if err == nil && present.Threshold() == 1 {
			err = fault.New(fault.AmbiguousKey, "Make a new key.", "key %x signs for %s already, and a key can be the sole signer of only one account", sign.Point(key)[:4], s.who(other))
		}
		return err
	})
}

// SetKeys replaces the keys of an account: to add or rotate a key, or to change the
// threshold. The account name ag1… stays the same. The account itself signs the change
// with its present keys. If the keys are lost, the admins sign it, as a root matter. The keys
// of the directory's producer and its stand-bys are always a root matter, and a change of them
// begins a new Term. An account can never return to an earlier descriptor.
type SetKeys struct {
	Account    object.Account `cbor:"1,keyasint"`
	Descriptor []byte         `cbor:"2,keyasint"` // canonical
}

func (SetKeys) kind() OperationKind { return KindKeys }

func (c SetKeys) records(s State, op Operation) ([]record, error) {
	l := s.ledger
	if err := s.rekeyed(c.Account, &l); err != nil {
		return nil, err
	}
	list, err := c.change(s, op, &l)
	return append(list, record{keyLedger(), l}), err
}

// change returns the records of SetKeys without the ledger record, and counts the change
// in l.
func (c SetKeys) change(s State, op Operation, l *ledgerRecord) ([]record, error) {
	if err := checkAccount("account", c.Account); err != nil {
		return nil, err
	}
	d, err := sign.ParseDescriptor(c.Descriptor)
	if err != nil {
		return nil, err
	}
	if d.Kind() == sign.KindContract {
		return nil, fault.New(fault.InvalidValue, "", "the descriptor of a contract has no keys, because a contract's account cannot sign")
	}
	if err := s.notGone(c.Account); err != nil {
		return nil, err
	}
	if err := s.checkNotRevoked(c.Account, d); err != nil {
		return nil, err
	}
	if op.Account != c.Account {
		if err := Decide(s, Question{Account: op.Account, Right: RightAdmin, Name: "*"}); err != nil {
			return nil, err
		}
	}
	if c.Account == s.Owner() && op.Account != c.Account && s.ledger.Threshold < 2 {
		return nil, fault.New(fault.PermissionDenied, "", "%s owns the ledger: only the owner, or several admins together, can change the owner's keys", s.who(c.Account))
	}
	if had, err := s.Had(c.Account, c.Descriptor); err != nil {
		return nil, err
	} else if had {
		return nil, fault.New(fault.StateConflict, "Make a new key.", "these are the present or earlier keys of %s, and an account cannot return to earlier keys", s.who(c.Account))
	}
	if err := s.checkAlone(c.Account, d); err != nil {
		return nil, err
	}
	old, _, err := s.Keys(c.Account)
	if err != nil {
		return nil, err
	}
	described, err := s.Described(c.Account)
	if err != nil {
		return nil, err
	}
	list, err := indexKeys(c.Account, described, d)
	if err != nil {
		return nil, err
	}
	l.Rotated++
	list = append(list, record{keyKeys(c.Account), Keys{Account: c.Account, Descriptor: c.Descriptor, Since: s.block.Number + 1, Changes: old.Changes + 1}})
	if old.Descriptor != nil {
		list = append(list, record{keyPast(c.Account, old.Descriptor), s.block.Number})
	}
	return list, nil
}

// describe returns the given descriptor or, if it is nil, that of the only signer's key.
func describe(descriptor []byte, signers []crypto.Signer) (sign.Descriptor, error) {
	if descriptor != nil {
		return sign.ParseDescriptor(descriptor)
	}
	if len(signers) != 1 {
		return sign.Descriptor{}, fmt.Errorf("%d signers need an account descriptor", len(signers))
	}
	key, err := sign.KeyOf(signers[0])
	if err != nil {
		return sign.Descriptor{}, err
	}
	return sign.KeyDescriptor(key)
}

func makeSeal(d sign.Descriptor, p sign.Purpose, ledger, id object.Hash, signers []crypto.Signer) ([]byte, error) {
	var list []sign.Signature
	for _, k := range signers {
		s, err := sign.Sign(k, p, ledger, id)
		if err != nil {
			return nil, err
		}
		list = append(list, s)
	}
	list, err := d.Complete(p, ledger, id, list...)
	if err != nil {
		return nil, err
	}
	return sign.SealBytes(d, list...)
}

func PresentKeys(s State, i Identity) (sign.Descriptor, uint64, error) {
	k, changed, err := s.Keys(i.Account)
	if err != nil {
		return sign.Descriptor{}, 0, err
	}
	data := i.Descriptor
	if changed {
		data = k.Descriptor
	}
	d, err := sign.ParseDescriptor(data)
	return d, k.Changes, err
}

// KeysWithout returns an account's descriptor without a key (32 bytes), or nil if the
// account does not have that key now. If instead is set, the public key on that line
// replaces the key.
func KeysWithout(s State, i Identity, key []byte, instead string) ([]byte, error) {
	d, _, err := PresentKeys(s, i)
	if err != nil {
		return nil, err
	}
	if !d.HasPoint(key) {
		if instead != "" {
			return nil, fault.New(fault.LastKey, "Leave --replace out. To change the present keys: aergo identity rotate", "--replace is not possible, because %s does not sign with the revoked key any more", i.Name)
		}
		return nil, nil
	}
	keys := slices.DeleteFunc(d.Keys(), func(k []byte) bool { return bytes.Equal(sign.Point(k), key) })
	if instead != "" {
		pub, _, err := sign.ParsePublicKey(instead)
		if err != nil {
			return nil, fault.New(fault.InvalidValue, "Give an ed25519 key, as printed by: aergo key show NAME --public", "this is not a public key: %w", err)
		}
		keys = append(keys, pub)
	}
	if len(keys) < d.Threshold() {
		return nil, fault.New(fault.LastKey, "Replace the key in the same step: aergo identity revoke "+i.Name+" KEY --replace NEWKEY", "%s would have too few keys without this one, and could no longer sign", i.Name)
	}
	next, err := sign.MofNDescriptor(d.Threshold(), keys...)
	if err == nil && len(keys) == 1 {
		// Use the short form, unless the account had it before: an account cannot return
		// to it.
		short, err := sign.KeyDescriptor(keys[0])
		if err != nil {
			return nil, err
		}
		if had, err := s.Had(i.Account, short.Bytes()); err != nil || !had {
			return short.Bytes(), err
		}
	}
	if err != nil {
		return nil, fault.New(fault.InvalidValue, "", "%s cannot have this key: %w", i.Name, err)
	}

	wasUsed, err := s.Had(i.Account, next.Bytes())
	if err != nil {
		return nil, err
	}
	if wasUsed && instead == "" {
		if next, err = sign.MofNDescriptor(d.Threshold(), append(keys, s.newFiller())...); err != nil {
			return nil, err
		}
	}
	return next.Bytes(), nil
}
