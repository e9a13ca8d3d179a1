package daemon

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/base/notify"
)

// retryEvery is how often a server repeats rare background work that has failed.
const retryEvery = time.Minute

const sqlTask = "serving the SQL port"

// healthy checks that the ledger is readable, and also writable unless another machine is its writer.
func (o ledgerService) healthy() error {
	if err := o.Ledger().Store().Writable(); err != nil && !fault.Is(err, fault.Fenced) {
		return err
	}
	_, err := o.Ledger().Resolve("")
	return err
}

// unwritable returns nothing, because readiness says all about a single ledger.
func (ledgerService) unwritable() []health.Problem { return nil }

// watchHealth keeps the problems of the repository, of its logins and of following on the server's board, until ctx ends.
func (o ledgerService) watchHealth(ctx context.Context, s *server) {
	signers := o.signers()
	failures := s.health.Mirror(func() error {
		err := errors.Join(o.Node(nil).Failed(), o.Node(nil).CannotSign(signers...), o.follower.failed())
		if o.sso != nil {
			err = errors.Join(err, o.sso.Failed())
		}
		return err
	})
	failures.Watch(ctx)
}

// retryFailed repeats the failed background work of the repository, until ctx ends.
func (o ledgerService) retryFailed(ctx context.Context) {
	o.Node(nil).RetryFailed() // the server may have opened the ledger again after a full disk
	for notify.Sleep(ctx, retryEvery) {
		o.Node(nil).RetryFailed()
	}
}

// failed joins the problems of following the remotes that the user has chosen. A single peer or validator does not count: one that is
// down must not make all others unhealthy.
func (f *Follower) failed() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	errs := []error{f.unfollowed}
	if err := f.cannotKeepUp(); err != nil {
		errs = append(errs, health.Failure("keeping up with the peers", err))
	}
	for _, l := range f.links {
		if err := l.State().Problem; err != nil && l.chosen {
			errs = append(errs, health.Failure("following "+l.Name, err))
		}
	}
	return errors.Join(errs...)
}

// problemsAt returns the problems of a host that concern the ledger at a place.
func (m hostService) problemsAt(s *server, place string) []health.Problem {
	return slices.DeleteFunc(health.Of(errors.Join(s.health.Err(), m.Health.Err())), func(p health.Problem) bool { return p.Ledger != "" && p.Ledger != place })
}
