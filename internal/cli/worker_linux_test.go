package cli

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/server/hook"
)

// Starting the program takes more CPU time than most commands do. So each story has a worker: one process that runs the story's short
// commands one after another, each with its own environment, folder and streams. The story starts testdata/relay under the name aergo,
// which hands the command to the worker.
//
// A command still has its own process if the worker is busy or if needsProcess says so. All commands have one in the quick run,
// and with AERGO_PROCESSES=1.

// workerSocket is the variable that names the socket of a story's worker.
const workerSocket = "AERGO_TEST_WORKER"

// relayFolder builds the relay, and returns its folder. That is inside the folder of aergo, which testscript removes at the end.
var relayFolder = sync.OnceValues(func() (string, error) {
	program, err := exec.LookPath("aergo")
	if err != nil {
		return "", err
	}
	dir := filepath.Join(filepath.Dir(program), "relay")
	build := exec.Command("go", "build", "-o", filepath.Join(dir, "aergo"), "./testdata/relay")
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("building the relay: %w\n%s", err, out)
	}
	return dir, os.Symlink(program, filepath.Join(dir, "real"))
})

var workersStarted atomic.Int32

// startWorker starts a worker in the environment of a story. It returns the variables that make the story use it.
func startWorker(env []string) (vars []string, stop func(), err error) {
	if testing.Short() || os.Getenv("AERGO_PROCESSES") != "" {
		return nil, func() {}, nil
	}
	dir, err := relayFolder()
	if err != nil {
		return nil, nil, err
	}
	socket := filepath.Join(dir, strconv.Itoa(int(workersStarted.Add(1))))
	listener, err := net.ListenUnix("unixpacket", &net.UnixAddr{Name: socket})
	if err != nil {
		return nil, nil, err
	}
	listener.SetUnlinkOnClose(false)
	defer listener.Close()
	file, err := listener.File()
	if err != nil {
		return nil, nil, err
	}
	defer file.Close()
	worker := exec.Command(filepath.Join(dir, "..", "aergo-worker"))
	worker.Env, worker.Stderr, worker.ExtraFiles = env, os.Stderr, []*os.File{file}
	if _, err := worker.StdinPipe(); err != nil { // it ends with the tests, and then the worker does
		return nil, nil, err
	}
	if err := errors.Join(os.WriteFile(socket+".lock", nil, 0o600), worker.Start()); err != nil {
		return nil, nil, err
	}
	vars = []string{workerSocket + "=" + socket, "PATH=" + dir + ":" + os.Getenv("PATH")}
	return vars, func() { _ = worker.Process.Kill(); _ = worker.Wait() }, nil
}

// mainWorker is the program aergo-worker.
func mainWorker() {
	debug.SetGCPercent(400)
	go func(tests *os.File) { _, _ = tests.Read(make([]byte, 1)); os.Exit(1) }(os.Stdin)
	file := os.NewFile(3, "socket")
	listener, err := net.FileListener(file)
	for err = errors.Join(err, file.Close()); err == nil; {
		var conn net.Conn
		if conn, err = listener.Accept(); err == nil {
			err = errors.Join(runRelayed(conn.(*net.UnixConn)), conn.Close())
		}
	}
	fmt.Fprintln(os.Stderr, "worker:", err)
}

// runRelayed runs the command of one relay. It sends the process id if it accepts the command, and then the exit status.
func runRelayed(conn *net.UnixConn) error {
	message, rights := make([]byte, 64<<10), make([]byte, syscall.CmsgSpace(3*4))
	n, _, flags, _, err := conn.ReadMsgUnix(message, rights)
	if err != nil || n == 0 {
		return nil // the relay was killed
	}
	control, err := syscall.ParseSocketControlMessage(rights)
	if err != nil {
		return err
	}
	fds, err := syscall.ParseUnixRights(&control[0])
	if err != nil {
		return err
	}
	defer func(in, out, errs *os.File) { os.Stdin, os.Stdout, os.Stderr = in, out, errs }(os.Stdin, os.Stdout, os.Stderr)
	os.Stdin, os.Stdout, os.Stderr = os.NewFile(uintptr(fds[0]), "/dev/stdin"), os.NewFile(uintptr(fds[1]), "/dev/stdout"), os.NewFile(uintptr(fds[2]), "/dev/stderr")
	defer os.Stdin.Close()
	defer os.Stdout.Close()
	defer os.Stderr.Close()
	if flags&syscall.MSG_TRUNC != 0 {
		return nil
	}
	words := strings.Split(string(message[:n]), "\x00")
	count, err := strconv.Atoi(words[1])
	if err != nil {
		return err
	}
	dir, args, env := words[0], words[2:2+count], words[2+count:]
	if needsProcess(args, env) || os.Chdir(dir) != nil {
		return nil
	}
	os.Clearenv()
	for _, v := range env {
		name, value, _ := strings.Cut(v, "=")
		_ = os.Setenv(name, value) // fails only for an invalid name
	}
	os.Args = append([]string{"aergo"}, args[1:]...)
	log.SetOutput(os.Stderr)

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	var done atomic.Bool
	go func() {
		if _, _ = conn.Read(make([]byte, 1)); !done.Load() { // whoever killed the relay meant the command
			_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
		}
	}()
	fmt.Fprint(conn, os.Getpid())
	serveIfAsked()
	status := runLoggingErrors(ctx)
	done.Store(true)
	fmt.Fprint(conn, status)
	return nil
}

// readOnce are the variables that a process reads only once.
var readOnce = []string{"TZ", "SSL_CERT_FILE", "SSL_CERT_DIR", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "http_proxy", "https_proxy", "no_proxy", "GODEBUG", hoursFile}

// ownFile matches the paths that mean another file in each process.
var ownFile = lazyregexp.New(`/dev/(fd|std|tty)|/proc/self`)

// needsProcess reports whether a command depends on having its own process.
func needsProcess(args, env []string) bool {
	for _, name := range readOnce {
		value := ""
		if i := slices.IndexFunc(env, func(v string) bool { return strings.HasPrefix(v, name+"=") }); i >= 0 {
			value = env[i][len(name)+1:]
		}
		if value != os.Getenv(name) {
			return true
		}
	}
	return runsLong(args) || isTerminal(os.Stdin) || isTerminal(os.Stdout) || isTerminal(os.Stderr) ||
		slices.ContainsFunc(args, func(arg string) bool { return arg == hook.SandboxCommand || ownFile().MatchString(arg) })
}
