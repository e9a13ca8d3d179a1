package hook

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// sluggish is a receiver that takes some time for the first messages, and none for the others.
type sluggish struct {
	slow  int
	takes time.Duration

	mu             sync.Mutex
	open, mostOpen int
	taken          map[int]int
}

func (s *sluggish) RoundTrip(q *http.Request) (*http.Response, error) {
	n, _ := strconv.Atoi(q.Header.Get("Webhook-Id")) // 0 for a scheduled run
	s.mu.Lock()
	s.open++
	s.mostOpen = max(s.mostOpen, s.open)
	s.mu.Unlock()
	ended := n > s.slow || sleep(q.Context(), s.takes)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.open--; !ended {
		return nil, q.Context().Err()
	}
	s.taken[n]++
	return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
}

// serve is play for any transport.
func serve(t *testing.T, dir string, ledger Ledger, to http.RoundTripper, life time.Duration) {
	ctx, cancel := context.WithTimeout(t.Context(), life)
	defer cancel()
	(&Runner{Dir: dir, Key: testKey, Ledger: ledger, Transport: to, Log: slog.New(slog.DiscardHandler)}).Run(ctx)
}

func setOn(t *testing.T, dir, name, on string) Hook {
	t.Helper()
	h, err := Set(dir, Hook{Name: name, On: on, URL: "http://localhost/"})
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// Twenty events hang, and the next one arrives. They are no failures, and the next server delivers them.
func TestHangingEventsAreOvertaken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, to := t.TempDir(), &sluggish{slow: 20, takes: time.Hour, taken: map[int]int{}}
		h := setOn(t, dir, "a", "x.y")
		serve(t, dir, &count{most: 21}, to, 3*maxWait)
		if s := StateOf(dir, h); fmt.Sprint(to.taken) != "map[21:1]" || s.Running != 20 || Failing(dir) != nil {
			t.Errorf("%v %+v", to.taken, s)
		}
		to.slow = 0
		serve(t, dir, &count{most: 21}, to, time.Minute)
		if s := StateOf(dir, h); len(to.taken) != 21 || to.taken[21] != 1 || s.Running != 0 {
			t.Errorf("%v %+v", to.taken, s)
		}
	})
}

// A slow receiver gets each message once. Only events overlap, and only up to a limit.
func TestSlowMessagesComeOnce(t *testing.T) {
	const most = 2 * maxAttempts
	for on, want := range map[string]int{"x.y": maxAttempts, Block: 1, "* * * * *": 1} {
		synctest.Test(t, func(t *testing.T) {
			dir, to := t.TempDir(), &sluggish{slow: most, takes: 20 * time.Second, taken: map[int]int{}}
			setOn(t, dir, "a", on)
			time.Sleep(most / 2 * time.Minute)
			serve(t, dir, &count{most: most}, to, most/2*time.Minute+30*time.Second)
			taken := 0
			for _, n := range to.taken {
				taken += n
			}
			if taken != most || to.mostOpen != want {
				t.Errorf("%s: %d at once, %v", on, to.mostOpen, to.taken)
			}
		})
	}
}

func TestSkippingFailuresKeepsARunningEvent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, to := t.TempDir(), &sluggish{slow: 2, takes: time.Hour, taken: map[int]int{}}
		setOn(t, dir, "a", "x.y")
		serve(t, dir, &count{most: 1}, to, 2*postTimeout)
		serve(t, dir, &count{most: 2}, to, postTimeout/2)
		if _, err := RetryFailed(dir, "a", true); err != nil {
			t.Fatal(err)
		}
		to.slow = 0
		if serve(t, dir, &count{most: 2}, to, time.Minute); fmt.Sprint(to.taken) != "map[2:1]" {
			t.Error(to.taken)
		}
	})
}
