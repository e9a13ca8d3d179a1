package repo_test

import (
	"bufio"
	"crypto/sha256"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// sagaChild is the variable that makes TestTortureKills the process that is killed: "SEED STEPS FOLDER".
const sagaChild = "AERGO_TEST_SAGA"

// playUntilKilled opens the ledger, prints its state, reads the number of the next step, and prints "done" after each step. The
// process sends SIGKILL to itself, at a random write or after a random time. A signal from the parent would be as deadly, but on a
// busy machine it would mostly find the process waiting between two steps.
func playUntilKilled(t *testing.T, order string) {
	var odds atomic.Int64 // one of so many writes is the last
	die := func() {
		self, _ := os.FindProcess(os.Getpid())
		_ = self.Kill()
		time.Sleep(time.Hour)
	}
	doom := func() {
		if rand.IntN(2) == 0 {
			time.AfterFunc(rand.N(time.Millisecond<<rand.IntN(6)), die)
		} else {
			odds.Store(2 << rand.IntN(4))
		}
	}
	s, step, steps := &saga{t: t}, 0, 0
	s.disk = errorfs.Wrap(vfs.Default, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if n := odds.Load(); n > 0 && op.Kind.ReadOrWrite() == errorfs.OpIsWrite && rand.Int64N(n) == 0 {
			die()
		}
		return nil
	}))
	s.must(errOf(fmt.Sscanf(order, "%d %d %q", &s.seed, &steps, &s.dir)))
	s.wind(steps)
	recovering := rand.IntN(10) == 0 // it dies while it recovers from the last kill
	if recovering {
		doom()
	}
	s.must(s.open())
	state, err := s.state()
	if s.must(err); recovering {
		die()
	}
	fmt.Println(state)
	s.must(errOf(fmt.Scan(&step)))
	for last := step + rand.IntN(2); step < steps; step++ {
		if step == last {
			doom()
		}
		s.must(s.play(step))
		fmt.Println("done")
	}
	os.Exit(0)
}

// TestTortureKills kills a process with SIGKILL while it plays a saga, again and again. After each kill the next process must find
// exactly the heads and rows of the last acknowledged step, or those of the step that was under way. At its end, each saga must
// pass a full verification.
func TestTortureKills(t *testing.T) {
	tier.Slow(t)
	if order := os.Getenv(sagaChild); order != "" {
		playUntilKilled(t, order)
	}
	t.Parallel()
	first, more := seed.New(t), goOn(10)
	rng := rand.New(rand.NewPCG(first, 8))
	steps := len(sagaChapter)
	if more(100) {
		steps *= 4
	}
	var kills, inOpen, late, acknowledged, sagas int
	var states []string
	for ; more(kills); sagas++ {
		seed, dir := first+uint64(sagas/20), t.TempDir()
		if sagas%20 == 0 {
			s := newSaga(t, seed, t.TempDir(), vfs.NewMem())
			states = s.record(steps, func() {})
			s.must(s.Close())
		}
		s := newSaga(t, seed, dir, vfs.Default)
		s.must(s.Close())
		for step := 0; step < steps; {
			child := exec.Command(os.Args[0], "-test.run=^TestTortureKills$")
			child.Env = append(os.Environ(), fmt.Sprintf("%s=%d %d %q", sagaChild, seed, steps, dir))
			in, err := child.StdinPipe()
			s.must(err)
			pipe, err := child.StdoutPipe()
			s.must(err)
			child.Stderr = child.Stdout
			s.must(child.Start())
			out := bufio.NewScanner(pipe)
			fail := func(format string, args ...any) {
				_ = child.Process.Kill()
				said := out.Text()
				for out.Scan() {
					said += "\n" + out.Text()
				}
				t.Fatalf("seed %d, after %d kills, %s: %s\n have %s", seed, kills, stepName(step), fmt.Sprintf(format, args...), said)
			}
			killed := func() bool { // and not ended by itself
				err := child.Wait()
				if child.ProcessState.ExitCode() > 0 && runtime.GOOS != "windows" {
					fail("%v", err)
				}
				return err != nil
			}
			if !out.Scan() && killed() {
				inOpen++
				continue
			}
			if out.Text() != states[step] {
				if out.Text() != states[step+1] {
					fail("the ledger is neither as before nor as after the step\n before %s\n after  %s", states[step], states[step+1])
				}
				step, late = step+1, late+1
			}
			s.must(errOf(fmt.Fprintln(in, step)))
			for ; out.Scan(); step, acknowledged = step+1, acknowledged+1 {
				if out.Text() != "done" {
					fail("the process has failed")
				}
			}
			if killed() && step < steps { // otherwise it had no work left
				kills++
			}
			if rng.IntN(16) == 0 {
				s.must(os.RemoveAll(filepath.Join(dir, ".aergo", "work")))
			}
		}
		if err := s.survived(states, steps-1, true, true); err != nil {
			t.Fatalf("seed %d, after %d kills: %v", seed, kills, err)
		}
		s.must(os.RemoveAll(dir))
		if sagas%10 == 9 {
			t.Logf("%d kills so far", kills)
		}
	}
	t.Logf("counted: %d kills in %d ledgers, and %d more while a ledger was opened; %d acknowledged steps, none lost; %d steps were stored but not yet acknowledged",
		kills, sagas, inOpen, acknowledged, late)
}

// digest hashes all names and bytes below a folder.
func digest(t *testing.T, to io.Writer, disk vfs.FS, dir string) {
	names, _ := disk.List(dir) // after a power cut, the folder may be missing
	slices.Sort(names)
	for _, name := range names {
		f, err := disk.Open(disk.PathJoin(dir, name))
		if err != nil {
			t.Error(err)
			return
		}
		n, _ := io.Copy(to, f) // a folder has no bytes
		fmt.Fprintln(to, name, n, f.Close())
	}
}

// TestTorturePowerCuts cuts the power before every write of a saga, and after every step. None, some or all of the pages that were
// not synced have reached the disk. The working tree is gone, or is that of another time. Equal disks count once.
func TestTorturePowerCuts(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	type cut struct {
		disk         *vfs.MemFS
		step         int
		acknowledged bool
		where        string
	}
	first, more := seed.New(t), goOn(1)
	long := more(100)
	var count, writes, sagas int
	for ; more(count); sagas++ {
		seed, mem := first+uint64(sagas), vfs.NewCrashableMem()
		rng := rand.New(rand.NewPCG(seed, 9))
		var mu sync.Mutex // Pebble writes from several goroutines
		var cuts []cut
		dir, step, seen := t.TempDir(), -1, map[string]bool{}
		cutNow := func(where string, acknowledged bool, percents ...int) {
			for _, percent := range percents {
				disk, sum := mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: percent, RNG: rng}), sha256.New()
				digest(t, sum, disk, filepath.Join(dir, ".aergo", "db"))
				if id := fmt.Sprint(step, acknowledged, sum.Sum(nil)); !seen[id] {
					seen[id] = true
					cuts = append(cuts, cut{disk, step, acknowledged, fmt.Sprintf("%s, with %d %% of what was not synced", where, percent)})
				}
			}
		}
		steps := len(sagaChapter)
		if long {
			steps *= 2
		}
		s := newSaga(t, seed, dir, errorfs.Wrap(mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
			mu.Lock()
			defer mu.Unlock()
			if step >= 0 && step < steps && op.Kind.ReadOrWrite() == errorfs.OpIsWrite {
				writes++
				percents := []int{0, 1 + rng.IntN(99), 100}
				if !long {
					percents = percents[rng.IntN(3):][:1]
				}
				cutNow(fmt.Sprintf("before operation %v on %s", op.Kind, filepath.Base(op.Path)), false, percents...)
			}
			return nil
		})))
		mu.Lock()
		step = 0
		mu.Unlock()
		states := s.record(steps, func() {
			mu.Lock()
			defer mu.Unlock()
			cutNow("after the answer", true, 0)
			step++
		})
		s.must(s.Close())
		for i, c := range cuts {
			if rng.IntN(16) == 0 {
				s.must(os.RemoveAll(filepath.Join(dir, ".aergo", "work")))
			}
			s.disk = c.disk
			if err := s.survived(states, c.step, c.acknowledged, i%16 == 0); err != nil {
				t.Fatalf("seed %d, %s, %s: %v", seed, stepName(c.step), c.where, err)
			}
			cuts[i].disk = nil
		}
		count += len(cuts)
		s.must(os.RemoveAll(dir))
		t.Logf("%d power cuts so far", count)
	}
	t.Logf("counted: %d power cuts that left different disks, at all %d writes of %d ledgers; nothing lost", count, writes, sagas)
}
