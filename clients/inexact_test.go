package clients

import (
	"path/filepath"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

// TestInexactValues: the clients refuse, by name, each value that they cannot encode exactly. The largest INTEGER arrives unchanged.
func TestInexactValues(t *testing.T) {
	for program := range languages {
		t.Run(program, func(t *testing.T) {
			t.Parallel()
			alice, file := ledgertest.Key("alice"), filepath.Join(t.TempDir(), "alice")
			r, err := repo.InMemory(alice, repo.Options{})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = r.Close() })
			if _, err = r.Deploy(t.Context(), alice, "", "shop", shop); err == nil {
				err = keys.Save(file, alice, "", nil)
			}
			if err != nil {
				t.Fatal(err)
			}
			const want = "tea 9223372036854775807 0.5\n🍵 9223372036854775807 0.5\n"
			if got := play(t, program, "inexact", serve(t, r, alice, false), file); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}
