package states_test

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

const notes = `
DIALECT 1;
CREATE TABLE note (id INTEGER PRIMARY KEY, n INTEGER NOT NULL, text TEXT NOT NULL);
CREATE ACTION fill(:n INTEGER) OWNER AS
BEGIN
  INSERT INTO note WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < :n) SELECT i, 0, 'a text that takes some room, ' || i FROM c;
END;
CREATE ACTION count(:n INTEGER) PUBLIC AS
BEGIN UPDATE note SET n = :n; END;
CREATE ACTION one(:n INTEGER) PUBLIC AS
BEGIN UPDATE note SET n = :n WHERE id = 1; END;
`

// Whoever looks at many old states does not fill the memory, also if nothing can be written.
func TestOldStatesDoNotFillTheMemory(t *testing.T) {
	tier.Slow(t)
	const size, blocks, limit = 300, 30, 60_000
	ctx := context.Background()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	key, dir := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), t.TempDir()
	r, err := repo.Init(dir, key, repo.Options{})
	must(err)
	_, err = r.Deploy(ctx, key, "", "notes", notes)
	must(err)
	call := func(action string, n int) {
		t.Helper()
		_, err := r.Call(ctx, key, repo.Call{Contract: "notes", Action: action, Args: map[string]any{"n": int64(n)}})
		must(err)
	}
	call("fill", size) // 20 KB of nodes
	for i := range blocks {
		call("count", i+1)
	}
	for _, readOnly := range []bool{true, false} {
		must(r.Close())
		r, err = repo.Open(dir, repo.Options{ReadOnly: readOnly})
		must(err)
		held := r.Ledger().States()
		setLimit(held, limit)
		for i := range blocks {
			rows, err := r.Query(ctx, fmt.Sprint("main~", i), "SELECT sum(n) FROM notes.note")
			must(err)
			if !rows.Next() || rows.Values()[0] != int64(size*(blocks-i)) {
				t.Fatalf("%d blocks back: %v, %v", i, rows.Values(), rows.Err())
			}
			must(errors.Join(rows.Err(), rows.Close()))
			if n := heldBytes(held); n > 2*limit {
				t.Fatalf("read-only %v, after %d old states %d bytes are held; the limit is %d", readOnly, i+1, n, limit)
			}
		}
	}
	must(r.Close())
}

// Whoever reads a history backwards does not make every block pay for all blocks before it.
func TestOldStatesBackwards(t *testing.T) {
	tier.Slow(t)
	ctx := context.Background()
	key, dir := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), t.TempDir()
	r, err := repo.Init(dir, key, repo.Options{})
	if err != nil {
		t.Fatal(err)
	}
	_, err = r.Deploy(ctx, key, "", "notes", notes)
	for i := range 41 {
		action := "one"
		if i == 0 {
			action = "fill"
		}
		_, e := r.Call(ctx, key, repo.Call{Contract: "notes", Action: action, Args: map[string]any{"n": int64(i + 1)}})
		err = errors.Join(err, e)
	}
	if err := errors.Join(err, r.Close()); err != nil {
		t.Fatal(err)
	}
	if r, err = repo.Open(dir, repo.Options{ReadOnly: true}); err != nil {
		t.Fatal(err)
	}
	states, replays := r.Ledger().States(), 0
	for back := range 40 {
		id, err := r.Ledger().Resolve(fmt.Sprint("main~", back))
		if err != nil {
			t.Fatal(err)
		}
		b, err := r.Ledger().History().Read(id)
		if err != nil {
			t.Fatal(err)
		}
		if there, err := states.HasState(b.State); err != nil {
			t.Fatal(err)
		} else if !there {
			replays++
		}
		if err := states.Ready(b); err != nil {
			t.Fatal(err)
		}
	}
	if replays == 0 || replays > 20 {
		t.Errorf("40 states took %d replays", replays)
	}
	if err := r.Close(); err != nil {
		t.Error(err)
	}
}

// A daemon that verifies for months does not remember each block.
func TestVerifiedBlocksDoNotFillTheMemory(t *testing.T) {
	tier.Slow(t)
	ctx := context.Background()
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	r, err := repo.InMemory(key, repo.Options{})
	if err != nil {
		t.Fatal(err)
	}
	_, err = r.Deploy(ctx, key, "", "notes", notes)
	for i := range 300 {
		action := "one"
		if i == 0 {
			action = "fill"
		}
		_, e := r.Call(ctx, key, repo.Call{Contract: "notes", Action: action, Args: map[string]any{"n": int64(i + 1)}})
		err = errors.Join(err, e)
	}
	_, e := r.Verify(ctx, audit.Options{})
	if err := errors.Join(err, e); err != nil {
		t.Fatal(err)
	}
	if n := toldBlocks(r.Ledger().States()); n == 0 || n > 200 {
		t.Errorf("%d blocks are remembered", n)
	}
	if err := r.Close(); err != nil {
		t.Error(err)
	}
}

// Writing the states of thousands of branches takes a while. Calls go on meanwhile.
func TestCallsDoNotWaitForTheWriteOfStates(t *testing.T) {
	ctx := context.Background()
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	r, err := repo.InMemory(key, repo.Options{})
	if err != nil {
		t.Fatal(err)
	}
	call := func(action string, n int) error {
		_, err := r.Call(ctx, key, repo.Call{Contract: "notes", Action: action, Args: map[string]any{"n": int64(n)}})
		return err
	}
	_, err = r.Deploy(ctx, key, "", "notes", notes)
	if err := errors.Join(err, call("fill", 300)); err != nil {
		t.Fatal(err)
	}
	held := r.Ledger().States()
	setLimit(held, heldBytes(held)*3/4)
	done := pretendSaving(held)
	answer := make(chan error)
	go func() { answer <- call("one", 7) }()
	select {
	case err = <-answer:
		done()
	case <-time.After(20 * time.Second):
		t.Error("a call waits until the states are written")
		done()
		err = <-answer
	}
	if err := errors.Join(err, r.Close()); err != nil {
		t.Error(err)
	}
}

// Each command and each fetch begins with a replay from the last stored state. That state must stay near, however small the blocks are.
func TestAStoredStateStaysNear(t *testing.T) {
	tier.Slow(t)
	ctx := t.Context()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	key, dir := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), t.TempDir()
	r, err := repo.Init(dir, key, repo.Options{})
	must(err)
	_, err = r.Deploy(ctx, key, "", "notes", notes)
	must(err)
	clone, _, err := repo.Clone(ctx, t.TempDir(), r.Ledger().ID(), served{r.Node(key), key}, repo.FetchOptions{}, repo.Options{})
	must(err)
	for i := range 24 {
		_, err = r.Call(ctx, key, repo.Call{Contract: "notes", Action: "one", Args: map[string]any{"n": int64(i)}})
		must(err)
		_, err = clone.Fetch(ctx, served{r.Node(key), key}, repo.FetchOptions{})
		must(errors.Join(err, r.Close()))
		r, err = repo.Open(dir, repo.Options{})
		must(err)
	}
	for name, r := range map[string]*repo.Repository{"commands": r, "fetches": clone} {
		stored := false
		for back := range 18 {
			id, err := r.Ledger().Resolve(fmt.Sprint("main~", back))
			must(err)
			b, err := r.Ledger().History().Read(id)
			must(err)
			has, err := r.Ledger().Store().Has(b.State)
			must(err)
			stored = stored || has
		}
		if must(r.Close()); !stored {
			t.Errorf("after 24 %s, none of the last 18 states is stored", name)
		}
	}
}

// served is a repo.Source in this process.
type served struct {
	repo.Node
	key ed25519.PrivateKey
}

func (s served) Fetch(ctx context.Context, q sync.Request) (sync.Answer, error) {
	what, err := s.Readable(s.key.Public().(ed25519.PublicKey))
	if err != nil {
		return sync.Answer{}, err
	}
	return sync.Local(ctx, what, q), nil
}

func (served) Close() {}
