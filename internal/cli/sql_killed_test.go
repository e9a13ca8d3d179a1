package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/aergo-git/aergo-git/internal/cli/family/access"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// Each of the few accounts begins with nothing, so the balances must add up to zero. Nothing but locks keeps a job from being taken twice.
const (
	bankAccounts = 6
	bankTables   = `
CREATE TABLE account (id int PRIMARY KEY, balance bigint NOT NULL);
CREATE TABLE transfer (ticket bigint PRIMARY KEY, source int NOT NULL REFERENCES account, target int NOT NULL REFERENCES account, amount int NOT NULL);
CREATE TABLE job (id bigint PRIMARY KEY, takes int NOT NULL DEFAULT 0, ticket bigint);
INSERT INTO account SELECT i, 0 FROM generate_series(0, 5) i`
)

// A busyBank is a served ledger, and what its server has confirmed to the clients.
type busyBank struct {
	*deployment
	t    *testing.T
	seed uint64
	url  string // without the database

	tickets  atomic.Int64 // gives each attempt a number
	retries  atomic.Int64
	isKilled atomic.Bool

	mu        sync.Mutex // guards the following fields
	transfers []int64
	queued    []int64
	taken     map[int64]int64 // the ticket for each job
}

// TestTransfersAndJobsThroughKills kills a server again and again, while clients with row locks move money and work through a queue.
// AERGO_SOAK says for how long, and AERGO_LATER_RELEASES names the folders of released programs that verify the ledger too.
func TestTransfersAndJobsThroughKills(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	b := newBusyBank(t)
	b.start()
	b.createTables()
	random := rand.New(rand.NewPCG(b.seed, 0))
	soak, _ := time.ParseDuration(os.Getenv("AERGO_SOAK")) // zero if it is not set

	kills := 0
	for began := time.Now(); kills < 3 || time.Since(began) < soak; kills++ {
		b.work(10+random.IntN(80), b.kill)
		b.start()
		b.checkBooks()
	}
	b.mergeTransfers()
	b.checkBooks()
	b.stop()

	b.verify()
	if len(b.transfers) == 0 || len(b.taken) == 0 {
		t.Error("the clients have not done both kinds of work")
	}
	t.Logf("counted: %d kills, %d transfers, %d jobs taken, %d retries", kills, len(b.transfers), len(b.taken), b.retries.Load())
}

// TestTransfersAndJobsUnderValidators has the same clients at one of four validators, where no block asks for their locks.
func TestTransfersAndJobsUnderValidators(t *testing.T) {
	if os.Getenv("AERGO_SOAK") == "" {
		t.Skip("four validators take many seconds, so only make kills starts them")
	}
	t.Parallel()
	b := newBusyBank(t)
	b.start()
	b.createTables()
	b.stop()
	b.startValidators(t)

	b.work(60, func() {})
	b.checkBooks()
	b.stop()
	b.verify()
}

func newBusyBank(t *testing.T) *busyBank {
	port, err := freePort()
	if err != nil {
		t.Fatal(err)
	}
	b := &busyBank{deployment: newDeployment(t, t.TempDir(), nil), t: t, seed: seed.New(t), taken: map[int64]int64{}}
	t.Cleanup(b.stop)

	var made access.TokenJSON
	if err := json.Unmarshal([]byte(b.owner.aergo(t, "token", "new", "app", "--schema", "public", "--call", "*", "--locking", "rows", "--json")), &made); err != nil {
		t.Fatal(err)
	}
	b.url = "postgres://app:" + made.Secret + "@127.0.0.1:" + port + "/"
	b.owner.aergo(t, "config", "serve.sql", "127.0.0.1:"+port)
	b.owner.aergo(t, "grant", "writer", "--to", "app")
	return b
}

func (b *busyBank) start() {
	b.isKilled.Store(false)
	b.serve(b.t, b.owner, "--listen", "off")
}

func (b *busyBank) kill() {
	b.isKilled.Store(true)
	b.stop()
}

func (b *busyBank) createTables() {
	if _, err := b.connect("main").Exec(b.t.Context(), bankTables); err != nil {
		b.t.Fatal(err)
	}
}

func (b *busyBank) connect(branch string) *pgx.Conn {
	conn, err := pgx.Connect(b.t.Context(), b.url+branch+"?sslmode=disable")
	if err != nil {
		b.t.Fatal(err)
	}
	b.t.Cleanup(func() { _ = conn.Close(context.Background()) }) // its server is gone
	return conn
}

// A bankClient is one connection.
type bankClient struct {
	*busyBank
	conn   *pgx.Conn
	random *rand.Rand
}

// A bankTask is a transaction that notes what was confirmed.
type bankTask func(c bankClient, ticket int64) error

var bankTasks = []bankTask{
	bankClient.transferByDifferences, bankClient.transferLockedRows, bankClient.transferOnSnapshot, bankClient.audit,
	bankClient.queueJob, bankClient.takeJob, bankClient.takeJobInOneStatement,
}

func (b *busyBank) newClient(branch string) bankClient {
	return bankClient{b, b.connect(branch), rand.New(rand.NewPCG(b.seed, uint64(b.tickets.Add(1))))}
}

// work lets clients work until so many of their tasks have succeeded, and calls atEnd while the last ones run. One client has no row locks.
func (b *busyBank) work(successes int, atEnd func()) {
	b.owner.aergo(b.t, "token", "edit", "app", "--locking", "contracts")
	clients := []bankClient{b.newClient("main")}
	b.owner.aergo(b.t, "token", "edit", "app", "--locking", "rows")
	for range 6 {
		clients = append(clients, b.newClient("main"))
	}

	var succeeded atomic.Int64
	atEnd = sync.OnceFunc(atEnd)
	var working sync.WaitGroup
	for _, c := range clients {
		working.Go(func() {
			defer atEnd()
			for succeeded.Load() < int64(successes) {
				err := c.complete(bankTasks[c.random.IntN(len(bankTasks))])
				_, isReported := errors.AsType[*pgconn.PgError](err)
				if isReported || err != nil && !b.isKilled.Load() {
					b.t.Error(err)
				}
				if err != nil {
					return
				}
				succeeded.Add(1)
			}
		})
	}
	working.Wait()
}

// complete repeats a task after serialization failures and deadlocks.
func (c bankClient) complete(task bankTask) error {
	for {
		err := task(c, c.tickets.Add(1))
		failure, _ := errors.AsType[*pgconn.PgError](err)
		if failure == nil || failure.Code != "40001" && failure.Code != "40P01" {
			return err
		}
		c.retries.Add(1)
	}
}

// transfer moves money between two accounts with a function that adds to a balance.
func (c bankClient) transfer(ticket int64, level pgx.TxIsoLevel, add func(tx pgx.Tx, account, amount int) error) error {
	source, amount := c.random.IntN(bankAccounts), 1+c.random.IntN(100)
	target := (source + 1 + c.random.IntN(bankAccounts-1)) % bankAccounts
	err := pgx.BeginTxFunc(c.t.Context(), c.conn, pgx.TxOptions{IsoLevel: level}, func(tx pgx.Tx) error {
		if err := add(tx, source, -amount); err != nil {
			return err
		}
		if err := add(tx, target, amount); err != nil {
			return err
		}
		_, err := tx.Exec(c.t.Context(), "INSERT INTO transfer VALUES ($1, $2, $3, $4)", ticket, source, target, amount)
		return err
	})
	if err != nil {
		return err
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.transfers = append(c.transfers, ticket)
	return nil
}

func (c bankClient) transferByDifferences(ticket int64) error {
	return c.transfer(ticket, pgx.ReadCommitted, func(tx pgx.Tx, account, amount int) error {
		_, err := tx.Exec(c.t.Context(), "UPDATE account SET balance = balance + $1 WHERE id = $2", amount, account)
		return err
	})
}

func (c bankClient) transferLockedRows(ticket int64) error {
	return c.transfer(ticket, pgx.ReadCommitted, c.readAndWrite(" FOR NO KEY UPDATE"))
}

func (c bankClient) transferOnSnapshot(ticket int64) error {
	levels := []pgx.TxIsoLevel{pgx.RepeatableRead, pgx.Serializable}
	return c.transfer(ticket, levels[c.random.IntN(len(levels))], c.readAndWrite(""))
}

// readAndWrite returns a function for transfer that computes the new balance in the client.
func (c bankClient) readAndWrite(lockingClause string) func(tx pgx.Tx, account, amount int) error {
	return func(tx pgx.Tx, account, amount int) error {
		var balance int
		if err := tx.QueryRow(c.t.Context(), "SELECT balance FROM account WHERE id = $1"+lockingClause, account).Scan(&balance); err != nil {
			return err
		}
		_, err := tx.Exec(c.t.Context(), "UPDATE account SET balance = $1 WHERE id = $2", balance+amount, account)
		return err
	}
}

// audit adds up the balances, one query for each, in one snapshot.
func (c bankClient) audit(int64) error {
	return pgx.BeginTxFunc(c.t.Context(), c.conn, pgx.TxOptions{IsoLevel: pgx.RepeatableRead}, func(tx pgx.Tx) error {
		total := 0
		for account := range bankAccounts {
			var balance int
			if err := tx.QueryRow(c.t.Context(), "SELECT balance FROM account WHERE id = $1", account).Scan(&balance); err != nil {
				return err
			}
			total += balance
		}
		if total != 0 {
			c.t.Errorf("the balances of a snapshot add up to %d", total)
		}
		return nil
	})
}

func (c bankClient) queueJob(ticket int64) error {
	jobs := []int64{2 * ticket, 2*ticket + 1}
	if _, err := c.conn.Exec(c.t.Context(), "INSERT INTO job (id) VALUES ($1), ($2)", jobs[0], jobs[1]); err != nil {
		return err
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.queued = append(c.queued, jobs...)
	return nil
}

const nextJob = "SELECT id FROM job WHERE takes = 0 ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED"

func (c bankClient) takeJob(ticket int64) error {
	var job int64
	err := pgx.BeginFunc(c.t.Context(), c.conn, func(tx pgx.Tx) error {
		if err := tx.QueryRow(c.t.Context(), nextJob).Scan(&job); err != nil {
			return err
		}
		_, err := tx.Exec(c.t.Context(), "UPDATE job SET takes = takes + 1, ticket = $1 WHERE id = $2", ticket, job)
		return err
	})
	return c.noteTaken(job, ticket, err)
}

func (c bankClient) takeJobInOneStatement(ticket int64) error {
	var job int64
	err := c.conn.QueryRow(c.t.Context(), "UPDATE job SET takes = takes + 1, ticket = $1 WHERE id = ("+nextJob+") RETURNING id", ticket).Scan(&job)
	return c.noteTaken(job, ticket, err)
}

// noteTaken records the result of an attempt to take a job. An empty queue is no error.
func (b *busyBank) noteTaken(job, ticket int64, err error) error {
	if errors.Is(err, pgx.ErrNoRows) {
		return nil
	}
	if err != nil {
		return err
	}

	b.mu.Lock()
	defer b.mu.Unlock()
	if _, isTaken := b.taken[job]; isTaken {
		b.t.Errorf("two clients have got the job %d", job)
	}
	b.taken[job] = ticket
	return nil
}

// checkBooks compares main with itself, and with what was confirmed.
func (b *busyBank) checkBooks() {
	conn := b.connect("main")
	column := func(query string) []string {
		rows, _ := conn.Query(b.t.Context(), query) // CollectRows returns the error
		values, err := pgx.CollectRows(rows, pgx.RowTo[string])
		if err != nil {
			b.t.Fatal(err)
		}
		slices.Sort(values)
		return values
	}
	require := func(sorted []string, what, value string) {
		if _, isStored := slices.BinarySearch(sorted, value); !isStored {
			b.t.Fatalf("the confirmed %s %s is lost", what, value)
		}
	}

	const unexplained = `SELECT id::text FROM account a WHERE balance <>
  (SELECT coalesce(sum(amount), 0) FROM transfer WHERE target = a.id) - (SELECT coalesce(sum(amount), 0) FROM transfer WHERE source = a.id)`
	if accounts := column(unexplained); len(accounts) > 0 {
		b.t.Fatalf("the transfers do not explain the balances of the accounts %v", accounts)
	}
	if jobs := column("SELECT id::text FROM job WHERE takes > 1"); len(jobs) > 0 {
		b.t.Fatalf("the jobs %v were taken twice", jobs)
	}

	transfers := column("SELECT ticket::text FROM transfer")
	for _, ticket := range b.transfers {
		require(transfers, "transfer", strconv.FormatInt(ticket, 10))
	}
	jobs := column("SELECT id::text FROM job")
	for _, job := range b.queued {
		require(jobs, "job", strconv.FormatInt(job, 10))
	}
	takes := column("SELECT id::text || ' by ' || ticket::text FROM job WHERE takes = 1")
	for job, ticket := range b.taken {
		require(takes, "take of job", fmt.Sprint(job, " by ", ticket))
	}
}

// mergeTransfers makes concurrent transfers between the same accounts on two branches. Only a replay of their statements can merge them.
func (b *busyBank) mergeTransfers() {
	b.owner.aergo(b.t, "branch", "side")
	var working sync.WaitGroup
	for _, branch := range []string{"main", "side", "side", "side", "side"} {
		c := b.newClient(branch)
		working.Go(func() {
			for range 8 {
				if err := c.complete(bankClient.transferByDifferences); err != nil {
					b.t.Error(err)
				}
			}
		})
	}
	working.Wait()
	b.owner.aergo(b.t, "merge", "side", "--automatic")
}

// verify lets this program and the released ones execute all blocks again.
func (b *busyBank) verify() {
	b.owner.aergo(b.t, "verify", "--full")
	for release := range strings.FieldsSeq(os.Getenv("AERGO_LATER_RELEASES")) {
		verify := exec.CommandContext(b.t.Context(), filepath.Join(release, "bin", "aergo"), "-C", b.owner.folder, "verify", "--full")
		for name, value := range b.owner.environment() {
			verify.Env = append(verify.Env, name+"="+value)
		}
		out, err := verify.CombinedOutput()
		b.t.Logf("%s: %s", release, out)
		if err != nil {
			b.t.Errorf("%s does not verify the ledger: %v", release, err)
		}
	}
}
