package activity

import (
	"context"
	"log/slog"
	"net/http"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// slowQuery is the duration from which a query is logged.
const slowQuery = time.Second

// Log writes a line that names the session, its client and its last error.
func (s *Session) Log(level slog.Level, message string, attrs ...slog.Attr) {
	if s == nil || !s.tracker.Log.Enabled(context.Background(), level) {
		return
	}
	info, code := s.Info(), ""
	s.locked(func() { code = s.code })
	attrs = append(slices.Grow(attrs, 7), slog.Int64("session", int64(info.ID)), slog.String("protocol", string(info.Protocol)))
	for _, field := range [][2]string{{"client", info.From}, {"user", info.User}, {"account", info.Account}, {"ledger", info.Ledger}, {"code", code}} {
		if field[1] != "" {
			attrs = append(attrs, slog.String(field[0], field[1]))
		}
	}
	s.tracker.Log.LogAttrs(context.Background(), level, message, attrs...)
}

// Outcome is the result of a login.
type Outcome string

// The outcomes.
const (
	Accepted Outcome = "accepted"
	Refused  Outcome = "refused"
	Failed   Outcome = "failed" // the credentials could not be checked
)

// OutcomeOf returns the outcome of a login that has ended with err.
func OutcomeOf(err error) Outcome {
	switch f := fault.Of(err); {
	case err == nil:
		return Accepted
	case f == nil || f.ID == fault.Unreachable || f.Class() == fault.ClassLocal || fault.IsLocalFailure(err):
		return Failed
	}
	return Refused
}

// Login reports an attempt to log in. user must be empty unless the server knows that name, because people type passwords in its place.
func (s *Session) Login(user string, outcome Outcome) {
	if s == nil {
		return
	}
	level := slog.LevelWarn
	if outcome == Accepted {
		level = slog.LevelInfo
	}
	s.locked(func() { s.info.User, s.refused = user, outcome != Accepted })
	s.tracker.Counters.Login(s.info.Protocol, outcome)
	s.Log(level, "login "+string(outcome))
}

// Fail reports an error that the client gets. err may be nil.
func (s *Session) Fail(err error) {
	if err == nil {
		return
	}
	if f := fault.Shown(err); f != nil {
		status := fault.StatusOf(f.ID).HTTP
		denied := status == http.StatusUnauthorized || status == http.StatusForbidden && f.ID != fault.NotProducer // healthy validators tell each other that
		s.FailWith(f.ID, denied || f.ID == fault.TooManyRequests)
	}
}

// FailWith is Fail for an error code. A refusal is an error about a right or a quota; the first one of a request or query is logged.
func (s *Session) FailWith(code string, refusal bool) {
	first := false
	if s.locked(func() { s.code, first, s.refused = code, refusal && !s.refused, refusal || s.refused }); first {
		s.tracker.Counters.Refusal(s.info.Protocol)
		s.Log(slog.LevelWarn, "refused")
	}
}

// Begin reports the start of a query, and the end of the one before it.
func (s *Session) Begin(sql string) {
	s.End()
	s.locked(func() {
		i, now := &s.info, time.Now()
		i.State, i.Since, i.Query, i.QueryBegan, i.Running = Active, now, Shorten(sql), now, true
		if s.code, s.refused = "", false; i.Protocol == SQL { // any other session stays cancelled
			i.Cancelled = false
		}
	})
}

// End reports the end of the running query, if there is one.
func (s *Session) End() {
	var began time.Time
	s.locked(func() {
		if s.info.Running {
			began, s.info.Running = s.info.QueryBegan, false
		}
	})
	if began.IsZero() {
		return
	}
	took := time.Since(began)
	if s.tracker.Counters.Query(s.info.Protocol, took); took >= slowQuery {
		s.Log(slog.LevelWarn, "slow query", slog.Duration("took", took), slog.String("query", Redact(s.reported().Query)))
	}
}

// Query is Begin for the session of a context. It returns End.
func Query(ctx context.Context, sql string) (end func()) {
	s := From(ctx)
	s.Begin(sql)
	return s.End
}

// Cancel ends the running statement of an SQL connection, and any other session. by is the session that asks for it.
func (s *Session) Cancel(by *Session) { s.stop("cancelled", by, s.interrupt) }

// Disconnect is Cancel, and also ends an SQL connection.
func (s *Session) Disconnect(by *Session) { s.stop("disconnected", by, s.disconnect) }

func (s *Session) stop(message string, by *Session, stop func()) {
	s.locked(func() { s.info.Cancelled = true })
	s.Log(slog.LevelWarn, message, slog.Int64("by", int64(by.reported().ID)), slog.String("query", Redact(s.reported().Query)))
	stop()
}
