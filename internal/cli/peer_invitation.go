package cli

import (
	"crypto/ed25519"
	"crypto/rand"
	"fmt"
	"strings"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/peers/gossip"
)

// peerMark separates the link of an invitation from the gossip key and address that a new peer needs too.
const peerMark = "+"

// invitePeer is aergo invite --peer. It runs in the server, which knows its addresses.
func invitePeer(a *app, c *ucli.Context) error {
	if a.forwarded == nil || !a.forwarded.Follower.Gossips() || a.forwarded.CloneAddress == "" {
		return fault.New(fault.InvalidArgument, "Start it first: aergo serve --gossip-key machines.key",
			"--peer works only in the folder of a running server that listens and gossips")
	}
	if c.IsSet("on") || c.Bool("same-person") {
		return fault.New(fault.InvalidArgument, "aergo invite NAME --peer", "--peer cannot be used with --on or --same-person")
	}
	who, err := invitedPerson(c, time.Now())
	if err != nil {
		return err
	}
	at, err := hostPlaceAt(a.forwarded.CloneAddress)
	if err != nil {
		return err
	}
	_, key, err := a.openSigning()
	if err != nil {
		return err
	}
	_, once, err := ed25519.GenerateKey(nil)
	if err != nil {
		return err
	}

	send, done := hosting.Dial(at.Host)
	defer done()
	client := (&hosting.Client{Send: send, Key: key, Now: time.Now()}).AsSingle()
	rand.Read(client.Seed[:])
	d, err := client.Directory(a.ctx, at.Path(), at.Ledger)
	if err != nil {
		return err
	}
	isLinked, err := client.Invite(a.ctx, d, who, once)
	if err != nil {
		return err
	}
	peers := a.forwarded.Follower.Invitation()
	if !isLinked {
		a.Done("%s is %s, and keeps any other role. No link is needed, because %[1]s has joined before.", who.Name, who.Role)
		a.Say("  In a clone, with a copy of your gossip key, they run: aergo serve --join %s --gossip-key FILE", peers.Address)
		return a.document(invitationJSON{Name: who.Name, Role: who.Role})
	}

	link := hosting.Link{Host: at.Host, Owner: at.Path(), Key: once}.String() + peerMark + peers.String()
	a.Done("Send this to %s, who becomes %s and a peer. It is valid once, until %s.", who.Name, who.Role, a.Date(who.Expires))
	a.Say("  aergo clone %s", link)
	a.Say("  Send it privately. It also has the gossip key, which stays valid until you replace it.")
	return a.document(invitationJSON{Name: who.Name, Role: who.Role, Link: link, Expires: who.Expires})
}

// cutPeers splits the source of a clone into the link of an invitation and the way to the other peers. That is nil for any other source.
func cutPeers(source string) (rest string, peers *gossip.Invitation, err error) {
	at, fragment, _ := strings.Cut(source, "#")
	secret, text, hasPeers := strings.Cut(fragment, peerMark)
	if !isInvitation(source) || !hasPeers {
		return source, nil, nil
	}
	invitation, err := gossip.ParseInvitation(text)
	return at + "#" + secret, &invitation, err
}

// joinPeers stores in a new clone the settings with which aergo serve finds the other peers.
func joinPeers(dir string, peers gossip.Invitation) error {
	set, err := daemon.ReadSettings(dir)
	if err != nil {
		return err
	}
	set.Serve.GossipKey, set.Serve.Join = metadir.Path(dir, "gossip.key"), peers.Address
	if _, err := gossip.WriteKey(set.Serve.GossipKey, peers.Key); err != nil {
		return err
	}
	if err := atomicfile.Replace(daemon.SettingsFile(dir), []byte(set.Text()), 0o644); err != nil {
		return fmt.Errorf("storing the address of the other peers: %w", err)
	}
	return nil
}
