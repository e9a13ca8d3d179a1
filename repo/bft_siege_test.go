package repo_test

import (
	"crypto"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// stands waits until all machines have a stock, and nothing waits any more.
func (c *council) stands(machines map[string]*story, stock string) {
	c.Helper()
	for name, m := range machines {
		until(c.T, fmt.Sprintf("%s has %s", name, stock), func() bool { return m.query("", stockOf) == stock+"\n" })
		until(c.T, "nothing waits at "+name, func() bool { return m.waiting() == 0 })
	}
}

// TestOneKeyAtTwoProducers: an order that is sent twice, to two producers, counts once, and both tell the same answer.
func TestOneKeyAtTwoProducers(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		_, c, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		order := sells(7)
		order.IdempotencyKey = "order 12"
		var works sync.WaitGroup
		answers := make([]repo.Result, 2)
		for i, name := range []string{"acme", "cargo"} {
			works.Go(func() {
				res, err := machines[name].Call(ctx, keyOf("bolt"), order)
				if err != nil {
					t.Errorf("%s: %v", name, err)
				}
				answers[i] = res
			})
		}
		works.Wait()
		if answers[0].Transaction != answers[1].Transaction || answers[0].Block != answers[1].Block || answers[0].Block.IsZero() {
			t.Errorf("two answers: %+v, %+v", answers[0], answers[1])
		}
		c.stands(machines, "93")
		if res, err := machines["dock"].Call(ctx, keyOf("bolt"), order); err != nil || !res.Repeated || res.Block != answers[0].Block {
			t.Errorf("the third time: %+v, %v", res, err)
		}
		order.Args = args{"sku": "tea", "n": int64(8)}
		if _, err := machines["dock"].Call(ctx, keyOf("bolt"), order); code(err) != "AG0434" {
			t.Errorf("another order with the key: %v", err)
		}
		c.stands(machines, "93")
	})
}

// TestNobodyTakesAFinalBlockBack, not even who has made it.
func TestNobodyTakesAFinalBlockBack(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		s, c, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		if _, err := machines["acme"].Call(ctx, keyOf("acme"), sells(1)); err != nil {
			t.Fatal(err)
		}
		c.stands(machines, "99")
		for name, m := range machines {
			for _, key := range []crypto.Signer{keyOf(name), s.key} {
				if did, err := m.Undo(ctx, key, "", 1, ""); code(err) != "AG0725" {
					t.Errorf("%s takes back %+v, %v", name, did, err)
				}
			}
		}
		c.stands(machines, "99")
	})
}

// said is a message between producers, as package repo writes it.
type said struct {
	Branch   objectstore.Hash `cbor:"1,keyasint"`
	Message  *simplex.Message `cbor:"2,keyasint,omitempty"`
	Requests [][]byte         `cbor:"3,keyasint,omitempty"`
	Want     objectstore.Hash `cbor:"4,keyasint,omitzero"`
	Has      objectstore.Hash `cbor:"5,keyasint,omitzero"`
	Blocks   []byte           `cbor:"6,keyasint,omitempty"`
	Final    []byte           `cbor:"7,keyasint,omitempty"`
	Lie      []byte           `cbor:"8,keyasint,omitempty"`
	Listens  bool             `cbor:"9,keyasint,omitempty"`
}

func (s *story) hears(from string, m said) error {
	s.Helper()
	data, err := wire.Marshal(m)
	if err != nil {
		s.Fatal(err)
	}
	return s.gets(from, data)
}

// gets is hears for a message as it was sent.
func (s *story) gets(from string, message []byte) error {
	s.Helper()
	pub, err := keys.PublicKey(keyOf(from))
	if err != nil {
		s.Fatal(err)
	}
	return s.Node(nil).Hear(pub, message)
}

// TestAFloodOfMessages: one producer asks the others for blocks without end. They go on.
func TestAFloodOfMessages(t *testing.T) {
	tier.Slow(t)
	repo.SetRoundTime(t, time.Second)
	s, c, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
	id := s.head("main").ID
	head, err := branch.Head(s.Ledger().Store(), id)
	if err != nil {
		t.Fatal(err)
	}
	c.stops["dock"]()
	delete(c.stops, "dock")
	var works sync.WaitGroup
	var over atomic.Bool
	for _, name := range []string{"acme", "bolt", "cargo"} {
		works.Go(func() {
			for n := 0; !over.Load(); n++ {
				if err := machines[name].hears("dock", said{Branch: id, Want: head}); err != nil {
					t.Errorf("%s does not hear dock: %v", name, err)
					return
				}
			}
		})
	}
	begun := time.Now()
	for range 5 {
		if _, err := machines["acme"].Call(ctx, keyOf("acme"), sells(1)); err != nil {
			t.Error(err)
		}
	}
	if took := time.Since(begun); took > 15*time.Second && soak() > 0 { // on a quiet machine 4 seconds; 19 when the flood takes the place of the others
		t.Errorf("five sales took %v", took)
	}
	over.Store(true)
	works.Wait()

	// Who makes no blocks of the branch is not heard, also if he makes those of another one.
	s.grant(dd.Writer, "main", "eve")
	machines["acme"].fetch(s.asks(s.serve(), s.key))
	for _, name := range []string{"eve", "alice", "mallory"} {
		if err := machines["acme"].hears(name, said{Branch: id, Want: head}); err == nil {
			t.Errorf("%s is heard", name)
		}
	}
}

// TestAProposalHasOneBlock: a leader cannot keep the others busy with a long line of blocks. Who has asked for such a line gets it.
func TestAProposalHasOneBlock(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		_, c, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		acme, dock := machines["acme"], machines["dock"]
		c.stops["dock"]()
		for range 2 {
			sure(acme.Call(ctx, keyOf("acme"), sells(1)))
		}
		for _, proposed := range []bool{true, false} {
			err := dock.TakeFrom(acme.Repository, proposed)
			if stored := sure(dock.Ledger().History().Whole(acme.head("main").Head)); stored == proposed || (err != nil) != proposed {
				t.Errorf("two blocks, proposed: %v. Stored: %v, %v", proposed, stored, err)
			}
		}
	})
}

// TestADeployOfSeveralProducers: a new contract comes into a block like a call.
func TestADeployOfSeveralProducers(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		s, c, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		if _, err := machines["bolt"].Deploy(ctx, s.key, "", "journal", journal); err != nil {
			t.Fatal(err)
		}
		c.stands(machines, "100")
		if _, err := machines["cargo"].Call(ctx, s.key, repo.Call{Contract: "journal", Action: "add", Args: args{"id": "a", "n": int64(1)}}); err != nil {
			t.Error(err)
		}
	})
}
