package sign

import (
	"bytes"
	"crypto/ed25519"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/crypto/ssh"
)

// ssh-keygen judges our signatures, and we judge its signatures. It reads and writes them
// as files.

// FromSSHSIG reads the signature by a key from a file that `ssh-keygen -Y sign -n
// aergo-git` made of a Message. It does not verify the signature.
func FromSSHSIG(file, key []byte) (Signature, error) {
	s, err := fromSSHSIG(file, key)
	if err != nil {
		return Signature{}, fmt.Errorf("read SSH signature: %w", err)
	}
	return s, nil
}

func fromSSHSIG(file, key []byte) (Signature, error) {
	if len(file) > MaxKeyFile {
		return Signature{}, fmt.Errorf("it has %d bytes, at most %d are allowed", len(file), MaxKeyFile)
	}
	block, rest := pem.Decode(file)
	if block == nil || block.Type != sshsigPEM || len(block.Headers) > 0 || len(bytes.TrimSpace(rest)) > 0 || !bytes.HasPrefix(file, []byte("-----BEGIN")) {
		return Signature{}, errors.New("it is not a file with one SSH SIGNATURE, as made by ssh-keygen -Y sign")
	}
	data, ok := bytes.CutPrefix(block.Bytes, []byte(sshsigMagic))
	if !ok {
		return Signature{}, errors.New("it does not begin with " + sshsigMagic)
	}
	var w sshsigWire
	if err := ssh.Unmarshal(data, &w); err != nil {
		return Signature{}, err
	}
	if w.Version != 1 || w.Namespace != Namespace || w.Reserved != "" || w.Hash != sshsigHash {
		return Signature{}, fmt.Errorf("it has version %d, namespace %.80q and hash %.80q, want 1, %q (ssh-keygen -Y sign -n %s) and %q", w.Version, w.Namespace, w.Hash, Namespace, Namespace, sshsigHash)
	}
	want, err := sshKey(key)
	if err != nil {
		return Signature{}, err
	}
	var sig signatureWire
	if err := ssh.Unmarshal(w.Signature, &sig); err != nil {
		return Signature{}, err
	}
	if !bytes.Equal(w.Key, want.Marshal()) || sig.Name != want.Type() {
		return Signature{}, errors.New("it was made with another key")
	}
	s := Signature{Scheme: SchemeSSHSIG, Key: key, Bytes: slices.Concat(sig.Blob, sig.Tail)}
	if len(sig.Blob) != ed25519.SignatureSize {
		return Signature{}, fmt.Errorf("an ed25519 signature must have %d bytes, not %d", ed25519.SignatureSize, len(sig.Blob))
	}
	return s, s.check()
}

// SSHSIG returns a signature of scheme 2 as a file for `ssh-keygen -Y verify -n
// aergo-git`. The verified input is the Message.
func (s Signature) SSHSIG() ([]byte, error) {
	if s.Scheme != SchemeSSHSIG {
		return nil, fmt.Errorf("a signature of scheme %d cannot be written as an SSH signature: it covers other bytes", s.Scheme)
	}
	if err := s.check(); err != nil {
		return nil, err
	}
	key, err := sshKey(s.Key)
	if err != nil {
		return nil, err
	}
	return sshsigFile(key, Namespace, s.Bytes), nil
}
