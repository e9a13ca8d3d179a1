package cli

import (
	"cmp"
	"crypto"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

// folderKey is key for a command that has not opened the repository of its folder.
func (a *app) folderKey() (crypto.Signer, error) {
	if dir, err := repo.Find(a.repoDir()); err == nil && a.repo == nil {
		return a.keyring.Open(a.chosenKeyIn(dir))
	}
	return a.key()
}

// originAddress returns the address of the origin without opening the repository. It is "" if there is none.
func (a *app) originAddress() (address string, inLedger bool, err error) {
	dir, err := repo.Find(a.repoDir())
	if err != nil {
		return "", false, nil //nolint:nilerr // the folder is in no ledger
	}
	list, err := daemon.ReadRemotes(dir)
	return slicesx.Find(list, func(r daemon.Remote) bool { return r.Name == defaultRemote }).Address, true, err
}

// hostedOrigin returns the address of the origin with the id of this ledger, so that a host cannot show another one in its place. If a daemon has
// the ledger open, only the id that the address has counts.
func (a *app) hostedOrigin() (string, error) {
	address, _, err := a.originAddress()
	if err != nil || !strings.Contains(address, "://") || a.forwarded == nil && forward.IsServed(a.repoDir()) {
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
	if !fault.Is(err, fault.NotProducer) || a.repo == nil || !a.hosted() || strings.Contains(fault.Of(err).Next, "aergo request") {
		return err
	}
	return fault.New(fault.NotProducer, "Run the command on a branch of your own: aergo switch -c NAME. Then: aergo request merge NAME --into main", "%w", err)
}

// hasServer reports whether the origin is a server.
func (a *app) hasServer() bool {
	address, _ := a.remoteOr("") // after an error there is none
	return strings.Contains(address, "://")
}

// withOrigin runs fn with a connection to the origin.
func (a *app) withOrigin(fn func(crypto.Signer, repo.Target, repo.FetchOptions) error) error {
	given, err1 := a.remoteOr("")
	key, err2 := a.reader()
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	to, address, err := a.target(given, key)
	if err != nil {
		return err
	}
	defer to.Close()
	a.names = nil
	return fn(key, to, repo.FetchOptions{Remote: remoteID(address)})
}

// refresh fetches from the origin, if that is a server. It fails if a registered branch cannot move: an unregistered one is not the host's.
func (a *app) refresh() error {
	if !a.hasServer() {
		return nil
	}
	return a.withOrigin(func(_ crypto.Signer, to repo.Target, o repo.FetchOptions) error {
		did, err := a.repo.Fetch(a.ctx, to, o)
		a.sayRejected(did)
		return cmp.Or(err, a.registeredError(did))
	})
}

func (a *app) registeredError(did repo.Fetched) error {
	did.Branches = slices.DeleteFunc(slices.Clone(did.Branches), func(f repo.FetchedBranch) bool {
		b, err := a.repo.Ledger().Branch(f.Name)
		return f.New || err == nil && !b.Registered
	})
	return did.Err()
}

// deliver lets the producer run signed requests: this replica, or the origin, which first gets the branches. It fails if one is refused.
func (a *app) deliver(branches []string, list ...request.Status) (answers []repo.Answer, err error) {
	state, err1 := a.repo.Ledger().DD().Head()
	key, err2 := a.key()
	if err := cmp.Or(err1, err2); err != nil {
		return nil, err
	}
	requests := slicesx.Map(list, func(st request.Status) request.Request { return st.Request })
	if producer, err := requests[0].Producer(state); err != nil {
		return nil, err
	} else if producer == a.account() || !a.hasServer() {
		answers, err = a.repo.Run(a.ctx, key, requests...)
		a.unpushed = true
		return answers, cmp.Or(err, repo.Pushed{Answers: answers}.Err())
	}
	err = a.withOrigin(func(key crypto.Signer, to repo.Target, o repo.FetchOptions) error {
		did, err := a.repo.PushRequests(a.ctx, key, to, branches, o, requests...)
		answers = did.Answers
		return cmp.Or(err, a.registeredError(did.Fetched), repo.Pushed{Sent: did.Sent, Answers: answers}.Err())
	})
	if fault.Is(err, fault.Unreachable) {
		return answers, fault.New(fault.Unreachable, "The request remains in this replica. To send it later: aergo push", "%w", err)
	}
	for _, st := range list {
		if err != nil { // a later push must not run what has failed now
			err = cmp.Or(a.repo.Drop(st.ID), err)
		}
	}
	return answers, err
}

// callAhead signs a call or deploy for another producer. A host gets it at once. It waits here if the host is unreachable, or behind earlier calls.
func (a *app) callAhead(r *repo.Repository, key crypto.Signer, what repo.RequestBody) (st request.Status, res repo.Result, err error) {
	if err := a.deniedByHost(); err != nil {
		return st, res, err
	}
	atOnce := a.direct()
	if atOnce {
		if err := a.refresh(); fault.Is(err, fault.Unreachable) {
			a.Note("The host is unreachable, so this waits in your clone.")
			atOnce = false
		} else if err != nil {
			return st, res, err
		}
	}
	atOnce = atOnce && !slices.ContainsFunc(keptIn(r), func(st request.Status) bool {
		return st.Ready && st.Request.Kind == request.Transaction && st.Account == a.account()
	})
	if st, res, err = r.CallAhead(a.ctx, key, what); err != nil || !atOnce || !st.Ready {
		return st, res, err
	}
	answers, err := a.deliver(nil, st)
	if len(answers) == 0 {
		res = repo.Result{}
	} else if !answers[0].Waiting {
		res = answers[0].Result
	}
	return st, res, err
}

// refreshIfHosted fetches before a command that takes effect on a host at once, because the host may know people that this replica does not.
func (a *app) refreshIfHosted() error {
	if !a.direct() {
		return nil
	}
	return a.refresh()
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
