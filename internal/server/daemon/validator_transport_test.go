package daemon

import (
	"context"
	"log/slog"
	"net"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

// logged gets the messages of a log.
type logged chan string

func (l logged) Write(line []byte) (int, error) { l <- string(line); return len(line), nil }

// TestASilentProducer: another producer takes the connection of a server and says nothing. The server notes that, and goes on.
func TestASilentProducer(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	key, err := keys.New(nil)
	must(err)
	r, err := repo.Init(t.TempDir(), key, repo.Options{})
	must(err)
	defer r.Close()
	silent, err := net.Listen("tcp", "localhost:0") // nobody accepts
	must(err)
	defer silent.Close()
	descriptor, account, err := keys.Descriptor(keys.PublicLine(key, ""))
	must(err)
	must(r.Change(context.Background(), key, dd.SetPeer{Name: "bolt", Descriptor: descriptor, Addresses: []string{"https://" + silent.Addr().String() + "/shop"}}))

	ctx, end := context.WithCancel(context.Background())
	log := make(logged, 1)
	v := newValidatorTransport(ctx, r, key, slog.New(slog.NewTextHandler(log, nil)))
	v.timeout = 10 * time.Millisecond
	defer v.ended.Wait()
	defer end()
	v.send(account, []byte("a vote"))
	select {
	case <-log:
	case <-time.After(time.Minute):
		t.Error("the server does not note that a producer is silent")
	}
}
