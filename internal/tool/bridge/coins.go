package bridge

import (
	"context"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/definitions"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The states of a transfer, as the view transfers of the template coin has them.
const (
	Sent     = "sent"
	Arrived  = "arrived"
	CameBack = "came back"
)

// atOnce is the number of transfers that are proven under one head, and pushed in one request.
const atOnce = 200

// Transfer is an amount of a coin that was sent to another ledger.
type Transfer struct {
	Coin     string    `json:"coin"` // the contract
	ID       string    `json:"id"`
	Ledger   string    `json:"ledger"` // to which it was sent
	Receiver string    `json:"receiver"`
	Amount   int64     `json:"amount,string"`
	Deadline time.Time `json:"deadline"`
	State    string    `json:"state"`
	Refused  error     `json:"-"` // why a relay could not move it on

	// IsReceived is true if a relay has seen the coins in the other ledger. The state is Sent until the sending ledger has confirmed that.
	IsReceived bool `json:"-"`
}

// Coins returns the coins of the branch that the other end of a link has, too.
func (s Side) Coins(l Link) (names []string, err error) {
	for _, p := range l.Pins {
		if p.Table != "received" {
			continue
		}
		c, _, err := s.Ledger().Contract(s.Branch, p.Contract)
		if err != nil && !fault.Is(err, fault.NotDeployed) {
			return nil, err
		}
		if err == nil && definitions.IsCoin(c) {
			names = append(names, c.Name)
		}
	}
	return names, nil
}

// Home returns the id of the ledger whose coin a contract holds.
func (s Side) Home(ctx context.Context, coin string) (home string, err error) {
	home = s.Ledger().ID().String()
	err = s.each(ctx, s.Branch, func(scan func(...any) error) error { return scan(&home) }, `SELECT ledger FROM "`+coin+`".home`)
	return home, err
}

// Transfers returns the transfers of a coin at the head of the branch. where is SQL about the view transfers.
func (s Side) Transfers(ctx context.Context, coin, where string, args ...any) (list []Transfer, err error) {
	err = s.each(ctx, s.Branch, func(scan func(...any) error) error {
		t := Transfer{Coin: coin}
		err := scan(&t.ID, &t.Ledger, &t.Receiver, &t.Amount, &t.Deadline, &t.State)
		list = append(list, t)
		return err
	}, `SELECT id, ledger, receiver, amount, deadline, state FROM "`+coin+`".transfers WHERE `+where, args...)
	return list, err
}

// Relay moves on what a coin has sent from one ledger to another and has not settled. The other ledger receives what is in
// time. Then the sending ledger learns what has arrived, and gives back what is too late. With ids, Relay moves only these.
//
// Relay returns the transfers with their new states. It keeps nothing, so it can be stopped anywhere and run again.
func Relay(ctx context.Context, from, to Side, coin string, ids ...string) (all []Transfer, err error) {
	all, err = from.Transfers(ctx, coin, "ledger = ? AND state = ? ORDER BY deadline", to.Ledger().ID().String(), Sent)
	if len(ids) > 0 {
		all = slices.DeleteFunc(all, func(t Transfer) bool { return !slices.Contains(ids, t.ID) })
	}
	for list := range slices.Chunk(all, atOnce) {
		r := relay{ctx, from, to, coin, list}
		if err == nil {
			err = r.deliver()
		}
		if err == nil {
			err = r.settle()
		}
	}
	return all, err
}

type relay struct {
	ctx      context.Context
	from, to Side
	coin     string
	list     []Transfer
}

// received tells whether the other ledger has received a transfer at a revision.
func (r relay) received(rev string, t Transfer) (bool, error) {
	return r.to.has(r.ctx, rev, `SELECT 1 FROM "`+r.coin+`".received WHERE ledger = ? AND id = ?`, r.from.Ledger().ID().String(), t.ID)
}

// deliver lets the other ledger receive what is in time, and wakes it if it has made no block since a deadline.
func (r relay) deliver() error {
	head, err := r.to.Ledger().Branch(r.to.Branch)
	if err != nil {
		return err
	}
	var due, late []*Transfer
	for i, t := range r.list {
		switch there, err := r.received(r.to.Branch, t); {
		case err != nil:
			return err
		case there || head.Time.After(t.Deadline):
		case r.to.Ledger().Now().UnixMilli() > t.Deadline.UnixMilli():
			late = append(late, &r.list[i])
		default:
			due = append(due, &r.list[i])
		}
	}
	if len(late) > 0 {
		if err := r.wake(late); err != nil {
			return err
		}
	}
	if len(due) == 0 {
		return nil
	}
	key := func(t *Transfer) []any { return []any{t.ID} }
	p, err := r.from.Prove(r.ctx, r.coin, "sent", key(due[0]))
	if err != nil {
		return err
	}
	_, err = r.claim(r.from, r.to, p, due, key, func(*Transfer) string { return "receive" })
	return err
}

// wake makes a block in the other ledger, which proves that some transfers can no longer arrive. An account without a role may only
// bring proofs there, so it brings the head of the sending ledger. Even a call that fails makes a block.
func (r relay) wake(late []*Transfer) error {
	denial := r.to.All(r.ctx, repo.Call{Contract: sqlcontract.LinkContract, Action: "wake"})
	if !ledger.IsDenial(denial) {
		return denial
	}
	takesProofs, err := r.to.FollowsHandovers()
	if err != nil {
		return err
	}
	if !takesProofs {
		return denial
	}
	p, err := r.from.Prove(r.ctx, r.coin, "sent", []any{late[0].ID})
	if err != nil {
		return err
	}
	err = r.to.All(r.ctx, repo.Call{Contract: sqlcontract.LinkContract, Action: "head", Args: p.Head})
	if !isRefusal(err) {
		return err
	}
	for _, t := range late {
		t.Refused = err
	}
	return nil
}

// isRefusal reports whether an error is the answer of a ledger, and not a failure of this machine.
func isRefusal(err error) bool { return fault.Of(err) != nil && !fault.IsLocalFailure(err) }

// settle tells the sending ledger what has arrived, and what can no longer arrive.
func (r relay) settle() error {
	key := func(t *Transfer) []any { return []any{r.from.Ledger().ID().String(), t.ID} }
	p, err := r.to.Prove(r.ctx, r.coin, "received", key(&r.list[0]))
	if err != nil {
		return err
	}
	var due []*Transfer
	actions := map[*Transfer]string{}
	for i := range r.list {
		t := &r.list[i]
		switch there, err := r.received(p.Block.String(), *t); {
		case err != nil:
			return err
		case there:
			t.IsReceived = true
			due, actions[t] = append(due, t), "confirm"
		case p.Time.After(t.Deadline):
			due, actions[t] = append(due, t), "refund"
		}
	}
	done, err := r.claim(r.to, r.from, p, due, key, func(t *Transfer) string { return actions[t] })
	for _, t := range done {
		t.State = map[string]string{"confirm": Arrived, "refund": CameBack}[actions[t]]
	}
	if err != nil {
		return err
	}
	return r.noteSettledByOthers()
}

// noteSettledByOthers updates the transfers that were refused only because another relay was faster.
func (r relay) noteSettledByOthers() error {
	for i, t := range r.list {
		if t.Refused == nil {
			continue
		}
		settled, err := r.from.Transfers(r.ctx, r.coin, "id = ? AND state <> ?", t.ID, Sent)
		if err != nil {
			return err
		}
		if len(settled) > 0 {
			r.list[i] = settled[0]
		}
	}
	return nil
}

// claim calls an action of the coin on one side for each transfer, with a row of the other side under the block and in the table
// of p. It returns the transfers whose calls have succeeded.
func (r relay) claim(of, on Side, p proof.Parts, list []*Transfer, key func(*Transfer) []any, action func(*Transfer) string) (done []*Transfer, err error) {
	if len(list) == 0 {
		return nil, nil
	}
	if err := on.Follow(r.ctx, of, p); isRefusal(err) {
		for _, t := range list {
			t.Refused = err
		}
		return nil, nil // the other direction may still work
	} else if err != nil {
		return nil, err
	}
	c, _, err := on.Ledger().Contract(on.Branch, r.coin)
	if err != nil {
		return nil, err
	}
	if !definitions.IsCoin(c) {
		return nil, fault.New(fault.NoSuchAction, "Deploy the template there: aergo contract new "+r.coin+" --template coin", "the contract %s of ledger %s is not a coin, so it cannot send or receive coins", r.coin, on.Ledger().ID().Short())
	}
	calls := make([]repo.Call, len(list))
	for i, t := range list {
		if calls[i], err = claimCall(of, p.Block, c.Action(action(t)), p.Contract, p.Table, key(t)); err != nil {
			return nil, err
		}
	}
	refusals, err := on.Do(r.ctx, calls...)
	if err != nil {
		return nil, err
	}
	for i, t := range list {
		if t.Refused = refusals[i]; t.Refused == nil {
			done = append(done, t)
		}
	}
	return done, nil
}

// claimCall returns the call of an action whose one parameter takes a row of a block.
func claimCall(of Side, block objectstore.Hash, a *sqlcontract.Action, contract, table string, pk []any) (repo.Call, error) {
	row, err := proof.Argument(of.Ledger(), block, contract, table, pk)
	return repo.Call{Contract: contract, Action: a.Name, Args: map[string]any{a.Params[0].Name: row}}, err
}
