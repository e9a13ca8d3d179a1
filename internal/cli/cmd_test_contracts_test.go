package cli

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/internal/tool/contracttest"
	"github.com/aergo-git/aergo-git/internal/tool/templates"
)

// TestContracts runs the tests of all templates and examples. These are copied,
// so they reach every action and every REQUIRE, and ask for the order they need.
func TestContracts(t *testing.T) {
	tier.Slow(t)
	files, err := filepath.Glob("../../examples/*/*" + contracttest.Suffix)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range templates.Names {
		files = append(files, filepath.Join("../tool/templates", name+contracttest.Suffix))
	}
	if len(files) < len(templates.Names)+2 {
		t.Fatalf("only %d files: %s", len(files), files)
	}
	for _, file := range files {
		dir, name := filepath.Split(file)
		t.Run(strings.TrimSuffix(name, contracttest.Suffix), func(t *testing.T) {
			f := contracttest.Run(context.Background(), os.DirFS(dir), name, contracttest.Options{})
			if f.Err != nil {
				t.Fatal(f.Err)
			}
			for _, x := range f.Tests {
				if x.Err != nil {
					t.Error(x.Err)
				}
			}
			for _, x := range f.Actions {
				if x.Called == x.Refused {
					t.Errorf("%s.sql:%d: no test calls %s with success", f.Contract, x.Line, x.Name)
				}
			}
			for _, x := range f.Conditions {
				if x.Kind == "REQUIRE" && !x.Covered() && !strings.Contains(x.Text, "aergo_lie") { // only a council can lie: repo.TestStakeElects
					t.Errorf("%s.sql:%d: no test sees both outcomes of REQUIRE %s", f.Contract, x.Line, x.Text)
				}
			}
		})
	}
}
