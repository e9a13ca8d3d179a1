package archtest

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestPackagingFitsTheSource finds a change that would break make release or the service, which go test does not run.
func TestPackagingFitsTheSource(t *testing.T) {
	read := func(name string) string {
		b, err := os.ReadFile(filepath.Join("../../..", name))
		if err != nil {
			t.Fatal(err)
		}
		return string(b)
	}
	each := func(file, pattern, complaint string, good func(string) bool) {
		found := regexp.MustCompile(pattern).FindAllStringSubmatch(read(file), -1)
		if len(found) == 0 {
			t.Errorf("%s has nothing like %s: this test misreads it", file, pattern)
		}
		for _, m := range found {
			if !good(m[1]) {
				t.Errorf("%s names %s, %s", file, m[1], complaint)
			}
		}
	}

	// A test of the command keeps the reference true. Its beginning has the flags of every command.
	reference := read("docs/reference/command.md")
	common, _, _ := strings.Cut(reference, "\n### ")
	_, serve, _ := strings.Cut(reference, "\n### serve\n")
	serve, _, _ = strings.Cut(serve, "\n#")
	for _, file := range []string{"packaging/debian/default", "docs/how-to/install.md"} {
		each(file, `AERGO_SERVE="(\S+) /var/lib/aergo/\w+"`, "which is no flag of aergo serve", func(flag string) bool {
			return strings.Contains(common+serve, "| `"+flag+" DIR`")
		})
	}
	each("packaging/release.sh", `-X \$cli\.(\w+)=`, "which the linker would not find and silently ignore", func(name string) bool {
		return regexp.MustCompile(`(?m)^var .*\b` + name + `\b`).MatchString(read("internal/cli/command/version.go"))
	})
	each("packaging/release.sh", `\b((?:internal|cmd|packaging)/[\w./-]+)`, "which is not there", func(path string) bool {
		_, err := os.Stat(filepath.Join("../../..", path))
		return err == nil
	})
	each("packaging/newcomer.sh", `\(page '(.+?)'\)`, "which is no heading of install.md", func(heading string) bool {
		return strings.Contains(read("docs/how-to/install.md"), "# "+heading+"\n")
	})
}
