package repo_test

import (
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// TestCouncilStorm is the simulator of package consensus with real repositories, in virtual time. Messages are lost, late and doubled,
// the network splits, machines die and come back with wrong clocks or with an old copy of their folder, and hours pass. In every third
// storm one producer lies in all ways of TestALiar. At no time may two honest producers have different blocks with one number, and when
// the storm is over, all that was final is in all copies. AERGO_SEED=n draws one storm, AERGO_SOAK=1h draws for so long.
func TestCouncilStorm(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	manyTimes(t, 3, inVirtualTime(storm))
}

func inVirtualTime(draw func(t *testing.T, seed uint64)) func(t *testing.T, seed uint64) {
	return func(t *testing.T, seed uint64) {
		virtually(t, func(t *testing.T) { draw(t, seed) }, fmt.Sprint("AERGO_SEEDS=", seed))
	}
}

// storms is the weather of a council.
type storms struct {
	*council
	rng      *rand.Rand
	machines map[string]*story
	names    []string

	mu   sync.Mutex
	cut  objectstore.Account   // nobody reaches it
	bad  float64               // part of the messages that is lost
	side []objectstore.Account // they reach only each other

	sold int // sales that a machine has stored

	finals map[string]string // number of a block: its id and who had it
}

func storm(t *testing.T, seed uint64) {
	var hours atomic.Int64
	o := repo.Options{Now: func() time.Time { return time.Now().Add(time.Duration(hours.Load()) * time.Hour) }}
	names := []string{"acme", "bolt", "cargo", "dock"}
	_, c, machines := gather(t, o, names...)
	w := &storms{council: c, rng: rand.New(rand.NewPCG(seed, 1)), machines: machines, names: names, finals: map[string]string{}}
	luck := rand.New(rand.NewPCG(seed, 2))
	c.mu.Lock()
	c.carry = func(from, to objectstore.Account, arrives func()) {
		w.mu.Lock()
		lost, twice, late := luck.Float64() < w.bad || from == w.cut || to == w.cut || slices.Contains(w.side, from) != slices.Contains(w.side, to), luck.Float64() < w.bad/2, time.Duration(0)
		if w.bad > 0 && luck.IntN(4) == 0 {
			late = time.Duration(luck.IntN(300)) * time.Millisecond
		}
		w.mu.Unlock()
		if lost {
			return
		}
		time.Sleep(late)
		if arrives(); twice {
			arrives()
		}
	}
	c.mu.Unlock()

	var liars []objectstore.Account
	if seed%3 == 0 {
		w.dockLies()
		names, liars = w.names, accountsOf("dock")
	}
	var old, of string // a copy of a machine's folder
	restored := false
	dies := func(name string) {
		off := time.Duration(w.rng.IntN(101)-50) * time.Second
		machines[name].o.Now = func() time.Time { return o.Now().Add(off) }
		w.restart(name, machines[name].killed().dir, true)
	}
	for step := range 14 {
		w.mu.Lock()
		w.bad, w.cut, w.side = []float64{0, 0.1, 0.4}[w.rng.IntN(3)], "", nil
		w.mu.Unlock()
		name := names[w.rng.IntN(len(names))]
		what := w.rng.IntN(9)
		switch what {
		case 0:
			w.mu.Lock()
			w.cut = accountsOf(name)[0]
			w.mu.Unlock()
		case 1:
			hours.Add(1)
		case 2:
			dies(name)
		case 3:
			old, of = machines[name].killed().dir, name
		case 4: // somebody puts an old copy back
			if old != "" && liars == nil {
				w.calm(&hours)
				w.restart(of, old, false)
				old, restored = "", true
			}
		case 5:
			c.stops[name]()
			w.sells(names, name)
			c.sit(name, machines[name])
		case 6:
			w.mu.Lock()
			w.side = accountsOf(name, "dock")
			w.mu.Unlock()
			for _, at := range names { // each side has calls of its own, and time to skip the rounds of the other side
				w.sellsAt(at)
			}
			time.Sleep(10 * repo.RoundTime)
		case 7: // the power fails everywhere
			for _, name := range names {
				dies(name)
			}
		}
		w.sells(names, "")
		time.Sleep(time.Duration(w.rng.IntN(700)) * time.Millisecond)
		w.look()
		t.Logf("%d: %d %s", step, what, name)
	}
	w.calm(&hours)
	left := ""
	until(t, "all have the same, and nothing waits", func() bool {
		left = machines["bolt"].query("", stockOf)
		return !slices.ContainsFunc(names, func(name string) bool {
			return machines[name].query("", stockOf) != left || machines[name].waiting() > 0
		})
	})
	if want := fmt.Sprintln(100 - w.sold); left != want && !restored { // an old folder lacks the calls that waited only there
		t.Errorf("the stock is %s, not %s", left, want)
	}
	for _, name := range names { // no honest producer was accused, also none that came back with an old folder
		if r := machines[name].verify(); !slices.Equal(r.Liars, liars) {
			t.Errorf("%s verifies that %v have lied", name, r.Liars)
		}
		if together, err := machines[name].Node(nil).ValidatorStatus(machines[name].head("main").ID); err != nil || !slices.Equal(together.Liars, liars) {
			t.Errorf("%s says %+v, %v", name, together, err)
		}
	}
	w.look()
	t.Logf("%d blocks, stock %s, %d sold", len(w.finals), strings.TrimSpace(left), w.sold)
}

// dockLies replaces the last producer with a deceiver.
func (w *storms) dockLies() {
	dock, honest := w.machines["dock"], w.names[:3]
	w.stops["dock"]()
	delete(w.stops, "dock")
	if err := dock.Close(); err != nil {
		w.Fatal(err)
	}
	keys := map[objectstore.Account][]byte{}
	for _, name := range w.names {
		keys[accountsOf(name)[0]] = publicOf(keyOf(name))
	}
	arrives := func(from, to objectstore.Account, message []byte) {
		w.council.mu.Lock()
		other := w.on[to]
		w.council.mu.Unlock()
		if other != nil {
			_ = other.Node(nil).Hear(keys[from], message)
		}
	}
	me := accountsOf("dock")[0]
	l := deceives(w.T, []string{dock.killed().dir, dock.killed().dir}, dock.o.Now, accountsOf(honest...), func(to objectstore.Account, message []byte) {
		time.Sleep(latency)
		w.carry(me, to, func() { arrives(me, to, message) })
	})
	w.council.mu.Lock()
	defer w.council.mu.Unlock()
	w.names, w.speak = honest, func(from, to objectstore.Account, message []byte) {
		if to == me {
			_ = ears{l: l}.Hear(keys[from], message)
		} else {
			arrives(from, to, message)
		}
	}
}

// calm ends the storm until a new epoch has begun, in which all vote.
func (w *storms) calm(hours *atomic.Int64) {
	w.Helper()
	w.mu.Lock()
	w.bad, w.cut, w.side = 0, "", nil
	w.mu.Unlock()
	hours.Add(1)
	for range 2 { // the first block of the new hour ends the epoch
		if _, err := w.machines["bolt"].Call(ctx, keyOf("bolt"), sells(1)); err != nil {
			w.Fatalf("a sale after the storm: %v", err)
		}
		w.sold++
	}
}

// sells asks a machine that is on for sales.
func (w *storms) sells(names []string, off string) {
	for range w.rng.IntN(3) {
		if at := names[w.rng.IntN(len(names))]; at != off {
			w.sellsAt(at)
		}
	}
}

func (w *storms) sellsAt(name string) {
	m := w.machines[name]
	if _, err := m.Keep(m.askedBy(keyOf(name), sells(1))); err != nil {
		w.Errorf("%s: %v", name, err)
	}
	w.sold++
}

// look compares the final blocks of all machines with those that were final before.
func (w *storms) look() {
	w.Helper()
	for _, name := range w.names {
		for _, line := range strings.Fields(w.machines[name].query("", "SELECT number || ':' || lower(hex(block)) FROM log()")) {
			number, id, _ := strings.Cut(line, ":")
			if was, ok := w.finals[number]; ok && !strings.HasPrefix(was, id) {
				w.Fatalf("two final blocks #%s: %s at %s, and %s", number, id, name, was)
			} else if !ok {
				w.finals[number] = id + " at " + name
			}
		}
	}
}

// restart stops a machine at once and starts it with a copy of its folder. same tells that it is the same folder.
func (w *storms) restart(name, copied string, same bool) {
	w.Helper()
	m := w.machines[name]
	w.stops[name]()
	if err := m.Close(); err != nil {
		w.Fatal(err)
	}
	votes := filepath.Join(m.dir, ".aergo", "votes")
	err := filepath.WalkDir(m.dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || same && strings.HasPrefix(path, votes) {
			return err
		}
		return os.Remove(path)
	})
	if err == nil {
		err = filepath.WalkDir(copied, func(path string, d fs.DirEntry, err error) error {
			to := filepath.Join(m.dir, strings.TrimPrefix(path, copied))
			if err != nil || same && strings.HasPrefix(to, votes) {
				return err
			}
			if d.IsDir() {
				return os.MkdirAll(to, 0o700)
			}
			data, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			return os.WriteFile(to, data, 0o600)
		})
	}
	if err != nil {
		w.Fatal(err)
	}
	next := &story{T: w.T, key: m.key, dir: m.dir, o: m.o}
	if err := next.opens(next.o); err != nil {
		w.Fatal(fmt.Errorf("%s after it died: %w", name, err))
	}
	w.machines[name] = next
	w.sit(name, next)
}
