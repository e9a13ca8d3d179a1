// Package tlscert provides the TLS certificate of a server: one that its machine key signs, or one from files.
package tlscert

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/hkdf"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"math/big"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// SelfSigned creates a certificate for the machine's key. Programs pin that key. Browsers do not support ed25519: they get a
// certificate with another key, derived from the machine's key. It is the same after each start, so that a browser warns only
// once.
func SelfSigned(key crypto.Signer) (*x509.Certificate, *tls.Config, error) {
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
	config, browsers := newConfig(forPrograms), newConfig(forBrowsers)
	config.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		if slices.Contains(hello.SignatureSchemes, tls.Ed25519) {
			return config, nil
		}
		return browsers, nil
	}
	return forPrograms.Leaf, config, nil
}

// Load serves a certificate of a known authority from two PEM files. It reads the files
// again when they have changed.
func Load(cert, key string) (*tls.Config, error) {
	f := &fileCertificate{cert: cert, key: key}
	if _, err := f.get(nil); err != nil {
		return nil, fault.New(fault.InvalidValue, "--tls-cert takes the certificate with its chain, --tls-key the private key, both as PEM.", "the certificate cannot be used: %w", err)
	}
	config := newConfig()
	config.GetCertificate = f.get
	return config, nil
}

// newConfig accepts TLS 1.2, because Windows 10 and many SQL tools have nothing newer. Its ciphers are those that TLS 1.3 has
// kept: with forward secrecy and authenticated encryption.
func newConfig(certificates ...tls.Certificate) *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS12, Certificates: certificates, CipherSuites: []uint16{
		tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
		tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, tls.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
		tls.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256, tls.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
	}}
}

// ownCertificate creates the certificate of a key, signed by the key itself.
func ownCertificate(key crypto.Signer) (tls.Certificate, error) {
	about := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "aergo-git"},
		NotBefore: time.Unix(0, 0), NotAfter: time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC), // RFC 5280: no end
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	der, err := x509.CreateCertificate(nil, about, about, key.Public(), key) // no randomness: the same certificate each time
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("making the certificate: %w", err)
	}
	made, err := x509.ParseCertificate(der)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("making the certificate: %w", err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: made}, nil
}

type fileCertificate struct {
	cert, key string

	mu   sync.Mutex
	at   time.Time // time of the certificate file
	read *tls.Certificate
}

func (f *fileCertificate) get(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	info, err := os.Stat(f.cert)
	if err == nil && (f.read == nil || !info.ModTime().Equal(f.at)) {
		var c tls.Certificate
		if c, err = tls.LoadX509KeyPair(f.cert, f.key); err == nil {
			f.read, f.at = &c, info.ModTime()
		}
	}
	if f.read != nil {
		return f.read, nil // use the old certificate while the files are being replaced
	}
	return nil, err
}
