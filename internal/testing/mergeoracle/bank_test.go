package mergeoracle

import (
	"fmt"
	"slices"
)

const openingBalance = 100

var customers = []string{"alice", "bob", "carol"}

// bankSource is the contract d before it has the table t. Each payment leaves a receipt, which tells the checks that it was included.
const bankSource = `DIALECT 2;
CREATE TABLE account (name TEXT PRIMARY KEY, balance INTEGER NOT NULL CHECK (balance >= 0));
CREATE TABLE receipt (ref TEXT PRIMARY KEY);
CREATE ACTION setup() CONSTRUCTOR AS
BEGIN INSERT INTO account VALUES ('alice', 100), ('bob', 100), ('carol', 100); END;
CREATE ACTION pay(:ref TEXT, :payer TEXT, :payee TEXT, :amount INTEGER) PUBLIC AS
BEGIN
  UPDATE account SET balance = balance - :amount WHERE name = :payer;
  UPDATE account SET balance = balance + :amount WHERE name = :payee;
  INSERT INTO receipt VALUES (:ref);
END;
`

type payment struct {
	ref          string
	payer, payee string
	amount       int
}

// A bank is the accounts and receipts as a branch shows them.
type bank struct {
	balances map[string]int
	receipts []string
}

// pay draws a payment that the branch can afford. Most are Alice's and large, so that two branches often spend the same money.
func (a *author) pay(b bank) {
	payer := oneOf(a.random, "alice", "alice", "alice", "bob")
	amount := min(oneOf(a.random, 10, 60, 60, 100), b.balances[payer])
	p := &payment{ref: a.unique("pay"), payer: payer, payee: oneOf(a.random, "bob", "carol"), amount: amount}

	a.unit.payment = p
	a.say("CALL d.pay('%s', '%s', '%s', %d)", p.ref, p.payer, p.payee, p.amount)
}

func (b bank) has(p *payment) bool {
	return slices.Contains(b.receipts, p.ref)
}

// check fails unless the balances follow from the receipts, and each missing payment could have lacked the money.
func (b bank) check(k knowledge) error {
	want := map[string]int{}
	spent := map[string]int{}
	var missing []*payment
	for _, u := range k.list() {
		p := u.payment
		if p == nil {
			continue
		}

		spent[p.payer] += p.amount
		if b.has(p) {
			want[p.payer] -= p.amount
			want[p.payee] += p.amount
		} else {
			missing = append(missing, p)
		}
	}

	for _, name := range customers {
		balance := b.balances[name]
		if balance < 0 || balance != openingBalance+want[name] {
			return failf(wrongMoney, "%s has %d, but the receipts %v give %d", name, balance, b.receipts, openingBalance+want[name])
		}
	}
	for _, p := range missing {
		if spent[p.payer] <= openingBalance {
			return failf(lostWork, "the payment %s is missing, although %s can afford all payments", p.ref, p.payer)
		}
	}
	return nil
}

// checkKept fails if a payment is gone that both sides of a merge had.
func (b bank) checkKept(target, source bank) error {
	for _, ref := range target.receipts {
		if slices.Contains(source.receipts, ref) && !slices.Contains(b.receipts, ref) {
			return failf(lostWork, "the payment %s is gone, although both branches had it", ref)
		}
	}
	return nil
}

func (b bank) String() string {
	return fmt.Sprint(b.balances, b.receipts)
}
