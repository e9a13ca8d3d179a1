// Package activity knows what the clients of a server are doing. All protocols report here, so they share one list of sessions, one way to cancel,
// and the same log lines and counters:
//
//	s := tracker.Open(activity.Info{Protocol: activity.SQL, From: address}, interrupt, disconnect)
//	defer s.Close()
//	s.Login(name, activity.Accepted)
//	s.Begin(sql)
//	s.End()
//
// No secret and no value of a user reaches the log: errors appear as codes, and SQL without its literals.
package activity

import (
	"cmp"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
)

// Protocol is an entrance of a server.
type Protocol string

// The protocols of sessions.
const (
	API         Protocol = "api"
	Pages       Protocol = "pages"
	WebDAV      Protocol = "webdav"
	Git         Protocol = "git"
	Replication Protocol = "replication"
	SQL         Protocol = "sql"
	Command     Protocol = "command"
)

// Protocols lists all protocols.
func Protocols() []Protocol { return []Protocol{API, Pages, WebDAV, Git, Replication, SQL, Command} }

// Port is a listener of a server.
type Port string

// The ports that limit their connections.
const (
	HTTPPort Port = "http"
	SQLPort  Port = "sql"
)

// Counters receives the events that metrics count. No client can choose an argument.
type Counters interface {
	Login(Protocol, Outcome)
	Refusal(Protocol)
	RefusedConnection(Port)
	Query(Protocol, time.Duration)
}

type uncounted struct{}

func (uncounted) Login(Protocol, Outcome)       {}
func (uncounted) Refusal(Protocol)              {}
func (uncounted) RefusedConnection(Port)        {}
func (uncounted) Query(Protocol, time.Duration) {}

// Options configure a Tracker. Each may be nil.
type Options struct {
	Log      *slog.Logger
	Counters Counters
	// AccountOf names the account of a public key.
	AccountOf func(key []byte) string
	// Memory is the budget of all sessions but commands, which come from the server's own user.
	Memory *membudget.Budget
}

// Tracker has the open sessions of a server. It is safe for concurrent use.
type Tracker struct {
	Options

	mu         sync.Mutex // guards the following fields
	sessions   map[ID]*Session
	quietUntil map[Port]time.Time // see RefuseConnection
}

// New returns a tracker without sessions.
func New(o Options) *Tracker {
	o.Log, o.Counters = cmp.Or(o.Log, slog.New(slog.DiscardHandler)), cmp.Or[Counters](o.Counters, uncounted{})
	return &Tracker{Options: o, sessions: map[ID]*Session{}, quietUntil: map[Port]time.Time{}}
}

// ID identifies an open session. It is random, so it tells a client nothing about the traffic of others.
type ID int64

// maxID keeps an ID short, and within PostgreSQL's process ids.
const maxID ID = 99_999_999

// Open adds a session. interrupt ends its running statement, and disconnect the session. Any goroutine may call them, also after Close.
func (t *Tracker) Open(info Info, interrupt, disconnect func()) *Session {
	info.Began = time.Now()
	info.State, info.Since = Active, info.Began
	s := &Session{tracker: t, interrupt: interrupt, disconnect: disconnect, info: info}
	if info.Protocol != Command {
		s.memory = t.Memory.Open()
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	for s.info.ID == 0 || t.sessions[s.info.ID] != nil {
		s.info.ID = rand.N(maxID)
	}
	t.sessions[s.info.ID] = s
	return s
}

// Close removes the session from its tracker.
func (s *Session) Close() {
	s.End()
	s.memory.Close()
	s.tracker.mu.Lock()
	defer s.tracker.mu.Unlock()
	delete(s.tracker.sessions, s.info.ID)
}

// Find returns an open session, or nil.
func (t *Tracker) Find(id ID) *Session {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.sessions[id]
}

// List describes all sessions, the oldest first.
func (t *Tracker) List() []Info { return t.list((*Session).Info) }

func (t *Tracker) list(describe func(*Session) Info) []Info {
	t.mu.Lock()
	sessions := slices.Collect(maps.Values(t.sessions))
	t.mu.Unlock()
	list := slicesx.Map(sessions, describe)
	slices.SortFunc(list, func(a, b Info) int { return a.Began.Compare(b.Began) })
	return list
}

// RefuseConnection reports that an address has too many connections. The log gets one line a second for each port at most, since
// such clients retry without a pause.
func (t *Tracker) RefuseConnection(port Port, from string) {
	t.Counters.RefusedConnection(port)
	t.mu.Lock()
	quiet := time.Now().Before(t.quietUntil[port])
	if !quiet {
		t.quietUntil[port] = time.Now().Add(time.Second)
	}
	t.mu.Unlock()
	if !quiet {
		t.Log.Warn("too many connections", "port", port, "from", from)
	}
}
