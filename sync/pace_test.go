package sync

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// TestPace says how slow the other side may be: nobody holds a connection with single bytes.
func TestPace(t *testing.T) {
	for _, c := range []struct {
		what string
		size int
		wait time.Duration
		good bool
	}{
		{"2 KB in a second", 2048, time.Second, true},
		{"a frame in a minute", MaxFrame, time.Minute, true},
		{"a byte in a second", 1, time.Second, false},
		{"a small frame in five seconds", 100, 5 * time.Second, false},
	} {
		p, took := pace{left: frameWait, pause: frameWait}, time.Duration(0)
		for range 1000 {
			took += min(c.wait, p.left)
			if p.moved(c.wait, c.size); p.left < 0 {
				break
			}
		}
		if good := p.left >= 0; good != c.good || !good && took > 2*frameWait {
			t.Errorf("%s: %v, after %v", c.what, good, took)
		}
	}
}

// TestSlowServer fetches from servers that do not answer, or drip.
func TestSlowServer(t *testing.T) {
	for what, answer := range map[string]func(w http.ResponseWriter, next func() bool){
		"silent": func(_ http.ResponseWriter, next func() bool) {
			for next() {
			}
		},
		"dripping": func(w http.ResponseWriter, next func() bool) {
			_, _ = w.Write([]byte{byte(kindDirectory), 0, 0, 99, 0})
			for next() {
				_, _ = w.Write([]byte{0})
				_ = http.NewResponseController(w).Flush()
			}
		},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			_, _ = io.Copy(io.Discard, r.Body) // only then the server notices that the client leaves
			w.Header().Set(listsHeader, packedLists)
			answer(w, func() bool {
				select {
				case <-r.Context().Done():
					return false
				case <-time.After(5 * time.Millisecond):
					return true
				}
			})
		}))
		c := &Client{Address: Address{URL: server.URL + "/shop"}, waits: &pace{left: 20 * time.Millisecond, pause: 20 * time.Millisecond}}
		from, err := c.Fetch(context.Background(), Request{})
		if err == nil {
			_, err = from.Next()
			from.Close()
		}
		if !fault.Is(err, "AG0801") {
			t.Errorf("%s: %v", what, err)
		}
		c.Close()
		server.Close()
	}
}
