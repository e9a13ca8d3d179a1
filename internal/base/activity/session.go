package activity

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fairshare"
	"github.com/aergo-git/aergo-git/internal/base/membudget"
)

// State is what a session is doing, in the words of pg_stat_activity.
type State string

// The states. Only an SQL connection can be idle.
const (
	Active            State = "active"
	Idle              State = "idle"
	IdleInTransaction State = "idle in transaction"
	Aborted           State = "idle in transaction (aborted)"
)

// Info describes a session at one moment.
type Info struct {
	ID       ID
	Protocol Protocol
	From     string // the client's network address
	Request  string // the method and path of an HTTP request, or the name of a command
	Began    time.Time

	User        string // the name of the token, or of the person who has just logged in
	Account     string
	Ledger      string // its folder
	Database    string // of an SQL connection
	Application string // as an SQL client names itself

	State      State
	Since      time.Time // when State began
	Query      string    // the beginning of the running or last query
	QueryBegan time.Time
	Running    bool // Query has not ended
	Cancelled  bool // somebody has cancelled the request, or Query
}

// Session is one HTTP request, SQL connection or command. It is safe for concurrent use. A nil Session ignores all reports, so
// code that also runs without a server needs no check.
type Session struct {
	tracker               *Tracker
	interrupt, disconnect func()
	memory                *membudget.Account
	pacer                 fairshare.Pacer

	mu      sync.Mutex // guards the following fields, but for info.ID and info.Protocol, which never change
	info    Info
	key     []byte // see Proved
	code    string // of the last error of the request or query
	refused bool   // a refusal of the request or query has been reported
}

type contextKey struct{}

// With returns a context in which From finds s. Its work counts against the session's shares of memory and processors.
func With(ctx context.Context, s *Session) context.Context {
	if s != nil {
		ctx = membudget.With(ctx, s.memory)
		ctx = fairshare.WithPacer(ctx, &s.pacer)
	}
	return context.WithValue(ctx, contextKey{}, s)
}

// From returns the session of a request or command, or nil.
func From(ctx context.Context) *Session {
	s, _ := ctx.Value(contextKey{}).(*Session)
	return s
}

// Memory returns what the session holds of the server's memory budget. It is nil if the session has no limit.
func (s *Session) Memory() *membudget.Account {
	if s == nil {
		return nil
	}
	return s.memory
}

// UseShares says whose shares the session uses. pause is [fairshare.Pacer.Wait].
func (s *Session) UseShares(owner membudget.Owner, pause func(context.Context)) {
	if s != nil {
		s.memory.SetOwner(owner)
		s.pacer.Wait = pause
	}
}

func (s *Session) locked(fn func()) {
	if s != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		fn()
	}
}

// Update changes the description.
func (s *Session) Update(change func(*Info)) { s.locked(func() { change(&s.info) }) }

// Proved notes the client's public key. It stands for the account until Update names one.
func (s *Session) Proved(key []byte) { s.locked(func() { s.key = key }) }

func (s *Session) reported() (info Info) {
	s.locked(func() { info = s.info })
	return info
}

// Info describes the session.
func (s *Session) Info() (info Info) {
	var key []byte
	if s.locked(func() { info, key = s.info, s.key }); info.Account == "" && key != nil && s.tracker.AccountOf != nil {
		info.Account = s.tracker.AccountOf(key)
	}
	return info
}

// Cancelled returns [Info].Cancelled.
func (s *Session) Cancelled() bool { return s.reported().Cancelled }

// Own describes the sessions of the same token on the same ledger, including s.
func (s *Session) Own() []Info {
	own := s.reported()
	return slices.DeleteFunc(s.tracker.list((*Session).reported), func(other Info) bool { return !own.sameUser(other) })
}

// FindOwn returns one of these sessions, or nil.
func (s *Session) FindOwn(id ID) *Session {
	if other := s.tracker.Find(id); other != nil && s.reported().sameUser(other.reported()) {
		return other
	}
	return nil
}

func (i Info) sameUser(other Info) bool {
	return i.Account != "" && i.Account == other.Account && i.User == other.User && i.Ledger == other.Ledger
}
