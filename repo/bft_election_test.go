package repo_test

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/peers/election"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

var founders = []string{"acme", "bolt", "cargo", "dock"}

// withOpenElections begins a ledger in which the founders validate main, and anybody with a stake of 100 coins can stand. The stranger echo has 1,000.
func withOpenElections(t *testing.T, o repo.Options) *story {
	s := priced(t, o)
	s.call("", "coin", "transfer", args{"to": holder("echo"), "amount": 1000 * aCoin})
	for _, name := range founders {
		s.grant(dd.Machine, "main", name)
	}
	price := s.priceChange("main", aCoin)
	price.Stake, price.MinStake = true, 100
	appoint := sure(change.Protection(s.Ledger(), "main", ledger.Protection{Council: accountsOf(founders...)}))
	for _, c := range []dd.Change{dd.OpenContract{Contract: "coin", Owner: price.Owner}, appoint, price} {
		if err := s.Change(ctx, s.key, c); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

func (s *story) listed() *dd.Protection {
	return sure(sure(s.Ledger().DD().Head()).Protection(s.branchID("main")))
}

func TestOnlyAQuorumNominates(t *testing.T) {
	t.Parallel()
	s := withOpenElections(t, fixed(6811))
	votes := func(name string, vote dd.Nominate, want string) {
		t.Helper()
		op, err := s.Propose(keyOf(name), vote)
		if err == nil {
			_, err = s.SubmitOperation(ctx, s.key, op)
		}
		if code(err) != want {
			t.Fatalf("%s votes: %v, want %q", name, err, want)
		}
	}
	descriptor, echo, _ := keys.Descriptor(keys.PublicLine(keyOf("echo"), ""))
	isListed := func(want bool) {
		t.Helper()
		member, peers := sure(sure(s.Ledger().DD().Head()).IsMember(echo)), sure(s.Ledger().Peers())
		if standbys := s.listed().Standbys; member != want || len(peers) > 0 != want || len(standbys) > 0 != want {
			t.Fatalf("member %v, peers %v, standbys %v", member, peers, standbys)
		}
	}
	vote := dd.Nominate{Since: s.listed().Since, Validators: s.listed().Council, Standbys: accountsOf("echo"), Descriptor: descriptor, Address: "https://echo.example:7070"}
	elsewhere, two, fewer := vote, vote, vote
	elsewhere.Address, two.Standbys, fewer.Validators = "https://other.example:7070", accountsOf("echo", "mallory"), vote.Validators[:2]
	votes("echo", vote, fault.PermissionDenied)
	votes("alice", vote, fault.PermissionDenied)
	votes("acme", two, fault.InvalidValue)
	votes("acme", fewer, fault.InvalidValue)
	votes("acme", vote, "")
	votes("acme", vote, fault.NoChange)
	votes("bolt", vote, "")
	votes("cargo", elsewhere, "")
	isListed(false)
	votes("cargo", vote, "")
	isListed(true)
	votes("dock", vote, fault.StaleBranch)
	directory, now := sure(s.Ledger().DD().Head()), s.Ledger().Now().UnixMilli()
	closed := sure(directory.With(sure(s.Propose(s.key, s.priceChange("main", aCoin))), now))
	if refusal := sure(ledger.MayRestrict(closed)(closed.Owner())); !strings.Contains(refusal, string(echo)) {
		t.Errorf("read rules while a former candidate reads everything: %q", refusal)
	}

	vote = dd.Nominate{Since: s.listed().Since, Validators: vote.Validators}
	votes("echo", vote, fault.PermissionDenied)
	for _, name := range founders[1:] {
		votes(name, vote, "")
	}
	isListed(false)
	s.setPrice("main", aCoin)
	votes("acme", dd.Nominate{Since: s.listed().Since, Validators: vote.Validators}, fault.PermissionDenied)
	s.verify()
}

func TestAStrangerIsElected(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		var hours atomic.Int64
		s := withOpenElections(t, repo.Options{Now: func() time.Time { return time.Now().Add(time.Duration(hours.Load()) * time.Hour) }})
		c := &council{T: t, on: map[objectstore.Account]*story{}, stops: map[string]func(){}}
		owner, echo := s.serve(), keys.Account(keyOf("echo"))
		voting, stop := context.WithCancel(ctx)
		var voters sync.WaitGroup
		defer voters.Wait()
		defer stop()
		join := func(name string) *story {
			m, _ := s.clone(keyOf(name), s.asks(owner, keyOf(name)), full)
			m.follows(keyOf(name), owner)
			c.sit(name, m)
			t.Cleanup(c.stops[name])
			voters.Go(func() {
				election.Run(voting, m.Node(keyOf(name)), keyOf(name), func(err error) { t.Errorf("%s: %v", name, err) })
			})
			return m
		}
		var at *story
		for _, name := range founders {
			at = join(name)
		}
		calls := func(call repo.Call, warning string) {
			t.Helper()
			sure(at.Call(ctx, keyOf("echo"), call))
			if got := election.Warning(ctx, at.Repository, echo, call); !strings.Contains(got, warning) || warning == "" && got != "" {
				t.Fatalf("%s warns %q, want %q", call.Action, got, warning)
			}
		}
		stands := func(key string) repo.Call {
			return coinCall("stand", args{"public_key": keys.PublicLine(keyOf(key), ""), "address": "https://echo.example:7070"})
		}
		stakes := coinCall("stake", args{"producer": string(echo), "coins": 50})
		calls(stakes, "until its server has called coin.stand")
		calls(stands("mallory"), "a stake of 100 coins")
		calls(stakes, "not the public key of its account")
		if time.Sleep(10 * time.Second); len(s.listed().Standbys) > 0 {
			t.Fatal("a candidate with a wrong key is listed")
		}
		calls(stands("echo"), "")
		until(t, "echo is a standby", func() bool { return slices.Contains(s.listed().Standbys, echo) })

		at = join("echo")
		sell := func() (producers []objectstore.Account) {
			for range 8 {
				sale := sure(at.Call(ctx, keyOf("bob"), sells(1)))
				producers = append(producers, sure(at.Ledger().History().Read(sale.Block)).Producer)
			}
			return producers
		}
		sell()
		hours.Add(1)
		sell()
		until(t, "the directory lists echo as a validator", func() bool { return slices.Contains(at.listed().Council, echo) })
		if !slices.Contains(sell(), echo) {
			t.Error("echo makes no block")
		}
		at.verify()
	})
}
