package cli

import (
	"context"
	"errors"
	"time"

	"github.com/aergo-git/aergo-git/objectstore"
)

// errStuck ends a server so that it opens its ledger again.
var errStuck = errors.New("a write has failed, or the full disk has room again")

// serveOne serves only the repository in dir. It reopens the repository if the store has replaced older blocks, or after errStuck.
func (a *app) serveOne(dir string, s *serving) error {
	for {
		switch err := a.serveOnce(dir, s); {
		case errors.Is(err, objectstore.ErrReplaced):
			s.log.Info("the store has replaced older blocks, or erased values: reading it again")
		case errors.Is(err, errStuck):
			s.log.Warn("opening the ledger again", "error", err)
		default:
			return err
		}
	}
}

// watchDisk ends the server with errStuck when the ledger has to be opened again.
func (o one) watchDisk(ctx context.Context, s *serving) {
	for !o.Ledger().Store().Stuck() {
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
			return
		}
	}
	s.failed <- errStuck
}
