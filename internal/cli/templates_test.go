package cli

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/internal/tool/templates"
)

// TestTemplates: what `contract new` writes passes `aergo test`, which calls
// every action, and the tests notice a contract that is wrong.
func TestTemplates(t *testing.T) {
	tier.Slow(t)
	run := func(dir string, args ...string) (int, string) {
		var out bytes.Buffer
		env := func(name string) string { return map[string]string{"AERGO_KEYS": dir, "NO_COLOR": "1"}[name] }
		code := Run(context.Background(), append([]string{"aergo", "-C", dir}, args...), strings.NewReader(""), &out, &out, env)
		return code, out.String()
	}
	for _, name := range templates.Names {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			if code, out := run(dir, "contract", "new", "mine", "--template", name); code != 0 {
				t.Fatal(out)
			}
			if code, out := run(dir, "contract", "new", "coin"); code != 0 { // some templates pay with it
				t.Fatal(out)
			}
			code, out := run(dir, "test", "-v", "mine_test.sql")
			if code != 0 || strings.Contains(out, "no test calls") || !regexp.MustCompile(`([3-9]|\d\d) passed, 0 failed`).MatchString(out) {
				t.Fatalf("status %d\n%s", code, out)
			}
			if code, out := run(dir, "contract", "new", "mine"); code != 2 || !strings.Contains(out, "AG0117") {
				t.Errorf("written over: status %d\n%s", code, out)
			}
			file := filepath.Join(dir, "mine.sql")
			source, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for _, line := range regexp.MustCompile(`REQUIRE [^;]*;`).FindAllIndex(source, -1) {
				lost := source[line[0]:line[1]]
				if bytes.Contains(lost, []byte("aergo_lie")) { // only a council can lie: repo.TestStakeElects
					continue
				}
				if err := os.WriteFile(file, slices.Concat(source[:line[0]], source[line[1]:]), 0o644); err != nil {
					t.Fatal(err)
				}
				if code, out := run(dir, "test", "mine_test.sql"); code != 1 {
					t.Errorf("no test notices the loss of %s: status %d\n%s", lost, code, out)
				}
			}
		})
	}
}
