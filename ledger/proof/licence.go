package proof

import (
	"cmp"
	"crypto"
	"crypto/sha256"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/objectstore"
)

// LicenceLife is how long a licence file counts after the time at which it is known to have been true. A file does not know of
// a later refund.
const LicenceLife = 30 * 24 * time.Hour

// minChallenge is the least number of bytes of a challenge. With fewer, a holder could sign all challenges in advance.
const minChallenge = 16

// Terms say which licences a vendor's program accepts.
type Terms struct {
	Ledger   objectstore.Hash
	Offer    string // id of the vendor's offer
	Contract string // made from the template market; empty: market
	Branch   string // a registered branch; empty: main
}

// Licence is a row of the table licence of a market. Its proof, from aergo proof row, is a licence file.
type Licence struct {
	ID, Offer string
	Holder    objectstore.Account
	Seats     int64
	Until     time.Time // when the licence ends
	Renew     time.Time // when this file stops counting, and the holder needs a new one
}

// CheckLicence checks a licence file without a network. challenge is at least 16 random bytes, which the vendor's program has made
// for this check, and answer is what AnswerChallenge returns for them. So a copied file is worth nothing without the holder's key.
//
// The error is AG0604 if the file proves nothing on this ledger, AG0620 if it is no licence under these terms, AG0621 if the
// licence has ended or the file is too old at now, and AG0622 if the holder did not answer this challenge. CheckLicence is safe
// for concurrent use.
func CheckLicence(file, challenge, answer []byte, t Terms, now time.Time) (Licence, error) {
	rep, p, err := openJudged(file, &t.Ledger, nil, now)
	if err != nil {
		return Licence{}, err
	}
	l, err := licenceIn(rep)
	if err != nil {
		return Licence{}, err
	}
	contract, name := cmp.Or(t.Contract, "market"), cmp.Or(t.Branch, "main")
	known, registered, err := p.head.State.BranchNamed(name)
	if err != nil {
		return Licence{}, err
	}
	const day = "2006-01-02"
	again := "Ask for a new file: aergo proof row " + contract + ".licence ID -o FILE"
	switch {
	case !registered || known.ID != rep.BranchID:
		err = fault.New(fault.WrongLicence, "Use a licence of branch "+name+".", "the licence is stored on branch %s, where anybody may have written it, so it is not accepted", rep.Branch)
	case rep.Contract != contract || l.Offer != t.Offer:
		err = fault.New(fault.WrongLicence, "Use a licence for this product.", "the licence is for offer %q of %s, not for %q of %s", l.Offer, rep.Contract, t.Offer, contract)
	case !now.Before(l.Until):
		err = fault.New(fault.LicenceExpired, "Buy a new licence.", "the licence ended on %s", l.Until.Format(day))
	case !now.Before(l.Renew):
		err = fault.New(fault.LicenceExpired, again, "the licence file expired on %s, because an old file cannot show a later refund", l.Renew.Format(day))
	case now.Add(24 * time.Hour).Before(l.Renew.Add(-LicenceLife)):
		err = fault.New(fault.LicenceExpired, "Correct the clock.", "this machine's clock says %s, but the licence file is newer", now.Format(day))
	case len(challenge) < minChallenge:
		err = fault.New(fault.LicenceChallengeFailed, "Make a new random challenge for each check.", "a challenge has at least %d bytes, and the one given for the licence check is shorter", minChallenge)
	case p.head.State.CheckAnswer(l.Holder, answer, asked(rep, l, challenge)) != nil:
		err = fault.New(fault.LicenceChallengeFailed, "Sign the challenge with the key of the holder.", "the licence belongs to %s, who has not signed this challenge", l.Holder)
	}
	if err != nil {
		return Licence{}, err
	}
	return l, nil
}

// AnswerChallenge signs a challenge for the holder of a licence file. The signature counts only for the file's ledger, branch,
// market and offer. The error is AG0622 if the key cannot sign alone for the holder.
func AnswerChallenge(file, challenge []byte, key crypto.Signer) ([]byte, error) {
	rep, p, err := openJudged(file, nil, nil, time.Time{})
	if err != nil {
		return nil, err
	}
	l, err := licenceIn(rep)
	if err != nil {
		return nil, err
	}
	var seal []byte
	account, _, err := p.head.State.Signer(nil, key)
	if err == nil && account == l.Holder {
		sig, err := p.head.State.SignFor(l.Holder, string(sign.PurposeLicence), asked(rep, l, challenge), key)
		if err == nil {
			seal, err = p.head.State.SealOf(sig)
		}
		if err != nil {
			return nil, err
		}
	}
	if seal == nil {
		return nil, fault.New(fault.LicenceChallengeFailed, "Sign the challenge with the key of the holder.", "the licence belongs to %s, and this key does not sign for that account alone", l.Holder)
	}
	return seal, nil
}

// asked returns the hash that a holder signs. It names the product, so that a vendor cannot pass on the challenge of another
// vendor's program and use the answer there. The signature itself names the ledger.
func asked(rep Report, l Licence, challenge []byte) objectstore.Hash {
	contract, offer := sha256.Sum256([]byte(rep.Contract)), sha256.Sum256([]byte(l.Offer))
	return sha256.Sum256(slices.Concat(rep.BranchID[:], contract[:], offer[:], challenge))
}

// licenceIn reads the licence that a proof shows.
func licenceIn(rep Report) (Licence, error) {
	cell := func(column string) any {
		if i := slices.Index(rep.Columns, column); i >= 0 && i < len(rep.Row) {
			return rep.Row[i]
		}
		return nil
	}
	id, ok1 := cell("id").(string)
	offer, ok2 := cell("offer").(string)
	holder, ok3 := cell("holder").(string)
	seats, ok4 := cell("seats").(int64)
	until, ok5 := cell("until").(int64)
	if rep.Table != "licence" || !(ok1 && ok2 && ok3 && ok4 && ok5) {
		return Licence{}, fault.New(fault.WrongLicence, "Look at the file: aergo proof verify FILE", "the file proves no licence: the sale was refunded, not delivered yet, or the file is about something else")
	}
	// A fresh head statement says nothing about an older block: a later one may have the refund.
	seen := rep.Time
	if rep.Block == rep.Published && rep.Signed.After(seen) {
		seen = rep.Signed
	}
	return Licence{id, offer, objectstore.Account(holder), seats, time.UnixMilli(until).UTC(), seen.Add(LicenceLife)}, nil
}
