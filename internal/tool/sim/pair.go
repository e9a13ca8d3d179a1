package sim

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/aergo-git/aergo-git/internal/tool/bridge"
	"github.com/aergo-git/aergo-git/internal/tool/templates"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// Owner is the key of the owner of every Pair.
var Owner = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

// Pair is two real ledgers in memory, with the template coin, links to each other and a virtual clock. Its methods make blocks as
// the owners would, and return the requests that the owners then send to the hosts. It is not safe for concurrent use.
type Pair struct {
	sides   [2]bridge.Side
	now     time.Time
	pushed  [2]objectstore.Hash // the head that the host has
	fetched [2]objectstore.Hash // the head that the owner of the other ledger has
}

// Request is a push or a fetch of one ledger of a pair.
type Request struct {
	Side  int
	Push  *sync.Readable // nil: a fetch
	Known sync.Request
}

// NewPair makes a pair, and returns the pushes that bring it to a host. Pairs with the same start are equal.
func NewPair(ctx context.Context, start time.Time) (_ *Pair, first []Request, err error) {
	p := &Pair{now: start}
	defer func() {
		if err != nil {
			p.Close()
		}
	}()
	for i := range p.sides {
		r, err := repo.InMemory(Owner, repo.Options{Now: func() time.Time { return p.now }, Random: rand.NewChaCha8([32]byte{byte(i)})})
		if err != nil {
			return nil, nil, err
		}
		p.sides[i] = bridge.Side{Repository: r, Key: Owner, Branch: "main"}
		if _, err := r.Deploy(ctx, Owner, "", "coin", templates.Coin); err != nil {
			return nil, nil, err
		}
	}
	home, guest := p.sides[0], p.sides[1]
	err = guest.All(ctx, repo.Call{Contract: "coin", Action: "guest_of", Args: map[string]any{"home": home.Ledger().ID().String()}})
	if err != nil {
		return nil, nil, err
	}
	if err := link(ctx, home, guest); err != nil {
		return nil, nil, err
	}
	if err := link(ctx, guest, home); err != nil {
		return nil, nil, err
	}
	if err := p.block(ctx, 0, 1, "send", 1e12); err != nil { // the guest needs coins, too
		return nil, nil, err
	}
	if err := p.relay(ctx, 0, 1); err != nil {
		return nil, nil, err
	}
	a, err := p.push(0)
	if err != nil {
		return nil, nil, err
	}
	b, err := p.push(1)
	p.fetched = p.pushed
	return p, []Request{a, b}, err
}

func link(ctx context.Context, from, to bridge.Side) error {
	offers, err := to.Offers(ctx, []string{"coin"})
	if err != nil {
		return err
	}
	pins, err := offers[0].InForce.Pins(offers[0].Version)
	if err != nil {
		return err
	}
	args, err := offers[0].Link("other", 1, pins)
	if err != nil {
		return err
	}
	return from.All(ctx, repo.Call{Contract: "aergo_link", Action: "add", Args: args})
}

// Close deletes the ledgers. Their requests cannot be sent any more.
func (p *Pair) Close() {
	for _, s := range p.sides {
		if s.Repository != nil {
			_ = s.Close() // nothing is lost in memory
		}
	}
}

// Calls makes one block with n payments inside a ledger.
func (p *Pair) Calls(ctx context.Context, side, n int) ([]Request, error) {
	if err := p.block(ctx, side, n, "transfer", 1); err != nil {
		return nil, err
	}
	q, err := p.push(side)
	return []Request{q}, err
}

// Transfers sends n amounts from one ledger to the other, and relays them. It fails unless all have arrived and are confirmed.
func (p *Pair) Transfers(ctx context.Context, side, n int) ([]Request, error) {
	if err := p.block(ctx, side, n, "send", 1); err != nil {
		return nil, err
	}
	sent, err := p.push(side)
	if err != nil {
		return nil, err
	}
	if err := p.relay(ctx, side, n); err != nil {
		return nil, err
	}
	list := []Request{sent}
	for _, s := range []int{side, 1 - side} { // the other owner fetches the rows, and pushes their claims
		list = append(list, Request{Side: s, Known: p.known(s, p.fetched[s])})
		p.fetched[s] = p.pushed[s]
		claims, err := p.push(1 - s)
		if err != nil {
			return nil, err
		}
		list = append(list, claims)
	}
	return list, nil
}

// block makes a block with n calls of an action of the coin.
func (p *Pair) block(ctx context.Context, side, n int, action string, amount int64) error {
	p.now = p.now.Add(100 * time.Millisecond)
	args := map[string]any{"to": string(keys.Account(Owner)), "amount": amount}
	if action == "send" {
		args["ledger"] = p.sides[1-side].Ledger().ID().String()
	} else {
		args["to"] = args["to"].(string) + "/savings"
	}
	var failed error
	w, err := p.sides[side].NewWriter(Owner, "main", n, func(_ int, _ repo.Result, err error) { failed = cmp.Or(failed, err) })
	if err != nil {
		return err
	}
	for i := 0; i < n && err == nil; i++ {
		err = w.Add(ctx, i, repo.Call{Contract: "coin", Action: action, Args: args})
	}
	err = errors.Join(err, w.Close(ctx))
	return errors.Join(err, failed)
}

func (p *Pair) relay(ctx context.Context, side, n int) error {
	list, err := bridge.Relay(ctx, p.sides[side], p.sides[1-side], "coin")
	for _, t := range list {
		if err = cmp.Or(err, t.Refused); t.State == bridge.Arrived {
			n--
		}
	}
	if err == nil && n != 0 {
		err = fmt.Errorf("%d transfers did not arrive", n)
	}
	return err
}

// push publishes the head of a ledger, and returns the push of its new blocks.
func (p *Pair) push(side int) (Request, error) {
	s := p.sides[side]
	what, err := s.Node(Owner).Readable(Owner.Public().(ed25519.PublicKey))
	if err != nil {
		return Request{}, err
	}
	q := Request{Side: side, Push: &what, Known: p.known(side, p.pushed[side])}
	p.pushed[side] = what.Heads[0].Block
	return q, nil
}

// known describes a replica that has a block, and the whole directory. The directory does not change after the first push.
func (p *Pair) known(side int, block objectstore.Hash) sync.Request {
	state, err := p.sides[side].Ledger().DD().Head()
	if err != nil || block.IsZero() {
		return sync.Request{}
	}
	return sync.Request{Directory: []objectstore.Hash{state.Block().ID}, Blocks: []objectstore.Hash{block}}
}
