package main

import (
	"bufio"
	"context"
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// copyFrom and copyTo tell this program to be the client of the part "copying".
const copyFrom, copyTo = "AERGO_BENCH_FROM", "AERGO_BENCH_TO"

const customerSource = `
DIALECT 1;
CREATE TABLE customer (id INTEGER PRIMARY KEY, name TEXT NOT NULL, address TEXT NOT NULL, balance INTEGER NOT NULL);
CREATE ACTION fill(:from INTEGER, :n INTEGER) OWNER AS
BEGIN
  INSERT INTO customer
  WITH RECURSIVE c(i) AS (SELECT :from UNION ALL SELECT i + 1 FROM c WHERE i < :from + :n - 1)
  SELECT i, 'Customer number ' || (i * 7919 % 1000003), (i * 104729 % 1000033) || ' Long Street, District ' || (i % 97) || ', Seoul', 1000000 FROM c;
END;
`

// copying measures the transfer of a state with a million rows to another process, over HTTPS on this machine. For comparison it
// measures a plain copy of a file with the same bytes, and git clone.
func copying(b *bench) {
	const rows, chunk = 1_000_000, 10_000
	ctx := context.Background()
	r, key := b.ledger()
	defer func() { _ = r.Close() }()
	must(r.Deploy(ctx, key, "", "shop", customerSource))
	for from := 0; from < rows; from += chunk {
		must(r.Call(ctx, key, repo.Call{Contract: "shop", Action: "fill", GasLimit: sqlcontract.MaxGas, Args: map[string]any{"from": int64(from), "n": int64(chunk)}}))
	}
	check(r.Change(ctx, key, dd.SetVisibility{Public: true}))
	check(r.Close())
	r = must(repo.Open(r.Dir(), repo.Options{}))
	served := r.Node(key)
	at, stop := serveCopy(served)
	defer stop()

	file := filepath.Join(b.fresh(), "state")
	bytes := writeState(served, file)
	speed := func(d time.Duration) string { return fmt.Sprintf("%.0f MB/s", float64(bytes)/1e6/d.Seconds()) }
	for range 3 {
		to := b.fresh()
		client := exec.Command(os.Args[0])
		client.Env = append(os.Environ(), copyFrom+"="+at.String(), copyTo+"="+filepath.Join(to, "clone"))
		before := processTime()
		out := must(client.Output())
		word, memory, _ := strings.Cut(strings.TrimSpace(string(out)), " ")
		took := must(time.ParseDuration(word))
		ours, theirs := processTime()-before, client.ProcessState.UserTime()+client.ProcessState.SystemTime()
		figure(fmt.Sprintf("state of 1M rows, %.0f MB, verified", float64(bytes)/1e6), speed(took), fmt.Sprintf("%s of CPU time; server %v, client %v; client's peak memory %s", speed(ours+theirs), ours.Round(time.Millisecond), theirs.Round(time.Millisecond), memory))
	}
	plainCopies(b, file, speed)
}

// plainCopies measures cp and git clone of a file that is alone in its folder. show formats a duration.
func plainCopies(b *bench, file string, show func(time.Duration) string) {
	dir := filepath.Dir(file)
	figure("  the same bytes by cp and sync", show(repeat(3, func() {
		to := filepath.Join(b.fresh(), "copy")
		check(exec.Command("cp", file, to).Run())
		check(exec.Command("sync", to).Run())
	})), "")
	steps(shell{bin: "git", dir: dir, env: append(os.Environ(), "HOME="+dir)}, "init -q .", "add .", "-c user.name=x -c user.email=x commit -q -m x")
	figure("  the same bytes by git clone", show(repeat(3, func() { check(exec.Command("git", "clone", "-q", "file://"+dir, b.fresh()).Run()) })), "")
}

// writeState writes the objects of main's state to a file.
func writeState(served sync.Repository, file string) (bytes int64) {
	what := must(served.Readable(nil))
	head := must(what.History.Read(what.Heads[0].Block))
	send := must(what.State(head))
	f := must(os.Create(file))
	defer f.Close()
	w := bufio.NewWriterSize(f, 1<<20)
	check(send(branch.Block{}, nil, "", func(data, _ []byte) error {
		bytes += int64(len(data))
		_, err := w.Write(data)
		return err
	}))
	check(w.Flush())
	return bytes
}

// copyClient clones the state, and prints the time and the peak memory.
func copyClient(from, to string) {
	at := must(sync.ParseAddress(from))
	client := &sync.Client{Address: at}
	defer client.Close()
	began := time.Now()
	r, _, err := repo.Clone(context.Background(), to, objectstore.Hash{}, client, repo.FetchOptions{Depth: repo.StateOnly}, repo.Options{})
	check(err)
	fmt.Println(time.Since(began), peak())
	check(r.Close())
}

// serveCopy serves a ledger over HTTPS.
func serveCopy(served sync.Repository) (at sync.Address, stop func()) {
	server := httptest.NewUnstartedServer(nil)
	server.EnableHTTP2 = true
	server.StartTLS()
	at = sync.Address{URL: server.URL + "/bench", Server: sync.PinOf(server.Certificate())}
	server.Config.Handler = sync.Handler(sync.Options{Find: func(string, []byte) (sync.Repository, bool) { return served, true }, Server: at.Server})
	return at, server.Close
}
