// Command tally reads the output of go test -json. It prints what go test prints without -v, and then the slowest tests, each test that
// was skipped with its reason, and how many tests ran. It fails if anything has failed, or if no test ran.
package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
)

// slowestShown is the length of the list of the slowest tests.
const slowestShown = 20

func main() {
	if err := run(os.Stdin, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "tally:", err)
		os.Exit(1)
	}
}

// An event is a line of the input. See go doc cmd/test2json.
type event struct {
	Action  string
	Package string
	Test    string // empty for an event of the whole package
	Output  string
	Elapsed float64 // seconds
}

func (e event) name() string { return path.Base(e.Package) + "." + e.Test }

// A tally counts top-level tests, examples and fuzz targets.
type tally struct {
	out     io.Writer
	pending map[string]map[string][]string // the output of unfinished tests, by package and test
	ran     []event
	skipped []string
	failed  []string // packages
}

func run(in io.Reader, out io.Writer) error {
	t := tally{out: out, pending: map[string]map[string][]string{}}
	for events := json.NewDecoder(in); events.More(); {
		var e event
		if err := events.Decode(&e); err != nil {
			return fmt.Errorf("reading the output of go test: %w", err)
		}
		t.add(e)
	}

	t.summarize()
	if len(t.failed) > 0 {
		return fmt.Errorf("these packages failed: %s", strings.Join(t.failed, " "))
	}
	if len(t.ran) == 0 {
		return errors.New("no test ran")
	}
	return nil
}

func (t *tally) add(e event) {
	switch e.Action {
	case "build-output":
		fmt.Fprint(t.out, e.Output)
	case "output":
		if t.pending[e.Package] == nil {
			t.pending[e.Package] = map[string][]string{}
		}
		t.pending[e.Package][e.Test] = append(t.pending[e.Package][e.Test], e.Output)
	case "pass", "fail", "skip":
		if e.Test == "" {
			t.endPackage(e)
		} else {
			t.endTest(e)
		}
	}
}

func (t *tally) endTest(e event) {
	lines := t.pending[e.Package][e.Test]
	delete(t.pending[e.Package], e.Test)
	if e.Action == "fail" {
		fmt.Fprint(t.out, strings.Join(lines, ""))
	}
	if strings.Contains(e.Test, "/") {
		return
	}

	if e.Action != "skip" {
		t.ran = append(t.ran, e)
		return
	}
	reason := ""
	if len(lines) >= 2 { // the last line is "--- SKIP"
		reason = strings.TrimSpace(lines[len(lines)-2])
	}
	t.skipped = append(t.skipped, e.name()+": "+reason)
}

func (t *tally) endPackage(e event) {
	unfinished := t.pending[e.Package]
	delete(t.pending, e.Package)

	switch e.Action {
	case "pass":
		fmt.Fprintf(t.out, "ok  \t%s\t%.1fs\n", e.Package, e.Elapsed)
	case "fail":
		t.failed = append(t.failed, e.Package)
		for _, test := range slices.Sorted(maps.Keys(unfinished)) { // a crash or a timeout ends no test
			fmt.Fprint(t.out, strings.Join(unfinished[test], ""))
		}
	}
}

func (t *tally) summarize() {
	slices.SortFunc(t.ran, func(a, b event) int { return cmp.Compare(b.Elapsed, a.Elapsed) })
	fmt.Fprintln(t.out, "\nThe slowest tests:")
	for _, e := range t.ran[:min(slowestShown, len(t.ran))] {
		fmt.Fprintf(t.out, "%6.0f s  %s\n", e.Elapsed, e.name())
	}

	slices.Sort(t.skipped)
	fmt.Fprintln(t.out, "\nSkipped:")
	for _, line := range t.skipped {
		fmt.Fprintln(t.out, " ", line)
	}
	fmt.Fprintf(t.out, "\n%d of %d tests ran.\n", len(t.ran), len(t.ran)+len(t.skipped))
}
