package gateway_test

import (
	"bufio"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// TestAccessRules runs each rule of access against each protocol. All clients are connected before the rule takes effect.
func TestAccessRules(t *testing.T) {
	for _, rule := range []struct {
		name          string
		apply         func(s *server) user // returns the user who then knocks
		reads, writes bool
	}{
		{"a writer reads and writes", func(s *server) user { return s.till }, true, true},
		{"wrong credentials", func(s *server) user {
			impostor := s.till
			impostor.secret, impostor.Key = "WRONG", ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
			return s.withKeyFile(impostor)
		}, false, false},
		{"a revoked token", func(s *server) user {
			s.ok("shop", "token", "revoke", "till", "--yes")
			return s.till
		}, false, false},
		{"a revoked role", func(s *server) user {
			s.ok("shop", "revoke", "editor", "--from", "till", "--contract", "aergofs")
			s.ok("shop", "revoke", "writer", "--from", "till", "--branch", "main")
			return s.till
		}, false, false},
		{"a reader", func(s *server) user { return s.newToken("shop", "dashboard") }, true, false},
		{"a ban", func(s *server) user {
			s.ok("shop", "ban", "till")
			return s.till
		}, false, false},
		{"a ban that has ended", func(s *server) user {
			s.ok("shop", "ban", "till")
			s.ok("shop", "ban", "till", "--end")
			return s.till
		}, true, true},
	} {
		t.Run(rule.name, func(t *testing.T) {
			s := newWorld(t).serve("shop")
			writers := map[string]func(context.Context, user, string) error{}
			for _, p := range protocols {
				if p.writer != nil {
					writers[p.name] = p.writer(s, s.till)
				}
			}
			u := rule.apply(s)
			for _, p := range protocols {
				if p.read != nil {
					if err := p.read(t.Context(), s, u, "main"); (err == nil) != rule.reads {
						t.Errorf("%s: reading main: %v", p.name, err)
					}
					if p.read(t.Context(), s, u, "secret") == nil {
						t.Errorf("%s: a branch is read without a right to it", p.name)
					}
				}
				if write := writers[p.name]; write != nil {
					before := s.blocks()
					err := write(t.Context(), u, "tea")
					if wrote := s.blocks() > before; (err == nil) != rule.writes || wrote != rule.writes {
						t.Errorf("%s: a block was made: %v, and the client was told: %v", p.name, wrote, err)
					}
				}
			}
		})
	}
}

// TestRightToABranch is the control for the hidden branch above: with a role there, each protocol reads it.
func TestRightToABranch(t *testing.T) {
	tier.Slow(t)
	s := newWorld(t).serve("shop")
	s.ok("shop", "grant", "reader", "--to", "till", "--branch", "secret")
	for _, p := range protocols {
		if p.read != nil {
			if err := p.read(t.Context(), s, s.till, "secret"); err != nil {
				t.Errorf("%s: %v", p.name, err)
			}
		}
	}
}

// TestBanCoversAllKeys bans a person who then uses the key of a second device.
func TestBanCoversAllKeys(t *testing.T) {
	tier.Slow(t)
	s := newWorld(t).serve("shop")
	s.ok("shop", "key", "new", "laptop")
	s.ok("shop", "key", "new", "phone")
	s.ok("shop", "identity", "add", "bob", "laptop")
	s.ok("shop", "grant", "reader", "--to", "bob")
	s.ok("shop", "identity", "add-key", "bob", "phone")
	s.ok("", "clone", s.clone, "before", "--key", "phone")
	s.ok("shop", "ban", "bob")
	if status, out := s.run(t.Context(), "", "clone", s.clone, "after", "--key", "phone"); status == 0 {
		t.Errorf("the second key of a banned account clones: %s", out)
	}
}

// TestSlotsAreShared fills the slots of an address with stalled uploads. Then the reads of every protocol wait.
func TestSlotsAreShared(t *testing.T) {
	tier.Slow(t)
	s := newWorld(t).serve("shop")
	var uploads []net.Conn
	for i := range gateway.Slots() {
		conn, err := net.Dial("tcp", strings.TrimPrefix(s.url, "http://"))
		s.check(err)
		defer conn.Close()
		auth := http.Request{Header: http.Header{}}
		auth.SetBasicAuth(s.till.Name, s.till.secret)
		_, err = fmt.Fprintf(conn, "PUT /-/files/shop/%d HTTP/1.1\r\nHost: localhost\r\nAuthorization: %s\r\nContent-Length: 1\r\nExpect: 100-continue\r\n\r\n", i, auth.Header.Get("Authorization"))
		s.check(err)
		if line, err := bufio.NewReader(conn).ReadString('\n'); !strings.Contains(line, "100 Continue") {
			t.Fatalf("upload %d has not begun: %q %v", i, line, err)
		}
		uploads = append(uploads, conn)
	}
	type result struct {
		protocol string
		err      error
	}
	results, waiting := make(chan result, len(protocols)), 0
	for _, p := range protocols {
		if p.read != nil {
			waiting++
			go func() { results <- result{p.name, p.read(t.Context(), s, s.till, "main")} }()
		}
	}
	select {
	case r := <-results:
		t.Fatalf("%s does not wait for a slot: %v", r.protocol, r.err)
	case <-time.After(time.Second):
	}
	s.check(uploads[0].Close())
	for range waiting {
		if r := <-results; r.err != nil {
			t.Errorf("%s, with one free slot: %v", r.protocol, r.err)
		}
	}
}

// follower is a server that follows the producer through a proxy.
type follower struct {
	*server
	producer *server
	link     *proxy
}

func newFollower(t *testing.T) follower {
	w := newWorld(t)
	f := follower{producer: w.serve("shop", "--appoint", "--yes")}
	address := strings.TrimPrefix(f.producer.url, "http://")
	f.link = w.proxy(address)
	w.ok("", "clone", strings.Replace(f.producer.clone, address, f.link.Addr().String(), 1), "replica")
	w.check(token.Put(token.Folder(w.path("replica/.aergo")), w.till.Token))
	f.server = w.serve("replica")
	w.ok("replica", "follow")
	w.until("  connected", "replica", "sync")
	return f
}

// writers returns the clients that write at the follower itself.
func (f follower) writers() map[string]func(context.Context, user, string) error {
	command := func(args func(sku string) []string) func(context.Context, user, string) error {
		return func(ctx context.Context, u user, sku string) error {
			out, err := f.command(ctx, "replica", u, args(sku)...)
			if err == nil && strings.Contains(out, "in this replica") {
				return errPending
			}
			return err
		}
	}
	return map[string]func(context.Context, user, string) error{
		"aergo call":       command(func(sku string) []string { return []string{"call", "shop.sell", "sku=" + sku} }),
		"aergo sql":        command(func(sku string) []string { return []string{"sql", "CALL shop.sell('" + sku + "')"} }),
		"aergo put":        command(func(sku string) []string { return []string{"put", f.file("paper"), "/" + sku} }),
		"aergo call --csv": command(func(sku string) []string { return []string{"call", "shop.sell", "--csv", f.file("sku\n" + sku + "\n")} }),
		"HTTP":             writeByHTTP(f.server, f.till),
		"HTTP, signed":     writeSigned(f.server, f.till),
		"SQL":              writeBySQL(f.server, f.till),
		"WebDAV":           writeByWebDAV(f.server, f.till),
	}
}

// stock gives the producer the last item of a new kind, and waits until the follower has it.
func (f follower) stock(sku string) {
	f.ok("shop", "call", "shop.add", "sku="+sku, "n=1")
	f.until(sku, "replica", "query", "SELECT sku FROM shop.item")
}

// TestFollowerReportsTheProducersAnswer writes at a connected follower, once with success and once after the producer has sold
// the last item, or stored the file, without the follower knowing it yet.
func TestFollowerReportsTheProducersAnswer(t *testing.T) {
	tier.Slow(t)
	f, n := newFollower(t), 0
	for name, write := range f.writers() {
		n++
		won, lost := fmt.Sprint("won", n), fmt.Sprint("lost", n)
		f.stock(won)
		f.stock(lost)
		before := f.producer.blocks()
		if err := write(t.Context(), f.till, won); err != nil || f.producer.blocks() != before+1 {
			t.Errorf("%s: the client was told %v, and the producer has made %d blocks", name, err, f.producer.blocks()-before)
		}

		f.link.paused.Lock()
		f.ok("shop", "call", "shop.sell", "sku="+lost)
		f.ok("shop", "put", f.path("shop.sql"), "/"+lost)
		told := make(chan error)
		go func() { told <- write(t.Context(), f.till, lost) }()
		f.until(lost, "replica", "request")
		f.link.paused.Unlock()
		if err := <-told; err == nil || errors.Is(err, errPending) || strings.Contains(err.Error(), "AG0808") {
			t.Errorf("%s: the producer has refused the write, and the client was told: %v", name, err)
		}
	}
}

// TestFollowerWithoutItsProducer writes at a follower that is not connected. A protocol that can say "pending" stores the write.
// The others fail and store nothing, and succeed when they follow the advice.
func TestFollowerWithoutItsProducer(t *testing.T) {
	tier.Slow(t)
	f := newFollower(t)
	writers := f.writers()
	f.ok("replica", "follow", "--end")
	for name, write := range writers {
		before := f.ok("replica", "request")
		err := write(t.Context(), f.till, "tea")
		stored := f.ok("replica", "request") != before
		if name == "SQL" || name == "WebDAV" {
			if err == nil || !strings.Contains(err.Error(), "nothing was written") || stored {
				t.Errorf("%s: stored: %v, and the client was told: %v", name, stored, err)
			}
		} else if !errors.Is(err, errPending) || !stored {
			t.Errorf("%s: stored: %v, and the client was told: %v", name, stored, err)
		}
	}
	f.ok("replica", "follow")
	f.until("  connected", "replica", "sync")
	for _, name := range []string{"SQL", "WebDAV"} {
		if err := writers[name](t.Context(), f.till, "tea"); err != nil {
			t.Errorf("%s, connected again: %v", name, err)
		}
	}
}

// TestSilentProducer lets the timeout pass on a connection that carries nothing. No protocol reports success.
func TestSilentProducer(t *testing.T) {
	tier.Slow(t)
	f := newFollower(t)
	writers := f.writers()
	f.link.paused.Lock()
	defer f.link.paused.Unlock()
	done := make(chan struct{})
	for name, write := range writers {
		go func() {
			defer func() { done <- struct{}{} }()
			err := write(t.Context(), f.till, map[bool]string{true: "note", false: "tea"}[name == "WebDAV"])
			if unknown := err != nil && strings.Contains(err.Error(), "outcome is unknown"); !errors.Is(err, errPending) && !unknown {
				t.Errorf("%s: the client was told: %v", name, err)
			}
		}()
	}
	for range writers {
		<-done
	}
}
