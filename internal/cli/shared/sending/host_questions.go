package sending

import (
	"context"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
)

// OriginHost returns the host of the open ledger.
func OriginHost(a *command.Context) (client.Host, error) {
	origin, err := places.RemoteOr(a, "")
	if err != nil {
		return client.Host{}, err
	}
	key, err := a.Reader()
	return client.Host{Ledger: a.Repo.Ledger(), Address: origin, Key: key}, err
}

// HostMergesCarefully reports whether a host makes the merges into a branch, and makes only careful ones. A preview must then be careful
// too, or it would show other rows than the merge changes. So must a pull, a push and a rebase, or they would get round the setting.
func HostMergesCarefully(a *command.Context, into string) (bool, error) {
	if !places.Hosted(a) || !mayLogIn(a) {
		return false, nil
	}
	host, err := OriginHost(a)
	if err != nil {
		return false, err
	}

	isCareful, err := host.MergesCarefully(a.Ctx, into)
	if fault.Of(err) != nil && !fault.IsLocalFailure(err) {
		a.Note("The host has not said whether it makes only careful merges, so this command does not follow that setting: %s", human.CleanLines(err.Error()))
		return false, nil
	}
	return isCareful, err
}

// PushOptions returns the options with which the command plans waiting work.
func PushOptions(a *command.Context) repo.PushOptions {
	return repo.PushOptions{Careful: a.Flags.Bool("careful"), Policy: func(ctx context.Context) (bool, error) { return HostDemandsCarefulPush(a, ctx) }, Confirm: func(plan repo.PlannedWork) error { return ConfirmPush(a, plan) }, Interactive: AsksAboutLosses(a)}
}

// HostDemandsCarefulPush asks the host whether each push must stop before it overwrites a change.
func HostDemandsCarefulPush(a *command.Context, ctx context.Context) (bool, error) {
	if !places.Hosted(a) || !mayLogIn(a) {
		return false, nil
	}
	host, err := OriginHost(a)
	if err != nil {
		return false, err
	}
	return host.DemandsCarefulPush(ctx)
}
