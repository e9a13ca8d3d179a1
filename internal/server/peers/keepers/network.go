// Package keepers spreads the contents of a ledger's files over the peers of its directory.
//
// A [Network] is the client side: it fetches files from the peers, and challenges them. A server has a [Peer], which proves its own copies,
// fetches those that it must keep, and drops the others. Package spread has the rules and the reason why they lose nothing, and
// docs/protocols/copies.md has the messages.
package keepers

import (
	"context"
	"crypto"
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/spread"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// Network has the peers of one state of the directory. It connects when it needs a peer, and does not ask a peer again that has failed.
// One goroutine uses it.
type Network struct {
	spread.Placement
	repo  *repo.Repository
	keys  []crypto.Signer
	links map[objectstore.Account]*link
}

// link is the connection to one peer.
type link struct {
	peer    dd.Peer
	client  *sync.Client // nil until it is needed
	key     int          // the index in Network.keys of the client's key
	failure error
}

// NewNetwork returns the peers that have an address. It logs in with the first of the keys that a peer accepts; nil is an anonymous
// client. The caller closes the Network.
func NewNetwork(r *repo.Repository, keys ...crypto.Signer) (*Network, error) {
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return nil, err
	}
	n := &Network{repo: r, keys: keys, links: map[objectstore.Account]*link{}}
	if n.Copies, err = state.Copies(); err != nil {
		return nil, err
	}
	peers, err := state.Peers()
	if err != nil {
		return nil, err
	}
	for _, p := range peers {
		if len(p.Addresses) > 0 {
			n.Peers = append(n.Peers, p.Account)
			n.links[p.Account] = &link{peer: p}
		}
	}
	return n, nil
}

// Close closes the connections.
func (n *Network) Close() {
	for _, l := range n.links {
		if l.client != nil {
			l.client.Close()
		}
	}
}

// NameOf returns the name of one of the peers.
func (n *Network) NameOf(peer objectstore.Account) string { return n.links[peer].peer.Name }

// ask runs a request to a peer, and reports whether it has succeeded. The error is a local one; that of the peer stays in its link.
func (n *Network) ask(ctx context.Context, peer objectstore.Account, request func(*sync.Client) error) (bool, error) {
	l := n.links[peer]
	for l.failure == nil {
		if l.client == nil {
			at, err := sync.AddressOfPeer(l.peer, n.repo.Ledger().ID())
			if err != nil {
				l.failure = err
				break
			}
			l.client = &sync.Client{Address: at, Key: n.keys[l.key], Peer: true}
		}

		err := request(l.client)
		isDenied := fault.Is(err, fault.PermissionDenied) || fault.Is(err, fault.Restricted)
		switch {
		case err == nil:
			return true, nil
		case ctx.Err() != nil || fault.IsLocalFailure(err):
			return false, err
		case isDenied && l.key+1 < len(n.keys):
			l.client.Close()
			l.client, l.key = nil, l.key+1
		default:
			l.failure = err
		}
	}
	return false, nil
}

// Failures joins the errors of the peers that have failed.
func (n *Network) Failures() error {
	var all []error
	for _, peer := range n.Peers {
		l := n.links[peer]
		if fault.Is(l.failure, fault.PermissionDenied) {
			all = append(all, fmt.Errorf("peer %s refuses this key, or is a host: %w", l.peer.Name, l.failure))
		} else if l.failure != nil {
			all = append(all, fmt.Errorf("peer %s: %w", l.peer.Name, l.failure))
		}
	}
	return errors.Join(all...)
}

// Fetch gets the missing parts of files, and returns the files that no peer has sent. It asks the keepers first, and then the other
// peers, which may have a file that is new or has new keepers.
func (n *Network) Fetch(ctx context.Context, names []objectstore.Hash) (lacking []objectstore.Hash, err error) {
	for _, name := range names {
		isComplete, err := n.fetchOne(ctx, name)
		if err != nil {
			return nil, err
		}
		if !isComplete {
			lacking = append(lacking, name)
		}
	}
	return lacking, nil
}

func (n *Network) fetchOne(ctx context.Context, name objectstore.Hash) (bool, error) {
	for _, peer := range n.Ranked(name) {
		isHere, err := isComplete(n.repo, name)
		if err != nil || isHere {
			return isHere, err
		}
		if _, err := n.ask(ctx, peer, func(c *sync.Client) error { return n.repo.FetchFile(ctx, c, name) }); err != nil {
			return false, err
		}
	}
	return isComplete(n.repo, name)
}

// FetchForReader is Fetch for one file that somebody wants to read. It fails with AG0228 if no peer sends it.
func (n *Network) FetchForReader(ctx context.Context, name objectstore.Hash) error {
	lacking, err := n.Fetch(ctx, []objectstore.Hash{name})
	if err != nil || len(lacking) == 0 {
		return err
	}
	return fault.New(fault.FileIncomplete, "To see which peers have their copies: aergo peers copies",
		"the contents of file %s are not in this replica, and no peer has sent them", name.Short())
}
