package token

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

func TestTokensMadeTogether(t *testing.T) {
	dir := Folder(t.TempDir())
	var all sync.WaitGroup
	for i := range 20 {
		all.Go(func() {
			name := fmt.Sprint("tool-", i)
			if _, err := Make(dir, name); err != nil {
				t.Error(err)
			}
			if _, err := Allow(dir, name, []string{"shop.sell"}); err != nil {
				t.Error(err)
			}
			secret, err := Issue(dir, name)
			if err != nil {
				t.Error(err)
			}
			if found, err := Find(dir, name, secret); err != nil || found.May("shop", "sell") != nil || found.May("shop", "set_price") == nil {
				t.Errorf("%s: %+v, %v", name, found, err)
			}
		})
	}
	all.Wait()
	if list, err := dir.Load(); err != nil || len(list) != 20 {
		t.Fatalf("%d tokens, %v", len(list), err)
	}
	if info, err := os.Stat(filepath.Join(string(dir), file)); err != nil || runtime.GOOS != "windows" && info.Mode().Perm() != 0o600 {
		t.Errorf("others can read the keys: %v, %v", info.Mode(), err)
	}
}

func TestTokenWithoutSecret(t *testing.T) {
	dir := Folder(t.TempDir())
	if _, err := Make(dir, "tool"); err != nil {
		t.Fatal(err)
	}
	refused := func(why, secret string) {
		t.Helper()
		if _, err := Find(dir, "tool", secret); !fault.Is(err, "AG0803") {
			t.Errorf("%s: %v", why, err)
		}
	}
	refused("no secret was issued", "")
	secret, err := Issue(dir, "tool")
	if err != nil {
		t.Fatal(err)
	}
	refused("another secret", secret+"A")
	if _, err := Revoke(dir, "tool"); err != nil {
		t.Fatal(err)
	}
	refused("it was stopped", secret)
	refused("it was stopped", "")
}

func TestMostTokens(t *testing.T) {
	dir := Folder(t.TempDir())
	for i := range maxTokens {
		if _, err := Make(dir, fmt.Sprint(i)); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := Make(dir, "more"); !fault.Is(err, "AG0113") {
		t.Error(err)
	}
}

func BenchmarkFind(b *testing.B) {
	dir, secret := Folder(b.TempDir()), ""
	for i := range maxTokens {
		name := fmt.Sprint(i)
		if _, err := Make(dir, name); err != nil {
			b.Fatal(err)
		}
	}
	secret, err := Issue(dir, "50")
	if err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		if _, err := Find(dir, "50", secret); err != nil {
			b.Fatal(err)
		}
	}
}
