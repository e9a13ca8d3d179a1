package mergeoracle

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
)

const (
	// maxNeedlessPercent bounds the share of the merges, pulls, rebases, cherry-picks and pushes that stop although no intentions collide.
	maxNeedlessPercent = 3
	// maxUndonePercent bounds the merges of files that bring back what a choice has given up, after it has taken another way.
	maxUndonePercent = 1
	// maxReports is how many failed histories of one kind are shortened and printed.
	maxReports = 3
	// releaseSample says that one of so many ledgers is verified by the released programs.
	releaseSample = 10
	// remoteShare says that a server and a host each get one history for so many that AERGO_HISTORIES asks for.
	remoteShare = 5
)

// A tally counts events by their names.
type tally map[string]int

const (
	exchanges     = "merges, pulls, rebases, cherry-picks and pushes"
	pushes        = "pushes"
	stops         = "stops"
	needlessStops = "needless stops"
	guarded       = "stops by the older guards, which open no merge"
	choices       = "choices"
	keptBoth      = "choices to keep both rows"
	undoneChoices = "merges that brought back what an earlier choice had given up"
	orphaning     = "choices that were refused, because bills refer to the customer that would go"
	aborted       = "stops that were aborted"
	endedEarly    = "histories that ended early, at a table that the model cannot describe"
	byReleases    = "ledgers that the released programs verified"
)

func TestMergesLoseNoWork(t *testing.T) {
	t.Run(string(inFolder), func(t *testing.T) { judgeAll(t, inFolder.story, historyCount(t, tier.Rounds(3, 30), 1)) })
	for _, where := range []deployment{onServer, onHost} {
		t.Run(string(where), func(t *testing.T) {
			tier.Slow(t)
			judgeAll(t, where.story, historyCount(t, 3, remoteShare))
		})
	}
}

func (where deployment) story(seed uint64) story { return storyIn(where, seed) }

// judgeAll plays so many histories.
func judgeAll(t *testing.T, draw func(seed uint64) story, count int) {
	o := &oracle{t: t, releases: strings.Fields(os.Getenv("AERGO_LATER_RELEASES")), counts: tally{}, failures: map[failureKind]int{}}
	if testing.Short() {
		o.releases = nil
	}

	forEachSeed(t, count, func(seed uint64) { o.judge(draw(seed)) })
	o.summarize(count)
}

// forEachSeed calls judge with so many seeds, on all processors.
func forEachSeed(t *testing.T, count int, judge func(seed uint64)) {
	seeds := make(chan uint64)
	var workers sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for next := range seeds {
				judge(next)
			}
		})
	}
	first := seed.New(t)
	for i := range uint64(count) {
		seeds <- first + i
	}
	close(seeds)
	workers.Wait()
}

// historyCount returns one of every share histories that the settings ask for, or else the usual number.
func historyCount(t *testing.T, usual, share int) int {
	if playsOneHistory() {
		return 1
	}
	setting := os.Getenv("AERGO_HISTORIES")
	if setting == "" {
		return usual
	}

	count, err := strconv.Atoi(setting)
	if err != nil || count < 1 {
		t.Fatalf("AERGO_HISTORIES takes a positive number, not %q", setting)
	}
	return max(count/share, 1)
}

func playsOneHistory() bool {
	return os.Getenv("AERGO_SEED") != ""
}

// An oracle plays histories, and adds up what happens in them.
type oracle struct {
	t        *testing.T
	releases []string // folders with bin/aergo

	mu       sync.Mutex // guards the counts and the failures
	counts   tally
	failures map[failureKind]int
}

// An outcome is what happened in one history.
type outcome struct {
	commands []string
	counts   tally
	err      error
}

func (o *oracle) judge(s story) {
	if s.isKnownToFail() && !playsOneHistory() {
		return
	}

	played := o.play(s)
	kind := kindOf(played.err)
	if playsOneHistory() && kind == "" {
		o.t.Log("\n" + strings.Join(played.commands, "\n"))
	}

	earlier := o.record(played)
	if kind == "" {
		return
	}
	if earlier >= maxReports {
		o.t.Errorf("AERGO_SEED=%d: %s", s.seed, kind)
		return
	}

	short := shorten(s.steps, played, func(steps []step) outcome {
		shorter := s
		shorter.steps = steps
		return o.play(shorter)
	})
	o.t.Errorf("%v\nThese steps of the history are enough:\n%s\nTo repeat it: %s", short.err, strings.Join(short.commands, "\n"), s.commandToRepeat())
}

func (s story) commandToRepeat() string {
	if s.undoes {
		return fmt.Sprintf("AERGO_SEED=%d go test ./internal/testing/mergeoracle -run UndoneDeletionsOfFiles", s.seed)
	}
	if s.hasRules {
		return fmt.Sprintf("AERGO_SEED=%d go test ./internal/testing/mergeoracle -run RulesOfFiles", s.seed)
	}
	if s.tracksFile {
		return fmt.Sprintf("AERGO_SEED=%d go test ./internal/testing/mergeoracle -run MergesOfFiles", s.seed)
	}
	return fmt.Sprintf("AERGO_SEED=%d go test ./internal/testing/mergeoracle -run MergesLoseNoWork/%s", s.seed, s.deployment)
}

// record adds an outcome to the totals. It returns how many earlier histories have failed in the same way.
func (o *oracle) record(played outcome) int {
	o.mu.Lock()
	defer o.mu.Unlock()
	for name, n := range played.counts {
		o.counts[name] += n
	}
	if played.err == nil {
		return 0
	}

	kind := kindOf(played.err)
	o.failures[kind]++
	return o.failures[kind] - 1
}

// shorten leaves out each step without which the history still fails in the same way.
func shorten[Steps ~[]Step, Step any](steps Steps, played outcome, play func(Steps) outcome) outcome {
	for i := len(steps) - 1; i >= 0; i-- {
		shorter := slices.Delete(slices.Clone(steps), i, i+1)
		if again := play(shorter); kindOf(again.err) == kindOf(played.err) {
			steps, played = shorter, again
		}
	}
	return played
}

func (o *oracle) play(s story) outcome {
	scratch := o.t.TempDir()
	defer os.RemoveAll(scratch)
	dir := ""
	isSampled := len(o.releases) > 0 && s.seed%releaseSample == 0
	if isSampled || s.tracksFile {
		dir = filepath.Join(scratch, ownFolder)
	}
	d := newDriver(o.t.Context(), s.deployment, scratch)
	if err := d.open(dir); err != nil {
		return outcome{err: errors.Join(err, d.close())}
	}

	counts, err := s.playWith(d, dir)
	err = errors.Join(err, d.close())
	if err == nil && isSampled {
		counts[byReleases]++
		err = verifyWithReleases(o.t.Context(), o.releases, dir)
	}
	return outcome{commands: d.commands, counts: counts, err: err}
}

// playWith plays the story on a new ledger in dir.
func (s story) playWith(d *driver, dir string) (tally, error) {
	if s.tracksFile {
		h := newFileHistory(s, d, dir)
		return h.counts, h.play()
	}

	h := &history{story: s, driver: d, ids: newIdentities(), state: map[string]branch{}, units: map[objectstore.Hash]*unit{}, counts: tally{}}
	h.drafted = map[int64]*unit{}
	h.minding = os.Getenv("AERGO_NEEDLESS") != ""
	return h.counts, h.play()
}

func verifyWithReleases(ctx context.Context, releases []string, dir string) error {
	for _, release := range releases {
		verify := exec.CommandContext(ctx, filepath.Join(release, "bin", "aergo"), "-C", dir, "verify", "--full")
		verify.Env = []string{"HOME=" + filepath.Join(dir, "home"), "TMPDIR=" + os.TempDir()}
		if output, err := verify.CombinedOutput(); err != nil {
			return failf(notVerified, "%s: %v\n%s", release, err, output)
		}
	}
	return nil
}

// logCounts logs the totals, and returns the percentage of needless stops.
func (o *oracle) logCounts(histories int) float64 {
	lines := []string{fmt.Sprintf("%6d histories", histories)}
	for _, name := range slices.Sorted(maps.Keys(o.counts)) {
		lines = append(lines, fmt.Sprintf("%6d %s", o.counts[name], name))
	}
	for _, kind := range slices.Sorted(maps.Keys(o.failures)) {
		lines = append(lines, fmt.Sprintf("%6d histories failed: %s", o.failures[kind], kind))
	}
	share := 100 * float64(o.counts[needlessStops]) / float64(max(o.counts[exchanges], 1))
	o.t.Logf("\n%s\n%.1f %% of the %s stopped needlessly.", strings.Join(lines, "\n"), share, exchanges)
	return share
}

func (o *oracle) summarize(histories int) {
	share := o.logCounts(histories)

	// The share of a few histories says nothing.
	if histories >= 100 && share > maxNeedlessPercent {
		o.t.Errorf("more than %d %% stopped needlessly; AERGO_NEEDLESS=1 shows their histories", maxNeedlessPercent)
	}
	if histories >= 100 && 100*o.counts[undoneChoices] > maxUndonePercent*o.counts[exchanges] {
		o.t.Errorf("more than %d %% have undone a choice", maxUndonePercent)
	}
}
