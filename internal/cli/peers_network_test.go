package cli

import (
	"bufio"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/serving"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
)

// This file runs networks of real servers for the stories and the benchmark of peers.

// settleTimeout is how long a network may take to agree. Gossip needs up to half a minute to accept a killed server at a new address.
const settleTimeout = 2 * time.Minute

type peerNetwork struct {
	t     testing.TB
	dir   string
	peers []*networkPeer

	mu       sync.Mutex
	commands []string
}

// networkPeer is one person with their clone and its server.
type networkPeer struct {
	*peerNetwork
	name   string
	env    map[string]string // is added to the environment of the person's commands
	server *exec.Cmd         // nil while it is stopped
	serving.ServingJSON
}

func newPeerNetwork(t testing.TB) *peerNetwork {
	n := &peerNetwork{t: t, dir: t.TempDir()}
	t.Cleanup(func() {
		for _, p := range n.peers {
			p.stop(os.Kill)
		}
		if t.Failed() {
			t.Logf("the commands:\n%s", strings.Join(n.commands, "\n"))
			for _, p := range n.peers {
				t.Logf("the warnings of %s:\n%s", p.name, p.warnings())
			}
		}
	})
	return n
}

// add returns a person without keys and without a clone.
func (n *peerNetwork) add() *networkPeer {
	p := &networkPeer{peerNetwork: n, name: fmt.Sprint("p", len(n.peers))}
	n.peers = append(n.peers, p)
	if err := os.Mkdir(p.path(), 0o700); err != nil {
		n.t.Fatal(err)
	}
	return p
}

// found makes a team's ledger with the table item, and a peer for each further person. flags returns the flags of a person's server.
func (n *peerNetwork) found(size int, flags func(*networkPeer) []string) {
	first := n.add()
	first.must("init", "shop")
	first.must("sql", "CREATE TABLE shop.item (id INTEGER PRIMARY KEY, author TEXT)", "--yes")
	first.start(append(flags(first), "--gossip-key", n.gossipKey())...)
	for range size - 1 {
		p := n.add()
		var invitation hosts.InvitationJSON
		first.decode(&invitation, "invite", p.name, "--role", "editor", "--peer")
		p.must("clone", invitation.Link)
		p.start(flags(p)...)
	}
}

func (n *peerNetwork) gossipKey() string { return filepath.Join(n.dir, "machines.key") }

func (n *peerNetwork) note(format string, args ...any) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.commands = append(n.commands, time.Now().Format("15:04:05.000 ")+fmt.Sprintf(format, args...))
}

// eventually repeats a check until it finds nothing wrong.
func (n *peerNetwork) eventually(check func() error) {
	n.t.Helper()
	for began := time.Now(); ; time.Sleep(time.Second) {
		err := check()
		if err == nil {
			return
		}
		if time.Since(began) > settleTimeout {
			n.t.Fatal(err)
		}
	}
}

// knowEachOther fails until each server sees all others alive.
func (n *peerNetwork) knowEachOther() error {
	for _, p := range n.peers {
		var replicas []jsonview.Copy
		p.decode(&replicas, "sync")
		alive := those(replicas, func(c jsonview.Copy) bool { return c.Member && !c.Gone })
		if len(alive) != len(n.peers)-1 {
			return fmt.Errorf("%s sees %d other servers:\n%s", p.name, len(alive), p.ask("sync").stdout)
		}
	}
	return nil
}

func (p *networkPeer) path(parts ...string) string {
	return filepath.Join(p.dir, p.name, filepath.Join(parts...))
}

// ask runs a command in the person's clone, or beside it while there is none.
func (p *networkPeer) ask(args ...string) commandResult {
	folder := p.path("shop")
	if _, err := os.Stat(folder); err != nil {
		folder = p.path()
	}
	env := map[string]string{"AERGO_KEYS": p.path("keys"), "HOME": p.path()}
	maps.Copy(env, p.env)
	var stdout, stderr strings.Builder
	line := append([]string{"aergo", "-C", folder}, args...)
	status := Run(p.t.Context(), line, strings.NewReader(""), &stdout, &stderr, func(name string) string { return env[name] })
	return commandResult{status, stdout.String(), stderr.String()}
}

// run is ask for a command that belongs to the story.
func (p *networkPeer) run(args ...string) commandResult {
	r := p.ask(args...)
	p.note("%s$ aergo %s  # exit status %d %s", p.name, strings.Join(args, " "), r.status, strings.Join(strings.Fields(r.stderr), " "))
	return r
}

func (p *networkPeer) must(args ...string) string {
	p.t.Helper()
	r := p.run(args...)
	if r.status != 0 {
		p.t.Fatalf("%s: aergo %s:\n%s%s", p.name, strings.Join(args, " "), r.stdout, r.stderr)
	}
	return r.stdout
}

// decode reads the JSON of a command that must succeed.
func (p *networkPeer) decode(into any, args ...string) {
	p.t.Helper()
	r := p.ask(append(args, "--json")...)
	if err := json.Unmarshal([]byte(r.stdout), into); err != nil || r.status != 0 {
		p.t.Fatalf("%s: aergo %s: %v\n%s%s", p.name, strings.Join(args, " "), err, r.stdout, r.stderr)
	}
}

// start starts the server on new ports, unless the flags name others.
func (p *networkPeer) start(flags ...string) {
	p.t.Helper()
	args := append([]string{"serve", "--json"}, flags...)
	if !slices.Contains(flags, "--listen") {
		args = append(args, "--listen", "127.0.0.1:0")
	}
	_, err := os.Stat(p.path("shop", ".aergo", "gossip.key"))
	if isInvited := err == nil; isInvited || slices.Contains(flags, "--gossip-key") {
		args = append(args, "--gossip", "127.0.0.1:0")
	}
	p.note("%s$ aergo %s &", p.name, strings.Join(args, " "))
	log, err := os.OpenFile(p.path("server.log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		p.t.Fatal(err)
	}
	defer log.Close()

	server := exec.Command("aergo", args...)
	server.Dir, server.Stderr = p.path("shop"), log
	server.Env = append(os.Environ(), "AERGO_KEYS="+p.path("keys"), "AWS_EC2_METADATA_DISABLED=true")
	output, err := server.StdoutPipe()
	if err != nil {
		p.t.Fatal(err)
	}
	if err := server.Start(); err != nil {
		p.t.Fatal(err)
	}
	p.server = server
	if err := json.NewDecoder(bufio.NewReader(output)).Decode(&p.ServingJSON); err != nil {
		p.t.Fatalf("the server of %s has not started: %v\n%s", p.name, err, p.warnings())
	}
}

func (p *networkPeer) stop(how os.Signal) {
	if p.server == nil {
		return
	}
	p.note("%s: the server gets the signal %v", p.name, how)
	_ = p.server.Process.Signal(how) // it fails only if the server has ended, and then a command has failed
	_ = p.server.Wait()              // it reports the signal
	p.server = nil
}

// warnings returns the last lines of the server's log that are no mere information.
func (p *networkPeer) warnings() string {
	log, _ := os.ReadFile(p.path("server.log")) // there is none if the person has never served
	lines := slices.DeleteFunc(strings.Split(string(log), "\n"), func(line string) bool { return strings.Contains(line, `"level":"INFO"`) })
	return strings.Join(lines[max(0, len(lines)-10):], "\n")
}

// column returns the values of a query with one column.
func (p *networkPeer) column(query string, flags ...string) ([]string, error) {
	r := p.ask(append([]string{"query", query, "--format", "csv"}, flags...)...)
	if r.status != 0 {
		return nil, fmt.Errorf("%s: %s %v: %s", p.name, query, flags, r.stderr)
	}
	return strings.Fields(r.stdout)[1:], nil
}
