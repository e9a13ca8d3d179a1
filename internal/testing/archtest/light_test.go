package archtest

import (
	"strings"
	"testing"
)

// TestTheShortVerifierLinksNoDatabase follows all imports of the package that programs use to verify short proofs.
func TestTheShortVerifierLinksNoDatabase(t *testing.T) {
	all, seen := files(t), map[string]bool{}
	var visit func(pkg, way string)
	visit = func(pkg, way string) {
		if seen[pkg] = true; len(all[pkg]) == 0 {
			t.Errorf("there is no package %s", pkg)
		}
		for _, f := range all[pkg] {
			for _, imp := range f.Imports {
				path, ours := strings.CutPrefix(strings.Trim(imp.Path.Value, `"`), module)
				if strings.Contains(path, "pebble") || strings.Contains(path, "modernc.org") {
					t.Errorf("%s imports %s", way, path)
				} else if ours && !seen[path] {
					visit(path, way+" -> "+path)
				}
			}
		}
	}
	visit("ledger/proof/short", "short")
}

// TestTheLibraryLinksNoServer follows all imports of package aergo, and of the packages that import, export and track files.
func TestTheLibraryLinksNoServer(t *testing.T) {
	all, seen := files(t), map[string]bool{}
	var visit func(pkg, way string)
	visit = func(pkg, way string) {
		seen[pkg] = true
		for _, heavy := range []string{"internal/cli", "internal/server/daemon", "internal/server/web"} {
			if strings.HasPrefix(pkg+"/", heavy+"/") {
				t.Errorf("%s links the command or the server", way)
			}
		}
		for _, f := range all[pkg] {
			for _, imp := range f.Imports {
				if path, ours := strings.CutPrefix(strings.Trim(imp.Path.Value, `"`), module); ours && !seen[path] {
					visit(path, way+" -> "+path)
				}
			}
		}
	}
	visit(".", "aergo")
	visit("tables", "tables")
	visit("workcopy", "workcopy")
}
