// Package market sells and buys the source of a contract through a contract from the template market.
//
// A seller calls [Market.Publish] once, and [Market.Deliver] for the orders. A buyer calls [Market.Offer], [Market.Order] if
// [Market.Purchase] finds no sale, [Market.Receive] and [Market.Accept]. The market's ledger holds all the state, so each side can start
// again after an interruption. The contract refuses a second payment for one offer.
//
// The server is not trusted. A query only finds the ids of sales. Terms, keys and parcels come from proven rows.
package market

import (
	"context"
	"fmt"
	"regexp"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Ledger is one account's access to the main branch of the market's ledger.
type Ledger interface {
	Account() objectstore.Account
	Contract(ctx context.Context, name string) (*sqlcontract.Contract, error)
	// ProvenRow returns the cells of a row of CONTRACT.TABLE by column, or nil if the server shows none, which proves nothing.
	ProvenRow(ctx context.Context, table, key string) (map[string]any, error)
	// Query returns rows that nothing proves.
	Query(ctx context.Context, sql string) ([][]any, error)
	// Call runs an action, and returns its rows. It fails unless the call has taken effect.
	Call(ctx context.Context, contract, action string, args map[string]any) ([][]any, error)
}

// Market is a market contract that can deliver software.
type Market struct {
	ledger Ledger
	name   string
	coin   string // the contract in whose coins buyers pay
}

// Open returns the market with this contract name.
func Open(ctx context.Context, ledger Ledger, name string) (*Market, error) {
	contract, err := ledger.Contract(ctx, name)
	if err != nil {
		return nil, err
	}
	if contract.Action("buy_software") != nil {
		for _, use := range contract.Uses {
			if use.Alias == "coin" {
				return &Market{ledger: ledger, name: name, coin: use.Contract}, nil
			}
		}
	}
	return nil, fault.New(fault.NotForSale, "Its owner can deploy the current template as a new version: aergo contract new market", "the contract %s is not a market that can deliver software", name)
}

// Offer has the proven terms on which a source is sold. They never change.
type Offer struct {
	ID       string
	Seller   objectstore.Account
	About    string // written by the seller, so clean it before printing
	Price    int64  // in billionths of a coin
	Code     objectstore.Hash
	WaitDays int64 // to deliver, and then to complain
}

// offerID matches the ids of offers. They are safe in SQL strings, addresses and terminals.
var offerID = regexp.MustCompile(`^[a-z][a-z0-9_.-]{0,62}$`)

// Offer returns the offer with this id.
func (m *Market) Offer(ctx context.Context, id string) (Offer, error) {
	offer, found, err := m.findOffer(ctx, id)
	if err == nil && !found {
		err = fault.New(fault.NotForSale, "Ask the seller for the id of the offer.", "%s has no offer %s", m.name, id)
	}
	return offer, err
}

func (m *Market) findOffer(ctx context.Context, id string) (_ Offer, found bool, err error) {
	if !offerID.MatchString(id) {
		return Offer{}, false, fault.New(fault.InvalidArgument, "Use up to 63 lower-case letters, digits, dots, dashes and underscores, and begin with a letter.", "%q is not the id of an offer of software", id)
	}
	terms, err := m.row(ctx, "offer", id)
	if err != nil || terms == nil {
		return Offer{}, false, err
	}
	software, err := m.row(ctx, "software", id)
	if err != nil {
		return Offer{}, false, err
	}
	if software == nil {
		return Offer{}, false, fault.New(fault.NotForSale, "Use another id.", "the offer %s is for something other than software", id)
	}
	code, err := objectstore.ParseHash(software.text("code"))
	if err != nil {
		return Offer{}, false, fault.New(fault.NotForSale, "Use another id.", "the offer %s does not name a source by a valid hash", id)
	}
	return Offer{
		ID:       id,
		Seller:   objectstore.Account(terms.text("seller")),
		About:    terms.text("what"),
		Price:    terms.integer("price"),
		Code:     code,
		WaitDays: terms.integer("wait"),
	}, true, nil
}

// CheckOpen fails if the seller has closed the offer.
func (m *Market) CheckOpen(ctx context.Context, offer Offer) error {
	closed, err := m.row(ctx, "closed", offer.ID)
	if err == nil && closed != nil {
		return fault.New(fault.NotForSale, "A new offer needs a new id.", "the seller has closed the offer %s", offer.ID)
	}
	return err
}

// saleIDs returns the ids that the server reports for the sales of an offer that meet a condition. The id of a sale is a buyer's text.
func (m *Market) saleIDs(ctx context.Context, offer Offer, condition string) ([]string, error) {
	rows, err := m.ledger.Query(ctx, fmt.Sprintf(`SELECT id FROM "%s".sale WHERE offer = '%s' AND %s ORDER BY due, id`, m.name, offer.ID, condition))
	if err != nil {
		return nil, err
	}
	var ids []string
	for _, cells := range rows {
		id, ok := onlyCell(cells).(string)
		if !ok {
			return nil, fault.New(fault.ProtocolViolation, "Tell the person who runs the server.", "the server's list of sales is malformed")
		}
		ids = append(ids, id)
	}
	return ids, nil
}

func onlyCell(cells []any) any {
	if len(cells) != 1 {
		return nil
	}
	return cells[0]
}

func (m *Market) call(ctx context.Context, action string, args map[string]any) error {
	_, err := m.ledger.Call(ctx, m.name, action, args)
	return err
}

// A row is a proven row. A missing cell reads as the zero value, which matches no account, state or hash.
type row map[string]any

func (m *Market) row(ctx context.Context, table, key string) (row, error) {
	return m.ledger.ProvenRow(ctx, m.name+"."+table, key)
}

func (r row) text(column string) string {
	text, _ := r[column].(string)
	return text
}

func (r row) integer(column string) int64 {
	number, _ := r[column].(int64)
	return number
}
