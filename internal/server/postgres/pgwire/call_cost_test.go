package pgwire_test

import (
	"crypto"
	"crypto/ed25519"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

const transfers = `
CREATE TABLE account (id INTEGER PRIMARY KEY, balance INTEGER NOT NULL);
CREATE ACTION transfer(:from INTEGER, :to INTEGER, :n INTEGER, :why TEXT DEFAULT NULL) PUBLIC AS BEGIN
  UPDATE account SET balance = balance - :n WHERE id = :from;
  UPDATE account SET balance = balance + :n WHERE id = :to;
END;`

// transferPort serves a ledger with two accounts.
func transferPort(t *testing.T, dialect int) (*repo.Repository, crypto.Signer, string) {
	key := succeeds(keys.New(nil))
	r, url := applicationPortOf(t, key)
	succeeds(r.Deploy(ctx, key, "main", "money", fmt.Sprint("DIALECT ", dialect, ";", transfers)))
	succeeds(r.Exec(ctx, key, "main", "INSERT INTO money.account VALUES (1, 0), (2, 0)"))
	return r, key, url
}

// fewestAllocations makes an even number of calls, and returns what the cheapest of the measured ones has allocated.
// The count rises at random points as the ledger grows, so an average differs from run to run.
func fewestAllocations(calls int, call func()) float64 {
	var counts []float64
	for range calls / 2 {
		counts = append(counts, testing.AllocsPerRun(1, call)) // it calls once to warm up, and once to measure
	}
	return slices.Min(counts)
}

// TestCostOfACall counts the work for a CALL that has a block of its own. The counters are those of the process, so it cannot be parallel.
func TestCostOfACall(t *testing.T) {
	// The cheapest call allocates 521 times in most runs, and a multiple of 11 more in the others.
	const calls, maxAllocations = 50, 570
	for dialect := 1; dialect <= 2; dialect++ {
		r, _, url := transferPort(t, dialect)
		c, n := succeeds(pgconn.Connect(ctx, url)), 0
		defer c.Close(ctx)
		call := func() {
			n++
			succeeds(c.Exec(ctx, fmt.Sprintf("CALL money.transfer(1, 2, -%d, 'rent')", n)).ReadAll())
		}
		call()
		store, reconfigured := r.Ledger().Store(), r.Node(nil).Reconfigured()
		checks, prepares, syncs := sign.Checked(), sqlite.Prepared(), store.Syncs()
		allocations := fewestAllocations(calls, call)
		checks, prepares, syncs = sign.Checked()-checks, sqlite.Prepared()-prepares, store.Syncs()-syncs
		if checks != 0 || prepares != 0 || syncs != calls || allocations > maxAllocations {
			t.Errorf("dialect %d: %d calls took %d signature checks, %d prepares and %d syncs, and the cheapest allocated %v times",
				dialect, calls, checks, prepares, syncs, allocations)
		}
		select {
		case <-reconfigured:
			t.Error("a call has woken the watchers that look at all branches")
		default:
		}
	}
}

// TestIdleBranchesCostNothing counts allocations, because listing the branches allocates for each of them.
func TestIdleBranchesCostNothing(t *testing.T) {
	const branches = 300
	r, key, url := transferPort(t, 2)
	c := succeeds(pgconn.Connect(ctx, url))
	defer c.Close(ctx)
	write := func() {
		succeeds(c.Exec(ctx, "CALL money.transfer(1, 2, 3)").ReadAll())
		succeeds(c.Exec(ctx, "BEGIN; UPDATE money.account SET balance = balance + 1 WHERE id = 1; COMMIT").ReadAll())
	}
	before := testing.AllocsPerRun(20, write)
	for i := range branches {
		succeeds(r.CreateBranch(fmt.Sprint("idle", i), "main", key, false))
	}
	if after := testing.AllocsPerRun(20, write); after > before+branches {
		t.Errorf("two writes allocate %v times, and %v times beside idle branches", before, after)
	}
}

// TestConstantArguments compares the arguments that are read without SQLite with those that SQLite computes.
func TestConstantArguments(t *testing.T) {
	r, _, _ := transferPort(t, 2)
	for _, rest := range []string{
		"2, 007", "+2, (-3)", "2, - 3", "2, -9223372036854775808", "2, 9223372036854775808", "0x10, 1_000", "(1)+(2), 1-2", "2, '3'", "2, NULL",
		"2, 3, 'it''s'", "2, 3, ('')", "2, 3, null", "2, 3, 4", "2, 3, 'a' 'b'", "n => 3, to => 2", "?, ?", "?2, ?1", "$1, $2", "$2, $1", "?1, ?1", "2, ?, ?2",
	} {
		for _, params := range [][]any{nil, {5}, {5, int64(6)}, {5, "six"}, {5, nil}, {true, 6.0}} {
			got, err1 := r.Typed(ctx, "main", "CALL money.transfer(1, "+rest+")", params...)
			want, err2 := r.Typed(ctx, "main", "CALL money.transfer(1+0, "+rest+")", params...)
			if (err1 == nil) != (err2 == nil) || !maps.Equal(got.Args, want.Args) {
				t.Errorf("%s with %v: got %v, %v; want %v, %v", rest, params, got.Args, err1, want.Args, err2)
			}
		}
	}
}

// TestDamagedKeySignsNothing: a server does not verify its own signatures, so it must notice a key that makes invalid ones.
func TestDamagedKeySignsNothing(t *testing.T) {
	r, key, _ := transferPort(t, 2)
	damaged := slices.Clone(key.(ed25519.PrivateKey))
	damaged[0]++
	node := r.Node(key)
	signed, err := node.SignFor(ctx, damaged, succeeds(r.Typed(ctx, "main", "CALL money.transfer(1, 2, 3)")))
	if err == nil && succeeds(node.CallFor(ctx, keys.Account(key), signed, repo.CallOptions{})).Err == nil {
		t.Error("the call was admitted")
	}
}
