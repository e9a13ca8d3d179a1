package cli

import (
	"errors"
	"net/url"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/sync"
)

var errCannotAskHost = errors.New("the origin is no host of many ledgers, or the user has no key")

// askOriginHost runs a question to the host of the open ledger. It needs none of the user's files, so it also works in a daemon.
func (a *app) askOriginHost(ask func(c *hosting.Client, place string) error) error {
	origin, err := a.remoteOr("")
	if err != nil {
		return err
	}
	address, err := sync.ParseAddress(origin)
	if err != nil {
		return err
	}
	at, err := url.Parse(address.URL)
	if err != nil {
		return err
	}
	place := strings.Trim(at.Path, "/")
	if !tenant.IsPlace(place) {
		return errCannotAskHost
	}
	key, err := a.reader()
	if err != nil {
		return err
	}
	if key == nil { // the host tells only its members
		return errCannotAskHost
	}

	send, done := hosting.Dial(sync.Address{URL: at.Scheme + "://" + at.Host, Server: address.Server})
	defer done()
	return ask(&hosting.Client{Send: send, Key: key}, place)
}

// hostMergesCarefully reports whether a host makes the merges into a branch, and makes only careful ones. A preview must then be careful
// too, or it would show other rows than the merge changes. So must a pull, a push and a rebase, or they would get round the setting.
func (a *app) hostMergesCarefully(into string) (bool, error) {
	isCareful, err := a.askIfHostIsCareful(into)
	if fault.Of(err) != nil && !fault.IsLocalFailure(err) {
		a.Note("The host has not said whether it makes only careful merges, so this command does not follow that setting: %s", human.CleanLines(err.Error()))
		return false, nil
	}
	return isCareful, err
}

// askIfHostIsCareful is hostMergesCarefully, but fails without an answer.
func (a *app) askIfHostIsCareful(into string) (isCareful bool, err error) {
	if !a.hosted() || !a.mayLogIn() {
		return false, nil
	}
	state, err := a.repo.Ledger().DD().Head()
	if err != nil {
		return false, err
	}
	target, isRegistered, err := state.BranchNamed(into)
	if err != nil || !isRegistered || target.Producer != state.Producer() {
		return false, err
	}

	err = a.askOriginHost(func(c *hosting.Client, place string) (err error) {
		isCareful, err = hosting.OpCareful.Do(a.ctx, c, hosting.Switch{Place: place})
		return err
	})
	lacksSetting := fault.Is(err, fault.InvalidArgument) || fault.Is(err, fault.NotHosted) // the server is older, or is no host
	if lacksSetting || errors.Is(err, errCannotAskHost) {
		return false, nil
	}
	return isCareful, err
}
