package bridge_test

import (
	"context"
	"crypto"
	"crypto/ed25519"
	"crypto/sha256"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/lightclient"
	"github.com/aergo-git/aergo-git/internal/tool/bridge"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

type args = map[string]any

var ctx = context.Background()

// template is the coin that users get. coin lacks its fees and stake, which would double the time of these tests.
var (
	template   = string(sure(os.ReadFile("../templates/coin.sql")))
	coin, _, _ = strings.Cut(template, "\n-- Fees.")
)

func sure[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func keyOf(name string) crypto.Signer {
	seed := sha256.Sum256([]byte(name))
	return ed25519.NewKeyFromSeed(seed[:])
}

// company is a ledger in memory with its owner.
type company struct {
	*testing.T
	bridge.Side
	name, id, owner string
	now             *time.Time // shared with the other ledgers
}

func newCompany(t *testing.T, name string, now *time.Time, source string) *company {
	key := keyOf(name)
	r := sure(repo.InMemory(key, repo.Options{Sealer: key, Now: func() time.Time { return *now }, Random: rand.NewChaCha8(sha256.Sum256([]byte(name)))}))
	t.Cleanup(func() { _ = r.Close() })
	c := &company{t, bridge.Side{Repository: r, Key: key, Branch: "main"}, name, r.Ledger().ID().String(), string(keys.Account(key)), now}
	c.deploy("main", "coin", source)
	return c
}

// pair returns the home of a coin and its guest, with a link to each other.
func pair(t *testing.T, source string) (home, guest *company) {
	now := time.Date(2026, 11, 1, 1, 0, 0, 0, time.UTC)
	home, guest = newCompany(t, "bank", &now, source), newCompany(t, "shop", &now, source)
	guest.must("main", "coin.guest_of", args{"home": home.id})
	home.link(guest, nil)
	guest.link(home, nil)
	return home, guest
}

func (c *company) pass(d time.Duration) { *c.now = c.now.Add(d) }

func (c *company) ok(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

// refuses demands an error with a code, whose text has some words.
func (c *company) refuses(code, words string, err error) {
	c.Helper()
	if !fault.Is(err, code) || !strings.Contains(err.Error(), words) {
		c.Fatalf("want %s …%s…, got %v: %v", code, words, fault.Of(err), err)
	}
}

func (c *company) deploy(on, name, source string) {
	c.Helper()
	_, err := c.Deploy(ctx, c.Key, on, name, source)
	c.ok(err)
}

func (c *company) try(on, name string, a args) error {
	contract, action, _ := strings.Cut(name, ".")
	_, err := c.Call(ctx, c.Key, repo.Call{Contract: contract, Action: action, Args: a, Branch: on})
	return err
}

func (c *company) must(on, name string, a args) {
	c.Helper()
	c.ok(c.try(on, name, a))
}

func (c *company) rows(on, sql string, values ...any) (all [][]any) {
	c.Helper()
	rows, err := c.Query(ctx, on, sql, values...)
	c.ok(err)
	defer rows.Close()
	for rows.Next() {
		all = append(all, rows.Values())
	}
	c.ok(rows.Err())
	return all
}

// table returns the rows of a table of the coin on main: the key, then the values. It reads the state map, which is quicker than a query.
func (c *company) table(name string) (all [][]any) {
	prefix := sure(wire.AppendKey(nil, "coin", name))
	state := prolly.Load(c.Ledger().Nodes(), sure(c.Ledger().History().Read(c.head("main"))).State)
	c.ok(state.Scan(prefix, wire.KeyPrefixEnd(prefix), func(key, value []byte) error {
		all = append(all, append(sure(wire.DecodeKey(key))[2:], sure(wire.DecodeRow(value))...))
		return nil
	}))
	return all
}

// held returns the coins that are not abroad.
func (c *company) held() (sum int64) {
	for _, row := range c.table("holding") {
		if !strings.HasPrefix(row[0].(string), "/ledger/") {
			sum += row[1].(int64)
		}
	}
	return sum
}

// terms returns the arguments of aergo_link.add for the next term of the link to another ledger.
func (c *company) terms(to *company, aDay *int64) args {
	var pins []sqlcontract.Pin
	p := to.prove("main", "sent", "")
	for _, name := range sure(to.Ledger().Contracts("main")) {
		k, _, err := to.Ledger().Contract("main", name.Name)
		c.ok(err)
		pinned := *k
		if k.Name == "coin" { // also if a test has taken APPEND ONLY away
			pinned.Tables = nil
			for _, table := range []string{"sent", "received"} {
				t := *k.Table(table)
				t.AppendOnly, pinned.Tables = true, append(pinned.Tables, &t)
			}
		}
		pins = append(pins, sure(pinned.Pins(name.Version))...)
	}
	pins[0].Counts, pins[0].ADay = "amount", aDay
	old, _, err := c.LinkTo(ctx, to.Ledger().ID())
	c.ok(err)
	return sure(p.Link(to.name, old.Term+1, pins))
}

func (c *company) link(to *company, aDay *int64) {
	c.Helper()
	c.must("main", "aergo_link.add", c.terms(to, aDay))
}

// send sends coins to the owner of another ledger for an hour, and returns their id.
func (c *company) send(on string, to *company, amount int64) string {
	c.Helper()
	res, err := c.Call(ctx, c.Key, repo.Call{Contract: "coin", Action: "send", Branch: on, Args: args{"ledger": to.id, "to": to.owner, "amount": amount}})
	c.ok(err)
	return res.Receipt.Rows[0][0].(string)
}

func (c *company) prove(on, table string, pk ...any) proof.Parts {
	c.Helper()
	s := c.Side
	s.Branch = on
	p, err := s.Prove(ctx, "coin", table, pk)
	c.ok(err)
	return p
}

// claim brings the block of a proof, and calls an action of the coin with its row.
func (c *company) claim(on, action string, p proof.Parts) error {
	s := c.Side
	s.Branch = on
	if err := s.Bring(ctx, p); err != nil {
		return err
	}
	return c.try(on, "coin."+action, args{map[string]string{"receive": "sent", "confirm": "received", "refund": "absent"}[action]: p.Argument})
}

// forge returns the proof of a sent row that no call has written, in a block with a number. key signs the head statement.
func (c *company) forge(key crypto.Signer, to *company, id string, amount any, number uint64) proof.Parts {
	main := sure(c.Ledger().Branch("main"))
	h := sure(c.Ledger().History().Read(main.Head)).Header
	state := sure(prolly.Load(c.Ledger().Nodes(), h.State).Apply([]prolly.Edit{{
		Key:   sure(wire.AppendKey(nil, "coin", "sent", id)),
		Value: sure(wire.AppendRow(nil, []any{c.home(), to.id, c.owner, to.owner, amount, int64(1) << 50})),
	}}))
	h.State, h.Number, h.Generation = state.Root(), branch.Number(number), number
	b := sure(branch.NewBlock(h))
	st := dd.Statement{Version: 1, Ledger: h.Ledger, Branch: main.ID, Sequence: 1, Block: b.ID, Number: number, Expiry: 1, Directory: h.Directory, Producer: h.Producer}
	seal := sign.Seal{Signatures: []sign.Signature{sure(sign.Sign(key, sign.PurposeHead, h.Ledger, sure(st.ID())))}}
	head := lightclient.Head{Headers: [][]byte{sure(h.Encode())}, Statement: sure(st.Encode()), Seals: [][]byte{sure(seal.Bytes())}}
	return proof.Parts{
		Report:   proof.Report{Ledger: h.Ledger, Number: number, Block: b.ID},
		Head:     args{"ledger": c.id, "number": int64(number), "block": b.ID[:], "state": h.State[:], "time": h.Time, "proof": sure(wire.Marshal(head))},
		Argument: sure(lightclient.ProveRow(state, h.Ledger, number, "coin", "sent", []any{id})),
	}
}

func (c *company) home() string { return sure(c.Home(ctx, "coin")) }

// cheating is a source with an action that sends coins without paying them.
func cheating(source string) string {
	return source + `
CREATE ACTION cheat(:id TEXT, :ledger TEXT, :to TEXT, :amount INTEGER) OWNER AS
BEGIN
  INSERT INTO sent VALUES (:id, ifnull((SELECT ledger FROM home), @ledger), :ledger, @caller, :to, :amount, 1 << 50);
END;`
}

func (c *company) cheat(on, source, id string, to *company, amount int64) {
	c.Helper()
	c.deploy(on, "coin", cheating(source))
	c.must(on, "coin.cheat", args{"id": id, "ledger": to.id, "to": to.owner, "amount": amount})
	c.deploy(on, "coin", source)
}

func (c *company) branch(name string) string {
	c.Helper()
	_, err := c.CreateBranch(name, "main", c.Key, false)
	c.ok(err)
	return name
}

// verify runs all transactions and merges again.
func (c *company) verify() {
	c.Helper()
	if report, err := c.Verify(ctx, audit.Options{Full: true}); report.Erased == 0 || !fault.Is(err, audit.IncompleteCode) {
		c.ok(err)
	}
}

func (c *company) head(on string) objectstore.Hash { return sure(c.Ledger().Branch(on)).Head }
