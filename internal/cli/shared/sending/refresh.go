package sending

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/repo"
)

// HostAdvice says how to go on after a command that only the producer of a branch can run, if that is a host.
func HostAdvice(a *command.Context, err error) error {
	if !fault.Is(err, fault.NotProducer) || a.Repo == nil || !places.Hosted(a) || fault.Advises(err, fault.MakeRequest) {
		return err
	}
	return fault.New(fault.NotProducer, "Run the command on a branch of your own: aergo switch -c NAME. Then: aergo request merge NAME --into main", "%w", err)
}

// Sending returns the view through which the command's changes reach their producer. That is r if nothing leads to another one.
func Sending(a *command.Context, r *repo.Repository) *repo.Repository {
	if !a.Queues() {
		return r
	}
	return r.Via(AllowedOrigin(a))
}

// AllowedOrigin is origin, but without a connection if the command may not use one.
func AllowedOrigin(a *command.Context) repo.Origin {
	o := hosts.Origin(a)
	o.CaughtUp = func(answers []repo.Answer, plans []repo.PlannedWork) { sayCaughtUp(a, answers, plans) }
	if !mayLogIn(a) && !o.Always {
		o.Use = nil
	}
	return o
}

// mayLogIn reports whether the command may connect to a server as the user. A daemon may do that only for a command with this right.
func mayLogIn(a *command.Context) bool {
	rights := a.Invocation.Command().Rights
	return a.Forwarded == nil || rights != nil && rights(a.Flags).LogsIn
}

// Refresh fetches from the origin, if that is a server. It fails if a registered branch cannot move: an unregistered one is not the host's.
func Refresh(a *command.Context) error {
	if err := a.Repo.Via(hosts.Origin(a)).Refresh(a.Ctx); err != nil {
		return err
	}
	return MergeOutdatedWork(a)
}

// RefreshIfHosted fetches before a command that takes effect on a host at once, because the host may know people that this replica does not.
func RefreshIfHosted(a *command.Context) error {
	if !hosts.Direct(a) {
		return nil
	}
	return Refresh(a)
}

// OpenForRows is OpenCurrent for a command that writes rows. Somebody whom the host refuses can still write their own branch.
func OpenForRows(a *command.Context) (*repo.Repository, error) {
	r, err := OpenCurrent(a)
	if r != nil && fault.Is(err, fault.PermissionDenied) { // any other change meets this error again when it is sent
		return r, nil
	}
	return r, err
}

// OpenCurrent opens the repository, with the newest blocks if its host is reachable.
func OpenCurrent(a *command.Context) (*repo.Repository, error) {
	r, err := a.Open()
	if err == nil {
		if err = RefreshIfHosted(a); fault.Is(err, fault.Unreachable) {
			err = nil // the command says so when it sends its change
		}
	}
	return r, err
}
