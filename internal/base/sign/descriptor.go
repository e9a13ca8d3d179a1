package sign

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/btcsuite/btcd/btcutil/bech32"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/memo"
	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// The kinds of descriptors and accounts.
const (
	KindKey      = 1 // one key
	KindMofN     = 2 // m of n keys
	KindContract = 3 // a contract of a ledger; it cannot sign
)

// descriptorTag equals objectstore.KindDescriptor, the domain tag of descriptor hashes.
const descriptorTag = 0x60

// Descriptor says who can sign for an account. It is immutable. KeyDescriptor,
// MofNDescriptor, ContractDescriptor and ParseDescriptor make one.
type Descriptor struct {
	kind      byte
	threshold int
	keys      [][]byte // sorted, no point twice, each accepted by CheckKey
	ledger    [32]byte
	contract  string
}

// The stored forms: CBOR arrays that begin with the kind.
type (
	keyForm struct {
		_    struct{} `cbor:",toarray"`
		Kind byte
		Key  []byte
	}
	mofnForm struct {
		_         struct{} `cbor:",toarray"`
		Kind      byte
		Threshold uint8
		Keys      [][]byte
	}
	contractForm struct {
		_        struct{} `cbor:",toarray"`
		Kind     byte
		Ledger   [32]byte
		Contract string
	}
)

// KeyDescriptor describes an account of one key: an ed25519.PublicKey, or the stored form
// of a HardwareKey.
func KeyDescriptor(key []byte) (Descriptor, error) {
	if err := CheckKey(key); err != nil {
		return Descriptor{}, err
	}
	return Descriptor{kind: KindKey, threshold: 1, keys: [][]byte{bytes.Clone(key)}}, nil
}

// MofNDescriptor describes an account for which m of the keys must sign, in any order. No
// key may occur twice, not even in two forms: one device must not count as two.
func MofNDescriptor(m int, keys ...[]byte) (Descriptor, error) {
	if len(keys) == 0 || len(keys) > MaxKeys || m < 1 || m > len(keys) {
		return Descriptor{}, fmt.Errorf("%d of %d keys: want 1 <= m <= n <= %d", m, len(keys), MaxKeys)
	}
	d := Descriptor{kind: KindMofN, threshold: m}
	for _, k := range keys {
		if err := CheckKey(k); err != nil {
			return Descriptor{}, err
		}
		d.keys = append(d.keys, bytes.Clone(k))
	}
	slices.SortFunc(d.keys, bytes.Compare)
	for i := range d.keys[1:] {
		if bytes.Equal(Point(d.keys[i]), Point(d.keys[i+1])) {
			return Descriptor{}, fmt.Errorf("key %x is listed twice", Point(d.keys[i]))
		}
	}
	return d, nil
}

// ContractDescriptor describes the account of a contract on a ledger.
func ContractDescriptor(ledger [32]byte, contract string) (Descriptor, error) {
	if contract == "" || len(contract) > MaxContractName || !utf8.ValidString(contract) || strings.IndexByte(contract, 0) >= 0 {
		return Descriptor{}, fmt.Errorf("a contract's name must have 1 to %d bytes of UTF-8, without NUL", MaxContractName)
	}
	return Descriptor{kind: KindContract, ledger: ledger, contract: contract}, nil
}

// Kind returns KindKey, KindMofN or KindContract.
func (d Descriptor) Kind() byte { return d.kind }

// Threshold returns how many of the keys must sign; 0 for a contract.
func (d Descriptor) Threshold() int { return d.threshold }

// Keys returns the keys in ascending order, each with 32 bytes or in the stored form of a
// HardwareKey. A contract has none.
func (d Descriptor) Keys() [][]byte { return slices.Clone(d.keys) }

// Bytes returns the canonical form: [1, key], [2, m, [keys]] or [3, ledger, name]. It is
// nil for the zero Descriptor.
func (d Descriptor) Bytes() []byte {
	var form any
	switch d.kind {
	case KindKey:
		form = keyForm{Kind: KindKey, Key: d.keys[0]}
	case KindMofN:
		form = mofnForm{Kind: KindMofN, Threshold: uint8(d.threshold), Keys: d.keys}
	case KindContract:
		form = contractForm{Kind: KindContract, Ledger: d.ledger, Contract: d.contract}
	default:
		return nil
	}
	data, err := wire.Marshal(form)
	if err != nil {
		return nil // unreachable: integers, bytes and checked text always encode
	}
	return data
}

// Every call and block converts the same few keys and accounts.
var (
	descriptors    memo.Map[string, Descriptor] // by their bytes
	accounts       memo.Map[[32]byte, string]   // of single plain keys
	parsedAccounts memo.Map[string, parsedAccount]
)

type parsedAccount struct {
	kind byte
	hash [32]byte
}

// ParseDescriptor reads the canonical form. It accepts no other form.
func ParseDescriptor(data []byte) (Descriptor, error) {
	d, err := descriptors.Do(string(data), func() (Descriptor, error) { return parseDescriptor(data) })
	if err != nil {
		return Descriptor{}, fmt.Errorf("read account descriptor: %w", err)
	}
	return d, nil
}

func parseDescriptor(data []byte) (Descriptor, error) {
	if len(data) > MaxDescriptor {
		return Descriptor{}, fmt.Errorf("it has %d bytes, at most %d are allowed", len(data), MaxDescriptor)
	}
	// The second byte is the kind: the head of a short array and a small integer have one
	// byte each.
	if len(data) < 2 {
		return Descriptor{}, errors.New("it is too short")
	}
	switch data[1] {
	case KindKey:
		var f keyForm
		if err := wire.Unmarshal(data, &f); err != nil {
			return Descriptor{}, err
		}
		return KeyDescriptor(f.Key)
	case KindMofN:
		var f mofnForm
		if err := wire.Unmarshal(data, &f); err != nil {
			return Descriptor{}, err
		}
		for i, k := range f.Keys {
			if i > 0 && bytes.Compare(f.Keys[i-1], k) >= 0 {
				return Descriptor{}, errors.New("its keys are not in ascending order, each once")
			}
		}
		return MofNDescriptor(int(f.Threshold), f.Keys...)
	case KindContract:
		var f contractForm
		if err := wire.Unmarshal(data, &f); err != nil {
			return Descriptor{}, err
		}
		return ContractDescriptor(f.Ledger, f.Contract)
	}
	return Descriptor{}, unknownKind(data[1])
}

func unknownKind(kind byte) error {
	if wire.Later(kind, KindContract) {
		return fault.Unknown("account kind", kind)
	}
	return fmt.Errorf("no account has the kind %d", kind)
}

// String shows the keys for people: how many must sign, and the first digits of each.
func (d Descriptor) String() string {
	if d.kind == KindContract {
		return "contract " + d.contract
	}
	var keys []string
	for _, k := range d.keys {
		name := fmt.Sprintf("%x", k[:4])
		if isHardware(k) {
			name += " (hardware)"
		}
		keys = append(keys, name)
	}
	if d.kind == KindKey {
		return "key " + keys[0]
	}
	return fmt.Sprintf("any %d of the keys %s", d.threshold, strings.Join(keys, " "))
}

// Has reports whether the descriptor has this key.
func (d Descriptor) Has(key []byte) bool { return d.has(key) }

// HasPoint reports whether the descriptor has a key with this point, in any form.
func (d Descriptor) HasPoint(point []byte) bool {
	return slices.ContainsFunc(d.keys, func(k []byte) bool { return bytes.Equal(Point(k), point) })
}

func (d Descriptor) has(key []byte) bool {
	return slices.ContainsFunc(d.keys, func(k []byte) bool { return bytes.Equal(k, key) })
}

// hash returns the hash in the account's text.
func (d Descriptor) hash() [32]byte { return hashOf(d.Bytes()) }

func hashOf(descriptor []byte) [32]byte {
	return sha256.Sum256(append([]byte{descriptorTag}, descriptor...))
}

// accountPrefix is the human-readable part of an account's text.
const accountPrefix = "ag"

// accountLength is the length of an account's text: "ag1", 53 digits of 5 bits for 33
// bytes, and 6 digits of checksum.
const accountLength = 3 + 53 + 6

// AccountOf returns the account of a descriptor: the bech32m text (BIP 350), with prefix
// "ag", of the kind byte and the SHA-256 of 0x60 and the descriptor's bytes. It has 62
// characters and begins with ag1. For the zero Descriptor it is empty.
func AccountOf(d Descriptor) string {
	if d.kind != KindKey || isHardware(d.keys[0]) {
		return d.account()
	}
	account, _ := accounts.Do([32]byte(d.keys[0]), func() (string, error) { return d.account(), nil })
	return account
}

func (d Descriptor) account() string {
	if d.kind == 0 {
		return ""
	}
	hash := d.hash()
	digits, err := bech32.ConvertBits(append([]byte{d.kind}, hash[:]...), 8, 5, true)
	if err != nil {
		return "" // unreachable: every byte converts with padding
	}
	text, err := bech32.EncodeM(accountPrefix, digits)
	if err != nil {
		return "" // unreachable: every digit is below 32
	}
	return text
}

// IsAccountOf reports whether account belongs to the descriptor with these canonical
// bytes. If the hash matches, the bytes are not parsed: whoever made the account, or
// verifies a signature for it, has done so.
func IsAccountOf(account string, descriptor []byte) (bool, error) {
	kind, hash, err := parseAccount(account)
	if err == nil && len(descriptor) > 1 && descriptor[1] == kind && hash == hashOf(descriptor) {
		return true, nil
	}
	d, err := ParseDescriptor(descriptor)
	return err == nil && AccountOf(d) == account, err
}

// ParseAccount returns an account's kind and the hash of its descriptor. It refuses upper
// case, a wrong prefix or checksum, and unknown kinds.
func ParseAccount(account string) (kind byte, hash [32]byte, err error) {
	if a, ok := parsedAccounts.Get(account); ok {
		return a.kind, a.hash, nil
	}
	kind, hash, err = parseAccount(account)
	if err != nil {
		return 0, hash, fmt.Errorf("read account %.80q: %w", account, err)
	}
	parsedAccounts.Put(strings.Clone(account), parsedAccount{kind, hash})
	return kind, hash, nil
}

func parseAccount(account string) (kind byte, hash [32]byte, err error) {
	if len(account) != accountLength {
		return 0, hash, fmt.Errorf("it has %d characters, want %d that begin with ag1", len(account), accountLength)
	}
	for _, c := range account {
		if c >= 'A' && c <= 'Z' {
			return 0, hash, errors.New("it must be in lower case")
		}
	}
	prefix, digits, version, err := bech32.DecodeGeneric(account)
	if err != nil {
		return 0, hash, fmt.Errorf("probably mistyped: %w", err)
	}
	if prefix != accountPrefix || version != bech32.VersionM {
		return 0, hash, errors.New("it is not a bech32m text with prefix ag")
	}
	// Without padding: ConvertBits refuses padding that is not zero.
	payload, err := bech32.ConvertBits(digits, 5, 8, false)
	if err != nil {
		return 0, hash, err
	}
	if len(payload) != 1+len(hash) {
		return 0, hash, fmt.Errorf("it contains %d bytes, not %d", len(payload), 1+len(hash))
	}
	if payload[0] < KindKey || payload[0] > KindContract {
		return 0, hash, unknownKind(payload[0])
	}
	return payload[0], [32]byte(payload[1:]), nil
}
