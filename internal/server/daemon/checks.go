package daemon

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/health"
)

// checks are the questions of load balancers and monitors.
type checks struct {
	healthy func() error // the ledger or host is usable, and no background work fails
	ready   func() error // a write can succeed

	unwritable func() []health.Problem // the ledgers that a response names; nil: none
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

// naming returns checks for the metrics port. That port is private, so its responses can name the ledgers that take no writes.
func (c checks) naming(unwritable func() []health.Problem) checks {
	c.unwritable = unwritable
	return c
}

// mount adds the routes of the checks. Anybody may ask, so the reason of a failure is only in the log.
func (c checks) mount(mux *http.ServeMux) {
	answer := func(check func() error, failure string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) {
			lines := []string{"ok"}
			if c.unwritable != nil {
				lines = append(lines, unwritableLines(c.unwritable())...)
			}
			if check() != nil {
				lines[0] = failure
				http.Error(w, strings.Join(lines, "\n"), http.StatusServiceUnavailable)
				return
			}
			_, _ = fmt.Fprintln(w, strings.Join(lines, "\n")) // fails only if the client has disconnected
		}
	}
	mux.Handle("GET /healthz", answer(c.healthy, "not healthy"))
	mux.Handle("GET /readyz", answer(c.ready, "not ready"))
}
