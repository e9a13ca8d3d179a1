package archtest

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	// namedTest is a test as pages name it, perhaps with its package: `TestKilled`, `repo.TestKilled`, `TestScripts/backup`.
	namedTest = regexp.MustCompile("`(?:(?:[a-z]+/)*([a-z]+)\\.)?((?:Test|Fuzz|Benchmark)[A-Z]\\w*)(?:/([^`\\s]+))?`")
	testFunc  = regexp.MustCompile(`(?m)^func ((?:Test|Fuzz|Benchmark)\w+)\(`)
)

// TestNamedTestsExist: a page that names a test as its evidence names one that is there.
func TestNamedTestsExist(t *testing.T) {
	has := map[string]bool{}
	err := filepath.WalkDir("../../..", func(path string, d fs.DirEntry, err error) error {
		if name, ok := strings.CutSuffix(filepath.Base(path), ".txtar"); ok {
			has["script "+name] = true
		}
		if err != nil || !strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := os.ReadFile(path)
		for _, m := range testFunc.FindAllSubmatch(source, -1) {
			has["."+string(m[1])], has[filepath.Base(filepath.Dir(path))+"."+string(m[1])] = true, true
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	named := 0
	for page, text := range documents(t) {
		if page == "CHANGELOG.md" || strings.HasPrefix(page, "docs/decisions/") { // they tell of the past
			continue
		}
		for _, m := range namedTest.FindAllStringSubmatch(codeBlock.ReplaceAllString(text, ""), -1) {
			if named++; !has[m[1]+"."+m[2]] || m[2] == "TestScripts" && m[3] != "" && !has["script "+m[3]] {
				t.Errorf("%s names the test %s, which is not there", page, m[0])
			}
		}
	}
	if named < 40 {
		t.Errorf("found %d names only: this test misreads the pages", named)
	}
}
