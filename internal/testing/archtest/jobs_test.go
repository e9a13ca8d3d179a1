package archtest

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// notLong has the targets of the Makefile that check nothing, or whose checks are part of CI or of another target.
const notLong = "build frontend freeze bench results scale release long " +
	"ci quick test stories race-short frontend-check"

// TestEveryCheckHasAJob fails for a new target of the Makefile until make long runs it.
func TestEveryCheckHasAJob(t *testing.T) {
	targets := matchesIn(t, "Makefile", `(?m)^([a-z-]+):.* ## `)
	table := matchesIn(t, ".ci/long", `(?s)\njobs='\n(.*?)'`)[0]

	known := strings.Fields(notLong)
	for line := range strings.Lines(table) {
		known = append(known, strings.Fields(line)[0])
	}
	slices.Sort(targets)
	slices.Sort(known)
	if !slices.Equal(targets, known) {
		t.Errorf("the Makefile has the targets\n%v\nbut .ci/long and notLong have\n%v", targets, known)
	}
}

// matchesIn returns the first group of each match of a pattern in a file of the project.
func matchesIn(t *testing.T, file, pattern string) (groups []string) {
	text, err := os.ReadFile(filepath.Join("../../..", file))
	if err != nil {
		t.Fatal(err)
	}
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(string(text), -1) {
		groups = append(groups, match[1])
	}
	if len(groups) == 0 {
		t.Fatalf("%s has nothing like %s", file, pattern)
	}
	return groups
}
