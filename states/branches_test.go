package states_test

import (
	"crypto/ed25519"
	"fmt"
	"runtime"
	"testing"

	"github.com/aergo-git/aergo-git/repo"
)

// allocatedBy returns the bytes that fn allocates, which measure its work on any machine.
func allocatedBy(fn func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	fn()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

// The branches begin at ever older blocks of main, and each has a branch of its own.
func TestReceivingBranchesDoesNotComputeTheirTableAgain(t *testing.T) {
	const rows, blocks = 15_000, 30
	ctx := t.Context()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	r, err := repo.InMemory(key, repo.Options{})
	must(err)
	defer func() { must(r.Close()) }()
	call := func(branch, action string, n int) {
		t.Helper()
		_, err := r.Call(ctx, key, repo.Call{Branch: branch, Contract: "notes", Action: action, Args: map[string]any{"n": int64(n)}})
		must(err)
	}
	addBranch := func(name, from string, n int) {
		t.Helper()
		_, err := r.CreateBranch(name, from, key, false)
		must(err)
		call(name, "one", n)
	}
	source := served{r.Node(key), key}
	var clone *repo.Repository
	makeClone := func() {
		clone, _, err = repo.Clone(ctx, t.TempDir(), r.Ledger().ID(), source, repo.FetchOptions{}, repo.Options{})
		must(err)
	}

	_, err = r.Deploy(ctx, key, "", "notes", notes)
	must(err)
	call("main", "fill", rows)
	for i := range blocks {
		call("main", "one", i+1)
	}
	mainAlone := allocatedBy(makeClone)

	for i := range blocks {
		name := fmt.Sprintf("side-%02d", i)
		addBranch(name, fmt.Sprint("main~", i), 100+i)
		addBranch(name+"-more", name, 200+i)
	}
	fetched := allocatedBy(func() {
		_, err := clone.Fetch(ctx, source, repo.FetchOptions{})
		must(err)
	})
	must(clone.Close())
	cloned := allocatedBy(makeClone)
	must(clone.Close())

	t.Logf("allocated: %d MB for main alone, %d MB for fetching the branches, %d MB for all", mainAlone>>20, fetched>>20, cloned>>20)
	if max(fetched, cloned) > 2*mainAlone {
		t.Error("the branches cost more than twice as much as main")
	}
}
