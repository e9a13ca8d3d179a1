package horde

import (
	"crypto"
	"crypto/ed25519"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/hook"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

func must[T any](v T, err error) T {
	check(err)
	return v
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

var quiet = slog.New(slog.DiscardHandler)

// world is a hub, a host with the ledgers of a client, and nodes. They talk over HTTP, and the test moves the hub's clock.
type world struct {
	*testing.T
	ahead   atomic.Int64
	boss    crypto.Signer // owns the hub and the ledgers
	hub     *repo.Repository
	address sync.Address // of the hub
	origin  *tenant.Host
	home    string // of origin
	server  *httptest.Server
	nodes   []*Node
	servers []*httptest.Server // of the nodes
}

func (w *world) clock() repo.Options {
	return repo.Options{Now: func() time.Time { return time.Now().Add(time.Duration(w.ahead.Load())) }}
}

func (w *world) serve(h http.Handler) *httptest.Server {
	s := httptest.NewServer(h)
	w.Cleanup(s.Close)
	return s
}

func (w *world) host(dir string) *tenant.Host {
	h := must(tenant.Open(dir, tenant.Settings{}, quiet))
	w.Cleanup(func() { check(h.Close()) })
	return h
}

func newWorld(t *testing.T, nodes int) *world {
	t.Parallel()
	w := &world{T: t, boss: ledgertest.Key("boss"), home: t.TempDir()}
	w.hub = must(repo.InMemory(w.boss, w.clock()))
	t.Cleanup(func() { _ = w.hub.Close() })
	must(w.hub.Deploy(t.Context(), w.boss, "", Contract, string(must(os.ReadFile("../../../tool/templates/horde.sql")))))
	hub := sync.Handler(sync.Options{Find: func(string, []byte) (sync.Repository, bool) { return w.hub.Node(w.boss), true }})
	w.address = sync.Address{URL: w.serve(hub).URL + "/hub", Ledger: w.hub.Ledger().ID()}
	w.origin = w.host(w.home)
	w.server = w.serve(sync.Handler(w.origin.Serve(sync.Options{})))
	for range nodes {
		w.join(1e12)
	}
	return w
}

func (w *world) call(action string, args map[string]any) {
	must(w.hub.Call(w.Context(), w.boss, repo.Call{Contract: Contract, Action: action, Args: args}))
}

func (w *world) join(store int64) *Node {
	name := fmt.Sprint("node", len(w.nodes))
	n := &Node{Dir: w.TempDir(), Key: ledgertest.Key(name), Store: store, Log: quiet}
	w.call("admit", map[string]any{"name": name, "account": string(keys.Account(n.Key)), "owner": name})
	check(w.hub.Change(w.Context(), w.boss, dd.Grant{Role: dd.Writer, Pattern: "main", Account: keys.Account(n.Key)}))
	n.Host = w.host(n.Dir)
	n.Hooks = func(*repo.Repository, func() bool) *hook.Runner { return &hook.Runner{Dir: n.Dir, Log: quiet} } // it finds no hooks
	n.Hub = must(OpenHub(w.Context(), w.TempDir(), &sync.Client{Address: w.address, Key: n.Key}, w.clock()))
	w.Cleanup(func() { n.stopAll(); check(n.Hub.Close()) })
	copies, mux := sync.Handler(n.Host.Serve(sync.Options{})), http.NewServeMux()
	mux.Handle("/", copies)
	mux.HandleFunc(ChallengePath, func(w http.ResponseWriter, r *http.Request) { n.ServeChallenge(w, r, must(copies.Key(r))) })
	server := w.serve(mux)
	n.Address = server.URL + "/" + Folder
	must(n.Join(w.Context()))
	w.nodes, w.servers = append(w.nodes, n), append(w.servers, server)
	return n
}

// offer makes a public ledger, and gives the nodes the job. fill may write to the ledger.
func (w *world) offer(name string, bytes int64, fill func(*repo.Repository)) objectstore.Hash {
	dir := filepath.Join(w.home, "acme", name)
	check(os.MkdirAll(dir, 0o700))
	same := repo.Options{Random: rand.NewChaCha8(sha256.Sum256([]byte(name))), Now: func() time.Time { return time.Unix(1.7e9, 0) }} // the same id in each run
	check(must(repo.Init(dir, w.boss, same)).Close())
	id := w.write(name, func(r *repo.Repository) {
		check(r.Change(w.Context(), w.boss, dd.SetVisibility{Public: true}))
		if fill != nil {
			fill(r)
		}
	})
	w.call("offer", map[string]any{"ledger": id.String(), "address": w.server.URL + "/acme/" + name, "bytes": bytes})
	return id
}

// write changes a ledger of the client, and publishes its head.
func (w *world) write(name string, fn func(*repo.Repository)) objectstore.Hash {
	r, done, err := w.origin.Use("acme/" + name)
	check(err)
	defer done()
	fn(r)
	must(r.Node(w.boss).Readable(nil))
	return r.Ledger().ID()
}

func (w *world) tables() Tables { return must(Read(w.Context(), w.hub)) }

func (w *world) placed() Placement { t := w.tables(); return Place(t.Members, t.Jobs) }

func (w *world) status(n *Node) Status {
	list := w.tables().Status()
	return list[slices.IndexFunc(list, func(s Status) bool { return s.Account == n.account })]
}

// work lets the nodes do their jobs.
func (w *world) work(nodes ...*Node) {
	for _, n := range nodes {
		check(n.refreshPlacement(w.Context()))
		n.reconcile(w.Context(), true)
	}
}

// round lets an hour pass, and then the nodes ask each other.
func (w *world) round(nodes ...*Node) {
	w.ahead.Add(int64(time.Hour))
	for _, n := range nodes {
		if check(n.refreshPlacement(w.Context())); n.tables.Member(n.account).State == In {
			check(n.witness(w.Context()))
		}
	}
}

func (n *Node) has(id objectstore.Hash) bool {
	_, err := os.Stat(filepath.Join(n.Dir, placeOf(id), ".aergo", "db"))
	return err == nil
}

// hold checks that the disks of these nodes have their ledgers, and no others but those of earlier placements.
func (w *world) hold(nodes []*Node, now Placement, earlier ...Placement) {
	w.Helper()
	for _, n := range nodes {
		for id, list := range now {
			had := slices.ContainsFunc(earlier, func(p Placement) bool { return slices.Contains(p[id], n.account) })
			if want := slices.Contains(list, n.account); n.has(id) != (want || had) {
				w.Fatalf("%s: has ledger %s: %v, has the job: %v", w.status(n).Name, id.Short(), n.has(id), want)
			}
		}
	}
}

// Nodes take their shares. One leaves, and only its jobs move. One claims a disk that it lacks, and loses its jobs within a day.
// With AERGO_SOAK there are ten nodes and 1,000 ledgers.
func TestHorde(t *testing.T) {
	tier.Slow(t)
	nodes, ledgers := 5, 6
	if os.Getenv("AERGO_SOAK") != "" {
		nodes, ledgers = 10, 1000
	}
	w := newWorld(t, nodes)
	var ids []objectstore.Hash
	for i := range ledgers {
		ids = append(ids, w.offer(fmt.Sprint("l", i), 250e6, nil))
	}
	w.work(w.nodes...)
	first := w.placed()
	w.hold(w.nodes, first)
	t.Logf("the nodes have %v copies", slices.Sorted(maps.Values(shares(first))))

	gone := w.nodes[slices.IndexFunc(w.nodes, func(n *Node) bool { return n.has(ids[0]) })]
	honest := slices.DeleteFunc(slices.Clone(w.nodes), func(n *Node) bool { return n == gone })
	check(gone.Hub.Call(t.Context(), "leave", nil))
	w.server.Close() // so the copies come from other nodes
	w.work(honest...)
	second := w.placed()
	onlyItsJobsMove(t, first, second, gone.account)
	w.hold(honest, second)
	t.Logf("a node has left, and its %d copies have moved", shares(first)[gone.account])

	liar, joined := w.join(1e18), w.hub.Ledger().Now()
	check(os.MkdirAll(filepath.Join(liar.Dir, Folder), 0o700))
	for _, id := range ids[max(ledgers/10, 2):] { // it has no room for these
		check(os.WriteFile(filepath.Join(liar.Dir, placeOf(id)), nil, 0o600))
	}
	w.work(liar)
	if s := w.status(liar); s.Copies != ledgers || !liar.has(ids[0]) {
		t.Fatalf("the liar has not attracted the jobs: %+v", s)
	}
	all := append(slices.Clone(honest), liar)
	w.round(all...)
	w.ahead.Add(int64(8 * time.Hour))
	for w.status(liar).State == In {
		if w.round(all...); w.hub.Ledger().Now().Sub(joined) > 24*time.Hour {
			t.Fatalf("after a day: %+v", w.status(liar))
		}
	}
	t.Logf("after %.0f hours the liar is %s", w.hub.Ledger().Now().Sub(joined).Hours(), w.status(liar).Health())
	w.hold(honest, w.placed())
	w.round(honest...)
	w.round(honest...)
	for _, n := range honest {
		if s := w.status(n); s.State != In || s.Missed > 0 || s.Copies > 0 && (s.Asked == 0 || s.Blocks != int64(s.Copies)) {
			t.Errorf("an honest node: %+v", s)
		}
	}

	if w.work(gone); !gone.has(ids[0]) {
		t.Error("a copy is deleted at once")
	}
	w.ahead.Add(int64(keptRounds * time.Hour))
	w.work(gone)
	w.hold([]*Node{gone}, w.placed())
	if liar.step(t.Context()); w.status(liar).State != In {
		t.Errorf("after its pause: %+v", w.status(liar))
	}
}

const notes = `DIALECT 1;
CREATE TABLE note (id INTEGER PRIMARY KEY, text TEXT, paper FILE);
CREATE ACTION add(:id INTEGER, :text TEXT, :paper FILE DEFAULT NULL) PUBLIC AS BEGIN INSERT INTO note VALUES (:id, :text, :paper); END;`

func (w *world) note(r *repo.Repository, id int, paper any) objectstore.Hash {
	if id == 1 {
		must(r.Deploy(w.Context(), w.boss, "", "notes", notes))
	}
	return must(r.Call(w.Context(), w.boss, repo.Call{Contract: "notes", Action: "add", Args: map[string]any{"id": id, "text": "secret", "paper": paper}})).Transaction
}

// Witnesses find a node that falls behind, loses a file or dies. They do not blame it for what the ledger's owner does.
func TestWitnesses(t *testing.T) {
	tier.Slow(t)
	w := newWorld(t, 3)
	a, b, c := w.nodes[0], w.nodes[1], w.nodes[2]
	var tx objectstore.Hash
	id := w.offer("shop", 250e6, func(r *repo.Repository) {
		papers := r.Files().NewWriter()
		paper := must(papers.Write(strings.NewReader("a paper")))
		check(papers.Flush())
		w.note(r, 1, fmt.Sprint(paper.Size, "-", paper.Name))
		tx = w.note(r, 2, nil)
	})
	w.offer("large", 1000, nil)
	w.call("offer", map[string]any{"ledger": strings.Repeat("1", 64), "address": w.server.URL + "/acme/absent", "bytes": 1 << 28})
	is := func(n *Node, health string, lag int64) {
		t.Helper()
		if s := w.status(n); !strings.HasPrefix(s.Health(), health) || s.Lag != lag {
			t.Fatalf("%s, lag %d; expected %s, lag %d", s.Health(), s.Lag, health, lag)
		}
	}
	w.work(a, b)
	is(c, "not asked yet", 0)
	w.write("shop", func(r *repo.Repository) {
		check(r.Change(t.Context(), w.boss, dd.Erase{Reason: dd.ReasonSecret, Transactions: []objectstore.Hash{tx}}))
	})
	w.round(a, b, c)
	w.work(a, b, c) // c gets the block without the erased values, and the others erase them
	w.write("shop", func(r *repo.Repository) { w.note(r, 3, nil) })
	w.round(a, b, c)
	w.work(a, b)
	w.round(a, b, c)
	is(c, "answered 2 of 2", 1) // the new block is not due yet
	for i := 0; w.status(c).Missed == 0 && i < 30; i++ {
		w.ahead.Add(int64(-59 * time.Minute)) // so that c is not put out
		w.round(a, b)
	}
	is(c, "missed", 1)
	w.server.Close()
	w.work(c) // it fetches from the other nodes
	w.round(a, b)
	is(c, "answered 2 of 2", 0)

	stranger := &Node{Key: ed25519.NewKeyFromSeed(make([]byte, 32)), clients: map[string]*sync.Client{}}
	if _, err := stranger.sendChallenge(t.Context(), w.tables().Member(c.account), challenge{Ledger: id, Salt: "x"}); err != errLacks {
		t.Errorf("a stranger gets an answer: %v", err)
	}

	check(os.RemoveAll(filepath.Join(c.Dir, placeOf(id), ".aergo", "files")))
	_ = c.Host.Clone(t.Context(), placeOf(id), id, nil) // it closes the copy
	w.round(a, b)
	is(c, "missed 2 of 2: it cannot show block", 0)
	w.servers[2].Close()
	w.ahead.Add(int64(12 * time.Hour))
	w.round(a, b)
	is(c, "put out until", 0)
	if w.status(c).Why != errSilent.Error() || w.status(a).State != In {
		t.Errorf("%+v", w.tables().Status())
	}
	if err := c.enter(t.Context()); !fault.Is(err, "AG0410") {
		t.Errorf("it joins again at once: %v", err)
	}
}

// A stand-by that alone cannot reach the producer does not take over.
func TestTakeOverNeedsAWitness(t *testing.T) {
	tier.Slow(t)
	w := newWorld(t, 2)
	standbys := []objectstore.Account{w.nodes[0].account, w.nodes[1].account}
	id := w.offer("shop", 250e6, func(r *repo.Repository) {
		for _, a := range standbys {
			check(r.Change(t.Context(), w.boss, dd.Grant{Role: dd.Machine, Pattern: "*", Account: a}))
		}
		check(r.Change(t.Context(), w.boss, must(change.Protection(r.Ledger(), "main", ledger.Protection{Standbys: standbys}))))
		check(r.Change(t.Context(), w.boss, must(change.DirectoryProducer(r.Ledger(), keys.Account(w.boss), standbys, ""))))
	})
	w.work(w.nodes...)
	first, second := w.nodes[0], w.nodes[1]
	if w.placed()[id][0] != first.account {
		first, second = second, first
	}
	tries := func() objectstore.Account {
		r, done, err := first.Host.Use(placeOf(id))
		check(err)
		defer done()
		t.Log(first.takeOver(t.Context(), r, first.replicas[id].job))
		return must(producerOf(r))
	}
	if tries() != keys.Account(w.boss) {
		t.Fatal("it has taken over from a producer that another node reaches")
	}
	w.server.Close()
	w.ahead.Add(int64(time.Hour))
	if w.work(second); tries() != first.account {
		t.Fatal("it has not taken over")
	}
	w.call("withdraw", map[string]any{"ledger": id.String()})
	w.ahead.Add(int64(keptRounds * time.Hour))
	if w.work(first, second); !first.has(id) || second.has(id) {
		t.Errorf("after the job, the producer has the ledger: %v, the other node: %v", first.has(id), second.has(id))
	}
}

// A node neither sends a ledger to the address of a client who is not its admin, nor follows that address.
func TestJobOfAStranger(t *testing.T) {
	tier.Slow(t)
	w := newWorld(t, 1)
	n, id := w.nodes[0], w.offer("shop", 250e6, nil)
	w.work(n)
	var asked atomic.Int64
	j := n.replicas[id].job
	j.Client, j.Standby = keys.Account(ledgertest.Key("mallory")), true
	j.Address = w.serve(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { asked.Add(1) })).URL + "/shop"
	for _, h := range []*replica{n.replicas[id], {}} { // the second as after a restart
		if err := n.runJob(t.Context(), j, 0, h, true); !fault.Is(err, "AG0502") || asked.Load() > 0 || h.end != nil || h.silent {
			t.Errorf("%v after %d requests: %+v", err, asked.Load(), h)
		}
	}
	w.write("shop", func(r *repo.Repository) {
		laptop, phone := ledgertest.Key("laptop"), ledgertest.Key("phone")
		d, _, err := keys.Joint(1, []string{keys.PublicLine(laptop, ""), keys.PublicLine(phone, "")})
		check(err)
		check(r.Change(t.Context(), w.boss, dd.SetKeys{Account: keys.Account(w.boss), Descriptor: d}))
		old, present := Job{Client: keys.Account(w.boss)}.allowed(r), Job{Client: keys.Account(phone)}.allowed(r)
		if old == nil || present != nil {
			t.Errorf("the owner's old key: %v, a present key: %v", old, present)
		}
	})
}

// Many hooks with one module do not get more room than the job reserves.
func TestModulesCount(t *testing.T) {
	tier.Slow(t)
	w := newWorld(t, 0)
	w.offer("shop", 250e6, func(r *repo.Repository) {
		const size = 1 << 20
		files := r.Files().NewWriter()
		module := must(files.Write(strings.NewReader(strings.Repeat("m", size))))
		check(files.Flush())
		w.note(r, 1, fmt.Sprint(module.Size, "-", module.Name))
		var hooks []DelegatedHook
		for i := range 5 {
			hooks = append(hooks, DelegatedHook{Hook: hook.Hook{Name: fmt.Sprint("h", i), On: hook.Block, Program: []string{""}}, Module: module.Name.String(), Seed: make([]byte, ed25519.SeedSize)})
		}
		reserved := tenant.SizeOf(r.Dir()) + 5*size/2
		if err := install(r, hooks, reserved); !fault.Is(err, "AG0744") || tenant.SizeOf(r.Dir()) > reserved {
			t.Errorf("%v, with %d of %d bytes", err, tenant.SizeOf(r.Dir()), reserved)
		}
		check(install(r, hooks[:2], reserved)) // a module that is there does not count twice
	})
}

// An admin who has just been revoked moves the job to a server of his own, which hides the revocation.
func TestRevokedAdminMovesTheJob(t *testing.T) {
	tier.Slow(t)
	w := newWorld(t, 1)
	admin := dd.Grant{Role: dd.Admin, Pattern: "*", Account: keys.Account(ledgertest.Key("mallory"))}
	n, id := w.nodes[0], w.offer("shop", 250e6, func(r *repo.Repository) { check(r.Change(t.Context(), w.boss, admin)) })
	w.work(n)
	h := n.replicas[id]
	j := h.job
	j.Client = admin.Account
	check(n.runJob(t.Context(), j, 0, h, true))
	w.write("shop", func(r *repo.Repository) {
		check(r.Change(t.Context(), w.boss, dd.Revoke(admin)))
	})
	check(n.release(id, h)) // he ends the job first
	var asked atomic.Int64
	j.Address, j.Standby = w.serve(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { asked.Add(1) })).URL+"/shop", true
	if err := n.runJob(t.Context(), j, 0, h, true); !fault.Is(err, "AG0502") || asked.Load() > 0 || h.end != nil {
		t.Errorf("%v after %d requests", err, asked.Load())
	}
}

// Everybody at the hub can read the encrypted hooks of a job, and put them into a job of his own. They do not run there.
func TestHooksOfAnotherLedger(t *testing.T) {
	tier.Slow(t)
	w := newWorld(t, 1)
	n := w.nodes[0]
	var module string
	fill := func(r *repo.Repository) {
		files := r.Files().NewWriter()
		f := must(files.Write(strings.NewReader("a module")))
		check(files.Flush())
		module = f.Name.String()
		w.note(r, 1, fmt.Sprint(f.Size, "-", f.Name))
	}
	own, other := w.offer("shop", 250e6, fill), w.offer("thief", 250e6, fill)
	w.work(n)
	mail := DelegatedHook{Hook: hook.Hook{Name: "mail", On: "notes.none", Branch: "main", Program: []string{"", "password"}}, Module: module, Seed: make([]byte, ed25519.SeedSize)}
	mail.Ledger = own
	box := must(EncryptHooks([]DelegatedHook{mail}, w.tables().Members))
	for _, id := range []objectstore.Hash{own, other} {
		j := n.replicas[id].job
		j.Hooks = box
		err := n.runJob(t.Context(), j, 0, n.replicas[id], true)
		if list := must(hook.List(filepath.Join(n.Dir, placeOf(id), ".aergo"))); (len(list) == 1) != (id == own) {
			t.Errorf("own ledger: %v, %d hooks, %v", id == own, len(list), err)
		}
	}
}
