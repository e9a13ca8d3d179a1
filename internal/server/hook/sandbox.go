package hook

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/experimental"
	"github.com/tetratelabs/wazero/imports/wasi_snapshot_preview1"
	"github.com/tetratelabs/wazero/sys"
)

// SandboxCommand is the first argument with which a Runner starts its own executable for a module. The program has to pass the
// other arguments to [Sandbox].
//
// A module gets a process of its own, because wazero alone can neither interrupt a recursion nor bound its compiler.
const SandboxCommand = "__sandbox"

// The exit statuses of the sandbox. With any other status, the process has crashed.
const (
	exitFailed  = 1 // the module has ended with a status that is not 0
	exitStopped = 3 // the last line of standard error says why
)

// sandboxes has a slot for each module that runs on this machine.
var sandboxes = make(chan struct{}, maxSandboxes)

// sandboxLine returns the command line that runs the module of a hook.
func sandboxLine(compiled string, h Hook) ([]string, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	cache, err := filepath.Abs(compiled)
	return append([]string{self, SandboxCommand, cache, strings.Join(h.Fetch, ",")}, h.Program...), err
}

// sandboxError turns the exit status of the sandbox into an error, and returns the rest of what the module has printed.
func sandboxError(h Hook, status int, said string) (string, error) {
	if status != exitFailed && status != exitStopped {
		return "", fmt.Errorf("%s was stopped, because its process needed more than %d MB of memory or crashed", h.Program[0], maxProcessMemory>>20)
	}
	last := strings.LastIndexByte(said, '\n') + 1
	return strings.TrimSpace(said[:last]), fmt.Errorf("%s %s", h.Program[0], said[last:])
}

// Sandbox runs a WASI command, and returns the exit status of the process. args are the folder for compiled code, the hosts
// that the module may ask, separated by commas, and the module's file and arguments. Sandbox limits the whole process, so
// nothing else may run in it.
//
// The module has standard input and output, clocks and random numbers. It has no files, environment or sockets.
func Sandbox(args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	if len(args) < 3 {
		return exitStopped
	}
	s := &sandbox{hosts: strings.Split(args[1], ","), transport: publicOnly}
	err := limitMemory()
	if err == nil {
		err = s.run(args[0], args[2:], stdin, stdout, stderr)
	}
	exit := (*sys.ExitError)(nil)
	switch {
	case err == nil:
		return 0
	case errors.As(err, &exit):
		fmt.Fprintf(stderr, "\nended with exit status %d\n", exit.ExitCode())
		return exitFailed
	}
	why, _, _ := strings.Cut(err.Error(), "\n") // a stack trace follows
	fmt.Fprintf(stderr, "\nwas stopped, because %.300s\n", why)
	return exitStopped
}

// sandbox is one run of a module.
type sandbox struct {
	hosts     []string
	transport http.RoundTripper
	fetches   int
	memory    []byte
	stopErr   error // the module was stopped
}

// stop ends the module at once.
func (s *sandbox) stop(format string, args ...any) {
	s.stopErr = fmt.Errorf(format, args...)
	panic(s.stopErr)
}

func (s *sandbox) run(cache string, program []string, stdin io.Reader, stdout, stderr io.Writer) (err error) {
	defer func() {
		if s.stopErr != nil {
			_, err = recover(), s.stopErr
		}
	}()
	code, err := ReadModule(program[0])
	if err != nil {
		return err
	}
	compiled, err := wazero.NewCompilationCacheWithDir(cache)
	if err != nil {
		return err
	}
	ctx := context.Background()
	r := wazero.NewRuntimeWithConfig(ctx, wazero.NewRuntimeConfig().WithCompilationCache(compiled).WithDebugInfoEnabled(false))
	if _, err := wasi_snapshot_preview1.Instantiate(ctx, r); err != nil {
		return err
	}
	if _, err := r.NewHostModuleBuilder("aergo").NewFunctionBuilder().WithFunc(s.fetch).Export("fetch").Instantiate(ctx); err != nil {
		return err
	}
	module, err := r.CompileModule(ctx, code)
	if err != nil {
		return fmt.Errorf("it is not valid WebAssembly: %w", err)
	}
	if module.ExportedFunctions()["_start"] == nil {
		return errors.New("it is not a WASI command: it has no function _start")
	}
	ctx = experimental.WithMemoryAllocator(ctx, experimental.MemoryAllocatorFunc(func(_, _ uint64) experimental.LinearMemory { return s }))
	_, err = r.InstantiateModule(ctx, module, wazero.NewModuleConfig().WithName("").WithArgs(program...).
		WithStdin(struct{ io.Reader }{stdin}).WithStdout(struct{ io.Writer }{stdout}).WithStderr(struct{ io.Writer }{stderr}). // streams, not files
		WithSysWalltime().WithSysNanotime().WithSysNanosleep().WithRandSource(rand.Reader))
	if exit := (*sys.ExitError)(nil); err != nil && !errors.As(err, &exit) {
		err = fmt.Errorf("it failed: %w", err)
	}
	return err
}

// ReadModule reads the file of a WebAssembly module. It checks only the size and the first bytes.
func ReadModule(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	code, err := io.ReadAll(io.LimitReader(f, MostModule+1))
	if err == nil && (len(code) > MostModule || !bytes.HasPrefix(code, []byte("\x00asm"))) {
		err = fmt.Errorf("%s is not a WebAssembly module of at most %d MB", filepath.Base(path), MostModule>>20)
	}
	return code, err
}

// Reallocate implements experimental.LinearMemory.
func (s *sandbox) Reallocate(size uint64) []byte {
	if size > maxModuleMemory {
		s.stop("it asked for more than %d MB of memory", maxModuleMemory>>20)
	}
	if s.memory == nil || size > uint64(len(s.memory)) { // not all at once: clearing that much can take a tenth of a second
		s.memory = append(make([]byte, 0, min(2*size, maxModuleMemory)), s.memory...)
		s.memory = s.memory[:cap(s.memory)]
	}
	return s.memory[:size:size]
}

// Free implements experimental.LinearMemory.
func (s *sandbox) Free() {}

// fetch is the function aergo.fetch of a module. It sends a GET to an address, or a POST if there is a body, and writes the
// answer to out. It returns the length of the answer, the negative status if that is not 2xx, or -1 if no answer came or the
// answer does not fit.
func (s *sandbox) fetch(ctx context.Context, m api.Module, address, addressSize, body, bodySize, out, outSize uint32) int32 {
	at := func(offset, size uint32) []byte {
		if s.memory != nil { // a module need not have a memory
			if data, ok := m.Memory().Read(offset, size); ok {
				return data
			}
		}
		s.stop("it gave fetch an address outside of its memory")
		return nil
	}
	if s.fetches++; s.fetches > maxFetches || addressSize+bodySize > maxOutput {
		s.stop("it sent more than %d requests, or one of more than %d MB", maxFetches, maxOutput>>20)
	}
	text, sent, room := string(at(address, addressSize)), bytes.Clone(at(body, bodySize)), at(out, outSize)
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "https" || u.Host == "" || !slices.Contains(s.hosts, u.Host) {
		s.stop("it asked for %.100q, and may ask only the hosts of --fetch, by https", text)
	}
	method := http.MethodGet
	if len(sent) > 0 {
		method = http.MethodPost
	}
	ctx, cancel := context.WithTimeout(ctx, postTimeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, method, text, bytes.NewReader(sent))
	if err != nil {
		return -1
	}
	r.Header = http.Header{"Content-Type": {"application/json"}, "User-Agent": {"aergo-git"}}
	answer, err := s.transport.RoundTrip(r) // it follows no redirection
	if errors.Is(err, errPrivate) {
		s.stop("it asked for %s, which is %w", u.Host, errPrivate)
	}
	if err != nil {
		return -1
	}
	defer func() { _ = answer.Body.Close() }()
	if answer.StatusCode/100 != 2 {
		return -int32(answer.StatusCode)
	}
	data, err := io.ReadAll(io.LimitReader(answer.Body, int64(len(room))+1))
	if err != nil || len(data) > len(room) {
		return -1
	}
	return int32(copy(room, data))
}
