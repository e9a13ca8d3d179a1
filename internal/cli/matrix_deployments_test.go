package cli

import (
	"context"
	"encoding/json"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/cli/shared/serving"
)

// deployments are the columns of the matrix. Each function begins with the owner's new ledger in a plain folder.
var deployments = []struct {
	name  string
	build func(*deployment, *testing.T)
}{
	{"folder", func(*deployment, *testing.T) {}},
	{"served", (*deployment).serveFolder},
	{"clone", func(d *deployment, t *testing.T) {
		d.grantMember(t)
		d.serveFolder(t)
		d.cloneForMember(t)
	}},
	{"publisher", (*deployment).publish},
	{"member", func(d *deployment, t *testing.T) {
		d.publish(t)
		d.inviteMember(t)
		d.cloneForMember(t)
	}},
	{"validator", (*deployment).startValidators},
	{"validator-clone", func(d *deployment, t *testing.T) {
		d.grantMember(t)
		d.startValidators(t)
		d.cloneForMember(t)
	}},
}

// A workplace is a person in a folder.
type workplace struct {
	home, folder string
	pushes       bool // the folder is not the authoritative replica
}

// try runs a command in the process of the test.
func (w workplace) try(t *testing.T, args ...string) (stdout, stderr string, status int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	var out, errs strings.Builder
	env := w.environment()
	line := append([]string{"aergo", "-C", w.folder, "--yes"}, args...)
	status = Run(ctx, line, strings.NewReader(""), &out, &errs, func(name string) string { return env[name] })
	t.Logf("%s$ aergo %s\n%s%s", filepath.Base(w.folder), strings.Join(args, " "), &out, &errs)
	return out.String(), errs.String(), status
}

// aergo runs a command that must succeed, and returns its standard output.
func (w workplace) aergo(t *testing.T, args ...string) string {
	t.Helper()
	stdout, _, status := w.try(t, args...)
	if status != 0 {
		t.Fatalf("aergo %s ended with status %d", args[0], status)
	}
	return stdout
}

// push runs aergo push, unless the folder is the authoritative replica.
func (w workplace) push(t *testing.T, args ...string) {
	t.Helper()
	if w.pushes {
		w.aergo(t, append([]string{"push"}, args...)...)
	}
}

// clone returns the same person in a new clone.
func (w workplace) clone(t *testing.T, source, folder string) workplace {
	t.Helper()
	w.folder = filepath.Dir(folder)
	w.aergo(t, "clone", source, folder)
	return workplace{home: w.home, folder: folder, pushes: true}
}

func (w workplace) environment() map[string]string {
	return map[string]string{
		"HOME": w.home, "AERGO_KEYS": filepath.Join(w.home, "keys"), "XDG_CONFIG_HOME": w.home, "XDG_CACHE_HOME": w.home,
		"NO_COLOR": "1", "AWS_EC2_METADATA_DISABLED": "true",
	}
}

// A deployment is one ledger with its servers and people.
type deployment struct {
	root    string
	roles   []string // what a member is granted
	servers []*exec.Cmd

	source    string    // the address or folder of the authoritative replica
	owner     workplace // who has created the ledger
	user      workplace // who runs the operations
	colleague workplace // who writes behind the user's back
}

// newDeployment creates a ledger in a plain folder under root.
func newDeployment(t *testing.T, root string, roles []string) *deployment {
	t.Helper()
	d := &deployment{root: root, roles: roles, source: filepath.Join(root, "books")}
	d.owner = d.person("owner")
	d.owner.aergo(t, "init", d.source)
	d.owner.folder = d.source
	d.user, d.colleague = d.owner, d.owner
	return d
}

func (d *deployment) person(name string) workplace {
	return workplace{home: filepath.Join(d.root, "homes", name), folder: d.root}
}

// serve starts a server, and returns when it listens.
func (d *deployment) serve(t *testing.T, w workplace, args ...string) serving.ServingJSON {
	t.Helper()
	server := exec.Command("aergo", append([]string{"serve", "--json"}, args...)...)
	server.Dir = w.folder
	server.Env = append(os.Environ(), "AERGO_KEY=")
	for name, value := range w.environment() {
		server.Env = append(server.Env, name+"="+value)
	}
	var log strings.Builder
	server.Stderr = &log
	out, err := server.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	d.servers = append(d.servers, server)

	var serving serving.ServingJSON
	if err := json.NewDecoder(out).Decode(&serving); err != nil {
		d.stop()
		t.Fatalf("the server does not start: %v\n%s", err, &log)
	}
	return serving
}

// stop ends the servers.
func (d *deployment) stop() {
	for _, server := range d.servers {
		_ = server.Process.Kill() // fails only if it has ended
		_ = server.Wait()         // reports the kill
	}
	d.servers = nil
}

func (d *deployment) serveFolder(t *testing.T) {
	d.source = d.serve(t, d.owner, "--listen", "127.0.0.1:0").Clone
}

// publish moves the ledger to a new host.
func (d *deployment) publish(t *testing.T) {
	invitation := d.serve(t, d.person("host"), "--root", "ledgers", "--listen", "127.0.0.1:0").Admin
	d.person("owner").aergo(t, "join", invitation, "--name", "owner")

	host, _, _ := strings.Cut(invitation, "/-/")
	d.source = host + "/owner/books"
	d.owner.aergo(t, "publish", d.source)
	d.owner.pushes = true
	d.user = d.owner
	d.colleague = d.owner.clone(t, d.source, filepath.Join(d.root, "colleague"))
}

// startValidators hands main and the directory to four validators, of which the first serves the owner's folder.
func (d *deployment) startValidators(t *testing.T) {
	replicas := []workplace{d.owner}
	for _, name := range []string{"second", "third", "fourth"} {
		replicas = append(replicas, d.owner.clone(t, d.owner.folder, filepath.Join(d.root, name)))
	}

	var names []string
	for _, replica := range replicas {
		// Validators need TLS, and a server that listens only on the loopback address makes no certificate.
		address, err := url.Parse(d.serve(t, replica, "--listen", "0.0.0.0:0").Clone)
		if err != nil {
			t.Fatal(err)
		}
		address.Host = "127.0.0.1:" + address.Port()
		if replica == d.owner {
			d.source = address.String()
		}

		name := filepath.Base(replica.folder)
		names = append(names, name)
		d.owner.aergo(t, "identity", "add", name, filepath.Join(replica.folder, ".aergo", "machine"))
		d.owner.aergo(t, "grant", "machine", "--to", name)
		d.owner.aergo(t, "peers", "add", name, name, "https://"+address.Host+address.Path)
	}

	d.owner.aergo(t, "branch", "protect", "--producers", strings.Join(names, ","))
	d.owner.aergo(t, "dd", "producer", strings.Join(names, ","))
	for _, replica := range replicas[1:] {
		replica.aergo(t, "fetch")
	}
}

// grantMember admits the member to a ledger without a host.
func (d *deployment) grantMember(t *testing.T) {
	member := d.person("member")
	member.aergo(t, "key", "new", "default")
	key := member.aergo(t, "key", "show", "default", "--public")
	d.owner.aergo(t, "identity", "add", "member", strings.TrimSpace(key))
	for _, role := range d.roles {
		d.owner.aergo(t, "grant", role, "--to", "member")
	}
}

// inviteMember admits the member to a ledger on a host.
func (d *deployment) inviteMember(t *testing.T) {
	said := d.owner.aergo(t, "invite", "member", "--role", d.roles[0])
	invitation := regexp.MustCompile(`aergo join (\S+)`).FindStringSubmatch(said)
	if invitation == nil {
		t.Fatal("aergo invite has printed no invitation")
	}
	d.person("member").aergo(t, "join", invitation[1])
	for _, role := range d.roles[1:] {
		d.owner.aergo(t, "grant", role, "--to", "member")
	}
}

func (d *deployment) cloneForMember(t *testing.T) {
	d.user = d.person("member").clone(t, d.source, filepath.Join(d.root, "member"))
}
