package cli

import (
	"context"
	"errors"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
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
		case errors.Is(err, context.Canceled) && a.ctx.Err() != nil:
			return nil // an interrupt is the usual end of a server, also while it opens the ledger
		default:
			return err
		}
	}
}

func (a *app) serveOnce(dir string, s *serving) error {
	return s.start(func() (served, error) {
		// The repository opens the machine's key if there is one. The machine may be appointed, or take over, later.
		machine, err := repo.MachineKey(dir)
		if err != nil {
			return nil, err
		}
		r, err := a.open()
		if err != nil {
			return nil, err
		}
		key := s.key()
		door, err := s.door(r, key)
		follows := &following{repo: r, key: key, own: s.pin(), log: s.log}
		hooks := hooksOf(r, key, machine, follows.connected, s.log)
		hooks.Health = s.health
		return one{r, placeOf(dir), s.curl(placeOf(dir)), key, follows, door, hooks}, err
	})
}

// watchDisk ends the server with errStuck when the ledger has to be opened again.
func (o one) watchDisk(ctx context.Context, s *serving) {
	for !o.Ledger().Store().Stuck() {
		if !notify.Sleep(ctx, time.Second) {
			return
		}
	}
	s.failed <- errStuck
}
