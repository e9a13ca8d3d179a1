package market

import (
	"context"

	"github.com/aergo-git/aergo-git/internal/base/agefile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// Publish offers a source at a price in billionths of a coin. It changes nothing if the same offer is open already.
func (m *Market) Publish(ctx context.Context, id, about string, price int64, source string) (Offer, error) {
	if price <= 0 {
		return Offer{}, fault.New(fault.InvalidValue, "Publish free software at a URL, for aergo contract get.", "the price must be above 0")
	}
	if err := CheckSource("software", source); err != nil {
		return Offer{}, err
	}

	offer, found, err := m.findOffer(ctx, id)
	if err != nil {
		return Offer{}, err
	}
	if !found {
		if err := m.call(ctx, "offer_software", map[string]any{"id": id, "what": about, "price": price, "code": codeOf(source).String()}); err != nil {
			return Offer{}, err
		}
		return m.Offer(ctx, id)
	}

	sameTerms := offer.Names(source) && offer.Price == price && offer.About == about
	if !sameTerms || offer.Seller != m.ledger.Account() {
		return Offer{}, fault.New(fault.AlreadyExists, "An offer never changes, so use another id.", "the offer %s exists, with another seller, source, price or description", id)
	}
	return offer, m.CheckOpen(ctx, offer)
}

// A Delivery is the outcome of one order.
type Delivery struct {
	Sale    string `json:"sale"`              // written by the buyer, so clean it before printing
	Skipped string `json:"skipped,omitempty"` // why the order was not delivered
}

// Deliver encrypts the source for each open order of an offer, and stores it in the market. It skips an order with an unusable key,
// so that one buyer cannot hold up the others. With an error, it returns the outcomes so far.
func (m *Market) Deliver(ctx context.Context, id, source string) ([]Delivery, error) {
	offer, err := m.Offer(ctx, id)
	if err != nil {
		return nil, err
	}
	if offer.Seller != m.ledger.Account() {
		return nil, fault.New(fault.NotForSale, "Use the key with which you made the offer.", "the offer %s is not yours", id)
	}
	if !offer.Names(source) {
		return nil, fault.New(fault.InvalidValue, "Deliver the file as it was, or make a new offer with another id.", "the offer %s is for the source with hash %s, and this one has %s", id, offer.Code.Short(), codeOf(source).Short())
	}

	sales, err := m.saleIDs(ctx, offer, "state = 'ordered'")
	if err != nil {
		return nil, err
	}
	var deliveries []Delivery
	for _, sale := range sales {
		delivery, err := m.deliverOne(ctx, offer, sale, source)
		if err != nil {
			return deliveries, err
		}
		deliveries = append(deliveries, delivery)
	}
	return deliveries, nil
}

// deliverOne proves the order and its key first. Otherwise a server could get the source by inventing an order.
func (m *Market) deliverOne(ctx context.Context, offer Offer, id, source string) (Delivery, error) {
	sale, err := m.row(ctx, "sale", id)
	if err != nil {
		return Delivery{}, err
	}
	if sale.text("offer") != offer.ID || sale.text("state") != ordered {
		return Delivery{Sale: id, Skipped: "it is not an open order of this offer"}, nil
	}
	recipient, err := m.row(ctx, "recipient", id)
	if err != nil {
		return Delivery{}, err
	}

	parcel, err := agefile.Encrypt([]byte(source), []string{recipient.text("public_key")})
	if err != nil {
		return Delivery{Sale: id, Skipped: "nothing can be encrypted for the buyer's key"}, nil
	}
	return Delivery{Sale: id}, m.call(ctx, "deliver_software", map[string]any{"id": id, "data": parcel})
}
