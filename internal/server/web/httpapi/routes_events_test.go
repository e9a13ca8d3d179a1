package httpapi

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/sync"
)

// watcher is a client who does something when he gets a part of his answer.
type watcher struct {
	*httptest.ResponseRecorder
	got func(text string)
}

func (w watcher) Write(p []byte) (int, error) {
	w.got(string(p))
	return w.ResponseRecorder.Write(p)
}

// TestStreamEndsWithItsSecret: a token gets a new secret while a thief listens with the old one.
func TestStreamEndsWithItsSecret(t *testing.T) {
	m := open(t)
	var replaced atomic.Bool
	o := m.options()
	client := o.Authenticate
	o.Authenticate = func(r *http.Request) (gateway.Client, error) {
		if replaced.Load() {
			return gateway.Client{}, sync.Denied()
		}
		return client(r)
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	r := httptest.NewRequestWithContext(ctx, "GET", "/api/v1/shop/events?since=0", nil)
	r.SetBasicAuth("alice", "secret")
	blocks := 0
	Handler(gateway.New(o)).ServeHTTP(watcher{httptest.NewRecorder(), func(text string) {
		if !strings.Contains(text, "event: block") {
			return
		}
		if blocks++; replaced.Swap(true) {
			cancel()
		}
	}}, r)
	if blocks != 1 {
		t.Errorf("the stream sent %d blocks, and the secret was replaced after the first", blocks)
	}
}
