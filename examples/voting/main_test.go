package main

import (
	"bytes"
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha512"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/server"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A club is a served ledger, set up as in README.md. The working folder has the registrar's key, and the poll is called roof.
type club struct {
	*testing.T
	address string
	ledger  *repo.Repository
}

func serveClub(t *testing.T, contract string) club {
	tier.Needs(t, "go")
	ctx, dir := t.Context(), t.TempDir()
	build := exec.CommandContext(ctx, "go", "build", "-buildmode=c-shared", "-trimpath", "-ldflags=-s", "-o", filepath.Join(dir, "verify.wasm"), "./verify")
	build.Env = append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	coin := must(os.ReadFile("../../internal/tool/templates/coin.sql"))
	t.Chdir(dir)
	c := club{T: t}

	key := must(keys.LoadOrCreate("registrar"))
	r := must(repo.Init("club", key, repo.Options{}))
	t.Cleanup(func() { c.check(r.Close()) })
	c.ledger = r
	pinned, modules, err := sqlcontract.PinModules("voting", contract, os.ReadFile)
	c.check(err)
	must(r.Deploy(ctx, key, "main", "voting", pinned, repo.DeployOptions{Modules: modules}))
	must(r.Deploy(ctx, key, "main", "coin", string(coin)))
	must(r.Call(ctx, key, repo.Call{Contract: "coin", Action: "sponsor", Args: arguments{"account": "anybody", "amount": int64(1e12)}}))
	owner := keys.Account(key)
	c.check(r.Change(ctx, key, dd.SetPrice{ID: must(r.Ledger().Record("main")).ID, PerMillion: 1e9, Coin: "coin", Owner: owner}))
	c.check(r.Change(ctx, key, dd.OpenContract{Contract: "voting", Owner: owner}))
	c.check(r.Change(ctx, key, dd.SetVisibility{Public: true}))

	ready, ended := make(chan string, 1), make(chan error, 1)
	options := server.Options{Key: key, Listen: "localhost:0", Log: slog.New(slog.DiscardHandler), Ready: func(at server.Addresses) { ready <- at.Clone }}
	go func() { ended <- server.Serve(ctx, r, options) }()
	select {
	case c.address = <-ready:
		t.Cleanup(func() { c.check(<-ended) })
	case err := <-ended:
		t.Fatal(err)
	}
	return c
}

func (c club) check(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

// run runs a command line, without its LEDGER and POLL. Its output or its error must have the text want.
func (c club) run(line, want string) {
	c.Helper()
	var out strings.Builder
	if err := run(c.Context(), &out, slices.Insert(strings.Fields(line), 1, c.address, "roof")); err != nil {
		out.WriteString("error: " + err.Error())
	}
	if !strings.Contains(out.String(), want) {
		c.Fatalf("%s: got %q, want %q", line, &out, want)
	}
}

// createPoll enrols n members, and returns their keys and a clone.
func (c club) createPoll(n int) ([]crypto.Signer, *replica) {
	var members []crypto.Signer
	var accounts []byte
	for i := range n {
		members = append(members, keyOf(fmt.Sprint("member ", i)))
		accounts = fmt.Appendln(accounts, accountOf(members[i]))
	}
	c.check(os.WriteFile("members.txt", accounts, 0o600))
	c.run("create registrar roof.pem Repair? yes no", "Created roof")
	c.run("enrol registrar members.txt", fmt.Sprintf("Members: %d.", n))

	r := must(cloneServer(c.Context(), c.address))
	c.Cleanup(func() { c.check(r.Close()) })
	return members, r
}

func TestCommands(t *testing.T) {
	c := serveClub(t, contractSource)
	members, r := c.createPoll(2)
	c.check(keys.Save("ann", members[0], "", nil))
	c.check(keys.Save("ben", members[1], "", nil))

	for range 2 { // as after an interruption
		c.run("register ann ann.secret", "Registered for roof")
	}
	c.run("register ann second.secret", "error: you have registered already")
	c.run("register registrar second.secret", "error: you are not a member")
	c.run("register ben ann.secret", "error: another member has used this secret")
	for _, blinded := range [][]byte{{1}, bytes.Repeat([]byte{0xff}, 256)} {
		expectError(t, r.send(t.Context(), members[1], "register", arguments{"poll": "roof", "blinded": blinded}), "does not fit the key")
	}
	c.check(r.send(t.Context(), members[1], "register", arguments{"poll": "roof", "blinded": make([]byte, 256)})) // zero must not block the start

	c.run("vote ann.secret yes", "error: voting has not started")
	expectError(t, r.send(t.Context(), must(keys.Load("registrar", nil)), "start", arguments{"poll": "roof", "milliseconds": 1}), "no response yet")
	c.run("start registrar roof.pem 1h", "Signatures issued: 2.")
	c.run("register ben ben.secret", "error: registration has closed")
	c.run("vote second.secret yes", "error: nobody has registered")
	for range 2 {
		c.run("vote ann.secret yes", `Your ballot for "yes" is on the ledger`)
	}
	c.run("vote ann.secret no", `error: you have voted for "yes" already`)
	c.run("close registrar", "error: voting has not ended")
	c.run("recount", "Ballots: 1.\n     0  \"no\"\n     1  \"yes\"\nThe result is provisional")

	// The contract accepts what the registrar signs in secret. The recount notices it once the ballots exceed the requests.
	p := must(r.reload(t.Context(), "roof"))
	for _, want := range []string{"Ballots: 2.", "error: the vote is invalid: there are 3 ballots for 2 issued signatures"} {
		forger := keyOf(want)
		c.check(r.send(t.Context(), forger, "vote", signDirectly(p, must(loadRSAKey("roof.pem")), forger)))
		c.run("recount", want)
	}
}

func signDirectly(p *poll, key *rsa.PrivateKey, voter crypto.Signer) arguments {
	prefix := make([]byte, prefixSize)
	digest := sha512.Sum384(slices.Concat(prefix, p.message(accountOf(voter))))
	signature := must(rsa.SignPSS(rand.Reader, key, crypto.SHA384, digest[:], &rsa.PSSOptions{SaltLength: sha512.Size384}))
	return arguments{"poll": p.id, "choice": "no", "prefix": prefix, "signature": signature}
}

func TestTheDeadline(t *testing.T) {
	c := serveClub(t, contractSource)
	members, _ := c.createPoll(1)
	c.check(keys.Save("ann", members[0], "", nil))
	c.run("register ann ann.secret", "Registered")
	c.run("start registrar roof.pem 1ms", "Signatures issued: 1.")
	c.run("vote ann.secret yes", "error: voting has ended")
	c.run("close ann", "Closed roof.")
	c.run("recount", "The result is final.")
}

func TestAnotherContractIsRefused(t *testing.T) {
	c := serveClub(t, strings.Replace(contractSource, "@caller, :choice,", "@caller, 'yes',", 1))
	c.run("register registrar secret", "is not the voting.sql of this program")
	c.run("recount", "is not the voting.sql of this program")
}

func TestAMergeIsRefused(t *testing.T) {
	c, ctx := serveClub(t, contractSource), t.Context()
	key := must(keys.Load("registrar", nil))
	must(c.ledger.CreateBranch("side", "main", key, false))
	c.createPoll(1)
	must(c.ledger.Deploy(ctx, key, "side", "notes", "DIALECT 2; CREATE TABLE note (id TEXT PRIMARY KEY);"))
	must(c.ledger.Merge(ctx, key, "side", repo.MergeOptions{Into: "main"}))
	c.run("recount", "error: the history of main has a merge")
}

// The members share one clone here, but each signs and sends their own calls.
func TestAThousandMembers(t *testing.T) {
	const n = 1000
	c, ctx, began := serveClub(t, contractSource), t.Context(), time.Now()
	members, r := c.createPoll(n)
	p := must(r.load(ctx, "roof"))
	var credentials []*credential
	for i, member := range members {
		credentials = append(credentials, must(deriveCredential(p, keyOf(fmt.Sprint("secret ", i)))))
		c.check(r.send(ctx, member, "register", arguments{"poll": "roof", "blinded": credentials[i].blinded}))
	}
	c.run("start registrar roof.pem 1h", "Signatures issued: 1000.")
	t.Logf("registered after %v", time.Since(began))
	p = must(r.reload(ctx, "roof"))
	registrationRecords := c.history(r)

	first, second := credentials[0], credentials[1]
	valid := must(first.ballot(p, "yes"))
	unsigned, ofAnotherKey := maps.Clone(valid), signDirectly(p, must(rsa.GenerateKey(rand.Reader, keyBits)), first.voter)
	unsigned["signature"] = []byte{}
	expectError(t, r.send(ctx, first.voter, "vote", unsigned), "has not signed this account")
	expectError(t, r.send(ctx, first.voter, "vote", ofAnotherKey), "has not signed this account")
	expectError(t, r.send(ctx, second.voter, "vote", valid), "has not signed this account")
	expectError(t, r.send(ctx, first.voter, "vote", must(first.ballot(p, "maybe"))), "no such choice")

	// In the order of the members, the times of the ballots would identify them.
	byVoter := func(a, b *credential) int { return strings.Compare(accountOf(a.voter), accountOf(b.voter)) }
	sorted := slices.SortedFunc(slices.Values(credentials), byVoter)
	for i, cred := range sorted {
		c.check(r.send(ctx, cred.voter, "vote", must(cred.ballot(p, []string{"no", "yes", "yes"}[i%3]))))
	}
	expectError(t, r.send(ctx, first.voter, "vote", must(first.ballot(p, "no"))), "has voted already")
	t.Logf("voted after %v", time.Since(began))
	c.run("recount", "Members: 1000. Registered: 1000. Ballots: 1000.\n   334  \"no\"\n   666  \"yes\"")
	t.Logf("recounted after %v", time.Since(began))

	p = must(r.reload(ctx, "roof"))
	votingRecords := bytes.TrimSuffix(c.history(r), registrationRecords)
	for i, cred := range credentials {
		cast, asked := p.ballots[accountOf(cred.voter)], p.registrations[accountOf(members[i])]
		expectOnlyIn(t, votingRecords, registrationRecords, cred.voter.Public().(ed25519.PublicKey), []byte(accountOf(cred.voter)), cast.prefix, cast.signature)
		expectOnlyIn(t, registrationRecords, votingRecords, members[i].Public().(ed25519.PublicKey), []byte(accountOf(members[i])), asked.blinded, asked.response)
	}

	// Spearman's correlation of independent orders has the standard deviation 1/√(n-1).
	var squares float64
	for place, cred := range sorted {
		squares += math.Pow(float64(place-slices.Index(credentials, cred)), 2)
	}
	if correlation := 1 - 6*squares/(n*(n*n-1)); math.Abs(correlation) > 6/math.Sqrt(n-1) {
		t.Errorf("the order of the voters' accounts follows that of the registrations, with the correlation %.2f", correlation)
	}
}

// history returns the bytes of all transactions of main, the newest block first, with their signatures and arguments.
func (c club) history(r *replica) []byte {
	var records []byte
	for block, err := range r.Ledger().History().Walk(true, must(r.Ledger().Resolve("main"))) {
		c.check(err)
		bodies, _, err := r.Ledger().Bodies(block)
		c.check(err)
		for _, body := range bodies {
			records = append(records, slices.Concat(body.Raw.Data, body.Raw.Seal, body.Raw.Blind, body.Raw.Arguments)...)
		}
	}
	return records
}

func expectOnlyIn(t *testing.T, own, others []byte, values ...[]byte) {
	t.Helper()
	for _, value := range values {
		if !bytes.Contains(own, value) || bytes.Contains(others, value) {
			t.Fatalf("%x must appear in the records of its own phase, and in no others", value)
		}
	}
}
