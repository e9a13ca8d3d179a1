package daemon

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/server/auth/sharedtoken"
	"github.com/aergo-git/aergo-git/repo"
)

// lockoutDelay lets the command that has changed the validators replace the keys of the tokens first.
const lockoutDelay = 3 * time.Second

// watchTokenKeys takes the keys of removed validators from the shared tokens, until ctx ends.
func (o ledgerService) watchTokenKeys(ctx context.Context, s *server) {
	tokens := Tokens(o.Repository, o.key)
	for {
		changed := o.Node(nil).Reconfigured()
		err := o.runLockouts(ctx, tokens)
		if ctx.Err() != nil {
			return
		}
		select {
		case <-changed: // an error may only mean that another validator was faster
			continue
		default:
		}
		s.health.Report("taking tokens from removed validators", err)
		var retry <-chan time.Time
		if err != nil {
			retry = time.After(time.Minute)
		}
		select {
		case <-changed:
		case <-retry:
		case <-ctx.Done():
			return
		}
	}
}

// runLockouts submits the lockouts that are due, unless somebody else is working through them.
func (o ledgerService) runLockouts(ctx context.Context, tokens *sharedtoken.Server) error {
	before, err := tokens.Lockouts()
	if err != nil || len(before) == 0 {
		return err
	}
	notify.Sleep(ctx, lockoutDelay)
	due, err := tokens.Lockouts()
	if err := cmp.Or(err, ctx.Err()); err != nil || len(due) < len(before) {
		return err
	}
	for _, lockout := range due {
		err = errors.Join(err, o.submitLockout(ctx, lockout))
	}
	return err
}

// submitLockout applies a lockout, or stores it as a request if another server makes the directory.
func (o ledgerService) submitLockout(ctx context.Context, lockout sharedtoken.Lockout) error {
	st, err := o.Ask(ctx, lockout.Signer, repo.Change{Change: lockout.Change}, lockout.Change.Account)
	if err != nil {
		return err
	}
	answers, err := o.Run(ctx, o.key, st.Request)
	err = cmp.Or(err, repo.Pushed{Answers: answers}.Err())
	if fault.Is(err, fault.NotDirectoryProducer) || fault.Is(err, fault.RestoredFolder) {
		_, err = o.Keep(st.Request)
	}
	return err
}
