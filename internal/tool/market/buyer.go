package market

import (
	"context"
	"crypto"
	"crypto/rand"
	"fmt"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/agefile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/keys"
)

// States of a sale in the contract.
const (
	ordered   = "ordered"
	delivered = "delivered"
	disputed  = "disputed"
	refunded  = "refunded"
)

// Sale is the user's purchase of an offer.
type Sale struct {
	ID    string
	Due   time.Time // until then the seller can deliver, or after the delivery the buyer can complain
	offer Offer
	state string
}

// Waits reports whether the seller has yet to deliver.
func (s Sale) Waits() bool { return s.state == ordered }

// Purchase returns the user's sale of an offer, unless there is none or it was refunded.
func (m *Market) Purchase(ctx context.Context, offer Offer) (_ Sale, found bool, err error) {
	buyer := strings.ReplaceAll(string(m.ledger.Account()), "'", "''")
	ids, err := m.saleIDs(ctx, offer, "buyer = '"+buyer+"' AND state <> 'refunded'")
	if err != nil || len(ids) == 0 {
		return Sale{}, false, err
	}
	sale, err := m.sale(ctx, offer, ids[0])
	return sale, err == nil, err
}

func (m *Market) sale(ctx context.Context, offer Offer, id string) (Sale, error) {
	cells, err := m.row(ctx, "sale", id)
	if err != nil {
		return Sale{}, err
	}
	if cells.text("offer") != offer.ID || cells.text("buyer") != string(m.ledger.Account()) {
		return Sale{}, fault.New(fault.InvalidProof, "Repeat the command. If it fails again, tell the person who runs the server.", "the server does not prove that sale %q is your purchase of %s", id, offer.ID)
	}
	return Sale{ID: id, Due: time.UnixMilli(cells.integer("due")), offer: offer, state: cells.text("state")}, nil
}

// Order pays the price into the market's escrow, and asks for a delivery that key can decrypt.
func (m *Market) Order(ctx context.Context, offer Offer, key crypto.Signer) (Sale, error) {
	if _, err := agefile.IdentityOf(key); err != nil {
		return Sale{}, err
	}
	if err := m.allow(ctx, offer.Price); err != nil {
		return Sale{}, err
	}

	id := rand.Text()
	err := m.call(ctx, "buy_software", map[string]any{
		"id":         id,
		"offer":      offer.ID,
		"seller":     string(offer.Seller),
		"price":      offer.Price,
		"code":       offer.Code.String(),
		"public_key": keys.PublicLine(key, ""),
	})
	if err != nil {
		return Sale{}, err
	}
	return m.sale(ctx, offer, id)
}

// allow lets the market spend an amount of the user's coins. It keeps an allowance that is large enough.
func (m *Market) allow(ctx context.Context, amount int64) error {
	rows, err := m.ledger.Call(ctx, m.coin, "allowed", map[string]any{"owner": string(m.ledger.Account()), "spender": m.name})
	if err != nil {
		return err
	}
	if len(rows) == 1 {
		if allowed, ok := onlyCell(rows[0]).(int64); ok && allowed >= amount {
			return nil
		}
	}
	_, err = m.ledger.Call(ctx, m.coin, "approve", map[string]any{"spender": m.name, "amount": amount})
	return err
}

// pollInterval is how often Await asks the server.
const pollInterval = time.Second

// Await returns the sale as soon as it no longer waits for the seller, or as it is after the timeout.
func (m *Market) Await(ctx context.Context, sale Sale, timeout time.Duration) (_ Sale, err error) {
	for end := time.Now().Add(timeout); sale.Waits() && time.Now().Before(end); {
		select {
		case <-ctx.Done():
			return Sale{}, ctx.Err()
		case <-time.After(pollInterval):
		}
		if sale, err = m.sale(ctx, sale.offer, sale.ID); err != nil {
			return Sale{}, err
		}
	}
	return sale, nil
}

// Receive returns the source that the offer names. If the seller has provably delivered something else, it complains, which keeps
// the coins in escrow, and fails with fault.WrongDelivery. The sale must not wait.
func (m *Market) Receive(ctx context.Context, sale Sale, key crypto.Signer) (string, error) {
	if sale.state == refunded {
		return "", fault.New(fault.NotForSale, "To order again, repeat the command.", "your order of %s was refunded", sale.offer.ID)
	}
	identity, err := agefile.IdentityOf(key)
	if err != nil {
		return "", err
	}
	recipient, err := m.row(ctx, "recipient", sale.ID)
	if err != nil {
		return "", err
	}
	if !agefile.SameRecipient(recipient.text("public_key"), keys.PublicLine(key, "")) {
		return "", fault.New(fault.CannotDecrypt, "Use the key with which you ordered.", "%s was ordered for another key", sale.offer.ID)
	}

	parcel, err := m.row(ctx, "parcel", sale.ID)
	if err != nil {
		return "", err
	}
	data, ok := parcel["data"].([]byte)
	if !ok { // the contract stores it with the delivery, so the proof is of an earlier block
		return "", fault.New(fault.InvalidProof, "Repeat the command. If it fails again, tell the person who runs the server.", "the server has not sent the delivery of %s", sale.offer.ID)
	}
	source, err := agefile.Decrypt(data, identity)
	if err != nil {
		return "", m.complain(ctx, sale, "the delivery cannot be decrypted with the key of the order")
	}
	if !sale.offer.Names(string(source)) {
		code := codeOf(string(source))
		why := fmt.Sprintf("the delivery has hash %s, but the offer names %s", code.Short(), sale.offer.Code.Short())
		return "", m.complain(ctx, sale, why)
	}
	return string(source), nil
}

// complain disputes a sale if that is still possible, and returns the error for the buyer.
func (m *Market) complain(ctx context.Context, sale Sale, why string) error {
	if sale.state != delivered && sale.state != disputed {
		return fault.New(fault.WrongDelivery, "The seller has been paid, so only they can refund you.", "%s", why)
	}
	if sale.state == delivered {
		if err := m.call(ctx, "complain", map[string]any{"id": sale.ID, "why": why}); err != nil {
			return fault.New(fault.WrongDelivery, "To complain again, repeat the command. After the deadline, only the seller can refund you.", "%s, and your complaint has failed: %w", why, err)
		}
	}
	return fault.New(fault.WrongDelivery, fmt.Sprintf("You have complained, so the coins stay in escrow until the seller refunds sale %q or an arbiter decides.", sale.ID), "%s", why)
}

// Accept releases the coins to the seller, and reports whether it has. It leaves a dispute to the buyer.
func (m *Market) Accept(ctx context.Context, sale Sale) (released bool, err error) {
	if sale.state != delivered {
		return false, nil
	}
	err = m.call(ctx, "accept", map[string]any{"id": sale.ID})
	return err == nil, err
}
