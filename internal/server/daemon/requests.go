package daemon

import (
	"context"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/base/fairshare"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/web/gitbridge"
	"github.com/aergo-git/aergo-git/internal/server/web/webdav"
)

// instrumented makes each request a session that can be listed and cancelled. It logs and counts the request.
func (w *httpServer) instrumented(next http.Handler) http.Handler {
	return http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		began, answer := time.Now(), &responseRecorder{ResponseWriter: out}
		if r.ContentLength != 0 { // net/http drains the unread body. Without a body, the deadline would abort a long answer
			_ = http.NewResponseController(out).SetReadDeadline(began.Add(idleWait))
		}
		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		session := w.Activity.Open(activity.Info{Protocol: protocolOf(r), From: fairshare.Sender(r), Request: activity.Shorten(r.Method + " " + r.URL.Path)}, cancel, cancel)
		defer func() { // deferred, so that it also runs after a panic, with which a handler cuts off its answer
			session.Close()
			w.report(session, r, answer, time.Since(began))
		}()
		next.ServeHTTP(answer, r.WithContext(activity.With(ctx, session)))

		// A handler whose context ends takes the client for gone, and may just return. That must not look like success.
		switch {
		case !session.Cancelled():
		case answer.status == 0 && !answer.begun:
			http.Error(answer, "the request was cancelled", http.StatusServiceUnavailable)
		case answer.status < http.StatusBadRequest:
			panic(http.ErrAbortHandler)
		}
	})
}

func (w *httpServer) report(session *activity.Session, r *http.Request, answer *responseRecorder, took time.Duration) {
	status, level := max(answer.status, http.StatusOK), slog.LevelInfo
	isOfValidator := protocolOf(r) == activity.Replication && strings.HasSuffix(r.URL.Path, "/v1/council")
	if status == http.StatusOK && (isOfValidator || r.URL.Path == hosting.Path+string(hosting.OpOffers)) {
		level = slog.LevelDebug // the votes and probes of validators, and the questions of other hosts, would hide all other lines
	}
	w.Metrics.request(status, answer.bytes, took)
	session.Log(level, "request", slog.String("method", r.Method), slog.String("path", r.URL.Path), slog.String("from", r.RemoteAddr),
		slog.Int("status", status), slog.Int64("bytes", answer.bytes), slog.Duration("took", took))
}

// protocolOf names the handler to which routes gives a request.
func protocolOf(r *http.Request) activity.Protocol {
	switch path := r.URL.Path; {
	case strings.HasPrefix(path, "/api/v1/"), strings.HasPrefix(path, hosting.Path):
		return activity.API
	case strings.HasPrefix(path, webdav.Prefix):
		return activity.WebDAV
	case gitbridge.Is(r):
		return activity.Git
	case strings.HasPrefix(path, "/-/"), r.Method == http.MethodGet, r.Method == http.MethodHead:
		return activity.Pages
	}
	return activity.Replication
}

// responseRecorder records the response for the log. It sets a write deadline, unless the handler sets its own.
type responseRecorder struct {
	http.ResponseWriter
	status int // 0 unless the handler has set one
	bytes  int64
	begun  bool
}

func (w *responseRecorder) WriteHeader(status int) {
	w.status = status
	w.ResponseWriter.WriteHeader(status)
}

func (w *responseRecorder) Write(p []byte) (int, error) {
	if !w.begun {
		w.begun = true
		_ = http.NewResponseController(w.ResponseWriter).SetWriteDeadline(time.Now().Add(idleWait))
	}
	n, err := w.ResponseWriter.Write(p)
	w.bytes += int64(n)
	return n, err
}

// Unwrap is for http.ResponseController.
func (w *responseRecorder) Unwrap() http.ResponseWriter { return w.ResponseWriter }
