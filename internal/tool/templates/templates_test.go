package templates_test

import (
	"context"
	"io/fs"
	"testing"
	"testing/fstest"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/internal/tool/contracttest"
	"github.com/aergo-git/aergo-git/internal/tool/templates"
)

func TestTemplatesPassTheirTests(t *testing.T) {
	tier.Slow(t)
	for _, name := range templates.Names {
		passes(t, templates.Files, name)
	}
}

// With read rules, coin and market still pass their other tests.
func TestConfidential(t *testing.T) {
	tier.Slow(t)
	files := fstest.MapFS{}
	for _, name := range []string{"coin", "market"} {
		plain, err1 := templates.Files.ReadFile(name + ".sql")
		plainTests, err2 := templates.Files.ReadFile(name + contracttest.Suffix)
		source, tests, ok := templates.Confidential(name, string(plain), string(plainTests))
		if err1 != nil || err2 != nil || !ok || len(tests) == len(plainTests) {
			t.Fatal(name, err1, err2, ok)
		}
		files[name+".sql"], files[name+contracttest.Suffix] = &fstest.MapFile{Data: []byte(source)}, &fstest.MapFile{Data: []byte(tests)}
		passes(t, files, name)
	}
}

func passes(t *testing.T, files fs.FS, name string) {
	t.Helper()
	f := contracttest.Run(context.Background(), files, name+contracttest.Suffix, contracttest.Options{})
	if f.Err != nil {
		t.Errorf("%s: %v", name, f.Err)
	}
	for _, x := range f.Tests {
		if x.Err != nil {
			t.Errorf("%s: %v", name, x.Err)
		}
	}
}
