package sqlcontract

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/txfail"
)

// Price says what the transactions of a block pay, and to whom.
//
// The coin is an ordinary contract. The engine calls these of its actions, and charges no gas for them:
//
//	payer(account, fee) READONLY      before a transaction: who can pay for its gas limit, or NULL
//	charge(account, payer, to, fee)   after it, also if it failed
//	punish(producer)                  with each charge, for each of Liars
//	staked(producer) READONLY         for Session.Ranking
//
// These calls write only the coin's tables aergo_fee and aergo_lie, and no other call writes them.
type Price struct {
	PerMillion uint64              // billionths of a coin for a million gas; at most 10^15
	Coin       string              // name of the contract
	Owner      objectstore.Account // of the contract
	To         string              // holder who gets the fees

	// Only if stake elects the producers of the branch:
	Candidates, Liars []objectstore.Account
}

const (
	// coinGas bounds one question to the coin. The template needs about 100.
	coinGas = 20_000
	// maxPayer bounds the name of a payer in a receipt, in bytes.
	maxPayer = 128
)

// unpaid is the failure of a transaction whose fee the coin has refused. The transaction leaves no trace.
var unpaid = fail(fault.CoinUnusable, "charge")

// IsFeeRow tells whether a state key belongs to such a table.
func IsFeeRow(key []byte) bool {
	if !bytes.Contains(key, []byte(ir.SystemPrefix)) {
		return false
	}
	_, table, _, err := RowKey(key)
	return err == nil && IsFeeTable(table)
}

// Fee returns what a transaction pays for an amount of gas, in billionths of a coin, rounded up. p may be nil. The coin's owner
// deploys the coin for free, so that the owner can repair it.
func (p *Price) Fee(h Header, gas uint64) uint64 {
	if p == nil || h.Kind == KindDeploy && h.Contract == p.Coin && h.Account == p.Owner {
		return 0
	}
	const million = 1_000_000
	hi, lo := bits.Mul64(min(gas, MaxGas), p.PerMillion)
	fee, rest := bits.Div64(hi, lo, million)
	return fee + min(rest, 1)
}

// Coins writes billionths as a number of coins, such as "0.25 coins".
func Coins(billionths uint64) string {
	if billionths == 1e9 {
		return "1 coin"
	}
	text := fmt.Sprintf("%d.%09d", billionths/1e9, billionths%1e9)
	return strings.TrimSuffix(strings.TrimRight(text, "0"), ".") + " coins"
}

// findPayer returns who pays for a transaction, or "" if it is free. It refuses a transaction that nobody can pay for.
func (s *Session) findPayer(tx VerifiedTransaction) (string, error) {
	p, h := s.block.Price, &tx.header
	most := p.Fee(*h, h.GasLimit)
	if most == 0 || s.block.Cells { // a merge by cell runs no call of a contract
		return "", nil
	}
	if h.Price < p.PerMillion {
		return "", fault.New(fault.PriceTooHigh, "Fetch the directory, and sign the call again.",
			"a million gas costs %s on this branch, but the signer of transaction %s agreed to %s, so the transaction cannot run", Coins(p.PerMillion), tx.id.Short(), Coins(h.Price))
	}
	for _, s.debtor = range s.debtors(h) {
		answer, err := s.askCoin("payer", s.debtor, int64(most))
		if f, failed := errors.AsType[*failure](err); failed {
			return "", p.unusable(f)
		}
		if payer, _ := answer.(string); err != nil || payer != "" && len(payer) <= maxPayer {
			return payer, err
		}
	}
	next := "Get coins or a sponsor, or give the call a lower gas limit: aergo call CONTRACT.ACTION --gas N"
	if s.stranger && h.Keyed {
		next = "Get coins, or call without an idempotency key: the budget for anybody does not pay for one."
	}
	if s.stranger && h.Kind == KindDeploy {
		next = "Get coins, or a sponsor of your own: the budget for anybody does not pay for a deploy."
	}
	return "", fault.New(fault.InsufficientFunds, next,
		"the gas limit %d may cost %s, and neither %s nor a sponsor has that much to pay the fee", h.GasLimit, Coins(most), h.Account)
}

func (p *Price) unusable(f *failure) *fault.Error {
	return fault.New(fault.CoinUnusable, "The owner of the coin can deploy a version that works. An admin can end the price: aergo branch price NAME 0",
		"this branch has a price, but the contract %s cannot take fees: %s", p.Coin, Explain(Receipt{Code: f.Code, Said: Output{Text: f.Text}}))
}

// onCoin prepares the engine's calls of the coin.
func (s *Session) onCoin() (*run, error) {
	p := s.block.Price
	c := &run{s: s, block: s.block, ledger: s.tree.ledger, meter: s.block.newMeter(coinGas), forFees: true, checked: len(s.capture.rows)}
	d, err := c.owned(p.Coin, p.Owner)
	if err == nil {
		c.place, err = c.enter(d)
	}
	return c, err
}

// callCoin runs an action of the coin, and returns its first value.
func (r *run) callCoin(action string, readOnly bool, args ...any) (any, error) {
	a := r.contract.contract.Action(action)
	if a == nil || len(a.Params) != len(args) || a.ReadOnly != readOnly {
		return nil, fail(fault.NotDeployed, r.contract.contract.Name+"."+action)
	}
	r.vars, r.output = make(map[string]any, len(args)), Output{}
	for i, v := range args {
		r.vars[a.Params[i].Name] = v
	}
	if err := r.coinDecided(r.action(a)); err != nil || len(r.output.Rows) == 0 {
		return nil, err
	}
	return r.output.Rows[0][0], nil
}

// coinDecided returns err, unless a call of the coin that has ended with err is undecided.
func (r *run) coinDecided(err error) error {
	f := r.meter.undecided(err)
	switch {
	case f == nil && err == txfail.TooLong && !r.block.hashesWork(): // the coin gets no higher tier
		f = fail(fault.OutOfGas, "")
	case f == nil:
		return err
	}
	if r.block.Merge || r.block.Margin > 0 {
		return r.block.undecidedError("a call of the coin", f, coinGas)
	}
	refusal := r.block.Price.unusable(f)
	refusal.Err = ErrUndecided
	return refusal
}

// askCoin runs a READONLY action of the coin between two transactions.
func (s *Session) askCoin(action string, args ...any) (any, error) {
	c, err := s.onCoin()
	if err != nil {
		return nil, err
	}
	return c.callCoin(action, true, args...)
}

// charge takes the fee for the gas that a transaction has used. Its rows become part of the transaction. If the coin refuses,
// charge returns the failure refused.
func (r *run) charge(refused *failure) error {
	s, p := r.s, r.block.Price
	fee := p.Fee(*r.header, r.meter.gas())
	before := len(s.capture.rows)
	s.capture.fees = true
	defer func() { s.capture.fees = false }()
	c, err := s.onCoin()
	if err == nil {
		_, err = r.enter(c.contract) // so that the transaction's end settles the coin, too
	}
	if err == nil {
		_, err = c.callCoin("charge", false, s.debtor, s.payer, p.To, int64(fee))
	}
	for _, liar := range p.Liars {
		if err == nil {
			_, err = c.callCoin("punish", false, string(liar))
		}
	}
	if err == nil {
		err = c.coinDecided(c.check())
	}
	if err == nil {
		err = s.writeCommitments(s.capture.rows[before:], nil)
	}
	if err == nil && s.capture.full() { // the totals of the coin's INVARIANTs count, too
		return refused
	}
	if f := (*failure)(nil); errors.As(err, &f) && !fault.IsLocalFailure(err) {
		return refused
	}
	r.fee = fee
	return err
}

// Ranking returns the indexes of those of Price.Candidates that have stake, the highest stake first. Call it before the first
// transaction. It returns nil if the block has no price. A coin that fails counts as no stake.
func (s *Session) Ranking() (ranking []byte, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.block.Price == nil {
		return nil, nil
	}
	// A coin that works too long must not stop the branch, or nobody could repair it. So it gives no stake, and has no margin.
	defer func(margin uint64) { s.block.Margin = margin }(s.block.Margin)
	s.block.Margin = 0
	stake := map[byte]int64{}
	for i, producer := range s.block.Price.Candidates {
		answer, err := s.askCoin("staked", string(producer))
		if f := (*failure)(nil); err != nil && !errors.As(err, &f) && !errors.Is(err, ErrUndecided) {
			s.broken = err
			return nil, err
		}
		s.planned = s.planned || err != nil
		if coins, _ := answer.(int64); coins > 0 {
			ranking, stake[byte(i)] = append(ranking, byte(i)), coins
		}
	}
	slices.SortStableFunc(ranking, func(a, b byte) int { return cmp.Compare(stake[b], stake[a]) })
	return ranking, nil
}
