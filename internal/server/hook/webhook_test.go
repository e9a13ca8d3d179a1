package hook

import (
	"context"
	"log/slog"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// reluctant is a receiver that rejects the first message, and takes all others.
type reluctant struct {
	status     int
	retryAfter string
	attempts   []time.Time
	taken      []string
}

func (r *reluctant) RoundTrip(q *http.Request) (*http.Response, error) {
	if r.attempts = append(r.attempts, time.Now()); len(r.attempts) == 1 {
		return &http.Response{StatusCode: r.status, Header: http.Header{"Retry-After": {r.retryAfter}}, Body: http.NoBody}, nil
	}
	r.taken = append(r.taken, q.Header.Get("Webhook-Id"))
	return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
}

// A receiver's request for a pause holds for all messages and across restarts, and loses no message.
func TestAReceiverAsksForAPause(t *testing.T) {
	const untilSetAgain = 72 * time.Hour
	for _, on := range []string{Block, "shop.sold"} {
		for _, c := range []struct {
			status     int
			retryAfter string
			pause      time.Duration
		}{
			{503, "3600", time.Hour},
			{429, "Sat, 01 Jan 2000 02:00:00 GMT", 2 * time.Hour}, // the clock of synctest starts on that day
			{503, "99999999999999999999", maxHold},
			{429, "soon", minBackoff},
			{502, "", minBackoff},
			{410, "", untilSetAgain},
		} {
			synctest.Test(t, func(t *testing.T) {
				dir, to := t.TempDir(), &reluctant{status: c.status, retryAfter: c.retryAfter}
				serve := func(life time.Duration) {
					ctx, cancel := context.WithTimeout(t.Context(), life)
					defer cancel()
					(&Runner{Dir: dir, Key: testKey, Ledger: &count{most: 3}, Transport: to, Log: slog.New(slog.DiscardHandler)}).Run(ctx)
				}
				if _, err := Set(dir, Hook{Name: "a", On: on, URL: "http://localhost/a", Branch: "main"}); err != nil {
					t.Fatal(err)
				}
				serve(time.Minute)
				serve(untilSetAgain - time.Minute)
				if err := Failing(dir); (err != nil) != (c.pause == untilSetAgain) {
					t.Errorf("%s %v: the operator reads: %v", on, c, err)
				}
				if _, err := RetryFailed(dir, "a", false); err != nil {
					t.Fatal(err)
				}
				serve(time.Minute)
				if slices.Sort(to.taken); !slices.Equal(to.taken, []string{"1", "2", "3"}) {
					t.Fatalf("%s %v: %v have arrived", on, c, to.taken)
				}
				if pause := to.attempts[1].Sub(to.attempts[0]).Truncate(time.Second); pause != c.pause {
					t.Errorf("%s %v: the pause was %s", on, c, pause)
				}
			})
		}
	}
}
