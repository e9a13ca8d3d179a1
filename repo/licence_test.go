package repo_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/ledger/proof/short"
	"github.com/aergo-git/aergo-git/repo"
)

func TestLicences(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const day = 24 * time.Hour
	now := time.Date(2026, 11, 1, 12, 0, 0, 0, time.UTC)
	s := begin(t, repo.Options{Now: func() time.Time { return now }})
	s.deployTemplate("coin")
	s.deployTemplate("market")
	s.grant(dd.Writer, "*", "bob")
	buys := func(branch, id, offer string) {
		if _, got := s.as("bob", repo.Call{Branch: branch, Contract: "market", Action: "buy", Args: args{"id": id, "offer": offer, "seller": holder("alice")}}); got != "" {
			t.Fatal(got)
		}
		s.call(branch, "market", "deliver", args{"id": id})
	}
	for _, offer := range []string{"pro", "lite"} {
		s.call("", "market", "offer", args{"id": offer, "what": offer, "price": 100, "invoice": 1, "seats": 5, "days": 100})
		buys("", offer+"-1", offer)
	}
	buys("", "pro-2", "pro")
	prove := func(rev, table, id string) []byte {
		file, err := s.ProveRow(ctx, s.key, rev, "market", table, []any{id})
		if err != nil {
			t.Fatal(err)
		}
		return file
	}
	terms, challenge := proof.Terms{Ledger: s.Ledger().ID(), Offer: "pro"}, []byte("sixteen bytes or more")
	file := prove("", "licence", "pro-1")
	answer, err := proof.AnswerChallenge(file, challenge, keyOf("bob"))
	if err != nil {
		t.Fatal(err)
	}
	check := func(what, want string, file []byte) {
		t.Helper()
		if _, err := proof.CheckLicence(file, challenge, answer, terms, now); code(err) != want || (err == nil) != (want == "") {
			t.Errorf("%s: %v, want %q", what, err, want)
		}
		if _, err := short.CheckLicence(file, challenge, answer, short.Terms(terms), now); code(err) != want || (err == nil) != (want == "") {
			t.Errorf("%s, by the light verifier: %v, want %q", what, err, want)
		}
	}
	l, err := proof.CheckLicence(file, challenge, answer, terms, now)
	if want := (proof.Licence{ID: "pro-1", Offer: "pro", Holder: accountsOf("bob")[0], Seats: 5, Until: now.Add(100 * day), Renew: now.Add(30 * day)}); err != nil || l != want {
		t.Fatalf("%+v, %v", l, err)
	}

	// Mallory has a copy of the file, an old answer, and a licence of her own in a ledger of her own.
	_, err = proof.AnswerChallenge(file, challenge, keyOf("mallory"))
	s.wants("AG0622", err)
	_, err = proof.CheckLicence(file, []byte("the challenge of today"), answer, terms, now)
	s.wants("AG0622", err)
	s.grant(dd.Writer, "*", "mallory")
	s.as("mallory", repo.Call{Contract: "market", Action: "buy", Args: args{"id": "hers", "offer": "lite", "seller": holder("alice")}})
	s.call("", "market", "deliver", args{"id": "hers"})
	hers, err := proof.AnswerChallenge(prove("", "licence", "hers"), challenge, keyOf("mallory"))
	if err != nil {
		t.Fatal(err)
	}
	_, err = proof.CheckLicence(file, challenge, hers, terms, now)
	s.wants("AG0622", err)
	guessable, _ := proof.AnswerChallenge(file, []byte("1"), keyOf("bob"))
	_, err = proof.CheckLicence(file, []byte("1"), guessable, terms, now)
	s.wants("AG0622", err)
	_, err = proof.CheckLicence(file, challenge, answer, proof.Terms{Ledger: hashOf("another"), Offer: "pro"}, now)
	s.wants("AG0604", err)
	_, err = proof.CheckLicence(file, challenge, answer, terms, now.Add(-2*day))
	s.wants("AG0621", err)

	// The vendor of another product passes this challenge on to bob, who answers for his licence of that product.
	relayed := func(other []byte) {
		t.Helper()
		answer, err := proof.AnswerChallenge(other, challenge, keyOf("bob"))
		if err != nil {
			t.Fatal(err)
		}
		_, err = proof.CheckLicence(file, challenge, answer, terms, now)
		s.wants("AG0622", err)
	}
	relayed(prove("", "licence", "lite-1"))

	buys("", "pro-4", "pro")
	check("a block that can be undone", "AG0620", sure(s.ProveRow(ctx, nil, "", "market", "licence", []any{"pro-4"})))
	check("another offer", "AG0620", prove("", "licence", "lite-1"))
	check("another table", "AG0620", prove("", "sale", "pro-1"))
	s.branch("mine")
	buys("mine", "pro-3", "pro")
	check("another branch", "AG0620", prove("mine", "licence", "pro-3"))
	relayed(prove("mine", "licence", "pro-3"))
	terms.Branch = "mine"
	check("a branch whose name nobody has signed", "AG0620", prove("mine", "licence", "pro-3"))
	terms.Branch = ""

	before := s.head("main").Head.String()
	s.call("", "market", "refund", args{"id": "pro-1"})
	check("after the refund", "AG0620", prove("", "licence", "pro-1"))
	bob, _ := s.clone(keyOf("bob"), s.asks(s.serve(), keyOf("bob")), full)
	now = now.Add(30*day - time.Second)
	check("the old file, within its 30 days", "", file)
	bob.fetch(s.asks(s.serve(), keyOf("bob"))) // the ledger has made no block since
	renewed, err := bob.ProveRow(ctx, nil, "main", "market", "licence", []any{"pro-2"})
	if err != nil {
		t.Fatal(err)
	}
	now = now.Add(time.Second)
	check("the old file, after 30 days", "AG0621", file)
	check("a new proof of the block before the refund", "AG0621", prove(before, "licence", "pro-1"))
	now = now.Add(29 * day)
	check("a renewed file", "", renewed)
	now = now.Add(41 * day)
	check("a licence that has ended", "AG0621", prove("", "licence", "pro-2"))
}

// soldTo begins a ledger in which each buyer has the licence "sale-" + name.
func soldTo(t *testing.T, buyers ...string) *story {
	s := begin(t, repo.Options{})
	s.deployTemplate("coin")
	s.deployTemplate("market")
	s.call("", "market", "offer", args{"id": "pro", "what": "pro", "price": 100, "invoice": 1})
	for _, name := range buyers {
		s.grant(dd.Writer, "*", name)
		s.as(name, repo.Call{Contract: "market", Action: "buy", Args: args{"id": "sale-" + name, "offer": "pro", "seller": holder("alice")}})
		s.call("", "market", "deliver", args{"id": "sale-" + name})
	}
	return s
}

func TestALicenceShowsNoOtherBuyer(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	var buyers []string
	for i := range 80 {
		buyers = append(buyers, fmt.Sprintf("%02d-limited", i))
	}
	s := soldTo(t, buyers...)
	for _, name := range buyers {
		file := sure(s.ProveRow(ctx, s.key, "", "market", "licence", []any{"sale-" + name}))
		rest := strings.NewReplacer(name, "", holder(name), "", holder("alice"), "").Replace(string(file))
		if strings.Contains(rest, "-limited") || strings.Contains(rest, holder(name)[:4]) || len(file) > 5000 {
			t.Fatalf("%d bytes for %s: %q", len(file), name, rest)
		}
	}
}

func TestALicenceKnowsTheKeysOfItsHolder(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := soldTo(t, "bob")
	terms, challenge := proof.Terms{Ledger: s.Ledger().ID(), Offer: "pro"}, []byte("sixteen bytes or more")
	prove := func() []byte { return sure(s.ProveRow(ctx, s.key, "", "market", "licence", []any{"sale-bob"})) }
	old := sure(proof.AnswerChallenge(prove(), challenge, keyOf("bob")))
	s.call("", "market", "close", args{"offer": "pro"})
	s.rotate("bob", "bob's new key")
	inOldBlock := prove()
	s.call("", "market", "offer", args{"id": "lite", "what": "lite", "price": 1})
	answer := sure(short.AnswerChallenge(prove(), challenge, keyOf("bob's new key")))
	for _, file := range [][]byte{inOldBlock, prove()} {
		sure(proof.CheckLicence(file, challenge, answer, terms, time.Now()))
		_, err := proof.CheckLicence(file, challenge, old, terms, time.Now())
		s.wants("AG0622", err)
	}
}
