package dd

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/objectstore"
)

func (w *world) mainID() objectstore.Hash {
	main, _, err := w.head().BranchNamed("main")
	w.ok(err)
	return main.ID
}

func (w *world) priceOnMain() SetPrice {
	return SetPrice{ID: w.mainID(), PerMillion: 1, Coin: "coin", Owner: account("alice")}
}

func TestTheRoleCallerGivesOneRight(t *testing.T) {
	w := newWorld(t)
	kiosk := account("kiosk")
	everywhere, onMain := Grant{Role: Caller, Pattern: "*", Account: kiosk}, Grant{Role: Caller, Pattern: "main", Account: kiosk}
	w.refused("AG0449", w.do("alice", everywhere))
	w.ok(w.do("alice", SetEngine{Engine: 2}))
	w.refused("AG0501", w.do("kiosk", everywhere))
	w.ok(w.do("alice", everywhere))
	w.ok(w.do("alice", onMain))
	for right := range rightNames {
		err := Decide(w.head(), Question{Account: kiosk, Right: right, Branch: w.mainID()})
		if (err == nil) != (right == RightCall || right == RightSign) {
			t.Errorf("the right to %s: %v", right, err)
		}
	}
	w.refused("AG0501", Decide(w.head(), Question{Account: kiosk, Right: RightRead}))
	w.refused("AG0501", Decide(w.head(), Question{Account: kiosk, Right: RightCall, Name: "unregistered"}))
	if w.do("alice", Grant{Role: Machine, Pattern: "*", Account: kiosk}) == nil {
		t.Error("a caller has become a machine")
	}
	if !slices.Contains(must(w.head().Unnamed()), kiosk) {
		t.Error("the caller is not listed")
	}

	call := Question{Account: kiosk, Right: RightCall, Branch: w.mainID()}
	w.ok(w.do("alice", Revoke(everywhere)))
	w.ok(Decide(w.head(), call))
	w.ok(w.do("alice", Revoke(onMain)))
	w.refused("AG0501", Decide(w.head(), call))
	if must(w.head().TakesCallsOf(kiosk)) {
		t.Error("it is still a caller")
	}
}

func TestOpeningAContract(t *testing.T) {
	w := newWorld(t)
	open := OpenContract{Contract: "shop", Owner: account("bob")}
	w.refused("AG0449", w.do("alice", open))
	w.ok(w.do("alice", SetEngine{Engine: 2}))
	w.refused("AG0595", w.do("alice", open))
	w.ok(w.do("alice", w.priceOnMain()))
	w.ok(w.do("alice", Grant{Role: Admin, Pattern: "main", Account: account("bob")}))
	w.ok(w.do("alice", Grant{Role: Caller, Pattern: "main", Account: account("kiosk")}))
	w.refused("AG0501", w.do("bob", open))
	before := w.head()
	w.ok(w.do("alice", open))

	s := w.head()
	if !must(s.IsOpen("shop", account("bob"))) || must(s.IsOpen("shop", account("mallory"))) || must(before.IsOpen("shop", account("bob"))) {
		t.Error("not exactly bob's shop is open, from now on")
	}
	for person, want := range map[string]objectstore.Account{"alice": account("alice"), "kiosk": account("kiosk"), "eve": Strangers} {
		if got := must(s.ShareOf(account(person), w.mainID())); got != want {
			t.Errorf("%s uses the share of %s", person, got)
		}
	}
	w.refused("AG0501", Decide(s, Question{Account: account("eve"), Right: RightRead}))

	w.ok(w.do("alice", OpenContract{Contract: "shop"}))
	if must(w.head().TakesCallsOf(account("eve"))) {
		t.Error("the ledger is still open")
	}
	for i := range maxOpenContracts + 1 {
		open.Contract = fmt.Sprint("shop", i)
		if err := w.do("alice", open); (err == nil) != (i < maxOpenContracts) {
			t.Fatalf("contract %d: %v", i, err)
		}
	}
}

func TestOpenVector(t *testing.T) {
	const file = "../testdata/vectors/open.json"
	type step struct {
		Text      string `json:"text"`
		Operation string `json:"operation"`
		State     string `json:"state"`
	}
	w := newWorld(t)
	var steps []step
	for _, c := range []Change{
		SetEngine{Engine: 2},
		Grant{Role: Caller, Pattern: "main", Account: account("bob")},
		w.priceOnMain(),
		OpenContract{Contract: "market", Owner: account("alice")},
		OpenContract{Contract: "coin", Owner: account("alice")},
		OpenContract{Contract: "market"},
	} {
		op := w.sign("alice", c)
		w.ok(w.append(op))
		steps = append(steps, step{Entry{Change: c}.Text(w.head().who), hex.EncodeToString(op.Data), w.head().Root().String()})
	}
	made := append(must(json.MarshalIndent(steps, "", " ")), '\n')
	if *update {
		w.ok(os.WriteFile(file, made, 0o644))
	}
	if !bytes.Equal(made, must(os.ReadFile(file))) {
		t.Fatalf("%s is not what this code makes: a format has changed", file)
	}
}
