package hosts

import (
	"cmp"
	"crypto"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/review"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

// folderKey is key for a command that has not opened the repository of its folder.
func folderKey(a *command.Context) (crypto.Signer, error) {
	if dir, err := a.FindLedger(); err == nil && a.Repo == nil {
		return a.Keyring.Open(a.ChosenKeyIn(dir))
	}
	return a.Key()
}

// OriginAddress returns the address of the origin without opening the repository. It is "" if there is none.
func OriginAddress(a *command.Context) (address string, inLedger bool, err error) {
	dir, err := a.FindLedger()
	if err != nil {
		return "", false, nil //nolint:nilerr // the folder is in no ledger
	}
	list, err := tracking.ReadFile(dir)
	return slicesx.Find(list, func(r tracking.Remote) bool { return r.Name == tracking.Origin }).Address, true, err
}

// HostedOrigin returns the address of the origin with the id of this ledger, so that a host cannot show another one in its place. If a daemon has
// the ledger open, only the id that the address has counts.
func HostedOrigin(a *command.Context) (string, error) {
	address, _, err := OriginAddress(a)
	if err != nil || !command.IsServer(address) || a.Forwarded == nil && forward.IsServed(a.RepoDir()) {
		return address, err
	}
	at, err1 := sync.ParseAddress(address)
	r, err2 := a.Open()
	if err := cmp.Or(err1, err2); err != nil {
		return "", err
	}
	at.Ledger = r.Ledger().ID()
	return at.String(), nil
}

// Direct reports whether calls and grants go to a host at once. A daemon may not log in for the user with these commands, so there they wait for it
// or for a push.
func Direct(a *command.Context) bool { return a.Forwarded == nil && places.Hosted(a) }

// DeniedByHost fails if the daemon that runs this command has learned that the host refuses its key.
func DeniedByHost(a *command.Context) error {
	if a.Forwarded == nil || !places.Hosted(a) {
		return nil
	}
	return a.Forwarded.Follower.Denied()
}

// WithOrigin runs fn with a connection to the origin.
func WithOrigin(a *command.Context, fn func(crypto.Signer, repo.Target, repo.FetchOptions) error) error {
	given, err := places.RemoteOr(a, "")
	if err != nil {
		return err
	}
	key, err := a.Reader()
	if err != nil {
		return err
	}
	to, address, err := places.Target(a, given, key)
	if err != nil {
		return err
	}
	defer to.Close()
	a.Names = nil
	defer NoteLocation(a, to, address)
	return fn(key, to, repo.FetchOptions{Remote: tracking.SourceOf(address), GiveBack: true})
}

// Origin describes the origin to the library. It has no connection unless the origin is a server.
func Origin(a *command.Context) repo.Origin {
	o := repo.Origin{Always: a.AtOnce || a.Flags.Bool("final"), Admit: func() error { return DeniedByHost(a) }, Fetched: func(did repo.Fetched) { sayRefreshed(a, did) }}
	o.MayShareKey = a.Forwarded != nil && a.Forwarded.Follower.Gossips() && places.HasServer(a) // an operator's servers run with one key
	if places.HasServer(a) {
		o.Use = func(fn func(repo.Target, repo.FetchOptions) error) error {
			return WithOrigin(a, func(_ crypto.Signer, to repo.Target, options repo.FetchOptions) error { return fn(to, options) })
		}
	}
	return o
}

// sayRefreshed prints what the user must know of a fetch that a command makes before its own work.
func sayRefreshed(a *command.Context, did repo.Fetched) {
	SayRejected(a, did)
	SayGivenBack(a, did)
	warnOfMigrations(a, did)
	a.Recovery.NoteRights(did)
}

// Deliver lets the producer run signed requests: this replica, or the origin, which first gets the branches. It fails if one is refused.
func Deliver(a *command.Context, branches []string, list ...request.Status) ([]repo.Answer, error) {
	clone, err := DeliveringClone(a)
	if err != nil {
		return nil, err
	}
	return clone.Deliver(a.Ctx, branches, list...)
}

// DeliveringClone returns the open repository with the user's key and a WatchedOrigin.
func DeliveringClone(a *command.Context) (review.Clone, error) {
	key, err := a.Key()
	if err != nil {
		return review.Clone{}, err
	}
	return review.Clone{Repository: a.Repo, Key: key, Origin: WatchedOrigin(a, Origin(a)), IsHosted: places.Hosted(a)}, nil
}

// WatchedOrigin notes that the command's change needs a push, unless it goes through an origin.
func WatchedOrigin(a *command.Context, o repo.Origin) repo.Origin {
	before, use := a.Unpushed, o.Use
	a.Unpushed = true
	if use != nil {
		o.Use = func(fn func(repo.Target, repo.FetchOptions) error) error {
			a.Unpushed = before
			return use(fn)
		}
	}
	return o
}

// SayRejected prints the rejections that a fetch has brought.
func SayRejected(a *command.Context, did repo.Fetched) {
	for _, st := range did.Rejected {
		a.Say("  %s %s  %s", a.Paint("31", "✗"), human.Clean(st.Text(a.Who)), human.Clean(st.Problem.Error()))
	}
}
