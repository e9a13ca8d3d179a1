package clients

import (
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/web/httpapi"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// project returns a folder outside the checkout with both packages and a user's programs.
func project(t *testing.T) string {
	tier.Needs(t, "bash", "zip", "basenc")
	dir := t.TempDir()
	run(t, ".", "../packaging/clients.sh", "1.2.0-rc.3", dir)
	check(t, os.CopyFS(dir, os.DirFS("testdata/project")))
	return dir
}

// TestWheel: pip installs the wheel, a program runs with it, mypy accepts that program, and stubtest compares the types with the code.
func TestWheel(t *testing.T) {
	t.Parallel()
	needs(t, "python3")
	dir, w := project(t), newWorld(t, notes)
	run(t, dir, "python3", "-m", "venv", "--system-site-packages", "--without-pip", "venv")
	python := filepath.Join(dir, "venv/bin/python")
	run(t, dir, python, "-m", "pip", "install", "--no-index", "--disable-pip-version-check", "aergo_git-1.2.0rc3-py3-none-any.whl")
	run(t, dir, python, "app.py", listen(t, w.Repository, w.owner, true, nil), w.keyFile, w.withoutProducer())

	tier.Needs(t, "mypy", "stubtest")
	run(t, dir, "mypy", "--strict", "--python-executable", python, "app.py")
	for _, file := range []string{"aergo.py", "aergo.pyi"} {
		copyFile(t, file, filepath.Join(dir, file))
	}
	run(t, dir, "env", "PYTHONPATH=.", "stubtest", "--allowlist", "private.txt", "aergo")
}

// TestNpmPackage: npm installs the package, and tsc accepts an ES module and a CommonJS program that run with it.
func TestNpmPackage(t *testing.T) {
	t.Parallel()
	tier.Needs(t, "node", "npm")
	dir, w := project(t), newWorld(t, notes)
	run(t, dir, "npm", "install", "--offline", "--no-audit", "--no-update-notifier", "--cache", "cache", "--prefix", ".", "./aergo-git-1.2.0-rc.3.tgz")
	address := listen(t, w.Repository, w.owner, true, nil)
	run(t, dir, "node", "app.mjs", address, w.keyFile, w.withoutProducer())
	run(t, dir, "node", "app.cjs", address, w.keyFile)
	run(t, dir, "node", "--no-experimental-require-module", "app.cjs", address, w.keyFile)

	tier.Needs(t, "tsc")
	run(t, dir, "tsc", "--strict", "--noEmit", "--allowJs", "--checkJs", "--skipDefaultLibCheck", "--module", "node16", "--target", "es2022", "app.mjs", "app.cjs", "process.d.ts")
}

// TestStubsDescribeTheAPI: the server sends each field that the stubs declare, and always sends those that they require.
func TestStubsDescribeTheAPI(t *testing.T) {
	records := map[string]any{
		"Receipt": httpapi.Receipt{}, "Event": jsonview.Event{}, "BlockEvent": jsonview.BlockEvent{}, "Block": jsonview.Update{}, "Change": jsonview.RowDiff{},
	}
	field := regexp.MustCompile(`(?m)^ +(\w+)(\?|: NotRequired)?`)
	for _, file := range []string{"aergo.pyi", "aergo.d.ts"} {
		stub, err := os.ReadFile(file)
		check(t, err)
		for name, record := range records {
			optional := map[string]bool{}
			for _, f := range reflect.VisibleFields(reflect.TypeOf(record)) {
				key, _, omitted := strings.Cut(f.Tag.Get("json"), ",omit")
				optional[key] = omitted
			}
			declared := regexp.MustCompile(`(?s)(class|interface) ` + name + `\b.*?\n\n`).FindString(string(stub))
			if declared == "" {
				t.Errorf("%s lacks %s", file, name)
			}
			for _, m := range field.FindAllStringSubmatch(declared, -1) {
				if omitted, sent := optional[m[1]]; !sent || omitted != (m[2] != "") {
					t.Errorf("%s: %s.%s differs from the API", file, name, m[1])
				}
			}
		}
	}
}
