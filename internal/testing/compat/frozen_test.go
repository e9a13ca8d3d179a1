// Package compat_test holds the promise of docs/reference/compatibility.md: this program reads what every release
// wrote, and refuses politely what a later version writes.
package compat_test

import (
	"archive/zip"
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aergo-git/aergo-git/internal/cli"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

// root is the folder of the module.
var root = func() string {
	for dir := must(os.Getwd()); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir
		}
	}
	panic("there is no go.mod above the tests")
}()

// stored returns the path of a file in the module's folder testdata.
func stored(name string) string { return filepath.Join(root, "testdata", name) }

// written is the day on which the archive says that it was made.
var written = time.Date(2025, 6, 1, 12, 0, 0, 0, time.UTC)

// owner is the key default. The keys of these tests follow from their names, so the archive has none.
var owner = ledgertest.Key("default")

func must[T any](v T, err error) T {
	check(err)
	return v
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

// shell runs the command in a folder.
type shell struct {
	*testing.T
	dir     string
	program string // the file of another build; empty: this code, in this process
}

// with returns a shell that runs another build in the same folder.
func (s shell) with(program string) shell { return shell{T: s.T, dir: s.dir, program: program} }

func newShell(t *testing.T) shell {
	s := shell{T: t, dir: t.TempDir()}
	check(os.Mkdir(s.path("keys"), 0o700))
	for _, name := range []string{"default", "bob", "bob-new", "ann", "ben"} {
		check(keys.Save(s.path("keys/"+name), ledgertest.Key(name), name, nil))
	}
	return s
}

// unpack returns a shell in a copy of the ledgers of release 1.0.
func unpack(t *testing.T) shell { return unzip(t, stored("ledgers-1.0.zip")) }

// unzip returns a shell in a copy of an archive.
func unzip(t *testing.T, archive string) shell {
	s, z := newShell(t), must(zip.OpenReader(archive))
	defer z.Close()
	check(os.CopyFS(s.dir, z))
	return s
}

func (s shell) path(name string) string        { return filepath.Join(s.dir, name) }
func (s shell) read(name string) []byte        { return must(os.ReadFile(s.path(name))) }
func (s shell) write(name string, data []byte) { check(os.WriteFile(s.path(name), data, 0o600)) }

// run returns the exit status and all output of a line, in which ~ stands for a blank.
func (s shell) run(line string) (int, string) {
	var out bytes.Buffer
	status := s.start(context.Background(), line, &out, &out)
	return status, out.String()
}

// start runs a line until it ends or ctx does, and returns its exit status.
func (s shell) start(ctx context.Context, line string, stdout, stderr io.Writer) int {
	args := append([]string{"aergo", "-C", ""}, strings.Fields(line)...)
	for i := range args {
		args[i] = strings.ReplaceAll(args[i], "~", " ")
	}
	if args[2] = s.dir; args[3] == "-C" {
		args = append([]string{"aergo", "-C", s.path(args[4])}, args[5:]...)
	}
	if s.program == "" {
		return cli.Run(ctx, args, strings.NewReader(""), stdout, stderr, s.env)
	}
	cmd := exec.CommandContext(ctx, s.program, args[1:]...)
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), asProgram+"=1", "AERGO_KEY=", "AERGO_KEYS="+s.env("AERGO_KEYS")), stdout, stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	if err := cmd.Run(); cmd.ProcessState == nil {
		fmt.Fprintln(stderr, err)
	}
	return cmd.ProcessState.ExitCode()
}

func (s shell) env(name string) string { return map[string]string{"AERGO_KEYS": s.path("keys")}[name] }

// ok runs a line that must succeed and print all of want.
func (s shell) ok(line string, want ...string) string {
	s.Helper()
	status, out := s.run(line)
	if status != 0 {
		s.Fatalf("aergo %s: status %d\n%s", line, status, out)
	}
	for _, w := range want {
		if !strings.Contains(out, w) {
			s.Errorf("aergo %s does not print %q:\n%s", line, w, out)
		}
	}
	return out
}

// server is a running aergo serve.
type server struct {
	url, metrics string // such as http://localhost:1234
	output       string // the file that has all that it has printed
	stop         func() // ends the server, and waits for it
}

// daemon runs a line that starts a server, and adds the flags that make it listen on free ports.
func (s shell) daemon(line string) server {
	s.Helper()
	return s.daemonAt("localhost:0", line)
}

// daemonAt is daemon for a server that listens at a given address.
func (s shell) daemonAt(address, line string) server {
	s.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	pipe, out := io.Pipe()
	output := must(os.CreateTemp(s.TempDir(), "output"))
	s.Cleanup(func() { check(output.Close()) })
	in := io.TeeReader(pipe, output)
	go func() {
		s.start(ctx, line+" --listen "+address+" --metrics 127.0.0.1:0", out, out)
		_ = out.Close()
	}()
	v := server{output: output.Name()}
	var printed strings.Builder
	for lines := bufio.NewScanner(in); (v.url == "" || v.metrics == "") && lines.Scan(); {
		fmt.Fprintln(&printed, lines.Text())
		if m := regexp.MustCompile(`(http://[^/ ]+)/metrics`).FindStringSubmatch(lines.Text()); m != nil {
			v.metrics = m[1]
		} else if m := regexp.MustCompile(`aergo clone (http://localhost:\d+)`).FindStringSubmatch(lines.Text()); m != nil {
			v.url = m[1]
		}
	}
	var ended sync.WaitGroup
	ended.Go(func() { _, _ = io.Copy(io.Discard, in) })
	v.stop = func() { cancel(); ended.Wait() }
	if s.Cleanup(v.stop); v.url == "" || v.metrics == "" {
		s.Fatalf("aergo %s did not start:\n%s", line, &printed)
	}
	return v
}

// printedBy waits until a server has printed a match of a pattern, and returns the first group of that match.
func (s shell) printedBy(v server, pattern string) (group string) {
	s.Helper()
	expression := regexp.MustCompile(pattern)
	s.await("the server prints "+pattern, func() bool {
		match := expression.FindSubmatch(must(os.ReadFile(v.output)))
		if match != nil {
			group = string(match[1])
		}
		return match != nil
	})
	return group
}

// await waits for a condition, and ends the test if it does not hold within a minute.
func (s shell) await(what string, holds func() bool) {
	s.Helper()
	deadline := time.Now().Add(time.Minute)
	for !holds() {
		if time.Now().After(deadline) {
			s.Fatalf("a minute has passed, and this has not happened: %s", what)
		}
		time.Sleep(50 * time.Millisecond)
	}
}

// inside gives fn the ledger of a folder.
func (s shell) inside(dir string, fn func(*ledger.Ledger)) {
	r := must(repo.Open(s.path(dir), repo.Options{}))
	defer func() { check(r.Close()) }()
	fn(r.Ledger())
}

// on runs a test on another day, in the virtual time of package synctest. The test gets a process of its own, because
// the stores of a process share channels, and a channel belongs either to virtual time or to real time.
func on(t *testing.T, day time.Time, test func(*testing.T)) {
	const passed = "passed in virtual time\n"
	if os.Getenv("AERGO_VIRTUAL") == "" {
		cmd := exec.Command(os.Args[0], "-test.run=^"+strings.ReplaceAll(t.Name(), "/", "$/^")+"$", "-test.v", "-test.timeout=25m")
		cmd.Env = append(os.Environ(), "AERGO_VIRTUAL=1", "TMPDIR="+t.TempDir())
		if out, err := cmd.CombinedOutput(); err != nil || !strings.HasSuffix(string(out), passed) {
			t.Fatalf("%v\n%s", err, out)
		}
		return
	}
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { // synctest would wait for the goroutines of the shared caches
			if t.Failed() {
				os.Exit(1)
			}
			fmt.Print(passed)
			os.Exit(0)
		})
		time.Sleep(time.Until(day))
		test(t)
	})
}

const (
	items = "query SELECT~sku,price,stock,digit~FROM~shop.item~ORDER~BY~sku --format csv"
	stock = "mint,310,43,9\ntea,475,5,50\n"
)

// TestLedgersOfTheFirstRelease opens, verifies, reads and writes what release 1.0 wrote, a century later.
func TestLedgersOfTheFirstRelease(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	on(t, written.AddDate(100, 0, 0), func(t *testing.T) {
		s := unpack(t)
		id, head := string(s.read("shop.id")), string(s.read("shop.head"))
		for _, name := range []string{"row", "absent", "tx", "file"} {
			s.ok("proof verify " + name + ".proof --ledger " + id)
		}
		s.ok("proof verify file.proof --file paper.txt --ledger " + id)
		s.ok("dd verify shop.directory --ledger " + id)

		var found struct{ Blocks, Transactions, Executed int }
		check(json.Unmarshal([]byte(s.ok("-C shop verify --full --json --ledger "+id)), &found))
		if got := fmt.Sprint(found); got != "{23 23 23}" {
			t.Errorf("blocks, transactions, executed: %s", got)
		}
		s.ok("clone shop.bundle copy --ledger " + id)
		for _, dir := range []string{"-C shop ", "-C copy "} {
			s.ok(dir+"log -n 1 --json", head)
			s.ok(dir+items, stock)
			s.ok(dir+"query SELECT~price~FROM~shop.item --at prices", "500")
			s.ok(dir+"cat /paper.txt", "We pay 100.\n")
		}
		s.ok("clone club.bundle club2")
		s.ok("-C club2 branch restore main")
		for _, dir := range []string{"-C club ", "-C club2 "} {
			s.ok(dir + "migrate --yes")
			s.ok(dir + "call people.enrol id=3 name=Ida")
			if out := s.ok(dir+"log --json", "Otto", "Ida"); strings.Contains(out, "Erika") {
				t.Errorf("the erased name is back:\n%s", out)
			}
			s.ok(dir + "verify")
			if status, out := s.run(dir + "verify --full"); status > 1 || !strings.Contains(out, "2 transactions whose arguments were erased") {
				t.Errorf("a full verification finds something false, or hides the erasure: status %d\n%s", status, out)
			}
		}
		s.ok("clone bucket restored --ledger " + id)
		s.ok("-C restored "+items, "tea,475,3,")
		s.ok("-C restored cat /paper.txt", "We pay 100.\n")
		s.ok("-C mine migrate --yes")
		s.ok("-C mine call shop.sell sku=tea n=1")
		s.ok("-C mine "+items, "tea,475,3,")
		s.ok("-C mine verify")

		s.ok("-C shop migrate --yes")
		s.run("-C shop call shop.sell sku=mint n=1 --idempotency-key order-1") // it has run, and counts once
		s.ok("-C shop "+items, stock)
		s.ok("-C shop call shop.add_item sku=rum price=900 stock=3")
		s.ok("-C shop call shop.sell sku=rum n=1 --branch new -c")
		s.ok("-C shop request call shop.sell sku=rum n=1 --key bob-new -o ../new.request")
		s.ok("-C shop submit ../new.request")
		s.ok("-C shop merge new")
		s.ok("-C shop grant writer --to board")
		s.ok("-C shop put ../shop.sql /shop.sql")
		s.ok("-C shop proof row shop.item rum -o ../new.proof")
		s.ok("-C copy fetch ../shop")
		s.ok("-C copy "+items, "rum,900,1,")
		s.ok("-C copy verify --full")
	})
}

// TestRequestOfTheFirstRelease runs a request that release 1.0 signed, before it expires.
func TestRequestOfTheFirstRelease(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	on(t, written.AddDate(0, 0, 1), func(t *testing.T) {
		s := unpack(t)
		s.refuses("-C shop submit ../waiting.request", "aergo migrate")
		s.ok("-C shop migrate --yes")
		s.run("-C shop submit ../ran.request") // it has run, and counts once
		s.ok("-C shop submit ../waiting.request")
		s.ok("-C shop "+items, "mint,310,43,", "tea,475,4,")
	})
}
