package repo_test

import (
	"crypto/ed25519"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// fileOf is the text of requests.
func fileOf(t testing.TB, list ...request.Request) (text string) {
	t.Helper()
	for _, r := range list {
		line, err := r.Encode()
		if err != nil {
			t.Fatal(err)
		}
		text += line
	}
	return text
}

// look reads a file of requests; it fails with the first problem of one.
func look(r *repo.Repository, file string) ([]request.Status, error) {
	list, err := request.Decode([]byte(file))
	if err != nil {
		return nil, err
	}
	all := make([]request.Status, len(list))
	for i, q := range list {
		if all[i], err = request.Look(r.Ledger(), q); err != nil {
			return nil, err
		}
		if all[i].Problem != nil {
			return all, all[i].Problem
		}
	}
	return all, nil
}

// run runs requests and gives the error of the last.
func run(r *repo.Repository, who string, list ...request.Request) error {
	answers, err := r.Run(ctx, keyOf(who), list...)
	if err != nil {
		return err
	}
	return answers[len(answers)-1].Err
}

func signedBy(r request.Request, list ...dd.Signature) request.Request {
	r.Signatures = dd.JoinSignatures([]dd.Signature{}, list...)
	return r
}

// signature is one by a key for an account, over the id of a request.
func signature(t testing.TB, who string, account objectstore.Account, p sign.Purpose, ledger, id objectstore.Hash) dd.Signature {
	t.Helper()
	sig, err := sign.Sign(keyOf(who), p, ledger, id)
	if err != nil {
		t.Fatal(err)
	}
	return dd.Signature{Account: account, Scheme: sig.Scheme, Key: sig.Key, Bytes: sig.Bytes}
}

func spoiled(sig dd.Signature) dd.Signature {
	sig.Bytes = slices.Clone(sig.Bytes)
	sig.Bytes[7] ^= 1
	return sig
}

// TestForgedRequestsOfAdmins: alice and bob decide together. Mallory changes files of
// what bob asks for. What she puts in counts for nothing, and takes nothing away.
func TestForgedRequestsOfAdmins(t *testing.T) {
	s := begin(t, fixed(41))
	for _, c := range []dd.Change{dd.Grant{Role: dd.Admin, Pattern: "*", Account: accountOf("bob")}, dd.SetThreshold{Threshold: 2}} {
		if err := s.Change(ctx, s.key, c); err != nil {
			t.Fatal(err)
		}
	}
	ask := func(c dd.Change) request.Request {
		p, err := s.Ask(ctx, keyOf("bob"), repo.Change{Change: c}, "")
		if err != nil {
			t.Fatal(err)
		}
		return p.Request
	}
	good, other := ask(dd.Grant{Role: dd.Admin, Pattern: "*", Account: accountOf("carol")}), ask(dd.SetThreshold{Threshold: 1})
	bobs := good.Signatures[0]
	hers := signature(t, "mallory", accountOf("mallory"), sign.PurposeConsent, s.Ledger().ID(), good.ID())
	inAlicesName := hers
	inAlicesName.Account = accountOf("alice")
	operation := good
	op, _, err := dd.DecodeOperation(good.Data)
	if err != nil {
		t.Fatal(err)
	}
	op.Salt[0] ^= 1
	if operation.Data, err = wire.Marshal(op); err != nil {
		t.Fatal(err)
	}
	for name, file := range map[string]string{
		"a changed signature":               fileOf(t, signedBy(good, spoiled(bobs))),
		"a signature of another request":    fileOf(t, signedBy(good, other.Signatures[0])),
		"mallory's own":                     fileOf(t, signedBy(good, hers)),
		"mallory's in alice's name":         fileOf(t, signedBy(good, inAlicesName)),
		"a changed operation":               fileOf(t, operation),
		"one good line and one that is not": fileOf(t, good) + "aergo-request-v1 AAAA",
	} {
		if _, err := look(s.Repository, file); code(err) != "AG0523" {
			t.Errorf("%s: %v", name, err)
		}
	}
	// Beside a good one a forged signature is left out, and does not take its place.
	list, err := look(s.Repository, fileOf(t, signedBy(good, spoiled(bobs), inAlicesName), good, good))
	if err != nil || len(list) != 1 || len(list[0].Signed) != 1 || list[0].Ready || len(list[0].Request.Signatures) != 1 {
		t.Fatalf("%+v, %v", list, err)
	}
	if err := run(s.Repository, "alice", list[0].Request); code(err) != "AG0505" {
		t.Errorf("one of two: %v", err)
	}
	if _, err := request.Sign(s.Ledger(), keyOf("mallory"), good, accountOf("alice")); code(err) != "AG0506" {
		t.Errorf("mallory for alice: %v", err)
	}
	if _, err := request.Sign(s.Ledger(), keyOf("mallory"), good, ""); code(err) != "AG0522" {
		t.Errorf("mallory: %v", err)
	}
	// Alice signs a copy of her own; with bob's, which is kept here, it is whole.
	whole, err := request.Sign(s.Ledger(), keyOf("alice"), signedBy(good), "")
	if err != nil || whole.Ready {
		t.Fatalf("%+v, %v", whole, err)
	}
	if err := run(s.Repository, "bob", whole.Request); code(err) != "AG0503" {
		t.Errorf("bob makes a directory block: %v", err)
	}
	if err := run(s.Repository, "alice", whole.Request); err != nil {
		t.Error(err)
	}
	if err := run(s.Repository, "alice", good); code(err) != "AG0705" {
		t.Errorf("again: %v", err)
	}
	if kept, err := request.Kept(s.Ledger()); err != nil || len(kept) != 0 {
		t.Errorf("kept: %+v, %v", kept, err)
	}
}

func sell(n int64) repo.Call {
	return repo.Call{Contract: "shop", Action: "sell", Args: args{"sku": "tea", "n": n}}
}

// TestForgedSignaturesOfABoard: two of three keys sign for an account. Mallory has a
// key of her own, a file that waits for a second signature, and everything that was
// ever signed.
func TestForgedSignaturesOfABoard(t *testing.T) {
	s := begin(t, fixed(60))
	s.tea(100)
	joint := func(names ...string) (descriptor []byte, account objectstore.Account) {
		var lines []string
		for _, name := range names {
			lines = append(lines, keys.PublicLine(keyOf(name), ""))
		}
		descriptor, account, err := keys.Joint(2, lines)
		if err != nil {
			t.Fatal(err)
		}
		return descriptor, account
	}
	d, account := joint("k1", "k2", "k3")
	for _, c := range []dd.Change{dd.AddIdentity{Name: "board", Descriptor: d}, dd.Grant{Role: dd.Writer, Pattern: "*", Account: account}} {
		if err := s.Change(ctx, s.key, c); err != nil {
			t.Fatal(err)
		}
	}
	ask := func(who string, what repo.RequestBody) request.Request {
		t.Helper()
		p, err := s.Ask(ctx, keyOf(who), what, account)
		if err != nil {
			t.Fatal(err)
		}
		return p.Request
	}
	part := ask("k1", sell(1))
	good, id, ledger := part.Signatures[0], part.ID(), s.Ledger().ID()
	inHisName := signature(t, "mallory", account, sign.PurposeTransaction, ledger, id)
	inHisName.Key = keyOf("k2").Public().(ed25519.PublicKey)
	forOther := good
	forOther.Account = accountOf("mallory")
	for name, sig := range map[string]dd.Signature{
		"changed": spoiled(good), "of another call": ask("k2", sell(2)).Signatures[0], "for another account": forOther,
		"of an approval":              signature(t, "k2", account, sign.PurposeApproval, ledger, id),
		"mallory's":                   signature(t, "mallory", account, sign.PurposeTransaction, ledger, id),
		"mallory's in the name of k2": inHisName,
		"for another ledger":          signature(t, "k2", account, sign.PurposeTransaction, objectstore.Hash{1}, id),
	} {
		if _, err := look(s.Repository, fileOf(t, signedBy(part, sig))); code(err) != "AG0523" {
			t.Errorf("%s: %v", name, err)
		}
		list, err := look(s.Repository, fileOf(t, part, signedBy(part, sig)))
		if err != nil || len(list) != 1 || list[0].Ready || list[0].Keys != 1 {
			t.Errorf("%s beside a good one: %+v, %v", name, list, err)
		} else if err := run(s.Repository, "alice", list[0].Request); code(err) != "AG0505" {
			t.Errorf("%s: %v", name, err)
		}
	}
	arguments, kind, twice := part, part, part
	arguments.Arguments = append(slices.Clone(part.Arguments), 0)
	kind.Kind, kind.Blind, kind.Arguments = request.Approval, nil, nil
	twice.Signatures = []dd.Signature{good, good}
	for name, c := range map[string]struct {
		r    request.Request
		code string
	}{"changed arguments": {arguments, "AG0602"}, "a call as approval": {kind, "AG0523"}, "the same key twice": {twice, "AG0523"}} {
		if _, err := look(s.Repository, fileOf(t, c.r)); code(err) != c.code {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := request.Sign(s.Ledger(), keyOf("mallory"), part, ""); code(err) != "AG0522" {
		t.Errorf("mallory signs: %v", err)
	}
	if _, err := request.Sign(s.Ledger(), keyOf("mallory"), part, account); code(err) != "AG0506" {
		t.Errorf("mallory signs for the board: %v", err)
	}
	if _, err := s.Ask(ctx, keyOf("k1"), sell(1), accountOf("mallory")); code(err) != "AG0501" {
		t.Errorf("a call in the name of who may not write: %v", err)
	}

	// The good one of k2 makes it whole; it runs once.
	whole, err := request.Sign(s.Ledger(), keyOf("k2"), part, "")
	if err != nil || !whole.Ready {
		t.Fatalf("%+v, %v", whole, err)
	}
	answers, err := s.Repository.Run(ctx, s.key, whole.Request)
	if err != nil || answers[0].Err != nil || answers[0].Summary.Account != account {
		t.Fatalf("%+v, %v", answers, err)
	}
	if _, err := look(s.Repository, fileOf(t, part)); code(err) != "AG0705" {
		t.Errorf("again: %v", err)
	}

	// Keys that are replaced while it waits: what was signed counts no more, and
	// the new keys cannot sign it, for it names the old ones.
	late := ask("k1", sell(1))
	if _, err := s.Keep(late); err != nil {
		t.Fatal(err)
	}
	now, _ := joint("k2", "k4")
	if err := s.Change(ctx, s.key, dd.SetKeys{Account: account, Descriptor: now}); err != nil {
		t.Fatal(err)
	}
	kept, err := request.Kept(s.Ledger())
	if err != nil || len(kept) != 1 || code(kept[0].Problem) != "AG0506" {
		t.Errorf("after the change: %+v, %v", kept, err)
	}
	if _, err := request.Sign(s.Ledger(), keyOf("k4"), late, ""); code(err) != "AG0506" {
		t.Errorf("a new key signs: %v", err)
	}
	if _, err := s.Verify(ctx, audit.Options{Full: true}); err != nil {
		t.Error(err)
	}
}

// TestRequestsInAFile: bob signs into a file. It runs once, in time, on its own ledger
// and branch, and in its order: a change of the directory counts for what follows it.
func TestRequestsInAFile(t *testing.T) {
	tier.Slow(t)
	now := time.Date(2026, 5, 1, 0, 0, 0, 0, time.UTC)
	o := fixed(31)
	o.Now = func() time.Time { now = now.Add(time.Second); return now }
	s := begin(t, o)
	s.tea(10)
	s.grant(dd.Writer, "*", "bob")
	s.branch("eu")
	ask := func(s *story, by string, what repo.RequestBody) request.Request {
		t.Helper()
		p, err := s.Ask(ctx, keyOf(by), what, "")
		if err != nil {
			t.Fatal(err)
		}
		return p.Request
	}
	submit := func(file string) string {
		t.Helper()
		list, err := request.Decode([]byte(file))
		if err != nil {
			t.Fatal(err)
		}
		answers, err := s.Repository.Run(ctx, s.key, list...)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, a := range answers {
			word := a.Summary.Text + " " + a.Receipt.Status.String()
			if a.Err != nil {
				word = code(a.Err)
			} else if a.Operation.Change != nil {
				word = a.Operation.Kind
			}
			got = append(got, word)
		}
		return strings.Join(got, ", ")
	}
	first, late := ask(s, "bob", sell(3)), ask(s, "bob", sell(1))
	elsewhere := sell(2)
	elsewhere.Branch = "eu"
	file := fileOf(t, first, ask(s, "bob", sell(100)), ask(s, "bob", elsewhere), ask(s, "alice", repo.Change{Change: dd.Revoke{Role: dd.Writer, Pattern: "*", Account: accountOf("bob")}}), ask(s, "bob", sell(1)))
	if got := submit("# from bob\r\n\n" + file); got != "shop.sell(n=3, sku=tea) ok, shop.sell(n=100, sku=tea) failed, shop.sell(n=2, sku=tea) ok, revoke, AG0501" {
		t.Errorf("verdicts: %s", got)
	}
	s.grant(dd.Writer, "*", "bob")
	if got := submit(fileOf(t, first)); got != "AG0432" {
		t.Errorf("replayed: %s", got)
	}
	other := begin(t, fixed(32))
	other.tea(10)
	forged := late
	forged.Arguments = append(slices.Clone(late.Arguments), 0)
	if got := submit(fileOf(t, ask(other, "alice", sell(1)), forged, signedBy(late, spoiled(late.Signatures[0])))); got != "AG0523, AG0602, AG0601" {
		t.Errorf("of another ledger, with other arguments, not signed: %s", got)
	}
	now = now.Add(401 * 24 * time.Hour)
	if got := submit(fileOf(t, late)); got != "AG0431" {
		t.Errorf("too late: %s", got)
	}
	if got := s.query("", "SELECT stock FROM shop.item") + s.query("eu", "SELECT stock FROM shop.item"); got != "7\n8\n" {
		t.Errorf("stock %s", got)
	}
	s.verify()
}
