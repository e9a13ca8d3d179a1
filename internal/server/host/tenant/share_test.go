package tenant

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"fmt"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// TestSlowReadersOfOthers: as many ledgers as stay open are in use by slow readers. Another one still answers.
func TestSlowReadersOfOthers(t *testing.T) {
	h, url := hosted(t, Quota{})
	h.mu.Lock()
	for n := range MostOpen {
		place := fmt.Sprint("mallory/", n)
		h.open[place] = &openRepo{place: place, users: 1}
	}
	h.mu.Unlock()
	if err := reads(t, url+"acme/books", keyOf("bob")); err != nil {
		t.Error(err)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	for n := range MostOpen {
		delete(h.open, fmt.Sprint("mallory/", n))
	}
}

// TestQuotaIsShared: a reader asks as often as he can, and a writer pushes as much as he can. The owner still gets his
// part, and so do others.
func TestQuotaIsShared(t *testing.T) {
	tier.Slow(t)
	_, url := hosted(t, Quota{Requests: 8})
	for n := 0; ; n++ {
		if err := reads(t, url+"acme/books", keyOf("bob")); fault.Is(err, "AG0804") && n > 0 {
			break
		} else if err != nil || n == 8 {
			t.Fatalf("after %d requests: %v", n, err)
		}
	}
	if err := reads(t, url+"acme/books", keyOf("acme")); err != nil {
		t.Error("a reader has shut the owner out:", err)
	}
}

// TestCutPushCounts: pushes to new places that are cut off leave something on the disk, and it counts.
func TestCutPushCounts(t *testing.T) {
	h, _ := hosted(t, Quota{Ledgers: 3})
	r, err := repo.Init(t.TempDir(), keyOf("acme"), repo.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	pub := []byte(keyOf("acme").Public().(ed25519.PublicKey))
	what, err := r.Node(keyOf("acme")).Readable(pub)
	if err != nil {
		t.Fatal(err)
	}
	var all bytes.Buffer
	if err := sync.Send(context.Background(), &all, what, sync.Request{}); err != nil {
		t.Fatal(err)
	}
	push := func(place string, size int) error {
		l := &lease{h: h, place: place}
		defer l.end()
		take, err := l.Take(pub)
		if err == nil {
			_, err = take(context.Background(), sync.NewReader(bytes.NewReader(all.Bytes()[:size])))
		}
		return err
	}
	for n, want := range []string{"AG0801", "AG0801", "AG0804"} {
		if err := push(fmt.Sprint("acme/cut", n), all.Len()-100); !fault.Is(err, want) {
			t.Errorf("push %d: %v, want %s", n, err, want)
		}
	}
	if err := push("acme/cut0", all.Len()); err != nil {
		t.Error("the push does not go on:", err)
	}
}

// TestDiskIsShared: a writer pushes as much as he can. Another one and the owner still have room.
func TestDiskIsShared(t *testing.T) {
	h, _ := hosted(t, Quota{Bytes: 1 << 30})
	for _, who := range []string{"bob", "carol", "acme"} {
		n := 0
		for ; h.reserveBytes("acme/books", keys.Account(keyOf(who)), 1<<20) == nil; n++ {
		}
		if n < 100 {
			t.Errorf("%s got %d MB", who, n)
		}
	}
}
