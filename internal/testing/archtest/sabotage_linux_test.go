package archtest

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// longestTrial bounds one run of a test. A test that hangs has noticed nothing.
const longestTrial = 10 * time.Minute

// TestSabotage runs each test of the promises in a build that has all sabotages. The test must pass while no sabotage acts, and fail
// for the stated reason under each of its sabotages.
func TestSabotage(t *testing.T) {
	if os.Getenv("AERGO_SABOTAGE") == "" {
		t.Skip("it compiles most packages again: make sabotage")
	}
	says := map[string]map[string]string{} // by test and sabotage
	for _, s := range sabotages {
		for _, n := range s.noticed {
			if says[n.test] == nil {
				says[n.test] = map[string]string{}
			}
			says[n.test][s.what] = n.says
		}
	}
	b := newBrokenBuild(t)
	for _, test := range slices.Sorted(maps.Keys(says)) {
		t.Run(strings.ReplaceAll(test, "/", "."), func(t *testing.T) {
			t.Parallel()
			run := b.runner(t, test)
			result, control := run(t, "")
			if result != "PASS" {
				t.Fatalf("without a sabotage, the test does not pass\n%s", control)
			}
			for _, what := range slices.Sorted(maps.Keys(says[test])) {
				t.Run(what, func(t *testing.T) {
					reason := regexp.MustCompile(".*(?:" + says[test][what] + ").*")
					if reason.MatchString(control) {
						t.Fatalf("the test says this also without a sabotage: %s", reason.FindString(control))
					}
					if result, out := run(t, what); result != "FAIL" {
						t.Errorf("the test has noticed nothing\n%s", out)
					} else if !reason.MatchString(out) {
						t.Errorf("the test fails, but does not say %q\n%s", says[test][what], out)
					} else {
						t.Logf("noticed: %.400s", strings.TrimSpace(reason.FindString(out)))
					}
				})
			}
		})
	}
}

// A brokenBuild has the test programs with all sabotages.
type brokenBuild struct {
	ctx          context.Context // ends at Ctrl-C, which does not reach the process groups of the tests
	dir, overlay string
	compiling    sync.Mutex
}

func newBrokenBuild(t *testing.T) *brokenBuild {
	ctx, stop := signal.NotifyContext(t.Context(), os.Interrupt, syscall.SIGTERM)
	t.Cleanup(stop)
	dir, replace := t.TempDir(), map[string]string{}
	write := func(text []byte) string {
		path := filepath.Join(dir, fmt.Sprint(len(replace)))
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	for path, text := range sabotaged(t) {
		replace[path] = write([]byte(text))
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		t.Fatal(err)
	}
	return &brokenBuild{ctx: ctx, dir: dir, overlay: write(text)}
}

// program returns the test program of a folder.
func (b *brokenBuild) program(t *testing.T, folder string) string {
	b.compiling.Lock()
	defer b.compiling.Unlock()
	program := filepath.Join(b.dir, filepath.Base(folder)+".test")
	if _, err := os.Stat(program); err != nil {
		if out, err := exec.CommandContext(b.ctx, "go", "test", "-c", "-vet=off", "-ldflags=-s -w", "-overlay", b.overlay, "-o", program, folder).CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
	return program
}

// runner compiles a test, and returns a function that runs it under a sabotage, or under none. The result is PASS, FAIL, SKIP or empty.
func (b *brokenBuild) runner(t *testing.T, test string) func(t *testing.T, sabotage string) (result, output string) {
	m := testInFolder.FindStringSubmatch(test)
	folder, name, subtest, length := filepath.Join("../../..", m[1]), m[2], m[3], m[4]
	program := b.program(t, folder)
	return func(t *testing.T, sabotage string) (result, output string) {
		c := exec.CommandContext(b.ctx, program, "-test.v", "-test.failfast", "-test.timeout", longestTrial.String(), "-test.run", "^"+name+"$"+subtest)
		c.Env = append(os.Environ(), "AERGO_SEED=", "AERGO_SEEDS=1", "AERGO_SOAK="+length, "AERGO_TEST_OVERLAY="+b.overlay, "AERGO_TEST_SABOTAGE="+sabotage)
		c.Dir, c.SysProcAttr, c.WaitDelay = folder, &syscall.SysProcAttr{Setpgid: true}, time.Second
		out, err := c.CombinedOutput()
		if c.Process != nil {
			_ = syscall.Kill(-c.Process.Pid, syscall.SIGKILL) // a test that fails can leave its servers behind
		}
		if output = string(out); c.ProcessState == nil || b.ctx.Err() != nil || strings.Contains(output, "panic: test timed out") {
			t.Fatalf("the test has not come to its end: %v\n%s", err, out)
		}
		if m := regexp.MustCompile(`--- (\w+): ` + name + subtest + ` `).FindStringSubmatch(output); m != nil {
			result = m[1]
		}
		return result, output
	}
}
