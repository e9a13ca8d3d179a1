package archtest

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestFrozenFilesAreUnchanged holds the golden vectors and the ledgers of release 1.0. The tests that read
// them can write them anew; nothing here does, whatever UPDATE says.
func TestFrozenFilesAreUnchanged(t *testing.T) {
	root := os.DirFS("../..")
	sums, err := fs.ReadFile(root, "testdata/SHA256SUMS")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(sums)) {
		want, name, _ := strings.Cut(strings.TrimSpace(line), "  ")
		if data, err := fs.ReadFile(root, name); err != nil {
			t.Error(err)
		} else if fmt.Sprintf("%x", sha256.Sum256(data)) != want {
			t.Errorf("%s is frozen, and has changed. Restore it, and give the change a new number: docs/formats/later.md", name)
		}
	}
	vectors, _ := fs.Glob(root, "testdata/vectors/*")
	for _, name := range append(vectors, "testdata/ledgers-1.0.zip", "testdata/names-1.0.txt") {
		if !strings.Contains(string(sums), "  "+name+"\n") {
			t.Errorf("%s has no line in testdata/SHA256SUMS", name)
		}
	}
}

var (
	// namedTest is a test as pages name it, perhaps with its package: `TestKilled`, `repo.TestKilled`, `TestScripts/backup`.
	namedTest = regexp.MustCompile("`(?:(?:[a-z]+/)*([a-z]+)\\.)?((?:Test|Fuzz|Benchmark)[A-Z]\\w*)(?:/([^`\\s]+))?`")
	testFunc  = regexp.MustCompile(`(?m)^func ((?:Test|Fuzz|Benchmark)\w+)\(`)
)

// TestNamedTestsExist: a page that names a test as its evidence names one that is there.
func TestNamedTestsExist(t *testing.T) {
	has := map[string]bool{}
	err := filepath.WalkDir("../..", func(path string, d fs.DirEntry, err error) error {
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
