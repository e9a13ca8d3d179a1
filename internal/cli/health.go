package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/server/hook"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/internal/server/sso"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// retryEvery is how often a server repeats rare background work that has failed.
const retryEvery = time.Minute

const sqlTask = "answering at the SQL port"

// healthOf returns the health check of a server: the ledger or host is usable, and no background work fails.
func (s *serving) healthOf(what served) func() error {
	return func() error { return errors.Join(what.healthy(), s.health.Err()) }
}

// healthy checks that the ledger is readable, and also writable unless another machine is its writer.
func (o one) healthy() error {
	if err := o.Ledger().Store().Writable(); err != nil && !fault.Is(err, fault.Fenced) {
		return err
	}
	_, err := o.Ledger().Resolve("")
	return err
}

// watchHealth keeps the problems of the repository, of its logins and of following on the server's board, until ctx ends.
func (o one) watchHealth(ctx context.Context, s *serving) {
	var signers []objectstore.Account
	if o.key != nil {
		if account, err := o.Ledger().AccountFor(o.key); err == nil { // otherwise the key signs for no account
			signers = append(signers, account)
		}
	}
	s.health.Watch(ctx, func() error {
		err := errors.Join(o.Node(nil).Failed(), o.Node(nil).CannotSign(signers...), o.follows.failed())
		if o.door != nil {
			err = errors.Join(err, o.door.Failed())
		}
		return err
	})
}

// retryFailed repeats the failed background work of the repository, until ctx ends.
func (o one) retryFailed(ctx context.Context) {
	for notify.Sleep(ctx, retryEvery) {
		o.Node(nil).RetryFailed()
	}
}

// failed joins the problems of following the remotes that the user has chosen. Peers and validators are left out: one that is
// down must not make all others unhealthy.
func (f *following) failed() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	errs := []error{f.unfollowed}
	for _, l := range f.links {
		if err := l.State().Problem; err != nil && l.chosen {
			errs = append(errs, health.Failure("following "+l.Name, err))
		}
	}
	return errors.Join(errs...)
}

// problemsAt returns the problems of a host that concern the ledger at a place.
func (m many) problemsAt(s *serving, place string) []health.Problem {
	return slices.DeleteFunc(health.Of(errors.Join(s.health.Err(), m.Health.Err())), func(p health.Problem) bool { return p.Ledger != "" && p.Ledger != place })
}

// problems returns the background work of a repository that fails. Without a daemon, that is what earlier processes have recorded.
func (a *app) problems(r *repo.Repository) []health.Problem {
	dir := metadir.Path(r.Dir(), "")
	err := errors.Join(r.Node(nil).Failed(), r.Node(nil).CannotSign(a.account()), hook.Failing(dir))
	if _, e := os.Stat(metadir.Path(r.Dir(), "login.toml")); e == nil {
		err = errors.Join(err, sso.Failed(dir))
	}
	list := health.Of(err)
	if a.far != nil {
		for _, p := range a.far.problems {
			if !slices.ContainsFunc(list, func(q health.Problem) bool { return q.Task == p.Task }) {
				list = append(list, p)
			}
		}
	}
	for i := range list {
		list[i].Ledger, list[i].What = "", human.WithoutPasswords(list[i].What)
	}
	return list
}

// problemLines describes problems for aergo status.
func (a *app) problemLines(list []health.Problem) (lines [][]string) {
	for _, p := range list {
		text := a.Paint("33", "!") + " " + p.Task
		if !p.Since.IsZero() {
			text += ", since " + a.Date(p.Since)
		}
		lines = append(lines, []string{"  failing", text + ": " + causeText(p)})
		for next := range strings.Lines(p.Next) {
			lines = append(lines, []string{"", "  " + human.Clean(strings.TrimSpace(next))})
		}
	}
	return lines
}

func causeText(p health.Problem) string {
	if p.Code == "" {
		return human.Clean(p.What)
	}
	return p.Code + " " + human.Clean(p.What)
}

// warnOfStore says on standard error that the work with the store fails, so the result of a command may be out of date. It also
// does so with --quiet and --json.
func (a *app) warnOfStore() {
	if a.repo == nil || a.cmd.Command.Name == "status" {
		return
	}
	list := health.Of(a.repo.Ledger().Store().Failed())
	for i, p := range list {
		if list[i].What = human.WithoutPasswords(p.What); !a.JSON {
			fmt.Fprintf(a.Err, "! %s fails: %s\n", p.Task, causeText(list[i]))
		}
	}
	if a.JSON && len(list) > 0 {
		a.writeJSON(a.Err, map[string]any{"problems": list})
	}
}
