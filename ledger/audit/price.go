package audit

import (
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/bft/quorum"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Seats describes the council that makes a block.
type Seats struct {
	Leader       objectstore.Account
	Named, Liars []objectstore.Account // all producers and stand-bys, and those whom earlier blocks prove to have lied
}

// PriceOf returns what the transactions of a block on a branch pay, or nil. state is the state of the directory that the block
// names. seats is nil if a single producer makes the block.
func PriceOf(state dd.State, id branch.ID, seats *Seats) (*sqlcontract.Price, error) {
	set, err := state.Price(id)
	if set == nil || err != nil {
		return nil, err
	}
	p := &sqlcontract.Price{PerMillion: set.PerMillion, To: string(set.Payee)}
	p.Coin, p.Owner = state.Coin()
	if set.Stake && seats != nil {
		p.To, p.Candidates, p.Liars = "/fees/"+string(seats.Leader), seats.Named, seats.Liars
	}
	return p, nil
}

// priceIn is PriceOf for a block that exists.
func priceIn(history *branch.History, part *ledger.Part, state dd.State, b branch.Block) (*sqlcontract.Price, error) {
	if set, err := state.Price(b.Branch); set == nil || err != nil {
		return nil, err
	}
	if b.Round == 0 {
		return PriceOf(state, b.Branch, nil)
	}
	by, err := quorum.FromHeaders(b, history.Read, part.Directory.At)
	if err != nil {
		return nil, err
	}
	return PriceOf(state, b.Branch, &Seats{b.Producer, by.Appointed(), by.Equivocators})
}

// paid checks, without executing, that each receipt has the fee for its gas, at a price to which the signer has agreed.
func paid(b branch.Block, state dd.State, txs []ledger.Body, receipts []sqlcontract.Receipt) error {
	p, err := PriceOf(state, b.Branch, nil)
	if err != nil {
		return err
	}
	if n := len(txs); n > 0 && txs[n-1].Header.OfMerge() && receipts[n-1].Status == sqlcontract.StatusOK {
		p = nil // a merge by cell is free
	}
	for i, r := range receipts {
		var fee uint64
		if p != nil && r.Status != sqlcontract.StatusExcluded {
			fee = p.Fee(txs[i].Header, max(r.Gas, 1))
		}
		if r.Fee != fee || (fee == 0) != (r.Payer == "") {
			return fmt.Errorf("transaction %s has paid %s, but its gas costs %s", txs[i].Id.Short(), sqlcontract.Coins(r.Fee), sqlcontract.Coins(fee))
		}
		if fee > 0 && txs[i].Header.Price < p.PerMillion {
			return fmt.Errorf("transaction %s has paid a higher price than its signer agreed to", txs[i].Id.Short())
		}
	}
	return nil
}

// ranked checks that a block ranks its producers by their stake in its parent's state. s has run no transaction yet.
func ranked(s *sqlcontract.Session, b branch.Block) error {
	var says []byte
	if b.Conduct != nil {
		says = b.Conduct.Ranking
	}
	is, err := s.Ranking()
	if err == nil && string(is) != string(says) {
		err = fmt.Errorf("it ranks its validators as %v, but their stake ranks them as %v", says, is)
	}
	return err
}
