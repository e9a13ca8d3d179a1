package proof

import (
	"crypto"
	"time"

	"github.com/aergo-git/aergo-git/internal/engine/rowproof"
	"github.com/aergo-git/aergo-git/ledger/proof/internal/check"
	"github.com/aergo-git/aergo-git/objectstore"
)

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
	l, err := p.head.CheckLicence(rep.row(), challenge, answer, check.Terms(t), now)
	return Licence(l), err
}

// AnswerChallenge signs a challenge for the holder of a licence file. The signature counts only for the file's ledger, branch,
// market and offer. The error is AG0622 if the key cannot sign alone for the holder.
func AnswerChallenge(file, challenge []byte, key crypto.Signer) ([]byte, error) {
	rep, p, err := openJudged(file, nil, nil, time.Time{})
	if err != nil {
		return nil, err
	}
	return p.head.AnswerChallenge(rep.row(), challenge, key)
}

func (rep Report) row() rowproof.Row {
	return rowproof.Row{Contract: rep.Contract, Table: rep.Table, Key: rep.Key, Columns: rep.Columns, Cells: rep.Row}
}
