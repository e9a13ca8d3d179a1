package sync

import (
	"bufio"
	"bytes"
	"encoding/hex"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// busy is a ledger that answers nobody before the end of the test.
type busy struct {
	open
	began, end chan struct{}
}

func (b busy) Readable([]byte) (Readable, error) {
	b.began <- struct{}{}
	<-b.end
	return Readable{}, denied
}

// TestAnswersAreShared: somebody with many keys, and others behind the same proxy, shut nobody out.
func TestAnswersAreShared(t *testing.T) {
	ledger := busy{began: make(chan struct{}), end: make(chan struct{})}
	defer close(ledger.end)
	h := Handler(Options{Find: func(string, []byte) (Repository, bool) { return ledger, true }})
	begins := func(address, behind string, key int) bool {
		r := httptest.NewRequest(http.MethodPost, "/shop/v1/fetch", http.NoBody)
		r.Header.Set(listsHeader, packedLists)
		if r.RemoteAddr = address; behind != "" {
			r.Header.Set("X-Forwarded-For", behind)
		}
		if key > 0 {
			token := fmt.Sprint("token ", key)
			h.sessions.tokens.set(token, session{fmt.Append(nil, key), time.Now()}, time.Now(), tokenLife)
			r.Header.Set("Authorization", "Bearer "+hex.EncodeToString([]byte(token)))
		}
		refused := make(chan struct{})
		go func() {
			h.ServeHTTP(httptest.NewRecorder(), r)
			close(refused)
		}()
		select {
		case <-ledger.began:
			return true
		case <-refused:
			return false
		}
	}
	n := 0
	for n < 1000 && begins("192.0.2.1:80", "", n+1) {
		n++
	}
	if n == 1000 {
		t.Errorf("one address got %d answers at a time", n)
	}
	if !begins("192.0.2.2:80", "", 0) {
		t.Error("the others got none")
	}
	for i := range maxStreams + 1 {
		if got := begins("127.0.0.1:80", "198.51.100.7, 192.0.2.3", 0); got != (i < maxStreams) {
			t.Errorf("answer %d to a client behind a proxy: %v", i, got)
		}
	}
	if !begins("127.0.0.1:80", "192.0.2.3, 192.0.2.4", 0) {
		t.Error("the others behind the proxy got none")
	}
	if begins("192.0.2.1:80", "192.0.2.5", 1001) {
		t.Error("a client chose his address")
	}
}

// TestMemoryIsShared: somebody begins large messages on many connections, and ends none. Others can still send some, and what
// has ended makes room.
func TestMemoryIsShared(t *testing.T) {
	tier.Slow(t)
	h := Handler(Options{})
	const large = 100 << 20
	begins := func(from string) *incoming {
		i := &incoming{Reader: bufio.NewReader(http.NoBody), h: h, from: from}
		r := NewReader(i)
		r.Limit(func(int) error { return nil })
		for size := 0; size <= large; size += MaxFrame {
			if err := r.from.(holder).hold(size); err != nil {
				i.close()
				return nil
			}
		}
		return i
	}
	var all []*incoming
	for i := begins("mallory"); i != nil; i = begins("mallory") {
		if all = append(all, i); len(all) > 100 {
			t.Fatal("there is no limit")
		}
	}
	if begins("carol") == nil {
		t.Error("carol cannot send anything")
	}
	var list bytes.Buffer
	if err := write(&list, kindList, make([]byte, large)); err != nil {
		t.Fatal(err)
	}
	if _, _, err := read(&incoming{Reader: bufio.NewReader(&list), h: h, from: "mallory"}); !fault.Is(err, "AG0804") {
		t.Error(err)
	}
	for _, i := range all {
		i.close()
	}
	if begins("mallory") == nil {
		t.Error("what has ended makes no room")
	}
}
