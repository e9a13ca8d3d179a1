package main

import (
	"bufio"
	"context"
	"crypto"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/fault"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// busy is how many ledgers of the host are read at the same time.
const busy = 50

// hosting measures a host with many small ledgers: go run ./bench hosting 10000.
func hosting(b *bench) {
	n := b.count
	if n == 0 {
		n = 500
	}
	bin := build(b)
	root := b.fresh()
	readers := hosted(b, root, n)
	h := startHost(b, bin, root, "") // no quotas
	defer h.end()
	began := time.Now()
	for { // until the index has the last ledger
		if err := h.fetch(place(n-1), readers[0]); err == nil {
			break
		} else if !fault.Is(err, "AG0501") {
			check(err)
		}
		time.Sleep(250 * time.Millisecond)
	}
	figure(fmt.Sprintf("index of %d ledgers, made anew", n), time.Since(began).Round(time.Millisecond), "")
	figure("memory then", h.memory(), "")

	stranger := must(keys.New(nil))
	for what, at := range map[string]string{"denial: a ledger that is hidden": place(0), "denial: a ledger that is not there": "nobody/nothing"} {
		c := h.client(at, stranger)
		took := repeat(201, func() {
			if err := ask(c, sync.Request{}); !fault.Is(err, "AG0501") {
				check(fmt.Errorf("a stranger was not denied: %w", err))
			}
		})
		c.Close()
		figure(what, took.Round(time.Microsecond), "aim: 1 ms")
	}
	at := 0
	asleep := repeat(100, func() {
		at = (at + 1) % n
		check(h.fetch(place(at), readers[0]))
	})
	figure("a sleeping ledger, whole, with a new connection", asleep.Round(time.Millisecond), "aim: 50 ms")

	var all atomic.Int64
	until := time.Now().Add(10 * time.Second)
	sideBySide(busy, func(i int) {
		for time.Now().Before(until) {
			check(h.fetch(place(i%n), readers[i%len(readers)]))
			all.Add(1)
		}
	})
	figure(fmt.Sprintf("%d busy ledgers, each copied again and again", busy), perSecond(int(all.Load()), 10*time.Second), "")
	figure("most memory", h.memory(), "aim: 1000 MB")
	figure("files", h.files(), "aim: 2000")
}

func place(i int) string { return fmt.Sprintf("owner%d/ledger%d", i/100, i) }

// hosted fills a folder with n ledgers of 20 blocks and 1,000 rows, and returns keys that may read them. Each ledger has its own
// store; the stores share their immutable files.
func hosted(b *bench, root string, n int) (readers []crypto.Signer) {
	ctx := context.Background()
	dir := b.fresh()
	key := must(keys.New(nil))
	r := must(repo.Init(dir, key, repo.Options{}))
	defer func() { _ = r.Close() }() // again after an error
	must(r.Deploy(ctx, key, "", "money", transferSource))
	for i := range 18 {
		args := map[string]any{"from": int64(i * 56), "n": int64(56), "balance": int64(100)}
		must(r.Call(ctx, key, repo.Call{Contract: "money", Action: "fill", Args: args}))
	}
	for range busy/4 + 1 { // the host serves four requests per key at a time
		reader := must(keys.New(nil))
		check(r.Change(ctx, key, dd.Grant{Role: dd.Reader, Pattern: "*", Account: keys.Account(reader)}))
		readers = append(readers, reader)
	}
	must(r.ProveRow(ctx, key, "", "money", "account", []any{int64(1)})) // it publishes the head
	check(r.Close())
	from := filepath.Join(dir, ".aergo", "db")
	files := must(os.ReadDir(from))
	began := time.Now()
	for i := range n {
		to := filepath.Join(root, filepath.FromSlash(place(i)), ".aergo", "db")
		check(os.MkdirAll(to, 0o700))
		for _, f := range files {
			path, copied := filepath.Join(from, f.Name()), filepath.Join(to, f.Name())
			if strings.HasSuffix(path, ".sst") || strings.HasSuffix(path, ".blob") {
				check(os.Link(path, copied))
			} else {
				check(os.WriteFile(copied, must(os.ReadFile(path)), 0o600))
			}
		}
	}
	figure(fmt.Sprintf("%d ledgers copied from one", n), time.Since(began).Round(time.Millisecond), "")
	return readers
}

// running is a host in a process of its own.
type running struct {
	cmd *exec.Cmd
	url string
}

func startHost(b *bench, bin, root, config string, env ...string) *running {
	check(os.MkdirAll(filepath.Join(root, ".aergo"), 0o700))
	check(os.WriteFile(filepath.Join(root, ".aergo", "config.toml"), []byte(config), 0o600))
	log := must(os.Create(root + ".log"))
	h := &running{cmd: exec.Command(bin, "serve", "--root", root, "--listen", "localhost:0")}
	h.cmd.Stderr, h.cmd.Env = log, append(os.Environ(), env...)
	out := must(h.cmd.StdoutPipe())
	check(h.cmd.Start())
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if at, ok := strings.CutSuffix(lines.Text(), "/OWNER/NAME"); ok {
			h.url = at[strings.Index(at, "http"):]
			return h
		}
	}
	h.end()
	check(errors.New("the host did not start"))
	return nil
}

func (h *running) end() {
	_ = h.cmd.Process.Signal(os.Interrupt)
	_ = h.cmd.Wait()
}

func (h *running) client(place string, key crypto.Signer) *sync.Client {
	return &sync.Client{Address: sync.Address{URL: h.url + "/" + place}, Key: key}
}

// fetch reads a whole ledger.
func (h *running) fetch(place string, key crypto.Signer) error {
	c := h.client(place, key)
	defer c.Close()
	return ask(c, sync.Request{})
}

func ask(c *sync.Client, q sync.Request) error {
	answer, err := c.Fetch(context.Background(), q)
	if err != nil {
		return err
	}
	defer answer.Close()
	for {
		m, err := answer.Next()
		if err == io.EOF {
			return nil
		}
		if _, ok := m.(sync.Block); ok && err == nil {
			err = answer.Lists(func(objectstore.Kind, branch.List, []byte) error { return nil })
		}
		if err != nil {
			return err
		}
	}
}

// memory returns the peak memory of the host. It works only on Linux.
func (h *running) memory() string {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", h.cmd.Process.Pid))
	var kb int
	if _, after, ok := strings.Cut(string(text), "VmHWM:"); ok {
		_, _ = fmt.Sscan(after, &kb)
	}
	return fmt.Sprintf("%d MB", kb>>10)
}

func (h *running) files() int {
	list, _ := os.ReadDir(fmt.Sprintf("/proc/%d/fd", h.cmd.Process.Pid))
	return len(list)
}
