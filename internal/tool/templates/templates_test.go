package templates_test

import (
	"context"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/internal/tool/contracttest"
	"github.com/aergo-git/aergo-git/internal/tool/templates"
)

// TestLatest: each template passes its tests in the dialect in which a new ledger gets it.
func TestLatest(t *testing.T) {
	tier.Slow(t)
	files := fstest.MapFS{}
	for _, name := range templates.Names {
		for _, file := range []string{name + ".sql", name + contracttest.Suffix} {
			text, err := templates.Files.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			files[file] = &fstest.MapFile{Data: []byte(templates.Latest(string(text)))}
		}
	}
	for _, name := range templates.Names {
		if !strings.Contains(string(files[name+".sql"].Data), "\nDIALECT 2;") {
			t.Errorf("%s is not in dialect 2", name)
		}
		passes(t, files, name)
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

func passes(t *testing.T, files fstest.MapFS, name string) {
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
