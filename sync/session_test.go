package sync

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"
	"time"
)

// A server that a client greets passes the greeting on, with its own name in the header Host. It gets no session.
func TestGreetingPassedOn(t *testing.T) {
	key := ed25519.NewKeyFromSeed(make([]byte, 32))
	books := func(at *url.URL) bool { return at.Hostname() == "books.example" }
	for _, c := range []struct {
		Options
		host string
		good bool
	}{
		{Options{}, "localhost:7070", true},
		{Options{}, "[::1]:7070", true},
		{Options{}, "evil.example", false},
		{Options{Server: Pin{1}}, "any.example:7070", true}, // the client has checked the server's key
		{Options{Named: books}, "books.example:7070", true},
		{Options{Named: books}, "evil.example", false},
		{Options{Named: books}, "localhost:7070", false},
	} {
		body, err := greet(key, c.host, c.Server, time.Now(), rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		r, w := httptest.NewRequest(http.MethodPost, "/v1/session", bytes.NewReader(body)), httptest.NewRecorder()
		r.Host = c.host
		if Handler(c.Options).ServeHTTP(w, r); (w.Code == http.StatusOK) != c.good {
			t.Errorf("%s: status %d", c.host, w.Code)
		}
	}
	if _, err := ParseAddress("http://localhost:7070/shop#." + Pin{1}.String()); err == nil {
		t.Error("a client would sign a greeting for a key that it cannot check")
	}
}
