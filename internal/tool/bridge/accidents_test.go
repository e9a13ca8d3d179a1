package bridge_test

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/lightclient"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/internal/tool/bridge"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/ledger/proof"
	cells "github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A story begins when the home has sent 50 to its guest. sent proves that.
type story func(home, guest *company, id string, sent proof.Parts)

// tell plays stories. After each, both ledgers together hold no more than the supply, and pass a full verification.
func tell(t *testing.T, stories map[string]story) {
	for name, play := range stories {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			home, guest := pair(t, coin)
			supply := home.held()
			id := home.send("main", guest, 50)
			play(home, guest, id, home.prove("main", "sent", id))
			if made := home.held() + guest.held() - supply; made > 0 {
				t.Errorf("%d coins are made", made)
			}
			home.verify()
			guest.verify()
		})
	}
}

func with(a args, name string, v any) args {
	a = maps.Clone(a)
	a[name] = v
	return a
}

// changed returns a proof whose head is changed.
func changed(p proof.Parts, edit func(*lightclient.Head)) args {
	var h lightclient.Head
	sure(0, wire.Unmarshal(p.Head["proof"].([]byte), &h))
	edit(&h)
	return with(p.Head, "proof", sure(wire.Marshal(h)))
}

const wrapper = `DIALECT 1;
USE coin AS c;
CREATE ACTION once(:proof BLOB) PUBLIC AS BEGIN CALL c.receive(:proof); END;
CREATE ACTION twice(:proof BLOB) PUBLIC AS BEGIN CALL c.receive(:proof); CALL c.receive(:proof); END;`

// TestAccidentsOfOtherBridges tries the kinds of attack that public reports on bridges describe.
func TestAccidentsOfOtherBridges(t *testing.T) {
	tier.Slow(t)
	tell(t, map[string]story{
		"double claim, with another proof of the same row (Polygon Plasma, 2021)": func(home, guest *company, id string, sent proof.Parts) {
			guest.ok(guest.claim("main", "receive", sent))
			guest.refuses("AG0412", "received", guest.claim("main", "receive", sent))
			home.must("main", "aergo_link.wake", nil)
			guest.refuses("AG0412", "received", guest.claim("main", "receive", home.prove("main", "sent", id)))
		},
		"refund after delivery (IBC timeouts, Dragonberry, 2022)": func(home, guest *company, id string, sent proof.Parts) {
			before := guest.prove("main", "received", home.id, id)
			guest.ok(guest.claim("main", "receive", sent))
			guest.pass(2 * time.Hour)
			guest.must("main", "aergo_link.wake", nil)
			home.refuses("AG0410", "too early", home.claim("main", "refund", before))
			after := guest.prove("main", "received", home.id, id)
			home.refuses("AG0474", "the row exists", home.claim("main", "refund", after))
			// Every table lacks a key of another type or length, and the neighbours of another key prove nothing.
			for _, pk := range [][]any{{home.id, []byte(id)}, {home.id, id, ""}, {home.id}} {
				after.Argument = sure(proof.Argument(guest.Ledger(), after.Block, "coin", "received", pk))
				home.refuses("AG0474", "does not fit the columns", home.claim("main", "refund", after))
			}
			row := sure(lightclient.DecodeRow(sure(proof.Argument(guest.Ledger(), after.Block, "coin", "received", []any{home.id, id + "x"}))))
			row.Key = sure(wire.AppendKey(nil, "coin", "received", home.id, id))
			home.refuses("AG0474", "path", home.try("main", "coin.refund", args{"absent": sure(wire.Marshal(row))}))
		},
		"delivery after refund": func(home, guest *company, id string, sent proof.Parts) {
			guest.pass(time.Hour + time.Millisecond)
			guest.must("main", "aergo_link.wake", nil)
			home.ok(home.claim("main", "refund", guest.prove("main", "received", home.id, id)))
			guest.pass(-time.Minute) // the time of a block never goes back
			guest.refuses("AG0410", "too late", guest.claim("main", "receive", sent))
		},
		"a root that nobody has confirmed (Nomad, 2022)": func(home, guest *company, id string, sent proof.Parts) {
			forged := home.forge(keyOf("mallory"), guest, "x", int64(50), sent.Number)
			guest.refuses("AG0473", "has not been relayed", guest.try("main", "coin.receive", args{"sent": forged.Argument}))
			guest.refuses("AG0472", "another block", guest.try("main", "aergo_link.head", with(sent.Head, "state", forged.Head["state"])))
			guest.refuses("AG0472", "another block", guest.try("main", "aergo_link.head", with(sent.Head, "time", int64(1)<<50)))
			guest.ok(guest.Bring(ctx, sent))
			guest.refuses("AG0474", "path", guest.try("main", "coin.receive", args{"sent": forged.Argument}))
		},
		"a forged path under a true root (BNB Token Hub, 2022)": func(home, guest *company, id string, sent proof.Parts) {
			row := sure(lightclient.DecodeRow(sent.Argument))
			row.Row.Value = bytes.Replace(row.Row.Value, []byte{0x18, 50}, []byte{0x18, 250}, 1)
			sent.Argument = sure(wire.Marshal(row))
			guest.refuses("AG0474", "path", guest.claim("main", "receive", sent))
		},
		"signatures that nobody has checked (Wormhole, 2022)": func(home, guest *company, id string, sent proof.Parts) {
			forged := home.forge(keyOf("mallory"), guest, "x", int64(50), 99)
			guest.refuses("AG0472", "too few", guest.claim("main", "receive", forged))
			var real lightclient.Head
			changed(sent, func(h *lightclient.Head) { real = *h })
			guest.refuses("AG0472", "too few", guest.try("main", "aergo_link.head", changed(forged, func(h *lightclient.Head) { h.Seals = nil })))
			guest.refuses("AG0472", "too few", guest.try("main", "aergo_link.head", changed(forged, func(h *lightclient.Head) { h.Seals = real.Seals })))
			guest.refuses("AG0472", "another block", guest.try("main", "aergo_link.head", changed(forged, func(h *lightclient.Head) { h.Statement, h.Seals = real.Statement, real.Seals })))
			guest.refuses("AG0472", "not on the line", guest.try("main", "aergo_link.head", changed(forged, func(h *lightclient.Head) {
				h.Headers, h.Statement, h.Seals = append(real.Headers, h.Headers...), real.Statement, real.Seals
			})))
		},
		"replay on another ledger (Omni bridge on Ethereum PoW, 2022)": func(home, guest *company, id string, sent proof.Parts) {
			mall := newCompany(home.T, "mall", home.now, coin)
			mall.must("main", "coin.guest_of", args{"home": home.id})
			mall.refuses("AG0470", home.id, mall.claim("main", "receive", sent))
			mall.must("main", "aergo_link.add", with(mall.terms(home, nil), "since", 0))
			mall.refuses("AG0410", "sent to another ledger", mall.claim("main", "receive", sent))
			// Nor does the absence in a third ledger give the coins back.
			mall.pass(2 * time.Hour)
			mall.must("main", "aergo_link.wake", nil)
			home.link(mall, nil)
			home.refuses("AG0410", "no such coins", home.claim("main", "refund", mall.prove("main", "received", home.id, id)))
		},
		"a message that replaces the signers (Poly Network, 2021)": func(home, guest *company, id string, sent proof.Parts) {
			mallory := keyOf("mallory")
			guest.ok(guest.Change(ctx, guest.Key, dd.Grant{Role: dd.Writer, Pattern: "*", Account: keys.Account(mallory)}))
			st := sure(guest.Ask(ctx, mallory, repo.Call{Contract: "aergo_link", Action: "add", Args: with(guest.terms(home, nil), "signers", string(keys.Account(mallory)))}, ""))
			if got := sure(guest.Repository.Run(ctx, guest.Key, st.Request))[0].Receipt; got.Code != "AG0402" {
				guest.Errorf("mallory's link: %+v", got)
			}
			_, err := sqlcontract.Compile("proxy", "DIALECT 1; USE aergo_link AS l;")
			guest.refuses("AG0304", "system contract", err)
			guest.refuses("AG0402", "private", guest.try("main", "aergo_link.stop", args{"ledger": home.id, "why": "so"}))
		},
		"stolen keys of the signers (Ronin and Harmony, 2022)": func(home, guest *company, id string, sent proof.Parts) {
			limit := int64(50)
			guest.link(home, &limit)
			guest.refuses("AG0476", "bank.coin.sent", guest.claim("main", "receive", home.forge(home.Key, guest, "a", int64(51), 100)))
			guest.refuses("AG0476", "bank.coin.sent", guest.claim("main", "receive", home.forge(home.Key, guest, "b", int64(-1), 101)))
			guest.refuses("AG0474", "does not fit", guest.claim("main", "receive", home.forge(home.Key, guest, "c", "51", 102)))
			guest.ok(guest.claim("main", "receive", home.forge(home.Key, guest, "d", int64(30), 103)))
			guest.refuses("AG0476", "bank.coin.sent", guest.claim("main", "receive", home.forge(home.Key, guest, "e", int64(21), 104)))
			guest.pass(24 * time.Hour)
			guest.ok(guest.claim("main", "receive", home.forge(home.Key, guest, "f", int64(20), 105)))
			// Anybody who has the true block with a number of the thief freezes the link.
			guest.ok(guest.Bring(ctx, home.forge(home.Key, guest, "g", int64(1), sent.Number)))
			guest.refuses("AG0471", "two blocks with the number", guest.claim("main", "receive", sent))
			guest.refuses("AG0471", "frozen", guest.claim("main", "receive", home.forge(home.Key, guest, "h", int64(1), 106)))
			// The thief's blocks do not outlast the term.
			stale := home.forge(home.Key, guest, "d", int64(30), 103)
			guest.link(home, nil)
			guest.refuses("AG0473", "103", guest.try("main", "coin.receive", args{"sent": stale.Argument}))
		},
		"a new version of the contract, and then the old source again (ALEX, 2024)": func(home, guest *company, id string, sent proof.Parts) {
			home.cheat("main", coin, "x", guest, 1000)
			guest.refuses("AG0475", "bank.coin", guest.claim("main", "receive", home.prove("main", "sent", "x")))
			mixed := sure(lightclient.DecodeRow(home.prove("main", "sent", "x").Argument))
			mixed.Contract = sure(lightclient.DecodeRow(sent.Argument)).Contract
			guest.refuses("AG0474", "path", guest.try("main", "coin.receive", args{"sent": sure(wire.Marshal(mixed))}))
			guest.ok(guest.claim("main", "receive", sent)) // what the pinned version has sent still counts
		},
		"re-entry (the DAO, 2016; IBC timeouts, 2024)": func(home, guest *company, id string, sent proof.Parts) {
			guest.deploy("main", "wrapper", wrapper)
			guest.ok(guest.Bring(ctx, sent))
			guest.refuses("AG0412", "received", guest.try("main", "wrapper.twice", args{"proof": sent.Argument}))
			guest.deploy("main", "coin", strings.Replace(coin, "DIALECT 2;", "DIALECT 2; USE wrapper AS w;", 1)+
				"CREATE ACTION tell(:proof BLOB) PUBLIC AS BEGIN CALL w.once(:proof); END;")
			guest.refuses("AG0404", "coin", guest.try("main", "coin.tell", args{"proof": sent.Argument}))
		},
		"a deposit of something else (Qubit and Meter, 2022)": func(home, guest *company, id string, sent proof.Parts) {
			home.deploy("main", "fake", coin)
			res := sure(home.Call(ctx, home.Key, repo.Call{Contract: "fake", Action: "send", Args: args{"ledger": guest.id, "to": guest.owner, "amount": 1000}}))
			guest.link(home, nil)
			guest.refuses("AG0474", "another table", guest.claim("main", "receive", sure(home.Prove(ctx, "fake", "sent", res.Receipt.Rows[0]))))
			guest.refuses("AG0474", "does not exist", guest.claim("main", "receive", home.prove("main", "sent", "never")))
		},
	})
}

// TestWaysAroundAProof tries what only this kind of ledger offers: branches, merges, reverts, undo, typed statements, erasure.
func TestWaysAroundAProof(t *testing.T) {
	tier.Slow(t)
	tell(t, map[string]story{
		"the owner takes a sent row back": func(home, guest *company, id string, sent proof.Parts) {
			_, err := home.Undo(ctx, home.Key, "main", 1, "")
			home.refuses("AG0725", "published", err)
			_, err = home.Revert(ctx, home.Key, "main", repo.RevertOptions{})
			home.refuses("AG0501", "OWNER MAY NOT (WRITE)", err)
			_, err = home.Deploy(ctx, home.Key, "main", "coin", coin+"MIGRATION FROM 1 AS BEGIN DELETE FROM sent; END;")
			home.refuses("AG0440", "AG0302", err)
			_, err = home.Deploy(ctx, home.Key, "main", "coin", coin+"MIGRATION FROM 1 AS BEGIN INSERT INTO settled VALUES ('a', 'b'); END;")
			home.refuses("AG0441", "", err)
			_, err = home.Deploy(ctx, home.Key, "main", "coin", strings.ReplaceAll(coin, ") APPEND ONLY;", ");"))
			home.refuses("AG0441", "", err)
			home.refuses("AG0402", "SQL", home.try("main", "coin.DELETE FROM sent;", nil))
		},
		"a row of another branch": func(home, guest *company, id string, sent proof.Parts) {
			other := home.send(home.branch("eu"), guest, 70)
			p := home.prove("eu", "sent", other)
			guest.refuses("AG0472", "another branch", guest.claim("main", "receive", p))
			_, err := p.Link("eu", 1, nil)
			guest.refuses("AG0102", "rebase", err)
			terms := with(guest.terms(home, nil), "branch", p.BranchID.String())
			guest.refuses("AG0410", "another branch", guest.try("main", "aergo_link.add", terms))
			guest.refuses("AG0410", "already", guest.try("main", "aergo_link.add", with(terms, "name", "eu")))
			guest.refuses("AG0403", "ledger", guest.try("main", "aergo_link.add", with(with(terms, "name", "eu"), "ledger", strings.ToUpper(home.id))))
		},
		"a claim on a branch is merged after the refund": func(home, guest *company, id string, sent proof.Parts) {
			guest.ok(guest.claim(guest.branch("eu"), "receive", sent))
			guest.pass(2 * time.Hour)
			if t := sure(bridge.Relay(ctx, home.Side, guest.Side, "coin")); t[0].State != bridge.CameBack {
				home.Fatal(t)
			}
			_, err := guest.Merge(ctx, guest.Key, "eu", repo.MergeOptions{Consistent: true})
			guest.refuses("AG0713", "only on their own branch", err)
			_, _ = guest.CherryPick(ctx, guest.Key, guest.head("eu").String(), repo.PickOptions{})
			_, err = guest.Merge(ctx, guest.Key, "eu", repo.MergeOptions{})
			guest.ok(err)
		},
		"a claim on a branch is merged in time": func(home, guest *company, id string, sent proof.Parts) {
			guest.ok(guest.claim(guest.branch("eu"), "receive", sent))
			guest.ok(guest.claim(guest.branch("us"), "receive", sent))
			sure(guest.Merge(ctx, guest.Key, "eu", repo.MergeOptions{NoFF: true, Strict: true}))
			if res := sure(guest.Merge(ctx, guest.Key, "us", repo.MergeOptions{})); res.Excluded != 1 || guest.held() != 50 {
				guest.Errorf("%d excluded, %d held", res.Excluded, guest.held())
			}
		},
		"a merge by cell brings the rows of a version that it excludes": func(home, guest *company, id string, sent proof.Parts) {
			home.cheat(home.branch("eu"), coin, "x", guest, 1000)
			home.pass(sqlcontract.DefaultLife + time.Hour) // the deploys expire
			_, err := home.Merge(ctx, home.Key, "eu", repo.MergeOptions{Consistent: true, NoFF: true})
			home.refuses("AG0713", "only the current version", err)
		},
		"a choice in a merge keeps the sent row and drops the payment": func(home, guest *company, id string, sent proof.Parts) {
			home.send(home.branch("eu"), guest, 1)
			sure(home.CherryPick(ctx, home.Key, home.head("eu").String(), repo.PickOptions{})) // the holdings now need a choice
			home.send("main", guest, 1000)
			_, err := home.Merge(ctx, home.Key, "eu", repo.MergeOptions{Consistent: true})
			if err == nil {
				sure(home.Settle(ctx, home.Key, "main", request.Choice{Take: cells.Theirs, GiveUp: true}))
			}
			sure(bridge.Relay(ctx, home.Side, guest.Side, "coin"))
		},
		"a merge by cell brings a sending": func(home, guest *company, id string, sent proof.Parts) {
			home.send(home.branch("eu"), guest, 7)
			home.send("main", guest, 1)
			sure(home.Merge(ctx, home.Key, "eu", repo.MergeOptions{Consistent: true}))
			if sure(bridge.Relay(ctx, home.Side, guest.Side, "coin")); guest.held() != 58 {
				guest.Errorf("the guest holds %d", guest.held())
			}
		},
		"a merge ends a freeze": func(home, guest *company, id string, sent proof.Parts) {
			guest.must(guest.branch("eu"), "aergo_link.add", guest.terms(home, nil))
			guest.must("main", "aergo_link.freeze", args{"name": "bank"})
			sure(guest.Merge(ctx, guest.Key, "eu", repo.MergeOptions{}))
			guest.refuses("AG0471", "the owner has frozen it", guest.claim("main", "receive", sent))
		},
		"typed statements and other contracts pass what they like": func(home, guest *company, id string, sent proof.Parts) {
			guest.deploy("main", "wrapper", wrapper)
			guest.ok(guest.Bring(ctx, sent))
			forged := home.forge(home.Key, guest, "x", int64(1000), sent.Number).Argument
			guest.refuses("AG0474", "path", guest.try("main", "wrapper.once", args{"proof": forged}))
			guest.refuses("AG0474", "path", guest.try("main", "wrapper.CALL c.receive(:p);", args{"p": forged}))
			guest.refuses("AG0403", "sent$amount", guest.try("main", "coin.receive", args{"sent": sent.Argument, "sent$amount": 1000}))
			guest.refuses("AG0402", "SQL", guest.try("main", "aergo_link.UPDATE head SET time = 0;", nil))
			guest.must("main", "wrapper.once", args{"proof": sent.Argument})
		},
		"another contract uses up the limit, or hides from it": func(home, guest *company, id string, sent proof.Parts) {
			limit := int64(50)
			guest.link(home, &limit)
			guest.deploy("main", "spy", `DIALECT 1; USE LEDGER bank; USE LEDGER mall;
				CREATE ACTION look(:s ROW OF bank.coin.sent) PUBLIC READONLY RETURNS (n INTEGER) AS BEGIN RETURN :s.amount + :s.@height; END;
				CREATE ACTION take(:p BLOB) PUBLIC AS BEGIN CALL look(:p); END;
				CREATE ACTION odd(:s ROW OF bank.coin.sent) PUBLIC AS BEGIN REQUIRE :s.amuont IS NULL; END;
				CREATE ACTION far(:s ROW OF mall.coin.sent) PUBLIC AS BEGIN RETURN; END;
				CREATE ACTION loose(:s ROW OF bank.coin.holding) PUBLIC AS BEGIN RETURN; END;`)
			guest.ok(guest.Bring(ctx, sent))
			guest.refuses("AG0474", "no column amuont", guest.try("main", "spy.odd", args{"s": sent.Argument}))
			guest.refuses("AG0474", "not to mall", guest.try("main", "spy.far", args{"s": sent.Argument}))
			guest.refuses("AG0470", "bank.coin.holding", guest.try("main", "spy.loose", args{"s": home.prove("main", "holding", home.owner).Argument}))
			guest.must("main", "spy.take", args{"p": sent.Argument})
			guest.refuses("AG0476", "", guest.try("main", "spy.take", args{"p": sent.Argument}))
			guest.ok(guest.claim("main", "receive", sent))
			if got := sure(guest.CallReadOnly(ctx, "main", "", repo.Call{Contract: "spy", Action: "look", Args: args{"s": sent.Argument}})); got.Rows[0][0] != int64(50+sent.Number) {
				guest.Error(got.Rows)
			}
		},
		"the receiver erases what he has received": func(home, guest *company, id string, sent proof.Parts) {
			guest.ok(guest.claim("main", "receive", sent))
			key := sure(wire.AppendKey(nil, "coin", "received", home.id, id))
			for _, c := range sure(change.EraseRow(guest.Ledger(), dd.Reason(1), key)).Changes {
				guest.refuses("AG0767", "still has its value", guest.Change(ctx, guest.Key, c))
				guest.ok(guest.Change(ctx, guest.Key, dd.Erase{Reason: dd.Reason(1), Transactions: c.(dd.Erase).Transactions}))
			}
			guest.refuses("AG0412", "received", guest.claim("main", "receive", sent))
			guest.pass(2 * time.Hour)
			guest.must("main", "aergo_link.wake", nil)
			home.refuses("AG0474", "the row exists", home.claim("main", "refund", guest.prove("main", "received", home.id, id)))
		},
		"a third ledger takes the id, or the coins of others": func(home, guest *company, id string, sent proof.Parts) {
			guest.ok(guest.claim("main", "receive", sent))
			back := guest.send("main", home, 20)
			mall := newCompany(home.T, "mall", home.now, coin)
			mall.must("main", "coin.guest_of", args{"home": home.id})
			home.link(mall, nil)
			home.refuses("AG0410", "holds 0", home.claim("main", "receive", mall.forge(mall.Key, home, "x", int64(1), 100)))
			home.ok(home.claim("main", "receive", mall.forge(mall.Key, home, back, int64(0), 101)))
			home.ok(home.claim("main", "receive", guest.prove("main", "sent", back)))
		},
	})
}

// TestARelayThatLiesChangesNothing sends the calls of an honest relay in any order, again and again, and with a changed bit.
func TestARelayThatLiesChangesNothing(t *testing.T) {
	tier.Slow(t)
	r := rand.New(rand.NewPCG(seed.New(t), 0))
	home, guest := pair(t, coin)
	var calls []repo.Call
	for amount := range int64(4) {
		p := home.prove("main", "sent", home.send("main", guest, 1<<amount))
		calls = append(calls, repo.Call{Contract: "aergo_link", Action: "head", Args: p.Head}, repo.Call{Contract: "coin", Action: "receive", Args: args{"sent": p.Argument}})
	}
	state := func() string {
		return fmt.Sprint(guest.table("holding"), guest.rows("main", "SELECT * FROM aergo_link.link LEFT JOIN aergo_link.head USING (ledger)"))
	}
	for range 6 {
		for _, i := range r.Perm(len(calls)) {
			before := state()
			for range 5 {
				c := calls[i]
				name := slices.Sorted(maps.Keys(c.Args))[r.IntN(len(c.Args))]
				switch v := c.Args[name].(type) {
				case []byte:
					v = slices.Clone(v)
					v[r.IntN(len(v))] ^= 1 << r.IntN(8)
					c.Args = with(c.Args, name, v)
				case int64:
					c.Args = with(c.Args, name, v^1<<r.IntN(64))
				default:
					c.Args = with(c.Args, name, objectstore.Hash{}.String())
				}
				_, _ = guest.Call(ctx, guest.Key, c)
			}
			if after := state(); after != before {
				t.Fatalf("lies about %s have changed\n%s to\n%s", calls[i].Action, before, after)
			}
			_, _ = guest.Call(ctx, guest.Key, calls[i])
		}
	}
	if guest.held() != 15 {
		t.Errorf("the guest holds %d", guest.held())
	}
}

func TestASleepingLedgerGivesTheMoneyBack(t *testing.T) {
	tier.Slow(t)
	home, guest := pair(t, coin)
	supply := home.held()
	id := home.send("main", guest, 50)
	home.pass(time.Hour + time.Millisecond)
	home.refuses("AG0410", "too early", home.claim("main", "refund", guest.prove("main", "received", home.id, id)))
	home.send("main", guest, 7)
	got := sure(bridge.Relay(ctx, home.Side, guest.Side, "coin"))
	if len(got) != 2 || got[0].State != bridge.CameBack || got[1].State != bridge.Arrived || home.held() != supply-7 || guest.held() != 7 {
		t.Errorf("%+v; the home lacks %d, the guest holds %d", got, supply-home.held(), guest.held())
	}
	before := [2]objectstore.Hash{home.head("main"), guest.head("main")}
	if again := sure(bridge.Relay(ctx, home.Side, guest.Side, "coin")); len(again) > 0 || before != [2]objectstore.Hash{home.head("main"), guest.head("main")} {
		t.Errorf("a second relay has done something: %+v", again)
	}
}

// TestALinkShowsNoNames looks for the secrets of a private ledger in all that the other ledger is given.
func TestALinkShowsNoNames(t *testing.T) {
	home, guest := pair(t, coin)
	descriptor, _, err := keys.Descriptor(keys.PublicLine(keyOf("bob"), ""))
	guest.ok(err)
	guest.ok(guest.Change(ctx, guest.Key, dd.AddIdentity{Name: "secret-name", Descriptor: descriptor}))
	guest.deploy("main", "staff", "DIALECT 1; CREATE TABLE pay (id INTEGER PRIMARY KEY, who TEXT); -- secret-source")
	sure(guest.Exec(ctx, guest.Key, "main", "INSERT INTO staff.pay VALUES (1, 'secret-row')"))
	id := home.send("main", guest, 50)
	file := sure(guest.FullProofs().ProveRow(ctx, guest.Key, "main", "coin", "received", []any{home.id, id}))
	if !bytes.Contains(file, []byte("secret-name")) {
		t.Fatal("a full proof has the directory, so this test should find the name there")
	}
	p := sure(proof.Split(file, nil))
	if given := fmt.Sprintf("%s %s %s", home.terms(guest, nil), p.Head, p.Argument); strings.Contains(given, "secret") || strings.Contains(given, "CREATE") {
		t.Errorf("%q", given)
	}
}
