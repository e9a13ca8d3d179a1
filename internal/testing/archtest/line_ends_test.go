package archtest

import (
	"bytes"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// embeddedFiles returns the content of each file that the program embeds, by its path in the module.
func embeddedFiles(t *testing.T) map[string][]byte {
	directive := regexp.MustCompile(`(?m)^\s*//go:embed (.*)`)
	var patterns []string
	for pkg, list := range files(t) {
		for _, f := range list {
			source, err := os.ReadFile(positions.File(f.Pos()).Name())
			if err != nil {
				t.Fatal(err)
			}
			for _, match := range directive.FindAllSubmatch(source, -1) {
				for pattern := range strings.FieldsSeq(string(match[1])) {
					patterns = append(patterns, path.Join(pkg, pattern))
				}
			}
		}
	}

	tree, found := os.DirFS("../../.."), map[string][]byte{}
	collect := func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			found[name], err = fs.ReadFile(tree, name)
		}
		return err
	}
	for _, pattern := range patterns {
		names, err := fs.Glob(tree, pattern)
		if err != nil || len(names) == 0 {
			t.Fatalf("%s matches nothing: %v", pattern, err)
		}
		for _, name := range names {
			if err := fs.WalkDir(tree, name, collect); err != nil {
				t.Fatal(err)
			}
		}
	}
	if len(found) == 0 {
		t.Fatal("found no embedded file: this test misreads the sources")
	}
	return found
}

func TestAWindowsCheckoutEmbedsTheSameBytes(t *testing.T) {
	tier.Needs(t, "git")
	root, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	gitDir, checkout := t.TempDir(), t.TempDir()
	git := func(args ...string) {
		options := []string{"-C", root, "--git-dir", gitDir, "--work-tree", root, "-c", "core.autocrlf=true"}
		if out, err := exec.Command("git", append(options, args...)...).CombinedOutput(); err != nil {
			t.Fatalf("git %s: %v\n%s", args[0], err, out)
		}
	}

	embedded := embeddedFiles(t)
	add := []string{"add", "--force", ".gitattributes"}
	for name := range embedded {
		add = append(add, name)
	}
	git("init", "--quiet")
	git(add...)
	git("checkout-index", "--all", "--prefix", checkout+"/")

	for name, want := range embedded {
		got, err := os.ReadFile(filepath.Join(checkout, name))
		if err != nil || !bytes.Equal(got, want) {
			t.Errorf("the checkout has changed %s (%v)", name, err)
		}
		if utf8.Valid(want) && bytes.Contains(want, []byte("\r\n")) {
			t.Errorf("%s has CRLF line ends", name)
		}
	}
}
