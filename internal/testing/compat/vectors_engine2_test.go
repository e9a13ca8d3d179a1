package compat_test

import (
	"encoding/hex"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/internal/testing/oldledger"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// TestElectionVectors holds nominations and tokens in the directory, and the receipts of deploys that are refused for their read rules.
func TestElectionVectors(t *testing.T) {
	type step struct {
		Text      string `json:"text"`
		Operation string `json:"operation,omitempty"`
		State     string `json:"state,omitempty"`
		Receipt   string `json:"receipt,omitempty"`
	}
	var steps []step
	r := must(oldledger.Init(t.TempDir(), owner, 2, repo.Options{Now: func() time.Time { return written }, Random: rand.NewChaCha8([32]byte{26}), RecordRefusals: true}))
	defer r.Close()
	l, ctx := r.Ledger(), t.Context()
	account := func(name string) objectstore.Account { return keys.Account(ledgertest.Key(name)) }
	apply := func(text, who string, c dd.Change) {
		check(r.With(repo.Options{Sealer: owner}).Change(ctx, ledgertest.Key(who), c))
		head := must(l.DD().Head())
		steps = append(steps, step{Text: text, Operation: hex.EncodeToString(head.Block().Operations[0]), State: head.Root().String()})
	}
	refuse := func(who, on, name, source string) {
		res, err := r.Deploy(ctx, ledgertest.Key(who), on, name, source)
		if res.Receipt.Code != fault.Restricted {
			t.Fatalf("%s deploys %s: %+v, %v", who, name, res.Receipt, err)
		}
		receipts := must(branch.ReadList(l.Store(), objectstore.KindReceiptList, must(l.History().Read(res.Block)).Receipts))
		steps = append(steps, step{Text: res.Receipt.Text, Receipt: hex.EncodeToString(receipts[0].Data)})
	}

	const ruled = "DIALECT 2; CREATE TABLE pay (id INTEGER PRIMARY KEY, amount INTEGER); READ RULE ON pay FOR OWNER;"
	apply("ben becomes a writer", "default", dd.Grant{Role: dd.Writer, Pattern: "*", Account: account("ben")})
	must(r.CreateBranch("idea", "main", ledgertest.Key("ben"), false))
	refuse("ben", "idea", "hr", ruled)
	must(r.CreateBranch("draft", "main", owner, false))
	must(r.Deploy(ctx, owner, "draft", "hr", ruled))
	refuse("default", "draft", "hr", "DIALECT 2; MIGRATION FROM 1 AS BEGIN END;")

	validators := slices.Sorted(slices.Values([]objectstore.Account{account("ann"), account("bob")}))
	for _, v := range validators {
		apply("a validator becomes a machine", "default", dd.Grant{Role: dd.Machine, Pattern: "main", Account: v})
	}
	apply("ann and bob validate main", "default", must(change.Protection(l, "main", ledger.Protection{Council: validators})))
	main := must(l.History().Read(must(l.Resolve("main")))).Branch
	open := dd.SetPrice{ID: main, PerMillion: 1, Coin: "coin", Owner: l.Owner(), Stake: true, MinStake: 100}
	apply("elections open", "default", open)
	refuse("default", "draft", "second", ruled)

	nominate := func(text string, vote dd.Nominate) {
		vote.Since, vote.Validators = must(must(l.DD().Head()).Protection(main)).Since, validators
		apply("ann votes "+text, "ann", vote)
		apply("bob completes the quorum", "bob", vote)
	}
	descriptor, eve, err := keys.Descriptor(keys.PublicLine(ledgertest.Key("eve"), ""))
	check(err)
	nominate("for eve as a standby", dd.Nominate{Standbys: []objectstore.Account{eve}, Descriptor: descriptor, Address: "https://eve.example:7070"})
	apply("elections close", "default", dd.SetPrice{ID: main})
	refuse("default", "draft", "second", ruled)
	apply("elections open again", "default", open)
	nominate("for no standby", dd.Nominate{})

	apply("the owner takes a name", "default", dd.NameOwner{Name: "acme"})
	apply("a token is set", "default", dd.SetToken{Name: "acme", Settings: []byte("opaque to the directory")})
	apply("the token is deleted", "default", dd.SetToken{Name: "acme"})
	golden(t, "election.json", map[string]any{"steps": steps,
		"about": "docs/formats/directory.md. Each step has an operation and the root of the directory's state after it, or the receipt of a refused deploy."})
}
