package flags

import (
	"crypto/x509"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger/stamp"
	"github.com/aergo-git/aergo-git/objectstore"
)

// maxRoots is the largest file of root certificates. That of an operating system has about 200 KB.
const maxRoots = 1 << 20

// ReadText reads a file that the user has named.
type ReadText = func(name string, limit int64) (string, error)

// StampTrust returns the flags that name the witnesses whose stamps count.
func StampTrust() []ucli.Flag {
	return []ucli.Flag{
		TSARoots(),
		&ucli.StringSliceFlag{Name: "witness-id", Usage: "trust the stamps of the witness ledger with the id `ID`; may be repeated"},
	}
}

// TSARoots returns the flag that Roots reads.
func TSARoots() ucli.Flag {
	return &ucli.StringFlag{Name: "tsa-roots", Usage: "trust the time-stamp authorities under the PEM certificates in `FILE`"}
}

// Roots returns the certificates of --tsa-roots, also as text. Both are empty without the flag.
func Roots(c *ucli.Context, read ReadText) (pool *x509.CertPool, text string, err error) {
	if !c.IsSet("tsa-roots") {
		return nil, "", nil
	}
	pool = x509.NewCertPool()
	if text, err = read(c.String("tsa-roots"), maxRoots); err == nil && !pool.AppendCertsFromPEM([]byte(text)) {
		err = fault.New(fault.InvalidFlagValue, "To convert one: openssl x509 -inform DER -in FILE", "%s has no certificate in PEM form", c.String("tsa-roots"))
	}
	return pool, text, err
}

// Trust reads the flags of StampTrust.
func Trust(c *ucli.Context, read ReadText) (t stamp.Trust, err error) {
	for _, text := range c.StringSlice("witness-id") {
		id, err := objectstore.ParseHash(text)
		if err != nil {
			return t, fault.New(fault.InvalidFlagValue, "", "--witness-id takes all 64 digits of a ledger's id, not %q", text)
		}
		t.Ledgers = append(t.Ledgers, id)
	}
	t.Roots, _, err = Roots(c, read)
	return t, err
}
