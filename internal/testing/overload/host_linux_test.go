package overload

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// memoryCap is the memory of the host, in bytes.
const memoryCap = 1_000_000_000

// host is a running aergo serve --root.
type host struct {
	*testing.T
	program, dir      string
	web, sql, metrics string // addresses
	process           *os.Process
	ended             chan struct{}
	cappedBy          string
}

// startHost starts a host whose admin is boss. It has a control group if systemd can make one, or else a limit on its address space.
func startHost(t *testing.T, program string) *host {
	h := &host{T: t, program: program, dir: t.TempDir(), ended: make(chan struct{})}
	h.web, h.sql, h.metrics = h.freeAddress(), h.freeAddress(), h.freeAddress()
	line := []string{program, "serve", "--root", filepath.Join(h.dir, "root"), "--listen", h.web, "--sql", h.sql, "--metrics", h.metrics}
	scope := []string{"systemd-run", "--user", "--scope", "--quiet", "-p", fmt.Sprint("MemoryMax=", memoryCap), "-p", "MemorySwapMax=0"}
	hasGroup := exec.Command(scope[0], append(scope[1:], "true")...).Run() == nil
	if hasGroup {
		line = append(scope, line...)
	}

	log, err := os.Create(filepath.Join(h.dir, "log"))
	h.check(err)
	defer log.Close()
	server := h.command("operator", line...)
	server.Stdout, server.Stderr = log, log
	h.check(server.Start())
	h.process = server.Process
	go func() {
		_ = server.Wait() // the log says why
		close(h.ended)
	}()
	t.Cleanup(func() {
		_ = h.process.Kill() // it may have ended
		<-h.ended
	})

	link := h.awaitLink()
	if h.cappedBy = "a control group"; !hasGroup {
		h.limitAddressSpace()
	}
	h.run("boss", "join", link, "--name", "boss")
	return h
}

func (h *host) check(err error) {
	h.Helper()
	if err != nil {
		h.Fatal(err)
	}
}

func (h *host) freeAddress() string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	h.check(err)
	defer l.Close()
	return l.Addr().String()
}

// command returns a command that runs in the home folder of a person.
func (h *host) command(person string, line ...string) *exec.Cmd {
	home := filepath.Join(h.dir, person)
	h.check(os.MkdirAll(home, 0o700))
	cmd := exec.Command(line[0], line[1:]...)
	cmd.Dir = home
	cmd.Env = append(os.Environ(), "HOME="+home, "NO_COLOR=1", "XDG_CONFIG_HOME=", "XDG_STATE_HOME=", "AERGO_KEY=", "AERGO_KEYS=", "GOGC=", "GOMEMLIMIT=")
	return cmd
}

func (h *host) run(person string, args ...string) string {
	h.Helper()
	out, err := h.command(person, append([]string{h.program}, args...)...).CombinedOutput()
	if err != nil {
		h.Fatalf("aergo %v: %v\n%s", args, err, out)
	}
	return string(out)
}

func (h *host) log() []byte {
	text, err := os.ReadFile(filepath.Join(h.dir, "log"))
	h.check(err)
	return text
}

// awaitLink returns the link for the first admin.
func (h *host) awaitLink() string {
	form := regexp.MustCompile(`(http://\S+/-/join/\S+)\s`)
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline) && h.lives(); time.Sleep(50 * time.Millisecond) {
		if m := form.FindSubmatch(h.log()); m != nil {
			return string(m[1])
		}
	}
	h.Fatalf("the host has not started:\n%s", h.log())
	return ""
}

func (h *host) lives() bool {
	select {
	case <-h.ended:
		return false
	default:
		return true
	}
}

// limitAddressSpace lets the host map memoryCap besides the addresses that the Go runtime has only reserved.
func (h *host) limitAddressSpace() {
	limit := uint64(h.statusBytes("VmSize") - h.statusBytes("VmRSS") + memoryCap)
	h.check(unix.Prlimit(h.process.Pid, unix.RLIMIT_AS, &unix.Rlimit{Cur: limit, Max: limit}, nil))
	h.cappedBy = "a limit on the address space"
}

// statusBytes returns a size from the kernel's status of the host.
func (h *host) statusBytes(name string) int64 {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", h.process.Pid))
	h.check(err)
	return int64(h.numberAfter(name+`:\s*`, status)) << 10
}

func (h *host) metric(name string) float64 {
	response, err := http.Get("http://" + h.metrics + "/metrics")
	h.check(err)
	text, err := io.ReadAll(response.Body)
	h.check(errors.Join(err, response.Body.Close()))
	return h.numberAfter(name+" ", text)
}

// numberAfter returns the number after the beginning of a line.
func (h *host) numberAfter(pattern string, text []byte) float64 {
	m := regexp.MustCompile(`(?m)^` + pattern + `(\S+)`).FindSubmatch(text)
	if m == nil {
		h.Fatalf("there is no %s in:\n%s", pattern, text)
	}
	n, err := strconv.ParseFloat(string(m[1]), 64)
	h.check(err)
	return n
}

const notes = `DIALECT 2;
CREATE TABLE note (id INTEGER PRIMARY KEY, body TEXT);
CREATE ACTION put(:id INTEGER, :body TEXT) PUBLIC AS BEGIN
  INSERT INTO note VALUES (:id, :body) ON CONFLICT (id) DO UPDATE SET body = excluded.body;
END;`

// publish gives an owner a ledger with the contract notes, and returns the URL at which a token with the schema app reaches it.
func (h *host) publish(owner string) string {
	h.run("boss", "init", owner)
	source := filepath.Join(h.dir, "boss", owner, "notes.sql")
	h.check(os.WriteFile(source, []byte(notes), 0o600))
	h.run("boss", "-C", owner, "deploy", source, "--yes")
	h.run("boss", "-C", owner, "publish", "http://"+h.web+"/"+owner+"/data")

	said := h.run("boss", "-C", owner, "token", "new", "app", "--schema", "app", "--call", "notes.put")
	m := regexp.MustCompile(`only now: (\S+)`).FindStringSubmatch(said)
	if m == nil {
		h.Fatalf("there is no secret in:\n%s", said)
	}
	return fmt.Sprintf("postgres://app:%s@%s/%s/data?sslmode=disable", m[1], h.sql, owner)
}
