package sign

import (
	"bytes"
	"crypto"
	"crypto/ed25519"
	"errors"
	"fmt"
	"strings"

	"golang.org/x/crypto/ssh"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// The flags of a hardware key's signature, as in PROTOCOL.u2f of OpenSSH and the
// authenticator data of WebAuthn.
const (
	flagTouched  = 1 << 0 // the user touched the device
	flagVerified = 1 << 2 // the user gave a PIN or a fingerprint
	// With these flags, the device has signed more than flags and counter.
	flagAttested, flagExtended = 1 << 6, 1 << 7
)

// applicationPrefix begins the application of every key that OpenSSH makes. Keys with
// another application belong to a web page, which may ask for signatures.
const applicationPrefix = "ssh:"

// HardwareKey is the public half of an ed25519 key in a FIDO device, as made by
// `ssh-keygen -t ed25519-sk`. The device signs the hash of the application, flags, a
// counter and the hash of the message. The method Public of a crypto.Signer returns a
// HardwareKey for such a key.
type HardwareKey struct {
	Point       ed25519.PublicKey
	Application string // "ssh:" or "ssh:" and a name
	// Verified requires a PIN or a fingerprint for each signature, besides the touch. The
	// same device key with and without Verified counts as two keys, of two accounts.
	Verified bool
}

// Bytes returns the stored form: the 32 bytes of the point, the required flags (1 or 5),
// and the application. It is always longer than 32 bytes.
func (k HardwareKey) Bytes() []byte {
	return append(append(bytes.Clone(k.Point), k.required()), k.Application...)
}

// required gives the flags that each signature has to have. Without the touch, any
// program could sign with a device that is left plugged in. The counter is not
// checked: branches are written on several machines in no order, and many devices
// always say 0.
func (k HardwareKey) required() byte {
	if k.Verified {
		return flagTouched | flagVerified
	}
	return flagTouched
}

// ParseHardwareKey reads the stored form. It does not check the point; CheckKey does.
func ParseHardwareKey(key []byte) (HardwareKey, error) {
	if len(key) < ed25519.PublicKeySize+1+len(applicationPrefix) {
		return HardwareKey{}, fmt.Errorf("a key has 32 bytes, and a hardware key at least 37, but this one has %d", len(key))
	}
	point, rest := key[:ed25519.PublicKeySize], key[ed25519.PublicKeySize:]
	k := HardwareKey{Point: bytes.Clone(point), Application: string(rest[1:]), Verified: rest[0]&flagVerified != 0}
	if rest[0] != k.required() {
		return HardwareKey{}, fmt.Errorf("a hardware key must require the flags 1 (touch) or 5 (touch and PIN), not %d", rest[0])
	}
	return k, k.checkApplication()
}

func (k HardwareKey) checkApplication() error {
	if len(k.Application) > MaxApplication || !strings.HasPrefix(k.Application, applicationPrefix) {
		return fmt.Errorf("the application of a hardware key must begin with ssh: and have at most %d bytes, not %.80q", MaxApplication, k.Application)
	}
	for _, c := range []byte(k.Application) {
		if c <= ' ' || c > '~' {
			return fmt.Errorf("the application of a hardware key must be ASCII without spaces, not %q", k.Application)
		}
	}
	return nil
}

// isHardware reports whether a key is a hardware key. Plain keys have 32 bytes.
func isHardware(key []byte) bool { return len(key) > ed25519.PublicKeySize }

// Point returns the point of the curve in a stored key of either form. Signatures are
// verified with the point, and a revocation names a key by its point.
func Point(key []byte) []byte { return key[:min(len(key), ed25519.PublicKeySize)] }

// KeyOf returns the stored form of a signer's key. It fails if signer is nil.
func KeyOf(signer crypto.Signer) ([]byte, error) {
	if signer == nil {
		return nil, fault.New(fault.InvalidValue, "Make a key with: aergo key new NAME", "this operation needs a key, but none was given")
	}
	if k, ok := signer.(ed25519.PrivateKey); ok && len(k) == ed25519.PrivateKeySize {
		return bytes.Clone(k[ed25519.SeedSize:]), nil
	}
	switch k := signer.Public().(type) {
	case ed25519.PublicKey:
		return k, nil
	case HardwareKey:
		return k.Bytes(), nil
	}
	return nil, fmt.Errorf("the key has type %T, not ed25519", signer.Public())
}

// PublicKey returns the crypto.PublicKey for a stored key: an ed25519.PublicKey or a
// HardwareKey.
func PublicKey(key []byte) (crypto.PublicKey, error) {
	if err := CheckKey(key); err != nil {
		return nil, err
	}
	if !isHardware(key) {
		return ed25519.PublicKey(key), nil
	}
	return ParseHardwareKey(key)
}

// hardwareWire is the public key blob of a hardware key in OpenSSH.
type hardwareWire struct {
	Name        string
	Point       []byte
	Application string
}

// sshKey returns the OpenSSH form of a stored key. That form does not say whether a PIN
// is required.
func sshKey(key []byte) (ssh.PublicKey, error) {
	if err := CheckKey(key); err != nil {
		return nil, err
	}
	if !isHardware(key) {
		return ssh.NewPublicKey(ed25519.PublicKey(key))
	}
	k, err := ParseHardwareKey(key)
	if err != nil {
		return nil, err
	}
	return ssh.ParsePublicKey(ssh.Marshal(hardwareWire{ssh.KeyAlgoSKED25519, k.Point, k.Application}))
}

// storedKey returns the stored form of an OpenSSH key. A hardware key requires only a
// touch.
func storedKey(key ssh.PublicKey) ([]byte, error) {
	switch key.Type() {
	case ssh.KeyAlgoED25519:
		holder, ok := key.(ssh.CryptoPublicKey)
		if !ok {
			return nil, errors.New("it is not a public key")
		}
		pub, ok := holder.CryptoPublicKey().(ed25519.PublicKey)
		if !ok {
			return nil, errors.New("it is not an ed25519 key")
		}
		return pub, CheckKey(pub)
	case ssh.KeyAlgoSKED25519:
		var w hardwareWire
		if err := ssh.Unmarshal(key.Marshal(), &w); err != nil {
			return nil, err
		}
		k := HardwareKey{Point: w.Point, Application: w.Application}
		return k.Bytes(), CheckKey(k.Bytes())
	}
	return nil, fmt.Errorf("a key of type %.80s cannot be used", key.Type())
}
