package short

import (
	"cmp"
	"crypto"
	"time"

	"github.com/aergo-git/aergo-git/ledger/proof/internal/check"
)

type (
	// Terms say which licences a vendor's program accepts: those for an Offer in a Ledger. An empty Contract means market, and an empty
	// Branch means main.
	Terms = check.Terms
	// Licence has an ID, Offer, Holder and Seats. It ends at Until, and its file stops counting at Renew.
	Licence = check.Licence
)

// CheckLicence checks a licence file without a network. challenge is at least 16 random bytes, which the vendor's program has made
// for this check, and answer is what AnswerChallenge returns for them.
//
// It fails as Verify does, with AG0620 if the file is no licence under these terms, with AG0621 if the licence has ended or the file
// is too old at now, and with AG0622 if the holder did not answer this challenge.
func CheckLicence(file, challenge, answer []byte, t Terms, now time.Time) (Licence, error) {
	s, err := open(file, Options{Ledger: &t.Ledger, Now: now})
	if err != nil {
		return Licence{}, err
	}
	return s.CheckLicence(*cmp.Or(s.Row, &Row{}), challenge, answer, t, now)
}

// AnswerChallenge signs a challenge for the holder of a licence file. The signature counts only for the file's ledger, branch,
// market and offer. The error is AG0622 if the key cannot sign alone for the holder.
func AnswerChallenge(file, challenge []byte, key crypto.Signer) ([]byte, error) {
	s, err := open(file, Options{})
	if err != nil {
		return nil, err
	}
	return s.AnswerChallenge(*cmp.Or(s.Row, &Row{}), challenge, key)
}
