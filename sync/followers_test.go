package sync

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/objectstore"
)

// The connection of a frozen process stays open, so only its missing heartbeats show that it no longer follows.
func TestAFrozenFollowerIsNotListed(t *testing.T) {
	t.Parallel()
	now, ledger := time.Unix(1e9, 0), objectstore.Hash{1}
	h := Handler(Options{Now: func() time.Time { return now }})
	post := func(query string) *http.Request {
		return httptest.NewRequest(http.MethodPost, "/shop/v1/watch"+query, nil)
	}
	for _, query := range []string{"?id=frozen", "?id=awake", ""} { // no heartbeat of the last one reaches this server
		defer h.followers.begin(&asked{Request: post(query), h: h, from: query}, ledger)()
	}
	beat := func(id string) { h.ServeHTTP(httptest.NewRecorder(), post("?alive="+id)) }
	beat("frozen")
	for range 3 {
		beat("awake")
		now = now.Add(tick)
	}
	if list := h.Followers(ledger); len(list) != 2 || list[0].Address != "?id=awake" {
		t.Errorf("after three ticks: %+v", list)
	}
	beat("frozen")
	if list := h.Followers(ledger); len(list) != 3 {
		t.Errorf("after the process has continued: %+v", list)
	}
}
