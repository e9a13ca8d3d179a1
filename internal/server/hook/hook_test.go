package hook

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// receiver is the other side: a function that sees each attempt.
type receiver func(id string) (status int, err error)

func (r receiver) RoundTrip(q *http.Request) (*http.Response, error) {
	status, err := r(q.Header.Get("webhook-id"))
	if err != nil {
		return nil, err
	}
	if err := q.Context().Err(); err != nil { // it took too long
		return nil, err
	}
	return &http.Response{StatusCode: status, Status: fmt.Sprint(status), Body: io.NopCloser(strings.NewReader("")), Request: q}, nil
}

// count is a ledger that has the messages 1, 2, 3 up to most. It notes the calls of programs by their keys.
type count struct {
	most int

	mu   sync.Mutex
	made map[string]string
}

func (c *count) Follow(ctx context.Context, _ Hook, after string, send func(Message) error) error {
	n := 0
	_, _ = fmt.Sscan(after, &n)
	for n++; n <= c.most; n++ {
		if err := send(Message{ID: fmt.Sprint(n), At: fmt.Sprint(n), Text: []byte("{}")}); err != nil {
			return err
		}
	}
	<-ctx.Done()
	return ctx.Err()
}

func (c *count) Find(_ context.Context, _ Hook, _, id string) (Message, error) {
	return Message{ID: id, At: id, Text: []byte("{}")}, nil
}

func (c *count) Done(_ Hook, id string) (bool, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.made[id] != "", nil
}

func (c *count) Make(_ context.Context, _ Hook, m Message, calls []json.RawMessage) (string, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.made == nil {
		c.made = map[string]string{}
	}
	if c.made[m.ID] == "" {
		c.made[m.ID] = fmt.Sprintf("%s", calls)
	}
	return "", nil
}

var testKey = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

// play runs the hooks for some time, as one life of a server.
func play(t *testing.T, dir string, ledger Ledger, to receiver, life time.Duration) {
	t.Helper()
	serve(t, dir, ledger, to, life)
}

func set(t *testing.T, dir string) Hook {
	t.Helper()
	h, err := Set(dir, Hook{Name: "a", On: Block, URL: "https://example.org/a", Branch: "main"})
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestFailuresKeepTheOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, began := t.TempDir(), time.Now()
		h := set(t, dir)
		var attempts []string
		to := func(id string) (int, error) {
			attempts = append(attempts, id)
			switch n := len(attempts); {
			case n == 1: // its answer is lost
				return 0, io.ErrUnexpectedEOF
			case n == 2: // slow
				time.Sleep(postTimeout + time.Second)
			case n == 4: // somewhere else
				return 302, nil
			case time.Since(began) < 10*time.Hour && id == "3": // down for hours
				return 0, errors.New("connection refused")
			}
			return 204, nil
		}
		for range 5 { // the server restarts meanwhile
			play(t, dir, &count{most: 4}, to, 3*time.Hour)
		}
		if got := slices.Compact(slices.Clone(attempts)); !slices.Equal(got, []string{"1", "2", "3", "4"}) {
			t.Error(attempts)
		}
		if len(attempts) > 60 {
			t.Errorf("%d attempts: the pauses do not grow", len(attempts))
		}
		if s := StateOf(dir, h); s.Last != "4" || !s.Failing.IsZero() || s.Error != "" {
			t.Errorf("%+v", s)
		}
	})
}

func TestRestAfterADay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, up, attempts := t.TempDir(), false, 0
		h := set(t, dir)
		var taken []string
		to := func(id string) (int, error) {
			attempts++
			if !up {
				return 500, nil
			}
			taken = append(taken, id)
			return 200, nil
		}
		play(t, dir, &count{most: 2}, to, retryPeriod-2*time.Hour)
		if s := StateOf(dir, h); s.Resting || s.Error != "the receiver answered 500" {
			t.Errorf("before a day: %+v", s)
		}
		play(t, dir, &count{most: 2}, to, 4*time.Hour)
		if s := StateOf(dir, h); !s.Resting || s.Last != "" {
			t.Errorf("after a day: %+v", s)
		}
		before := attempts
		play(t, dir, &count{most: 2}, to, 48*time.Hour)
		if attempts != before+1 {
			t.Errorf("%d more attempts: a restart is worth one", attempts-before)
		}
		up = true
		if again := set(t, dir); again.ID != h.ID {
			t.Error("the receiver does not know the hook any more")
		}
		play(t, dir, &count{most: 2}, to, time.Minute)
		if !slices.Equal(taken, []string{"1", "2"}) {
			t.Error(taken)
		}
	})
}

// An event that nobody can take holds nothing up. It is tried again, also by the next server, for a day, and then when
// somebody asks for it.
func TestLaterEventsGoOn(t *testing.T) {
	tier.Slow(t)
	synctest.Test(t, func(t *testing.T) {
		dir, wrong, attempts := t.TempDir(), "2", 0
		h, err := Set(dir, Hook{Name: "a", On: "shop.sold", URL: "https://example.org/a", Branch: "main"})
		if err != nil {
			t.Fatal(err)
		}
		var taken []string
		to := func(id string) (int, error) {
			if id == wrong {
				attempts++
				return 400, nil
			}
			taken = append(taken, id)
			return 200, nil
		}
		for range 2 {
			play(t, dir, &count{most: 4}, to, 6*time.Hour)
		}
		if s := StateOf(dir, h); !slices.Equal(taken, []string{"1", "3", "4"}) || len(s.Failed) != 1 || s.Failed[0].Message != "2" || s.Failed[0].Error != "the receiver answered 400" || s.Error != "" {
			t.Errorf("%v %+v", taken, s)
		}
		if attempts < 10 || attempts > 40 {
			t.Errorf("%d attempts in 12 hours: the pauses do not grow", attempts)
		}
		play(t, dir, &count{most: 5}, to, 13*time.Hour)
		attempts = 0
		play(t, dir, &count{most: 5}, to, 48*time.Hour)
		if s := StateOf(dir, h); attempts != 1 || !s.Failed[0].Resting || s.Last != "5" {
			t.Errorf("%d attempts after a day: a restart is worth one: %+v", attempts, s)
		}
		wrong = ""
		if _, err := RetryFailed(dir, "a", false); err != nil {
			t.Fatal(err)
		}
		play(t, dir, &count{most: 5}, to, time.Second)
		if s := StateOf(dir, h); !slices.Equal(taken, []string{"1", "3", "4", "5", "2"}) || len(s.Failed) != 0 {
			t.Errorf("%v %+v", taken, s)
		}
		wrong = "6"
		play(t, dir, &count{most: 6}, to, time.Hour)
		if _, err := RetryFailed(dir, "a", true); err != nil {
			t.Fatal(err)
		}
		wrong = ""
		play(t, dir, &count{most: 6}, to, time.Hour)
		if s := StateOf(dir, h); len(taken) != 5 || len(s.Failed) != 0 {
			t.Errorf("6 was to be left out: %v %+v", taken, s)
		}
	})
}

// If everything fails, the receiver gets few requests in a second. When it is back, each event comes.
func TestNothingIsLostInAnOutage(t *testing.T) {
	tier.Slow(t)
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		var up atomic.Bool
		h, err := Set(dir, Hook{Name: "a", On: "shop.sold", URL: "https://example.org/a", Branch: "main"})
		if err != nil {
			t.Fatal(err)
		}
		taken, tried := map[string]int{}, map[time.Time]int{}
		to := func(id string) (int, error) {
			if !up.Load() {
				tried[time.Now()]++
				return 503, nil
			}
			taken[id]++
			return 200, nil
		}
		const most = 5 * maxRetries
		began := time.Now()
		play(t, dir, &count{most: most}, to, time.Minute)
		if s := StateOf(dir, h); s.Failures != most || tried[began] != most {
			t.Errorf("%d failed, after %d attempts", s.Failures, tried[began])
		}
		for at, n := range tried {
			if at != began && n > maxRetries {
				t.Errorf("%d retries after %s", n, at.Sub(began))
			}
		}
		time.AfterFunc(time.Minute, func() { up.Store(true) })
		play(t, dir, &count{most: most}, to, 4*time.Hour)
		if s := StateOf(dir, h); len(taken) != most || s.Last != fmt.Sprint(most) || len(s.Failed) != 0 {
			t.Errorf("%d events have come: %+v", len(taken), s)
		}
		for id, n := range taken {
			if n != 1 {
				t.Errorf("event %s came %d times", id, n)
			}
		}
	})
}

// Whoever can cause events that fail cannot hold up those of other people.
func TestManyFailuresHoldUpNothing(t *testing.T) {
	tier.Slow(t)
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		h, err := Set(dir, Hook{Name: "a", On: "shop.sold", URL: "https://example.org/a", Branch: "main"})
		if err != nil {
			t.Fatal(err)
		}
		const wrong = 3 * maxListed
		var taken []string
		flaky := true
		to := func(id string) (int, error) {
			switch {
			case id == fmt.Sprint(wrong+1) && flaky:
				flaky = false
				return 503, nil
			case id != fmt.Sprint(wrong+1) && id != fmt.Sprint(wrong+2):
				return 400, nil
			}
			taken = append(taken, id)
			return 200, nil
		}
		play(t, dir, &count{most: wrong + 2}, to, time.Minute)
		if s := StateOf(dir, h); !slices.Equal(taken, []string{"302", "301"}) || s.Failures != wrong || len(s.Failed) != maxListed {
			t.Errorf("%v came, %d failed, %d are listed", taken, s.Failures, len(s.Failed))
		}
		if h, err = RetryFailed(dir, "a", true); err != nil {
			t.Fatal(err)
		}
		play(t, dir, &count{most: wrong + 3}, to, time.Minute)
		if s := StateOf(dir, h); s.Failures != 1 || s.Failed[0].Message != "303" {
			t.Errorf("after the skip: %+v", s)
		}
	})
}

// Events that hang until their time is up do not keep new ones waiting for long.
func TestHangingEventsTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, began := t.TempDir(), time.Now()
		if _, err := Set(dir, Hook{Name: "a", On: "shop.sold", URL: "https://example.org/a", Branch: "main"}); err != nil {
			t.Fatal(err)
		}
		var last time.Duration
		to := func(id string) (int, error) {
			if len(id) == 1 { // 1 to 9
				time.Sleep(postTimeout)
				return 0, io.ErrUnexpectedEOF
			}
			last = time.Since(began)
			return 200, nil
		}
		play(t, dir, &count{most: 20}, to, time.Hour)
		if last == 0 || last > 3*maxWait {
			t.Errorf("the last event came after %s", last)
		}
	})
}

func TestHooksComeAndGo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, attempts := t.TempDir(), 0
		s := Runner{Dir: dir, Key: testKey, Ledger: &count{most: 1}, Log: slog.New(slog.DiscardHandler),
			Transport: receiver(func(string) (int, error) { attempts++; return 503, nil })}
		ctx, end := context.WithTimeout(t.Context(), 5*time.Minute)
		defer end()
		go s.Run(ctx)
		time.Sleep(time.Minute)
		set(t, dir)
		s.Reload()
		time.Sleep(time.Minute)
		if synctest.Wait(); attempts == 0 {
			t.Error("a new hook gets nothing")
		}
		if err := Remove(dir, "a"); err != nil {
			t.Error(err)
		}
		s.Reload()
		synctest.Wait()
		attempts = 0
		<-ctx.Done()
		if synctest.Wait(); attempts != 0 {
			t.Errorf("%d attempts for a hook that was removed", attempts)
		}
		if list, err := List(dir); err != nil || len(list) != 0 {
			t.Error(list, err)
		}
	})
}
