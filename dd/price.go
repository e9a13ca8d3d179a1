package dd

import (
	"regexp"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// MaxPrice is a million coins, in billionths. So every fee fits 63 bits, and every price a number of JavaScript.
const MaxPrice = 1_000_000_000_000_000

// Price is what the transactions on a branch pay.
type Price struct {
	PerMillion uint64         `cbor:"1,keyasint"` // billionths of a coin for a million gas, above 0
	Payee      object.Account `cbor:"2,keyasint"` // the admin who has set the price, and gets the fees
	// Stake means that stake elects the producers, if the branch has several. Then their backers get the fees.
	Stake bool `cbor:"3,keyasint,omitempty"`
	// MinStake is the number of coins with which anybody can stand for election: see Nominate. If it is zero, admins name all candidates.
	MinStake uint64 `cbor:"4,keyasint,omitempty"`
}

// SetPrice sets the price of a registered branch; 0 ends it. It needs the right Admin on everything. The first price names the
// ledger's coin for ever, because a signer agrees to a number, and the number must not come to mean another coin.
type SetPrice struct {
	ID         object.Hash    `cbor:"1,keyasint"`
	PerMillion uint64         `cbor:"2,keyasint,omitempty"`
	Coin       string         `cbor:"3,keyasint,omitempty"` // name of the contract
	Owner      object.Account `cbor:"4,keyasint,omitempty"` // of the contract
	Stake      bool           `cbor:"5,keyasint,omitempty"`
	MinStake   uint64         `cbor:"6,keyasint,omitempty"` // only with Stake, on main and on engine 2
}

func (SetPrice) kind() OperationKind { return KindPrice }

var contractName = regexp.MustCompile(`^[a-z][a-z0-9_]{0,62}$`)

func (c SetPrice) records(s State, op Operation) ([]record, error) {
	if err := Decide(s, Question{Account: op.Account, Right: RightAdmin, Name: "*"}); err != nil {
		return nil, err
	}
	b, ok, err := s.Branch(c.ID)
	if err != nil {
		return nil, err
	}
	l := s.ledger
	switch {
	case !ok:
		return nil, fault.New(fault.NoSuchBranch, "Register the branch first: aergo branch --register NAME", "branch %s is not registered in the ledger's directory (its record of branches and rights)", c.ID.Short())
	case c == SetPrice{ID: c.ID} && b.Price == nil:
		return nil, fault.New(fault.NoChange, "", "branch %s has no price for gas, so there is no price to remove", b.Name)
	case c == SetPrice{ID: c.ID}:
		b.Price = nil
		return []record{{keyBranch(b.ID), b}}, nil
	case c.PerMillion == 0 || c.PerMillion > MaxPrice || !contractName.MatchString(c.Coin) || checkAccount("owner", c.Owner) != nil:
		return nil, fault.New(fault.InvalidValue, "", "a price must be above 0 and at most a million coins, and must name a contract and its owner")
	case l.Coin != "" && (l.Coin != c.Coin || l.CoinOwner != c.Owner):
		return nil, fault.New(fault.WrongCoin, "Leave out --coin, and merge the coin into the branch if it is missing there.",
			"the coin of this ledger is the contract %s of %s, and it cannot be changed", l.Coin, s.who(l.CoinOwner))
	case c.Stake && !b.Together():
		return nil, fault.New(fault.InvalidValue, "Name the candidates first: aergo branch protect --producers A,B,C,D --standby E", "one producer makes the blocks of %s, so there are no validators to elect by stake", b.Name)
	case c.MinStake > MaxPrice || c.MinStake > 0 && (!c.Stake || b.Name != mainBranch):
		return nil, fault.New(fault.InvalidValue, "aergo branch price main COINS --min-stake N", "a minimum stake is at most 10^15 coins, and is only for elections by stake on main")
	case c.MinStake > 0:
		if err := s.needsEngine2("an open election"); err != nil {
			return nil, err
		}
	}
	l.Coin, l.CoinOwner = c.Coin, c.Owner
	b.Price = &Price{PerMillion: c.PerMillion, Payee: op.Account, Stake: c.Stake, MinStake: c.MinStake}
	return []record{{keyBranch(b.ID), b}, {keyLedger(), l}}, nil
}

// Coin returns the name and the owner of the contract in which fees are paid. Both are empty until a branch gets a price.
func (s State) Coin() (string, object.Account) { return s.ledger.Coin, s.ledger.CoinOwner }

// Price returns the price of a branch, or nil.
func (s State) Price(branch object.Hash) (*Price, error) {
	if s.ledger.Coin == "" {
		return nil, nil
	}
	b, _, err := s.Branch(branch)
	return b.Price, err
}

// Offer returns the price to which a signer on a branch agrees: the higher one of its own and that of main, where a merge may run
// the transaction again. It is in billionths of a coin for a million gas.
func (s State) Offer(branch object.Hash) (offer uint64, err error) {
	if s.ledger.Coin == "" {
		return 0, nil
	}
	main, _, err := s.BranchNamed(mainBranch)
	if err != nil {
		return 0, err
	}
	own, err := s.Price(branch)
	for _, p := range []*Price{own, main.Price} {
		if p != nil {
			offer = max(offer, p.PerMillion)
		}
	}
	return offer, err
}
