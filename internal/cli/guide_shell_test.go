package cli

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// awaitProcesses returns a file for the processes of a test, which their children inherit. The test ends when all of
// them have closed it: a server that was told to end still writes to its folder.
func awaitProcesses(t *testing.T) *os.File {
	ended, running, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = running.Close()
		_ = ended.SetReadDeadline(time.Now().Add(time.Minute))
		if _, err := io.Copy(io.Discard, ended); err != nil {
			t.Errorf("the document leaves a process running: %v", err)
		}
		_ = ended.Close()
	})
	return running
}

// A stage has the people, the jobs and the copied values of one story of TestDocs.
type stage struct {
	*testing.T
	root    string
	env     []string
	running *os.File // see awaitProcesses
	people  map[string]*person
	last    *person // of the last prompt

	actual, shown map[string]string // values of the page to those of this run, and back
}

type person struct {
	home, dir string
	jobs      []*job
}

type job struct {
	*exec.Cmd
	ended chan struct{}
}

// stepTimeout bounds the wait for a command, for the output of a job, and for an eventual result.
const stepTimeout = 2 * time.Minute

func newStage(t *testing.T, example string, env ...string) *stage {
	s := &stage{T: t, root: t.TempDir(), people: map[string]*person{}, actual: map[string]string{}, shown: map[string]string{}}
	s.env, s.running = storyEnv(t, env...), awaitProcesses(t)
	s.turnTo("$ ")
	s.check(os.CopyFS(s.last.home, os.DirFS(example)))
	return s
}

func (s *stage) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// turnTo selects the person of a line's prompt, if it has one, and returns the command with the values of this run.
func (s *stage) turnTo(line string) string {
	if m := prompt().FindStringSubmatch(line); m != nil {
		name := cmp.Or(m[1], "me")
		if s.people[name] == nil {
			home := filepath.Join(s.root, name)
			s.check(os.MkdirAll(home, 0o700))
			s.people[name] = &person{home: home, dir: home}
		}
		s.last, line = s.people[name], line[len(m[0]):]
	}
	return s.asActual(strings.TrimSpace(line))
}

func (s *stage) writeFile(name, text string) {
	s.check(os.WriteFile(filepath.Join(s.last.dir, name), []byte(s.asActual(text)), 0o644))
}

func (s *stage) setUp(line string) {
	if command, isJob := strings.CutSuffix(s.turnTo(line), " &"); isJob {
		s.start(command, 0)
	} else if out, err := s.run(command); err != nil {
		s.Fatalf("%s: %v\n%s", line, err, out)
	}
}

var (
	killJob      = lazyregexp.New(`^kill (-9 )?%(\d)$`)
	showsFailure = lazyregexp.New(`^✗|^ERROR:|\n✗ AG|  CONFLICT(  |\n)`)
)

// play runs the command of a step and returns its output. The error is a failure that the page does not show.
// An eventual step is repeated until isDone accepts its output.
func (s *stage) play(step guideStep, isDone func(output string) bool) (string, error) {
	command, want := s.turnTo(step.command), step.want
	if m := killJob().FindStringSubmatch(command); m != nil {
		s.last.jobs[m[2][0]-'1'].stop(m[1] != "")
		return "", nil
	}
	s.needProgram(command)
	if command, isJob := strings.CutSuffix(command, " &"); isJob {
		return s.start(command, strings.Count(want, "\n")), nil
	}
	deadline := time.Now().Add(stepTimeout)
	if os.Getenv("UPDATE") != "" { // the output on the page may be outdated
		deadline = time.Now().Add(stepTimeout / 10)
	}
	for ; ; time.Sleep(100 * time.Millisecond) {
		out, err := s.run(command)
		if step.eventually && !isDone(out) && time.Now().Before(deadline) {
			continue
		}
		if showsFailure().MatchString(want) {
			return out, nil
		}
		return out, err
	}
}

// needProgram ends the story if the program of a command is not installed.
func (s *stage) needProgram(command string) {
	program, _, _ := strings.Cut(command, " ")
	_, err := exec.LookPath(program)
	if err == nil && program == "python3" {
		err = exec.Command(program, "-c", "import cryptography").Run()
	}
	if err != nil && !slices.Contains([]string{"cd", "for", "until"}, program) && !strings.ContainsAny(program, "=/") {
		tier.Missing(s, fmt.Sprintf("%s, or a package for it (%v)", program, err))
	}
}

func (s *stage) shell(ctx context.Context, script string) *exec.Cmd {
	c := exec.CommandContext(ctx, "sh", "-c", script)
	c.Dir, c.ExtraFiles = s.last.dir, []*os.File{s.running}
	c.Env = append(s.env, "AERGO_KEYS="+filepath.Join(s.last.home, "keys"))
	return c
}

// run runs a command to its end. The person stays in the folder to which it has changed.
func (s *stage) run(command string) (string, error) {
	ctx, cancel := context.WithTimeout(s.Context(), stepTimeout)
	defer cancel()
	where := filepath.Join(s.root, "folder")
	out, err := s.shell(ctx, command+"\ns=$?; pwd > "+where+"; exit $s").CombinedOutput()
	if dir, err := os.ReadFile(where); err == nil {
		s.last.dir = strings.TrimSpace(string(dir))
	}
	return s.withPagePaths(string(out)), err
}

// start starts a job, and returns its first lines when it has printed them.
func (s *stage) start(command string, lines int) string {
	out, err := os.CreateTemp(s.root, "job")
	s.check(err)
	defer out.Close()
	var log bytes.Buffer
	j := &job{s.shell(context.Background(), "exec "+command), make(chan struct{})}
	j.Stdout, j.Stderr, j.WaitDelay = out, &log, time.Second
	s.check(j.Start())
	go func() { _ = j.Wait(); close(j.ended) }()
	s.last.jobs = append(s.last.jobs, j)
	s.Cleanup(func() {
		if j.stop(false); s.Failed() {
			s.Logf("the log of %s:\n%s", command, &log)
		}
	})
	for deadline := time.After(stepTimeout); ; {
		text, err := os.ReadFile(out.Name())
		s.check(err)
		if all := strings.SplitAfter(string(text), "\n"); len(all) > lines {
			return s.withPagePaths(strings.Join(all[:lines], ""))
		}
		select {
		case <-time.After(20 * time.Millisecond):
		case <-j.ended:
			s.Fatalf("%s has ended after printing\n%s", command, text)
		case <-deadline:
			s.Fatalf("%s has printed fewer lines than the page shows:\n%s", command, text)
		}
	}
}

func (j *job) stop(kill bool) {
	if kill || j.Process.Signal(syscall.SIGTERM) != nil {
		_ = j.Process.Kill() // it may have ended
	}
	<-j.ended
}

const pageHost = "ledger.example.org"

// withPagePaths replaces the folders and the host name of this run by those that pages show.
func (s *stage) withPagePaths(text string) string {
	host, err := os.Hostname()
	s.check(err)
	return strings.NewReplacer(filepath.Join(s.last.home, "keys"), "~/.config/aergo-git/keys", filepath.Join(s.root, "srv"), "/srv", s.last.home, "~", s.root, "~/..",
		"//"+strings.ToLower(host)+":", "//"+pageHost+":").Replace(s.withPagePorts(text))
}

var (
	// copiedValue matches what a person copies from an output to a command.
	copiedValue = lazyregexp.New(`ag1[a-z0-9]{7,}|sha256//[A-Za-z0-9+/]+=|\b(?:AAAAC3|whpk_)[A-Za-z0-9+/]+|\bwh_[0-9a-z]+|\b[A-Z2-7]{26}\b|\b(?:[0-9a-f]{64}|[0-9a-f]{40}|[0-9a-f]{7,8})\b|20\d\d-\d\d-\d\d \d\d:\d\d`)
	pagePort    = lazyregexp.New(`(localhost|\.org|127\.0\.0\.1|listen |sql |gossip ):\d{4}\b`)
	anyPort     = lazyregexp.New(`:\d{5}\b`)
)

// learn pairs the values in an output with those that the page shows in their places.
func (s *stage) learn(got, want string) {
	now, old := copiedValue().FindAllString(got, -1), copiedValue().FindAllString(want, -1)
	for i := 0; i < len(now) && len(now) == len(old); i++ {
		s.actual[old[i]], s.shown[now[i]] = now[i], old[i]
		short := 7 // outputs abbreviate ids and accounts
		if strings.HasPrefix(now[i], "ag1") {
			short = 10
		}
		if len(now[i]) > 40 && len(old[i]) > 40 {
			s.actual[old[i][:short]], s.shown[now[i][:short]] = now[i][:short], old[i][:short]
		}
	}
}

// asActual replaces the values, ports, folders and the host name of the page by those of this run.
func (s *stage) asActual(text string) string {
	text = pagePort().ReplaceAllStringFunc(text, func(address string) string {
		host, port := address[:len(address)-5], address[len(address)-5:]
		if s.actual[port] == "" {
			s.actual[port] = s.freePort()
			s.shown[s.actual[port]] = port
		}
		return host + s.actual[port]
	})
	text = copiedValue().ReplaceAllStringFunc(text, func(v string) string { return cmp.Or(s.actual[v], v) })
	if strings.Contains(text, " /srv/") {
		s.check(os.MkdirAll(filepath.Join(s.root, "srv"), 0o700))
	}
	return strings.NewReplacer(" /srv/", " "+filepath.Join(s.root, "srv")+"/", "//"+pageHost+":", "//localhost:").Replace(text)
}

// asShown is for an update: it keeps the values that the page has already, so that a block has one id throughout.
func (s *stage) asShown(text string) string {
	return copiedValue().ReplaceAllStringFunc(text, func(v string) string {
		if len(v) == 64 && s.shown[v] == "" && s.shown[v[:7]] != "" {
			s.shown[v] = s.shown[v[:7]] + v[7:]
			s.actual[s.shown[v]] = v
		}
		return cmp.Or(s.shown[v], v)
	})
}

func (s *stage) withPagePorts(text string) string {
	return anyPort().ReplaceAllStringFunc(text, func(port string) string { return cmp.Or(s.shown[port], port) })
}

var guidePorts atomic.Int64

// freePort returns ":PORT". The port is below those that the system gives to other tests.
func (s *stage) freePort() string {
	for {
		port := fmt.Sprintf(":%d", 10_000+(int64(os.Getpid())*200+guidePorts.Add(1))%10_000)
		if l, err := net.Listen("tcp", port); err == nil {
			s.check(l.Close())
			return port
		}
	}
}
