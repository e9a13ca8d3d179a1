package repo_test

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/repo"
)

// A saga is the story of the torture tests: chapters of steps, each of which changes the ledger once. The clock and the random
// bytes depend only on the seed and the step, so every process that plays a step makes the same block. An undisturbed run
// therefore says exactly what a ledger must hold after any fault.
type saga struct {
	*repo.Repository
	t     *testing.T
	seed  uint64
	dir   string
	disk  vfs.FS // of Pebble
	clock sameEachTime
}

type sagaStep struct {
	name string
	do   func(s *saga, chapter int) error
}

func calls(branch, id string, most int) sagaStep {
	return sagaStep{"call " + id, func(s *saga, chapter int) error {
		key, rng := keyOf("alice"), rand.New(rand.NewPCG(s.seed, uint64(chapter)))
		if most == 1 {
			_, err := s.Call(ctx, key, entry(branch, fmt.Sprint(id, chapter), rng.Int64N(100)))
			return err
		}
		var failed error
		w, err := s.NewWriter(key, branch, most+1, func(_ int, _ repo.Result, err error) { failed = errors.Join(failed, err) })
		if err != nil {
			return err
		}
		for i := range 1 + rng.IntN(most) {
			long := fmt.Sprint(id, chapter, "-", i, strings.Repeat("x", rng.IntN(400))) // so that the block lies on several pages
			err = errors.Join(err, w.Add(ctx, i, entry(branch, long, rng.Int64N(100))))
		}
		err = errors.Join(err, w.Close(ctx))
		return errors.Join(err, failed)
	}}
}

func errOf[T any](_ T, err error) error { return err }

var sagaChapter = []sagaStep{
	{"branch", func(s *saga, _ int) error { return errOf(s.CreateBranch("eu", "main", keyOf("alice"), false)) }},
	calls("eu", "picked", 1),
	calls("main", "own", 1),
	{"cherry-pick", func(s *saga, _ int) error {
		return errOf(s.CherryPick(ctx, keyOf("alice"), "eu", repo.PickOptions{Into: "main"}))
	}},
	calls("eu", "batch", 20),
	{"merge", func(s *saga, _ int) error {
		return errOf(s.Merge(ctx, keyOf("alice"), "eu", repo.MergeOptions{Into: "main"}))
	}},
	{"store states", func(s *saga, _ int) error { return s.Ledger().States().Save() }},
	calls("main", "reverted", 1),
	{"revert", func(s *saga, _ int) error {
		return errOf(s.Revert(ctx, keyOf("alice"), "main", repo.RevertOptions{Into: "main"}))
	}},
	calls("main", "undone", 1),
	{"undo", func(s *saga, _ int) error { return errOf(s.Undo(ctx, keyOf("alice"), "main", 1, "")) }},
	{"close and open", func(s *saga, _ int) error {
		if err := s.Close(); err != nil {
			return err
		}
		return s.open()
	}},
	{"rename", func(s *saga, _ int) error { return s.RenameBranch("eu", "old") }},
	{"delete", func(s *saga, _ int) error { return s.DeleteBranch("old", true) }},
	{"branch again", func(s *saga, _ int) error { return errOf(s.CreateBranch("us", "main", keyOf("alice"), false)) }},
	calls("us", "rebased", 1),
	calls("main", "ahead", 1),
	{"rebase", func(s *saga, _ int) error { return errOf(s.Rebase(ctx, keyOf("alice"), "main", "us", false)) }},
	{"delete again", func(s *saga, _ int) error { return s.DeleteBranch("us", true) }},
	{"migration", func(s *saga, chapter int) error {
		return errOf(s.Deploy(ctx, keyOf("alice"), "main", "journal", journalAfter(chapter+1)))
	}},
	{"tag", func(s *saga, chapter int) error {
		c, err := change.Tag(s.Ledger(), fmt.Sprint("v", chapter), "main", "")
		if err != nil {
			return err
		}
		return s.Change(ctx, keyOf("alice"), c)
	}},
	{"gc", func(s *saga, _ int) error { return errOf(s.Collect(ctx, true, false)) }},
}

// newSaga makes the ledger with which a saga begins, and leaves it open.
func newSaga(t *testing.T, seed uint64, dir string, disk vfs.FS) *saga {
	t.Helper()
	s := &saga{t: t, seed: seed, dir: dir, disk: disk}
	s.wind(-1)
	var err error
	if s.Repository, err = repo.InitOn(disk, dir, keyOf("alice"), s.options()); err != nil {
		t.Fatal(err)
	}
	s.must(errOf(s.Deploy(ctx, keyOf("alice"), "main", "journal", journal)))
	return s
}

func (s *saga) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *saga) options() repo.Options {
	return repo.Options{Random: &s.clock, Now: func() time.Time {
		s.clock.mu.Lock()
		defer s.clock.mu.Unlock()
		return s.clock.now
	}}
}

// wind sets the clock and the random bytes for a step.
func (s *saga) wind(step int) {
	s.clock.mu.Lock()
	defer s.clock.mu.Unlock()
	s.clock.now = time.Date(2026, 11, 1, 12, step, 0, 0, time.UTC)
	s.clock.src = rand.NewChaCha8(sha256.Sum256(fmt.Append(nil, s.seed, step)))
}

func (s *saga) open() error {
	r, err := repo.OpenOn(s.disk, s.dir, s.options())
	if err == nil {
		s.Repository = r
	}
	return err
}

func stepName(step int) string {
	return fmt.Sprintf("step %d (%s)", step, sagaChapter[step%len(sagaChapter)].name)
}

func (s *saga) play(step int) error {
	s.wind(step)
	if err := sagaChapter[step%len(sagaChapter)].do(s, step/len(sagaChapter)); err != nil {
		return fmt.Errorf("%s: %w", stepName(step), err)
	}
	return nil
}

// state is one line with the head of the directory, and with the head and a hash of all rows of each branch.
func (s *saga) state() (string, error) {
	directory, err := s.Ledger().DD().Head()
	if err != nil {
		return "", err
	}
	branches, err := s.Ledger().Branches()
	if err != nil {
		return "", err
	}
	line := fmt.Sprint("directory#", directory.Block().Number)
	for _, b := range branches {
		rows, err := s.Query(ctx, b.Name, "SELECT id, n FROM journal.entry UNION ALL SELECT entries, n FROM journal.total ORDER BY 1")
		if err != nil {
			return "", err
		}
		sum := sha256.New()
		for rows.Next() {
			fmt.Fprintln(sum, rows.Values()...)
		}
		err = rows.Err()
		rows.Close()
		if err != nil {
			return "", err
		}
		line += fmt.Sprintf(" %s#%d:%.12s:from=%.12s:rows=%.6x", b.Name, b.Number, b.Head.String(), b.From.String(), sum.Sum(nil))
	}
	return line, nil
}

// record plays so many steps undisturbed. It returns the state before each step, and the last state. played runs after each step.
func (s *saga) record(steps int, played func()) (states []string) {
	s.t.Helper()
	for step := 0; ; step++ {
		state, err := s.state()
		s.must(err)
		if states = append(states, state); step == steps {
			return states
		}
		s.must(s.play(step))
		played()
	}
}

// survived opens the ledger after a fault in a step. The ledger must be as before or as after the step, and as after it if the step
// was acknowledged. It must be valid, and the saga must go on as if nothing had happened.
func (s *saga) survived(states []string, step int, acknowledged, full bool) (err error) {
	s.wind(step)
	if err := s.open(); err != nil {
		return fmt.Errorf("the ledger does not open: %w", err)
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	now, err := s.state()
	switch {
	case err != nil:
		return err
	case now == states[step+1]:
		step++
	case acknowledged:
		return fmt.Errorf("what was acknowledged is lost:\n have %s\n want %s", now, states[step+1])
	case now != states[step]:
		return fmt.Errorf("the step is half done:\n have   %s\n before %s\n after  %s", now, states[step], states[step+1])
	}
	if _, err := s.Verify(ctx, audit.Options{Full: full}); err != nil || step+1 == len(states) {
		return err
	}
	if err := s.play(step); err != nil {
		return fmt.Errorf("the ledger does not go on: %w", err)
	}
	if now, err := s.state(); err != nil || now != states[step+1] {
		return fmt.Errorf("the ledger goes on otherwise: %v\n have %s\n want %s", err, now, states[step+1])
	}
	return nil
}

// continueMerge returns the condition of a torture's loop. The loop runs until it has counted short faults, or AERGO_TIMES faults, and until
// AERGO_SOAK is over.
func goOn(short int) func(count int) bool {
	if n, err := strconv.Atoi(os.Getenv("AERGO_TIMES")); err == nil {
		short = n
	}
	until := time.Now().Add(soak())
	return func(count int) bool { return count < short || time.Now().Before(until) }
}
