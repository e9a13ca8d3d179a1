package httpapi_test

import (
	"bufio"
	"bytes"
	"context"
	"crypto"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/web/httpapi"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// servedDir has a process of this test serve the ledger in a folder until it is killed.
const servedDir = "AERGO_TEST_API"

func TestMain(m *testing.M) {
	if dir := os.Getenv(servedDir); dir != "" {
		if err := serveUntilKilled(dir); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	os.Exit(m.Run())
}

func producer() crypto.Signer { return ledgertest.Key("alice") }

func serveUntilKilled(dir string) error {
	r, err := repo.Open(dir, repo.Options{})
	if err != nil {
		return err
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	fmt.Println("http://" + l.Addr().String())
	return http.Serve(l, httpapi.Handler(gateway.New(gateway.Options{
		Find: func(path string, _ []byte) (gateway.Ledger, string, error) {
			return gateway.Ledger{Repository: r, Producer: producer()}, strings.TrimPrefix(path, "books"), nil
		},
		Failed: func(_ string, err error) { fmt.Fprintln(os.Stderr, err) },
	})))
}

// TestKilled kills the server again and again while clients send signed calls: make torture sends 10,000. A client that gets no
// answer sends the same bytes once more. Each answer that was given stands, and each call counts once.
func TestKilled(t *testing.T) {
	tier.Slow(t)
	seed := seed.New(t)
	rng := rand.New(rand.NewPCG(seed, 5))
	dir, ctx := t.TempDir(), context.Background()
	r, err := repo.Init(dir, producer(), repo.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := r.Deploy(ctx, producer(), "", "tally", `DIALECT 1;
CREATE TABLE n (id INTEGER PRIMARY KEY, times INTEGER NOT NULL);
CREATE ACTION count(:id INTEGER) PUBLIC AS BEGIN
  INSERT INTO n VALUES (:id, 1) ON CONFLICT (id) DO UPDATE SET times = times + 1;
END;`); err != nil {
		t.Fatal(err)
	}
	n := 2000
	if os.Getenv("AERGO_SOAK") != "" {
		n = 10_000
	}
	lines := make([]string, n)
	for i := range lines {
		st, err := r.Ask(ctx, producer(), repo.Call{Contract: "tally", Action: "count", Args: map[string]any{"id": int64(i)}}, "")
		if err == nil {
			lines[i], err = st.Request.Encode()
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := r.Close(); err != nil {
		t.Fatal(err)
	}

	var address atomic.Value
	start := func() *exec.Cmd {
		server := exec.Command(os.Args[0])
		server.Env, server.Stderr = append(os.Environ(), servedDir+"="+dir), os.Stderr
		out, err := server.StdoutPipe()
		if err == nil {
			err = server.Start()
		}
		if err != nil {
			t.Fatal(err)
		}
		line, err := bufio.NewReader(out).ReadString('\n')
		if err != nil {
			t.Fatal(err)
		}
		address.Store(strings.TrimSpace(line))
		return server
	}
	server := start()
	blocks, lost := make([]string, n), atomic.Int64{}
	var next atomic.Int64
	var clients sync.WaitGroup
	for range 32 {
		clients.Go(func() {
			client := &http.Client{Transport: &http.Transport{}, Timeout: time.Minute}
			for i := next.Add(1) - 1; i < int64(n); i = next.Add(1) - 1 {
				for blocks[i] == "" {
					answer, err := post(client, address.Load().(string)+"/api/v1/books/transactions", lines[i])
					if err != nil {
						lost.Add(1)
						time.Sleep(10 * time.Millisecond)
						continue
					}
					if answer.Status != "ok" {
						t.Errorf("call %d: %+v", i, answer)
						return
					}
					blocks[i] = answer.Block
				}
			}
		})
	}
	kills := n / 1000
	for kill := range kills { // once in each thousand calls, however fast they go
		for at := int64(kill*1000 + 100 + rng.IntN(800)); next.Load() < at && !t.Failed(); {
			time.Sleep(time.Millisecond)
		}
		_ = server.Process.Kill()
		_ = server.Wait()
		server = start()
	}
	clients.Wait()
	_ = server.Process.Kill()
	_ = server.Wait()
	t.Logf("%d kills, %d requests without an answer", kills, lost.Load())

	if r, err = repo.Open(dir, repo.Options{}); err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	rows, err := r.Query(ctx, "", "SELECT count(*), min(times), max(times), (SELECT count(*) FROM txs() WHERE kind = 'call') FROM tally.n")
	if err != nil {
		t.Fatal(err)
	}
	for rows.Next() {
		if got := fmt.Sprint(rows.Values()); got != fmt.Sprintf("[%d 1 1 %d]", n, n) {
			t.Errorf("calls, fewest and most times, transactions: %s", got)
		}
	}
	if err := rows.Close(); err != nil {
		t.Error(err)
	}
	stands := map[string]string{}
	if rows, err = r.Query(ctx, "", "SELECT tx, block FROM txs()"); err != nil {
		t.Fatal(err)
	}
	for rows.Next() {
		stands[fmt.Sprint(rows.Values()[0])] = fmt.Sprint(rows.Values()[1])
	}
	if err := rows.Close(); err != nil {
		t.Error(err)
	}
	for i, line := range lines {
		list, err := request.Decode([]byte(line))
		if err != nil {
			t.Fatal(err)
		}
		if in := stands[list[0].ID().String()]; in != blocks[i] {
			t.Errorf("call %d was answered with block %s, and stands in %q", i, blocks[i], in)
		}
	}
	if _, err := r.Verify(ctx, audit.Options{}); err != nil {
		t.Error(err)
	}
}

func post(client *http.Client, url, line string) (a httpapi.Receipt, err error) {
	res, err := client.Post(url, "text/plain", strings.NewReader(line))
	if err != nil {
		return a, err
	}
	defer res.Body.Close()
	data, err := io.ReadAll(res.Body)
	if err != nil {
		return a, err
	}
	var list []httpapi.Receipt
	if err := json.Unmarshal(bytes.TrimSpace(data), &list); err != nil || len(list) != 1 {
		return a, fmt.Errorf("%s: %w", data, err)
	}
	return list[0], nil
}
