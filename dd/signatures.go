package dd

import (
	"bytes"
	"cmp"
	"crypto"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// signatures collects signatures and verifies them together, in a third of the time.
// Everything else about them is already checked. Nobody may rely on a signature before
// first has returned. The zero value is ready; one goroutine uses it.
type signatures struct {
	batch sign.Batch
	alone []func() error             // for each signature in the batch: verifies it alone and builds the error
	known map[string]sign.Descriptor // descriptors of single keys seen so far; nil turns this cache off
}

// describe is Seal.Describe with a cache: it checks each single key only once.
func (v *signatures) describe(sl sign.Seal) (sign.Descriptor, error) {
	if v.known == nil || len(sl.Descriptor) > 0 || len(sl.Signatures) != 1 {
		return sl.Describe()
	}
	key := string(sl.Signatures[0].Key)
	if d, ok := v.known[key]; ok {
		return d, nil
	}
	d, err := sl.Describe()
	if err == nil {
		if len(v.known) == maxKnownKeys {
			clear(v.known)
		}
		v.known[key] = d
	}
	return d, err
}

// add collects the signatures of a seal with descriptor d. words wraps the error of a bad
// signature.
func (v *signatures) add(sl sign.Seal, d sign.Descriptor, p sign.Purpose, ledger, id object.Hash, words func(error) error) {
	sl.AddTo(&v.batch, p, ledger, id)
	for len(v.alone) < v.batch.Len() {
		v.alone = append(v.alone, func() error {
			if err := sl.CheckBy(d, p, ledger, id); err != nil {
				return words(err)
			}
			return nil
		})
	}
}

// within wraps the errors of all signatures from index from on.
func (v *signatures) within(from int, words func(error) error) {
	for i := from; i < len(v.alone); i++ {
		inner := v.alone[i]
		v.alone[i] = func() error {
			if err := inner(); err != nil {
				return words(err)
			}
			return nil
		}
	}
}

// first verifies all collected signatures. It returns the error of the first bad one. If
// all are valid it returns err, which happened after them.
func (v *signatures) first(err error) error {
	alone := v.alone
	v.alone = nil
	if len(alone) <= 2 { // too few to gain from a batch
		v.batch = sign.Batch{Keys: v.batch.Keys}
		for _, check := range alone {
			if bad := check(); bad != nil {
				return bad
			}
		}
		return err
	}
	bad := v.batch.Verify()
	if bad == nil {
		return err
	}
	if list, ok := errors.AsType[*sign.BatchError](bad); ok {
		if one := alone[list.Bad[0]](); one != nil {
			return one
		}
	}
	return bad
}

// addSeal checks that seal is made with the present keys of account, and leaves verifying
// the signatures to v. words wraps each error.
func (s State) addSeal(v *signatures, seal []byte, account object.Account, p sign.Purpose, id object.Hash, words func(error) error) error {
	sl, err := sign.ParseSeal(seal)
	if err != nil {
		return words(err)
	}
	d, err := v.describe(sl)
	if err != nil {
		return words(err)
	}
	if err := Decide(s, Question{Account: account, Right: RightSign, Keys: d.Bytes()}); err != nil {
		return words(err)
	}
	if err := sl.Satisfies(d); err != nil {
		return words(err)
	}
	v.add(sl, d, p, s.Ledger(), id, words)
	return nil
}

// checkSeal is addSeal and also verifies the signatures.
func (s State) checkSeal(seal []byte, account object.Account, p sign.Purpose, id object.Hash) error {
	var v signatures
	err := s.addSeal(&v, seal, account, p, id, func(err error) error { return err })
	return v.first(err)
}

// Signature is the signature of one key for one account, while an account of several keys
// or several accounts still have to sign.
type Signature struct {
	_       struct{} `cbor:",toarray"`
	Account object.Account
	Scheme  uint8
	Key     []byte
	Bytes   []byte
}

func compareSignatures(a, b Signature) int {
	return cmp.Or(cmp.Compare(a.Account, b.Account), bytes.Compare(a.Key, b.Key))
}

// CheckSignatures checks the form of foreign signatures: sizes, accounts, order, and that
// no account and key appear twice.
func CheckSignatures(list []Signature) error {
	for i, sig := range list {
		if err := checkAccount("signature", sig.Account); err != nil {
			return err
		}
		if len(sig.Key) > sign.MaxKeyBytes || len(sig.Bytes) > sign.MaxSignatureBytes {
			return fmt.Errorf("signature %d is too long", i)
		}
		if err := (sign.Signature{Scheme: sig.Scheme, Key: sig.Key, Bytes: sig.Bytes}).Newer(); err != nil {
			return err
		}
		if i > 0 && compareSignatures(list[i-1], sig) >= 0 {
			return errors.New("the signatures are not sorted by account and key, each once")
		}
	}
	return nil
}

// JoinSignatures returns the sorted union of two lists. If both have a signature of the
// same account and key, the one of list wins.
func JoinSignatures(list []Signature, more ...Signature) []Signature {
	all := append(slices.Clone(list), more...)
	slices.SortStableFunc(all, compareSignatures)
	return slices.CompactFunc(all, func(a, b Signature) bool { return compareSignatures(a, b) == 0 })
}

// Collected has the valid signatures of one account.
type Collected struct {
	Good   []Signature // one for each present key of the account that has signed
	Needed int         // how many keys must sign; 0 if the directory does not know the account's keys
	Seal   []byte      // made of exactly Needed signatures; nil while there are too few
}

// Collect picks from a list the valid signatures of account a over id, for a purpose
// (docs/formats/keys-and-signatures.md), by the account's present keys. It skips all
// others: forged ones, those of other accounts or for another object, and those of old
// keys.
func (s State) Collect(a object.Account, purpose string, id object.Hash, list []Signature) (Collected, error) {
	var c Collected
	known, err := s.Described(a)
	if err != nil {
		return c, err
	}
	var d sign.Descriptor
	if known != nil {
		if d, err = sign.ParseDescriptor(known); err != nil {
			return c, err
		}
		c.Needed = d.Threshold()
	}
	for _, sig := range list {
		if sig.Account != a || s.checkSignature(sig, sign.Purpose(purpose), id) != nil || slices.ContainsFunc(c.Good, func(g Signature) bool { return bytes.Equal(g.Key, sig.Key) }) {
			continue
		}
		if d, err = s.descriptorOf(a, sig.Key); err != nil {
			return c, err
		}
		c.Good, c.Needed = append(c.Good, sig), d.Threshold()
	}
	if d.IsTeam() {
		if c.Good, err = s.completeForTeam(d, sign.Purpose(purpose), id, c.Good); err != nil {
			return c, err
		}
	}
	if len(c.Good) == 0 || len(c.Good) < d.Threshold() {
		return c, nil
	}
	c.Seal, err = sign.SealBytes(d, slicesx.Map(c.Good, Signature.plain)...)
	return c, err
}

// SignFor signs for an account with one of its present keys.
func (s State) SignFor(a object.Account, purpose string, id object.Hash, key crypto.Signer) (Signature, error) {
	pub, err := sign.KeyOf(key)
	if err != nil {
		return Signature{}, err
	}
	if _, err := s.descriptorOf(a, pub); err != nil {
		return Signature{}, err
	}
	sig, err := sign.Sign(key, sign.Purpose(purpose), s.Ledger(), id)
	return Signature{Account: a, Scheme: sig.Scheme, Key: sig.Key, Bytes: sig.Bytes}, err
}

// SealOf returns the seal of an account with one signature, or nil if the account needs
// more than one. It does not verify the signature.
func (s State) SealOf(sig Signature) ([]byte, error) {
	d, err := s.descriptorOf(sig.Account, sig.Key)
	if err != nil || d.Threshold() > 1 {
		return nil, err
	}
	return sign.SealBytes(d, sig.plain())
}

func (sig Signature) plain() sign.Signature {
	return sign.Signature{Scheme: sig.Scheme, Key: sig.Key, Bytes: sig.Bytes}
}

// checkSignature checks a signature against the present keys of its account.
func (s State) checkSignature(sig Signature, p sign.Purpose, id object.Hash) error {
	if _, err := s.descriptorOf(sig.Account, sig.Key); err != nil {
		return err
	}
	return sign.Verify(sig.plain(), p, s.Ledger(), id)
}

// descriptorOf returns the present descriptor of an account. It fails if key is not in
// it.
func (s State) descriptorOf(a object.Account, key []byte) (sign.Descriptor, error) {
	return remember(s, "keys", string(a)+string(key), func() (d sign.Descriptor, err error) {
		data, err := s.Described(a)
		if err != nil {
			return d, err
		}
		if data != nil {
			d, err = sign.ParseDescriptor(data)
		} else {
			d, err = sign.KeyDescriptor(key)
		}
		if err != nil {
			return d, err
		}
		if !d.Has(key) || data == nil && object.Account(sign.AccountOf(d)) != a {
			return d, fault.New(fault.KeyRotated, "Sign with a present key of "+s.who(a)+".", "key %x does not belong to %s", key, s.who(a))
		}
		return d, nil
	})
}
