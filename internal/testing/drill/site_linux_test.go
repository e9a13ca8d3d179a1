package drill

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// site is a folder in which the programs of the drill run.
type site struct {
	*testing.T
	dir       string
	env       []string
	addresses map[string]string // see at
}

func newSite(t *testing.T) *site {
	program := os.Getenv("AERGO_DRILL")
	if program == "" {
		t.Skip("NOT JUDGED: it needs nginx and other servers, which CI does not install: make drill")
	}
	s := &site{T: t, dir: t.TempDir(), addresses: map[string]string{}}
	s.env = []string{
		"HOME=" + s.dir, "PATH=" + filepath.Dir(program) + ":" + os.Getenv("PATH"), "SSL_CERT_FILE=" + s.path("fullchain.pem"),
		"AWS_ENDPOINT_URL=http://" + s.at("minio"), "AWS_REGION=us-east-1", "AWS_EC2_METADATA_DISABLED=true",
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(s.run("", `for log in *.log; do echo "== $log"; grep -vE 'msg=(request|command|came|sent|"login)' $log | tail -25 | cut -c -400; done`))
		}
	})
	return s
}

func (s *site) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *site) path(name string) string { return filepath.Join(s.dir, name) }

func (s *site) write(name, format string, args ...any) {
	s.check(os.MkdirAll(filepath.Dir(s.path(name)), 0o700))
	s.check(os.WriteFile(s.path(name), fmt.Appendf(nil, format, args...), 0o600))
}

// at returns the loopback address of a service. The port is below those of outgoing connections, so it stays free while the service restarts.
func (s *site) at(service string) string {
	for port := 21000 + 50*len(s.addresses); s.addresses[service] == ""; port++ {
		if l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port)); err == nil {
			s.addresses[service] = l.Addr().String()
			s.check(l.Close())
		}
	}
	return s.addresses[service]
}

func (s *site) shell(folder, script string) *exec.Cmd {
	c := exec.Command("sh", "-ec", script)
	c.Dir, c.Env = s.path(folder), s.env
	return c
}

// run runs a script in a folder, and returns its output.
func (s *site) run(folder, script string) string {
	s.Helper()
	out, err := s.shell(folder, script).CombinedOutput()
	if err != nil {
		s.Fatalf("%s: %v\n%s", script, err, out)
	}
	return strings.TrimSpace(string(out))
}

// start runs a service until kill or the end of the test, and waits until it listens.
func (s *site) start(service, folder, command string) (kill func()) {
	s.Helper()
	c := s.shell(folder, fmt.Sprintf("exec >>'%s' 2>&1 %s", s.path(service+".log"), command))
	c.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	s.check(c.Start())
	kill = sync.OnceFunc(func() { _, _ = c.Process.Kill(), c.Wait() })
	s.Cleanup(kill)
	s.await(service+" listens", func() bool {
		conn, err := net.Dial("tcp", s.at(service))
		return err == nil && conn.Close() == nil
	})
	return kill
}

// await returns how long it took until something held.
func (s *site) await(what string, holds func() bool) time.Duration {
	s.Helper()
	began := time.Now()
	for ; !holds(); time.Sleep(250 * time.Millisecond) {
		if time.Since(began) > 2*time.Minute {
			s.Fatalf("this never happens: %s", what)
		}
	}
	return time.Since(began).Round(time.Second)
}

// mountSmallDisk makes a folder that can be filled without harm.
func (s *site) mountSmallDisk(folder string) {
	s.check(os.Mkdir(s.path(folder), 0o700))
	if err := syscall.Mount("tmpfs", s.path(folder), "tmpfs", 0, "size=400m"); err != nil {
		s.Fatalf("the drill must run as root, to mount a tmpfs: %v", err)
	}
	s.Cleanup(func() { s.check(syscall.Unmount(s.path(folder), syscall.MNT_DETACH)) })
}
