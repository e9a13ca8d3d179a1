package hook

import (
	"context"
	"crypto"
	"encoding/json"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/server/hook/hookchain"
)

// Message is what a hook gets.
type Message struct {
	ID   string // the same on every host, and whenever the message comes again
	At   string // the position at which to resume after this message
	Text []byte // JSON; nil: there is nothing for this hook up to At

	Chain   hookchain.Chain // the hooks that have led to the message
	Missing []string        // without Text: why events up to At may be missing
}

// Source has the messages of a hook.
type Source interface {
	// Follow calls send for each message after a place, in order, and waits for more until ctx ends. It ends with the first
	// error of send.
	Follow(ctx context.Context, h Hook, after string, send func(Message) error) error
	// Find returns the message with an id after a place. If it no longer exists, the result has no Text.
	Find(ctx context.Context, h Hook, after, id string) (Message, error)
}

// Ledger is the interface through which hooks use a ledger.
type Ledger interface {
	Source
	// Done tells whether all calls for a message are made, here or by another host.
	Done(h Hook, id string) (bool, error)
	// Make makes the calls for a message, or none if any of them is not allowed. Calls that were already made are not repeated.
	// refused says which call a contract has refused, and why; a refusal is final. The calls carry m.Chain.
	Make(ctx context.Context, h Hook, m Message, calls []json.RawMessage) (refused string, err error)
}

// Runner runs the hooks of a repository.
type Runner struct {
	Dir       string // the folder .aergo
	Ledger    Ledger
	Key       crypto.Signer     // ed25519; receivers know it
	Transport http.RoundTripper // nil: that of net/http
	Log       *slog.Logger
	Health    *health.Board // gets the problems of the hooks; nil: only Log does
	Place     string        // of the ledger, on a host
	// Strangers is set if the hooks are not the user's own. Then only WebAssembly modules run, and URLs must be public.
	Strangers bool
	// PrivateReceivers are the hosts, as URLs write them, that the webhooks of strangers may reach although they are not public.
	PrivateReceivers []string
	// Compiled is the folder for the machine code of modules; empty: the folder of each hook. Its files are trusted.
	Compiled string
	// Stamp runs a hook with a Witness, and returns its calls. If via is not nil, all requests must use it.
	Stamp func(ctx context.Context, h Hook, via *http.Transport) ([]json.RawMessage, error)

	once         sync.Once
	reload       chan struct{}
	programSlots chan struct{} // of the programs that run
	moduleSlots  chan struct{} // of the modules that run

	changed chan struct{} // see noteChange
	unsaved health.Board  // states that cannot be stored
}

func (s *Runner) begin() {
	s.once.Do(func() {
		s.changed = make(chan struct{}, 1)
		s.reload, s.programSlots, s.moduleSlots = make(chan struct{}, 1), make(chan struct{}, maxPrograms), make(chan struct{}, maxLedgerSandboxes)
	})
}

// Reload tells the Runner that a hook was set or removed.
func (s *Runner) Reload() {
	s.begin()
	select {
	case s.reload <- struct{}{}:
	default: // a notification is already pending
	}
}

// Run runs hooks until ctx ends.
func (s *Runner) Run(ctx context.Context) {
	s.begin()
	type started struct {
		set time.Time
		end func()
	}
	var watching sync.WaitGroup
	defer watching.Wait()
	watching.Go(func() { s.watch(ctx) })
	running := map[string]started{}
	for {
		list, err := List(s.Dir)
		s.noteChange()
		var again <-chan time.Time
		if err != nil { // watch reports it
			again = time.After(minBackoff)
		}
		now := map[string]Hook{}
		for _, h := range list {
			now[h.Name] = h
		}
		for name, f := range running {
			if h, ok := now[name]; err == nil && (!ok || !h.Set.Equal(f.set)) {
				f.end()
				delete(running, name)
			}
		}
		for name, h := range now {
			if _, ok := running[name]; ok {
				continue
			}
			ctx, cancel := context.WithCancel(ctx)
			var ended sync.WaitGroup
			ended.Go(func() { newFollower(s, h).run(ctx) })
			running[name] = started{h.Set, func() { cancel(); ended.Wait() }}
		}
		select {
		case <-s.reload:
		case <-again:
		case <-ctx.Done():
			for _, f := range running {
				f.end()
			}
			return
		}
	}
}

func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
