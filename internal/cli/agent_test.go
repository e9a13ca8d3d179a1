package cli

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// TestAgent: the key stays with a real ssh-agent, which signs what the ledger
// takes as any other signature.
func TestAgent(t *testing.T) {
	tier.Needs(t, "ssh-agent")
	home, err := os.MkdirTemp("", "agent") // a socket's path is short
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = os.RemoveAll(home) }()
	socket := filepath.Join(home, "s")
	agent := exec.Command("ssh-agent", "-D", "-a", socket)
	if err := agent.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = agent.Process.Kill(), agent.Wait() }()
	for range 500 {
		if _, err := os.Stat(socket); err == nil {
			break
		}
		time.Sleep(10 * time.Millisecond)
	}
	values := map[string]string{"AERGO_KEYS": filepath.Join(home, "keys"), "SSH_AUTH_SOCK": socket}
	dir := home
	run := func(want int, args ...string) string {
		t.Helper()
		var out, errs bytes.Buffer
		code := Run(t.Context(), append([]string{"aergo", "-C", dir}, args...), strings.NewReader(""), io.MultiWriter(&out), &errs, func(n string) string { return values[n] })
		if code != want {
			t.Fatalf("%s: status %d, not %d\n%s%s", args, code, want, out.String(), errs.String())
		}
		return out.String() + errs.String()
	}
	phrase := filepath.Join(home, "phrase")
	if err := os.WriteFile(phrase, []byte("correct horse\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	run(0, "key", "new", "alice", "--passphrase-file", phrase)
	run(0, "init", "shop", "--key", "alice", "--passphrase-file", phrase)
	dir = filepath.Join(home, "shop")
	if got := run(4, "visibility", "public"); !strings.Contains(got, "ssh-add ") {
		t.Errorf("a locked key: %s", got)
	}
	if got := run(4, "visibility", "public", "--key", "agent:alice"); !strings.Contains(got, "AG0521") {
		t.Errorf("an agent without keys: %s", got)
	}
	ask := filepath.Join(home, "ask")
	if err := os.WriteFile(ask, []byte("#!/bin/sh\ncat "+phrase+"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	add := exec.Command("ssh-add", "-t", "1h", filepath.Join(home, "keys", "alice"))
	add.Env = append(os.Environ(), "SSH_AUTH_SOCK="+socket, "SSH_ASKPASS="+ask, "SSH_ASKPASS_REQUIRE=force", "DISPLAY=:0")
	if out, err := add.CombinedOutput(); err != nil {
		t.Fatalf("ssh-add: %v\n%s", err, out)
	}
	run(0, "visibility", "public")                          // its file is locked, the agent is not
	run(0, "visibility", "private", "--key", "agent:alice") // by its comment
	if got := run(0, "key", "list"); !strings.Contains(got, "agent:alice") {
		t.Errorf("key list: %s", got)
	}
	if got := run(0, "status", "--verbose", "--key", "agent:alice"); !strings.Contains(got, "agent:alice  ag1") {
		t.Errorf("status: %s", got)
	}
	run(0, "verify", "--full")
	run(0, "dd", "verify")
	values["SSH_AUTH_SOCK"] = filepath.Join(home, "nobody")
	if got := run(4, "visibility", "public", "--key", "agent:alice"); !strings.Contains(got, "AG0520") {
		t.Errorf("no agent: %s", got)
	}
}
