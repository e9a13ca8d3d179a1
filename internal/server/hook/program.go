package hook

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"time"
)

// run runs the program of a hook for one message. It returns the calls that the program has printed, and the end of its text
// output. If the exit status is not 0, the calls are discarded.
func (s *Runner) run(ctx context.Context, h Hook, m Message) (calls []json.RawMessage, said string, err error) {
	line, places := h.Program, []chan struct{}{s.programSlots}
	if h.Sandboxed() {
		if line, err = sandboxLine(cmp.Or(s.Compiled, filepath.Join(Folder(s.Dir, h.Name), "compiled")), h); err != nil {
			return nil, "", err
		}
		if places = []chan struct{}{sandboxes}; s.Strangers {
			places = []chan struct{}{s.moduleSlots, sandboxes}
		}
	} else if s.Strangers {
		return nil, "", fmt.Errorf("%s does not run, because a server that hosts many ledgers runs only WebAssembly modules", h.Program[0])
	}
	for _, p := range places {
		select {
		case p <- struct{}{}:
			release := sync.OnceFunc(func() { <-p })
			defer release()
			if !h.Sandboxed() { // hanging programs must not hold up other hooks
				defer time.AfterFunc(maxWait, release).Stop()
			}
		case <-ctx.Done():
			return nil, "", ctx.Err()
		}
	}
	running, stop := context.WithCancelCause(context.WithoutCancel(ctx))
	defer stop(nil)
	limit := time.Duration(h.Seconds) * time.Second
	late := time.AfterFunc(limit, func() {
		stop(fmt.Errorf("%s was stopped, because it ran longer than %s", h.Program[0], limit))
	})
	defer late.Stop()
	defer context.AfterFunc(ctx, func() {
		time.AfterFunc(shutdownGrace, func() { stop(ctx.Err()) })
	})()

	c := exec.CommandContext(running, line[0], line[1:]...)
	out := &output{flood: func(what string) {
		stop(fmt.Errorf("%s was stopped, because it printed more than %s", h.Program[0], what))
	}}
	c.Dir, c.Stdin = h.Folder, bytes.NewReader(append(m.Text, '\n'))
	c.Cancel, c.WaitDelay = func() error { return killGroup(c) }, time.Second
	setProcessGroup(c)
	printed, saying, err := pipes(c)
	if err != nil {
		return nil, "", err
	}
	runtime.LockOSThread() // Linux ends the program when the thread that has started it ends
	defer runtime.UnlockOSThread()
	err = c.Start()
	_, _ = c.Stdout.(*os.File).Close(), c.Stderr.(*os.File).Close()
	hangUp := func() { _, _ = printed.Close(), saying.Close() }
	defer hangUp()
	if err != nil {
		return nil, "", fmt.Errorf("%s does not start: %w", h.Program[0], err)
	}
	var read sync.WaitGroup
	var unread error
	read.Go(func() { _, unread = io.Copy(out, printed) })
	read.Go(func() { _, _ = io.Copy(stderrWriter{out}, saying) })
	err = c.Wait()
	late.Stop()
	_ = killGroup(c) // kill leftover background processes

	// A process that has escaped may keep the pipes open. The pipes of Windows have no deadlines.
	defer time.AfterFunc(shutdownGrace, hangUp).Stop()
	read.Wait()
	calls, said = out.all()
	status := (*exec.ExitError)(nil)
	switch {
	case context.Cause(running) != nil:
		err = context.Cause(running)
	case errors.As(err, &status) && h.Sandboxed():
		said, err = sandboxError(h, status.ExitCode(), said)
	case errors.As(err, &status):
		err = fmt.Errorf("%s ended with %s", h.Program[0], status)
	case unread != nil: // perhaps not all calls have come
		err = fmt.Errorf("%s has left a child process that keeps its output open", h.Program[0])
	default:
		err = nil // it has not read all of the message
	}
	return calls, said, err
}

// pipes returns the read ends of a program's standard output and error.
func pipes(c *exec.Cmd) (out, words *os.File, err error) {
	r1, w1, err := os.Pipe()
	if err != nil {
		return nil, nil, err
	}
	r2, w2, err := os.Pipe()
	if err != nil {
		return nil, nil, errors.Join(err, r1.Close(), w1.Close())
	}
	c.Stdout, c.Stderr = w1, w2
	return r1, r2, nil
}

// output collects a program's output. A line that begins with { is a call. All other lines are text for the user.
type output struct {
	flood func(what string)

	mu    sync.Mutex
	size  int
	line  []byte // the incomplete last line
	calls []json.RawMessage
	log   []byte
}

// Write implements io.Writer for standard output.
func (o *output) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.size += len(p); o.size > maxOutput {
		o.flood(fmt.Sprintf("%d MB", maxOutput>>20))
		return len(p), nil
	}
	o.line = append(o.line, p...)
	for {
		line, rest, ended := bytes.Cut(o.line, []byte("\n"))
		if !ended {
			return len(p), nil
		}
		o.end(line)
		o.line = rest
	}
}

func (o *output) end(line []byte) {
	if call := bytes.TrimLeft(line, "\ufeff \t"); bytes.HasPrefix(call, []byte(`{"`)) && bytes.Contains(call, []byte(`"call"`)) {
		line = call // PowerShell and .NET may print a byte order mark first
	}
	if !bytes.HasPrefix(line, []byte("{")) {
		o.appendLog(append(line, '\n'))
		return
	}
	if o.calls = append(o.calls, bytes.Clone(line)); len(o.calls) > maxCalls {
		o.flood(fmt.Sprintf("%d calls", maxCalls))
	}
}

func (o *output) appendLog(p []byte) {
	o.log = append(o.log, p...)
	if n := len(o.log) - maxLogTail; n > maxLogTail { // trim in batches, not on every line
		o.log = append(o.log[:0], o.log[n:]...)
	}
}

func (o *output) all() ([]json.RawMessage, string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.line) > 0 {
		o.end(o.line)
		o.line = nil
	}
	said := o.log[max(0, len(o.log)-maxLogTail):]
	return o.calls, strings.TrimSpace(strings.ToValidUTF8(string(said), ""))
}

// stderrWriter is standard error.
type stderrWriter struct{ *output }

func (w stderrWriter) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.appendLog(p[max(0, len(p)-maxLogTail):])
	return len(p), nil
}
