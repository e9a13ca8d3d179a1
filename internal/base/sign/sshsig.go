package sign

import (
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/sha512"
	"errors"
	"fmt"

	"golang.org/x/crypto/ssh"
)

// Namespace is the namespace of every SSHSIG signature in a ledger. Pass it to `ssh-keygen -Y sign
// -n`.
const Namespace = "aergo-git"

const (
	sshsigMagic = "SSHSIG"
	sshsigHash  = "sha512"

	// hardwareTail is the length of flags and counter after a hardware key's signature.
	hardwareTail = 1 + 4
)

// SSHSIGData returns the bytes that ssh-keygen -Y sign signs for a message
// (PROTOCOL.sshsig of OpenSSH, section 3).
func SSHSIGData(message []byte) []byte { return sshsigData(Namespace, message) }

func sshsigData(namespace string, message []byte) []byte {
	hash := sha512.Sum512(message)
	return append([]byte(sshsigMagic), ssh.Marshal(struct {
		Namespace, Reserved, Hash string
		Sum                       []byte
	}{namespace, "", sshsigHash, hash[:]})...)
}

// onCurve returns the bytes that the ed25519 signature, the first 64 bytes, covers. In
// scheme 1 that is the message. s must have passed check.
func (s Signature) onCurve(message []byte) []byte {
	if s.Scheme != SchemeSSHSIG {
		return message
	}
	data := SSHSIGData(message)
	if !isHardware(s.Key) {
		return data
	}
	// PROTOCOL.u2f: the device adds the application, flags and counter.
	application := sha256.Sum256(s.Key[ed25519.PublicKeySize+1:])
	hash := sha256.Sum256(data)
	signed := append(application[:], s.Bytes[ed25519.SignatureSize:]...)
	return append(signed, hash[:]...)
}

// checkSSHSIG is check for scheme 2.
func (s Signature) checkSSHSIG() error {
	if !isHardware(s.Key) {
		if len(s.Key) != ed25519.PublicKeySize || len(s.Bytes) != ed25519.SignatureSize {
			return fmt.Errorf("an SSHSIG signature needs a key of 32 bytes and 64 bytes of signature, not %d and %d", len(s.Key), len(s.Bytes))
		}
		return nil
	}
	key, err := ParseHardwareKey(s.Key)
	if err != nil {
		return err
	}
	if len(s.Bytes) != ed25519.SignatureSize+hardwareTail {
		return fmt.Errorf("a hardware key's signature must have %d bytes, not %d", ed25519.SignatureSize+hardwareTail, len(s.Bytes))
	}
	flags := s.Bytes[ed25519.SignatureSize]
	switch {
	case flags&flagTouched == 0:
		return errors.New("the hardware key signed without being touched: a key made with no-touch-required is not accepted")
	case flags&key.required() != key.required():
		return errors.New("the hardware key signed without its PIN, which the account requires")
	case flags&(flagAttested|flagExtended) != 0:
		return fmt.Errorf("the hardware key signed with flags %#02x, which mean that it signed more than the message", flags)
	}
	return nil
}
