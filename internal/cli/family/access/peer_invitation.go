package access

import (
	"crypto/ed25519"
	"crypto/rand"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
)

// invitePeer is aergo invite --peer. It runs in the server, which knows its addresses.
func invitePeer(a *command.Context, c *ucli.Context) error {
	if a.Forwarded == nil || !a.Forwarded.Follower.Gossips() || a.Forwarded.CloneAddress == "" {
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
	at, err := places.HostPlaceAt(a.Forwarded.CloneAddress)
	if err != nil {
		return err
	}
	_, key, err := a.OpenSigning()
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
	d, err := client.Directory(a.Ctx, at.Path(), at.Ledger)
	if err != nil {
		return err
	}
	isLinked, err := client.Invite(a.Ctx, d, who, once)
	if err != nil {
		return err
	}
	peers := a.Forwarded.Follower.Invitation()
	if !isLinked {
		a.Done("%s is %s, and keeps any other role. No link is needed, because %[1]s has joined before.", who.Name, who.Role)
		a.Say("  In a clone, with a copy of your gossip key, they run: aergo serve --join %s --gossip-key FILE", peers.Address)
		return a.Document(hosts.InvitationJSON{Name: who.Name, Role: who.Role})
	}

	link := hosting.Link{Host: at.Host, Owner: at.Path(), Key: once}.String() + hosts.PeerMark + peers.String()
	a.Done("Send this to %s, who becomes %s and a peer. It is valid once, until %s.", who.Name, who.Role, a.Date(who.Expires))
	a.Say("  aergo clone %s", link)
	a.SayNote("  Send it privately. It also has the gossip key, which stays valid until you replace it.")
	return a.Document(hosts.InvitationJSON{Name: who.Name, Role: who.Role, Link: link, Expires: who.Expires})
}
