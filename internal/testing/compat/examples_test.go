package compat_test

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/released"
)

// TestReleasedStories builds the Go examples of each release with today's packages, and runs them.
// The test of the same name in internal/cli plays the scripts and guides.
func TestReleasedStories(t *testing.T) {
	if os.Getenv("AERGO_ALL_STORIES") == "" {
		t.Skip("only for make released")
	}
	for _, release := range must(released.All(stored(""))) {
		dir := t.TempDir()
		check(release.Unpack(dir))
		check(os.CopyFS(dir, os.DirFS("testdata/fixtures"))) // what the examples took from other tests of their packages
		for _, story := range goStories(t, dir) {
			t.Run(release.Name+"/"+story, func(t *testing.T) {
				module := exampleModule{t, released.Path(dir, story), release.Env()}
				module.useTodaysCode()
				if err := release.Judge(story, module.failedTests()); err != nil {
					t.Error(err)
				}
				if _, err := os.Stat(filepath.Join(module.dir, "main.go")); err == nil {
					module.mustRun("run", ".")
				}
			})
		}
	}
}

// goStories returns the folders of an unpacked release that have examples of a package, or an example module.
func goStories(t *testing.T, dir string) (stories []string) {
	for _, pattern := range []string{"*/*_test.go", "examples/*/go.mod"} {
		files := must(filepath.Glob(filepath.Join(dir, pattern)))
		if len(files) == 0 {
			t.Fatalf("the release has no %s", pattern)
		}
		for _, file := range files {
			stories = append(stories, filepath.ToSlash(must(filepath.Rel(dir, filepath.Dir(file)))))
		}
	}
	return slices.Compact(stories)
}

// An exampleModule is a folder of released Go code that is built outside the product, as a user's program is.
type exampleModule struct {
	*testing.T
	dir string
	env []string
}

func (m exampleModule) goCommand(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(m.Context(), "go", args...)
	cmd.Dir = m.dir
	cmd.Env = append(cmd.Environ(), m.env...)
	return cmd
}

func (m exampleModule) mustRun(args ...string) {
	if out, err := m.goCommand(args...).CombinedOutput(); err != nil {
		m.Fatalf("go %v: %v\n%s", args, err, out)
	}
}

// useTodaysCode puts the module into a workspace with the product, so that it shares the compiled packages.
func (m exampleModule) useTodaysCode() {
	const product = "github.com/aergo-git/aergo-git"
	if _, err := os.Stat(filepath.Join(m.dir, "go.mod")); err != nil {
		m.mustRun("mod", "init", "example.com/released")
	}
	m.mustRun("mod", "edit", "-dropreplace", product, "-droprequire", product)
	m.mustRun("work", "init", ".", root)
}

// failedTests runs the examples and tests of the module. It ends the test if one of them cannot be built or crashes.
func (m exampleModule) failedTests() (found []released.Difference) {
	var stderr bytes.Buffer
	cmd := m.goCommand("test", "-json", "-count=1", "./...")
	cmd.Stderr = &stderr
	events, err := cmd.Output()

	printed, actions := map[string]string{}, map[string]int{}
	for line := range bytes.Lines(events) {
		var event struct{ Action, Test, Output string }
		check(json.Unmarshal(line, &event))
		printed[event.Test] += event.Output
		actions[event.Action]++
		if event.Action == "fail" && event.Test != "" {
			found = append(found, released.Difference{Place: event.Test, Detail: printed[event.Test]})
		}
	}

	unexplained := err != nil && len(found) == 0
	if unexplained || actions["build-fail"] > 0 || actions["run"] == 0 {
		m.Fatalf("go test: %v\n%s%s", err, &stderr, events)
	}
	return found
}
