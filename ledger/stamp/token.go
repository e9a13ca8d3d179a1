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
	signer, err1 := token.SigningCertificate(&token.SignerInfos[0])
	info, err2 := token.Info()
	if err := cmp.Or(err1, err2); err != nil {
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
	_, err = token.Verify(context.Background(), x509.VerifyOptions{Roots: roots, CurrentTime: at.Value})
	return said, err
}
