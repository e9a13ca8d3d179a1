package control

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// newDecoder reads messages. An argument or a path can be any bytes, not only UTF-8.
func newDecoder(r io.Reader) *cbor.Decoder {
	mode, err := cbor.DecOptions{UTF8: cbor.UTF8DecodeInvalid}.DecMode()
	if err != nil {
		panic(err) // the options are constant
	}
	return mode.NewDecoder(r)
}

// wire writes messages, from several goroutines.
type wire struct {
	net.Conn
	mu  sync.Mutex
	out *cbor.Encoder // guarded by mu
}

func (w *wire) send(v any) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.out.Encode(v)
}

// Link is the daemon's end of a connection to a command.
type Link struct {
	Start
	wire *wire

	mu      sync.Mutex
	last    uint64                  // ID of the last question
	waiting map[uint64]chan Message // for an answer
	gone    error                   // why the link has closed
}

// errGone cancels the verb when the command has gone.
var errGone = fmt.Errorf("the command has ended: %w", context.Canceled)

// Ask asks the command and waits for its answer.
func (l *Link) Ask(m Message) (Message, error) {
	answer := make(chan Message, 1)
	l.mu.Lock()
	if l.gone != nil {
		l.mu.Unlock()
		return Message{}, l.gone
	}
	l.last++
	m.ID = l.last
	l.waiting[m.ID] = answer
	l.mu.Unlock()
	if err := l.wire.send(m); err != nil {
		return Message{}, errGone
	}
	got, ok := <-answer
	if !ok {
		return Message{}, errGone
	}
	return got, got.Failure.err()
}

// listen passes answers and signals on until the command ends.
func (l *Link) listen(in *cbor.Decoder, signals chan<- os.Signal) {
	for {
		var m Message
		if err := in.Decode(&m); err != nil {
			break
		}
		if m.ID == 0 {
			select {
			case signals <- signalOf(m.N):
			default: // a signal is already pending
			}
			continue
		}
		l.mu.Lock()
		answer := l.waiting[m.ID]
		delete(l.waiting, m.ID)
		l.mu.Unlock()
		if answer != nil {
			answer <- m
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.gone = errGone
	for id, answer := range l.waiting {
		close(answer)
		delete(l.waiting, id)
	}
}

// Runner runs the command line of a link and returns the exit status. signals has the signals that
// the command received: os.Interrupt or SIGTERM. When the command has gone, ctx ends.
type Runner func(ctx context.Context, l *Link, signals <-chan os.Signal) int

func signalOf(n int64) os.Signal {
	if n == int64(syscall.SIGTERM) {
		return syscall.SIGTERM
	}
	return os.Interrupt
}

// Serve runs the commands that connect to the socket, side by side, until the socket is closed.
// Then it waits for the running commands; when ctx ends, it stops them. version is the daemon's
// own. Commands of another version are refused, unless it is empty.
func (s *Socket) Serve(ctx context.Context, version string, run Runner) {
	var wait sync.WaitGroup
	defer wait.Wait()
	for {
		c, err := s.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil { // a temporary error, such as too many open files
			time.Sleep(100 * time.Millisecond)
			continue
		}
		wait.Go(func() {
			defer func() { _ = c.Close() }()
			if sameUser(c) == nil { // other users are disconnected without a reason
				serve(ctx, c, version, run)
			}
		})
	}
}

func serve(ctx context.Context, c net.Conn, version string, run Runner) {
	l := &Link{wire: &wire{Conn: c, out: cbor.NewEncoder(c)}, waiting: map[uint64]chan Message{}}
	in := newDecoder(c)
	if err := in.Decode(&l.Start); err != nil {
		return
	}
	if version != "" && l.Version != version {
		_ = l.wire.send(Message{Do: "exit", Failure: failureOf(fault.New(fault.DaemonVersionMismatch, fmt.Sprintf("Start it again with this program: kill %d && aergo serve", os.Getpid()),
			"aergo serve, which has this ledger open, is version %s, but this command is version %s", version, l.Version))})
		return
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	signals := make(chan os.Signal, 1)
	go func() {
		defer cancel()
		l.listen(in, signals)
	}()
	_ = l.wire.send(Message{Do: "begin"})
	_ = l.wire.send(Message{Do: "exit", N: int64(run(ctx, l, signals))})
}

// ErrNobody means that a daemon stopped before it began to run the command.
var ErrNobody = errors.New("aergo serve no longer runs for this repository")

// SlowAfter is how long a command waits silently before it tells the user the reason.
const SlowAfter = 3 * time.Second

// Run lets a daemon run a command and returns its exit status. answer answers the daemon's
// questions, several at a time. Run passes all signals on. It calls slow if the daemon does not begin
// within SlowAfter, and goes on waiting. After a signal it waits as long again, and then returns context.Canceled.
func Run(c net.Conn, start Start, signals <-chan os.Signal, answer func(Message) (Message, error), slow func()) (status int, err error) {
	defer func() { _ = c.Close() }()
	late := time.AfterFunc(SlowAfter, slow)
	defer late.Stop()
	w := &wire{Conn: c, out: cbor.NewEncoder(c)}
	if err := w.send(start); err != nil {
		return 0, ErrNobody
	}
	done := make(chan struct{})
	defer close(done)
	var begun, gaveUp atomic.Bool
	go func() {
		for {
			select {
			case s := <-signals:
				time.AfterFunc(SlowAfter, func() {
					if !begun.Load() { // nobody has read the signal
						gaveUp.Store(true)
						_ = c.Close()
					}
				})
				n := int64(0)
				if s == syscall.SIGTERM {
					n = int64(syscall.SIGTERM)
				}
				_ = w.send(Message{N: n}) // if the daemon has gone, the loop below notices it
			case <-done:
				return
			}
		}
	}()
	in := newDecoder(c)
	for {
		var m Message
		if err := in.Decode(&m); err != nil {
			if gaveUp.Load() {
				return 0, context.Canceled
			} else if !begun.Load() {
				return 0, ErrNobody
			}
			return 0, fault.New(fault.DaemonEnded, "Check with aergo log whether the command succeeded. If not, run it again.", "aergo serve ended while it ran this command")
		}
		late.Stop()
		if begun.Store(true); m.Do == "begin" {
			continue
		}
		if m.ID == 0 {
			return int(m.N), m.Failure.err()
		}
		go func() {
			got, err := answer(m)
			got.ID, got.Failure = m.ID, failureOf(err)
			_ = w.send(got) // as above
		}()
	}
}
