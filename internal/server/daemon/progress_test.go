package daemon

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// scriptedPeer refuses the watch, or else announces one head and stays connected.
type scriptedPeer struct {
	refusal, failure error // of the watch, and of each exchange
	head             sync.NewHead
}

func (p scriptedPeer) Watch(ctx context.Context, tell func(sync.News)) error {
	if p.refusal != nil {
		return p.refusal
	}
	tell(sync.News{Heads: []sync.NewHead{p.head}})
	<-ctx.Done()
	return ctx.Err()
}

func (scriptedPeer) Moved() <-chan struct{} { return nil }

func (p scriptedPeer) Settle(context.Context, *sync.News, bool) error { return p.failure }

// TestWhoCannotKeepUp looks at a server whose main is at block 5, after half a minute with some neighbours.
func TestWhoCannotKeepUp(t *testing.T) {
	main := ledger.Branch{ID: objectstore.Hash{1}, Number: 5}
	at := func(number uint64) sync.NewHead {
		return sync.NewHead{Branch: main.ID, Block: objectstore.Hash{2}, Number: number}
	}
	busy := fault.New(fault.TooManyRequests, "", "too many requests")
	for name, c := range map[string]struct {
		peers     []scriptedPeer
		isHealthy bool
		lagging   int
	}{
		"all are current":             {[]scriptedPeer{{head: at(5)}, {head: at(5)}}, true, 0},
		"one stays behind":            {[]scriptedPeer{{head: at(5)}, {head: at(3)}}, true, 1},
		"one refuses":                 {[]scriptedPeer{{head: at(5)}, {refusal: busy}}, true, 1},
		"all refuse":                  {[]scriptedPeer{{refusal: busy}, {refusal: busy}}, false, 2},
		"its newer blocks never come": {[]scriptedPeer{{head: at(9), failure: busy}}, false, 0},
		"nobody else has the ledger":  {[]scriptedPeer{{refusal: sync.Denied()}}, true, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := &Follower{links: map[string]*followedRemote{}, keptUp: time.Now()}
				for i, peer := range c.peers {
					l := &followedRemote{wantedRemote: wantedRemote{member: true}, Link: &sync.Link{Pair: peer}, progress: progress{inStep: time.Now()}}
					f.links[string(rune('a'+i))] = l
					go l.Run(t.Context())
				}
				for range 30 {
					time.Sleep(progressEvery)
					f.noteProgress(main)
				}

				err := f.failed()
				if c.isHealthy != (err == nil) || err != nil && !strings.Contains(err.Error(), "too many requests") {
					t.Errorf("the health check says: %v", err)
				}
				if lagging := f.Lagging(); len(lagging) != c.lagging {
					t.Errorf("these are reported as lagging: %v", lagging)
				}
			})
		})
	}
}
