package stamp

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"

	"github.com/notaryproject/tspclient-go"
)

// verifyToken checks the imprint, the signature, the signer's key usage, and its chain. Certificates count as of the token's time,
// so that a stamp outlives them.
func (s Stamp) verifyToken(roots *x509.CertPool) (said testimony, err error) {
	said.witness = s.Source
	token, err := tspclient.ParseSignedToken(s.Token)
	if err != nil {
		return said, err
	}
	if len(token.SignerInfos) != 1 { // RFC 3161, section 2.4.2
		return said, errors.New("a token must have exactly one signature")
	}
	signer, verifySigner, err := signerOf(token)
	if err != nil {
		return said, err
	}
	info, err := token.Info()
	if err != nil {
		return said, err
	}
	said.witness = cmp.Or(signer.Subject.CommonName, signer.Subject.String())
	at, err := info.Validate(s.Message())
	if err != nil {
		return said, err
	}
	said.latest = at.Value.Add(at.Accuracy.Abs())
	if roots == nil {
		return said, errors.New("no root certificates were given")
	}
	return said, verifySigner(x509.VerifyOptions{Roots: roots, CurrentTime: at.Value})
}

// signerOf returns the certificate that the only signature of a token names, and a function that verifies both.
func signerOf(token *tspclient.SignedToken) (*x509.Certificate, func(x509.VerifyOptions) error, error) {
	if usesOriginalAttribute(token) {
		signer, err := findOriginalSigner(token)
		return signer.certificate, signer.verify, err
	}

	certificate, err := token.SigningCertificate(&token.SignerInfos[0])
	verify := func(options x509.VerifyOptions) error {
		_, err := token.Verify(context.Background(), options)
		return err
	}
	return certificate, verify, err
}
