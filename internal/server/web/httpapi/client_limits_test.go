package httpapi

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// slowly is a client who takes nothing of his answer before the end of the test.
type slowly struct {
	http.ResponseWriter
	began, end chan struct{}
}

func (s slowly) Write(p []byte) (int, error) {
	select {
	case s.began <- struct{}{}:
		<-s.end
	case <-s.end:
	}
	return len(p), nil
}

// TestTurns: somebody has all turns of his address. Then each operation waits for one there, and a stream sends no
// block, but what is signed goes on. Other addresses do not wait.
func TestTurns(t *testing.T) {
	tier.Slow(t)
	m := open(t)
	began, end, ended := make(chan struct{}), make(chan struct{}), make(chan struct{})
	request := func(ctx context.Context, from, method, path string) *http.Request {
		r := httptest.NewRequestWithContext(ctx, method, "/api/v1/shop"+path, strings.NewReader("{}"))
		r.RemoteAddr = from + ":80"
		r.SetBasicAuth("alice", "secret")
		return r
	}
	for range gateway.Slots() {
		go func() {
			m.ServeHTTP(slowly{httptest.NewRecorder(), began, end}, request(ctx, "192.0.2.1", "GET", "/status"))
			ended <- struct{}{}
		}()
		<-began
	}
	ask := func(patience time.Duration, from, method, path string) *httptest.ResponseRecorder {
		ctx, cancel := context.WithTimeout(ctx, patience)
		defer cancel()
		w, block := httptest.NewRecorder(), make(chan struct{})
		go func() {
			select {
			case <-block:
				cancel()
			case <-ctx.Done():
			}
		}()
		m.ServeHTTP(&untilBlock{w, 1, block}, request(ctx, from, method, path))
		return w
	}
	const short, long = 20 * time.Millisecond, time.Minute
	api := humago.New(http.NewServeMux(), config())
	routes(api)
	for _, op := range operationsOf(api.OpenAPI()) {
		patience, waits := short, true
		switch op.OperationID {
		case "submit", "submit-prepared", "call", "receive", "preview", "preview-deploy", "preview-end",
			"create-branch", "open-merge-request", "comment-merge-request", "close-merge-request", "token-key", "token-sign":
			patience, waits = long, false
		case "events":
			continue
		}
		if w := ask(patience, "192.0.2.1", op.Method, op.Path); waits != (w.Code == http.StatusServiceUnavailable) {
			t.Errorf("%s: %d %s", op.OperationID, w.Code, w.Body)
		}
	}
	if w := ask(short, "192.0.2.1", "GET", "/events?since=0"); strings.Contains(w.Body.String(), "event: block") {
		t.Errorf("a stream does not wait: %d %s", w.Code, w.Body)
	}
	if w := ask(long, "192.0.2.2", "GET", "/events?since=0"); !strings.Contains(w.Body.String(), "event: block") {
		t.Errorf("a stream of another address: %d %s", w.Code, w.Body)
	}
	close(end)
	for range gateway.Slots() {
		<-ended
	}
}

// endless is what a client sends: more than anybody may. If it pauses, it ends when the test says so.
type endless struct {
	sent  int // bytes
	pause int // after so many bytes; 0: never
	began chan struct{}
	end   chan struct{}
}

func (e *endless) Read(p []byte) (int, error) {
	if e.pause > 0 && e.sent >= e.pause {
		e.began <- struct{}{}
		<-e.end
		return 0, io.EOF
	}
	if e.sent > 2*maxMemberText {
		return 0, io.EOF
	}
	for i := range p {
		p[i] = '#'
	}
	e.sent += len(p)
	return len(p), nil
}

func (m *market) send(who, from, path string, length int64, body io.Reader) *httptest.ResponseRecorder {
	r := httptest.NewRequest("POST", path, body)
	r.RemoteAddr, r.ContentLength = from+":80", length
	if who != "" {
		r.SetBasicAuth(who, "secret")
	}
	w := httptest.NewRecorder()
	m.ServeHTTP(w, r)
	return w
}

// TestLargeBodies: the server reads little of what strangers send, and nothing if they say that it is much, or if they
// need a token. They do not learn whether there is a ledger.
func TestLargeBodies(t *testing.T) {
	tier.Slow(t)
	m := open(t)
	none := m.send("", "192.0.2.1", "/api/v1/nope/transactions", -1, &endless{})
	for _, c := range []struct {
		who, path    string
		length       int64
		most, status int
	}{
		{"", "/transactions", -1, maxText + 1, none.Code},
		{"", "/transactions", maxText + 1, 0, none.Code},
		{"", "/prepared", -1, maxJSON + 1, none.Code},
		{"", "/calls", -1, 0, none.Code},
		{"", "/query", -1, 0, none.Code},
		{"zoe", "/transactions", -1, maxText + 1, http.StatusNotFound}, // she has a key, and no role
		{"alice", "/transactions", -1, maxMemberText + 1, http.StatusRequestEntityTooLarge},
		{"alice", "/calls", -1, maxJSON + 1, http.StatusRequestEntityTooLarge},
	} {
		body := &endless{}
		w := m.send(c.who, "192.0.2.1", "/api/v1/shop"+c.path, c.length, body)
		if body.sent > c.most || w.Code != c.status {
			t.Errorf("%q sends %d bytes to %s, and gets %d %s", c.who, body.sent, c.path, w.Code, w.Body)
		}
		if c.who == "" && (w.Body.String() != none.Body.String() || !maps.EqualFunc(w.Header(), none.Header(), func(x, y []string) bool { return strings.Join(x, "") == strings.Join(y, "") })) {
			t.Errorf("%s: %v %s\nwithout a ledger: %v %s", c.path, w.Header(), w.Body, none.Header(), none.Body)
		}
	}
	long := `{"sql": "SELECT length(?1) AS n", "params": ["` + strings.Repeat(`\"`, maxJSON) + `"]}`
	if w := m.send("alice", "192.0.2.1", "/api/v1/shop/query", -1, strings.NewReader(long)); !strings.Contains(w.Body.String(), fmt.Sprint(maxJSON)) {
		t.Errorf("a member sends a long string, and gets %d %.200s", w.Code, w.Body)
	}
	m.change(dd.SetVisibility{Public: true})
	body := &endless{}
	if w := m.send("", "192.0.2.1", "/api/v1/shop/calls", -1, body); body.sent > 0 || w.Code != http.StatusUnauthorized {
		t.Errorf("who has no token sends %d bytes, and gets %d %s", body.sent, w.Code, w.Body)
	}
	if w := m.send("alice", "192.0.2.1", "/api/v1/shop/transactions", -1, io.LimitReader(&endless{}, 2*maxText)); w.Code != http.StatusOK {
		t.Errorf("a member sends %d bytes, and gets %d %s", 2*maxText, w.Code, w.Body)
	}
}

// TestMemory: somebody begins many requests, and ends none. Others can still send some, and what has ended makes room.
func TestMemory(t *testing.T) {
	tier.Slow(t)
	m := open(t)
	m.change(dd.SetVisibility{Public: true})
	const size = maxText * 3 / 4
	began, end := make(chan struct{}), make(chan struct{})
	refused := make(chan *httptest.ResponseRecorder)
	begins := func(from string) *httptest.ResponseRecorder {
		go func() {
			refused <- m.send("", from, "/api/v1/shop/transactions", -1, &endless{pause: size, began: began, end: end})
		}()
		select {
		case <-began:
			return nil
		case w := <-refused:
			return w
		}
	}
	n := 0
	w := begins("192.0.2.1")
	for ; w == nil && n*size*textMemoryFactor <= maxBodyMemory; w = begins("192.0.2.1") {
		n++
	}
	if w == nil || w.Code != http.StatusTooManyRequests || w.Header().Get("Retry-After") == "" {
		t.Fatalf("after %d requests: %+v", n, w)
	}
	if w := begins("192.0.2.2"); w != nil {
		t.Errorf("somebody else gets %d %s", w.Code, w.Body)
	}
	close(end)
	for range n + 1 {
		if w := <-refused; w.Code != http.StatusOK {
			t.Errorf("in the end: %d %s", w.Code, w.Body)
		}
	}
	end = make(chan struct{})
	if w := begins("192.0.2.1"); w != nil {
		t.Errorf("what has ended makes no room: %d %s", w.Code, w.Body)
	}
	close(end)
	<-refused
}

// TestStreams: somebody opens all the streams that he can. Another address still gets one.
func TestStreams(t *testing.T) {
	m := open(t)
	began, end, ended := make(chan struct{}), make(chan struct{}), make(chan int)
	ctx, cancel := context.WithCancel(ctx)
	begins := func(from string) bool {
		r := httptest.NewRequestWithContext(ctx, "GET", "/api/v1/shop/events", nil)
		r.RemoteAddr = from + ":80"
		r.SetBasicAuth("alice", "secret")
		w := httptest.NewRecorder()
		go func() {
			m.ServeHTTP(slowly{w, began, end}, r)
			ended <- w.Code
		}()
		<-began
		return w.Code == http.StatusOK
	}
	n := 1
	for ; n <= maxStreams && begins("192.0.2.1"); n++ {
	}
	if n > maxStreams {
		t.Fatal("one address has all streams")
	}
	if !begins("192.0.2.2") {
		t.Error("another address has none")
	}
	cancel()
	close(end)
	refused := 0
	for range n + 1 {
		if <-ended == http.StatusTooManyRequests {
			refused++
		}
	}
	if refused != 1 {
		t.Errorf("%d streams were refused", refused)
	}
}

// TestALargeBodyGetsItsError sends all before it reads, as Python's urllib does.
func TestALargeBodyGetsItsError(t *testing.T) {
	tier.Slow(t)
	server := httptest.NewServer(open(t))
	defer server.Close()
	conn, err := net.Dial("tcp", server.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	r := httptest.NewRequest("POST", server.URL+"/api/v1/shop/query", strings.NewReader(strings.Repeat(" ", maxMemberText+1)))
	r.SetBasicAuth("alice", "secret")
	if err := r.Write(conn); err != nil {
		t.Fatal(err)
	}
	if status, err := bufio.NewReader(conn).ReadString('\n'); !strings.Contains(status, " 413 ") {
		t.Errorf("%q, %v", status, err)
	}
}
