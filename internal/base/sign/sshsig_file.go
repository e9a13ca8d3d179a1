package sign

import (
	"bytes"
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/crypto/ssh"
)

// FileNamespace is the namespace in which SignFile signs. No signature of a ledger has it.
const FileNamespace = "file"

// GitNamespace is the namespace in which git signs commits and tags (gpg.format=ssh).
const GitNamespace = "git"

// sshsigWire is an SSHSIG file after its magic bytes (PROTOCOL.sshsig, section 2).
type sshsigWire struct {
	Version                   uint32
	Key                       []byte
	Namespace, Reserved, Hash string
	Signature                 []byte
}

type signatureWire struct {
	Name string
	Blob []byte
	Tail []byte `ssh:"rest"`
}

const sshsigPEM = "SSH SIGNATURE"

// SignFile signs a text for `ssh-keygen -Y verify -n file`, which reads the result as the file of
// its flag -s.
func SignFile(signer crypto.Signer, text []byte) ([]byte, error) {
	return SignText(signer, FileNamespace, text)
}

// SignText signs a text for ssh-keygen, in a namespace.
func SignText(signer crypto.Signer, namespace string, text []byte) ([]byte, error) {
	if d, ok := signer.(Deputy); ok {
		return d.SignText(namespace, text)
	}
	key, err := KeyOf(signer)
	if err != nil {
		return nil, fmt.Errorf("sign a file: %w", err)
	}
	public, err := sshKey(key)
	if err != nil {
		return nil, fmt.Errorf("sign a file: %w", err)
	}
	signature, err := signer.Sign(rand.Reader, sshsigData(namespace, text), crypto.Hash(0))
	if err != nil {
		return nil, fmt.Errorf("sign a file: %w", err)
	}
	if len(signature) < ed25519.SignatureSize {
		return nil, badAnswer("sign a file: the response of key %s has %d bytes", Fingerprint(key), len(signature))
	}
	return sshsigFile(public, namespace, signature), nil
}

// sshsigFile writes a signature as ssh-keygen does. The flags and counter of a hardware key follow
// its 64 bytes.
func sshsigFile(key ssh.PublicKey, namespace string, signature []byte) []byte {
	sig := ssh.Marshal(signatureWire{key.Type(), signature[:ed25519.SignatureSize], signature[ed25519.SignatureSize:]})
	data := append([]byte(sshsigMagic), ssh.Marshal(sshsigWire{1, key.Marshal(), namespace, "", sshsigHash, sig})...)
	return pem.EncodeToMemory(&pem.Block{Type: sshsigPEM, Bytes: data})
}

// CheckText checks the result of SignText. It must be by one of the keys that have signed in a seal.
func CheckText(file []byte, namespace string, text, seal []byte) error {
	by, err := ParseSeal(seal)
	if err != nil {
		return err
	}
	key, err := TextSigner(file, namespace, text)
	if err == nil && !slices.ContainsFunc(by.Signatures, func(s Signature) bool { return Fingerprint(s.Key) == Fingerprint(key) }) {
		err = errors.New("it was made with another key")
	}
	return err
}

// TextSigner checks the result of SignText, and returns the key that has made it.
func TextSigner(file []byte, namespace string, text []byte) ([]byte, error) {
	block, _ := pem.Decode(file)
	if block == nil || block.Type != sshsigPEM {
		return nil, errors.New("it is not an SSH signature")
	}
	data, ok := bytes.CutPrefix(block.Bytes, []byte(sshsigMagic))
	var w sshsigWire
	var sig signatureWire
	if !ok || ssh.Unmarshal(data, &w) != nil || ssh.Unmarshal(w.Signature, &sig) != nil || w.Version != 1 || w.Namespace != namespace || w.Hash != sshsigHash {
		return nil, errors.New("it is not an SSH signature of this kind")
	}
	public, err := ssh.ParsePublicKey(w.Key)
	if err != nil {
		return nil, err
	}
	key, err := storedKey(public)
	if err != nil {
		return nil, err
	}
	return key, public.Verify(sshsigData(namespace, text), &ssh.Signature{Format: sig.Name, Blob: sig.Blob, Rest: sig.Tail})
}
