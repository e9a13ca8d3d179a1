package daemon

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	gosync "sync"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

// A server refreshes its links by itself, while the user starts and ends following. The links must be those of the last command.
func TestLinksMatchTheLastCommand(t *testing.T) {
	owner, err := keys.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	r, err := repo.Init(t.TempDir(), owner, repo.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	origin := httptest.NewServer(http.NotFoundHandler())
	defer origin.Close()

	ctx, stop := context.WithCancel(t.Context())
	f := &Follower{repo: r, Key: owner, machine: keys.Account(owner), log: slog.New(slog.DiscardHandler), ctx: ctx, links: map[string]*followedRemote{}}
	var refreshers gosync.WaitGroup
	defer func() {
		stop()
		refreshers.Wait()
		f.ended.Wait()
	}()
	for range 4 {
		refreshers.Go(func() {
			for ctx.Err() == nil {
				f.Refresh()
			}
		})
	}

	for round := range 1000 {
		remote := tracking.Remote{Name: tracking.Origin, Address: origin.URL + "/shop", Followed: round%2 == 0}
		if err := tracking.WriteFile(r.Dir(), []tracking.Remote{remote}); err != nil {
			t.Fatal(err)
		}
		f.Refresh()
		for range 100 {
			if isLinked := len(f.followed()) > 0; isLinked != remote.Followed {
				t.Fatalf("round %d: followed is %v, but linked is %v", round, remote.Followed, isLinked)
			}
		}
	}
}
