package cli

import (
	"cmp"
	"crypto"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/server/review"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

// folderKey is key for a command that has not opened the repository of its folder.
func (a *app) folderKey() (crypto.Signer, error) {
	if dir, err := a.findLedger(); err == nil && a.repo == nil {
		return a.keyring.Open(a.chosenKeyIn(dir))
	}
	return a.key()
}

// originAddress returns the address of the origin without opening the repository. It is "" if there is none.
func (a *app) originAddress() (address string, inLedger bool, err error) {
	dir, err := a.findLedger()
	if err != nil {
		return "", false, nil //nolint:nilerr // the folder is in no ledger
	}
	list, err := tracking.ReadFile(dir)
	return slicesx.Find(list, func(r tracking.Remote) bool { return r.Name == tracking.Origin }).Address, true, err
}

// hostedOrigin returns the address of the origin with the id of this ledger, so that a host cannot show another one in its place. If a daemon has
// the ledger open, only the id that the address has counts.
func (a *app) hostedOrigin() (string, error) {
	address, _, err := a.originAddress()
	if err != nil || !isServer(address) || a.forwarded == nil && forward.IsServed(a.repoDir()) {
		return address, err
	}
	at, err1 := sync.ParseAddress(address)
	r, err2 := a.open()
	if err := cmp.Or(err1, err2); err != nil {
		return "", err
	}
	at.Ledger = r.Ledger().ID()
	return at.String(), nil
}

// hosted reports whether a host makes the blocks of the open ledger, and this replica can reach a server.
func (a *app) hosted() bool {
	is, _ := a.repo.Ledger().Hosted() // the command meets an error of the directory again
	return is && a.hasServer()
}

// direct reports whether calls and grants go to a host at once. A daemon may not log in for the user with these commands, so there they wait for it
// or for a push.
func (a *app) direct() bool { return a.forwarded == nil && a.hosted() }

// deniedByHost fails if the daemon that runs this command has learned that the host refuses its key.
func (a *app) deniedByHost() error {
	if a.forwarded == nil || !a.hosted() {
		return nil
	}
	return a.forwarded.Follower.Denied()
}

// hostAdvice says how to go on after a command that only the producer of a branch can run, if that is a host.
func (a *app) hostAdvice(err error) error {
	if !fault.Is(err, fault.NotProducer) || a.repo == nil || !a.hosted() || fault.Advises(err, fault.MakeRequest) {
		return err
	}
	return fault.New(fault.NotProducer, "Run the command on a branch of your own: aergo switch -c NAME. Then: aergo request merge NAME --into main", "%w", err)
}

// hasServer reports whether the origin is a server.
func (a *app) hasServer() bool {
	address, _ := a.remoteOr("") // after an error there is none
	return isServer(address)
}

// withOrigin runs fn with a connection to the origin.
func (a *app) withOrigin(fn func(crypto.Signer, repo.Target, repo.FetchOptions) error) error {
	given, err := a.remoteOr("")
	if err != nil {
		return err
	}
	key, err := a.reader()
	if err != nil {
		return err
	}
	to, address, err := a.target(given, key)
	if err != nil {
		return err
	}
	defer to.Close()
	a.names = nil
	defer a.noteLocation(to, address)
	return fn(key, to, repo.FetchOptions{Remote: tracking.SourceOf(address), GiveBack: true})
}

// origin describes the origin to the library. It has no connection unless the origin is a server.
func (a *app) origin() repo.Origin {
	o := repo.Origin{Always: a.atOnce || a.cmd.Bool("final"), Admit: a.deniedByHost, Fetched: a.sayRefreshed}
	o.MayShareKey = a.forwarded != nil && a.forwarded.Follower.Gossips() && a.hasServer() // an operator's servers run with one key
	if a.hasServer() {
		o.Use = func(fn func(repo.Target, repo.FetchOptions) error) error {
			return a.withOrigin(func(_ crypto.Signer, to repo.Target, options repo.FetchOptions) error { return fn(to, options) })
		}
	}
	return o
}

// sayRefreshed prints what the user must know of a fetch that a command makes before its own work.
func (a *app) sayRefreshed(did repo.Fetched) {
	a.sayRejected(did)
	a.sayGivenBack(did)
	a.warnOfMigrations(did)
	a.recovery.noteRights(did)
}

// sending returns the view through which the command's changes reach their producer. That is r if nothing leads to another one.
func (a *app) sending(r *repo.Repository) *repo.Repository {
	if !a.queues() {
		return r
	}
	return r.Via(a.allowedOrigin())
}

// allowedOrigin is origin, but without a connection if the command may not use one.
func (a *app) allowedOrigin() repo.Origin {
	o := a.origin()
	if !a.mayLogIn() && !o.Always {
		o.Use = nil
	}
	return o
}

// mayLogIn reports whether the command may connect to a server as the user. A daemon may do that only for a command with this right.
func (a *app) mayLogIn() bool {
	rights := a.invocation.Command().Rights
	return a.forwarded == nil || rights != nil && rights(a.cmd).LogsIn
}

// refresh fetches from the origin, if that is a server. It fails if a registered branch cannot move: an unregistered one is not the host's.
func (a *app) refresh() error {
	if err := a.repo.Via(a.origin()).Refresh(a.ctx); err != nil {
		return err
	}
	return a.mergeOutdatedWork()
}

// deliver lets the producer run signed requests: this replica, or the origin, which first gets the branches. It fails if one is refused.
func (a *app) deliver(branches []string, list ...request.Status) ([]repo.Answer, error) {
	clone, err := a.deliveringClone()
	if err != nil {
		return nil, err
	}
	return clone.Deliver(a.ctx, branches, list...)
}

// deliveringClone returns the open repository with the user's key and a watchedOrigin.
func (a *app) deliveringClone() (review.Clone, error) {
	key, err := a.key()
	if err != nil {
		return review.Clone{}, err
	}
	return review.Clone{Repository: a.repo, Key: key, Origin: a.watchedOrigin(a.origin()), IsHosted: a.hosted()}, nil
}

// watchedOrigin notes that the command's change needs a push, unless it goes through an origin.
func (a *app) watchedOrigin(o repo.Origin) repo.Origin {
	before, use := a.unpushed, o.Use
	a.unpushed = true
	if use != nil {
		o.Use = func(fn func(repo.Target, repo.FetchOptions) error) error {
			a.unpushed = before
			return use(fn)
		}
	}
	return o
}

// refreshIfHosted fetches before a command that takes effect on a host at once, because the host may know people that this replica does not.
func (a *app) refreshIfHosted() error {
	if !a.direct() {
		return nil
	}
	return a.refresh()
}

// openForRows is openCurrent for a command that writes rows. Somebody whom the host refuses can still write their own branch.
func (a *app) openForRows() (*repo.Repository, error) {
	r, err := a.openCurrent()
	if r != nil && fault.Is(err, fault.PermissionDenied) { // any other change meets this error again when it is sent
		return r, nil
	}
	return r, err
}

// openCurrent opens the repository, with the newest blocks if its host is reachable.
func (a *app) openCurrent() (*repo.Repository, error) {
	r, err := a.open()
	if err == nil {
		if err = a.refreshIfHosted(); fault.Is(err, fault.Unreachable) {
			err = nil // the command says so when it sends its change
		}
	}
	return r, err
}
