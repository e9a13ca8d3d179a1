package main

import (
	"bufio"
	"context"
	"crypto"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/aergo-git/aergo-git/sync"
)

func place(i int) string { return fmt.Sprintf("owner%d/ledger%d", i/100, i) }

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
	said := must(os.ReadFile(log.Name()))
	check(fmt.Errorf("the host did not start: %s", said))
	return nil
}

func (h *running) end() {
	_ = h.cmd.Process.Signal(os.Interrupt)
	_ = h.cmd.Wait()
}

func (h *running) client(place string, key crypto.Signer) *sync.Client {
	return &sync.Client{Address: sync.Address{URL: h.url + "/" + place}, Key: key}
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
			_, err = answer.SkipLists()
		}
		if err != nil {
			return err
		}
	}
}

// memory returns the peak memory of the host. It works only on Linux.
func (h *running) memory() string { return peakOf(h.cmd.Process.Pid) }

// peak returns the peak memory of this process.
func peak() string { return peakOf(os.Getpid()) }

func peakOf(pid int) string {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	_, after, _ := strings.Cut(string(text), "VmHWM:")
	var kb int
	_, _ = fmt.Sscan(after, &kb) // other systems than Linux give 0
	return fmt.Sprintf("%d MB", kb>>10)
}
