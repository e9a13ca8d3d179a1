package remote

import (
	"cmp"
	"crypto"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// A counterpart is the replica with which a fetch or a push exchanges: a remote, or a peer in place of the origin.
type counterpart struct {
	repo.Source
	given    string // the address, as the user or the list of remotes has it
	address  string // its complete form; empty for a peer, about which the replica remembers nothing
	isOrigin bool
}

func (c counterpart) isPeer() bool { return c.address == "" }

// connect opens the source that a command line names. If that is the origin, and there is none or it does not answer, a connected peer
// stands in for it, and the rest of the command is an exchange between peers.
func connect(a *command.Context, source string, key crypto.Signer) (counterpart, error) {
	if cmp.Or(source, tracking.Origin) == tracking.Origin {
		peer, err := peerForOrigin(a, key)
		if err != nil {
			return counterpart{}, err
		}
		if peer != nil {
			a.Ctx = sync.AsPeer(a.Ctx)
			return counterpart{Source: peer, given: peer.Address.String()}, nil
		}
	}
	given, err := places.RemoteOr(a, source)
	if err != nil {
		return counterpart{}, err
	}
	if given, err = typedAddress(a, given); err != nil {
		return counterpart{}, err
	}
	from, address, _, err := places.Source(a, given, key)
	if err != nil {
		return counterpart{}, err
	}
	return counterpart{Source: from, given: given, address: address, isOrigin: hosts.IsOrigin(a, given)}, nil
}

// remote returns the counterpart's repo.FetchOptions.Remote.
func (c counterpart) remote() string {
	if c.isPeer() {
		return ""
	}
	return tracking.SourceOf(c.address)
}

// peerForOrigin returns a client of the first peer that answers, or nil if there is none or the origin itself answers.
func peerForOrigin(a *command.Context, key crypto.Signer) (*sync.Client, error) {
	origin, err := places.RemoteNamed(a, tracking.Origin)
	if err != nil {
		return nil, err
	}
	peers := places.Peers(a, origin)
	if len(peers) == 0 {
		return nil, nil
	}
	why := "There is no origin"
	if origin.Address != "" {
		if !fault.Is(askOnce(a.Ctx, origin, key).Problem, fault.Unreachable) {
			return nil, nil
		}
		why = "The origin does not answer"
	}

	for _, peer := range peers {
		client := peer.Client(key)
		if state := lookAt(sync.AsPeer(a.Ctx), client); state.Connected {
			a.Note("%s, so the peer %s stands in for it.", why, human.Clean(peer.Name))
			return client, nil
		}
		client.Close()
	}
	return nil, a.Ctx.Err()
}
