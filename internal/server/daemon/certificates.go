package daemon

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/hkdf"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// OwnCertificate creates a certificate for the machine's key. Programs pin that key. Browsers do not support ed25519: they get a
// certificate with another key, derived from the machine's key. It is the same after each start, so that a browser warns only
// once.
func OwnCertificate(key crypto.Signer) (*x509.Certificate, *tls.Config, error) {
	machine, ok := key.(ed25519.PrivateKey)
	if !ok {
		return nil, nil, fault.New(fault.InvalidValue, "aergo key new NAME", "a server cannot use a hardware key, because nobody is there to touch the device")
	}
	forPrograms, err := ownCertificate(machine)
	if err != nil {
		return nil, nil, err
	}
	secret, err := hkdf.Key(sha256.New, machine.Seed(), nil, "aergo-git certificate for browsers", 32)
	if err != nil {
		return nil, nil, fmt.Errorf("making the key for browsers: %w", err)
	}
	secret[0] &= 0x7f // a key must be less than the order of the curve
	derived, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), secret)
	if err != nil {
		return nil, nil, fmt.Errorf("making the key for browsers: %w", err)
	}
	forBrowsers, err := ownCertificate(derived)
	if err != nil {
		return nil, nil, err
	}
	config := &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{forPrograms}}
	browsers := &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{forBrowsers}}
	config.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		if slices.Contains(hello.SignatureSchemes, tls.Ed25519) {
			return config, nil
		}
		return browsers, nil
	}
	return forPrograms.Leaf, config, nil
}

// FileCertificate serves a certificate of a known authority from two PEM files. It reads the files
// again when they have changed.
func FileCertificate(cert, key string) (*tls.Config, error) {
	f := &fileCertificate{cert: cert, key: key}
	if _, err := f.get(nil); err != nil {
		return nil, fault.New(fault.InvalidValue, "--tls-cert takes the certificate with its chain, --tls-key the private key, both as PEM.", "the certificate cannot be used: %w", err)
	}
	return &tls.Config{MinVersion: tls.VersionTLS13, GetCertificate: f.get}, nil
}
