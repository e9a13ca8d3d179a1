package sync

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
)

// world is a network of copies in a bubble of package synctest, where time passes only while everybody waits. For each
// branch, a copy has the number of its newest block. The copy of the branch's producer counts up.
type world struct {
	mu    sync.Mutex
	rand  *rand.Rand
	busy  float64 // how often something is refused for a moment
	nodes []*node
	links [][2]int        // who calls whom
	cut   map[[2]int]bool // connections that carry nothing, and say nothing of it
	sent  int             // messages
	told  int             // those of them that carry news
}

type node struct {
	*world
	is      int
	heads   []uint64 // by branch
	changed chan struct{}
	got     int // how often somebody sent it blocks
	running context.Context
	stop    context.CancelFunc
	ended   sync.WaitGroup
}

func (w *world) random() float64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.rand.Float64()
}

func (w *world) n(n int) int { return int(w.random() * float64(n)) }

func (n *node) moved() <-chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.changed
}

// take moves branches, forward only. touched wakes all who wait, although nothing has moved.
func (n *node) take(heads []uint64, touched ...bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	moved := len(touched) > 0
	for i, number := range heads {
		if number > n.heads[i] {
			n.heads[i], moved = number, true
		}
	}
	if moved {
		close(n.changed)
		n.changed = make(chan struct{})
	}
}

// gets is take for what another copy sends.
func (n *node) gets(heads []uint64) {
	n.mu.Lock()
	n.got++
	n.mu.Unlock()
	n.take(heads)
}

func (n *node) has() []uint64 {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.heads)
}

func (n *node) news() (all News, err error) {
	has := n.has()
	time.Sleep(time.Duration(n.random() * float64(5*time.Millisecond))) // reading takes a while
	for i, number := range has {
		all.Heads = append(all.Heads, NewHead{Branch: objectstore.Hash{byte(i + 1)}, Block: objectstore.Hash{1, byte(number >> 8), byte(number)}, Number: number})
	}
	return all, nil
}

// carry takes a message from a to b. A cut connection is silent until one side gives up.
func (w *world) carry(ctx context.Context, a, b *node) error {
	wait := time.After(time.Millisecond + time.Duration(w.random()*float64(30*time.Millisecond)))
	w.mu.Lock()
	w.sent++
	cut := w.cut[[2]int{min(a.is, b.is), max(a.is, b.is)}]
	gone := errors.Join(a.running.Err(), b.running.Err()) != nil
	w.mu.Unlock()
	if cut {
		wait = time.After(3 * tick)
	}
	select {
	case <-wait:
	case <-ctx.Done():
	}
	if cut || gone {
		return errors.New("nobody answers")
	}
	return ctx.Err()
}

// call implements Pair: a copy that calls another one.
type call struct{ here, there *node }

func (p call) Moved() <-chan struct{} { return p.here.moved() }

func (p call) Watch(ctx context.Context, tell func(News)) error {
	if err := p.here.carry(ctx, p.here, p.there); err != nil {
		return err
	}
	ctx, end := context.WithCancel(ctx)
	defer end()
	defer context.AfterFunc(p.there.running, end)()
	return watching(ctx, p.there.moved, p.there.news, func(n *News) error {
		err := p.here.carry(ctx, p.there, p.here)
		if err == nil && n != nil {
			p.here.world.mu.Lock()
			p.here.told++
			p.here.world.mu.Unlock()
			tell(*n)
		}
		return err
	})
}

func (p call) Settle(ctx context.Context, there *News, anew bool) error {
	lacks, offers := anew, false
	for i, number := range p.here.has() {
		h, _ := there.Head(objectstore.Hash{byte(i + 1)})
		lacks, offers = lacks || h.Number > number, offers || h.Number < number
	}
	if p.here.random() < p.here.busy {
		return errors.New("try again")
	}
	if lacks {
		if err := p.here.carry(ctx, p.there, p.here); err != nil {
			return err
		}
		p.here.gets(p.there.has())
	}
	if offers {
		if err := p.here.carry(ctx, p.here, p.there); err != nil {
			return err
		}
		p.there.gets(p.here.has())
		now, _ := p.here.news()
		there.Add(now)
	}
	return nil
}

func (n *node) start(ctx context.Context) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.running, n.stop = context.WithCancel(ctx)
	for _, l := range n.links {
		if l[0] == n.is {
			link := &Link{Pair: call{n, n.nodes[l[1]]}, Random: n.random}
			n.ended.Go(func() { link.Run(n.running) })
		}
	}
}

func (w *world) alike() bool {
	for _, n := range w.nodes[1:] {
		if !slices.Equal(n.has(), w.nodes[0].has()) {
			return false
		}
	}
	return true
}

// makes lets the producer of a branch make blocks, one soon after the other.
func (w *world) makes(branch, blocks int) {
	for range blocks {
		p := w.nodes[branch]
		heads := p.has()
		heads[branch]++
		p.take(heads)
		time.Sleep(time.Duration(w.random() * float64(60*time.Millisecond)))
	}
}

// settles draws a network with its accidents, and tells how long all copies needed to be alike afterwards.
func settles(t *testing.T, seed uint64) {
	synctest.Test(t, func(t *testing.T) {
		ctx, end := context.WithCancel(t.Context())
		defer end()
		w := &world{rand: rand.New(rand.NewPCG(seed, 0)), busy: 0.2, cut: map[[2]int]bool{}}
		const branches = 2
		for i := range 3 + w.n(5) {
			n := &node{world: w, is: i, heads: make([]uint64, branches), changed: make(chan struct{}), running: ctx}
			if w.nodes = append(w.nodes, n); i > 0 {
				w.links = append(w.links, [2]int{i, w.n(i)})
			}
		}
		for range w.n(4) {
			if a, b := w.n(len(w.nodes)), w.n(len(w.nodes)); a != b {
				w.links = append(w.links, [2]int{a, b})
			}
		}
		for i, l := range w.links { // who calls is random, too
			if w.n(2) == 0 {
				w.links[i] = [2]int{l[1], l[0]}
			}
		}
		for _, n := range w.nodes {
			n.start(ctx)
		}
		for range 5 + w.n(40) {
			time.Sleep(time.Duration(w.random() * w.random() * w.random() * float64(3*time.Minute)))
			n, l := w.nodes[w.n(len(w.nodes))], w.links[w.n(len(w.links))]
			switch pair := [2]int{min(l[0], l[1]), max(l[0], l[1])}; w.n(6) {
			case 0:
				w.mu.Lock()
				w.cut[pair] = !w.cut[pair]
				w.mu.Unlock()
			case 1:
				n.stop()
				n.ended.Wait()
				time.Sleep(time.Duration(w.random() * w.random() * float64(time.Hour)))
				n.start(ctx)
			default:
				w.makes(w.n(branches), 1+w.n(4))
			}
		}
		w.mu.Lock()
		clear(w.cut)
		w.busy = 0
		w.mu.Unlock()
		most := 5*time.Minute + 3*tick + 10*time.Second // the longest pause, after a try that began just before
		for began := time.Now(); !w.alike(); time.Sleep(time.Second) {
			if time.Since(began) > most {
				t.Errorf("AERGO_SEED=%d: %d copies are not alike after %v", seed, len(w.nodes), most)
				break
			}
		}
		// Whoever is connected hears of a new block at once, even if its producer is just fetching a block of the other branch.
		time.Sleep(most)
		for range 5 {
			for range 1 + w.n(5) {
				w.makes(w.n(branches), 1)
			}
			if time.Sleep(time.Second); !w.alike() {
				t.Errorf("AERGO_SEED=%d: a new block is not everywhere after a second", seed)
			}
		}
		// Silence costs nothing but the ticks.
		w.mu.Lock()
		before, toldBefore := w.sent, w.told
		w.mu.Unlock()
		for range 60 {
			time.Sleep(time.Minute)
			w.nodes[w.n(len(w.nodes))].take(nil, true)
		}
		w.mu.Lock()
		if quiet := w.sent - before; quiet > len(w.links)*int(time.Hour/tick) {
			t.Errorf("AERGO_SEED=%d: %d messages in an hour without news", seed, quiet)
		}
		if told := w.told - toldBefore; told > 0 {
			t.Errorf("AERGO_SEED=%d: news was sent %d times in an hour without any", seed, told)
		}
		w.mu.Unlock()
		end()
		for _, n := range w.nodes {
			n.ended.Wait()
		}
	})
}

// TestCopiesSettle draws networks with cut cables, machines that die and new blocks. Afterwards all copies are alike.
func TestCopiesSettle(t *testing.T) {
	tier.Slow(t)
	first := seed.New(t)
	if os.Getenv("AERGO_SEED") != "" {
		settles(t, first)
		return
	}
	n := 500
	if os.Getenv("AERGO_SOAK") != "" {
		n = 5000
	}
	for round := range uint64(n) {
		if settles(t, first+round); t.Failed() {
			return
		}
	}
}

// TestFiftyCopies: a new block is everywhere within a second, and no copy gets it more often than it has neighbours.
func TestFiftyCopies(t *testing.T) {
	tier.Slow(t)
	const copies, neighbours = 50, 8
	synctest.Test(t, func(t *testing.T) {
		ctx, end := context.WithCancel(t.Context())
		defer end()
		w := &world{rand: rand.New(rand.NewPCG(1, 2))}
		for i := range copies {
			w.nodes = append(w.nodes, &node{world: w, is: i, heads: make([]uint64, 1), changed: make(chan struct{}), running: ctx})
			for _, step := range []int{1, 3, 9, 21} { // with those who call it, eight
				w.links = append(w.links, [2]int{i, (i + step) % copies})
			}
		}
		for _, n := range w.nodes {
			n.start(ctx)
		}
		time.Sleep(time.Minute)
		for range 20 {
			for _, n := range w.nodes {
				n.got = 0
			}
			began := time.Now()
			w.nodes[0].take([]uint64{w.nodes[0].has()[0] + 1})
			for !w.alike() {
				time.Sleep(time.Millisecond)
			}
			took := time.Since(began)
			time.Sleep(time.Second)
			most := 0
			for _, n := range w.nodes {
				most = max(most, n.got)
			}
			if took > time.Second || most > neighbours {
				t.Errorf("%v, and a copy got the block %d times", took, most)
			}
			t.Logf("%v, at most %d times", took, most)
		}
		end()
		for _, n := range w.nodes {
			n.ended.Wait()
		}
	})
}

// TestPlantedBugs leaves out one rule at a time, and TestCopiesSettle has to notice.
func TestPlantedBugs(t *testing.T) {
	if os.Getenv("AERGO_SOAK") == "" {
		t.Skip("it compiles the package for each rule: AERGO_SOAK=1 go test ./sync -run TestPlantedBugs")
	}
	for _, rule := range []struct{ what, file, is, becomes string }{
		{"connect again after a loss", "follow.go", "for pause := shortPause; ; pause = l.longer(pause) {\n\t\tworked", "for pause := shortPause; pause == shortPause; pause = 2 * pause {\n\t\tworked"},
		{"look for changes before settling", "follow.go", "err := l.Settle(ctx, &there, anew)", "err := l.Settle(ctx, &there, anew)\n\t\t\tmoved = l.Moved()"},
		{"settle after each change here", "follow.go", "case <-moved:", "case <-func() <-chan struct{} { _ = moved; return nil }():"},
		{"try again what could not be settled", "follow.go", "again = time.After(time.Until(retry))", "_ = again"},
		{"look for changes before reading", "news.go", "now, err := read()", "now, err := read()\n\t\tchanged = moved()"},
		{"begin with everything", "news.go", "any || first", "any && !first"},
		{"tell what is new", "news.go", "case <-changed:", "case <-func() <-chan struct{} { _ = changed; return nil }():"},
		{"say nothing without news", "news.go", "any || first {", "any || true {"},
		{"the pause has an end", "follow.go", "longPause  = 5 * time.Minute", "longPause  = 500 * time.Minute"},
	} {
		t.Run(rule.what, func(t *testing.T) {
			path, err := filepath.Abs(rule.file)
			if err != nil {
				t.Fatal(err)
			}
			source, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			if strings.Count(string(source), rule.is) != 1 {
				t.Fatalf("%s does not have this rule any more: %s", rule.file, rule.is)
			}
			dir := t.TempDir()
			changed, overlay := filepath.Join(dir, "changed.go"), filepath.Join(dir, "overlay.json")
			if err := errors.Join(os.WriteFile(changed, []byte(strings.Replace(string(source), rule.is, rule.becomes, 1)), 0o600),
				os.WriteFile(overlay, fmt.Appendf(nil, `{"Replace": {%q: %q}}`, path, changed), 0o600)); err != nil {
				t.Fatal(err)
			}
			test := exec.Command("go", "test", "-vet=off", "-count=1", "-overlay", overlay, "-run", "^TestCopiesSettle$", ".")
			test.Env = append(os.Environ(), "AERGO_SOAK=")
			out, err := test.CombinedOutput()
			if err == nil || !strings.Contains(string(out), "AERGO_SEED=") {
				t.Errorf("nobody noticed: %v %s", err, out)
			}
		})
	}
}
