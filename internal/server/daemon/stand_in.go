package daemon

import (
	"crypto"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/internal/server/peers/gossip"
	"github.com/aergo-git/aergo-git/sync"
)

// A Peer is a connected replica that the user has not chosen. It can stand in for the origin.
type Peer struct {
	Name     string
	Address  sync.Address
	There    sync.News // what it has announced
	IsOrigin bool

	isMember bool
}

// Client returns a client of the peer. The caller closes it.
func (p Peer) Client(key crypto.Signer) *sync.Client {
	return &sync.Client{Address: p.Address, Key: key, Peer: !p.isMember}
}

// Peers returns the connected peers, by name. origin is the address of the origin, or empty. f may be nil.
func (f *Follower) Peers(origin string) (list []Peer) {
	originsMachine := machineAt(f.Members(), origin)
	for _, l := range f.followed() {
		if state := l.State(); state.Connected && !l.chosen && f.mayStandIn(l.wantedRemote) {
			list = append(list, Peer{
				Name: l.Name, Address: l.logins.operator.client.Address, There: state.There,
				IsOrigin: l.machine == originsMachine, isMember: l.member,
			})
		}
	}
	return list
}

// mayStandIn reports whether a peer may get pushes of all branches: the admins have listed it, or it may read main.
func (f *Follower) mayStandIn(r wantedRemote) bool {
	if !r.member || r.isTrusted {
		return true
	}
	account, isKnown := f.readerAt(r)
	l := f.repo.Ledger()
	main, err := l.Resolve(string(branch.Main))
	return isKnown && err == nil && l.CheckRead(account, main) == nil
}

// IsMember reports whether a remote is or was a member of the gossip. f may be nil.
func (f *Follower) IsMember(r tracking.Remote) bool { return machineAt(f.Members(), r.Address) != "" }

// Gossips reports whether the server looks for other members. f may be nil.
func (f *Follower) Gossips() bool { return f != nil && f.gossip.Load() != nil }

// Invitation returns what another machine needs to join the gossip. The server must gossip.
func (f *Follower) Invitation() gossip.Invitation { return f.gossip.Load().Invitation() }
