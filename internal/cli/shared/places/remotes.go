package places

import (
	"cmp"
	"crypto"
	"errors"
	"fmt"
	"net/url"
	"path"
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

// Target opens the server that takes a push.
func Target(a *command.Context, given string, key crypto.Signer) (repo.Target, string, error) {
	from, address, _, err := Source(a, given, key)
	if err != nil {
		return nil, "", err
	}
	to, err := AsTarget(from, given)
	return to, address, err
}

// AsTarget returns a source as the server that takes a push. It closes any other.
func AsTarget(from repo.Source, given string) (repo.Target, error) {
	to, ok := from.(repo.Target)
	if !ok {
		from.Close()
		next := "To send your calls in a file: " + command.ByFile + ". Or let the producer run aergo serve, and then: aergo remote add origin ADDRESS\n" +
			"The producer can also get your branches from this folder: aergo fetch FOLDER"
		return nil, fault.New(fault.NoRemote, next, "push needs the address of a server, and %s is a folder or a file", human.Clean(given))
	}
	return to, nil
}

// Unlisted adds to the error of a denied push how to get the ledger admitted.
func Unlisted(a *command.Context, r *repo.Repository, key crypto.Signer, address string, err error) error {
	address, _, _ = strings.Cut(address, "#")
	at, e := url.Parse(address)
	account, e2 := r.Ledger().AccountFor(key)
	if errors.Join(e, e2) != nil || !fault.Is(err, fault.PermissionDenied) || account != r.Ledger().Owner() {
		return Stranger(a, key, dd.Writer, err) // only its owner can store a ledger
	}
	if at.Path = strings.TrimSuffix(at.Path, "/"); path.Dir(at.Path) == "/" {
		at.Path = "/OWNER" + at.Path
		return fault.New(fault.PermissionDenied, "The host has a folder name for your account, and accepts new ledgers only there. Write that name instead of OWNER: aergo push "+at.String(), "%w", err)
	}
	if place := path.Base(path.Dir(at.Path)) + "/" + path.Base(at.Path); !tenant.IsPlace(place) {
		return fault.New(fault.InvalidValue, "Use lower-case letters, digits, dots, hyphens and underscores, and no dot at the end.", "%q cannot be the name of a ledger on a host", place)
	}
	return fault.New(fault.PermissionDenied, fmt.Sprintf("The host accepts new ledgers only from accounts that it lists, each in its own folder. If the host does not list you yet, send this line to the person who runs the host, for [accounts] in .aergo/config.toml:\n%s = %q", path.Base(path.Dir(at.Path)), keys.Account(key)), "%w", err)
}

// RemoteNamed returns the remote with a name, or an empty one.
func RemoteNamed(a *command.Context, name string) (tracking.Remote, error) {
	list, err := a.ReadRemotes()
	return slicesx.Find(list, func(r tracking.Remote) bool { return r.Name == name }), err
}

// RemoteOr returns the address of a copy. given is the name of the copy or an address; empty means
// origin.
func RemoteOr(a *command.Context, given string) (string, error) {
	list, err := a.ReadRemotes()
	if err != nil {
		return "", err
	}
	name := cmp.Or(given, tracking.Origin)
	for _, r := range list {
		if r.Name == name {
			return r.Address, nil
		}
	}
	if name == tracking.Origin {
		return "", noRemoteError(a.Repo)
	}
	if IsStore(a, given) {
		return "", storeIsNoRemoteError(given)
	}
	return given, nil
}

// Hosted reports whether a host makes the blocks of the open ledger, and this replica can reach a server.
func Hosted(a *command.Context) bool {
	is, _ := a.Repo.Ledger().Hosted() // the command meets an error of the directory again
	return is && HasServer(a)
}

// HasServer reports whether the origin is a server.
func HasServer(a *command.Context) bool {
	address, _ := RemoteOr(a, "") // after an error there is none
	return command.IsServer(address)
}

// Peers returns the peers to which the daemon of the command is connected.
func Peers(a *command.Context, origin tracking.Remote) []daemon.Peer {
	if a.Forwarded == nil {
		return nil
	}
	return a.Forwarded.Follower.Peers(origin.Address)
}
