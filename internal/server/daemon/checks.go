package daemon

import (
	"errors"
	"net/http"

	"github.com/aergo-git/aergo-git/internal/base/health"
)

// checks are the questions of load balancers and monitors.
type checks struct {
	healthy func() error // the ledger or host is usable, and no background work fails
	ready   func() error // a write can succeed
}

// checksOf returns the checks of a server. They log when their result changes.
func (s *server) checksOf(what service) checks {
	board := &health.Board{Log: s.Log}
	logged := func(name string, err error) error {
		board.Report(name, err)
		return err
	}
	return checks{
		healthy: func() error { return logged("the health check", errors.Join(what.healthy(), s.health.Err())) },
		ready:   func() error { return logged("the readiness check", s.ready(what)) },
	}
}

// mount adds the routes of the checks. Anybody may ask, so the reason of a failure is only in the log.
func (c checks) mount(mux *http.ServeMux) {
	answer := func(check func() error, failure string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) {
			if check() != nil {
				http.Error(w, failure, http.StatusServiceUnavailable)
				return
			}
			_, _ = w.Write([]byte("ok\n"))
		}
	}
	mux.Handle("GET /healthz", answer(c.healthy, "not healthy"))
	mux.Handle("GET /readyz", answer(c.ready, "not ready"))
}
