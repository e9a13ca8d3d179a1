package sign

import (
	"bytes"
	"crypto/ed25519"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"

	voi "github.com/oasisprotocol/curve25519-voi/primitives/ed25519"

	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// Seal has the signatures of one account for one object. It is stored beside the object,
// whose id does not cover it.
type Seal struct {
	// Signatures has one signature per key, in ascending order of the keys.
	Signatures []Signature `cbor:"1,keyasint"`
	// Descriptor is the canonical form of the account's descriptor. It is empty for an
	// account with one key: the key alone gives the descriptor.
	Descriptor []byte `cbor:"2,keyasint,omitempty"`
}

// MakeSeal makes a seal from signatures in any order. If there are more than the
// threshold, it takes those with the lowest keys. It fails if there are too few, or if
// one is by a key that is not in the descriptor.
func MakeSeal(d Descriptor, signatures ...Signature) (Seal, error) {
	for i, sig := range signatures {
		if !d.has(sig.Key) {
			return Seal{}, fmt.Errorf("signature %d: key %x does not belong to the account", i, sig.Key)
		}
	}
	s := Seal{Signatures: slices.Clone(signatures)}
	slices.SortStableFunc(s.Signatures, func(a, b Signature) int { return bytes.Compare(a.Key, b.Key) })
	s.Signatures = slices.CompactFunc(s.Signatures, func(a, b Signature) bool { return bytes.Equal(a.Key, b.Key) })
	if len(s.Signatures) > d.threshold && d.threshold > 0 {
		s.Signatures = s.Signatures[:d.threshold]
	}
	if d.kind != KindKey {
		s.Descriptor = d.Bytes()
	}
	if err := s.Satisfies(d); err != nil {
		return Seal{}, err
	}
	return s, nil
}

// SealBytes is MakeSeal with the seal encoded.
func SealBytes(d Descriptor, signatures ...Signature) ([]byte, error) {
	s, err := MakeSeal(d, signatures...)
	if err != nil {
		return nil, err
	}
	return s.Bytes()
}

// Bytes returns the canonical form of the seal.
func (s Seal) Bytes() ([]byte, error) { return wire.Marshal(s) }

// Nearly every seal is {1: [[SchemeEd25519, key, signature]]}. These are the other bytes of its CBOR.
const (
	beforeKey       = "\xa1\x01\x81\x83\x01\x58\x20"
	beforeSignature = "\x58\x40"
)

// ParseSeal reads the canonical form. It does not verify the signatures.
func ParseSeal(data []byte) (Seal, error) {
	const key, keyEnd = len(beforeKey), len(beforeKey) + ed25519.PublicKeySize
	const sig = keyEnd + len(beforeSignature)
	if len(data) == sig+ed25519.SignatureSize && string(data[:key]) == beforeKey && string(data[keyEnd:sig]) == beforeSignature {
		data = bytes.Clone(data)
		return Seal{Signatures: []Signature{{Scheme: SchemeEd25519, Key: data[key:keyEnd:keyEnd], Bytes: data[sig:]}}}, nil
	}
	var s Seal
	if err := wire.UnmarshalLimit(data, &s, MaxSeal); err != nil {
		return Seal{}, fmt.Errorf("read signatures: %w", err)
	}
	if len(s.Signatures) > MaxSignatures {
		return Seal{}, fmt.Errorf("read signatures: %d signatures, at most %d are allowed", len(s.Signatures), MaxSignatures)
	}
	for i, sig := range s.Signatures {
		if len(sig.Key) > MaxKeyBytes || len(sig.Bytes) > MaxSignatureBytes {
			return Seal{}, fmt.Errorf("read signatures: signature %d is too long", i)
		}
	}
	return s, nil
}

// Describe returns the descriptor that the seal claims: the one in the seal or, without
// one, that of the only signature's key.
func (s Seal) Describe() (Descriptor, error) {
	if len(s.Descriptor) == 0 {
		if len(s.Signatures) != 1 {
			return Descriptor{}, fmt.Errorf("%d signatures without a descriptor; an account with one key needs exactly one signature", len(s.Signatures))
		}
		if err := s.Signatures[0].check(); err != nil {
			return Descriptor{}, err
		}
		return KeyDescriptor(s.Signatures[0].Key)
	}
	d, err := ParseDescriptor(s.Descriptor)
	if err != nil {
		return Descriptor{}, err
	}
	if d.kind == KindKey {
		return Descriptor{}, errors.New("the seal of a single key must not contain a descriptor")
	}
	return d, nil
}

// Satisfies is the cheap half of a check: it checks that the seal has exactly the
// required number of signatures, by different keys of d, in order. It does not verify
// them. Call it directly if the account has changed its keys.
func (s Seal) Satisfies(d Descriptor) error {
	if d.threshold == 0 {
		return errors.New("a contract cannot sign")
	}
	if len(s.Signatures) != d.threshold {
		return fmt.Errorf("%d signatures, but the account needs exactly %d", len(s.Signatures), d.threshold)
	}
	for i, sig := range s.Signatures {
		if err := sig.check(); err != nil {
			return fmt.Errorf("signature %d: %w", i, err)
		}
		if i > 0 && bytes.Compare(s.Signatures[i-1].Key, sig.Key) >= 0 {
			return fmt.Errorf("signature %d: the keys must be in ascending order, each once", i)
		}
		if !d.has(sig.Key) {
			return fmt.Errorf("signature %d: key %x does not belong to the account", i, sig.Key)
		}
	}
	return nil
}

// Match checks that the seal's descriptor belongs to account, and that the seal Satisfies
// it.
func (s Seal) Match(account string) error {
	d, err := s.Describe()
	if err != nil {
		return err
	}
	if got := AccountOf(d); got != account {
		return fmt.Errorf("the signatures are by account %s, not %s", got, account)
	}
	return s.Satisfies(d)
}

// CheckBy checks that an account with the present descriptor signed this hash, for this
// purpose and ledger. Use it if the account has changed its keys.
func (s Seal) CheckBy(present Descriptor, p Purpose, ledger, hash [32]byte) error {
	d, err := s.Describe()
	if err != nil {
		return err
	}
	if !bytes.Equal(d.Bytes(), present.Bytes()) {
		return fmt.Errorf("the signatures are by %s, but the account has %s", d, present)
	}
	if err := s.Satisfies(present); err != nil {
		return err
	}
	return s.verify(p, ledger, hash)
}

func (s Seal) verify(p Purpose, ledger, hash [32]byte) error {
	for i, sig := range s.Signatures {
		if err := Verify(sig, p, ledger, hash); err != nil {
			return fmt.Errorf("signature %d: %w", i, err)
		}
	}
	return nil
}

// AddTo is the costly half of a check: it adds the signatures to a batch, which verifies
// them.
func (s Seal) AddTo(b *Batch, p Purpose, ledger, hash [32]byte) {
	for _, sig := range s.Signatures {
		b.Add(sig, p, ledger, hash)
	}
}

// Check checks that account signed this hash, for this purpose and ledger. It calls
// Match, and Verify for each signature.
func (s Seal) Check(account string, p Purpose, ledger, hash [32]byte) error {
	if err := s.Match(account); err != nil {
		return err
	}
	if err := s.verify(p, ledger, hash); err != nil {
		return fmt.Errorf("account %s: %w", account, err)
	}
	return nil
}

// chunk is how many signatures are verified together. Larger chunks are hardly faster,
// and after a bad signature the whole chunk is verified again, one by one.
const chunk = 256

// Batch verifies many signatures together, on all processors, in about a quarter of the
// time. One goroutine uses it. The zero Batch is ready.
type Batch struct {
	// Keys is an optional cache that makes known keys faster.
	Keys  *KeyCache
	items []batchItem
}

type batchItem struct {
	s       Signature
	message []byte
}

// BatchError lists the invalid signatures of a batch.
type BatchError struct {
	Bad []int // their indexes in the order of Add, ascending
}

func (e *BatchError) Error() string {
	return fmt.Sprintf("signature %d of the batch: %v (%d bad in all)", e.Bad[0], errBadSignature, len(e.Bad))
}

// Add adds a signature. Its bytes must not change before Verify.
func (b *Batch) Add(s Signature, p Purpose, ledger, hash [32]byte) {
	b.items = append(b.items, batchItem{s, Message(p, ledger, hash)})
}

// Len returns the number of signatures added.
func (b *Batch) Len() int { return len(b.items) }

// Verify verifies all added signatures and empties the batch. It returns a *BatchError if
// any is invalid. An empty batch is valid.
func (b *Batch) Verify() error {
	items := b.items
	if len(items) == 0 {
		return nil
	}
	b.items = nil
	checked.Add(uint64(len(items)))
	if !slices.ContainsFunc(items, func(i batchItem) bool { return !i.isProven() }) {
		return nil
	}
	var e BatchError
	for i, isBad := range b.Keys.findBad(items) {
		if isBad {
			e.Bad = append(e.Bad, i)
		}
	}
	if e.Bad != nil {
		return &e
	}
	return nil
}

// findBad tells for each item whether it is invalid.
func (c *KeyCache) findBad(items []batchItem) []bool {
	bad := make([]bool, len(items))
	if len(items) <= chunk { // waking another processor would only take time
		c.verifyChunk(items, bad)
		return bad
	}

	var wait sync.WaitGroup
	slots := make(chan struct{}, runtime.GOMAXPROCS(0))
	for from := 0; from < len(items); from += chunk {
		to := min(from+chunk, len(items))
		slots <- struct{}{}
		wait.Go(func() {
			c.verifyChunk(items[from:to], bad[from:to])
			<-slots
		})
	}
	wait.Wait()
	return bad
}

// verifyChunk sets bad for each item that is not valid.
func (c *KeyCache) verifyChunk(items []batchItem, bad []bool) {
	v := voi.NewBatchVerifierWithCapacity(len(items))
	at := make([]int, 0, len(items)) // index in items of each signature in v
	for i := range items {
		s := &items[i].s
		if s.check() != nil {
			bad[i] = true
			continue
		}
		key, ok := c.expand(Point(s.Key))
		if !ok {
			bad[i] = true
			continue
		}
		v.AddExpandedWithOptions(key, s.onCurve(items[i].message), s.Bytes[:ed25519.SignatureSize], verifyOptions)
		at = append(at, i)
	}
	if len(at) == 0 {
		return
	}
	if all, valid := v.Verify(nil); !all {
		for j, i := range at {
			bad[i] = !valid[j]
		}
	}
}
