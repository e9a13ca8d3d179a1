package gateway

import (
	"context"
	"errors"
	"net/http"
	"strconv"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/sync"
)

// Refusal is what a client may learn about an error.
type Refusal struct {
	Fault      *fault.Error
	Status     int           // of HTTP
	RetryAfter time.Duration // 0: not known
}

// Refuse converts an error for a client. An internal error goes to [Options.Failed], and the client gets no details.
func (g *Gateway) Refuse(path string, c Client, err error) Refusal {
	c.Activity.Fail(err)
	f := fault.Public(err)
	if busy, ok := errors.AsType[*sync.Busy](err); ok {
		return Refusal{fault.Of(busy), http.StatusTooManyRequests, max(busy.After, 1)}
	}
	switch {
	case errors.Is(err, context.Canceled) && c.Activity.Cancelled():
		return Refusal{Fault: fault.New(fault.TooManyRequests, "Ask the person who runs the server.", "the request was cancelled"), Status: http.StatusServiceUnavailable}
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return Refusal{Fault: fault.New(fault.TooManyRequests, "Ask for less data in one request. The operator can raise serve.request-timeout.", "the request takes too long"), Status: http.StatusServiceUnavailable}
	case fault.IsOverBudget(err):
		return Refusal{f, http.StatusServiceUnavailable, time.Second}
	case f == nil || fault.IsLocalFailure(err) || fault.StatusOf(f.ID) == fault.Internal:
		g.Failed(path, err)
		return Refusal{Fault: fault.New(fault.LocalFailure, "Try again later. The reason is in the log of the server.", "the server has a problem"), Status: http.StatusInternalServerError}
	case f == sync.Denied() && c.Key == nil:
		return Refusal{Fault: f, Status: http.StatusUnauthorized}
	case f == sync.Denied():
		return Refusal{Fault: f, Status: http.StatusNotFound}
	}
	return Refusal{Fault: f, Status: fault.StatusOf(f.ID).HTTP}
}

// Challenge makes an anonymous client that lacks a right send its credentials. Git and file managers ask their user for a
// password only after the status 401.
func (r Refusal) Challenge(c Client) Refusal {
	if c.Key == nil && r.Status == http.StatusForbidden {
		r.Status = http.StatusUnauthorized
	}
	return r
}

// SetHeaders sets the headers that belong to the status.
func (r Refusal) SetHeaders(h http.Header) {
	h.Set("Cache-Control", "no-store")
	if r.RetryAfter > 0 {
		h.Set("Retry-After", strconv.Itoa(int((r.RetryAfter+time.Second-1)/time.Second)))
	}
	if r.Status == http.StatusUnauthorized { // spreadsheets send a token only after this
		h.Set("WWW-Authenticate", `Basic realm="aergo-git", charset="UTF-8"`)
	}
}
