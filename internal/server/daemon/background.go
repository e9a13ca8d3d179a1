package daemon

import (
	"context"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/gateway/preview"
)

// watchDisk ends the server with errStuck when the ledger has to be opened again.
func (o ledgerService) watchDisk(ctx context.Context, s *server) {
	for !o.Ledger().Store().Stuck() {
		if !notify.Sleep(ctx, time.Second) {
			return
		}
	}
	s.failed <- errStuck
}

// sweepEvery is how often a server looks for old previews.
const sweepEvery = time.Hour

// deleteOldPreviews deletes old previews until the server ends.
func (o ledgerService) deleteOldPreviews(ctx context.Context, s *server) {
	for {
		var err error
		if o.Ledger().Store().Writable() == nil { // otherwise the machine that writes deletes them
			err = preview.Sweep(o.Repository)
		}
		pause := sweepEvery
		if s.health.Report("deleting old previews", err); err != nil {
			pause = retryEvery
		}
		if !notify.Sleep(ctx, pause) {
			return
		}
	}
}

// signTags keeps the signed tags of heads fresh for other replicas, until ctx ends.
func (o ledgerService) signTags(ctx context.Context, s *server) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Minute):
		}
		s.health.Report("signing the tags for Git", s.git.Sign(ctx, gateway.Ledger{Repository: o.Repository, Producer: o.key}))
	}
}
