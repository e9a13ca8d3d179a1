package server

import (
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/contents"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

func PeersCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "peers", Usage: "list and change the servers that replicate the ledger", ArgsUsage: "[list]", Category: "trust", Action: a.InRepo(runPeers),
		Description: `Lists the peers: servers that the ledger records as its replicas. Being a peer gives no role,
but read rules hide nothing from a peer. Anyone who can read the ledger's record of rights sees the
peers' addresses.`,
		Subcommands: []*cmdline.Command{
			{Name: "list", Usage: "list the peers", Action: a.InRepo(runPeers)},
			{
				Name: "add", Usage: "add or change a peer", ArgsUsage: "NAME [KEY|WHO] ADDRESS…", Action: a.InRepo(peersAdd),
				Flags:       []ucli.Flag{&ucli.BoolFlag{Name: "mirror", Usage: "the peer is a mirror: it only passes on data that others can verify"}, rights.DiscloseFlag()},
				Requestable: true,
				Description: `Records a peer, a server that keeps a replica of the ledger. Identify the peer by its public key (a
line, file or key name) or by an account known to the ledger. ADDRESS is https://HOST:PORT/PATH;
list the preferred address first, or none if the peer only connects outward. Servers on one machine
need no certificate: give the http:// address that aergo serve prints.

When you update a peer (a recorded replica server) and omit KEY or --mirror, that setting stays
unchanged. You must be an admin of all branches, but a peer's account can change its own addresses.`,
			},
			{
				Name: "remove", Usage: "remove a peer", ArgsUsage: "NAME", Action: a.InRepo(peersRemove),
				Requestable: true,
			},
			peersCopiesCommand(a),
		},
	}
}

func runPeers(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	list, err := r.Ledger().Peers()
	if err != nil {
		return err
	}
	if len(list) == 0 {
		a.Say("There are no peers in the directory.")
		a.Next("aergo peers add NAME KEY https://HOST:PORT/PATH")
	}
	a.Columns(slicesx.Map(list, func(p dd.Peer) []string { return contents.PeerLine(a, p) }))
	return a.Document(jsonview.PeersOf(list))
}

func peersAdd(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	name, rest := c.Args().First(), c.Args().Tail()
	// A public key contains spaces: all arguments before the first address are the key.
	at := slices.IndexFunc(rest, func(s string) bool { return strings.Contains(s, "://") })
	if at < 0 {
		at = len(rest)
	}
	given := strings.Join(rest[:at], " ")
	known, there, err := r.Ledger().Peer(name)
	if err != nil {
		return err
	}
	change := dd.SetPeer{Name: name, Descriptor: known.Descriptor, Mirror: known.Mirror}
	if change.Addresses, err = peerAddresses(r, rest[at:]); err != nil {
		return err
	}
	switch {
	case given != "":
		if change.Descriptor, err = descriptorFor(a, r, given); err != nil {
			return err
		}
	case !there:
		return fault.New(fault.InvalidArgument, "aergo peers add NAME KEY ADDRESS…", "there is no peer %s yet, and a new peer needs a key", human.Clean(name))
	}
	if c.IsSet("mirror") {
		change.Mirror = c.Bool("mirror")
	}
	descriptor, err := sign.ParseDescriptor(change.Descriptor)
	if err != nil {
		return err
	}
	if err := rights.CheckLiftsNoRules(a, objectstore.Account(sign.AccountOf(descriptor)), "a peer"); err != nil {
		return err
	}
	if done, err := rights.Change(a, r, change); done || err != nil {
		return err
	}
	p, _, err := r.Ledger().Peer(name)
	if err != nil {
		return err
	}
	line := contents.PeerLine(a, p)
	a.Done("%s %s: %s, %s.", line[1], line[0], line[2], line[3])
	if !there && r.Ledger().CheckRead(p.Account, objectstore.Hash{}) != nil {
		a.Next("unless the peer joins by an invitation, it needs a role to read the ledger: aergo grant reader --to %s", p.Account)
	}
	return a.Document(jsonview.PeersOf([]dd.Peer{p})[0])
}

// peerAddresses converts addresses as aergo serve prints them to the form of the directory. That form has no part after #,
// because the directory has the ledger's id and the peer's key already.
func peerAddresses(r *repo.Repository, given []string) ([]string, error) {
	addresses := make([]string, len(given))
	for i, text := range given {
		address, about, _ := strings.Cut(text, "#")
		if rest, isPlain := strings.CutPrefix(address, "http://"); isPlain {
			if !(sync.Address{URL: address}).IsLocal() {
				return nil, fault.New(fault.InvalidValue, "write it like https://ledger.example.org:7070/shop. A server prints such an address if it listens on more than localhost: aergo serve --listen :PORT",
					"%q is not a valid address of a peer, because peers on different machines connect to each other only with https", address)
			}
			address = "https://" + rest // see sync.Client.Peer
		}
		if id, _, _ := strings.Cut(about, "."); id != "" && id != r.Ledger().ID().String() {
			return nil, fault.New(fault.BadSignature, "Copy the address from the server of this ledger.", "%s serves the ledger %s, not %s", address, id, r.Ledger().ID())
		}
		if about != "" { // a server prints the address of its proxy without port 443
			address = daemon.WithPort(address)
		}
		addresses[i] = address
	}
	return addresses, nil
}

// descriptorFor is the descriptor of an account that the directory knows, or of
// a key.
func descriptorFor(a *command.Context, r *repo.Repository, given string) ([]byte, error) {
	account, err := a.AccountOf(given)
	if err != nil && !fault.Is(err, fault.NoSuchKey) {
		return nil, err
	}
	if i, ok, err := r.Ledger().Identity(r.Ledger().NameOf(account)); err != nil || ok {
		return i.Descriptor, err
	}
	line, err := a.Keyring.PublicLine(given)
	if err != nil {
		return nil, err
	}
	descriptor, _, err := keys.Descriptor(line)
	return descriptor, err
}

func peersRemove(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	name := c.Args().First()
	if done, err := rights.Change(a, r, dd.SetPeer{Name: name, Off: true}); done || err != nil {
		if fault.Is(err, fault.NoSuchEntry) {
			list, _ := r.Ledger().Peers() // without them there is no hint
			return command.WithSuggestion(err, name, slicesx.Map(list, func(p dd.Peer) string { return p.Name }))
		}
		return err
	}
	a.Done("%s is no longer a peer.", human.Clean(name))
	return a.Document(map[string]any{"name": name, "removed": true})
}
