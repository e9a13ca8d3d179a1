// Command bench prints the figures of this project, each next to a named alternative, measured
// in the same run on the same machine:
//
//	go run ./bench                   all
//	go run ./bench transfers start   some
//	go run ./bench scale 10000       the real run that checks aergo-sim
//	go run ./bench load 10           for so many minutes
//	go run ./bench memory 100000     with so many rows
//	go run ./bench everyday 10000    with so many rows; so does growth
//	go run ./bench merge-behind 500  with a main that is so many commits ahead
//	go run ./bench merge-large 5000  with so many rows
//	go run ./bench resolve 200       with so many conflicts
//	go run ./bench proofs 100000     with so many blocks and members
//	go run ./bench market 100000     with so many buyers
//	go run ./bench reports 30000     with so many orders
//	go run ./bench migration 60      with so many tables
//	go run ./bench writers 10        with turns of so many seconds
//	go run ./bench devices 10        for so many seconds
//
// On Linux, strace makes a disk that needs 5 ms for a sync, as plain cloud disks do:
//
//	strace -f --seccomp-bpf -o /dev/null -e trace=fsync,fdatasync -e inject=fsync,fdatasync:delay_exit=5000 go run ./bench pool
//
// Figures are medians of several runs, for people to compare; nothing here is a test.
package main

import (
	"crypto"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

type part struct {
	name string
	run  func(b *bench)
}

var parts = []part{
	{"everyday", everyday},
	{"growth", growth},
	{"transfers", transfers},
	{"disk", disk},
	{"together", together},
	{"parallel", parallel},
	{"pool", pool},
	{"load", load},
	{"merge", merging},
	{"merge-behind", mergeBehind},
	{"merge-large", mergeLarge},
	{"resolve", resolving},
	{"copying", copying},
	{"import", importing},
	{"table-files", tableFiles},
	{"memory", memory},
	{"inserts", inserts},
	{"durable-insert", durableInsert},
	{"contended", contended},
	{"working-copy", workingCopy},
	{"proofs", proofs},
	{"start", commands},
	{"pages", pages},
	{"people", people},
	{"council", council},
	{"council-merge", councilMerge},
	{"paying", paying},
	{"encrypting", encrypting},
	{"market", market},
	{"evm", solidity},
	{"sql", overSQL},
	{"migration", migration},
	{"reports", reports},
	{"agents", agents},
	{"rivals", rivals},
	{"writers", writers},
	{"devices", devices},
	{"overhead", overhead},
	{"read-rules", readRules},
	{"floor", floor},
	{"functions", functions},
	{"costs", costs},
	{"scale", scale},
	{"button", mergeButton},
	{"hosted", manyHosted},
}

func main() {
	want, count := os.Args[1:], 0
	if len(want) > 1 {
		if n, err := strconv.Atoi(want[len(want)-1]); err == nil {
			want, count = want[:len(want)-1], n
		}
	}
	if from := os.Getenv(copyFrom); from != "" {
		if !ends(func() { copyClient(from, os.Getenv(copyTo)) }) {
			os.Exit(1)
		}
		return
	}
	dir, err := os.MkdirTemp("", "aergo-bench")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	code := 0
	for _, p := range parts {
		if len(want) > 0 && !slices.Contains(want, p.name) {
			continue
		}
		b := &bench{dir: filepath.Join(dir, p.name), count: count}
		fmt.Printf("\n%s\n%s\n", p.name, strings.Repeat("-", len(p.name)))
		if !b.run(p.run) {
			code = 1
		}
	}
	_ = os.RemoveAll(dir)
	os.Exit(code)
}

// check aborts a benchmark on an error, as t.Fatal aborts a test: deferred functions still run.
func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		runtime.Goexit()
	}
}

// must is check for a call that also returns a value.
func must[T any](value T, err error) T {
	check(err)
	return value
}

// ends runs a function and reports whether it finished without a failed check.
func ends(run func()) (ended bool) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		run()
		ended = true
	}()
	<-done
	return ended
}

// bench holds the state of one benchmark.
type bench struct {
	dir   string
	n     int
	count int      // from the command line; 0: the usual one
	stops []func() // of the servers that it has started
}

// run runs a benchmark, and reports whether no check failed. In any case it stops the servers and removes the folder.
func (b *bench) run(part func(*bench)) bool {
	ended := ends(func() { check(os.MkdirAll(b.dir, 0o700)); part(b) })
	for _, stop := range b.stops {
		stop()
	}
	_ = os.RemoveAll(b.dir)
	return ended
}

// fresh creates an empty folder.
func (b *bench) fresh() string {
	b.n++
	dir := filepath.Join(b.dir, fmt.Sprint(b.n))
	check(os.MkdirAll(dir, 0o700))
	return dir
}

// ledger creates a ledger in an empty folder, with a new key.
func (b *bench) ledger() (*repo.Repository, crypto.Signer) {
	key := must(keys.New(nil))
	return must(repo.Init(b.fresh(), key, repo.Options{})), key
}

// figure prints one line: the name, the value and the figure to compare with.
func figure(what string, value any, beside string) {
	fmt.Printf("%-58s %14v   %s\n", what, value, beside)
}

func median(d []time.Duration) time.Duration {
	s := slices.Clone(d)
	slices.Sort(s)
	return s[len(s)/2]
}

// repeat runs fn n times and gives the median time.
func repeat(n int, fn func()) time.Duration {
	var all []time.Duration
	for range n {
		timed(&all, fn)
	}
	return median(all)
}

// timed runs fn and appends its duration to all.
func timed(all *[]time.Duration, fn func()) {
	began := time.Now()
	fn()
	*all = append(*all, time.Since(began))
}

// beside measures another program, which may be missing here.
func beside(what, program string, n int, fn func()) string {
	if _, err := exec.LookPath(program); err != nil {
		return what + ": not here"
	}
	return fmt.Sprintf("%s: %v", what, repeat(n, fn).Round(time.Millisecond))
}

func perSecond(n int, d time.Duration) string {
	return fmt.Sprintf("%.0f/s", float64(n)/d.Seconds())
}

// size gives the total size of the files below dir.
func size(dir string) int64 { return tenant.SizeOf(dir) }
