package stamp

// The library verifies only tokens that name their certificate with the attribute SigningCertificateV2 of RFC 5816. This file makes
// the same checks for the original attribute SigningCertificate of RFC 3161, which has a SHA-1 hash. That hash only selects the
// certificate. The signatures of the token and of the chain must use SHA-2.

import (
	"bytes"
	"crypto"
	"crypto/sha1"
	_ "crypto/sha512" // for crypto.SHA384 and crypto.SHA512
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/notaryproject/tspclient-go"
)

var (
	oidContentType          = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 9, 3}
	oidMessageDigest        = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 9, 4}
	oidSigningTime          = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 9, 5}
	oidSigningCertificate   = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 9, 16, 2, 12}
	oidSigningCertificateV2 = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 9, 16, 2, 47}
	oidExtendedKeyUsage     = asn1.ObjectIdentifier{2, 5, 29, 37}
)

// digestAlgorithm is a hash function, with the signature algorithms that use it by their object identifiers.
type digestAlgorithm struct {
	hash       crypto.Hash
	signatures map[string]x509.SignatureAlgorithm
}

const (
	pkcs1 = "1.2.840.113549.1.1."
	ecdsa = "1.2.840.10045.4.3."
	sha2  = "2.16.840.1.101.3.4.2."
)

var digestAlgorithms = map[string]digestAlgorithm{
	sha2 + "1": {crypto.SHA256, map[string]x509.SignatureAlgorithm{
		pkcs1 + "1": x509.SHA256WithRSA, pkcs1 + "11": x509.SHA256WithRSA, pkcs1 + "10": x509.SHA256WithRSAPSS, ecdsa + "2": x509.ECDSAWithSHA256,
	}},
	sha2 + "2": {crypto.SHA384, map[string]x509.SignatureAlgorithm{
		pkcs1 + "1": x509.SHA384WithRSA, pkcs1 + "12": x509.SHA384WithRSA, pkcs1 + "10": x509.SHA384WithRSAPSS, ecdsa + "3": x509.ECDSAWithSHA384,
	}},
	sha2 + "3": {crypto.SHA512, map[string]x509.SignatureAlgorithm{
		pkcs1 + "1": x509.SHA512WithRSA, pkcs1 + "13": x509.SHA512WithRSA, pkcs1 + "10": x509.SHA512WithRSAPSS, ecdsa + "4": x509.ECDSAWithSHA512,
	}},
}

// usesOriginalAttribute reports whether the only signature of a token has SigningCertificate, and not SigningCertificateV2.
func usesOriginalAttribute(token *tspclient.SignedToken) bool {
	return hasAttribute(token, oidSigningCertificate) && !hasAttribute(token, oidSigningCertificateV2)
}

func hasAttribute(token *tspclient.SignedToken, id asn1.ObjectIdentifier) bool {
	for _, attribute := range token.SignerInfos[0].SignedAttributes {
		if attribute.Type.Equal(id) {
			return true
		}
	}
	return false
}

// originalSigner is a token with the certificate that its attribute SigningCertificate names. Neither is verified yet.
type originalSigner struct {
	token       *tspclient.SignedToken
	certificate *x509.Certificate
}

func findOriginalSigner(token *tspclient.SignedToken) (originalSigner, error) {
	var attribute struct { // the optional fields that follow are not needed
		Certificates []struct{ Hash []byte }
	}
	if err := token.SignerInfos[0].SignedAttributes.Get(oidSigningCertificate, &attribute); err != nil {
		return originalSigner{}, fmt.Errorf("reading the attribute SigningCertificate: %w", err)
	}
	if len(attribute.Certificates) == 0 {
		return originalSigner{}, errors.New("the attribute SigningCertificate is empty")
	}

	for _, certificate := range token.Certificates {
		if hash := sha1.Sum(certificate.Raw); bytes.Equal(hash[:], attribute.Certificates[0].Hash) {
			return originalSigner{token, certificate}, nil
		}
	}
	return originalSigner{}, errors.New("the token lacks the certificate of its signer")
}

func (s originalSigner) verify(options x509.VerifyOptions) error {
	if err := s.verifyCertificate(options); err != nil {
		return err
	}
	if err := s.verifySignature(); err != nil {
		return err
	}
	return s.verifySigningTime(options)
}

// verifyCertificate checks the chain, and that time-stamping is the only and critical key usage (RFC 3161, section 2.3).
func (s originalSigner) verifyCertificate(options x509.VerifyOptions) error {
	stamping := []x509.ExtKeyUsage{x509.ExtKeyUsageTimeStamping}
	options.KeyUsages, options.Intermediates = stamping, x509.NewCertPool()
	for _, certificate := range s.token.Certificates {
		options.Intermediates.AddCert(certificate)
	}
	if _, err := s.certificate.Verify(options); err != nil {
		return err
	}

	onlyStamps := slices.Equal(s.certificate.ExtKeyUsage, stamping) && len(s.certificate.UnknownExtKeyUsage) == 0
	isCritical := slices.ContainsFunc(s.certificate.Extensions, func(e pkix.Extension) bool { return e.Critical && e.Id.Equal(oidExtendedKeyUsage) })
	if !onlyStamps || !isCritical {
		return errors.New("the signer's extended key usage must be critical, and only time-stamping")
	}
	return nil
}

// verifySignature checks that the certificate's key has signed the attributes, and that these name the content.
func (s originalSigner) verifySignature() error {
	info := s.token.SignerInfos[0]
	digest := digestAlgorithms[info.DigestAlgorithm.Algorithm.String()]
	algorithm, isKnown := digest.signatures[info.SignatureAlgorithm.Algorithm.String()]
	if !isKnown {
		return fmt.Errorf("the signature algorithm %s with the digest %s is not supported", info.SignatureAlgorithm.Algorithm, info.DigestAlgorithm.Algorithm)
	}
	signed, err := asn1.MarshalWithParams(info.SignedAttributes, "set")
	if err != nil {
		return err
	}
	if err := s.certificate.CheckSignature(algorithm, signed, info.Signature); err != nil {
		return err
	}

	var contentType asn1.ObjectIdentifier
	if err := info.SignedAttributes.Get(oidContentType, &contentType); err != nil {
		return fmt.Errorf("reading the signed content type: %w", err)
	}
	var signedDigest []byte
	if err := info.SignedAttributes.Get(oidMessageDigest, &signedDigest); err != nil {
		return fmt.Errorf("reading the signed digest: %w", err)
	}
	hash := digest.hash.New()
	hash.Write(s.token.Content)
	if !contentType.Equal(s.token.ContentType) || !bytes.Equal(signedDigest, hash.Sum(nil)) {
		return errors.New("the signature is for another content")
	}
	return nil
}

// verifySigningTime checks the certificate as of the time in the optional attribute SigningTime, too.
func (s originalSigner) verifySigningTime(options x509.VerifyOptions) error {
	if !hasAttribute(s.token, oidSigningTime) {
		return nil
	}
	var signedAt time.Time
	if err := s.token.SignerInfos[0].SignedAttributes.Get(oidSigningTime, &signedAt); err != nil {
		return fmt.Errorf("reading the signing time: %w", err)
	}
	options.CurrentTime = signedAt
	return s.verifyCertificate(options)
}
