package repo_test

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

func TestCallBecomesFinalWhileItsRevocationTravels(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		names := []string{"acme", "bolt", "cargo", "dock"}
		owner, _, machines := gather(t, repo.Options{}, names...)
		bolt := machines["bolt"]
		directory, validator := owner.serve(), owner.asks(bolt.serveAs(keyOf("bolt")), owner.key)
		tell := func(names ...string) {
			for _, name := range names {
				machines[name].fetch(owner.asks(directory, keyOf(name)))
			}
		}
		revoke := func(last map[string]string) {
			if err := owner.submitChange(sure(owner.planRevocation(last))); err != nil {
				t.Fatal(err)
			}
		}

		owner.grant(dd.Writer, "main", "mallory")
		tell(names...)
		early := sure(bolt.Call(ctx, keyOf("mallory"), sells(1)))
		owner.fetch(validator)

		// Only dock has the revocation when the other three make the next call final.
		revoke(nil)
		tell("dock")
		late := sure(bolt.Call(ctx, keyOf("mallory"), sells(10)))
		tell(names...)

		stopped := health.Of(bolt.Node(nil).CannotSign(accountOf("bolt")))
		if len(stopped) != 1 || !strings.HasSuffix(stopped[0].Next, "--last main="+late.Block.String()) {
			t.Fatalf("the validator reports %#v", stopped)
		}
		refused := fault.Of(sure(owner.Fetch(ctx, validator, full)).Branches[0].Refused)
		if refused == nil || !strings.HasSuffix(refused.Next, "run on a validator: aergo status") {
			t.Fatalf("the owner's fetch reports %#v", refused)
		}

		sure(bolt.Keep(bolt.askedBy(owner.key, sells(2))))
		time.Sleep(5 * time.Second)
		bolt.stock("", "tea|89")

		// The owner accepts the block, although no fetch can bring it.
		revoke(map[string]string{"main": late.Block.String()})
		tell(names...)
		sure(bolt.Call(ctx, owner.key, sells(1)))
		_, err := bolt.Call(ctx, keyOf("mallory"), sells(1))
		bolt.wants("AG0509", err)

		for _, name := range names {
			until(t, name+" has all blocks", func() bool { return machines[name].query("", "SELECT stock FROM shop.item") == "86\n" })
			machines[name].verify()
		}
		owner.fetch(validator)
		owner.verify()
		for _, call := range []repo.Result{early, late} {
			sure(owner.lightly(sure(bolt.ProveTransaction(ctx, keyOf("bolt"), call.Transaction.String())), owner.export()))
		}
	})
}

// Head statements and certificates are valid only on a listed branch.
func TestRevocationListsTheBranchOfItsProducers(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		owner, _, _ := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		for name, listed := range map[string]bool{"alice": true, "bolt": true, "mallory": false} {
			c, kept, err := change.Revocation(owner.Ledger(), dd.Identity{Name: name, Account: accountOf(name)}, change.Revoking{})
			if err != nil || c.Last[0].IsOpen() == listed || kept[0].MayStop != listed {
				t.Errorf("the revocation of %s has %+v and %+v: %v", name, c.Last, kept, err)
			}
		}
	})
}

func TestCallIsNotarizedWhileItsRevocationTravels(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		owner, c, machines := gather(t, repo.Options{}, fourCompanies...)
		bolt, directory := machines["bolt"], owner.serve()
		tellAll := func() {
			for _, m := range machines {
				m.fetch(owner.asks(directory, owner.key))
			}
		}
		revoke := func(last map[string]string) {
			if err := owner.submitChange(sure(owner.planRevocation(last))); err != nil {
				t.Fatal(err)
			}
			tellAll()
		}
		owner.grant(dd.Writer, "main", "mallory")
		tellAll()
		sure(bolt.Call(ctx, keyOf("mallory"), sells(1)))
		owner.fetch(owner.asks(bolt.serveAs(keyOf("bolt")), owner.key))
		time.Sleep(time.Second)

		// The network loses all Final ballots until each validator has the revocation.
		before := bolt.head("main").Head
		var notarized atomic.Pointer[simplex.ID]
		c.changeMessages(func(_ string, message []byte) []byte {
			var m said
			if err := wire.Unmarshal(message, &m); err != nil || m.Message == nil {
				return message
			}
			m.Message.Votes = slices.DeleteFunc(m.Message.Votes, func(v simplex.Signed) bool {
				if v.Kind == simplex.Final {
					notarized.Store(&v.Block)
				}
				return v.Kind == simplex.Final
			})
			return sure(wire.Marshal(m))
		})
		sure(bolt.Keep(bolt.askedBy(keyOf("mallory"), sells(10))))
		until(t, "the block is notarized", func() bool { return notarized.Load() != nil })
		revoke(nil)
		late := objectstore.Hash(*notarized.Load())
		if head := bolt.head("main").Head; head != before || late == before {
			t.Fatalf("block %s is not the notarized child of the head %s", late.Short(), head.Short())
		}
		c.changeMessages(nil)

		// The validators can neither drop the block nor build on it, until the owner accepts it.
		sure(bolt.Keep(bolt.askedBy(owner.key, sells(2))))
		time.Sleep(5 * time.Second)
		bolt.stock("", "tea|89")
		stopped := health.Of(bolt.Node(nil).CannotSign(accountOf("bolt")))
		if len(stopped) != 1 || !strings.HasSuffix(stopped[0].Next, "--last main="+late.String()) {
			t.Fatalf("the validator reports %#v", stopped)
		}
		revoke(map[string]string{"main": late.String()})
		wantsNextBlock(owner, machines, "86")
	})
}

// changeMessages sets council.says while the validators run.
func (c *council) changeMessages(says func(name string, message []byte) []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.says = says
}
