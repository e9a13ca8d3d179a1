//go:build unix

package hook

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// A program that misbehaves is stopped and named. What it has printed does not count.
func TestPrograms(t *testing.T) {
	tier.Needs(t, "sh")
	for _, c := range []struct{ script, want, said string }{
		{`read event; echo '{"call": "a.b"}'; echo "got $event" >&2; printf '{"call": "c.d"}'`, "2 calls", "got {}"},
		{`echo '{"call": "a.b"}'; echo no such address >&2; exit 3`, "sh ended with exit status 3", "no such address"},
		{`while :; do :; done`, "sh was stopped, because it ran longer than 1s", ""},
		{`trap '' TERM INT; sleep 100; sleep 100`, "sh was stopped, because it ran longer than 1s", ""},
		{`trap '' PIPE; yes x`, "sh was stopped, because it printed more than 1 MB", "x"},
		{`yes '{}'`, "sh was stopped, because it printed more than 1000 calls", ""},
		{`echo y >&2; touch began; yes >&2`, "sh was stopped, because it ran longer than 1s", "y"},
		{`(sleep 100; touch late) & echo '{"call": "a.b"}'`, "1 calls", ""},
		{`setsid sh -c 'touch up; while test -e up; do sleep 1; done' & until test -e up; do sleep 0.1; done; echo '{"call": "a.b"}'`, "sh has left a child process that keeps its output open", ""},
		{`printf '\357\273\277{"call": "a.b"}\r\n  {"call": "c.d"}\n  {"said": 1}'`, "2 calls", `{"said"`},
		{`kill -9 $$`, "sh ended with signal: killed", ""},
	} {
		t.Run(c.script, func(t *testing.T) {
			t.Parallel()
			h := Hook{Name: "a", Program: []string{"sh", "-c", c.script}, Folder: t.TempDir(), Seconds: 30}
			if strings.Contains(c.want, "longer") {
				h.Seconds = 1
			}
			r := Runner{Log: slog.New(slog.DiscardHandler)}
			r.begin()
			calls, said, err := r.run(t.Context(), h, Message{ID: "1", Text: []byte("{}")})
			got := fmt.Sprintf("%d calls", len(calls))
			if err != nil {
				got = err.Error()
			}
			if _, err := os.Stat(filepath.Join(h.Folder, "began")); err != nil && strings.Contains(c.script, "began") {
				c.said = "" // on a busy machine its second can be over before it has said anything
			}
			if got != c.want || !strings.HasPrefix(said, c.said) || len(said) > maxLogTail {
				t.Errorf("%s: %q", got, said)
			}
			if !strings.Contains(c.script, "setsid") { // which asks to stay
				await(t, "all processes end", func() bool { return len(runningIn(h.Folder)) == 0 })
			}
		})
	}
}

// runningIn returns the processes that work in a folder, on Linux.
func runningIn(folder string) (list []string) {
	all, _ := filepath.Glob("/proc/[0-9]*/cwd")
	for _, p := range all {
		if at, err := os.Readlink(p); err == nil && at == folder {
			list = append(list, p)
		}
	}
	return list
}

func await(t *testing.T, what string, is func() bool) {
	t.Helper()
	for end := time.Now().Add(time.Minute); !is(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("waiting in vain until %s", what)
		}
	}
}

// drained is a ledger that ends the server after its last message.
type drained struct {
	*count
	end context.CancelFunc
}

func (d drained) Follow(ctx context.Context, h Hook, after string, send func(Message) error) error {
	return d.count.Follow(ctx, h, after, func(m Message) error {
		if m.ID == fmt.Sprint(d.most) {
			defer d.end()
		}
		return send(m)
	})
}

// playAll runs the hooks until they have had all messages, as one life of a server.
func playAll(t *testing.T, dir string, ledger *count) {
	ctx, end := context.WithTimeout(t.Context(), time.Minute)
	defer end()
	(&Runner{Dir: dir, Ledger: drained{ledger, end}, Log: slog.New(slog.DiscardHandler)}).Run(ctx)
}

// dying is a ledger whose server dies before it makes a call.
type dying struct{ *count }

func (dying) Make(context.Context, Hook, Message, []json.RawMessage) (string, error) {
	panic("the server dies")
}

// The calls of a program are made once, also if the server dies before it has made them.
func TestCallsAfterADeath(t *testing.T) {
	tier.Needs(t, "sh")
	dir, folder := t.TempDir(), t.TempDir()
	h, err := Set(dir, Hook{Name: "a", On: "x.y", Program: []string{"sh", "-c", `echo ran >> runs; echo '{"call": "a.b"}'`}, Folder: folder, Seconds: 10, Signs: true})
	if err != nil {
		t.Fatal(err)
	}
	ledger := &count{most: 3}
	r := Runner{Dir: dir, Ledger: dying{ledger}, Log: slog.New(slog.DiscardHandler)}
	r.begin()
	func() {
		defer func() { _ = recover() }()
		f := newFollower(&r, h)
		_, _ = f.deliver(t.Context(), Message{ID: "1", Text: []byte("{}")}, &f.state.Trial, f.save)
	}()
	playAll(t, dir, ledger)
	runs, err := os.ReadFile(filepath.Join(folder, "runs"))
	if strings.Count(string(runs), "ran") != 3 || len(ledger.made) != 3 || err != nil {
		t.Errorf("%d calls, and the program ran for %q: %v", len(ledger.made), runs, err)
	}
	if s := StateOf(dir, h); s.Last != "3" || s.Calls != nil {
		t.Errorf("%+v", s)
	}
}

// If the disk is full, hooks go on. After a restart each message comes again, and its calls count once.
func TestHookOnAFullDisk(t *testing.T) {
	tier.Needs(t, "sh")
	dir, folder := t.TempDir(), t.TempDir()
	h, err := Set(dir, Hook{Name: "a", On: "x.y", Program: []string{"sh", "-c", `echo ran >> runs; echo '{"call": "a.b"}'`}, Folder: folder, Seconds: 10, Signs: true})
	if err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(filepath.Join(stateOf(dir, h), "nothing can be written here"), 0o700); err != nil {
		t.Fatal(err)
	}
	ledger := &count{most: 3}
	for range 2 {
		playAll(t, dir, ledger)
	}
	runs, err := os.ReadFile(filepath.Join(folder, "runs"))
	if strings.Count(string(runs), "ran") != 3 || len(ledger.made) != 3 || err != nil {
		t.Errorf("%d calls, and the program ran for %q: %v", len(ledger.made), runs, err)
	}
}
