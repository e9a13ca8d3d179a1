package check

import (
	"cmp"
	"crypto"
	"crypto/sha256"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/engine/rowproof"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// LicenceLife is how long a licence file counts after the time at which it is known to have been true. A file does not know of
// a later refund.
const LicenceLife = 30 * 24 * time.Hour

const licenceTable = "licence"

// minChallenge is the least number of bytes of a challenge. With fewer, a holder could sign all challenges in advance.
const minChallenge = 16

// Terms say which licences a vendor's program accepts.
type Terms struct {
	Ledger   object.Hash
	Offer    string // id of the vendor's offer
	Contract string // made from the template market; empty: market
	Branch   string // a registered branch; empty: main
}

// Licence is a row of the table licence of a market. Its proof, from aergo proof row, is a licence file.
type Licence struct {
	ID, Offer string
	Holder    object.Account
	Seats     int64
	Until     time.Time // when the licence ends
	Renew     time.Time // when this file stops counting, and the holder needs a new one
}

// CheckLicence checks the licence in a row that is proven under h, and the holder's answer to a challenge.
func (h *Head) CheckLicence(row rowproof.Row, challenge, answer []byte, t Terms, now time.Time) (Licence, error) {
	l, err := h.licenceIn(row)
	if err != nil {
		return Licence{}, err
	}
	contract, name := cmp.Or(t.Contract, "market"), cmp.Or(t.Branch, "main")
	const day = "2006-01-02"
	again := "Ask for a new file: aergo proof row " + contract + ".licence ID -o FILE"
	switch {
	case !h.Registered || h.Branch != name:
		err = fault.New(fault.WrongLicence, "Use a licence of branch "+name+".", "the licence is stored on branch %s, where anybody may have written it, so it is not accepted", h.Branch)
	case h.Unpublished:
		err = fault.New(fault.WrongLicence, "Fetch from the producer. "+again, "the licence is in a block that its producer has not published, and may still undo")
	case row.Contract != contract || l.Offer != t.Offer:
		err = fault.New(fault.WrongLicence, "Use a licence for this product.", "the licence is for offer %q of %s, not for %q of %s", l.Offer, row.Contract, t.Offer, contract)
	case !now.Before(l.Until):
		err = fault.New(fault.LicenceExpired, "Buy a new licence.", "the licence ended on %s", l.Until.Format(day))
	case !now.Before(l.Renew):
		err = fault.New(fault.LicenceExpired, again, "the licence file expired on %s, because an old file cannot show a later refund", l.Renew.Format(day))
	case now.Add(24 * time.Hour).Before(l.Renew.Add(-LicenceLife)):
		err = fault.New(fault.LicenceExpired, "Correct the clock.", "this machine's clock says %s, but the licence file is newer", now.Format(day))
	case len(challenge) < minChallenge:
		err = fault.New(fault.LicenceChallengeFailed, "Make a new random challenge for each check.", "a challenge has at least %d bytes, and the one given for the licence check is shorter", minChallenge)
	case h.State.CheckAnswer(l.Holder, answer, h.asked(row, l, challenge)) != nil:
		err = fault.New(fault.LicenceChallengeFailed, "Sign the challenge with the key of the holder.", "the licence belongs to %s, who has not signed this challenge", l.Holder)
	}
	if err != nil {
		return Licence{}, err
	}
	return l, nil
}

// AnswerChallenge signs a challenge for the holder of the licence in a row that is proven under h.
func (h *Head) AnswerChallenge(row rowproof.Row, challenge []byte, key crypto.Signer) (seal []byte, err error) {
	l, err := h.licenceIn(row)
	if err != nil {
		return nil, err
	}
	sig, err := h.State.SignFor(l.Holder, string(sign.PurposeLicence), h.asked(row, l, challenge), key)
	if err == nil {
		seal, err = h.State.SealOf(sig)
	}
	if err != nil && !fault.Is(err, fault.KeyRotated) {
		return nil, err
	}
	if seal == nil {
		return nil, fault.New(fault.LicenceChallengeFailed, "Sign the challenge with the key of the holder.", "the licence belongs to %s, and this key does not sign for that account alone", l.Holder)
	}
	return seal, nil
}

// asked returns the hash that a holder signs. It names the product, so that a vendor cannot pass on the challenge of another
// vendor's program and use the answer there. The signature itself names the ledger.
func (h *Head) asked(row rowproof.Row, l Licence, challenge []byte) object.Hash {
	contract, offer := sha256.Sum256([]byte(row.Contract)), sha256.Sum256([]byte(l.Offer))
	return sha256.Sum256(slices.Concat(h.BranchID[:], contract[:], offer[:], challenge))
}

// licenceIn reads the licence that a proof shows.
func (h *Head) licenceIn(row rowproof.Row) (Licence, error) {
	id, ok1 := row.Cell("id").(string)
	offer, ok2 := row.Cell("offer").(string)
	holder, ok3 := row.Cell("holder").(string)
	seats, ok4 := row.Cell("seats").(int64)
	until, ok5 := row.Cell("until").(int64)
	if row.Table != licenceTable || !(ok1 && ok2 && ok3 && ok4 && ok5) {
		return Licence{}, fault.New(fault.WrongLicence, "Look at the file: aergo proof verify FILE", "the file proves no licence: the sale was refunded, not delivered yet, or the file is about something else")
	}
	// A fresh head statement says nothing about an older block: a later one may have the refund.
	seen := time.UnixMilli(h.Block.Time).UTC()
	if h.Block.ID == h.Head.ID && h.Signed.After(seen) {
		seen = h.Signed
	}
	return Licence{id, offer, object.Account(holder), seats, time.UnixMilli(until).UTC(), seen.Add(LicenceLife)}, nil
}

// readHolder makes the excerpt show the keys of a licence's holder, who has to answer challenges.
func (s *Short) readHolder(table any, cells ...any) error {
	if table != licenceTable {
		return nil
	}
	for _, cell := range cells {
		text, _ := cell.(string)
		if _, _, err := sign.ParseAccount(text); err != nil {
			continue
		}
		_, err1 := s.State.Described(object.Account(text))
		_, _, err2 := s.State.Revoked(object.Account(text), nil)
		if err := cmp.Or(err1, err2); err != nil {
			return err
		}
	}
	return nil
}
