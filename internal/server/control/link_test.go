package control

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// open gives a socket in a folder so deep that its path is too long for the system.
func open(t *testing.T, run Runner) (dir string, s *Socket) {
	dir = filepath.Join(t.TempDir(), strings.Repeat("deep/", 30))
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	s, err := Listen(dir)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() { defer close(done); s.Serve(ctx, "1", run) }()
	t.Cleanup(func() { _ = s.Close(); cancel(); <-done })
	return dir, s
}

// TestErrorsCross: an error has the same text, code, next step and cause at the other end.
func TestErrorsCross(t *testing.T) {
	missing := &fs.PathError{Op: "open", Path: "x", Err: syscall.ENOENT}
	for _, err := range []error{
		missing, fault.New("AG0220", "Look.", "there is no file: %w", missing), fault.MarkOS(&fs.PathError{Op: "write", Path: "x", Err: syscall.ENOSPC}), context.Canceled,
	} {
		dir, _ := open(t, func(_ context.Context, l *Link, _ <-chan os.Signal) int {
			_, got := l.Ask(Message{Do: "fail"})
			if got == nil || got.Error() != err.Error() || errors.Is(got, fs.ErrNotExist) != errors.Is(err, fs.ErrNotExist) || errors.Is(got, context.Canceled) != errors.Is(err, context.Canceled) {
				t.Errorf("%v arrives as %v", err, got)
			}
			a, b := fault.Shown(err), fault.Shown(got)
			if (a == nil) != (b == nil) || a != nil && (a.ID != b.ID || a.Next != b.Next || (fault.Of(err) == nil) != (fault.Of(got) == nil)) {
				t.Errorf("%#v arrives as %#v", a, b)
			}
			return 7
		})
		c, e := Dial(dir)
		if c == nil || e != nil {
			t.Fatal(c, e)
		}
		status, e := Run(c, Start{Version: "1", Args: []string{"\xff"}}, nil, func(Message) (Message, error) { return Message{}, err }, func() {})
		if status != 7 || e != nil {
			t.Error(status, e)
		}
	}
}

// TestCommandGone: a daemon cancels what it runs for a command that is killed, even while it waits
// for an answer.
func TestCommandGone(t *testing.T) {
	asked, ended := make(chan struct{}), make(chan error, 1)
	dir, _ := open(t, func(ctx context.Context, l *Link, _ <-chan os.Signal) int {
		close(asked)
		_, err := l.Ask(Message{Do: "never"})
		<-ctx.Done()
		ended <- err
		return 0
	})
	c, err := Dial(dir)
	if c == nil || err != nil {
		t.Fatal(c, err)
	}
	go func() { <-asked; _ = c.Close() }()
	_, _ = Run(c, Start{Version: "1"}, nil, func(Message) (Message, error) { select {} }, func() {})
	if err := <-ended; !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

// TestDaemonGone: a command that a daemon did not begin runs by itself; one that it did begin says so.
func TestDaemonGone(t *testing.T) {
	dir, s := open(t, func(context.Context, *Link, <-chan os.Signal) int { return 0 })
	c, err := Dial(dir)
	if c == nil || err != nil {
		t.Fatal(c, err)
	}
	if _, err := Run(c, Start{Version: "2"}, nil, nil, func() {}); !fault.Is(err, "AG0905") {
		t.Errorf("another version: %v", err)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
	if c, err := Dial(dir); c != nil || err != nil {
		t.Error(c, err)
	}
}
