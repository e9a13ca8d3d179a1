package repo_test

import (
	"context"
	"encoding/json"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/lightclient"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/internal/server/peers/election"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/internal/tool/bridge"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// bridged is an open chain, the home of a coin, and a guest ledger of engine 2 with one producer. Each has a link to the other.
type bridged struct {
	*council
	owner       *story // makes the directory of the home
	machines    map[string]*story
	home, guest bridge.Side // home is the validator acme, which keeps its seat
	shop        *story      // the guest
	hours       atomic.Int64
}

// bridgeValidators are the founders, a standby that an admin has named, and a stranger who may stand.
var bridgeValidators = append(slices.Clone(founders), "fox", "echo")

func newBridged(t *testing.T) *bridged {
	w := &bridged{council: &council{T: t, on: map[objectstore.Account]*story{}, stops: map[string]func(){}}, machines: map[string]*story{}}
	o := repo.Options{Now: func() time.Time { return time.Now().Add(time.Duration(w.hours.Load()) * time.Hour) }}
	w.owner, w.shop = withOpenElections(t, o), beginOn(t, 2, o)
	w.owner.grant(dd.Machine, "main", "fox")
	at := w.owner.serve()
	voting, stop := context.WithCancel(ctx)
	var voters sync.WaitGroup
	if err := w.owner.Change(ctx, w.owner.key, dd.SetVisibility{Public: true}); err != nil {
		t.Fatal(err)
	}
	for _, name := range bridgeValidators {
		m, _ := w.owner.clone(keyOf(name), w.owner.asks(at, keyOf(name)), full)
		m.follows(keyOf(name), at)
		w.machines[name] = m
		w.sit(name, m)
		voters.Go(func() { election.Run(voting, m.Node(keyOf(name)), keyOf(name), func(err error) { t.Log(name, err) }) })
	}
	t.Cleanup(func() { stop(); voters.Wait() })
	w.home = bridge.Side{Repository: w.machines["acme"].Repository, Key: w.owner.key, Branch: "main"}
	w.guest = bridge.Side{Repository: w.shop.Repository, Key: w.shop.key, Branch: "main"}
	w.must(w.home, coinCall("stake", args{"producer": holder("acme"), "coins": 100_000}))
	w.shop.deployTemplate("coin")
	w.shop.call("", "coin", "guest_of", args{"home": w.home.Ledger().ID().String()})
	w.link(w.guest, w.home)
	w.link(w.home, w.guest)
	return w
}

func (w *bridged) must(on bridge.Side, calls ...repo.Call) {
	w.Helper()
	if err := on.All(ctx, calls...); err != nil {
		w.Fatal(err)
	}
}

func (w *bridged) link(on, to bridge.Side) {
	p := sure(to.Offers(ctx, []string{"coin"}))[0].WithoutStandbys()
	w.must(on, repo.Call{Contract: "aergo_link", Action: "add", Args: sure(p.Link("other", 1, sure(p.InForce.Pins(p.Version))))})
}

func (w *bridged) upgradeGuest() {
	if err := w.shop.Change(ctx, w.shop.key, dd.SetEngine{Engine: 3}); err != nil {
		w.Fatal(err)
	}
}

func (w *bridged) blocks(n int) {
	w.Helper()
	for range n {
		w.must(w.home, repo.Call{Contract: "aergo_link", Action: "wake"})
	}
}

// appoint lets the admin name other validators, and waits until they have made a block.
func (w *bridged) appoint(council, standbys []string) {
	p := sure(change.Protection(w.owner.Ledger(), "main", ledger.Protection{Council: accountsOf(council...), Standbys: accountsOf(standbys...)}))
	if err := w.owner.Change(ctx, w.owner.key, p); err != nil {
		w.Fatal(err)
	}
	time.Sleep(time.Second)
	w.blocks(2)
}

// members returns the sorted accounts of the validators of the home's next block.
func (w *bridged) members() string {
	l, main := w.home.Ledger(), w.owner.branchID("main")
	set, _, err := validatorset.Next(l, main, sure(l.History().ReadHead(l.Store(), main)))
	if err != nil {
		w.Fatal(err)
	}
	var list []string
	for _, a := range slices.Sorted(slices.Values(set.Members)) {
		list = append(list, string(a))
	}
	return strings.Join(list, ",")
}

func (w *bridged) newest() proof.Parts { return sure(w.home.Prove(ctx, "coin", "sent", []any{""})) }

// trusted returns the row of the guest's link.
func (w *bridged) trusted() string { return w.shop.query("", "SELECT * FROM aergo_link.link") }

// secondBlockOf returns a block with another state, and the ballots that some validators of an appointment sign for it.
func secondBlockOf(b branch.Block, number uint64, since int64, by ...string) (branch.Block, lightclient.Head) {
	b.Header.State, b.Header.Number, b.Header.Generation = objectstore.Hash{1}, branch.Number(number), number
	b = sure(branch.NewBlock(b.Header))
	head := lightclient.Head{Headers: [][]byte{sure(b.Encode())}, Epoch: b.Epoch, Round: b.Round}
	for _, name := range by {
		s := sure(sign.Sign(keyOf(name), sign.PurposeVote, b.Ledger, dd.BallotID(b.Branch, byte(simplex.Final), uint64(since), b.Epoch, b.Round, b.ID)))
		head.Seals = append(head.Seals, sure(sign.Seal{Signatures: []sign.Signature{s}}.Bytes()))
	}
	return b, head
}

func headCall(b branch.Block, proof any) repo.Call {
	return repo.Call{Contract: "aergo_link", Action: "head", Args: lightclient.Arguments(b, sure(wire.Marshal(proof)))}
}

func TestALinkFollowsOnlyWhatItsQuorumHasSigned(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		w := newBridged(t)
		refuses := func(why string, call repo.Call) {
			t.Helper()
			before := w.trusted()
			if err := w.guest.All(ctx, call); !fault.Is(err, fault.LinkBlockNotPublished) || !strings.Contains(err.Error(), why) || w.trusted() != before {
				t.Fatalf("want the refusal %q, got %v, and the link\n%s", why, err, w.trusted())
			}
		}
		epoch := func() int64 {
			return sure(strconv.ParseInt(strings.TrimSpace(w.shop.query("", "SELECT epoch FROM aergo_link.link")), 10, 64))
		}
		w.must(w.home, coinCall("send", args{"ledger": w.shop.Ledger().ID().String(), "to": holder("bob"), "amount": 5, "reference": "early"}))
		early := sure(w.home.Prove(ctx, "coin", "sent", []any{holder("alice") + ":early"}))
		w.must(w.guest, sure(w.guest.HeadCall(ctx, early))...)
		first := lightclient.Terms{Ledger: early.Ledger, Branch: early.BranchID, Signers: strings.Split(w.members(), ","), Quorum: 3, Epoch: epoch()}

		w.appoint([]string{"acme", "fox"}, nil)
		w.appoint(founders, nil) // so the link trusts the signers of the first handover again
		stored := sure(validatorset.Handovers(w.home.Ledger(), early.BranchID, early.Number, 9))
		genuine, block, err := lightclient.DecodeHandover(stored[0])
		if err != nil || len(stored) != 2 {
			t.Fatalf("%d handovers: %v", len(stored), err)
		}
		writeHandoverVector(t, first, stored)
		refuses("it cannot be read", headCall(block, genuine)) // the verdict of release 1.2
		if _, err := w.guest.HandoverCalls(ctx, w.home, w.newest()); !strings.Contains(fault.Of(err).Next, "aergo dd engine 3") {
			t.Fatalf("engine 2 names no way out: %v", err)
		}

		w.upgradeGuest()
		second, secondBlock, err := lightclient.DecodeHandover(stored[1])
		if err != nil {
			t.Fatal(err)
		}
		minority, otherDirectory, otherParent := genuine, genuine, genuine
		minority.Head.Seals, otherDirectory.Directory, otherParent.Parent = genuine.Head.Seals[:2], second.Directory, second.Parent
		refuses("too few", headCall(block, minority))
		refuses("lacks the directory", headCall(block, otherDirectory))
		refuses("lacks the parent", headCall(block, otherParent))
		refuses("another block", headCall(secondBlock, genuine))
		refuses("too few", headCall(secondBlock, second)) // out of order

		w.must(w.guest, headCall(block, genuine))
		refuses("too few", headCall(block, genuine))
		for _, since := range []int64{first.Epoch, epoch()} {
			later, head := secondBlockOf(block, 1000, since, "bolt", "cargo", "dock")
			refuses("too few", headCall(later, head))
		}
		between := epoch()
		w.must(w.guest, repo.Call{Contract: "coin", Action: "receive", Args: args{"sent": early.Argument}}) // under a head of the former validators

		w.must(w.guest, headCall(secondBlock, second))
		refuses("too few", headCall(block, genuine))
		stale, head := secondBlockOf(block, uint64(block.Number), epoch(), "bolt", "cargo", "dock")
		refuses("older than the link", headCall(stale, lightclient.Handover{Head: head, Parent: genuine.Parent, Directory: genuine.Directory}))
		if err := w.guest.Follow(ctx, w.home, w.newest()); err != nil || epoch() == between {
			t.Fatalf("the link has not followed: %v", err)
		}

		// A handover in a second block with a recorded number freezes the link, and hands nothing over.
		twin, head := secondBlockOf(block, w.newest().Number, epoch(), "bolt", "cargo", "dock")
		w.must(w.guest, headCall(twin, lightclient.Handover{Head: head, Parent: genuine.Parent, Directory: genuine.Directory}))
		if link := w.trusted(); !strings.Contains(link, "two blocks") || !strings.Contains(link, w.members()) {
			t.Fatalf("after an equivocation the link is\n%s", link)
		}
		w.shop.verify()
	})
}

func TestALinkFollowsNewValidatorsButNoSingleProducer(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		w := newBridged(t)
		protect := func(p ledger.Protection) {
			t.Helper()
			if err := w.owner.Change(ctx, w.owner.key, sure(change.Protection(w.owner.Ledger(), "main", p))); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
			w.blocks(1) // the last block of the former validators
			time.Sleep(time.Second)
		}
		for _, name := range []string{"fox", "echo"} { // no validator that they know stays to send them the last block
			w.machines[name].follows(keyOf(name), w.machines["acme"].serveAs(nil))
		}
		w.owner.follows(w.owner.key, w.machines["fox"].serveAs(nil))
		w.owner.setPrice("main", 0)
		w.owner.grant(dd.Machine, "main", "echo")
		protect(ledger.Protection{Council: accountsOf("fox", "echo")})
		w.home.Repository = w.machines["fox"].Repository
		w.blocks(1)

		// Who has the role caller may bring the handover from engine 3 on, and may call nothing else of the link.
		w.shop.grant(dd.Caller, "main", "carol")
		handovers := sure(w.owner.asks(w.machines["fox"].serveAs(nil), nil).Handovers(ctx, w.owner.branchID("main"), w.newest().Number-1))
		handover, block, err := lightclient.DecodeHandover(handovers[0])
		if err != nil {
			t.Fatal(err)
		}
		calls := func(call repo.Call, want string) {
			t.Helper()
			if receipt, got := w.shop.as("carol", call); got != want {
				t.Fatalf("%s: got %q, want %q", call.Action, got, want)
			} else if want == "" {
				t.Logf("a handover of %d bytes costs %d gas", len(handovers[0]), receipt.Gas)
			}
		}
		calls(headCall(block, handover), fault.Restricted)
		w.upgradeGuest()
		calls(repo.Call{Contract: "aergo_link", Action: "wake"}, fault.Restricted)
		calls(repo.Call{Contract: "aergo_link", Action: "freeze", Args: args{"name": "other"}}, fault.Restricted)
		calls(headCall(block, handover), "")
		w.must(w.guest, sure(w.guest.HeadCall(ctx, w.newest()))...)

		protect(ledger.Protection{Producer: accountsOf("alice")[0]})
		w.home.Repository = w.owner.Repository
		w.blocks(1)
		err = w.guest.Follow(ctx, w.home, w.newest())
		if !fault.Is(err, fault.LinkBlockNotPublished) || !strings.Contains(err.Error(), "single producer") || !strings.Contains(fault.Of(err).Next, "aergo link add other") {
			t.Fatalf("after a single producer has taken over: %v", err)
		}
	})
}

// writeHandoverVector writes the file that package lightclient checks. The validators' rounds differ in each run, so it is written only
// if it is missing.
func writeHandoverVector(t *testing.T, first lightclient.Terms, handovers [][]byte) {
	const file = "../testdata/vectors/handover.json"
	if _, err := os.Stat(file); err == nil {
		return
	}
	terms := []lightclient.Terms{first}
	for i, data := range handovers {
		_, next, err := terms[i].Follow(data)
		if err != nil {
			t.Fatal(err)
		}
		terms = append(terms, next)
	}
	about := "docs/formats/link.md: each handover, in base64, leads a link from the terms with its index to the next ones."
	data := sure(json.MarshalIndent(args{"about": about, "terms": terms, "handovers": handovers}, "", "  "))
	if err := os.WriteFile(file, append(data, '\n'), 0o644); err != nil {
		t.Fatal(err)
	}
}

// coins returns what accounts hold in both ledgers, and what is on its way.
func (w *bridged) coins() (held, moving int64) {
	stories := []*story{w.machines["acme"], w.shop}
	for i, s := range stories {
		held += sure(strconv.ParseInt(strings.TrimSpace(s.query("", "SELECT ifnull(sum(amount), 0) FROM coin.balances WHERE holder NOT LIKE '/ledger/%'")), 10, 64))
		received := strings.Fields(stories[1-i].query("", "SELECT id FROM coin.received"))
		for _, t := range sure(bridge.Side{Repository: s.Repository}.Transfers(ctx, "coin", "state = ?", bridge.Sent)) {
			if !slices.Contains(received, t.ID) {
				moving += t.Amount
			}
		}
	}
	return held, moving
}

func TestTheSumOfCoinsStaysThroughElections(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		random, w := rand.New(rand.NewPCG(seed.New(t), 113)), newBridged(t)
		w.upgradeGuest()
		w.appoint(founders, []string{"fox"})
		supply, _ := w.coins()
		others, stake := slices.Clone(bridgeValidators[1:5]), 100
		var seen []repo.Call // heads and handovers that anybody could bring again
		send := func(from, to bridge.Side, amount int64) {
			err := from.All(ctx, coinCall("send", args{"ledger": to.Ledger().ID().String(), "to": holder("alice"), "amount": amount}))
			if err != nil && !fault.Is(err, fault.RequireFailed) { // the guest may have no coins
				t.Fatal(err)
			}
		}
		relay := func() {
			for _, moved := range append(sure(bridge.Relay(ctx, w.home, w.guest, "coin")), sure(bridge.Relay(ctx, w.guest, w.home, "coin"))...) {
				if moved.State == bridge.Sent {
					t.Fatalf("%+v is not settled", moved)
				}
			}
		}
		nextHour := func() {
			w.hours.Add(1)
			w.blocks(2)
		}
		steps := map[string]func(){
			"send":      func() { send(w.home, w.guest, 1000+random.Int64N(1000)) },
			"send back": func() { send(w.guest, w.home, 1+random.Int64N(500)) },
			"relay":     relay,
			"killed relay": func() {
				p := w.newest()
				calls := sure(w.guest.HandoverCalls(ctx, w.home, p))
				seen = append(append(seen, calls...), repo.Call{Contract: "aergo_link", Action: "head", Args: p.Head})
				w.must(w.guest, calls[:random.IntN(len(calls)+1)]...)
			},
			"old proofs": func() {
				for _, i := range random.Perm(len(seen)) {
					if err := w.guest.All(ctx, seen[i]); err != nil && !fault.Is(err, fault.LinkBlockNotPublished) {
						t.Fatal(err)
					}
				}
			},
			"election": func() {
				stake *= 2
				waiting := slices.IndexFunc(others, func(name string) bool { return !strings.Contains(w.members(), holder(name)) })
				w.must(w.home, coinCall("stake", args{"producer": holder(others[waiting]), "coins": stake}))
				w.blocks(8)
				nextHour()
			},
			"candidate": func() {
				if !slices.Contains(others, "echo") {
					others = append(others, "echo")
					stands := coinCall("stand", args{"public_key": keys.PublicLine(keyOf("echo"), ""), "address": "https://echo.example:7070"})
					sure(w.home.Call(ctx, keyOf("echo"), stands))
					w.must(w.home, coinCall("stake", args{"producer": holder("echo"), "coins": 100}))
					until(t, "echo is a standby", func() bool { return slices.Contains(w.owner.listed().Standbys, accountsOf("echo")[0]) })
				}
			},
			"new list": func() {
				random.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
				w.appoint(append([]string{"acme"}, others[:3]...), others[3:])
			},
			"killed validator": func() {
				name := others[slices.IndexFunc(others, func(name string) bool { return strings.Contains(w.members(), holder(name)) })]
				w.stops[name]()
				w.blocks(12)
				nextHour() // a standby replaces it
				w.sit(name, w.machines[name])
			},
		}
		names := slices.Sorted(maps.Keys(steps))
		plan := slices.Concat(names, names, []string{"send", "send", "send back", "relay", "killed relay"})
		random.Shuffle(len(plan), func(i, j int) { plan[i], plan[j] = plan[j], plan[i] })
		changed := map[string]int{}
		for i, name := range plan {
			before := w.members()
			steps[name]()
			if w.members() != before {
				changed[name]++
			}
			time.Sleep(5 * time.Second) // for the validators' votes on the lists
			if held, moving := w.coins(); held+moving != supply {
				t.Fatalf("%d coins have become %d and %d on their way, after %v", supply, held, moving, plan[:i+1])
			}
		}

		w.blocks(1)
		relay()
		sure(w.guest.CatchUp(ctx, w.home, "coin"))
		if held, _ := w.coins(); held != supply || !strings.Contains(w.trusted(), "|1|"+w.members()+"|") || len(changed) < 2 {
			t.Fatalf("%d of %d coins are held, the validators %s have changed by %v, and the link is\n%s", held, supply, w.members(), changed, w.trusted())
		}
		t.Logf("other validators by %v; transfers:\n%s", changed, w.machines["acme"].query("", "SELECT state, count(*) FROM coin.transfers GROUP BY 1"))
		w.shop.verify()
		w.machines["acme"].verify()
	})
}
