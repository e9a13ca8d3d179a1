package cli

import (
	"context"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
)

// originHost returns the host of the open ledger.
func (a *app) originHost() (client.Host, error) {
	origin, err := a.remoteOr("")
	if err != nil {
		return client.Host{}, err
	}
	key, err := a.reader()
	return client.Host{Ledger: a.repo.Ledger(), Address: origin, Key: key}, err
}

// hostMergesCarefully reports whether a host makes the merges into a branch, and makes only careful ones. A preview must then be careful
// too, or it would show other rows than the merge changes. So must a pull, a push and a rebase, or they would get round the setting.
func (a *app) hostMergesCarefully(into string) (bool, error) {
	if !a.hosted() || !a.mayLogIn() {
		return false, nil
	}
	host, err := a.originHost()
	if err != nil {
		return false, err
	}

	isCareful, err := host.MergesCarefully(a.ctx, into)
	if fault.Of(err) != nil && !fault.IsLocalFailure(err) {
		a.Note("The host has not said whether it makes only careful merges, so this command does not follow that setting: %s", human.CleanLines(err.Error()))
		return false, nil
	}
	return isCareful, err
}

// pushOptions returns the options with which the command plans waiting work.
func (a *app) pushOptions() repo.PushOptions {
	return repo.PushOptions{Careful: a.cmd.Bool("careful"), Policy: a.hostDemandsCarefulPush, Confirm: a.confirmPush, Interactive: a.asksAboutLosses()}
}

func (a *app) hostDemandsCarefulPush(ctx context.Context) (bool, error) {
	if !a.hosted() || !a.mayLogIn() {
		return false, nil
	}
	host, err := a.originHost()
	if err != nil {
		return false, err
	}
	return host.DemandsCarefulPush(ctx)
}
