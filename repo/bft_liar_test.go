package repo_test

import (
	"bufio"
	"context"
	"encoding/json"
	"maps"
	"math/rand/v2"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	gosync "sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// TestALiar lets one of four producers lie as the liar of the simulator in package consensus does. It is a process of its own, and
// all talk over HTTPS. The others name it, keep the proof, and go on without it when the hour ends. AERGO_SOAK=10m lets it lie for
// so long.
func TestALiar(t *testing.T) {
	tier.Slow(t)
	if os.Getenv("AERGO_LIAR") != "" {
		lie(t, os.Getenv("AERGO_LIAR"))
		return
	}
	var hours atomic.Int64
	back := time.Since(time.Now().Truncate(time.Hour)) // the clocks begin with an hour, so no epoch ends before the test says so
	o := repo.Options{Now: func() time.Time { return time.Now().Add(time.Duration(hours.Load())*time.Hour - back) }}
	honest := []string{"acme", "bolt", "cargo"}
	s, c, machines := gather(t, o, append(honest, "dock")...)
	s.grant(dd.Writer, "main", "echo")
	s.grant(dd.Producer, "main", "echo")
	s.protect("main", ledger.Protection{Council: accountsOf("acme", "bolt", "cargo", "dock"), Standbys: accountsOf("echo")})
	at := s.serve()
	machines["echo"], _ = s.clone(keyOf("echo"), s.asks(at, keyOf("echo")), full)
	for _, name := range append(honest, "dock") {
		machines[name].fetch(s.asks(at, keyOf(name)))
	}
	left := 100
	sells := func(names ...string) {
		t.Helper()
		for _, name := range names {
			if _, err := machines[name].Call(ctx, keyOf(name), sells(1)); err != nil {
				t.Fatalf("a sale at %s: %v", name, err)
			}
			left--
		}
	}
	sells("acme")
	c.stands(map[string]*story{"dock": machines["dock"]}, "99")

	// From now on all talk over HTTPS, and the liar has two copies of its folder.
	c.stops["dock"]()
	delete(c.stops, "dock")
	if err := machines["dock"].Close(); err != nil {
		t.Fatal(err)
	}
	plan := plan{Folders: []string{machines["dock"].killed().dir, machines["dock"].killed().dir}, Addresses: map[objectstore.Account]string{}, Hours: filepath.Join(t.TempDir(), "hours"), Back: back}
	delete(machines, "dock")
	addresses := map[objectstore.Account]sync.Address{}
	for name, m := range machines {
		a := m.serveAs(keyOf(name))
		addresses[accountsOf(name)[0]], plan.Addresses[accountsOf(name)[0]] = a, a.String()
	}
	hour := func() {
		hours.Add(1)
		if err := os.WriteFile(plan.Hours, []byte(strconv.FormatInt(hours.Load(), 10)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	addresses[accountsOf("dock")[0]] = plan.starts(t)
	lines := map[[2]objectstore.Account]*sync.Client{}
	for _, from := range append(honest, "echo") {
		for to, a := range addresses {
			lines[[2]objectstore.Account{accountsOf(from)[0], to}] = machines[from].asks(a, keyOf(from))
		}
	}
	c.mu.Lock()
	c.speak = func(from, to objectstore.Account, message []byte) {
		_ = lines[[2]objectstore.Account{from, to}].Speak(ctx, message)
	}
	c.mu.Unlock()
	c.sit("echo", machines["echo"])
	machines["echo"].follows(keyOf("echo"), addresses[accountsOf("acme")[0]])

	soak, _ := time.ParseDuration(os.Getenv("AERGO_SOAK"))
	w := &storms{council: c, machines: machines, names: honest, finals: map[string]string{}}
	for begun := time.Now(); left > 90 || time.Since(begun) < soak && left > 10; {
		sells(honest[left%3])
		w.look()
	}
	id := s.head("main").ID
	for _, name := range honest {
		until(t, name+" has the proof", func() bool {
			lies, err := validatorset.Equivocations(machines[name].Ledger(), id)
			if err == nil && len(lies) == 0 && left > 10 { // the liar may have slept, and lies only about what it hears
				sells(honest[left%3])
			}
			return err == nil && len(lies) == 1 && lies[0].By == accountsOf("dock")[0]
		})
	}
	hour()
	sells(honest...) // the first block of the hour ends the epoch
	together, err := machines["acme"].Node(nil).ValidatorStatus(id)
	if err != nil {
		t.Fatal(err)
	}
	slices.Sort(together.Members)
	now := accountsOf("acme", "bolt", "cargo", "echo")
	slices.Sort(now)
	if !slices.Equal(together.Members, now) || !slices.Equal(together.Liars, accountsOf("dock")) {
		t.Errorf("after the hour %v make the blocks, and %v have lied", together.Members, together.Liars)
	}
	hour()
	sells("bolt", "cargo") // now echo may vote as well
	c.stops["acme"]()
	delete(c.stops, "acme")
	sells("bolt", "cargo")
	w.look()
	for _, name := range []string{"bolt", "cargo", "echo"} {
		until(t, name+" has all", func() bool { return machines[name].query("", stockOf) == strconv.Itoa(left)+"\n" })
		if r := machines[name].verify(); !slices.Equal(r.Liars, accountsOf("dock")) {
			t.Errorf("%s verifies that %v have lied", name, r.Liars)
		}
	}
}

// plan is what the liar's process has to know.
type plan struct {
	Folders   []string
	Addresses map[objectstore.Account]string
	Hours     string        // a file with the hours that the clocks are ahead
	Back      time.Duration // how far the clocks are behind without those
}

// starts begins the process of the liar, and returns its address.
func (p plan) starts(t *testing.T) sync.Address {
	data, err := json.Marshal(p)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(os.Args[0], "-test.run=^TestALiar$", "-test.v")
	cmd.Env = append(os.Environ(), "AERGO_LIAR="+string(data))
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
	lines := bufio.NewScanner(out)
	for lines.Scan() {
		if _, text, ok := strings.Cut(lines.Text(), "listens at "); ok {
			a, err := sync.ParseAddress(text)
			if err != nil {
				t.Fatal(err)
			}
			go func() {
				for lines.Scan() {
					if testing.Verbose() {
						t.Logf("the liar: %s", lines.Text())
					}
				}
			}()
			return a
		}
	}
	t.Fatal("the liar does not start")
	return sync.Address{}
}

// deceiver is a producer with two memories, who signs everything.
type deceiver struct {
	*testing.T
	twins  []*repo.Repository
	me     objectstore.Account
	others []objectstore.Account
	says   func(to objectstore.Account, message []byte)

	mu  gosync.Mutex
	old []said
}

func lie(t *testing.T, text string) {
	var p plan
	if err := json.Unmarshal([]byte(text), &p); err != nil {
		t.Fatal(err)
	}
	now := func() time.Time {
		data, _ := os.ReadFile(p.Hours)
		hours, _ := strconv.Atoi(string(data))
		return time.Now().Add(time.Duration(hours)*time.Hour - p.Back)
	}
	lines := map[objectstore.Account]*sync.Client{}
	for to, text := range p.Addresses {
		a, err := sync.ParseAddress(text)
		if err != nil {
			t.Fatal(err)
		}
		lines[to] = &sync.Client{Address: a, Key: keyOf("dock"), Now: now}
	}
	l := deceives(t, p.Folders, now, slices.Collect(maps.Keys(lines)), func(to objectstore.Account, message []byte) {
		soon, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		_ = lines[to].Speak(soon, message)
	})
	server := httptest.NewUnstartedServer(nil)
	server.EnableHTTP2 = true
	server.StartTLS()
	a := sync.Address{URL: server.URL + "/shop", Ledger: l.twins[0].Ledger().ID(), Server: sync.PinOf(server.Certificate())}
	server.Config.Handler = sync.Handler(sync.Options{
		Find: func(place string, _ []byte) (sync.Repository, bool) {
			return ears{l.twins[0].Node(keyOf("dock")), l}, place == "shop"
		},
		Server: a.Server, Now: now,
	})
	_, _ = os.Stdout.WriteString("listens at " + a.String() + "\n")
	time.Sleep(time.Hour) // until it is killed
}

// deceives lets dock take part once for each copy of its folder, until the test ends.
func deceives(t *testing.T, folders []string, now func() time.Time, others []objectstore.Account, says func(to objectstore.Account, message []byte)) *deceiver {
	l := &deceiver{T: t, me: accountsOf("dock")[0], others: others, says: says}
	var sitting gosync.WaitGroup
	t.Cleanup(sitting.Wait)
	for _, dir := range folders {
		r, err := repo.Open(dir, repo.Options{Now: now, Moved: true})
		if err == nil {
			_, _, err = r.RestoreHead("main") // "it is no old copy"
		}
		if err != nil {
			t.Fatal(err)
		}
		l.twins = append(l.twins, r)
		sitting.Go(func() {
			r.Node(keyOf("dock")).RunValidator(t.Context(), func(to objectstore.Account, message []byte) {
				if rand.IntN(3) > 0 {
					go l.says(to, message)
				}
			}, func(error) {})
		})
	}
	return l
}

// tells sends a message to some of the others.
func (l *deceiver) tells(m said) {
	data, err := wire.Marshal(m)
	if err != nil {
		l.Fatal(err)
	}
	for _, to := range l.others {
		if rand.IntN(3) > 0 {
			go l.says(to, data)
		}
	}
}

// ears has what the liar hears.
type ears struct {
	sync.Repository
	l *deceiver
}

func (e ears) Hear(key, message []byte) error {
	for _, r := range e.l.twins {
		if err := r.Node(keyOf("dock")).Hear(key, message); err != nil || message == nil {
			return err
		}
	}
	var m said
	if err := wire.Unmarshal(message, &m); err == nil && m.Message != nil {
		e.l.answers(m)
	}
	return nil
}

// answers lies about what somebody has said: see lie in package consensus.
func (l *deceiver) answers(m said) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.old) < 200 {
		l.old = append(l.old, m)
	} else {
		l.old[rand.IntN(200)] = m
	}
	if rand.IntN(10) == 0 { // what somebody else has said before
		l.tells(l.old[rand.IntN(len(l.old))])
	}
	g := l.twins[0].Ledger()
	head, err := branch.Head(g.Store(), m.Branch)
	if err != nil {
		l.Fatal(err)
	}
	b, err := g.History().Read(head)
	if err != nil {
		l.Fatal(err)
	}
	by, ok, err := validatorset.Next(g, m.Branch, b)
	place := by.Index(l.me)
	if err != nil || !ok || place < 0 || by.Epoch != m.Message.Epoch {
		return
	}
	signed := func(b simplex.Ballot) simplex.Signed {
		seal, err := by.Sign(b, l.me, keyOf("dock"))
		if err != nil {
			l.Fatal(err)
		}
		return simplex.Signed{Ballot: b, By: place, Sig: seal}
	}
	for _, v := range m.Message.Votes {
		for _, kind := range []simplex.Kind{simplex.Vote, simplex.Skip, simplex.Final} {
			x := simplex.Ballot{Kind: kind, Epoch: v.Epoch, Round: v.Round, Block: v.Block}
			if kind == simplex.Skip {
				x.Block = simplex.ID{}
			} else if x.Block == (simplex.ID{}) || rand.IntN(2) == 0 {
				continue
			}
			l.tells(said{Branch: m.Branch, Message: &simplex.Message{Epoch: v.Epoch, Votes: []simplex.Signed{signed(x)}}})
		}
		if rand.IntN(8) == 0 { // a certificate that nobody else has signed
			x := simplex.Certificate{Ballot: simplex.Ballot{Kind: simplex.Final, Epoch: v.Epoch, Round: v.Round, Block: simplex.ID(head)}}
			for p := range by.Members {
				x.Who[0] |= 1 << p
				x.Sigs = append(x.Sigs, signed(x.Ballot).Sig)
			}
			data, err := wire.Marshal(x)
			if err != nil {
				l.Fatal(err)
			}
			l.tells(said{Branch: m.Branch, Message: &simplex.Message{Epoch: v.Epoch, Certs: []simplex.Certificate{x}}})
			l.tells(said{Branch: m.Branch, Final: data})
		}
	}
	// Its turn: an old block again, on a parent that does not stand.
	if p := m.Message.Proposal; p != nil && by.Leader(p.Round+1) == place {
		again := *p
		again.Round, again.ParentRound = p.Round+1, p.Round
		x := simplex.Ballot{Kind: simplex.Vote, Epoch: by.Epoch, Round: again.Round, Block: p.Block}
		l.tells(said{Branch: m.Branch, Message: &simplex.Message{Epoch: by.Epoch, Votes: []simplex.Signed{signed(x)}, Proposal: &again}})
	}
}
