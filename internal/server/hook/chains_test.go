package hook

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aergo-git/aergo-git/internal/server/hook/hookchain"
)

// echo is a ledger that receives its own webhooks, and emits some events for each.
type echo struct {
	count
	fanOut int
	events []hookchain.Chain
}

func (e *echo) RoundTrip(q *http.Request) (*http.Response, error) {
	time.Sleep(time.Second)
	e.mu.Lock()
	defer e.mu.Unlock()
	for range e.fanOut {
		e.events = append(e.events, hookchain.Parse(q.Header.Get(hookchain.Header)))
	}
	return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
}

func (e *echo) Find(_ context.Context, _ Hook, _, id string) (Message, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	n, err := strconv.Atoi(id)
	if err != nil || n > len(e.events) {
		return Message{}, err
	}
	return Message{ID: id, At: id, Text: []byte("{}"), Chain: e.events[n-1]}, nil
}

func (e *echo) Follow(ctx context.Context, h Hook, after string, send func(Message) error) error {
	for n, _ := strconv.Atoi(after); ctx.Err() == nil; {
		if m, _ := e.Find(ctx, h, "", fmt.Sprint(n+1)); m.Text == nil {
			sleep(ctx, time.Second)
		} else if err := send(m); err != nil {
			return err
		} else {
			n++
		}
	}
	return ctx.Err()
}

// A circle stops although the server keeps restarting. It goes on only when the user says so, and then stops again.
func TestACircleStops(t *testing.T) {
	for _, on := range []string{"x.y", Block} {
		synctest.Test(t, func(t *testing.T) {
			dir, ledger := t.TempDir(), &echo{fanOut: 1, events: make([]hookchain.Chain, 1)}
			setOn(t, dir, "a", on)
			for round := 1; round <= 2; round++ {
				for range 10 {
					serve(t, dir, ledger, ledger, 2500*time.Millisecond)
				}
				if err := Failing(dir); len(ledger.events) != 1+round*maxDepth || !strings.Contains(fmt.Sprint(err), "circle: a > a") {
					t.Errorf("%s: %d events: %v", on, len(ledger.events), err)
				}
				if _, err := RetryFailed(dir, "a", false); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

// The hooks of two machines multiply each event by four. At the depth limit there would be billions.
func TestACircleWithFanOutStops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ledger := &echo{fanOut: 2, events: make([]hookchain.Chain, 1)}
		var machines sync.WaitGroup
		for _, name := range []string{"a", "b"} {
			dir := t.TempDir()
			setOn(t, dir, name, "x.y")
			machines.Go(func() {
				for range 2 {
					serve(t, dir, ledger, ledger, 10*time.Minute)
				}
				if err := Failing(dir); !strings.Contains(fmt.Sprint(err), "circle") {
					t.Error(err)
				}
			})
		}
		if machines.Wait(); len(ledger.events)/ledger.fanOut > 3*maxCircleCalls {
			t.Errorf("%d events", len(ledger.events))
		}
	})
}

func TestChainsWithoutACircle(t *testing.T) {
	caller, listener, webhook := Hook{Name: "z", Signs: true}, Hook{Name: "z"}, Hook{Name: "z", URL: "http://localhost/"}
	for _, c := range []struct {
		hook        Hook
		depth, made int
		stops       bool
	}{
		{caller, maxDepth - 1, maxChainCalls - 1, false},
		{caller, maxDepth, 0, true},
		{caller, 1, maxChainCalls, true},
		{listener, maxDepth + 1, 0, false},
		{webhook, maxDepth, 0, false},
		{webhook, maxDepth + 1, 0, true},
	} {
		var calls chainCalls
		calls.add("1", c.made)
		for other := range maxChains {
			calls.add(fmt.Sprint("2.", other), 1)
		}
		if err := calls.check(c.hook, hookchain.Chain{Root: "1", Hooks: make([]string, c.depth)}); (err != nil) != c.stops {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
