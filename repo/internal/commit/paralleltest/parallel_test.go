// Package paralleltest compares parallel with serial execution in a whole repository. Beside the tests of package commit, these
// would make Go compile package repo once more.
package paralleltest

import (
	"context"
	"crypto"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The result of each action depends on the order of the earlier calls.
const counters = `
CREATE TABLE counter (id INTEGER PRIMARY KEY, n INTEGER NOT NULL);
INVARIANT positive ON counter TOTAL sum(n) CHECK (total >= 0);
CREATE ACTION bump(:n INTEGER) PUBLIC AS
BEGIN
  INSERT INTO counter VALUES (:n % 3, :n) ON CONFLICT (id) DO UPDATE SET n = (counter.n * 31 + :n) % 1000003;
  REQUIRE :n % 7 <> 0 ELSE 'unlucky';
END;
CREATE ACTION grind(:n INTEGER) PUBLIC AS
BEGIN
  CALL bump(1);
  UPDATE counter SET n = n + (WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < 20000) SELECT count(*) FROM c) WHERE id = 1;
  CALL bump(:n);
END;
CREATE ACTION stamp(:n INTEGER) PUBLIC AS
BEGIN
  CALL grind(:n);
  CALL bump(@height);
END;
`

const relay = `USE south AS s;` + counters + `CREATE ACTION pass(:n INTEGER) PUBLIC AS BEGIN CALL bump(:n); CALL s.grind(:n); END;`

// lateStamp reads its block only after it has yielded, and no action shows that.
const lateStamp = `INSERT INTO counter SELECT 9, (WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < 20000) SELECT count(*) FROM c) WHERE true
ON CONFLICT (id) DO NOTHING; UPDATE counter SET n = @height + :n WHERE id = 9;`

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

type world struct {
	*repo.Repository
	key     crypto.Signer
	dialect string
}

// newWorld returns a ledger that is the same each time. relay calls south, and north is unrelated to both.
func newWorld(t *testing.T, dialect int) world {
	cores := runtime.GOMAXPROCS(4)
	t.Cleanup(func() { runtime.GOMAXPROCS(cores) })
	random := rand.NewChaCha8([32]byte{})
	w := world{key: must(keys.New(random)), dialect: fmt.Sprintf("DIALECT %d;", dialect)}
	w.Repository = must(repo.Init(t.TempDir(), w.key, repo.Options{Random: random, Now: func() time.Time { return time.Unix(1_800_000_000, 0) }}))
	t.Cleanup(func() { _ = w.Close() })
	for _, c := range [][2]string{{"north", counters}, {"south", counters}, {"relay", relay}} {
		must(w.Deploy(t.Context(), w.key, "", c[0], w.dialect+c[1]))
	}
	return w
}

func call(contract, action string, n int) repo.Call {
	return repo.Call{Contract: contract, Action: action, Args: map[string]any{"n": int64(n)}}
}

func (w world) block(id objectstore.Hash) branch.Block { return must(w.Ledger().History().Read(id)) }

func (w world) head() objectstore.Hash { return must(w.Ledger().Resolve("main")) }

// compareWithSerial makes the blocks again in another ledger, one transaction after another, and then verifies them in parallel.
func (w world) compareWithSerial(t *testing.T, dialect int) {
	t.Helper()
	serial := newWorld(t, dialect)
	var blocks []branch.Block
	for b := w.block(w.head()); b.ID != serial.head(); b = w.block(b.Parents[0]) {
		blocks = append(blocks, b)
	}
	for _, b := range slices.Backward(blocks) {
		bodies, _, err := w.Ledger().Bodies(b)
		var list []request.Request
		for _, body := range must(bodies, err) {
			list = append(list, must(request.Of(body.Raw)))
		}
		must(serial.Run(t.Context(), serial.key, append(list, list[0])...)) // a batch never yields, and its repeated call is refused
		if serial.head() != b.ID {
			t.Fatalf("block %d is %s, but %s after serial execution", b.Number, b.ID.Short(), serial.head().Short())
		}
	}
	if report, err := w.Verify(t.Context(), audit.Options{Full: true}); err != nil || report.Executed != report.Transactions {
		t.Fatalf("executed %d of %d transactions: %v", report.Executed, report.Transactions, err)
	}
}

func TestParallelExecutionGivesTheBlocksOfSerialExecution(t *testing.T) {
	from := seed.New(t)
	for dialect := 1; dialect <= 2; dialect++ {
		w := newWorld(t, dialect)
		var yields atomic.Int64
		w.Observe(func(s sqlcontract.Step) {
			if s.Discarded {
				yields.Add(1)
			}
		})
		var callers sync.WaitGroup
		for caller := range uint64(8) {
			random := rand.New(rand.NewPCG(from, caller))
			callers.Go(func() {
				for range 25 {
					if res, err := w.randomStep(t.Context(), random); err != nil && res.Block.IsZero() && !sqlcontract.NotAdmitted(err) {
						t.Error(err)
					}
				}
			})
		}
		if callers.Wait(); yields.Load() == 0 {
			t.Error("no call has yielded")
		}
		w.compareWithSerial(t, dialect)
	}
}

func (w world) randomStep(ctx context.Context, random *rand.Rand) (repo.Result, error) {
	c := call([]string{"north", "south", "relay"}[random.IntN(3)], "bump", random.IntN(100))
	switch random.IntN(30) {
	case 0, 1, 2:
		c.Action = "grind"
	case 3:
		c.Action, c.GasLimit = "grind", 22_000
	case 4:
		c.Action = "stamp"
	case 5:
		c.Action = lateStamp
	case 6:
		c.Contract, c.Action = "relay", "pass"
	case 7:
		c.Action, c.IdempotencyKey = "grind", fmt.Sprint(c.Args)
	case 8:
		return w.Deploy(ctx, w.key, "", fmt.Sprint("other", random.Uint32()), w.dialect+counters)
	}
	return w.Call(ctx, w.key, c)
}

// hold starts a long call, and returns when that runs in the background. It stays there until release.
func (w world) hold(ctx context.Context, c repo.Call) (release func() (res repo.Result, runs int, err error)) {
	must(w.Call(ctx, w.key, call("north", "bump", 1)))
	held, released, done := make(chan struct{}), make(chan struct{}), make(chan error)
	wait := sync.OnceFunc(func() { close(held); <-released })
	res, runs := repo.Result{}, 1
	w.Observe(func(s sqlcontract.Step) {
		if s.Discarded {
			runs++
		} else if runs > 1 {
			wait()
		}
	})
	go func() {
		var err error
		res, err = w.Call(ctx, w.key, c)
		done <- err
	}()
	select {
	case <-held:
	case err := <-done:
		panic(fmt.Sprint("the call has not yielded: ", err))
	}
	w.Observe(nil)
	return func() (repo.Result, int, error) {
		close(released)
		err := <-done
		return res, runs, err
	}
}

func TestOnlyUnrelatedCallsPassALongCall(t *testing.T) {
	for action, wantRuns := range map[string]int{"grind": 2, lateStamp: 3} {
		w, ctx := newWorld(t, 2), t.Context()
		release := w.hold(ctx, call("south", action, 1))
		later := make(chan repo.Result)
		go func() { later <- must(w.Call(ctx, w.key, call("south", "bump", 2))) }()
		go func() { later <- must(w.Call(ctx, w.key, call("relay", "pass", 2))) }()
		go func() { later <- must(w.Deploy(ctx, w.key, "", "south", w.dialect+counters+"-- again")) }()
		for range 20 {
			must(w.Call(ctx, w.key, call("north", "bump", 1)))
		}
		must(w.Call(ctx, w.key, call("north", "grind", 1)))
		if n := w.rowsOfSouth(ctx); n != 0 {
			t.Errorf("a query sees %d rows of a running call", n)
		}
		long, runs, err := release()
		if err != nil || runs != wantRuns || w.rowsOfSouth(ctx) == 0 {
			t.Errorf("the call has begun %d times, want %d, and rows: %v", runs, wantRuns, err)
		}
		for range 3 {
			if res := <-later; w.block(res.Block).Number <= w.block(long.Block).Number {
				t.Error("a dependent transaction has passed the long call")
			}
		}
		w.compareWithSerial(t, 2)
	}
}

func TestACancelledLongCallLeavesNothing(t *testing.T) {
	w := newWorld(t, 2)
	ctx, cancel := context.WithCancel(t.Context())
	release := w.hold(ctx, call("south", "grind", 1))
	cancel()
	if _, _, err := release(); err == nil || w.rowsOfSouth(t.Context()) != 0 {
		t.Errorf("the call has taken effect: %v", err)
	}
	must(w.Call(t.Context(), w.key, call("south", "bump", 1)))
	w.compareWithSerial(t, 2)
}

func (w world) rowsOfSouth(ctx context.Context) (n int) {
	rows := must(w.Query(ctx, "", "SELECT id FROM south.counter"))
	defer rows.Close()
	for rows.Next() {
		n++
	}
	return must(n, rows.Err())
}
