package validatorset

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/bft/quorum"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// archiveInterval is the interval, in blocks, at which old certificates are kept, so that the proof of an old block needs few headers.
const archiveInterval = 16

func refArchived(id branch.ID, number uint64) string {
	return fmt.Sprintf("%s%s/%d", refFinal, id, number/archiveInterval)
}

// archiveCertificate stores a superseded certificate if it is the first in its interval of archiveInterval blocks.
func archiveCertificate(l *ledger.Ledger, b objectstore.Batch, id branch.ID, data []byte) error {
	x, err := quorum.DecodeCertificate(data)
	if err != nil {
		return nil //nolint:nilerr // a damaged certificate is simply replaced
	}
	number, err := l.History().Number(objectstore.Hash(x.Block))
	if err != nil {
		return err
	}
	name := refArchived(id, number)
	if _, err = l.Store().Ref(name); errors.Is(err, objectstore.ErrNotFound) {
		return b.SetRef(name, nil, data)
	}
	return err
}

// CoveringCertificate returns a certificate that covers a block of a branch: the next kept certificate at or after it, or else the newest.
func CoveringCertificate(l *ledger.Ledger, id branch.ID, block objectstore.Hash) ([]byte, error) {
	number, err := l.History().Number(block)
	if err != nil {
		return nil, err
	}
	newest, err := Certificate(l, id)
	if err != nil {
		return nil, err
	}
	head, err := quorum.DecodeCertificate(newest)
	if err != nil {
		return nil, err
	}
	last, err := l.History().Number(objectstore.Hash(head.Block))
	if err != nil {
		return nil, err
	}
	for n := number; n < last; n += archiveInterval {
		data, err := l.Store().Ref(refArchived(id, n))
		if errors.Is(err, objectstore.ErrNotFound) {
			continue // a replica has only the certificates of the heads that it fetched
		}
		if err != nil {
			return nil, err
		}
		x, err := quorum.DecodeCertificate(data)
		if err != nil {
			return nil, err
		}
		if at, err := l.History().OnLine(block, objectstore.Hash(x.Block)); err != nil || at {
			return data, err
		}
	}
	return newest, nil
}

// HeadSigners returns the validators that have signed the certificate of b, the head of a branch with a validator set. It fails
// with AG0556 if they are not a quorum.
func HeadSigners(l *ledger.Ledger, b branch.Block) ([]objectstore.Account, error) {
	data, err := Certificate(l, b.Branch)
	if err != nil {
		return nil, err
	}
	x, err := quorum.DecodeCertificate(data)
	if err != nil {
		return nil, err
	}
	if later, err := ledger.OnLine(l.History(), b.ID, objectstore.Hash(x.Block)); err != nil {
		return nil, err
	} else if later { // perhaps the head has just moved
		if b, err = l.History().Read(objectstore.Hash(x.Block)); err != nil {
			return nil, err
		}
	}
	by, err := ForBlock(l, b)
	if err != nil {
		return nil, err
	}
	return by.Signers(x), by.VerifyCertificate(b.ID, x)
}

// refFinal, with the id of a branch, is a ref with the certificate of its newest final block.
const refFinal = "final/"

// Certificate returns the certificate of the newest final block of a branch, as SetCertificate has stored it; nil: none.
func Certificate(l *ledger.Ledger, id branch.ID) ([]byte, error) {
	data, err := l.Store().Ref(refFinal + id.String())
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil, nil
	}
	return data, err
}

// SetCertificate stores the certificate of a final block.
func SetCertificate(l *ledger.Ledger, b objectstore.Batch, id branch.ID, data []byte) error {
	was, err := Certificate(l, id)
	if err != nil || bytes.Equal(was, data) {
		return err
	}
	if was != nil {
		if err := archiveCertificate(l, b, id, was); err != nil {
			return err
		}
	}
	// A shallow replica may lack the headers for a handover.
	if err := keepHandover(l, b, id, data); err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		return err
	}
	return b.SetRef(refFinal+id.String(), was, data)
}
