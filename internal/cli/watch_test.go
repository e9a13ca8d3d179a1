package cli

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// output is what a command has printed so far.
type output struct {
	mu   sync.Mutex // guards b
	b    bytes.Buffer
	read int // how much of b was waited for
}

func (o *output) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.b.Write(p)
}

func (o *output) await(t *testing.T, text string) {
	t.Helper()
	for end := time.Now().Add(30 * time.Second); ; time.Sleep(5 * time.Millisecond) {
		o.mu.Lock()
		all := o.b.String()
		o.mu.Unlock()
		if i := strings.Index(all[o.read:], text); i >= 0 {
			o.read += i + len(text)
			return
		}
		if time.Now().After(end) {
			t.Fatalf("%q was never printed:\n%s", text, all)
		}
	}
}

// TestWatch edits a contract and its tests while aergo test --watch runs: a wrong contract, a failing test, a
// repaired one.
func TestWatch(t *testing.T) {
	tier.Slow(t)
	dir := t.TempDir()
	write := func(name, text string) {
		t.Helper()
		part := filepath.Join(dir, name+".part") // as an editor does that replaces the file
		if err := os.WriteFile(part, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(part, filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	const table = "DIALECT 1;\nCREATE TABLE t (id INTEGER PRIMARY KEY, n INTEGER NOT NULL);\n"
	const action = "CREATE ACTION put(:id INTEGER) PUBLIC AS BEGIN INSERT INTO t VALUES (:id, 1); END;\n"
	write("new.sql", table+strings.Replace(action, "INTO t ", "INTO other ", 1)) // another size: file times are coarse
	write("new_test.sql", "TEST 'puts' AS\n  AS bob: CALL put(1);\n  EXPECT SELECT n FROM t = 2;\nEND;\n")
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	var out output
	ended := make(chan int, 1)
	go func() {
		ended <- Run(ctx, []string{"aergo", "-C", dir, "test", "--watch"}, strings.NewReader(""), &out, &out, func(string) string { return "" })
	}()
	out.await(t, "no such table")
	out.await(t, "Waiting for a change")
	write("new.sql", table+action)
	out.await(t, "FAIL new_test.sql  puts")
	out.await(t, "0 passed, 1 failed")
	out.await(t, "Waiting for a change")
	write("new.sql", table+strings.Replace(action, ", 1)", ", 2)", 1))
	out.await(t, "1 passed, 0 failed")
	out.await(t, "Waiting for a change")
	cancel()
	if status := <-ended; status != 0 {
		t.Errorf("status %d", status)
	}
}
