package sign

import (
	"cmp"
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/oasisprotocol/curve25519-voi/curve"
	voi "github.com/oasisprotocol/curve25519-voi/primitives/ed25519"
	"github.com/oasisprotocol/curve25519-voi/primitives/ed25519/extra/cache"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/memo"
	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// The signature schemes.
const (
	SchemeEd25519 = 1
	SchemeSSHSIG  = 2 // signatures of ssh-keygen -Y sign and of hardware keys
)

// Signature is one signature by one key.
type Signature struct {
	_      struct{} `cbor:",toarray"`
	Scheme uint8
	Key    []byte // 32 bytes, or the stored form of a HardwareKey
	Bytes  []byte // 64 bytes; for a HardwareKey, flags and counter follow
}

// Plain reports whether a plain key of 32 bytes made the signature, by either scheme.
// Such a key belongs to the same account in both schemes.
func (s Signature) Plain() bool { return !isHardware(s.Key) && s.check() == nil }

// Purpose is the use of a signature. It is part of the signed message.
type Purpose string

// The purposes. Texts are part of the format.
const (
	PurposeTransaction Purpose = "transaction" // the hash is a transaction id
	PurposeBlock       Purpose = "block"       // the hash is a block id
	PurposeDirectory   Purpose = "directory"   // a directory operation or block
	PurposeConsent     Purpose = "consent"     // consent to another account's directory operation
	PurposeHead        Purpose = "head"        // a head statement
	PurposeBranch      Purpose = "branch"      // creation of a branch
	PurposeApproval    Purpose = "approval"    // approval of a merge
	PurposeMerge       Purpose = "merge"       // a request to merge
	PurposeSession     Purpose = "session"     // a client's handshake with a server
	PurposePromise     Purpose = "promise"     // a promise to store a block
	PurposeRefusal     Purpose = "refusal"     // the refusal of a request
	PurposeStore       Purpose = "store"       // an object in a bucket, or a machine's write lease on it
	PurposeVote        Purpose = "vote"        // a vote about a block of a branch with a validator set
	PurposeLicence     Purpose = "licence"     // the answer to the challenge of a vendor's program
)

// Known reports whether this version of the program has the purpose.
func (p Purpose) Known() bool {
	switch p {
	case PurposeTransaction, PurposeBlock, PurposeDirectory, PurposeConsent, PurposeHead, PurposeBranch, PurposeApproval, PurposeMerge, PurposeSession, PurposePromise, PurposeRefusal, PurposeVote, PurposeStore, PurposeLicence:
		return true
	}
	return false
}

// Message returns the signed bytes: "aergo-git signature 1\n", the purpose, "\n", 32
// bytes of ledger id, 32 bytes of hash.
func Message(p Purpose, ledger, hash [32]byte) []byte {
	const head = "aergo-git signature 1\n"
	m := make([]byte, 0, len(head)+len(p)+1+64)
	m = append(m, head...)
	m = append(m, p...)
	m = append(m, '\n')
	m = append(m, ledger[:]...)
	return append(m, hash[:]...)
}

// verifyOptions are the rules for valid signatures; see the package comment.
var verifyOptions = &voi.Options{Verify: &voi.VerifyOptions{
	AllowSmallOrderA:   false,
	AllowSmallOrderR:   true,
	AllowNonCanonicalA: true,
	AllowNonCanonicalR: true,
}}

// errBadSignature does not say which check failed. The signature may be forged, damaged,
// or made for another object.
var errBadSignature = errors.New("the signature is not valid: it was made with another key or for another object, or it is damaged")

// CheckKey checks a stored key. It refuses a point that is not on the curve, a point of
// small order, for which anybody can make signatures, and an invalid form of a
// HardwareKey.
func CheckKey(key []byte) error {
	if len(key) == ed25519.PublicKeySize+1 { // kept for compressed points of P-256
		return fault.Unknown("a key of the length", len(key))
	}
	if len(key) != ed25519.PublicKeySize {
		if _, err := ParseHardwareKey(key); err != nil {
			return err
		}
	}
	pub := Point(key)
	if _, ok := valid.Get([32]byte(pub)); ok {
		return nil
	}
	var y curve.CompressedEdwardsY
	var p curve.EdwardsPoint
	if _, err := y.SetBytes(pub); err != nil {
		return fmt.Errorf("public key %x: %w", pub, err)
	}
	if _, err := p.SetCompressedY(&y); err != nil {
		return fmt.Errorf("public key %x is not a point on the curve", pub)
	}
	if p.IsSmallOrder() {
		return fmt.Errorf("public key %x is of small order: anybody could sign for it", pub)
	}
	valid.Put([32]byte(pub), struct{}{})
	return nil
}

// valid has points that CheckKey accepted. A key is checked with each of its signatures, and the check
// costs as much as a signature.
var valid = memo.Map[[32]byte, struct{}]{Limit: 10_000}

// sound tells for the hash of a private key whether its public half belongs to its seed.
var sound memo.Map[[sha256.Size]byte, bool]

// IsSound reports whether all signatures that Sign makes with a signer are valid. Those of a damaged private key are not.
func IsSound(signer crypto.Signer) bool {
	key, ok := signer.(ed25519.PrivateKey)
	if !ok {
		return true // Sign verifies them
	}
	is, _ := sound.Do(sha256.Sum256(key), func() (bool, error) {
		return len(key) == ed25519.PrivateKeySize && key.Equal(ed25519.NewKeyFromSeed(key.Seed())), nil
	})
	return is
}

// Deputy is a signer that asks another program to sign. That program must know what it signs.
// SignFor returns the value for Signature.Bytes, and SignText the result of the function SignText.
type Deputy interface {
	crypto.Signer
	SignFor(p Purpose, ledger, hash [32]byte) ([]byte, error)
	SignText(namespace string, text []byte) ([]byte, error)
}

// Sign signs with any ed25519 signer: an ed25519.PrivateKey or a key in an agent. It uses
// scheme 1, and scheme 2 for a signer whose public key is a HardwareKey. That signer must
// return flags and counter (5 bytes) after the signature.
func Sign(signer crypto.Signer, p Purpose, ledger, hash [32]byte) (Signature, error) {
	key, err := KeyOf(signer)
	if err != nil {
		return Signature{}, fmt.Errorf("sign %s: %w", p, err)
	}
	s, data := Signature{Scheme: SchemeEd25519, Key: key}, Message(p, ledger, hash)
	if isHardware(key) {
		s.Scheme, data = SchemeSSHSIG, SSHSIGData(data)
	}
	if private, ours := signer.(ed25519.PrivateKey); ours {
		s.Bytes = voi.Sign(voi.PrivateKey(private), data) // the same bytes as the standard library's, in less time
		return s, nil
	}
	if d, ok := signer.(Deputy); ok {
		s.Bytes, err = d.SignFor(p, ledger, hash)
	} else {
		s.Bytes, err = signer.Sign(rand.Reader, data, crypto.Hash(0))
	}
	if err != nil {
		return Signature{}, fmt.Errorf("sign %s: %w", p, err)
	}
	// A signer may be a device or another program, so check its signature.
	if err := s.check(); err != nil && isHardware(key) {
		return Signature{}, fault.New(fault.UserPresenceMissing, "Touch the device, and enter its PIN if the account requires it.", "sign %s: %w", p, err)
	}
	if err := Verify(s, p, ledger, hash); err != nil {
		return Signature{}, badAnswer("sign %s: the response is not a signature by key %s: %w", p, Fingerprint(key), err)
	}
	return s, nil
}

// badAnswer returns the error for a signer whose answer is not a signature by the
// requested key.
func badAnswer(what string, args ...any) error {
	return fault.New(fault.AgentSignatureInvalid, "The response was ignored. Restart ssh-agent and add the key again: ssh-add FILE. If this happens again, another program answers in place of ssh-agent.", what, args...)
}

// Newer returns an error with the code fault.Newer if the signature has a later scheme, and otherwise nil. No later
// scheme has the lengths of scheme 1: no hash covers a seal, and a damaged scheme must be called damage.
func (s Signature) Newer() error {
	if wire.Later(s.Scheme, SchemeSSHSIG) && (len(s.Key) != ed25519.PublicKeySize || len(s.Bytes) != ed25519.SignatureSize) {
		return fault.Unknown("signature scheme", s.Scheme)
	}
	return nil
}

// check checks the form of a signature, without verifying it.
func (s Signature) check() error {
	switch {
	case s.Scheme == SchemeSSHSIG:
		return s.checkSSHSIG()
	case s.Scheme != SchemeEd25519:
		return cmp.Or(s.Newer(), fmt.Errorf("there is no such signature of scheme %d", s.Scheme))
	case len(s.Key) != ed25519.PublicKeySize || len(s.Bytes) != ed25519.SignatureSize:
		return fmt.Errorf("an ed25519 signature needs a key of 32 bytes and 64 bytes of signature, not %d and %d", len(s.Key), len(s.Bytes))
	}
	return nil
}

// Verify verifies one signature. It takes about 80 microseconds; a KeyCache or a Batch is
// faster.
func Verify(s Signature, p Purpose, ledger, hash [32]byte) error {
	var none *KeyCache
	return none.Verify(s, p, ledger, hash)
}

var checked atomic.Uint64

// Checked returns how many signatures this process has verified. Tests use it to compare the cost of operations.
func Checked() uint64 { return checked.Load() }

// KeyCache stores keys in a form that verifies faster. It is safe for concurrent use. A
// nil KeyCache stores nothing.
type KeyCache struct {
	keys cache.Cache
}

// NewKeyCache returns a cache for n keys, at 1.5 KB each. A new key replaces the least
// recently used one.
func NewKeyCache(n int) *KeyCache {
	return &KeyCache{keys: cache.NewLRUCache(max(n, 1))}
}

// Verify is like the function Verify, but uses the cache.
func (c *KeyCache) Verify(s Signature, p Purpose, ledger, hash [32]byte) error {
	if err := s.check(); err != nil {
		return err
	}
	checked.Add(1)
	message := Message(p, ledger, hash)
	if (batchItem{s, message}).isProven() {
		return nil
	}
	data, sig := s.onCurve(message), s.Bytes[:ed25519.SignatureSize]
	if c == nil {
		if !voi.VerifyWithOptions(Point(s.Key), data, sig, verifyOptions) {
			return errBadSignature
		}
		return nil
	}
	key, ok := c.expand(Point(s.Key))
	if !ok || !voi.VerifyExpandedWithOptions(key, data, sig, verifyOptions) {
		return errBadSignature
	}
	return nil
}

// expand returns the fast form of a key; ok is false if the 32 bytes are not a point.
func (c *KeyCache) expand(key []byte) (e *voi.ExpandedPublicKey, ok bool) {
	y := curve.CompressedEdwardsY(key)
	if c != nil {
		if e := c.keys.Get(&y); e != nil {
			return e, true
		}
	}
	e, err := voi.NewExpandedPublicKey(key)
	if err != nil {
		return nil, false
	}
	if c != nil {
		c.keys.Put(&y, e)
	}
	return e, true
}
